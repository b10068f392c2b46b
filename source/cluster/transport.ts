import { groupsBy } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import type { Millis } from '../base/time.ts';
import { hostPart } from '../host/address.ts';

import { currentHost, currentReport } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { type Transport, usesSleeveAnyway } from '../weave/peer-report.ts';
import type { ClusterView, PeerView } from './cluster-view.ts';

// Weave carries packets over a link in one of two ways: by fast datapath (`fastdp`, VXLAN in the kernel), or by the
// slower `sleeve` in user space. A flow is a forwarding rule that fast datapath has cached in the kernel.

type Peers = Pick<ClusterView, 'peers'>;

/** One end of a link between two members, and how it sends. `address` is that of the other end. */
export type LinkEnd = {
  readonly from: HostAddress;
  readonly to: HostAddress;
  readonly address: string;
  readonly transport: Transport;
};

const peersByName = memoize((peers: Peers['peers']) => new Map(peers.map((peer) => [peer.name, peer])));

/** Returns the ends of links that one peer has. */
export const endsOf = ({ peers }: Peers, { id, host }: PeerView): readonly LinkEnd[] =>
  (currentReport(host)?.connections ?? []).flatMap(({ peer, address, transport }) => {
    const to = peer && peersByName(peers).get(peer.name)?.id;
    return to && transport ? { from: id, to, address: hostPart(address), transport } : [];
  });

/** Returns the ends of all links that are established. */
export const linkEnds = memoize((view: Peers): readonly LinkEnd[] =>
  view.peers.flatMap((peer) => endsOf(view, peer)),
);

/** Whether weave on this peer has fast datapath, as far as it last said. */
export const hasFastdp = ({ host }: PeerView): boolean => host.lastReport?.report.hasFastdp === true;

/**
 * A link between two peers with fast datapath that uses sleeve at the end `from`. An end gives up fast datapath
 * when no heartbeat arrives. `isOneSided`: the other end still sends that way, and so in vain.
 */
export type Fallback = LinkEnd & { readonly isOneSided: boolean };

/** Returns the ends of links that use sleeve, although both peers have fast datapath. */
export const fallbacks = memoize((view: Peers): readonly Fallback[] => {
  const fastdpPeers = new Map(view.peers.filter(hasFastdp).map((peer) => [peer.id, peer]));
  const sleeveUsers = [...fastdpPeers.values()].filter(({ host }) => usesSleeveAnyway(currentReport(host)));
  if (sleeveUsers.length === 0) return [];
  const sendsFast = new Set(
    linkEnds(view).flatMap(({ from, to, transport }) => (transport.name === 'fastdp' ? `${from} ${to}` : [])),
  );
  return sleeveUsers
    .flatMap((peer) => endsOf(view, peer))
    .filter(({ to, transport }) => transport.name === 'sleeve' && fastdpPeers.has(to))
    .map((end) => ({ ...end, isOneSided: sendsFast.has(`${end.to} ${end.from}`) }));
});

/** Returns what the log of an end's peer says about its change to sleeve; undefined if it was not read. */
export const loggedFallback = ({ peers }: Peers, { from, to }: LinkEnd) => {
  const sender = peers.find(({ id }) => id === from);
  const receiver = peers.find(({ id }) => id === to);
  return (
    sender && currentHost(sender.host).facts?.path.sleeveSince?.find(({ peer }) => peer === receiver?.name)
  );
};

/**
 * How long a new link may use sleeve before fast datapath is confirmed. `probe/bridge.sh` uses the same limit for
 * `isRecent` of a logged fallback.
 */
const NEW_LINK_GRACE: Millis = 15_000;

/** Returns when each peer last got a link, if within `NEW_LINK_GRACE`. The view keeps this as `memory.linkedAt`. */
export const trackNewLinks = (
  peers: readonly PeerView[],
  previous: ClusterView | undefined,
  now: Millis,
): ReadonlyMap<HostAddress, Millis> => {
  const before = new Map(previous?.peers.map((peer) => [peer.id, peer]));
  const recent = [...(previous?.memory.linkedAt ?? [])].filter(([, at]) => now - at < NEW_LINK_GRACE);
  const gained = peers.filter(({ id, links }) => {
    const old = before.get(id);
    // Without a readable earlier poll, old links would look new.
    if (!old?.host.poll || old.host.poll.kind === 'garbled') return false;
    return links.established > old.links.established;
  });
  return new Map([...recent, ...gained.map(({ id }) => [id, now] as const)]);
};

/** Returns the fallbacks that have lasted for more than the first seconds of a link. */
export const lastingFallbacks = memoize((view: Peers & Pick<ClusterView, 'memory'>): readonly Fallback[] =>
  fallbacks(view).filter((end) => {
    // Only a link that has used fast datapath has left flows behind, so this one is not new.
    if (hasStaleFlows(view, end)) return true;
    const logged = loggedFallback(view, end);
    if (logged) return !logged.isRecent;
    const isNewLink = view.memory.linkedAt.has(end.from) && view.memory.linkedAt.has(end.to);
    return !isNewLink;
  }),
);

/** Flows in the kernel of a host that still send through VXLAN to peers whose link has fallen back. */
export type StaleFlows = {
  readonly id: HostAddress;
  readonly to: readonly HostAddress[];
  /** The running containers whose packets take them; null if the host has not said which containers it has. */
  readonly containers: readonly string[] | null;
};

/** Finds the flows of one host that still tunnel over its links that fell back (`ends`). Null if there are none. */
const staleFlowsOnHost = (view: Peers, id: HostAddress, ends: readonly Fallback[]): StaleFlows | null => {
  const peer = view.peers.find((candidate) => candidate.id === id);
  const { report, facts } = peer ? currentHost(peer.host) : {};
  const containersByMac = facts?.path.containerMacs;
  const flows = (report?.flows ?? []).flatMap(({ mac, tunnels }) => {
    // Only the flows of running containers count. If these containers are not known, all flows do.
    if (containersByMac && !containersByMac.has(mac)) return [];
    return ends.filter(({ address }) => tunnels.includes(address)).map(({ to }) => ({ to, mac }));
  });
  if (flows.length === 0) return null;
  const containers = containersByMac
    ? [...new Set(flows.flatMap(({ mac }) => containersByMac.get(mac) ?? []))].sort()
    : null;
  return { id, to: [...new Set(flows.map(({ to }) => to))].sort(), containers };
};

/**
 * Returns the hosts whose running containers have stale flows.
 * Weave deletes flows when its routes change, but not when a link changes its transport, and a flow that is in use
 * never expires. New containers get new flows, and so does a traffic test.
 * One-sided fallbacks are left out: they lose packets whatever the flows, so clearing these would not help.
 */
export const staleFlows = memoize((view: Peers): readonly StaleFlows[] =>
  groupsBy(
    fallbacks(view).filter(({ isOneSided }) => !isOneSided),
    ({ from }) => from,
  ).flatMap((ends) => staleFlowsOnHost(view, ends[0].from, ends) ?? []),
);

/** Whether running containers have stale flows at this end of a link. */
export const hasStaleFlows = (view: Peers, end: LinkEnd): boolean =>
  staleFlows(view).some(({ id, to }) => id === end.from && to.includes(end.to));
