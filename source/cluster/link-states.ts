import { memoize } from '../base/memoize.ts';
import type { HostAddress } from '../host/inventory.ts';
import {
  type Connection,
  type ConnectionFault,
  currentFault,
  type PeerReport,
} from '../weave/peer-report.ts';
import type { PeerDirectory } from './identity/directory.ts';

// Derives from the peers' status reports which links work, and why the others don't.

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

/**
 * Whether any peer reports a link as established while the report of the other end doesn't.
 * Usually one of the two reports is just older.
 */
export const hasOneSidedLink = memoize((reported: ReadonlyMap<HostAddress, ReportedLinks>): boolean =>
  [...reported].some(([from, { established }]) =>
    established.some((to) => reported.has(to) && reported.get(to)?.states.get(from) !== 'established'),
  ),
);
