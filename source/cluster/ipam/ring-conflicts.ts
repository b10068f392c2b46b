import { memoize } from '../../base/memoize.ts';
import type { Millis } from '../../base/time.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { maxGossipTime } from '../../weave/gossip.ts';
import {
  differOnlyInVersions,
  type PeerName,
  type PeerReport,
  type RingEntry,
} from '../../weave/peer-report.ts';
import type { PeerDirectory } from '../identity/directory.ts';
import {
  entriesByToken,
  type PeerGroups,
  type RingVersion as RingCopy,
  TAKEOVER_VERSION_STEP,
} from './ring.ts';

// Finds the ranges on whose owner the peers disagree, which can give two containers the same address. The difficulty is
// that copies also differ briefly after every update, until gossip has spread it. Each entry has a token (its first
// address), an owner and a version, and the highest version wins when peers gossip. A `RingCopy` is one copy of the
// table; its `reporters` report it.

/** A range of addresses on whose owner the peers disagree. */
export type RingConflict = {
  /** First address of the range. */
  readonly token: string;
  /**
   * `two-owners`: two owners have the same version. `claimed`: its owner still uses it, but others have a new owner.
   * `stuck`: old data that gossip doesn't update.
   */
  readonly kind: 'two-owners' | 'claimed' | 'stuck';
  /** False if a change that runs right now would look the same. */
  readonly certain: boolean;
  /** Whether it has lasted longer than gossip takes. */
  readonly lasts: boolean;
  /** The owners, or the peers with old data. */
  readonly peers: readonly HostAddress[];
  /** The two owners that the peers name for the range. The first is empty if a `stuck` ring lacks the range. */
  readonly owners: readonly [PeerName, PeerName];
};

/** Whether a conflict proves that two peers hand out the same addresses. Old data alone does no harm yet. */
export const isProvenConflict = ({ kind, certain }: RingConflict): boolean => certain && kind !== 'stuck';

/** When each difference between copies of the ring was first seen. */
export type RingDifferenceTimes = ReadonlyMap<string, Millis>;

/** What the searches for conflicts need to know besides the rings. */
type Comparison = {
  readonly hosts: readonly HostState[];
  readonly directory: PeerDirectory;
  /** The groups of peers that see each other, and so can gossip. */
  readonly groups: PeerGroups;
  readonly now: Millis;
  /** How long gossip may take. */
  readonly lag: Millis;
  /** Whether the rings were never compared before, so that every difference is new. */
  readonly isFirstComparison: boolean;
  /** Records that the difference with this key exists now, and returns when it was first seen. */
  readonly trackFirstSeen: (difference: string) => Millis;
};

/**
 * Finds the address ranges on whose owner the peers of a cluster disagree for another reason than the lag of gossip.
 * `clusters` has, for each separate cluster, the distinct copies of its ring.
 * `differences` says when each disagreement was first seen: pass it as `before` in the next call.
 */
export function findRingConflicts(
  clusters: readonly (readonly RingCopy[])[],
  given: Omit<Comparison, 'trackFirstSeen' | 'lag' | 'isFirstComparison'>,
  before: RingDifferenceTimes | undefined,
): { readonly conflicts: readonly RingConflict[]; readonly differences: RingDifferenceTimes } {
  const differences = new Map<string, Millis>();
  const trackFirstSeen = (difference: string): Millis => {
    const firstSeen = before?.get(difference) ?? given.now;
    differences.set(difference, firstSeen);
    return firstSeen;
  };
  // Peers gossip whether the config here has them or not.
  const peerCounts = given.hosts.map(({ lastReport }) => lastReport?.report.peers.length ?? 0);
  const weaveReleases = given.hosts.flatMap(({ lastReport }) => lastReport?.report.version ?? []);
  const lag = maxGossipTime(Math.max(given.hosts.length, ...peerCounts), weaveReleases);
  const comparison = { ...given, lag, trackFirstSeen, isFirstComparison: before === undefined };
  const conflicts = clusters
    .filter(({ length }) => length > 1)
    .flatMap((rings) => {
      const agreeOnOwners = rings.every(({ entries }) =>
        differOnlyInVersions(entries, rings[0]?.entries ?? []),
      );
      const ownerConflicts = agreeOnOwners
        ? []
        : [...findDoubleOwners(rings, comparison), ...findClaimedRanges(rings, comparison)];
      const tokens = new Set(ownerConflicts.map(({ token }) => token));
      return [
        ...ownerConflicts,
        ...findStuckRanges(rings, comparison).filter(({ token }) => !tokens.has(token)),
      ];
    });
  return { conflicts, differences };
}

