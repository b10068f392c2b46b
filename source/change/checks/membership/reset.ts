import { majorityOf } from '../../../base/majority.ts';
import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { groupByOwnership, type HostReport } from '../../../cluster/ipam/owners.ts';
import { hasStaleRing, isProvenConflict } from '../../../cluster/ipam/ring-conflicts.ts';
import { hasStaleData } from '../../../cluster/members/returned-peers.ts';
import { hasJoined } from '../../../cluster/members/signs.ts';
import { stageOf } from '../../../cluster/members/stages.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { hasRouterDied, lastFailureObstacle } from '../../../host/startup/port-obstacles.ts';
import { countOwnedAddresses, ringEntries } from '../../../weave/peer-report.ts';
import { describeRingDisagreement, sameRing } from '../addresses/addresses.ts';
import { maxReportedAddressCount } from '../addresses/addresses-at-restart.ts';
import { type Check, type CheckContext, check, mandatoryCheck } from '../check.ts';
import { isAddressOfHost, isWeaveStopped, lookUpHost, weavePeerName } from '../host-lookup.ts';
import { noPartition } from '../network/links.ts';
import { answeringPeerReports, peerLabel } from '../reports.ts';
import { type CheckIssue, inconclusive, isBlocking, pass, warn, warnUnless, wrongChange } from '../result.ts';
import { symptomId } from '../symptoms.ts';
import { adviceIfSeen, describeMove, startFirst } from './absent-peer.ts';
import { findUnidentifiedOwners } from './dead-peer-name.ts';
import { tombstonedNames } from './tombstones.ts';

// Checks for `reset`, which deletes weave's data on one host. That data is its copy of the ring. It may be deleted only
// if the other peers have a better copy.

/** The host whose stale weave data is to be reset. */
export type ResetTarget = {
  readonly id: HostAddress;
  /** The members that stay as they are. */
  readonly others: readonly HostAddress[];
  /** Whether the host is a member, which rejoins the others after the reset. Any other host stays out. */
  readonly member: boolean;
};

/** Counts the other peers that answer, and all peers of the cluster. */
const countResetPeers = (context: CheckContext, { others, member }: ResetTarget) => ({
  answering: answeringPeerReports(context, others).length,
  all: others.length + (member ? 1 : 0),
});

/** Checks that the host is in no other cluster. It may have joined one while this change was paused. */
export const inNoOtherCluster = ({ id }: ResetTarget): Check =>
  mandatoryCheck('other-cluster', msg`${hostRef(id)} is in no other cluster`, ({ view }) =>
    view.elsewhere.has(id) ? msg`${hostRef(id)} is in another cluster. Take it out of this config.` : null,
  );

/**
 * Checks that the other peers that answer are at least half of the cluster, because the larger side's data
 * must be kept.
 */
export const notLargerSide = (target: ResetTarget): Check =>
  mandatoryCheck('larger-part', msg`${hostRef(target.id)} is not the larger side`, (context) => {
    const { answering, all } = countResetPeers(context, target);
    if (answering === 0)
      return msg`No other peer answers: ${hostRef(target.id)} may have the only data that is left.`;
    if (2 * answering < all)
      return `Only ${answering} of ${all} peers answer and keep their data. Bring back the missing ones first.`;
    return null;
  });

/**
 * Checks that the answering peers, without the host to reset, are a majority of the cluster. In a cluster of two this
 * always fails: a person must know whose data is right, and override the check.
 */
export const othersAreMajority = (target: ResetTarget): Check =>
  check(symptomId('majority'), 'The others are a majority', (context) => {
    const { answering, all } = countResetPeers(context, target);
    if (answering >= majorityOf(all)) return null;
    const advice = msg`Override only if you know that ${hostRef(target.id)} has the wrong data.`;
    return msg`${answering} of ${all} peers are not a majority. ${advice}`;
  });

/** Groups the peers that answer by their view of who owns which addresses, with the largest group first. */
const groupAgreeingPeers = (
  context: CheckContext,
  others: readonly HostAddress[],
): readonly (readonly HostAddress[])[] =>
  groupByOwnership(answeringPeerReports(context, others)).sides.map((group) => group.map(({ id }) => id));

/**
 * Checks that the other peers agree on who owns which addresses. Otherwise chance would decide whose data the
 * host gets.
 */
