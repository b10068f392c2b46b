import { type Group, groupsBy, mostCommon } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  differOnlyInVersions,
  type PeerName,
  type PeerRef,
  type PeerReport,
  type RingEntry,
} from '../../weave/peer-report.ts';
import type { LinkFault } from '../link-states.ts';
import type { HostReport } from './owners.ts';

// Weave's ring divides the IP addresses into ranges. Each entry has the first address of a range (`token`), its
// `owner`, a `version` that grows with each update, and whether the reporting peer can reach the owner (`known`).
// The first peers of a cluster create ("seed") the ring in an election. Then each peer keeps its own copy of it.

/** An owner of addresses, with how many it owns. */
export type OwnerShare = PeerRef & {
  readonly size: number;
  /** Its share of the address range, from 0 to 1. */
  readonly share: number;
  /** False if no peer can reach the owner. */
  readonly known: boolean;
};

/** One distinct copy of the whole ring, and the peers that hold it. It is unrelated to the `version` of an entry. */
export type RingVersion = {
  /** The peers that report this copy. */
  readonly reporters: readonly HostAddress[];
  readonly shares: readonly OwnerShare[];
  readonly entries: readonly RingEntry[];
};

/** The address range of a cluster, and the distinct copies of the ring that its peers report. */
export type AddressSpace = {
  readonly range: string | null;
  readonly rangeSize: number | null;
  /** The copy that most peers hold comes first. More than one for longer than gossip takes is an alarm. */
  readonly rings: readonly RingVersion[];
};

/** Returns a ring as a text for comparison. Weave sorts the entries, so peers that agree have the same text. */
const ringText = memoize(({ ipam }: PeerReport): string =>
  (ipam?.entries ?? [])
    .map(({ token, size, owner, version }) => `${token} ${size} ${owner} ${version}`)
    .join('\n'),
);

/** A peer's address data, with its ring as `ringText` gives it. */
type RingReport = {
  readonly id: HostAddress;
  readonly ipam: NonNullable<PeerReport['ipam']>;
  readonly text: string;
};

/**
 * Builds a copy of the ring from the reports that agree on it. `referenceEntries`, the first peer's ring, only saves
 * time: its shares are computed once, and reused for each copy with the same ranges and owners.
 */
function toRingVersion(agreeing: Group<RingReport>, referenceEntries: readonly RingEntry[]): RingVersion {
  const { entries } = agreeing[0].ipam;
  const reporters = agreeing.map(({ id }) => id);
  // While containers come and go, rings differ only in version numbers, so they can reuse the shares of one ring.
  const canReuseShares =
    differOnlyInVersions(entries, referenceEntries) && entries.every(({ known }) => known);
  if (canReuseShares) return { reporters, entries, shares: sharesIfAllReachable(referenceEntries) };
  // Reports that agree have the same entries, in the same order.
  const reachableEntries = entries.filter((_, at) => agreeing.some(({ ipam }) => ipam.entries[at]?.known));
  return { reporters, entries, shares: computeShares(entries, reachableEntries) };
}

const mostHeldThenNewest = (a: RingVersion, b: RingVersion): number =>
  b.reporters.length - a.reporters.length || versionSum(b.entries) - versionSum(a.entries);

/** Collects the distinct copies of the ring that the peers report. */
export function readAddressSpace(all: readonly HostReport[]): AddressSpace {
  const reports: RingReport[] = [];
  for (const { id, report } of all)
    if (report.ipam) reports.push({ id, ipam: report.ipam, text: ringText(report) });
  const range = mostCommon(reports.map(({ ipam }) => ipam.range || null));
  const withRing = reports.filter(({ ipam }) => ipam.entries.length > 0);
  const referenceEntries = withRing[0]?.ipam.entries ?? [];
  const rings = groupsBy(withRing, ({ text }) => text).map((agreeing) =>
    toRingVersion(agreeing, referenceEntries),
  );
  return {
    range,
    rangeSize: reports.find(({ ipam }) => ipam.range === range)?.ipam.rangeSize ?? null,
    rings: rings.sort(mostHeldThenNewest),
  };
}