/**
 * Finds ranges that have two owners in one version.
 * That happens if both sides of a partition took over the ranges of one peer with `weave rmpeer`.
 */
function findDoubleOwners(rings: readonly RingCopy[], { directory }: Comparison): RingConflict[] {
  const firstByEntry = new Map<string, { readonly ring: RingCopy; readonly owner: PeerName }>();
  const found = new Map<string, RingConflict>();
  for (const ring of rings)
    for (const { token, owner, version } of ring.entries) {
      const key = `${token} ${version}`;
      const other = firstByEntry.get(key);
      if (other === undefined) {
        firstByEntry.set(key, { ring, owner });
        continue;
      }
      if (other.owner === owner || found.has(token)) continue;
      const owners = [other.owner, owner] as const;
      // Look the owners up by peer name alone. A name that no host has, or that several share, gives no host.
      const ownerHosts = owners.flatMap((name) => directory.byRef({ name, nickname: '' }) ?? []);
      const peers = ownerHosts.length > 0 ? ownerHosts : [...other.ring.reporters, ...ring.reporters];
      found.set(token, { token, kind: 'two-owners', certain: true, lasts: true, peers, owners });
    }
  return [...found.values()];
}

/**
 * The smallest lead in an entry's version that counts as a takeover by `weave rmpeer` or `reset`. It is 1 less than a
 * takeover adds, so it is still reached if the old owner has updated its own entry once.
 */
const MIN_TAKEOVER_LEAD = TAKEOVER_VERSION_STEP - 1;

/** An entry by which `host` says that it owns a range, and when the poll that fetched it began. */
type Claim = { readonly entry: RingEntry; readonly host: HostAddress; readonly pollStart: Millis };

/** Returns the conflict if `rivalRing` gives the claimed range to a newer owner; null if not, or if it may be lag. */
function checkClaim(
  { entry: { token, owner, version }, host, pollStart }: Claim,
  rivalRing: RingCopy,
  { directory, trackFirstSeen, isFirstComparison, now, lag }: Comparison,
): RingConflict | null {
  const rivalEntry = entriesByToken(rivalRing).get(token);
  if (rivalEntry === undefined) return null;
  const hasNewerOwner = rivalEntry.owner !== owner && rivalEntry.version > version;
  if (!hasNewerOwner) return null;

  const firstSeen = trackFirstSeen(`claimed ${token} ${owner}`);
  const newOwner = directory.byRef({ name: rivalEntry.owner, nickname: '' });
  const conflict: RingConflict = {
    token,
    kind: 'claimed',
    // A report from before the conflict was seen may simply be out of date. One from a later poll proves the conflict.
    certain: pollStart > firstSeen,
    lasts: now - firstSeen >= lag,
    peers: newOwner === null ? [host] : [host, newOwner],
    owners: [owner, rivalEntry.owner],
  };
  if (conflict.certain) return conflict;
  if (!isFirstComparison) return null;

  // The first comparison has no later poll that could confirm the conflict, so either of two signs is enough.
  if (rivalEntry.version - version >= MIN_TAKEOVER_LEAD) return conflict;
  // In a normal handover both owners claim the range for a few ms only, so to see both claims suggests a conflict.
  const newOwnerClaimsItToo = newOwner !== null && rivalRing.reporters.includes(newOwner);
  return newOwnerClaimsItToo ? conflict : null;
}

/**
 * Finds ranges whose owner doesn't know that it lost them: rmpeer was run for a live peer, or a removed peer runs
 * again.
 */
