import type { DnsResult, PairResult } from '../../cluster/traffic/traffic-test.ts';
import { type Host, isResponsive, type LinkEnd, otherEnd, runningWeaver, type Weaver } from './host.ts';
import type { Network } from './network.ts';
import { isConntrackFull, passesPackets } from './path.ts';
import { losesVxlan } from './transport.ts';

const isInRoutes = (end: LinkEnd): boolean => end.link.established && otherEnd(end).up;

/**
 * Returns the links over which weave sends from one router to another; null if it has no route.
 * A link may be dead unnoticed.
 */
const findRoute = (from: Weaver, to: Weaver): readonly LinkEnd[] | null => {
  const routes = new Map<Weaver, readonly LinkEnd[]>([[from, []]]);
  // Breadth-first search: the loop also visits the routes that it adds.
  for (const [weaver, route] of routes) {
    for (const end of weaver.ends)
      if (isInRoutes(end) && !routes.has(end.peer)) routes.set(end.peer, [...route, end]);
    if (routes.has(to)) break;
  }
  return routes.get(to) ?? null;
};

const carries = (world: Network, { owner, peer }: LinkEnd): boolean =>
  world.reaches(owner.host.id, peer.host.id) &&
  [owner, peer].every((weaver) => isResponsive(weaver) && !weaver.host.udpBlocked);

/** Returns what becomes of the packets that a container on one host sends to a container on another. */
export const sendPackets = (world: Network, from: Host, to: Host): PairResult => {
  const sender = runningWeaver(from);
  const receiver = runningWeaver(to);
  const route = sender && receiver && findRoute(sender, receiver);
  if (!route || !passesPackets(from) || !passesPackets(to)) return 'none';
  if (route.some((end) => !carries(world, end) || losesVxlan(world, end))) return 'none';
  const losesLarge = route.some(({ owner, peer }) => world.losesLargePackets(owner.host.id, peer.host.id));
  if (losesLarge || Math.min(from.path.mtu, 1500) > to.path.mtu) return 'no-large';
  return isConntrackFull(from) || isConntrackFull(to) ? 'no-tcp' : 'ok';
};

/** Returns what becomes of a lookup in the weaveDNS of a host. */
export const lookUpName = (host: Host): DnsResult => {
  const weaver = runningWeaver(host);
  if (weaver === null || weaver.hung) return 'unknown';
  return isConntrackFull(host) || host.path.firewalld?.answersLookups === false ? 'silent' : 'ok';
};
