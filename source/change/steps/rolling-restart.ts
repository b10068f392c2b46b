import { passwordRule } from '../../cluster/rules/consistency-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { ownersReachable, restartNotes, shareBack } from '../checks/addresses.ts';
import type { Check, CheckContext } from '../checks/check.ts';
import { readsOn, together, withReads } from '../checks/check.ts';
import { encryptsAsOthers } from '../checks/encryption.ts';
import { awayNow } from '../checks/host-lookup.ts';
import { majorityWithout, sameSettings } from '../checks/peers.ts';
import { holds } from '../checks/reports.ts';
import { containersTold, startsWithHost, versionStays } from '../checks/service.ts';
import { versionNotes, willStart } from '../checks/start.ts';
import { startsPlainly } from '../checks/startup.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import type { Restart } from './restart.ts';
import { allWell, canComeBack, canStop, restartSteps } from './restart.ts';
import type { Step } from './step.ts';
import { idsOf } from './step.ts';

/**
 * Returns the checks that warn about the restart of one peer. `packages` is read to warn of a Docker update during its
 * reboot.
 */
export const restartWarnings = (id: HostAddress): readonly Check[] => [
  startsWithHost(id),
  withReads(readsOn([id], 'packages'), versionStays(id)),
  containersTold(id, { until: true }),
];

/**
 * Returns the parts of a procedure that restarts every peer in turn. No peer stops before the previous one is back and the
 * cluster is healthy. With `pauseForReboot`, the operator may patch or reboot each host while weave is stopped there.
 */
export const rollingRestart = (
  members: readonly HostConfig[],
  { pauseForReboot }: { readonly pauseForReboot: boolean },
) => {
  const all = idsOf(members);
  const turns = members.map(
    (peer): Restart => ({ peer, others: all.filter((id) => id !== peer.address), isTurn: true }),
  );
  const clusterIsHealthy = allWell(all, ownersReachable(all));
  return {
    /** The checks for the procedure's `preCheck`. */
    preconditions: [
      ...clusterIsHealthy,
      ...sameSettings(all),
      holds(passwordRule, all),
      ...turns.map(({ peer, others }) => encryptsAsOthers(peer.address, others)),
      together(
        'come-back',
        'Every peer can be stopped, and comes back as it is',
        turns.flatMap((turn) => [...canStop(turn), ...canComeBack(turn, { password: false })]),
      ),
      ...willStart(all),
      startsPlainly(all),
      ...all.flatMap(restartWarnings),
      ...turns.slice(0, 1).map(({ peer, others }) => majorityWithout(peer.address, others)),
    ],
    /** What that `preCheck` must save: the name and the addresses of each peer, which it must have again afterwards. */
    saveState: (context: CheckContext): SavedState =>
      Object.assign(
        changeState.write({ absentPeers: awayNow(context, all) }),
        versionNotes(context, all),
        ...turns.map(({ peer, others }) => restartNotes(context, peer.address, others)),
      ),
    /** Returns the steps between the pre-check and the final check. */
    steps: (notes: SavedState): readonly Step[] =>
      turns.flatMap((turn) =>
        restartSteps(turn, notes, {
          optional: `${turn.peer.address} is not restarted; skip its other steps, too`,
          preconditions: clusterIsHealthy,
          pauseForReboot,
        }),
      ),
    /** The checks for the procedure's `finalCheck`. */
    finalChecks: [
      ...clusterIsHealthy,
      ...sameSettings(all),
      ...all.map((id) => shareBack(id, { exactly: true })),
    ],
  };
};
