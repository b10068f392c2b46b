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
import { allHosts, type ClusterView, type PeerView } from '../cluster-view.ts';
import type { HostReport } from '../ipam/owners.ts';
import { createEntryResolver } from './entry-resolver.ts';

/** A peer that is linked from another address than PEERS has for it. `host`: its entry in the config. */
export type Move = {
  readonly name: PeerName;
  readonly host: HostAddress;
  readonly nickname: string;
  readonly from: string;
  readonly to: string;
  /** Whether the move is proven. If false, `from` and `to` were paired only because no other address fits. */
  readonly isSure: boolean;
};

/** The errors that mean that nothing answers at an address. With any other error, a weave answers there. */
const NO_ANSWER: readonly (ConnectionFault | null)[] = [null, 'no-route', 'timeout', 'refused'];

/**
 * Returns the addresses in PEERS of a host, without ports. If PEERS is not known, these are the targets of its weave.
 */
export const listedAddresses = (host: HostState): readonly string[] =>
  (launchPeers(currentHost(host).facts) ?? currentReport(host)?.targets ?? []).map(hostPart);

/** Whether PEERS of some member has all of these addresses. */
export const isListed = ({ peers }: ClusterView, ...addresses: readonly string[]): boolean =>
  peers.some(({ host }) => addresses.every((address) => listedAddresses(host).includes(address)));

const unansweredAddresses = memoize((connections: readonly Connection[]): readonly string[] =>
  connections
    .filter((row) => !isLive(row) && row.state !== 'connecting' && NO_ANSWER.includes(currentFault(row)))
    .map(({ address }) => hostPart(address)),
);

/** The IP addresses that peers dial in vain, and from which no link comes. */
const deadAddresses = memoize((reports: readonly HostReport[]): readonly string[] => {
  const dead = new Set(reports.flatMap(({ report }) => unansweredAddresses(report.connections)));
  if (dead.size === 0) return [];
  for (const { report } of reports)
    for (const row of report.connections) if (isLive(row)) dead.delete(hostPart(row.address));
  return [...dead].filter(isIp);
});

/** The peers that have a link with a member, each with the address of its end. */
const linkedPeers = ({ reports }: ClusterView) => {
  const found = new Map<PeerName, PeerRef & { readonly to: string }>();
  for (const { report } of reports)
    for (const { state, peer, address } of report.connections)
      if (state === 'established' && peer && !found.has(peer.name))
        found.set(peer.name, { ...peer, to: hostPart(address) });
  return [...found.values()];
};

/** Whether the host of a member seems to have left the address `from`, at which no weave answers. */
const hasLeftAddress = (member: PeerView, from: string, reports: readonly HostReport[]): boolean => {
  const answers = member.reported !== null;
  if (member.id !== from) return answers;
  if (member.state === 'silent') return true;
  // SSH may take another way to the host. A firewall mostly causes a timeout, and an unused address has no route.
  const hasNoRoute = reports.some(({ report }) =>
    report.connections.some(({ address, fault }) => fault === 'no-route' && hostPart(address) === from),
  );
  return answers && hasNoRoute;
};

/**
 * Finds the peers whose IP address has changed: nothing answers at the one in PEERS, and they are linked from another.
 * It finds none while a change with a target host runs.
 */
export const findMoves = memoize((view: ClusterView): readonly Move[] => {
  const { peers, outside, reports, removed, change, faults } = view;
  const { directory } = view.memory;
  const dead = change?.target ? [] : deadAddresses(reports).filter((address) => isListed(view, address));
  if (dead.length === 0) return [];
  const linked = linkedPeers(view).filter(({ name }) => !removed.some((removal) => removal.name === name));
  const hostOf = createEntryResolver(allHosts(view));
  const nonMemberNamed = (name: PeerName) => outside.find((host) => currentReport(host)?.name === name);
  // A peer from the time before its move owns addresses or has its old address in its own PEERS.
  // A newcomer mostly doesn't.
  const wasPeerBefore = (name: PeerName, nonMember = nonMemberNamed(name)): boolean =>
    reports.some(({ report }) => ringEntries(report).some(({ owner }) => owner === name)) ||
    (nonMember !== undefined && dead.some((address) => listedAddresses(nonMember).includes(address)));
  const unknownPeers = linked.filter((peer) => directory.byRef(peer) === null && wasPeerBefore(peer.name));
  const hasUnreachableOwner = view.space.rings.some(({ shares }) => shares.some(({ known }) => !known));
  return dead.flatMap((from): Move[] => {
    const member = peers.find(({ id }) => id === hostOf(from));
    if (member?.name) {
      const moved = linked.find(({ name }) => name === member.name && !directory.shared.has(name));
      if (!moved || !hasLeftAddress(member, from, reports)) return [];
      return [{ ...moved, host: member.id, from, isSure: true }];
    }

    // Without the member's peer name, a move is a guess: one address is dead, and one unknown peer is linked.
    const [moved, ...more] = unknownPeers;
    if (moved === undefined || more.length > 0 || dead.length > 1 || hasUnreachableOwner) return [];
    // It is not a move if the old address refuses connections, since a host is still there. Nor is it if PEERS has both
    // addresses: the linked peer is then just missing in the config.
    const refuses = faults.some(({ address, fault }) => fault === 'refused' && hostPart(address) === from);
    if (refuses || isListed(view, from, moved.to)) return [];
    if (member) return member.state === 'silent' ? [{ ...moved, host: member.id, from, isSure: false }] : [];
    const nonMember =
      nonMemberNamed(moved.name) ??
      outside.find((host) => host.peer.address === moved.to && !currentReport(host));
    return nonMember ? [{ ...moved, host: nonMember.peer.address, from, isSure: false }] : [];
  });
});
