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
  /** The two owners that the peers name for the range. */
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
  /** When this difference was first seen. */
  readonly since: (difference: string) => Millis;
};

/**
 * Finds the address ranges on whose owner the peers of a cluster disagree for another reason than the lag of gossip.
 * `differences` says when each disagreement was first seen: pass it as `before` in the next call.
 */
export function findRingConflicts(
  clusters: readonly (readonly RingVersion[])[],
  given: Omit<Comparison, 'since' | 'lag' | 'isFirstView'>,
  before: RingDifferenceTimes | undefined,
): { readonly conflicts: readonly RingConflict[]; readonly differences: RingDifferenceTimes } {
  const differences = new Map<string, Millis>();
  const since = (difference: string): Millis => {
    const start = before?.get(difference) ?? given.now;
    differences.set(difference, start);
    return start;
  };
  // Peers gossip whether the config here has them or not.
  const peerCounts = given.hosts.map(({ lastReport }) => lastReport?.report.peers.length ?? 0);
  const lag = maxGossipTime(Math.max(given.hosts.length, ...peerCounts));
  const comparison = { ...given, lag, since, isFirstView: before === undefined };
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
      if (other === undefined) first.set(key, { ring, owner });
      if (other === undefined || other.owner === owner || found.has(token)) continue;
      const owners = [other.owner, owner] as const;
      const known = owners.flatMap((name) => directory.byRef({ name, nickname: '' }) ?? []);
      const peers = known.length > 0 ? known : [...other.ring.observers, ...ring.observers];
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
  { hosts, directory, since, isFirstView, now, lag }: Comparison,
): RingConflict[] {
  const claimOn = (
    { token, owner, version }: RingEntry,
    id: HostAddress,
    pollStart: Millis,
  ): RingConflict[] => {
    for (const other of rings) {
      const theirs = entriesByToken(other).get(token);
      if (theirs === undefined || theirs.owner === owner || theirs.version <= version) continue;
      const start = since(`claimed ${token} ${owner}`);
      const certain = pollStart > start;
      const newOwner = directory.byRef({ name: theirs.owner, nickname: '' });
      // While a range changes hands, both owners report it as theirs for a few ms only.
      const bothOwn = newOwner !== null && other.observers.includes(newOwner);
      const isLikely = theirs.version - version >= TAKEOVER_VERSION_STEP - 1 || bothOwn;
      if (!certain && !(isFirstView && isLikely)) continue;
      const peers = newOwner === null ? [id] : [id, newOwner];
      return [
        { token, kind: 'claimed', certain, lasts: now - start >= lag, peers, owners: [owner, theirs.owner] },
      ];
    }
    return [];
  };
  return hosts.flatMap(({ peer: { address: id }, poll }) => {
    const name = directory.refs.get(id)?.name;
    const own = rings.find(({ observers }) => observers.includes(id));
    if (own === undefined || poll?.kind !== 'report') return [];
    return own.entries
      .filter(({ owner }) => owner === name)
      .flatMap((entry) => claimOn(entry, id, poll.at - poll.took));
  });
}

const staleEntryKey = memoize(({ token, owner, version }: RingEntry) => `stuck ${token} ${owner} ${version}`);

/**
 * Finds old data that gossip fails to update. It compares only peers that see each other, since a partition may last.
 */
function findStuckRanges(
  rings: readonly RingVersion[],
  { groups, now, since, lag }: Comparison,
): RingConflict[] {
  return groups.flatMap((group) => {
    const groupRings = rings.filter(({ observers }) => observers.some((id) => group.includes(id)));
    if (groupRings.length < 2) return [];
    const newest = new Map<string, RingEntry>();
    for (const { entries } of groupRings)
      for (const entry of entries)
        if (entry.version > (newest.get(entry.token)?.version ?? -1)) newest.set(entry.token, entry);
    const stuck: RingConflict[] = [];
    const ranges = [...newest.values()];
    for (const ring of groupRings) {
      for (let at = 0; at < ranges.length; at++) {
        const { token, owner, version } = ranges[at] as RingEntry;
        // Mostly all rings have the same ranges, and so need no index.
        const entry = ring.entries[at]?.token === token ? ring.entries[at] : entriesByToken(ring).get(token);
        if (entry?.owner === owner && entry.version === version) continue;
        if (now - since(entry ? staleEntryKey(entry) : `missing ${token}`) < lag) continue;
        const peers = ring.observers.filter((id) => group.includes(id));
        const owners = [entry?.owner ?? '', owner] as const;
        stuck.push({ token, kind: 'stuck', certain: true, lasts: true, peers, owners });
      }
    }
    return stuck;
  });
}

/**
 * Whether the ring in `own` is out of date compared with `other`, and not just seconds behind: a range of that peer was
 * taken over, or the rings share no owner. It is also true if either report has no ring.
 */
export const hasStaleRing = (own: PeerReport, other: PeerReport): boolean => {
  const ours = own.ipam?.entries ?? [];
  const theirs = other.ipam?.entries ?? [];
  const owners = new Set(theirs.map(({ owner }) => owner));
  const byToken = new Map(theirs.map((entry) => [entry.token, entry]));
  const wasTaken = ours.some(({ token, owner, version }) => {
    const entry = byToken.get(token);
    return (
      owner === own.name &&
      entry?.owner !== owner &&
      (entry?.version ?? 0) - version >= TAKEOVER_VERSION_STEP - 1
    );
  });
  return wasTaken || ours.every(({ owner }) => !owners.has(owner));
};
