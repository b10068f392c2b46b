import { majorityOf } from '../../../base/majority.ts';
import { hostsWithVerb, listHosts } from '../../../base/text/formatting.ts';
import { msg } from '../../../base/text/message.ts';
import {
  configuredConsensus,
  describeLackOfElectors,
  findWrongQuorum,
} from '../../../cluster/ipam/election.ts';
import { describeUnknownPeer, findUnknownPeers } from '../../../cluster/ipam/owners.ts';
import { primeElectors } from '../../../cluster/members/queries.ts';
import { isSameList } from '../../../host/files/environment-edit.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { hasFault, hasRing, ipamPhase, type PeerReport, ringEntries } from '../../../weave/peer-report.ts';
import { changeState } from '../../saved-state.ts';
import { type Check, type CheckContext, check, mandatoryCheck } from '../check.ts';
import { lookUpHost, resolvePeerList, UNKNOWN_HOST, weavePeerName } from '../host-lookup.ts';
import { answeringPeerReports, checkAvailableReports, noAnswerIssue, reportsCheck } from '../reports.ts';
import { type CheckIssue, inconclusive, pass, warn } from '../result.ts';
import { symptomId } from '../symptoms.ts';
import { sameRing, unownedAddressesIssue } from './addresses.ts';

// Checks for `weave prime`, in which a quorum of peers agrees on the first ring. Two groups that each reach a quorum
// become two clusters, which can't be merged. A peer's report shows its PEERS as `targets`.

/**
 * Checks that every peer was started with the complete PEERS. Weave computes the quorum from the list that it was
 * started with, so a later edit of the file changes nothing.
 */
export const startedWithAllPeers = (ids: readonly HostAddress[]): Check =>
  mandatoryCheck('started-with', 'Every peer was started with the complete PEERS', (context) =>
    checkAvailableReports(context, ids, (reports) => {
      const mismatched = reports.filter(
        ({ report }) => !isSameList(resolvePeerList(context, report.targets), ids),
      );
      if (mismatched.length === 0) return null;
      const advice = 'Correct it, and restart weave there.';
      return msg`${hostsWithVerb(mismatched, 'was', 'were')} started with another PEERS. ${advice}`;
    }),
  );

/** Whether a majority of the peers made the ring: an election divides the range among all that took part. */
const isAgreedByMajority = (report: PeerReport, ids: readonly HostAddress[]): boolean =>
  new Set(ringEntries(report).map(({ owner }) => owner)).size >= majorityOf(ids.length);

/**
 * Checks that a peer has a ring of allocated addresses only if the new peers have agreed on it. Weave primes itself as
 * soon as a container or a unit needs an address. Beside any other ring, prime would make a second cluster.
 */
export const noOtherRing = (ids: readonly HostAddress[]): Check =>
  mandatoryCheck('no-ring', 'No addresses of another cluster are allocated', (context) => {
    const reports = answeringPeerReports(context, ids);
    const withRing = reports.filter(({ report }) => hasRing(report));
    if (withRing.length === 0) return null;
    const memberNames = ids.map((id) => weavePeerName(context, id));
    const areAllNamesKnown = !memberNames.includes(null);
    const unidentified = findUnknownPeers(
      reports.map(({ report }) => report),
      new Set(memberNames),
    );
    const outsiders = unidentified.filter(({ address }) => {
      if (address !== null) return !ids.includes(address);
      // Without an address, the peer may be a member whose name is not known.
      return areAllNamesKnown;
    });
    if (outsiders.length === 0) {
      const { primedByUnits } = changeState.read(context.saved);
      if (primedByUnits || withRing.every(({ report }) => isAgreedByMajority(report, ids)))
        return pass('The peers have primed the cluster themselves');
      const advice = 'Reset weave there first.';
      return msg`${hostsWithVerb(withRing, 'has', 'have')} addresses already, from old data or an earlier prime. ${advice}`;
    }
    const advice = msg`Stop weave there, then reset ${listHosts(withRing)}.`;
    return msg`${hostsWithVerb(withRing, 'got', 'got')} addresses from ${outsiders.map(describeUnknownPeer).join(', ')}, which is not in PEERS. ${advice}`;
  });

/** Returns the peer count that a host's `--ipalloc-init` option sets for the consensus, or null if it sets none. */
const peerCountSetOn = (context: CheckContext, id: HostAddress): number | null =>
  configuredConsensus(lookUpHost(context, id).lastFacts);

const answeringElectors = (context: CheckContext, ids: readonly HostAddress[]) => {
  const electors = primeElectors(context.view);
  return answeringPeerReports(context, ids).filter(({ id }) => electors.includes(id));
};

function lackOfElectorsIssue({ view }: CheckContext): CheckIssue {
  const lack = describeLackOfElectors(view);
  return lack && msg`${lack.because} ${lack.remedy}`;
}

