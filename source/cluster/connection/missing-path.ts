import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { rangesOverlap } from '../../host/address.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { ContainerMatch } from '../containers/search.ts';
import { hostsWithFault } from '../traffic/path-faults.ts';
import { staleFlows } from '../transport.ts';

/** Returns why weave carries no packets between the hosts of two containers; null if nothing is known against it. */
export const whyHostsAreApart = (
  view: ClusterView,
  from: ContainerMatch,
  to: ContainerMatch,
): Message | null => {
  if (from.host === to.host) return null;
  const ends = view.peers.filter(({ id }) => id === from.host || id === to.host);
  const stopped = ends.find(({ state }) => state === 'stopped');
  if (stopped) return msg`Weave is stopped on ${hostRef(stopped.id)}.`;
  // Weave routes through other peers, so a missing direct link is no problem. The hosts are apart only if one of them
  // reports that it has no link at all, or that it doesn't see the other one.
  const isApart = ends.some(
    ({ reported }) =>
      reported && (reported.established.length === 0 || !ends.every(({ id }) => reported.sees.has(id))),
  );
  if (!isApart) return null;
  return msg`Weave has no link between ${hostRef(from.host)} and ${hostRef(to.host)}, not even through other peers.`;
};

/**
 * Finds a host that sends the packets of one of these containers to the other's host by a stale flow: a forwarding
 * rule in the kernel that still uses VXLAN, although the link has fallen back to sleeve, weave's slower transport.
 */
const findHostWithStaleFlow = (view: ClusterView, ends: readonly ContainerMatch[]) =>
  staleFlows(view).find(({ id: sendingHost, to: receivingHosts, containers }) => {
    const isReceiver = ({ host }: ContainerMatch) => receivingHosts.includes(host);
    // If the affected containers are not known (null), any container on the host may be one.
    const isSender = ({ host, container }: ContainerMatch) =>
      host === sendingHost && (containers === null || containers.includes(container.name));
    return ends.some(isReceiver) && ends.some(isSender);
  });

/**
 * Returns why no packet gets from a container to an address of the weave network, as far as the hosts show it;
 * otherwise null.
 */
export const whyNoPath = (
  view: ClusterView,
  from: ContainerMatch,
  address: string,
  to: ContainerMatch | undefined,
): Message | null => {
  const ends = to ? [from, to] : [from];
  const cutOff = ends.find(({ container }) => container.isCutOff);
  if (cutOff) {
    const container = msg`${cutOff.container.name} on ${hostRef(cutOff.host)}`;
    if (cutOff.container.method === null) return msg`${container} is detached from weave.`;
    return msg`${container} has a link that is down, or not on the bridge.`;
  }

  const { name, addresses } = from.container;
  if (addresses.length > 0 && !addresses.some((cidr) => rangesOverlap(cidr, address)))
    return `${name} has ${addresses.join(' and ')}, and ${address} is in another subnet. Weave keeps subnets apart.`;
  const brokenHost = hostsWithFault(view, 'bridge').find(({ id }) => ends.some(({ host }) => host === id));
  if (brokenHost)
    return msg`The bridge "weave" on ${hostRef(brokenHost.id)}, or its link to the router, is broken.`;
  const staleHost = findHostWithStaleFlow(view, ends);
  if (staleHost)
    return msg`The link between the hosts has fallen back to sleeve, and an old flow on ${hostRef(staleHost.id)} still sends these packets through VXLAN.`;
  return to ? whyHostsAreApart(view, from, to) : null;
};
