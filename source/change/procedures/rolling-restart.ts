import { hostRef, msg } from '../../base/text/message.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { warnOfContainersAtMaintenance } from '../applications/left-by-reboot.ts';
import { ownersReachable } from '../checks/addresses/addresses.ts';
import { addressesRestored } from '../checks/addresses/addresses-at-restart.ts';
import type { Check, CheckContext } from '../checks/check.ts';
import { combineChecks, readsOn, withReads } from '../checks/check.ts';
import { restartsWithSamePassword } from '../checks/config/encryption.ts';
import { warnOfRiskyStart } from '../checks/config/startup.ts';
import { majorityRemainsWithout, sameNetworkSettings } from '../checks/membership/peers.ts';
import { dialsPortOfOthers } from '../checks/membership/rejoin.ts';
import { linksComeBack } from '../checks/network/closed-ports.ts';
import { warnOfContainersAtRestart } from '../checks/network/containers.ts';
import { warnOfOnlyRelay } from '../checks/network/partial-mesh.ts';
import { checkRule } from '../checks/reports.ts';
import { bridgeFits } from '../checks/service/bridge.ts';
import { bootFetchesNothing } from '../checks/service/images.ts';
import { enabledAtBoot, restartsWithSameVersion } from '../checks/service/service.ts';
import { captureVersions, trafficOutlastsReboot, willStart } from '../checks/service/start.ts';
import { symptomId } from '../checks/symptoms.ts';
import type { SavedState } from '../saved-state.ts';
import {
  captureBeforeRestarts,
  comeBackChecks,
  type Restart,
  restartTurn,
  stopChecks,
  strictHealthChecks,
  type TurnExtension,
} from '../steps/restart.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import type { Turn } from '../steps/turn.ts';

// The checks and steps for restarting all peers one at a time, so that the rest of the cluster keeps working. The
// turn of one peer is in `restart.ts`.

/**
 * Returns the checks that warn before one peer restarts: if weave is not enabled at boot, or may come back with
 * another version. Before work on the host, which may update Docker, they also read its packages.
 */
export const restartWarnings = (id: HostAddress, pauseForReboot: boolean): readonly Check[] => [
  enabledAtBoot(id),
  withReads(pauseForReboot ? readsOn([id], 'packages') : [], restartsWithSameVersion(id)),
];

type Extension = (peer: HostConfig, group: Step['group']) => TurnExtension;

type Options = Pick<Restart, 'mustReboot'> & {
  readonly pauseForReboot: boolean;
  /** Returns the hosts on which a plain restart will do. */
  readonly withoutReboot?: (saved: SavedState) => readonly HostAddress[];
};

/**
 * Returns the parts of a procedure that restarts every peer in turn. No peer stops before the previous one is
 * back and the cluster is healthy. With `pauseForReboot`, the operator may patch or reboot each host while
 * weave is stopped there.
 */
export const rollingRestart = (
  members: readonly HostConfig[],
  { pauseForReboot, mustReboot, withoutReboot }: Options,
) => {
  const all = hostAddresses(members);
  const restarts = members.map(
    (peer): Restart => ({ peer, others: all.filter((id) => id !== peer.address), isTurn: true, mustReboot }),
  );
  const clusterIsHealthy = strictHealthChecks(all, ownersReachable(all, { exceptSilent: true }));
  const turnOf = (restart: Restart, saved: SavedState, extension?: Extension) => {
    const isSpared = withoutReboot?.(saved).includes(restart.peer.address) === true;
    return restartTurn(isSpared ? { ...restart, mustReboot: false } : restart, saved, {
      optional: msg`${hostRef(restart.peer.address)} is not restarted`,
      preconditions: clusterIsHealthy,
      pauseForReboot: pauseForReboot && !isSpared,
      extension: extension && ((group) => extension(restart.peer, group)),
    });
  };
  return {
    /** The checks for the procedure's `preCheck`. */
    preconditions: [
      ...clusterIsHealthy,
      ...sameNetworkSettings(all),
      checkRule(passwordRule, all),
      ...restarts.map(({ peer, others }) => restartsWithSamePassword(peer.address, others)),
      combineChecks(
        symptomId('come-back'),
        'Every peer can be stopped, and comes back as it is',
        restarts.flatMap((restart) => [
          ...stopChecks(restart),
          // `password: false` omits the checks of the password and the port, which this list adds itself.
          ...comeBackChecks(restart, { password: false }),
          dialsPortOfOthers(restart.peer.address, restart.others),
        ]),
      ),
      ...willStart(all),
      ...(mustReboot ? [] : [bridgeFits(all)]),
      warnOfRiskyStart(all),
      linksComeBack(all, all),
      warnOfOnlyRelay(all),
      ...all.flatMap((id) => restartWarnings(id, pauseForReboot)),
      ...(pauseForReboot ? [trafficOutlastsReboot(all), bootFetchesNothing(all)] : []),
      pauseForReboot ? warnOfContainersAtMaintenance(all) : warnOfContainersAtRestart(all),
      // One peer stands for all, since only one is stopped at a time.
      ...restarts.slice(0, 1).map(({ peer, others }) => majorityRemainsWithout(peer.address, others)),
    ],
    /** What that `preCheck` must save: the name and the addresses of each peer, which it must have again afterwards. */
    saveState: (context: CheckContext): SavedState => ({
      ...captureVersions(context, all),
      ...captureBeforeRestarts(context, restarts),
    }),
    /** The checks that must pass before each turn. */
    clusterIsHealthy,
    /** Returns the turns. `extension` may add to that of each peer. */
    turns: (saved: SavedState, extension?: Extension): readonly Turn[] =>
      restarts.map((restart) => turnOf(restart, saved, extension)),
    /** The checks for the procedure's `finalCheck`. */
    finalChecks: [
      ...clusterIsHealthy,
      ...sameNetworkSettings(all),
      ...all.map((id) => addressesRestored(id, { exactly: true })),
    ],
  };
};