/** Checks that enough peers answer for prime to reach its quorum. */
export const enoughPeersForQuorum = (ids: readonly HostAddress[]): Check =>
  check(symptomId('electors'), 'Enough peers run for a quorum', (context) => {
    const reports = answeringPeerReports(context, ids);
    const [firstPeer] = reports;
    const configuredPeerCount = firstPeer ? peerCountSetOn(context, firstPeer.id) : null;
    const running = reports.length;
    const quorum = majorityOf(configuredPeerCount ?? ids.length);
    if (running >= quorum) return null;
    return `${running} of ${ids.length} peers run, and prime needs ${quorum}. Start the others first.`;
  });

/** Returns a sentence on what an absent peer means for a prime on `id`: whether the prime will have to wait. */
export const describeAbsenceForPrime = (
  context: CheckContext,
  id: HostAddress,
  ids: readonly HostAddress[],
): string => {
  const reports = answeringPeerReports(context, ids);
  const up = answeringElectors(context, ids).length;
  const needed = majorityOf(peerCountSetOn(context, id) ?? ids.length);
  if (up >= needed || reports.some(({ report }) => hasRing(report)))
    return "Prime doesn't count it. It joins when it is up.";
  return `Prime will wait: ${up} of ${needed} needed peers ${up === 1 ? 'is' : 'are'} up.`;
};

/** Checks that every address of the IP range has an owner, according to each peer that answers. */
export const everyAddressOwned = (ids: readonly HostAddress[]): Check =>
  reportsCheck(ids, 'whole-range', 'Every address has an owner', unownedAddressesIssue);

/**
 * Checks that all peers that have a ring have the same one, and that none meets a peer of another cluster. A prime is
 * harmless with one ring, but would hide the damage of two.
 */
export const atMostOneRing = (ids: readonly HostAddress[]): Check =>
  mandatoryCheck(symptomId('at-most-one-ring'), 'There is one cluster', (context) =>
    checkAvailableReports(context, ids, (reports) => {
      const meetsOtherCluster = reports.some(({ report }) => hasFault(report, 'seeded-apart'));
      // `sameRing` fails in this case, and explains the split.
      if (meetsOtherCluster) return sameRing(ids).run(context);
      // A peer that has no ring yet doesn't count as a second cluster.
      const withRing = reports.filter(({ report }) => hasRing(report)).map(({ id }) => id);
      return withRing.length > 0 ? sameRing(withRing).run(context) : null;
    }),
  );

/**
 * Checks that each unprimed peer has recognised its own address in PEERS. Until then, it counts itself twice and asks
 * for too big a quorum.
 */
export const peersKnowOwnAddress = (ids: readonly HostAddress[]): Check =>
  check('self-recognised', 'Every peer knows its own address', (context) => {
    const reports = answeringPeerReports(context, ids);
    if (reports.length === 0) return noAnswerIssue(context, ids[0] ?? UNKNOWN_HOST, inconclusive);
    const unaware = reports.filter(({ id, report }) => {
      const isUnprimed = ipamPhase(report) === 'idle';
      // Weave recognises its address when it dials it, and fails with "cannot connect to ourself".
      const hasDialledItself = hasFault(report, 'ourself');
      return isUnprimed && !hasDialledItself && resolvePeerList(context, report.targets).includes(id);
    });
    if (unaware.length === 0) return null;
    return msg`${hostsWithVerb(unaware, "doesn't know its", "don't know their")} own address yet. Wait a few seconds.`;
  });

/**
 * Checks that prime's quorum is a majority of the peers, on `id` and on each peer where a prime waits
 * already. A smaller quorum blocks, because the cluster could split. A larger one warns, as does a smaller
 * one set by `--ipalloc-init`.
 */
export const quorumIsMajority = (id: HostAddress, ids: readonly HostAddress[]): Check =>
  check(symptomId('quorum-fits'), 'Prime needs more than half of the peers', (context) => {
    const lack = lackOfElectorsIssue(context);
    if (lack !== null) return lack;
    if (lookUpHost(context, id).report === null) return noAnswerIssue(context, id, inconclusive);
    const peerCount = Math.max(ids.length, context.view.quorum.mesh.configured);
    // An elector is a peer on which a prime has begun.
    const primingPeers = answeringPeerReports(context, ids).filter(
      (peer) => peer.id === id || peer.report.ipam?.paxos?.elector,
    );
    const wrongQuorums = primingPeers
      .map((peer) => findWrongQuorum(peer.report, peer.id, peerCount, peerCountSetOn(context, peer.id)))
      .filter((wrong) => wrong !== null);
    const tooSmall = wrongQuorums.find(({ isSmall }) => isSmall);
    if (tooSmall) return msg`${tooSmall.text} The cluster could split.`;
    const [tooLarge] = wrongQuorums;
    if (tooLarge) return warn(tooLarge.text);

    // `findWrongQuorum` accepts a small quorum that `--ipalloc-init` sets on purpose, so that is judged here.
    const configuredQuorum = majorityOf(peerCountSetOn(context, id) ?? peerCount);
    if (configuredQuorum >= majorityOf(peerCount)) return null;
    return warn(
      `Because of --ipalloc-init, prime needs only ${configuredQuorum} of ${peerCount} peers. Unlinked peers could make a second cluster.`,
    );
  });