function findClaimedRanges(rings: readonly RingCopy[], comparison: Comparison): RingConflict[] {
  const firstConflictOf = (claim: Claim): RingConflict | null => {
    for (const ring of rings) {
      const conflict = checkClaim(claim, ring, comparison);
      if (conflict !== null) return conflict;
    }
    return null;
  };
  return comparison.hosts.flatMap(({ peer: { address: host }, poll }) => {
    const name = comparison.directory.refs.get(host)?.name;
    const hostRing = rings.find(({ reporters }) => reporters.includes(host));
    if (hostRing === undefined || poll?.kind !== 'report') return [];
    const pollStart = poll.at - poll.took;
    return hostRing.entries
      .filter(({ owner }) => owner === name)
      .flatMap((entry) => firstConflictOf({ entry, host, pollStart }) ?? []);
  });
}

/** Returns, for each range, the entry with the highest version in any of these rings. */
function newestEntries(rings: readonly RingCopy[]): readonly RingEntry[] {
  const newest = new Map<string, RingEntry>();
  for (const { entries } of rings)
    for (const entry of entries)
      if (entry.version > (newest.get(entry.token)?.version ?? -1)) newest.set(entry.token, entry);
  return [...newest.values()];
}

/** Returns the key for `trackFirstSeen`. Any update of the entry gives a new key, which restarts the wait. */
const staleEntryKey = memoize(({ token, owner, version }: RingEntry) => `stuck ${token} ${owner} ${version}`);

/** Returns the ranges in which a ring has lagged behind `ranges`, the newest entries of its group, for too long. */
function stuckRangesOf(
  ring: RingCopy,
  ranges: readonly RingEntry[],
  group: readonly HostAddress[],
  { now, trackFirstSeen, lag }: Comparison,
): RingConflict[] {
  const stuck: RingConflict[] = [];
  for (let at = 0; at < ranges.length; at++) {
    const { token, owner, version } = ranges[at] as RingEntry;
    // Fast path: usually all rings have the same ranges in the same order.
    const entry = ring.entries[at]?.token === token ? ring.entries[at] : entriesByToken(ring).get(token);
    if (entry?.owner === owner && entry.version === version) continue;
    const firstSeen = trackFirstSeen(entry ? staleEntryKey(entry) : `missing ${token}`);
    const mayStillCatchUp = now - firstSeen < lag;
    if (mayStillCatchUp) continue;
    const peers = ring.reporters.filter((id) => group.includes(id));
    const owners = [entry?.owner ?? '', owner] as const;
    stuck.push({ token, kind: 'stuck', certain: true, lasts: true, peers, owners });
  }
  return stuck;
}

/**
 * Finds old data that gossip fails to update. It compares only peers that see each other, since a partition may last.
 */
function findStuckRanges(rings: readonly RingCopy[], comparison: Comparison): RingConflict[] {
  return comparison.groups.flatMap((group) => {
    const groupRings = rings.filter(({ reporters }) => reporters.some((id) => group.includes(id)));
    if (groupRings.length < 2) return [];
    const ranges = newestEntries(groupRings);
    return groupRings.flatMap((ring) => stuckRangesOf(ring, ranges, group, comparison));
  });
}

/**
 * Whether the ring in `report` is out of date compared with `other`, and not just seconds behind: a range of that peer
 * was taken over, or the rings share no owner. It is also true if either report has no ring.
 */
export const hasStaleRing = (report: PeerReport, other: PeerReport): boolean => {
  const entries = report.ipam?.entries ?? [];
  const otherEntries = other.ipam?.entries ?? [];
  const otherOwners = new Set(otherEntries.map(({ owner }) => owner));
  const otherByToken = new Map(otherEntries.map((entry) => [entry.token, entry]));
  const wasTakenOver = entries.some(({ token, owner, version }) => {
    const otherEntry = otherByToken.get(token);
    if (owner !== report.name || otherEntry?.owner === owner) return false;
    const lead = (otherEntry?.version ?? 0) - version;
    return lead >= MIN_TAKEOVER_LEAD;
  });
  return wasTakenOver || entries.every(({ owner }) => !otherOwners.has(owner));
};
