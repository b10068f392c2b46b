import { majorityOf } from '../../base/majority.ts';
import { hostPart } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { Tombstone } from '../../host/tombstone.ts';
import { seesPeer } from '../../weave/peer-report.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';
import { currentReports, groupByOwnership, type HostReport } from '../ipam/owners.ts';

// `weave rmpeer` takes the addresses of a dead peer away. The removal leaves a tombstone on the remaining hosts: a
// record with the peer's name, the id of the removal (`run`), and the host that is to run rmpeer (`executor`).
// Before rmpeer starts, `begun` is set in the executor's copy only.

/**
 * The placeholder address in the tombstone of a peer name that no host has any more, as after a new installation.
 * With the real address, the host that is there now would count as a removed peer with stale data.
 */
export const NO_HOST = 'no-host.invalid';

/** A peer that was removed as dead. Its host still has the old data, so weave must not run there before a reset. */
export type RemovedPeer = Omit<Tombstone, 'executor' | 'begun'> & {
  /** The hosts that have its tombstone. */
  readonly marked: readonly HostAddress[];
};

/**
 * Whether rmpeer surely never started for a tombstone. The executor's own tombstone must say so, and no other one
 * may name another executor. Anything unknown counts as started.
 */
export const hasRmpeerNeverStarted = (
  tombstonesByHost: ReadonlyMap<HostAddress, readonly Tombstone[]>,
  { name, run, executor }: Tombstone,
): boolean => {
  const copies = [...tombstonesByHost].flatMap(([on, tombstones]) =>
    tombstones
      .filter((tombstone) => tombstone.name === name && tombstone.run === run)
      .map((tombstone) => ({ on, ...tombstone })),
  );
  return (
    executor !== null &&
    copies.every((tombstone) => tombstone.executor === executor && !tombstone.begun) &&
    copies.some(({ on }) => on === executor)
  );
};

/** Returns a tombstone with its hosts as this console calls them, which the console that wrote it may not. */
export const locateTombstone = (mark: Tombstone, hostOf: EntryResolver): Tombstone => ({
  ...mark,
  address: hostOf(mark.address) ?? mark.address,
  executor: mark.executor && (hostOf(mark.executor) ?? mark.executor),
});

/** Returns the tombstones that a reading of a host has found; null if they could not be read. */
const tombstonesIn = (reading: HostState['reading']): readonly Tombstone[] | null =>
  reading?.kind === 'facts' && reading.facts.reclaimed.known ? reading.facts.reclaimed.value : null;

/**
 * Whether a removed peer was added again. That deletes its tombstones, except on hosts that were down then. So it
 * counts as added if most hosts have no tombstone for it, and have it in their list of peers.
 */
const wasAddedAgain = (hosts: readonly HostState[], address: HostAddress, hostOf: EntryResolver): boolean => {
  // The majority is taken of all hosts, including unreadable ones, except those known to have an empty list of peers.
  const voters = hosts.filter(({ lastReading }) => launchPeers(lastReading?.facts)?.length !== 0);
  const accepting = hosts.filter(
    ({ peer, lastReading }) =>
      peer.address !== address &&
      tombstonesIn(lastReading)?.every((tombstone) => tombstone.address !== address) &&
      launchPeers(lastReading?.facts)?.some((entry) => hostOf(entry) === address),
  );
  return accepting.length >= majorityOf(voters.length);
};

/** Returns the peers that were removed as dead and not added again, according to the tombstones on the hosts. */
export const findRemovedPeers = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
): readonly RemovedPeer[] => {
  // `reading` is the latest attempt to read a host, and `lastReading` the last one that worked.
  // The tombstones of a host that doesn't answer now may be out of date, so they don't prove that rmpeer never started.
  const currentTombstones = new Map(
    hosts.map(({ peer, reading }) => [peer.address, tombstonesIn(reading) ?? []]),
  );
  const found = new Map<string, RemovedPeer>();
  for (const { peer, lastReading } of hosts)
    for (const tombstone of tombstonesIn(lastReading) ?? []) {
      if (hasRmpeerNeverStarted(currentTombstones, tombstone)) continue;
      const key = `${tombstone.name} ${tombstone.run}`;
      const { executor: _, begun: __, ...removed } = tombstone;
      found.set(key, { ...removed, marked: [...(found.get(key)?.marked ?? []), peer.address] });
    }
  return [...found.values()].filter(({ address }) => !wasAddedAgain(hosts, address, hostOf));
};

/** A removed peer that runs again. */
export type ReturnedPeer = RemovedPeer & {
  readonly isMember: boolean;
  /** The members that see it. */
  readonly seenBy: readonly HostAddress[];
  /**
   * Whether it has old address data.
   * False if it agrees with all others: rmpeer never ran, or the peer was reset since.
   */
  readonly isStale: boolean;
};

/** If a tombstone names no host, a link may tell it. Any other address than a removed host's may be a NAT gateway's. */
function addressOfSilentPeer(
  { name, address }: RemovedPeer,
  reports: readonly HostReport[],
  removedHostAt: EntryResolver,
): HostAddress {
  if (address !== NO_HOST) return address;
  const linked = reports
    .flatMap(({ report }) => report.connections)
    .flatMap((link) => (link.peer?.name === name ? hostPart(link.address) : []))
    .flatMap((one) => removedHostAt(one) ?? []);
  return linked.find((one) => !reports.some(({ id }) => id === one)) ?? NO_HOST;
}

/**
 * Finds the removed peers that run again, each with the address where it runs now.
 * `reports` are those of the members, while `hosts` may have non-members, too.
 */
export const findReturnedPeers = (
  removed: readonly RemovedPeer[],
  reports: readonly HostReport[],
  hosts: readonly HostState[],
  removedHostAt: EntryResolver,
): readonly ReturnedPeer[] =>
  lastRemovalPerPeer(removed).flatMap((tombstone) => {
    const isRemovedPeer = ({ report }: HostReport) => report.name === tombstone.name;
    const member = reports.find(isRemovedPeer);
    const ownReport = member ?? currentReports(hosts).find(isRemovedPeer);
    const address = ownReport?.id ?? addressOfSilentPeer(tombstone, reports, removedHostAt);
    const seenBy = reports
      .filter((other) => other !== member && seesPeer(other.report, tombstone.name))
      .map(({ id }) => id);
    const runs = hosts.some((host) => host.peer.address === address && runsWeave(host));
    if (!runs && seenBy.length === 0) return [];
    // Each side is a group of members that agree on who owns which addresses. A lone member has nobody to agree with.
    const { sides } = groupByOwnership(reports);
    const agreesWithOthers = sides.length === 1 && (sides[0]?.length ?? 0) >= 2;
    const isMember = member !== undefined;
    const isStale = !isMember || !agreesWithOthers;
    return { ...tombstone, address, isMember, seenBy, isStale };
  });

/** Keeps only the last entry for each peer name, since a peer may have been removed more than once. */
export const lastRemovalPerPeer = (removed: readonly RemovedPeer[]): readonly RemovedPeer[] => [
  ...new Map(removed.map((tombstone) => [tombstone.name, tombstone])).values(),
];

/** Whether this host is a removed peer that runs again with its old address data. */
export const hasStaleData = (
  { returned }: { readonly returned: readonly ReturnedPeer[] },
  id: HostAddress,
): boolean => returned.some(({ address, isStale }) => isStale && address === id);