/** Returns a number that grows with every update of a ring. */
const versionSum = memoize((entries: readonly RingEntry[]): number =>
  entries.reduce((sum, { version }) => sum + version, 0),
);

const sharesIfAllReachable = memoize((entries: readonly RingEntry[]) => computeShares(entries, entries));

/** Sums up a ring's entries by owner. */
function computeShares(
  entries: readonly RingEntry[],
  reachableEntries: readonly RingEntry[],
): readonly OwnerShare[] {
  const reachable = new Set(reachableEntries.map(({ owner }) => owner));
  const total = entries.reduce((sum, { size }) => sum + size, 0);
  const shares = new Map<PeerName, OwnerShare>();
  for (const { owner: name, nickname, size: entrySize } of entries) {
    const size = (shares.get(name)?.size ?? 0) + entrySize;
    const share = total === 0 ? 0 : size / total;
    shares.set(name, { name, nickname, size, share, known: reachable.has(name) });
  }
  return [...shares.values()];
}

/** Groups of peers that see each other. */
export type PeerGroups = readonly (readonly HostAddress[])[];

/**
 * What a takeover adds to the version of a ring entry: `weave rmpeer` and `reset` give a peer's ranges to another one.
 * An allocation adds only 1.
 */
export const TAKEOVER_VERSION_STEP = 100;

const ownersOf = memoize(({ shares }: RingVersion) => new Set(shares.map(({ name }) => name)));
/** Returns the entries of a ring by the first address of their range. */
export const entriesByToken = ({ entries }: RingVersion): ReadonlyMap<string, RingEntry> =>
  indexByToken(entries);
const indexByToken = memoize(
  (entries: readonly RingEntry[]) => new Map(entries.map((entry) => [entry.token, entry])),
);

/**
 * Whether two rings come from different elections. They must share no owner, and their peers must not see each other.
 * A partition whose sides have removed each other looks the same, so more proof is needed: weave refuses a link between
 * the sides as seeded apart, or the rings differ in a range that nobody took over.
 */
const wereSeededApart = (
  a: RingVersion,
  b: RingVersion,
  groups: PeerGroups,
  faults: readonly LinkFault[],
): boolean => {
  if (a.shares.some(({ name }) => ownersOf(b).has(name))) return false;
  const sideOf = ({ reporters }: RingVersion) =>
    groups.filter((group) => reporters.some((id) => group.includes(id))).flat();
  const sideA = sideOf(a);
  const sideB = sideOf(b);
  if (sideA.some((id) => sideB.includes(id))) return false;

  const isBetweenSides = ({ from, to }: LinkFault) =>
    [sideA, sideB].every((side) => side.some((id) => id === from || id === to));
  if (faults.some((link) => link.fault === 'seeded-apart' && isBetweenSides(link))) return true;

  // Two copies of one ring lose all common owners only by takeovers. So rings without any takeover were never one.
  const wasNeverTakenOver = (entry: RingEntry | undefined) =>
    entry !== undefined && entry.version < TAKEOVER_VERSION_STEP;
  if (a.entries.every(wasNeverTakenOver) && b.entries.every(wasNeverTakenOver)) return true;
  // One range that has two owners without a takeover on either side is proof, too.
  return a.entries.some(
    (entry) => wasNeverTakenOver(entry) && wasNeverTakenOver(entriesByToken(b).get(entry.token)),
  );
};

/**
 * Groups the distinct copies of the ring by the election that they come from.
 * Normally there is one group: several mean separate clusters, which can never merge.
 */
export function separateClusters(
  rings: readonly RingVersion[],
  groups: PeerGroups,
  faults: readonly LinkFault[],
): readonly RingVersion[][] {
  const clusters: RingVersion[][] = [];
  for (const ring of rings) {
    const sameElection = clusters.find(
      (cluster) => !cluster.some((other) => wereSeededApart(ring, other, groups, faults)),
    );
    if (sameElection) sameElection.push(ring);
    else clusters.push([ring]);
  }
  return clusters;
}
