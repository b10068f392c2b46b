import { majorityOf } from '../../base/majority.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { Tombstone } from '../../host/tombstone.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';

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

/** Keeps only the last entry for each peer name, since a peer may have been removed more than once. */
export const lastRemovalPerPeer = (removed: readonly RemovedPeer[]): readonly RemovedPeer[] => [
  ...new Map(removed.map((tombstone) => [tombstone.name, tombstone])).values(),
];

/** Parts each mark from its host if that has another peer name now. The mark still catches the old disk, wherever it boots. */
export const detachFromSuccessors = (
  marks: readonly RemovedPeer[],
  nameNow: (mark: RemovedPeer) => PeerName | undefined,
): readonly RemovedPeer[] =>
  marks.map((mark) => ((nameNow(mark) ?? mark.name) === mark.name ? mark : { ...mark, address: NO_HOST }));
