import { groupsBy, largestFirst } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { hostPart } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  countOwnedAddresses,
  hasRing,
  isLive,
  type PeerName,
  type PeerRef,
  type PeerReport,
  ringEntries,
  seesPeer,
} from '../../weave/peer-report.ts';

// Answers questions about the owners of container addresses from the peers' status reports: which owners can't be
// reached, whether the peers agree on the owners, and which live peers belong to no known host.
// Weave's ring divides the IP addresses into ranges. Each ring entry has the first address of a range (`token`), the
// peer that owns it (`owner`), and whether the reporting peer can reach that owner (`known`).

/** A report with the address of the host that gave it. */
export type HostReport = { readonly id: HostAddress; readonly report: PeerReport };

/** Returns the reports of the hosts whose latest poll gave one. */
export const currentReports = (hosts: readonly HostState[]): readonly HostReport[] =>
  hosts.flatMap(({ peer, poll }) =>
    poll?.kind === 'report' ? { id: peer.address, report: poll.report } : [],
  );

/** Returns the reports that show the named peer alive: by gossip, by a link, or as a reachable owner of addresses. */
export const reportsSeeingPeer = (reports: readonly HostReport[], name: PeerName): readonly HostReport[] =>
  reports.filter(
    ({ report }) =>
      seesPeer(report, name) ||
      report.connections.some((row) => row.peer?.name === name && isLive(row)) ||
      report.ipam?.entries.some((entry) => entry.owner === name && entry.known),
  );

/** An owner of addresses that some peers can't reach. */
export type UnreachableOwner = PeerRef & {
  /** The number of addresses that it owns. */
  readonly size: number;
  /** The peers that can't reach it. */
  readonly by: readonly HostAddress[];
};

const unreachableEntriesByOwner = memoize((report: PeerReport) =>
  Map.groupBy(
    ringEntries(report).filter(({ known: isReachable }) => !isReachable),
    ({ owner }) => owner,
  ),
);

/** Returns the owners of addresses that at least one of the reporting peers can't reach. */
export const findUnreachableOwners = (reports: readonly HostReport[]): readonly UnreachableOwner[] => {
  const unreachable = new Map<PeerName, UnreachableOwner>();
  for (const { id, report } of reports) {
    for (const [name, entries] of unreachableEntriesByOwner(report)) {
      // Reports may disagree about an owner. It keeps the largest size and the last nickname.
      const earlier = unreachable.get(name) ?? { size: 0, by: [], nickname: '' };
      const owned = entries.reduce((sum, entry) => sum + entry.size, 0);
      unreachable.set(name, {
        name,
        nickname: entries[0]?.nickname || earlier.nickname,
        size: Math.max(earlier.size, owned),
        by: [...earlier.by, id],
      });
    }
  }
  return [...unreachable.values()];
};

/**
 * Returns the owner of each range as a text for comparison. The version counters of the entries are left out, because
 * they change whenever a container comes or goes.
 */
const ownersText = memoize((report: PeerReport): string =>
  ringEntries(report)
    .map(({ token, owner }) => `${token} ${owner}`)
    .sort()
    .join('\n'),
);

/**
 * Groups the reports by who they say owns the addresses, or only the range at `token`.
 * `sides` are the groups that agree, largest first. `without` are the reports that have no ring.
 */
export const groupByOwnership = (reports: readonly HostReport[], token?: string) => {
  const ownership = ({ report }: HostReport) =>
    token === undefined
      ? ownersText(report)
      : ringEntries(report).find((entry) => entry.token === token)?.owner;
  const withRing = reports.filter(({ report }) => hasRing(report));
  const without = reports.filter(({ report }) => !hasRing(report));
  return { sides: groupsBy(withRing, ownership).sort(largestFirst), without };
};

/**
 * Whether two rings have no owner in common, or the peer of `own` claims a range that `other` gives to somebody else.
 * A range that one ring lacks is no clash: it was just split off, and the reports were not made at the same moment.
 */
