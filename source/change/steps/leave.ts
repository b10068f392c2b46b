import { listNames } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { findStarters } from '../../host/applications/starters.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { isReset } from '../../host/peer-state.ts';
import { EXIT_WOULD_RESTART, weaveReset } from '../../remote/weave.ts';
import { addressesHandedOver, sameRing } from '../checks/addresses/addresses.ts';
import { formatOwnedRanges } from '../checks/addresses/rmpeer.ts';
import {
  type Check,
  type CheckContext,
  mandatoryCheck,
  passesIf,
  readsOn,
  readsOnlyFiles,
} from '../checks/check.ts';
import { confirmationName, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot, weaveFullyRemoved } from '../checks/hosts.ts';
import { allPeerListsEditable } from '../checks/membership/peer-lists.ts';
import { allPeersAnswer, noPendingAllocations } from '../checks/membership/peers.ts';
import { attachedContainers, warnOfContainersAtReset } from '../checks/network/containers.ts';
import { packetsReachPeers } from '../checks/network/handover.ts';
import { canHandOverAddresses, goneFromMesh, noPartition, runsForHandover } from '../checks/network/links.ts';
import { describeMove } from '../checks/network/relocation.ts';
import { answeringPeerReports, peerLabel } from '../checks/reports.ts';
import { applicationsOn } from '../checks/running.ts';
import { unitDisabled, warnIfNoUnit } from '../checks/service/service.ts';
import { willReset } from '../checks/service/start.ts';
import { changeState, defineState, flagField, removalState, type SavedState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { captureDependence, withOrphanedNamesCheck } from './aftermath.ts';
import { alsoSaving, finalCheck, step, waitUpTo } from './builders.ts';
import { captureConnectTargets } from './peer-lists.ts';
import type { Step } from './step.ts';
import type { ChecklistItem, Turn } from './turn.ts';
import { cannotUndo } from './undo.ts';
import { disableUnitStep } from './unit.ts';

// How a running peer leaves the cluster, for `remove` and `replace`. Its systemd unit is disabled, and then `weave
// reset` hands the IP addresses that it owns over to another peer. For a dead peer, see `dead-peer.ts`.

const state = defineState({
  /** Set if weave ran on the host after its reset. */
  isBack: flagField('runs-again'),
});

/** How many names of containers, and of units, the lock record gets. */
const MAX_SAVED_NAMES = 50;

/**
 * How often weave sends other peers its ring. A handover is watched this long, so that even a peer that the console
 * can't ask has been heard.
 */
const gossipInterval: Millis = 30_000;

/**
 * Whether the wait for a round of gossip can be cut short: the `others` all answer, see no further peer, and agree on
 * the ring. The systemd unit on the leaving host `id` must also be inactive. If it has no unit, nobody knows what might
 * start weave again.
 */
const isHandoverFinal = (context: CheckContext, id: HostAddress, others: readonly HostAddress[]): boolean => {
  const unit = lookUpHost(context, id).facts?.unit;
  if (!unit?.known || unit.value.load !== 'loaded' || unit.value.active !== 'inactive') return false;
  const reports = answeringPeerReports(context, others).map(({ report }) => report);
  if (reports.length < others.length) return false;
  const names = new Set(reports.map(({ name }) => name));
  const seesUnaskedPeer = reports.some(({ peers }) => peers.some(({ name }) => !names.has(name)));
  return others.length === 0 || (!seesUnaskedPeer && sameRing(others).run(context).level === 'pass');
};

function runsWeave(context: CheckContext, id: HostAddress): boolean {
  const { report, facts } = lookUpHost(context, id);
  return report !== null || (facts?.unit.known === true && facts.unit.value.active === 'activating');
}

function runningStarters(context: CheckContext, id: HostAddress): readonly string[] {
  const facts = applicationsOn(context, id);
  const starters = facts ? findStarters(facts, 'removal') : [];
  return starters.flatMap(({ name, when }) => (when === 'boot' ? [] : name)).slice(0, MAX_SAVED_NAMES);
}

/** Checks that weave on the last peer knows of no other. One that no PEERS names would be left with a dead network. */
const isAlone = (id: HostAddress): Check =>
  mandatoryCheck('alone', msg`${hostRef(id)} is linked with no other peer`, (context) => {
    const { report } = lookUpHost(context, id);
    const linked = report?.peers.filter(({ name }) => name !== report.name).map(peerLabel) ?? [];
    if (linked.length === 0) return null;
    return msg`${hostRef(id)} is the last peer in PEERS, but is linked with ${listNames(linked)}. Run weave reset there first.`;
  });

/**
 * Returns the parts of a change in which a running peer hands its addresses over to the peers `others`, and leaves.
 * Without others, the cluster ends.
 */
export const leaveCluster = (peer: HostConfig, others: readonly HostAddress[]) => {
  const id = peer.address;
  const all = [...others, id];
  const isLast = others.length === 0;
  const handoverChecks = [runsForHandover(id), isLast ? isAlone(id) : canHandOverAddresses(id, others)];
  const finalChecks = isLast ? [] : [addressesHandedOver(id, others), goneFromMesh(id, others)];
  const result = isLast ? 'The cluster ends with it.' : 'Its addresses go to another peer.';
  const othersAreReady = [
    // Weave may choose a peer that has just died as the heir of the addresses.
    allPeersAnswer(others),
    noPartition(all),
    sameRing(all),
    noPendingAllocations(all),
    packetsReachPeers(id, others),
  ];
  const group = {
    id: 'leave',
    title: () => msg`Disable and reset weave on ${hostRef(id)}`,
    label: () => msg`reset ${hostRef(id)}`,
    why: `${result} The unit is disabled first, or a reboot would bring it back as a cluster of its own.`,
  };
  const ownsNothing = (context: CheckContext) =>
    isLast || addressesHandedOver(id, others).run(context).level === 'pass';
  const unlessReset = (check: Check) => passesIf((context) => isReset(lookUpHost(context, id)), check);
  // Steps with the same group and the same word to type are confirmed together.
  const asOneQuestion = (saved: SavedState) => ({
    group,
    reads: readsOn([id], 'placement'),
    advice: (context: CheckContext) => describeMove(context, id),
    confirmWord: changeState.read(saved).confirmWord ?? id,
  });
  const resetStep = (saved: SavedState): Step =>
    step({
      id: 'reset',
      title: msg`Reset weave on ${hostRef(id)}`,
      label: msg`reset ${hostRef(id)}`,
      why: result,
      on: id,
      ...(!isLast && { result: { what: msg`the addresses of ${hostRef(id)}`, on: others } }),
      preconditions: [
        ...handoverChecks,
        ...(isLast ? [] : othersAreReady),
        unitDisabled(id),
        warnIfNoUnit(id),
        readsOnlyFiles(allPeerListsEditable(others)),
      ],
      action: commandAction(() => weaveReset(peer), {
        unchanged: [EXIT_WOULD_RESTART],
        weave: 'resets',
        traffic: isLast ? undefined : { hosts: all, only: id },
      }),
      postconditions: [...finalChecks, weaveFullyRemoved(id), unitDisabled(id)],
      // The postconditions must keep passing for a round of gossip, or for just 5 s once the handover is final.
      wait: waitUpTo(60_000, {
        stableFor: gossipInterval,
        whenFinal: { isFinal: (context) => isHandoverFinal(context, id, others), stableFor: 5_000 },
      }),
      ...asOneQuestion(saved),
      undo: cannotUndo(isLast ? 'A new cluster has new addresses.' : 'To have the peer back, add it again.'),
    });
  const secondReset = (saved: SavedState): Step => ({
    ...resetStep(saved),
    id: 'reset-again',
    title: msg`Reset weave on ${hostRef(id)} again: it is back`,
    why: 'Something has started weave there since the reset. If a config manager did, take the host out of it first.',
    group: undefined,
    isUrgent: true,
    optional: 'only if you reset it yourself',
    preconditions: [
      // Only an owner of addresses needs an heir.
      ...[...handoverChecks, ...othersAreReady].map((check) => passesIf(ownsNothing, check)),
      warnOfContainersAtReset(id),
    ],
  });
  return {
    /** The checks that another peer can take over its addresses now. */
    handoverChecks,
    /** The checks that weave can be reset on its host. */
    hostChecks: [
      ...canRunAsRoot(id),
      ...[...willReset(id), warnIfNoUnit(id), warnOfContainersAtReset(id)].map(unlessReset),
    ],
    /** Returns the saved state about the peer, which can't be read after its reset. */
    saveState: (context: CheckContext): SavedState => {
      const { report } = lookUpHost(context, id);
      const starters = runningStarters(context, id);
      return {
        ...(starters.length > 0 && removalState.write({ starters })),
        ...changeState.write({ confirmWord: confirmationName(context, id) }),
        ...removalState.write({
          peerName: report?.name ?? null,
          ownedRanges: report === null ? [] : formatOwnedRanges(report, report.name),
          containers: attachedContainers(context, id)
            .slice(0, MAX_SAVED_NAMES)
            .map(({ name }) => name),
        }),
        ...captureDependence(context, id),
        ...captureConnectTargets(context, id, others),
      };
    },
    /** Returns the turn that disables and resets weave there. The change ends before it without the hosts `reliesOn`. */
    turn: (saved: SavedState, reliesOn?: readonly HostAddress[]): Turn => ({
      disable: disableUnitStep(peer, {
        why: 'Otherwise a reboot would bring it back as a cluster of its own. Weave keeps running for now.',
        preconditions: [warnIfNoUnit(id), ...willReset(id).map(unlessReset)],
        ...asOneQuestion(saved),
        reliesOn,
      }),
      stop: { ...resetStep(saved), reliesOn },
    }),
    /**
     * Returns the steps that clean the host's files. Until then, a start of weave joins it to the cluster again, and
     * no plan can foresee that of a config manager. A second reset follows in that case.
     */
    cleanUp: (saved: SavedState, retirement: readonly Step[]): readonly ChecklistItem[] => [
      ...retirement.slice(0, -1),
      ...retirement
        .slice(-1)
        .map((last) =>
          alsoSaving(last, (context) => (runsWeave(context, id) ? state.write({ isBack: true }) : {})),
        ),
      ...(state.read(saved).isBack ? [{ stop: secondReset(saved) }] : []),
    ],
    /** Returns the final check, with these conditions. */
    finalStep: (saved: SavedState, preconditions: readonly Check[]) =>
      withOrphanedNamesCheck(finalCheck({ preconditions }), saved, id, others),
    /** The checks that it is gone, and that the others own its addresses. */
    finalChecks,
  };
};
