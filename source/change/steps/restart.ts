import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { isHalfStarted } from '../../host/peer-state.ts';
import { unitEnableNow, unitName, unitStart, unitStop } from '../../remote/unit.ts';
import { unitAndWeaveRestart, unitAndWeaveStop } from '../../remote/weave.ts';
import { clusterSettled, sameRing } from '../checks/addresses/addresses.ts';
import {
  addressesRestored,
  captureBeforeRestart,
  hasWeaveData,
  notSoleAddressOwner,
  peerNameUnchanged,
} from '../checks/addresses/addresses-at-restart.ts';
import { peersKnowOwnAddress } from '../checks/addresses/prime.ts';
import { startsWithSameRange } from '../checks/addresses/range.ts';
import { type Check, type CheckContext, onlyInPlan, passesIf, warningsBlock } from '../checks/check.ts';
import { restartsWithSamePassword } from '../checks/config/encryption.ts';
import { unitReadsPeerList } from '../checks/config/startup.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { listsOtherPeers, peerListsComplete } from '../checks/membership/peer-lists.ts';
import {
  allPeersAnswer,
  majorityRemainsWithout,
  peerNamesUnique,
  sameNetworkSettings,
  unlessOnlyPeer,
  weaveAnswers,
} from '../checks/membership/peers.ts';
import { dialsPortOfOthers } from '../checks/membership/rejoin.ts';
import { notRemovedAsDead } from '../checks/membership/tombstones.ts';
import { linksComeBackInTurn } from '../checks/network/closed-ports.ts';
import { linkedWithAllPeers, stoppedPeerGoneFromMesh } from '../checks/network/links.ts';
import { rejoinsPartialMesh } from '../checks/network/partial-mesh.ts';
import { bridgeFits } from '../checks/service/bridge.ts';
import {
  captureBootId,
  lockHeldOn,
  managedBySystemd,
  outlivesUnit,
  unitLoaded,
  unitRuns,
  weaveStopped,
} from '../checks/service/service.ts';
import { scriptWorks, startFailureReason, willStillStart } from '../checks/service/start.ts';
import type { SavedState } from '../saved-state.ts';
import { hostState } from '../saved-state.ts';
import { type CommandAction, commandAction } from './action.ts';
import { alsoSaving, step, waitUpTo } from './builders.ts';
import { captureKernel, noteEndOfWork } from './host-work.ts';
import { rebootAsProof, workStep } from './maintenance.ts';
import { type Step, type StepFields, WORK_STEP_ID } from './step.ts';
import type { Turn } from './turn.ts';
import { nothingToUndo, undoByHand } from './undo.ts';

// The steps that restart weave on one peer: stop it, optionally wait for a reboot, and start it again. `restartTurn`
// puts them together. The single steps and their lists of checks are exported for other procedures, such as `reset`.

/** The restart of one peer: its host, and the other peers that it must rejoin. */
export type Restart = {
  readonly peer: HostConfig;
  /** The other peers that are expected to run. */
  readonly others: readonly HostAddress[];
  /** Further peers, which are down: PEERS must still name them. */
  readonly absent?: readonly HostAddress[];
  /** Set if several peers restart in turn. The step ids then name the peer: `stop:ADDRESS` instead of `stop`. */
  readonly isTurn?: true;
  /** Set if the same change has restarted the peer before. Its host must not take that job for this one, so the ids differ. */
  readonly isRollback?: true;
  /** Set if restarting weave is not enough. The manual step then asks for a reboot, and suggests no alternative. */
  readonly mustReboot?: boolean;
};

/** Checks that these peers agree on the ring or have no ring yet. */
const sameRingIfAny = (ids: readonly HostAddress[]): Check => sameRing(ids, { orNone: true });

/** Returns the id of a restart's step, with the peer's address if the change restarts several peers. */
const stepId = (what: string, { peer, isTurn, isRollback }: Restart): string =>
  `${what}${isRollback ? '-back' : ''}${isTurn ? `:${peer.address}` : ''}`;

/**
 * Returns the checks that these peers all answer, are linked, agree on the ring and have unique names, plus `more`.
 * Warnings block, because nothing may be wrong between the restarts of several peers. A shared host name is harmless
 * to a restart, and stays a warning. Empty if `ids` is empty.
 */
export const strictHealthChecks = (
  ids: readonly HostAddress[],
  ...more: readonly Check[]
): readonly Check[] => {
  const checks = [
    allPeersAnswer(ids, { strictly: true }),
    ...clusterSettled(ids, sameRingIfAny(ids)),
    ...more,
  ];
  return ids.length === 0 ? [] : [...checks.map(warningsBlock), peerNamesUnique(ids)];
};