export function ringsClash(own: PeerReport, other: PeerReport): boolean {
  if (!hasRing(own) || !hasRing(other)) return false;
  const owners = new Map(ringEntries(other).map(({ token, owner }) => [token, owner]));
  const names = new Set(owners.values());
  return (
    !ringEntries(own).some(({ owner }) => names.has(owner)) ||
    ringEntries(own).some(({ token, owner }) => owner === own.name && (owners.get(token) ?? owner) !== owner)
  );
}

/** A live peer whose name belongs to no known host. */
type UnknownPeer = PeerRef & {
  /** Its IP address without port; null if no peer has a connection to it. */
  readonly address: string | null;
  /** Its share of the address range, from 0 to 1. */
  readonly share: number;
};

/** The unknown peers by name, since several reports may show the same one. */
type UnknownPeers = Map<PeerName, UnknownPeer>;

const connectedNames = memoize((connections: PeerReport['connections']): readonly PeerName[] =>
  connections.flatMap(({ peer }) => peer?.name ?? []),
);

/** Finds the peers outside `knownNames` that have a connection without a fault, or are reachable and own addresses. */
export function findUnknownPeers(
  reports: readonly PeerReport[],
  knownNames: ReadonlySet<PeerName | null>,
): readonly UnknownPeer[] {
  // This is only a shortcut for the usual case.
  const hasOnlyKnownNames = (report: PeerReport): boolean =>
    connectedNames(report.connections).every((name) => knownNames.has(name)) &&
    ringEntries(report).every(({ owner }) => knownNames.has(owner));
  if (reports.every(hasOnlyKnownNames)) return [];

  const found: UnknownPeers = new Map();
  for (const report of reports) {
    addConnectedPeers(found, report, knownNames);
    addReachableOwners(found, report, knownNames);
  }
  return [...found.values()];
}

/** Adds the unknown peers that have a connection without a fault. Each keeps its first address. */
function addConnectedPeers(
  found: UnknownPeers,
  report: PeerReport,
  knownNames: ReadonlySet<PeerName | null>,
): void {
  for (const { peer, fault, address } of report.connections) {
    if (!peer || fault !== null) continue;
    if (knownNames.has(peer.name)) continue;
    const earlierAddress = found.get(peer.name)?.address;
    if (!earlierAddress) addOrUpdate(found, peer, { address: hostPart(address) });
  }
}

/** Adds the unknown peers that are reachable and own addresses. Each keeps its largest share. */
function addReachableOwners(
  found: UnknownPeers,
  report: PeerReport,
  knownNames: ReadonlySet<PeerName | null>,
): void {
  for (const { owner: name, nickname, known: isReachable } of ringEntries(report)) {
    if (!isReachable || knownNames.has(name)) continue;
    const share = ownedShare(report, name);
    if (share === null) continue;
    const earlierShare = found.get(name)?.share ?? 0;
    addOrUpdate(found, { name, nickname }, { share: Math.max(share, earlierShare) });
  }
}

/** Records details of an unknown peer. It keeps the last nickname that isn't empty. */
function addOrUpdate(found: UnknownPeers, { name, nickname }: PeerRef, details: Partial<UnknownPeer>): void {
  const before = found.get(name) ?? { name, nickname: '', address: null, share: 0 };
  found.set(name, { ...before, nickname: nickname || before.nickname, ...details });
}

/**
 * Returns a peer's share of the address range; null if it owns no address.
 * If the report lacks the size of the range, the peer counts as owning all of it.
 */
function ownedShare(report: PeerReport, name: PeerName): number | null {
  const owned = countOwnedAddresses(report, name);
  const total = report.ipam?.rangeSize || owned;
  return owned > 0 ? owned / total : null;
}

/** Describes an unknown peer, as in `h8 (5a:ad:67:9d:75:62, 10.0.0.18, owns 50% of the addresses)`. */
export function describeUnknownPeer({ name, nickname, address, share }: UnknownPeer): string {
  const details: string[] = [name];
  if (address !== null) details.push(address);
  if (share > 0) details.push(`owns ${Math.max(1, Math.round(share * 100))}% of the addresses`);
  return `${nickname || 'a peer'} (${details.join(', ')})`;
}
