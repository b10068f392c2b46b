import { hostsWithVerb, listHosts, namesWithVerb } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg, shellRef } from '../../../base/text/message.ts';
import { findOldNames, type OldName } from '../../../cluster/identity/old-names.ts';
import {
  findUnreachableOwners,
  groupByOwnership,
  type HostReport,
  reportsSeeingPeer,
} from '../../../cluster/ipam/owners.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { typedSystemctl } from '../../../remote/unit.ts';
import {
  countOwnedAddresses,
  hasFault,
  hasRing,
  type PeerName,
  type PeerRef,
  ringEntries,
} from '../../../weave/peer-report.ts';
import { changeState, removalState } from '../../saved-state.ts';
import { type Check, type CheckContext, check } from '../check.ts';
import {
  acceptedAbsentPeers,
  findSilentPeers,
  lookUpHost,
  mayOwnAddresses,
  removedPeerName,
  weavePeerName,
} from '../host-lookup.ts';
import { withAdviceIfTooFew } from '../membership/founders.ts';
import { noPendingAllocations, peerNamesUnique, sameNetworkSettings } from '../membership/peers.ts';
import { mergeIssues } from '../merge-results.ts';
import { fullMesh, noPartition } from '../network/links.ts';
import { answeringPeerReports, checkAllReports, peerLabel, reportsCheck } from '../reports.ts';
import { block, type CheckIssue, inconclusive, warn } from '../result.ts';
import { symptomId } from '../symptoms.ts';

// Checks of the ring. Each peer reports its own copy. An entry is a range of addresses, identified by the first of
// them, its "token".

/** Describes the first range on whose owner two peers disagree, as a sentence without a full stop. */
export const describeRingDisagreement = (a: HostReport, b: HostReport): Message => {
  const owner = ({ report }: HostReport, token: string) => {
    const entry = ringEntries(report).find((entry) => entry.token === token);
    return entry === undefined ? 'nobody' : entry.nickname || entry.owner;
  };
  const tokens = [...ringEntries(a.report), ...ringEntries(b.report)].map(({ token }) => token).sort();
  const disputed = tokens.find((token) => owner(a, token) !== owner(b, token));
  const token = disputed ?? tokens[0] ?? '';
  return msg`${hostRef(a.id)} says ${owner(a, token)} owns ${token}, ${hostRef(b.id)} says ${owner(b, token)}`;
};

type RingOptions = {
  /** Lets the check pass if no addresses are allocated yet. */
  readonly orNone?: boolean;
  /** Compares only the rings, and ignores the errors of connections, which may be old. */
  readonly byTokens?: boolean;
};

/** Returns the peers that lack the ring, and that no peer with a ring sees. Waiting doesn't give it to them. */
export function cutOffFromRing(reports: readonly HostReport[]): readonly HostAddress[] {
  const withRing = reports.filter(({ report }) => hasRing(report));
  const isCutOff = ({ report }: HostReport) =>
    !hasRing(report) && reportsSeeingPeer(withRing, report.name).length === 0;
  return withRing.length === 0 ? [] : reports.filter(isCutOff).map(({ id }) => id);
}

export const describeCutOffFromRing = (ids: readonly HostAddress[]): Message =>
  msg`${hostsWithVerb(ids, 'has', 'have')} no link to the peers that have addresses, and so can't give any to containers. If no link comes up within a minute, fix the network between them.`;

/**
 * Checks that all peers agree on who owns which addresses. A difference may only mean that gossip is seconds
 * behind.
 */
