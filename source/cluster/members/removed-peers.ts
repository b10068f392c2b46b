import { majorityOf } from '../../base/majority.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { Tombstone } from '../../host/tombstone.ts';
import { seesPeer } from '../../weave/peer-report.ts';
import { currentReports, groupByOwnership, type HostReport } from '../ipam/owners.ts';
import type { EntryResolver } from './entry-resolver.ts';

/**
 * The placeholder address in the tombstone of a peer name that no host has any more, as after a new installation. With the
 * real address, the host that is there now would count as a removed peer with stale data.
 */
export const NO_HOST = 'no-host.invalid';

/** A peer that was removed as dead. Its host still has the old data, so weave must not run there before a reset. */
export type RemovedPeer = Omit<Tombstone, 'executor' | 'begun'> & {
  /** The hosts that have its tombstone. */
  readonly marked: readonly HostAddress[];
};

/**
 * Whether rmpeer surely never started for a tombstone. The executor's own tombstone must say so, and no other one may name
 * another executor. Anything unknown counts as started.
 */
export const hasRmpeerNeverStarted = (
  marksByHost: ReadonlyMap<HostAddress, readonly Tombstone[]>,
  { name, run, executor }: Tombstone,
): boolean => {
  const same = [...marksByHost].flatMap(([on, marks]) =>
    marks.filter((mark) => mark.name === name && mark.run === run).map((mark) => ({ on, ...mark })),
  );
  return (
    executor !== null &&
    same.every((mark) => mark.executor === executor && !mark.begun) &&
    same.some(({ on }) => on === executor)
  );
};

const tombstonesIn = (reading: HostState['reading']): readonly Tombstone[] | null =>
  reading?.kind === 'facts' && reading.facts.reclaimed.known ? reading.facts.reclaimed.value : null;

/**
 * Whether a removed peer was added again. That deletes its tombstones, except on hosts that were down then, so the files of
 * most hosts decide.
 */
const wasAddedAgain = (hosts: readonly HostState[], address: HostAddress, hostOf: EntryResolver): boolean => {
  const listing = hosts.filter(({ lastReading }) => launchPeers(lastReading?.facts)?.length !== 0);
  const accepting = hosts.filter(
    ({ peer, lastReading }) =>
      peer.address !== address &&
      tombstonesIn(lastReading)?.every((mark) => mark.address !== address) &&
      launchPeers(lastReading?.facts)?.some((entry) => hostOf(entry) === address),
  );
  return accepting.length >= majorityOf(listing.length);
};

/** Returns the peers that were removed as dead and not added again, according to the tombstones on the hosts. */
export const findRemovedPeers = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
): readonly RemovedPeer[] => {
  // The tombstones of a host that doesn't answer now may be out of date, so they don't prove that rmpeer never started.
  const now = new Map(hosts.map(({ peer, reading }) => [peer.address, tombstonesIn(reading) ?? []]));
  const found = new Map<string, RemovedPeer>();
  for (const { peer, lastReading } of hosts)
    for (const mark of tombstonesIn(lastReading) ?? []) {
      if (hasRmpeerNeverStarted(now, mark)) continue;
      const key = `${mark.name} ${mark.run}`;
      const { executor: _, begun: __, ...removed } = mark;
      found.set(key, { ...removed, marked: [...(found.get(key)?.marked ?? []), peer.address] });
    }
  return [...found.values()].filter(({ address }) => !wasAddedAgain(hosts, address, hostOf));
};

/** A removed peer that runs again. */
export type ReturnedPeer = RemovedPeer & {
  readonly isMember: boolean;
  /** The members that see it. */
  readonly seenBy: readonly HostAddress[];
  /** Whether it has old address data. False if it agrees with all others: rmpeer never ran, or the peer was reset since. */
  readonly isStale: boolean;
};

/** Finds the removed peers that run again, each with the address where it runs now. `reports` are those of the members. */
export const findReturnedPeers = (
  removed: readonly RemovedPeer[],
  reports: readonly HostReport[],
  hosts: readonly HostState[],
): readonly ReturnedPeer[] =>
  lastRemovalPerPeer(removed).flatMap((mark) => {
    const isIt = ({ report }: HostReport) => report.name === mark.name;
    const member = reports.find(isIt);
    const address = (member ?? currentReports(hosts).find(isIt))?.id ?? mark.address;
    const seenBy = reports
      .filter((one) => one !== member && seesPeer(one.report, mark.name))
      .map(({ id }) => id);
    const runs = hosts.some((host) => host.peer.address === address && runsWeave(host));
    if (!runs && seenBy.length === 0) return [];
    const [most = [], other] = groupByOwnership(reports).sides;
    const isMember = member !== undefined;
    const isStale = !isMember || other !== undefined || most.length < 2;
    return { ...mark, address, isMember, seenBy, isStale };
  });

/** Keeps only the last entry for each peer name, since a peer may have been removed more than once. */
export const lastRemovalPerPeer = (removed: readonly RemovedPeer[]): readonly RemovedPeer[] => [
  ...new Map(removed.map((mark) => [mark.name, mark])).values(),
];

/** Whether this host is a removed peer that runs again with its old address data. */
export const hasStaleData = (
  { returned }: { readonly returned: readonly ReturnedPeer[] },
  id: HostAddress,
): boolean => returned.some(({ address, isStale }) => isStale && address === id);
