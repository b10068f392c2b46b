import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { unitName } from '../../remote/unit.ts';
import { EXIT_WEAVE_MAY_RUN, EXIT_WOULD_RESTART, weaveWipe } from '../../remote/weave.ts';
import { sameRing } from '../checks/addresses/addresses.ts';
import { type Check, onlyInPlan, passesIf } from '../checks/check.ts';
import { restartsWithSamePassword } from '../checks/config/encryption.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { weaveFullyRemoved } from '../checks/hosts.ts';
import { peerNamesUnique } from '../checks/membership/peers.ts';
import { dialsPortOfOthers, takesDataOfOthers } from '../checks/membership/rejoin.ts';
import { linkedWithAllPeers } from '../checks/network/links.ts';
import { lockHeldOn, unitRuns } from '../checks/service/service.ts';
import { willStillStart } from '../checks/service/start.ts';
import { commandAction } from './action.ts';
import { step, waitUpTo } from './builders.ts';
import { joinChecks, type Restart, startAndRejoinStep, startWeaveFields } from './restart.ts';
import type { Step, StepFields } from './step.ts';
import { cannotUndo, undoByHand } from './undo.ts';

// The steps that reset a peer: wipe weave's data on its host, then start weave so that it joins the others afresh.

/**
 * Returns the step that deletes weave's data on a host. Its `preconditions` must prove that weave is stopped
 * there: a running one would hand its wrong data to the others.
 */
export const wipeStep = (
  host: HostConfig,
  { preconditions, ...overrides }: StepFields<'preconditions'>,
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
    ...overrides,
  });
};

/** Checks that a host has no data from before its wipe. That clears a failed unit, so what a failed start has left is new. */
export const stillWiped = (id: HostAddress): Check =>
  passesIf((context) => lookUpHost(context, id).unit?.active === 'failed', weaveFullyRemoved(id));

/** Returns the checks that a peer's files let it join the `others` once its data is gone. */
export const joinAfterWipeChecks = (restart: Restart): readonly Check[] => [
  ...joinChecks(restart),
  takesDataOfOthers(restart.peer.address, restart.others),
  dialsPortOfOthers(restart.peer.address, restart.others),
];

/**
 * Returns the last checks before the irreversible wipe: the peer can join the others, has their password, and its
 * weave will start.
 */
export const comesBackAfterWipe = (restart: Restart): readonly Check[] => [
  ...joinAfterWipeChecks(restart),
  // `onlyInPlan` skips the check where only polled data is available.
  onlyInPlan(restartsWithSamePassword(restart.peer.address, restart.others)),
  ...willStillStart(restart.peer.address),
];

/** Returns the step that starts a peer without data, and verifies that it has got the address data of the others. */
export const joinAfterWipeStep = (restart: Restart, overrides: StepFields<'preconditions'>): Step => {
  const { peer, others } = restart;
  const id = peer.address;
  const all = [...others, id];
  return startAndRejoinStep(restart, {
    postconditions: [
      unitRuns(id),
      linkedWithAllPeers(id, others),
      // All must agree on who owns which addresses. `byTokens` compares only that, and ignores connection errors.
      sameRing(all, { byTokens: true }),
      peerNamesUnique(all, { hostNames: false }),
    ],
    action: startWeaveFields(peer).action,
    undo: undoByHand(msg`systemctl disable --now ${unitName(peer.unit)} on ${hostRef(id)}.`),
    ...overrides,
  });
};
