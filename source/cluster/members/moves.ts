import { memoize } from '../../base/memoize.ts';
import { hostPart, isIp } from '../../host/address.ts';
import { currentHost, currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import {
  type Connection,
  type ConnectionFault,
  currentFault,
  isLive,
  type PeerName,
  type PeerRef,
  ringEntries,
} from '../../weave/peer-report.ts';
import { type ClusterView, changesMembers, type PeerView } from '../cluster-view.ts';
import type { HostReport } from '../ipam/owners.ts';

// Detects hosts whose IP address has changed. The other peers dial the old address in vain, while the host itself
// dials them from its new one. So this file pairs the addresses at which nothing answers with linked peers.

/** A peer whose IP address has changed, while PEERS has the old one. */
export type Move = {
  readonly name: PeerName;
  /** Its host in the config. */
  readonly host: HostAddress;
  readonly nickname: string;
  /** The old address. */
  readonly from: string;
  /** The address from which it is linked now. */
  readonly to: string;
  /** Whether the move is proven. If false, `from` and `to` were paired only because no other address fits. */
  readonly isSure: boolean;
};

/**
 * The errors that mean that no weave answers at an address. Null is a connection without a current error, as during a
 * retry. With any other error, a weave answers there.
 */
const NO_ANSWER: readonly (ConnectionFault | null)[] = [null, 'no-route', 'timeout', 'refused'];

/**
 * Returns the addresses in PEERS of a host, without ports. If PEERS is not known, these are those that its weave dials.
 */
export const listedAddresses = (host: HostState): readonly string[] =>
  (launchPeers(currentHost(host).facts) ?? currentReport(host)?.targets ?? []).map(hostPart);

/** Whether PEERS of some member has all of these addresses. */
export const isListed = ({ peers }: ClusterView, ...addresses: readonly string[]): boolean =>
  peers.some(({ host }) => addresses.every((address) => listedAddresses(host).includes(address)));

const unansweredAddresses = memoize((connections: readonly Connection[]): readonly string[] =>
  connections
    .filter(
      (connection) =>
        !isLive(connection) &&
        connection.state !== 'connecting' &&
        NO_ANSWER.includes(currentFault(connection)),
    )
    .map(({ address }) => hostPart(address)),
);

/** The IP addresses that peers dial in vain, and from which no link comes. */
const deadAddresses = memoize((reports: readonly HostReport[]): readonly string[] => {
  const dead = new Set(reports.flatMap(({ report }) => unansweredAddresses(report.connections)));
  if (dead.size === 0) return [];
  for (const { report } of reports)
    for (const connection of report.connections)
      if (isLive(connection)) dead.delete(hostPart(connection.address));
  return [...dead].filter(isIp);
});

/** A peer that has a link with a member. `to` is its current address. */
type LinkedPeer = PeerRef & { readonly to: string };

const linkedPeers = ({ reports }: ClusterView) => {
  const found = new Map<PeerName, LinkedPeer>();
  for (const { report } of reports)
    for (const { state, peer, address } of report.connections)
      if (state === 'established' && peer && !found.has(peer.name))
        found.set(peer.name, { ...peer, to: hostPart(address) });
  return [...found.values()];
};

const isSshDown = ({ state }: PeerView): boolean => state === 'silent';

/** Whether the host of a member seems to have left the address `from`, at which no weave answers. */
const hasLeftAddress = (member: PeerView, from: string, reports: readonly HostReport[]): boolean => {
  const hasReport = member.reported !== null;
  const isConfiguredAtOldAddress = member.id === from;
  // If its weave answers the console under another name or address, while nothing answers at `from`, it has moved.
  if (!isConfiguredAtOldAddress) return hasReport;
  if (isSshDown(member)) return true;
  // SSH still works, but it may take another way to the host. So the error that the peers get decides: an address
  // that was left has no route, while a firewall mostly causes a timeout.
  const hasNoRoute = reports.some(({ report }) =>
    report.connections.some(({ address, fault }) => fault === 'no-route' && hostPart(address) === from),
  );
  return hasReport && hasNoRoute;
};

const findNonMember = ({ outside }: ClusterView, name: PeerName): HostState | undefined =>
  outside.find((host) => currentReport(host)?.name === name);

/** Whether a peer seems to be no newcomer: it owns addresses, or its own PEERS has one of the `dead` addresses. */
const wasPeerBefore = (view: ClusterView, name: PeerName, dead: readonly string[]): boolean => {
  const ownsAddresses = view.reports.some(({ report }) =>
    ringEntries(report).some(({ owner }) => owner === name),
  );
  if (ownsAddresses) return true;
  const nonMember = findNonMember(view, name);
  return nonMember !== undefined && dead.some((address) => listedAddresses(nonMember).includes(address));
};

/**
 * Guesses that the unidentified peer `moved` was at the dead address `from`; null if anything speaks against it.
 * `member` is the member that PEERS lists at `from`, if there is one.
 */
const guessMove = (
  view: ClusterView,
  from: string,
  moved: LinkedPeer,
  member: PeerView | undefined,
): Move | null => {
  // If an owner of container addresses is unreachable, `from` may be the address of that peer instead.
  const hasUnreachableOwner = view.space.rings.some(({ shares }) =>
    shares.some(({ known: isReachable }) => !isReachable),
  );
  if (hasUnreachableOwner) return null;
  // A refused connection shows that a machine still has the address.
  const isHostStillThere = view.faults.some(
    ({ address, fault }) => fault === 'refused' && hostPart(address) === from,
  );
  if (isHostStillThere) return null;
  // If PEERS has both addresses, the linked peer is just missing in the config.
  if (isListed(view, from, moved.to)) return null;

  if (member) return isSshDown(member) ? { ...moved, host: member.id, from, isSure: false } : null;
  const nonMember =
    findNonMember(view, moved.name) ??
    view.outside.find((host) => host.peer.address === moved.to && !currentReport(host));
  return nonMember ? { ...moved, host: nonMember.peer.address, from, isSure: false } : null;
};

/**
 * Finds the peers whose IP address has changed: nothing answers at the one in PEERS, and they are linked from another.
 * It finds none while a change adds, removes or resets a host.
 */
export const findMoves = memoize((view: ClusterView): readonly Move[] => {
  const { peers, reports, removed, change } = view;
  const { directory, hostOf } = view.identities;
  if (changesMembers(change)) return [];
  const dead = deadAddresses(reports).filter((address) => isListed(view, address));
  if (dead.length === 0) return [];
  const linked = linkedPeers(view).filter(({ name }) => !removed.some((removal) => removal.name === name));
  // These peers have a name that no member is known to have.
  const unidentified = linked.filter(
    (peer) => directory.byRef(peer) === null && wasPeerBefore(view, peer.name, dead),
  );

  const findMoveFrom = (from: string): Move | null => {
    const member = peers.find(({ id }) => id === hostOf(from));
    if (member?.name) {
      const moved = linked.find(({ name }) => name === member.name && !directory.shared.has(name));
      if (!moved || !hasLeftAddress(member, from, reports)) return null;
      return { ...moved, host: member.id, from, isSure: true };
    }
    // Without the member's peer name, only a single dead address and a single unidentified peer can be paired.
    const [moved] = unidentified;
    if (moved === undefined || unidentified.length > 1 || dead.length > 1) return null;
    return guessMove(view, from, moved, member);
  };
  return dead.map(findMoveFrom).filter((move) => move !== null);
});