/**
 * Returns the checks that weave on the peer will find the other peers when it starts, and not form a cluster
 * of its own. PEERS must list all of them, unless `isInPartialMesh`: there, not every peer links to every other.
 */
export const joinChecks = (
  { peer: { address: id }, others, absent = [] }: Restart,
  isInPartialMesh = (_: CheckContext) => false,
): readonly Check[] => {
  const unlessPartialMesh = (check: Check) =>
    passesIf(isInPartialMesh, check, msg`${hostRef(id)} finds its way back into the partial mesh`);
  return [
    unitLoaded(id),
    unlessPartialMesh(listsOtherPeers(id, [...others, ...absent])),
    unlessPartialMesh(peerListsComplete([...others, ...absent, id], { only: id })),
    unitReadsPeerList(id),
    startsWithSameRange(id),
  ];
};

/**
 * Returns the checks that the peer will come back as the same peer, with its addresses. `password: false`
 * leaves out the checks of its password and port.
 */
export function comeBackChecks(restart: Restart, { password = true } = {}): readonly Check[] {
  const { peer, others, absent = [] } = restart;
  const id = peer.address;
  const isInPartialMesh = (context: CheckContext) => rejoinsPartialMesh(context, id, [...others, ...absent]);
  const checks = [...canRunAsRoot(id), ...joinChecks(restart, isInPartialMesh)];
  if (password) {
    // `onlyInPlan` leaves the check out where only polled data is at hand.
    const samePassword = onlyInPlan(restartsWithSamePassword(id, others));
    checks.push(unlessOnlyPeer(others, samePassword));
    checks.push(dialsPortOfOthers(id, others));
  }
  return [...checks, hasWeaveData(id, others), notRemovedAsDead(id)];
}

/**
 * Returns the checks that the peer can be stopped: it isn't the only owner of addresses, and systemd manages
 * its weave.
 */
export const stopChecks = ({ peer, others }: Restart): readonly Check[] => [
  notSoleAddressOwner(peer.address, others),
  managedBySystemd(peer.address),
];

/**
 * Returns, as saved state, the name and the addresses of each of these peers, which it must have again after
 * its restart.
 */
export const captureBeforeRestarts = (context: CheckContext, restarts: readonly Restart[]): SavedState =>
  Object.assign(
    {},
    ...restarts.map(({ peer, others }) => captureBeforeRestart(context, peer.address, others)),
  );

/** What a change adds to the restart of a peer: edits before it, `fields` for its own steps, and checks after the start. */
export type TurnExtension = Pick<Turn, 'edits'> & {
  readonly fields: Partial<Step>;
  readonly resultChecks: readonly Check[];
};

/** Returns the group in which a peer's steps of a restart are confirmed together. */
export const restartGroup = (
  { peer: { address: id }, isTurn }: Restart,
  label = msg`restart ${hostRef(id)}`,
  title = msg`Restart weave on ${hostRef(id)}`,
): Step['group'] => ({ id: `turn:${id}`, title: () => title, label: () => label, isTurn });

/**
 * Returns the turn that restarts one peer. Stop and start are confirmed together, unless `pauseForReboot` puts
 * manual work on the host between them. The given `preconditions` and other fields go to the stop step.
 */
export const restartTurn = (
  restart: Restart,
  saved: SavedState,
  {
    preconditions,
    pauseForReboot,
    extension,
    ...overrides
  }: StepFields<'preconditions'> & {
    readonly pauseForReboot: boolean;
    /** It gets the group of the stop and the start, if they have one. */
    readonly extension?: (group: Step['group']) => TurnExtension;
  },
): Turn => {
  const { peer, others, absent = [] } = restart;
  const id = peer.address;
  // If weave was stopped before the change, the stop step has nothing to do, so the two are not shown as a restart.
  const isOneGroup = !pauseForReboot && !hostState.read(saved, id).wasStopped;
  const group = isOneGroup ? restartGroup(restart) : undefined;
  const { edits, fields, resultChecks } = extension?.(group) ?? {};
  const shared = {
    ...(group && { group, undo: nothingToUndo('the host starts weave again by itself') }),
    ...fields,
  };
  const mustReboot = restart.mustReboot === true;
  const stop = stopStep(restart, {
    ...overrides,
    ...shared,
    saveState: (context) => ({
      ...captureBootId(context, id),
      ...(pauseForReboot && captureKernel(context, id)),
    }),
    // A change that demands a reboot may demand another in its rollback, which the first must not prove.
    ...(pauseForReboot && !mustReboot && rebootAsProof(id)),
    preconditions: [
      ...preconditions,
      majorityRemainsWithout(id, [...others, ...absent]),
      ...stopChecks(restart),
      ...comeBackChecks(restart),
      ...willStillStart(id),
      ...(restart.isTurn ? [linksComeBackInTurn(id, others)] : []),
      ...(restart.mustReboot ? [] : [bridgeFits([id])]),
      lockHeldOn(id),
    ],
  });
  const start = startAsSamePeerStep(restart, { ...shared, postconditions: resultChecks });
  if (!pauseForReboot) return { edits, stop, start };
  const work = { stepId: stepId(WORK_STEP_ID, restart), id, mustReboot };
  return {
    edits,
    stop,
    work: [{ ...workStep(work, startAsSamePeerStep(restart), saved), ...shared }],
    start: hostState.read(saved, id).wasStopped
      ? start
      : alsoSaving(start, (context) => noteEndOfWork(context, id, { stop: stop.id, work: work.stepId })),
  };
};