export const sameRing = (
  ids: readonly HostAddress[],
  { orNone: allowsNoRing = false, byTokens: ignoresConnectionErrors = false }: RingOptions = {},
): Check =>
  reportsCheck(
    ids,
    symptomId('same-ring'),
    'All peers agree on who owns which addresses',
    (reports, context) => {
      // A connection fails as `seeded-apart` if the rings at its two ends were created independently.
      const refusing = reports.filter(({ report }) => hasFault(report, 'seeded-apart'));
      if (refusing.length > 0 && !ignoresConnectionErrors) {
        const advice = msg`Heal the split first: ${consoleCommand('heal')}.`;
        return msg`${hostsWithVerb(refusing, 'meets', 'meet')} a peer of another cluster: there are two. ${advice}`;
      }
      const { sides, without: withoutRing } = groupByOwnership(reports);
      if (sides.length === 0)
        return allowsNoRing
          ? null
          : withAdviceIfTooFew(
              context,
              block('No addresses are allocated yet: weave prime must finish first.'),
            );
      const cutOff = cutOffFromRing(reports);
      if (cutOff.length > 0) return describeCutOffFromRing(cutOff);
      if (withoutRing.length > 0)
        return msg`${hostsWithVerb(withoutRing, "doesn't", "don't")} know who owns which addresses yet. Wait a few seconds.`;
      // Each side is a group of peers that agree, so one peer can speak for it.
      const first = sides[0]?.[0];
      const second = sides[1]?.[0];
      if (first === undefined || second === undefined) return null;
      return msg`${describeRingDisagreement(first, second)}. Wait a few seconds; if it stays, see the findings.`;
    },
  );

/**
 * Returns the owners of addresses whose peer names belong to none of the hosts `ids`. The peer name of a host
 * that never answered is unknown, so the result is empty if such hosts could account for all of these owners.
 */
const ownersOtherThan = (
  context: CheckContext,
  ids: readonly HostAddress[],
  owners: readonly PeerRef[],
): readonly PeerRef[] => {
  const names = ids.map((id) => weavePeerName(context, id));
  const unmatchedOwners = owners.filter(({ name }) => !names.includes(name));
  const hostsWithoutName = names.filter((name) => name === null).length;
  return unmatchedOwners.length > hostsWithoutName ? unmatchedOwners : [];
};

const describeUnreachable = (owners: readonly PeerRef[]): string =>
  `${namesWithVerb(owners.map(peerLabel), 'owns', 'own')} addresses and can't be reached`;

/**
 * Advises on a peer name that owns addresses, but that no known host has. Its `successor` is the host that has its
 * nickname now, as after a new installation. Without one, it may be a peer outside PEERS that is only down.
 */
const describeOldName = ({ name, nickname, successor }: OldName): Message => {
  const removal = consoleCommand('remove-dead', name);
  if (successor === null) {
    const advice = msg`Only if it is gone for good: ${removal}.`;
    return msg`${nickname || name} owns addresses, but is neither reachable nor in PEERS. ${advice}`;
  }
  return msg`An old peer name still owns addresses. To get them back: ${removal}.`;
};

/**
 * Checks that every peer that owns addresses is reachable, except those accepted as absent. An unreachable
 * member or an old peer name only warns. An unreachable owner that is no member blocks.
 * `exceptSilent` is for a step in which another check reports the members that don't answer.
 */
export const ownersReachable = (ids: readonly HostAddress[], { exceptSilent = false } = {}): Check =>
  reportsCheck(
    ids,
    symptomId('owners-in-sight'),
    'Every owner of addresses is reachable',
    (reports, context) => {
      // Without `isSure`, the name may still be that of a member whose peer name is not known.
      const oldNames = findOldNames(context.view).filter(({ isSure }) => isSure);
      const silent = exceptSilent ? findSilentPeers(context, ids) : [];
      const excusedHosts = [...new Set([...acceptedAbsentPeers(context), ...silent])];
      const unreachable = findUnreachableOwners(reports).filter(
        ({ name, size }) => size > 0 && !oldNames.some((oldName) => oldName.name === name),
      );
      const unexcused = ownersOtherThan(context, excusedHosts, unreachable);
      const strangers = ownersOtherThan(context, ids, unexcused);
      if (strangers.length > 0) {
        const advice = msg`Bring it back, or give its peer name to ${consoleCommand('remove-dead')}.`;
        return msg`${describeUnreachable(strangers)}, and no PEERS names it. ${advice}`;
      }
      return mergeIssues([
        unexcused.length === 0 ? null : warn(`${describeUnreachable(unexcused)}.`),
        ...oldNames.map((oldName) => warn(describeOldName(oldName))),
      ]);
    },
  );

/**
 * Warns of unreachable owners of addresses that are none of these hosts. The peers remember only their names,
 * not their IP addresses, so `adopt` can't write them into PEERS.
 */
