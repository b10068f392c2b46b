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
import type { PeerDirectory } from '../members/peer-directory.ts';
import { entriesByToken, type PeerGroups, type RingVersion, TAKEOVER_VERSION_STEP } from './ring.ts';

// A ring is weave's table of address ranges. Each entry has a token (its first address), an owner and a version, and
// the highest version wins when peers gossip. A `RingVersion` is one copy of the table; its `observers` report it.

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

/** When each difference between ring versions was first seen. */
export type RingDifferenceTimes = ReadonlyMap<string, Millis>;

type Comparison = {
  readonly hosts: readonly HostState[];
  readonly directory: PeerDirectory;
  readonly groups: PeerGroups;
  readonly now: Millis;
  /** How long gossip may take. */
  readonly lag: Millis;
  readonly isFirstView: boolean;
  /** Records that the difference with this key exists now, and returns when it was first seen. */
  readonly trackFirstSeen: (difference: string) => Millis;
};

/**
 * Finds the address ranges on whose owner the peers of a cluster disagree for another reason than the lag of gossip.
 * `differences` says when each disagreement was first seen: pass it as `before` in the next call.
 */
export function findRingConflicts(
  clusters: readonly (readonly RingVersion[])[],
  given: Omit<Comparison, 'trackFirstSeen' | 'lag' | 'isFirstView'>,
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
  const versions = given.hosts.flatMap(({ lastReport }) => lastReport?.report.version ?? []);
  const lag = maxGossipTime(Math.max(given.hosts.length, ...peerCounts), versions);
  const comparison = { ...given, lag, trackFirstSeen, isFirstView: before === undefined };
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
 * That happens if both sides of a partition ran rmpeer for one peer.
 */
function findDoubleOwners(rings: readonly RingVersion[], { directory }: Comparison): RingConflict[] {
  const first = new Map<string, { readonly ring: RingVersion; readonly owner: PeerName }>();
  const found = new Map<string, RingConflict>();
  for (const ring of rings)
    for (const { token, owner, version } of ring.entries) {
      const key = `${token} ${version}`;
      const other = first.get(key);
      if (other === undefined) {
        first.set(key, { ring, owner });
        continue;
      }
      if (other.owner === owner || found.has(token)) continue;
      const owners = [other.owner, owner] as const;
      const ownerHosts = owners.flatMap((name) => directory.byRef({ name, nickname: '' }) ?? []);
      const peers = ownerHosts.length > 0 ? ownerHosts : [...other.ring.observers, ...ring.observers];
      found.set(token, { token, kind: 'two-owners', certain: true, lasts: true, peers, owners });
    }
  return [...found.values()];
}

/**
 * Finds ranges whose owner doesn't know that it lost them: rmpeer was run for a live peer, or a removed peer runs
 * again.
 */
function findClaimedRanges(
  rings: readonly RingVersion[],
  { hosts, directory, trackFirstSeen, isFirstView, now, lag }: Comparison,
): RingConflict[] {
  const findRivalClaim = (
    { token, owner, version }: RingEntry,
    id: HostAddress,
    pollStart: Millis,
  ): RingConflict[] => {
    for (const other of rings) {
      const rivalEntry = entriesByToken(other).get(token);
      if (rivalEntry === undefined) continue;
      const hasNewerOwner = rivalEntry.owner !== owner && rivalEntry.version > version;
      if (!hasNewerOwner) continue;
      const firstSeen = trackFirstSeen(`claimed ${token} ${owner}`);
      // If the owner still claims the range in a poll begun after the conflict was seen, its report isn't just older.
      const certain = pollStart > firstSeen;
      const newOwner = directory.byRef({ name: rivalEntry.owner, nickname: '' });
      // While a range changes hands, both owners report it as theirs for a few ms only.
      const bothOwn = newOwner !== null && other.observers.includes(newOwner);
      const looksLikeTakeover = rivalEntry.version - version >= TAKEOVER_VERSION_STEP - 1;
      // The first view has no later poll that could confirm the conflict, so strong signs are enough there.
      const isLikely = isFirstView && (looksLikeTakeover || bothOwn);
      if (!certain && !isLikely) continue;
      const peers = newOwner === null ? [id] : [id, newOwner];
      return [
        {
          token,
          kind: 'claimed',
          certain,
          lasts: now - firstSeen >= lag,
          peers,
          owners: [owner, rivalEntry.owner],
        },
      ];
    }
    return [];
  };
  return hosts.flatMap(({ peer: { address: id }, poll }) => {
    const name = directory.refs.get(id)?.name;
    const hostRing = rings.find(({ observers }) => observers.includes(id));
    if (hostRing === undefined || poll?.kind !== 'report') return [];
    return hostRing.entries
      .filter(({ owner }) => owner === name)
      .flatMap((entry) => findRivalClaim(entry, id, poll.at - poll.took));
  });
}

/** Returns, for each range, the entry with the highest version in any of these rings. */
function newestEntries(rings: readonly RingVersion[]): readonly RingEntry[] {
  const newest = new Map<string, RingEntry>();
  for (const { entries } of rings)
    for (const entry of entries)
      if (entry.version > (newest.get(entry.token)?.version ?? -1)) newest.set(entry.token, entry);
  return [...newest.values()];
}

const staleEntryKey = memoize(({ token, owner, version }: RingEntry) => `stuck ${token} ${owner} ${version}`);

/**
 * Finds old data that gossip fails to update. It compares only peers that see each other, since a partition may last.
 */
function findStuckRanges(
  rings: readonly RingVersion[],
  { groups, now, trackFirstSeen, lag }: Comparison,
): RingConflict[] {
  return groups.flatMap((group) => {
    const groupRings = rings.filter(({ observers }) => observers.some((id) => group.includes(id)));
    if (groupRings.length < 2) return [];
    const stuck: RingConflict[] = [];
    const ranges = newestEntries(groupRings);
    for (const ring of groupRings) {
      for (let at = 0; at < ranges.length; at++) {
        const { token, owner, version } = ranges[at] as RingEntry;
        // Fast path: usually all rings have the same ranges in the same order.
        const entry = ring.entries[at]?.token === token ? ring.entries[at] : entriesByToken(ring).get(token);
        if (entry?.owner === owner && entry.version === version) continue;
        const firstSeen = trackFirstSeen(entry ? staleEntryKey(entry) : `missing ${token}`);
        const mayStillCatchUp = now - firstSeen < lag;
        if (mayStillCatchUp) continue;
        const peers = ring.observers.filter((id) => group.includes(id));
        const owners = [entry?.owner ?? '', owner] as const;
        stuck.push({ token, kind: 'stuck', certain: true, lasts: true, peers, owners });
      }
    }
    return stuck;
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
    const versionJump = (otherEntry?.version ?? 0) - version;
    return versionJump >= TAKEOVER_VERSION_STEP - 1;
  });
  return wasTakenOver || entries.every(({ owner }) => !otherOwners.has(owner));
};
