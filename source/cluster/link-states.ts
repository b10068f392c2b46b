import { largestFirst } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import type { Millis } from '../base/time.ts';
import type { HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import {
  type Connection,
  type ConnectionFault,
  currentFault,
  type PeerReport,
  seesPeer,
} from '../weave/peer-report.ts';
import type { HostReport } from './ipam/owners.ts';
import type { PeerDirectory } from './members/peer-directory.ts';

// Derives from the peers' status reports which links work, and whether the cluster is partitioned.

/**
 * The state of a link between two peers, as one of its ends reports it. `pending`: it is connected, but waits for UDP.
 * `none`: that end lists no such link.
 */
export type LinkState = 'established' | 'pending' | 'connecting' | 'retrying' | 'failed' | 'none' | 'unknown';

/** A link that a peer can't make, and why. */
export type LinkFault = {
  readonly from: HostAddress;
  /** Null if the other end is no peer of this cluster. */
  readonly to: HostAddress | null;
  /** `IP:PORT` of the other end. */
  readonly address: string;
  readonly fault: ConnectionFault;
  /** The error text of weave. */
  readonly info: string;
  /** When the peer tries again, by its own clock. */
  readonly retry: string | null;
};

/** What one peer reports about the others. */
export type ReportedLinks = {
  /** The state of its link to each peer. A peer to which it has no link has no entry. */
  readonly states: ReadonlyMap<HostAddress, LinkState>;
  readonly established: readonly HostAddress[];
  readonly pending: readonly HostAddress[];
  /** The peers that it knows to be in the mesh, even without a direct link, and itself. */
  readonly sees: ReadonlySet<HostAddress>;
  readonly faults: readonly LinkFault[];
};

/** Returns the state of a peer's link to `to`, by its own report: `none` without a link, `unknown` without a report. */
export const linkState = (
  { reported }: { readonly reported: ReportedLinks | null },
  to: HostAddress,
): LinkState => (reported === null ? 'unknown' : (reported.states.get(to) ?? 'none'));

/** How good each state of a connection is. Of several connections to one peer, the best counts. */
const RANK: Readonly<Record<Connection['state'], number>> = {
  established: 6,
  pending: 5,
  connecting: 4,
  retrying: 3,
  failed: 2,
  waiting: 2,
  unknown: 1,
};

/**
 * Returns the links in a peer's report, matched to the members. It is cached by the report's lists, which stay the same
 * objects while only containers come and go.
 */
export const reportedLinks = (
  { connections, peers }: PeerReport,
  from: HostAddress,
  directory: PeerDirectory,
): ReportedLinks => cachedLinks(connections, peers, from, directory);

const cachedLinks = memoize(readLinks);

/** Turns the connections in the report of the peer `from` into one state for each other peer, and a list of faults. */
function readLinks(
  connections: readonly Connection[],
  peers: PeerReport['peers'],
  from: HostAddress,
  directory: PeerDirectory,
): ReportedLinks {
  const faults: LinkFault[] = [];
  const addFault = (to: HostAddress | null, connection: Connection): void => {
    const { address, info, retry } = connection;
    const fault = currentFault(connection);
    // Weave appends the time of the next attempt to its error text.
    const error = retry === null ? info : info.slice(0, info.lastIndexOf(', retry: '));
    if (fault !== null) faults.push({ from, to, address, fault, info: error, retry });
  };
  const { best, toNonMembers } = matchConnections(connections, from, directory);
  const states = new Map<HostAddress, LinkState>();
  for (const to of directory.ids) {
    const connection = best.get(to);
    if (connection === undefined) continue;
    states.set(to, connection.state === 'waiting' ? 'unknown' : connection.state);
    addFault(to, connection);
  }
  for (const connection of toNonMembers) addFault(null, connection);
  const { established = [], pending = [] } = Object.groupBy(states.keys(), (to) => states.get(to) ?? 'none');
  const sees = new Set([from, ...peers.map(directory.byRef).filter((id) => id !== null)]);
  return { states, established, pending, faults, sees };
}

/**
 * Returns the best connection to each other member, and the connections that lead to no member.
 * The best one counts because an old failure stays listed for a while after a broken link is back.
 */
function matchConnections(connections: readonly Connection[], from: HostAddress, directory: PeerDirectory) {
  const best = new Map<HostAddress, Connection>();
  const toNonMembers: Connection[] = [];
  for (const connection of connections) {
    const hasDialledItself = connection.fault === 'ourself';
    if (hasDialledItself) continue;
    const to = otherEnd(connection, directory);
    if (to === null) {
      toNonMembers.push(connection);
      continue;
    }
    if (to === from) continue;
    const before = best.get(to);
    if (before === undefined || RANK[connection.state] > RANK[before.state]) best.set(to, connection);
  }
  return { best, toNonMembers };
}

/**
 * Returns the cluster member at the other end of a connection, or null. A working connection is matched by its peer
 * name first, and a failed one by its address first. Inbound addresses are ignored, because their ports are ephemeral.
 */
function otherEnd(connection: Connection, directory: PeerDirectory): HostAddress | null {
  const memberByName = connection.peer && directory.byRef(connection.peer);
  const memberByAddress = connection.outbound ? directory.byEndpoint(connection.address) : null;
  if (connection.fault) return memberByAddress ?? memberByName;
  if (memberByName !== null) return memberByName;
  if (memberByAddress === null || !connection.peer) return memberByAddress;
  // The address belongs to a member, but the peer name matches none. If that member is known by a unique name of its
  // own, some other peer has answered at its address.
  const memberName = directory.refs.get(memberByAddress)?.name;
  const hasUniqueName = memberName !== undefined && !directory.shared.has(memberName);
  return hasUniqueName ? null : memberByAddress;
}

/** Whether two peers see each other. Both must say so. */
type SeeEachOther<T> = (a: T, b: T) => boolean;

/** Splits the peers that have a report into groups in which all see each other. */
const reportingGroups = memoize((reported: ReadonlyMap<HostAddress, Pick<ReportedLinks, 'sees'>>) => {
  const peers = [...reported].map(([id, { sees }]) => ({ id, sees }));
  const cliques = splitIntoCliques(peers, (a, b) => a.sees.has(b.id) && b.sees.has(a.id));
  return cliques.map((group) => [...group].map(({ id }) => id));
});

/**
 * Returns the groups of peers that see each other, largest first. They show who can gossip, not whether containers
 * reach each other. A peer without a report joins a group in which most see it, unless its weave is stopped.
 */
export function findConnectedGroups(
  ids: readonly HostAddress[],
  reported: ReadonlyMap<HostAddress, Pick<ReportedLinks, 'sees'>>,
  stopped: ReadonlySet<HostAddress>,
): readonly (readonly HostAddress[])[] {
  const groups = reportingGroups(reported).map((reporting) => ({ reporting, members: new Set(reporting) }));
  for (const id of ids) {
    if (reported.has(id) || stopped.has(id)) continue;
    const candidates = groups
      .map((group) => ({
        group,
        votes: group.reporting.filter((other) => reported.get(other)?.sees.has(id)).length,
      }))
      .filter(({ group, votes }) => votes > group.reporting.length / 2);
    const [winner] = candidates.sort((a, b) => b.votes - a.votes);
    winner?.group.members.add(id);
  }
  const inOrder = groups.map(({ members }) => ids.filter((id) => members.has(id)));
  const indexOfFirstPeer = ([first = '']: readonly HostAddress[]): number => ids.indexOf(first);
  return inOrder.sort((a, b) => b.length - a.length || indexOfFirstPeer(a) - indexOfFirstPeer(b));
}

/**
 * Splits the reporting peers into parts in which all see each other. The state is `whole` with at most one part. It is
 * `settling` if each smaller part has a peer in contact with the largest: weave routes around missing links, so the
 * reports just differ in age. Otherwise it is `split`, a real partition.
 */
export const detectPartition = (reports: readonly HostReport[]) => {
  const seeEachOther: SeeEachOther<HostReport> = ({ report: a }, { report: b }) =>
    seesPeer(a, b.name) && seesPeer(b, a.name);
  const parts = splitIntoCliques(reports, seeEachOther)
    .map((part) => reports.filter((report) => part.has(report)))
    .sort(largestFirst);
  const [largest = [], ...rest] = parts;
  if (rest.length === 0) return { state: 'whole', parts } as const;
  const allTouchLargest = rest.every((part) => part.some((a) => largest.some((b) => seeEachOther(a, b))));
  return { state: allTouchLargest ? 'settling' : 'split', parts } as const;
};

/** Splits peers into groups in which all see each other, largest first. */
const splitIntoCliques = <T>(ids: readonly T[], seeEachOther: SeeEachOther<T>): Set<T>[] => {
  const groups: Set<T>[] = [];
  for (let remaining = ids; remaining.length > 0; ) {
    const group = findLargeClique(remaining, seeEachOther);
    groups.push(group);
    remaining = remaining.filter((id) => !group.has(id));
  }
  return groups;
};

/**
 * Finds a large group in which all see each other, greedily from the peer that sees most others.
 * That is enough in a real mesh, where peers that see a third one nearly always see each other.
 */
function findLargeClique<T>(remaining: readonly T[], seeEachOther: SeeEachOther<T>): Set<T> {
  let best: readonly T[] = [];
  for (const seed of remaining) {
    const neighbours = [seed, ...remaining.filter((other) => other !== seed && seeEachOther(seed, other))];
    if (neighbours.length > best.length) best = neighbours;
    if (best.length === remaining.length) break;
  }
  const group: T[] = [];
  for (const id of best) if (group.every((member) => seeEachOther(member, id))) group.push(id);
  return new Set(group);
}

/**
 * The links that wait for UDP (`pending`), by reporting peer and other end, with when each was first and last seen so.
 */
export type PendingLinks = ReadonlyMap<
  HostAddress,
  ReadonlyMap<HostAddress, { readonly since: Millis; readonly last: Millis }>
>;

/**
 * The longest gap after which a link still counts as pending without a break.
 * Weave replaces a blocked link every 60 s by a new one that is pending again, and a poll may find none in between.
 */
const MAX_PENDING_GAP: Millis = 10_000;

/**
 * Returns when each link was first and last seen `pending`, from the latest reports and the previous result `before`. A
 * peer without a report keeps its times.
 */
export const trackPendingLinks = (
  hosts: readonly HostState[],
  reported: ReadonlyMap<HostAddress, ReportedLinks>,
  before: PendingLinks = new Map(),
): PendingLinks =>
  new Map(
    hosts.map(({ peer: { address: from }, poll }) => {
      const earlier = before.get(from) ?? new Map();
      const links = reported.get(from);
      if (links === undefined || poll === null) return [from, earlier];
      const kept = [...earlier].filter(
        ([to, { last }]) => links.states.get(to) !== 'established' && poll.at - last <= MAX_PENDING_GAP,
      );
      const times = new Map(kept);
      for (const to of links.pending)
        times.set(to, { since: earlier.get(to)?.since ?? poll.at, last: poll.at });
      return [from, times];
    }),
  );

/**
 * Whether any peer reports a link as established while the report of the other end doesn't.
 * Usually one of the two reports is just older.
 */
export const hasOneSidedLink = memoize((reported: ReadonlyMap<HostAddress, ReportedLinks>): boolean =>
  [...reported].some(([from, { established }]) =>
    established.some((to) => reported.has(to) && reported.get(to)?.states.get(from) !== 'established'),
  ),
);
