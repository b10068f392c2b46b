import { hostRef, msg } from '../../base/text/message.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { unitName } from '../../remote/unit.ts';
import { EXIT_WEAVE_MAY_RUN, EXIT_WOULD_RESTART, weaveWipe } from '../../remote/weave.ts';
import { sameRing } from '../checks/addresses/addresses.ts';
import { type Check, onlyInPlan, warningsAs } from '../checks/check.ts';
import { restartsWithSamePassword } from '../checks/config/encryption.ts';
import { weaveFullyRemoved } from '../checks/hosts.ts';
import { peerNamesUnique } from '../checks/membership/peers.ts';
import { dialsPortOfOthers, takesDataOfOthers } from '../checks/membership/rejoin.ts';
import { linkedWithAllPeers } from '../checks/network/links.ts';
import { lockHeldOn, unitRuns } from '../checks/service/service.ts';
import { willStillStart } from '../checks/service/start.ts';
import { commandAction } from './action.ts';
import { joinChecks, type Restart, startAndRejoinStep, startWeaveFields } from './restart.ts';
import { type Step, type StepFields, step, waitUpTo } from './step.ts';
import { cannotUndo, undoByHand } from './undo.ts';

/**
 * Returns the step that deletes weave's data on a host. Its `preconditions` must prove that weave is stopped
 * there: a running one would hand its wrong data to the others.
 */
export const wipeStep = (
  host: HostConfig,
  { preconditions, ...given }: StepFields<'preconditions'>,
): Step => {
  const id = host.address;
  return step({
    id: 'wipe',
    title: msg`Reset weave on ${hostRef(id)}`,
    label: msg`reset ${hostRef(id)}`,
    why: 'Its weave data is deleted, and no other peer is touched.',
    on: id,
    preconditions: [...preconditions, lockHeldOn(id)],
    action: commandAction(() => weaveWipe(host), {
      unchanged: [EXIT_WEAVE_MAY_RUN, EXIT_WOULD_RESTART],
      weave: 'resets',
    }),
    postconditions: [weaveFullyRemoved(id)],
    wait: waitUpTo(60_000),
    undo: cannotUndo(),
    ...given,
  });
};

/** Returns the checks that a peer's files let it join the `others` once its data is gone. */
export const joinAfterWipeChecks = (restart: Restart): readonly Check[] => [
  ...joinChecks(restart),
  takesDataOfOthers(restart.peer.address, restart.others),
  dialsPortOfOthers(restart.peer.address, restart.others),
];

/**
 * Returns the checks of all that a peer needs to come back. They run just before its data is deleted, which
 * can't be undone.
 */
export const comesBackAfterWipe = (restart: Restart): readonly Check[] =>
  [
    ...joinAfterWipeChecks(restart),
    onlyInPlan(restartsWithSamePassword(restart.peer.address, restart.others)),
    ...willStillStart(restart.peer.address),
  ].map((check) => warningsAs('pass', check));

/** Returns the step that starts a peer without data, and verifies that it has got the address data of the others. */
export const joinAfterWipeStep = (restart: Restart, given: StepFields<'preconditions'>): Step => {
  const { peer, others } = restart;
  const id = peer.address;
  const all = [...others, id];
  return startAndRejoinStep(restart, {
    postconditions: [
      unitRuns(id),
      linkedWithAllPeers(id, others),
      sameRing(all, { byTokens: true }),
      warningsAs('pass', peerNamesUnique(all)),
    ],
    action: startWeaveFields(peer).action,
    undo: undoByHand(msg`systemctl disable --now ${unitName(peer.unit)} on ${hostRef(id)}.`),
    ...given,
  });
};