export const warnOfUnlistedOwners = (ids: readonly HostAddress[]): Check =>
  check('owners-listed', 'Every owner of addresses will be in the list', (context) => {
    const unreachable = findUnreachableOwners(answeringPeerReports(context, ids)).filter(
      ({ size }) => size > 0,
    );
    const unlisted = ownersOtherThan(context, ids, unreachable);
    if (unlisted.length === 0) return null;
    const advice = 'Run adopt again when it is back.';
    return warn(
      `${describeUnreachable(unlisted)}. The list leaves out such a peer, because its IP address is not known. ${advice}`,
    );
  });

/** Returns an issue if any report says that some addresses have no owner, or else null. */
export const unownedAddressesIssue = (reports: readonly HostReport[]): CheckIssue => {
  const broken = reports.filter(
    ({ report }) => countOwnedAddresses(report) !== (report.ipam?.rangeSize ?? 0),
  );
  if (broken.length === 0) return null;
  return msg`${hostsWithVerb(broken, 'says', 'say')} that some addresses belong to nobody.`;
};

/** Returns an issue if any report says that the removed peer still owns addresses, or that some have no owner. */
export const incompleteHandoverIssue = (
  reports: readonly HostReport[],
  id: HostAddress,
  name: PeerName | undefined,
  advice: Message = '',
): CheckIssue => {
  const holding = reports.filter(({ report }) => ringEntries(report).some(({ owner }) => owner === name));
  if (holding.length > 0)
    return msg`${hostsWithVerb(holding, 'says', 'say')} that ${hostRef(id)} still owns addresses.${advice}`;
  return unownedAddressesIssue(reports);
};

/** Says what to do if a peer still owns addresses after its reset. */
function adviseOnLostHandover(context: CheckContext, id: HostAddress): Message {
  if (lookUpHost(context, id).report !== null) {
    const { starters = [] } = removalState.read(context.saved);
    if (starters.length === 0) return ' Weave there still answers: see its log, then try again.';
    const stop = shellRef(typedSystemctl('stop', ...starters));
    return msg` Weave there still answers, and ${starters.join(' ')} may have started it again. Run ${stop} there, then try again.`;
  }
  const { leftOutHosts = [] } = changeState.read(context.saved);
  if (leftOutHosts.length === 0)
    return msg` If this step fails, give the change up, and reclaim them: ${consoleCommand('remove-dead', hostRef(id))}.`;
  // A second handover would give the same addresses to another peer.
  return msg` ${listHosts(leftOutHosts)} may have got them. Bring it back, or if it is dead for good: ${consoleCommand('remove-dead', hostRef(id))}.`;
}

/**
 * Checks that the other peers own all addresses of the removed peer. `weave reset` exits with 0 even if it handed none
 * over.
 */
export const addressesHandedOver = (id: HostAddress, others: readonly HostAddress[]): Check =>
  check('handed-over', msg`The other peers own all addresses of ${hostRef(id)}`, (context) => {
    const name = removedPeerName(context, id);
    if (name === null && mayOwnAddresses(context, id))
      return inconclusive(msg`The peer name of ${hostRef(id)} is not known.`);
    const advice = adviseOnLostHandover(context, id);
    return checkAllReports(context, others, (reports) =>
      incompleteHandoverIssue(reports, id, name ?? undefined, advice),
    );
  });

/**
 * Checks that the peers agree on the ring, wait for no allocation, and are all linked. Changes need and restore this
 * state.
 */
export const clusterSettled = (ids: readonly HostAddress[], ring = sameRing(ids)): readonly Check[] => [
  ring,
  noPendingAllocations(ids),
  noPartition(ids),
  fullMesh(ids),
];

/**
 * Checks that the cluster is settled, with reachable owners, unique names and equal settings, as adding or removing
 * needs.
 */
export const clusterHealthy = (ids: readonly HostAddress[], ring = sameRing(ids)): readonly Check[] => [
  ...clusterSettled(ids, ring),
  ownersReachable(ids, { exceptSilent: true }),
  peerNamesUnique(ids),
  ...sameNetworkSettings(ids),
];