export const othersAgreeOnRing = (target: ResetTarget): Check => {
  const { id, others } = target;
  // `byTokens` compares only the rings, and ignores errors of connections, which may be old.
  const ringCheck = sameRing(others, { byTokens: true });
  return mandatoryCheck(symptomId('others-agree'), ringCheck.title, (context) => {
    const result = ringCheck.run(context);
    const [largestGroup = [], ...otherGroups] = groupAgreeingPeers(context, others);
    // If a majority agrees, the peers that differ may be stale as well, and the result gets advice on them.
    if (result.level !== 'block' || otherGroups.length === 0) return result;
    if (largestGroup.length < majorityOf(countResetPeers(context, target).all)) return result;
    return msg`${result.because} If ${listHosts(otherGroups.flat())} is stale, too: stop weave there, and reset it after ${hostRef(id)}.`;
  });
};

/** Checks that the largest group of other peers that agree on the ring is not partitioned. */
export const othersConnected = ({ others }: ResetTarget): Check => ({
  ...noPartition(others),
  run: (context) => noPartition(groupAgreeingPeers(context, others)[0] ?? others).run(context),
});

/**
 * Whether the host's data differs permanently from that of the others, and not only because gossip is seconds behind.
 * `own` is the host's report, and `reference` that of another peer. Any one of the signs below is enough.
 */
const differsPermanently = (
  context: CheckContext,
  { id, others }: ResetTarget,
  own: HostReport,
  reference: HostReport,
): boolean => {
  const refuses = (refuser: HostReport, other: HostReport) =>
    refuser.report.connections.some(({ fault, peer, address }) => {
      const isAboutRing = fault === 'seeded-apart' || fault === 'ring-conflict';
      if (!isAboutRing) return false;
      if (peer === null) return isAddressOfHost(context, address, other.id);
      return peer.name === other.report.name;
    });
  if (hasStaleRing(own.report, reference.report)) return true;
  const { stage, evidence } = stageOf(context.view, id);
  if (stage === 'removed' || evidence === 'own-ring') return true;
  const isLinkRefused = answeringPeerReports(context, others).some(
    (other) => refuses(own, other) || refuses(other, own),
  );
  if (isLinkRefused) return true;
  const wasRemovedAsDead = others.some((on) => tombstonedNames(context, on, id).includes(own.report.name));
  if (wasRemovedAsDead || hasStaleData(context.view, id)) return true;
  const { conflicts, faults } = context.view;
  if (conflicts.some((conflict) => isProvenConflict(conflict) && conflict.peers.includes(id))) return true;
  return faults.some(({ fault, from }) => fault === 'ring-conflict' && from === id);
};

/**
 * Returns why a running peer should not be reset, by comparing its report with another peer's. Null if it may
 * be reset.
 */
const issueFromOwnReport = (
  context: CheckContext,
  target: ResetTarget,
  own: HostReport,
  reference: HostReport,
): CheckIssue => {
  const { id, member } = target;
  if (ringEntries(own.report).length === 0) {
    if (!member) return null;
    return msg`${hostRef(id)} has no address data, so there is nothing to reset. See its links instead.`;
  }
  const ringsDiffer = groupByOwnership([own, reference]).sides.length > 1;
  if (ringsDiffer) {
    if (differsPermanently(context, target, own, reference)) return null;
    return msg`${describeRingDisagreement(own, reference)}. That may be temporary: check again in a minute.`;
  }
  if (member || countOwnedAddresses(reference.report, own.report.name) > 0) {
    const advice = msg`To remove it: ${consoleCommand('remove', hostRef(id))}.`;
    return wrongChange(msg`${hostRef(id)} agrees with the other peers, so its data is not stale. ${advice}`);
  }
  return null;
};

/**
 * Returns how many addresses the other peers say the host owns. The ring lists owners by peer name, so the result is
 * null if the host's name is unknown and the ring has an owner that can't be matched to any host.
 */
const addressCountByOthers = (
  context: CheckContext,
  { id, others }: ResetTarget,
  { report }: HostReport,
): number | null => {
  // If the host was removed as dead, the others still have its name in a tombstone.
  const name = weavePeerName(context, id) ?? others.flatMap((on) => tombstonedNames(context, on, id))[0];
  if (name !== undefined) return countOwnedAddresses(report, name);
  const ownedCount = maxReportedAddressCount(context, id, others);
  const mayBeUnidentifiedOwner = ownedCount === 0 && findUnidentifiedOwners(context, others, id).length > 0;
  return mayBeUnidentifiedOwner ? null : ownedCount;
};