/** Returns the step that starts a stopped peer and verifies that it has its former name and addresses. */
export const startAsSamePeerStep = (
  restart: Restart,
  { postconditions = [], ...overrides }: Partial<Step> = {},
): Step => {
  const { peer, others } = restart;
  const id = peer.address;
  return startAndRejoinStep(restart, {
    preconditions: [
      ...comeBackChecks(restart),
      // A plan would judge the bridge from before the reboot.
      ...(restart.mustReboot ? [] : [bridgeFits([id])]),
      unlessOnlyPeer(others, sameRingIfAny(others)),
    ],
    postconditions: [
      unitRuns(id, { atBoot: false }),
      peerNameUnchanged(id),
      // A peer that doesn't recognise its own address in PEERS would count itself twice at its next `weave prime`.
      peersKnowOwnAddress([id]),
      sameRingIfAny([...others, id]),
      addressesRestored(id),
      ...postconditions,
    ],
    ...overrides,
  });
};

type StopOptions = StepFields<'preconditions'> &
  Pick<CommandAction, 'saveBefore'> & {
    /** Returns what stands in for one of the checks that prove the stop. */
    readonly excuse?: (check: Check) => Check;
  };

/** Returns the step that stops weave on the peer and waits until the other peers no longer see it. */
export const stopStep = (
  restart: Restart,
  { preconditions, saveBefore, excuse = (check) => check, ...overrides }: StopOptions,
): Step => {
  const { peer, others } = restart;
  const id = peer.address;
  return step({
    id: stepId('stop', restart),
    title: msg`Stop weave on ${hostRef(id)}`,
    label: msg`stop ${hostRef(id)}`,
    why: 'The peer keeps its addresses and its data.',
    on: id,
    action: commandAction(
      (context) => (outlivesUnit(context, id) ? unitAndWeaveStop(peer) : unitStop(peer)),
      { weave: 'stops', saveBefore },
    ),
    preconditions: [...preconditions, scriptWorks([id])],
    postconditions: [weaveStopped(id), stoppedPeerGoneFromMesh(id, others)].map(excuse),
    wait: waitUpTo(90_000),
    undo: undoByHand(msg`systemctl start ${unitName(peer.unit)} on ${hostRef(id)}.`),
    ...overrides,
  });
};

/**
 * Returns the fields that all steps that start weave share. The default command also enables the unit at boot.
 * A retry first removes what the failed start has left.
 */
export const startWeaveFields = (peer: HostConfig, command = (_: CheckContext) => unitEnableNow(peer)) => ({
  title: msg`Start weave on ${hostRef(peer.address)}`,
  label: msg`start ${hostRef(peer.address)}`,
  on: peer.address,
  action: commandAction(
    (context) =>
      context.isRetry && isHalfStarted(lookUpHost(context, peer.address))
        ? unitAndWeaveRestart(peer)
        : command(context),
    { weave: 'starts' },
  ),
  wait: waitUpTo(90_000, { failFastReason: startFailureReason(peer.address) }),
});

/**
 * Returns the step that starts weave on the peer and waits until it has rejoined the others. After a reboot systemd may
 * have started weave already, and then no command runs.
 */
export const startAndRejoinStep = (
  restart: Restart,
  { preconditions, postconditions, ...overrides }: StepFields<'preconditions' | 'postconditions'>,
): Step => {
  const { peer, others } = restart;
  const id = peer.address;
  return step({
    ...startWeaveFields(peer, () => unitStart(peer)),
    id: stepId('start', restart),
    why: 'It connects to the other peers again.',
    preconditions: [...preconditions, ...willStillStart(id), lockHeldOn(id)],
    postconditions: [
      weaveAnswers(id),
      unlessOnlyPeer(others, linkedWithAllPeers(id, others)),
      ...sameNetworkSettings([...others, id], { version: false }),
      ...postconditions,
    ],
    wait: waitUpTo(120_000, { stableFor: 5_000, failFastReason: startFailureReason(id) }),
    undo: undoByHand(msg`systemctl stop ${unitName(peer.unit)} on ${hostRef(id)}.`),
    ...overrides,
  });
};