/** Returns the issue that the host may be one of the unidentified owners of addresses. */
const possibleOwnerIssue = (context: CheckContext, { id, others, member }: ResetTarget): CheckIssue => {
  const owners = findUnidentifiedOwners(context, others, id).map(peerLabel);
  const words = msg`${hostRef(id)} may be ${owners.join(' or ')}, which owns addresses.`;
  if (member) return inconclusive(msg`${words} Start weave there, and check again.`);
  return warnUnless('it is not', words);
};

const warnOfRepairByReset = (id: HostAddress, facts: HostFacts): CheckIssue => {
  const failure = lastFailureObstacle(facts)?.because(hostRef(id)) ?? '';
  return warn(
    msg`${failure} A reset helps only if its data is the cause. It then gets its addresses back from the other peers.`,
  );
};

/** Returns the issue that a host which owns addresses doesn't answer, with advice that fits the cause. */
function silentOwnerIssue(context: CheckContext, id: HostAddress, ownedCount: number): CheckIssue {
  const because = msg`${hostRef(id)} is down and owns ${ownedCount} addresses.`;
  if (lookUpHost(context, id).facts !== null) return startFirst(context, id, because);
  const advice = adviceIfSeen(context, id);
  if (advice === null)
    return msg`${because} If the host is dead for good: ${consoleCommand('remove-dead', hostRef(id))}.`;
  return describeMove(context, id) ?? msg`${hostRef(id)} can't be reached. ${advice}`;
}

/**
 * Checks that the host's weave data is stale, so that a reset deletes nothing that the other peers rely on. If weave
 * there doesn't answer, the check passes only if the others say that the host owns no addresses, or if weave dies at
 * its start.
 */
export const dataIsStale = (target: ResetTarget): Check =>
  mandatoryCheck('minority', msg`The data of ${hostRef(target.id)} is stale`, (context) => {
    const { id, others } = target;
    const [other] = answeringPeerReports(context, others);
    if (other === undefined) return inconclusive('No other peer answers.');
    const { report, facts } = lookUpHost(context, id);
    if (report !== null) return issueFromOwnReport(context, target, { id, report }, other);
    if (facts && target.member && hasRouterDied(facts)) return warnOfRepairByReset(id, facts);
    const ownedCount = addressCountByOthers(context, target, other);
    if (ownedCount === null) return possibleOwnerIssue(context, target);
    return ownedCount === 0 ? null : silentOwnerIssue(context, id, ownedCount);
  });

/**
 * Checks that the reset leaves no addresses without an owner. A member gets its addresses back by its peer name, but a
 * host that stays out must own none.
 */
export const noAddressesOrphaned = (target: ResetTarget): Check =>
  mandatoryCheck('orphans', 'No addresses get lost', (context) => {
    const [other] = answeringPeerReports(context, target.others);
    if (other === undefined) return inconclusive('No other peer answers.');
    const ownedCount = target.member ? 0 : addressCountByOthers(context, target, other);
    if (ownedCount === 0) return null;
    if (ownedCount === null) return possibleOwnerIssue(context, target);
    const advice = msg`Stop weave there, then: ${consoleCommand('remove-dead', hostRef(target.id))}.`;
    return msg`${hostRef(target.id)} still owns ${ownedCount} addresses. ${advice}`;
  });

/**
 * Returns a check of the reset as one that doesn't keep the weave of a removed host running. To stop it can be undone,
 * and the step that deletes its data checks again.
 */
export const withStopAllowed = (
  { id, member }: ResetTarget,
  original: Check,
  level: 'warn' | 'pass',
): Check => ({
  ...original,
  run: (context) => {
    const result = original.run(context);
    const isInTheWay = isBlocking(result) && !result.unread;
    if (member || !isInTheWay || !isRunningAfterRemoval(context, id)) return result;
    // A host that works with the peers does no harm, and a stop would only cut its containers off.
    if (hasJoined(context.view, id) && ownsAddresses(context, id)) return result;
    if (level === 'pass') return pass(msg`Weave on ${hostRef(id)} may be stopped, since it was removed.`);
    const because = msg`Weave on ${hostRef(id)} can be stopped now, but its reset may have to wait. ${result.because}`;
    return { ...warn(because), key: 'only-stop' };
  },
});

const isRunningAfterRemoval = (context: CheckContext, id: HostAddress): boolean =>
  ['leaving', 'removed'].includes(stageOf(context.view, id).stage) && isWeaveStopped(context, id) !== true;

function ownsAddresses(context: CheckContext, id: HostAddress): boolean {
  const { report } = lookUpHost(context, id);
  return report !== null && countOwnedAddresses(report, report.name) > 0;
}
