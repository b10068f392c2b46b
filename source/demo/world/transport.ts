import type { Millis } from '../../base/time.ts';
import { hostPart } from '../../host/address.ts';
import { type Container, type Host, type LinkEnd, runningWeaver, type Weaver } from './host.ts';
import type { Network } from './network.ts';

// Simulates how a link between two weave routers (`Weaver`) carries traffic. It prefers "fast datapath", which sends
// VXLAN packets from the kernel. If a firewall drops those, it falls back to "sleeve", the slower way in user space.
// A `LinkEnd` is the link as one router, its `owner`, sees it. `peer` is the router on the other side.

/** How long an end waits for a heartbeat of fast datapath before it uses sleeve. */
const HEARTBEAT_TIMEOUT: Millis = 60_000;

/** Returns since when VXLAN is dropped on a link whose peers both have fast datapath; null if it isn't. */
const vxlanBlockedSince = ({ owner, peer }: LinkEnd): Millis | null => {
  const hosts = [owner.host, peer.host];
  const times = hosts.flatMap(({ vxlanBlockedAt }) => vxlanBlockedAt ?? []);
  return times.length > 0 && hosts.every(({ path }) => path.hasFastdp) ? Math.min(...times) : null;
};

/** Returns when a link was made, which is taken to be the start of the later of its two routers. */
const linkedAt = ({ owner, peer }: LinkEnd): Millis => Math.max(owner.startedAt, peer.startedAt);

/**
 * Returns when an end gave up fast datapath; null if it hasn't.
 * A link that is made while VXLAN is dropped never uses it.
 */
export const fellBackAt = (world: Network, end: LinkEnd): Millis | null => {
  const since = vxlanBlockedSince(end);
  if (since === null) return null;
  const at = linkedAt(end) > since ? linkedAt(end) : since + HEARTBEAT_TIMEOUT;
  return at <= world.now ? at : null;
};

/** Whether an end sends by fast datapath. */
export const usesFastdp = (world: Network, end: LinkEnd): boolean =>
  end.owner.host.path.hasFastdp && end.peer.host.path.hasFastdp && fellBackAt(world, end) === null;

/** Whether an end sends by fast datapath in vain, because it has not noticed yet that VXLAN is dropped. */
export const losesVxlan = (world: Network, end: LinkEnd): boolean =>
  vxlanBlockedSince(end) !== null && usesFastdp(world, end);

/**
 * Whether an end has stale flows: forwarding rules, cached in the kernel, that still use VXLAN after the fallback to
 * sleeve. Flows are cleared by a command, and by each new link of the router, since that changes its routes.
 */
export const hasStaleFlows = (world: Network, end: LinkEnd): boolean => {
  const { owner } = end;
  const lastClearedAt = Math.max(owner.flowsClearedAt ?? 0, ...[...owner.ends].map(linkedAt));
  return (fellBackAt(world, end) ?? 0) > lastClearedAt;
};

/** Returns the addresses of the peers for which a host has weave's rules for IPsec; null if it has none of these rules. */
export const ipsecPeers = (host: Host): readonly string[] | null => {
  const weaver = runningWeaver(host);
  if (!weaver || weaver.options.password === null || !host.path.hasFastdp || !host.path.hasWeaveRules)
    return null;
  return [...weaver.ends]
    .filter(({ peer }) => peer.host.path.hasFastdp)
    .map(({ address }) => hostPart(address));
};

/** Returns the MAC address of a container's link to weave. */
export const macOf = ({ id }: Container): string => ['02', ...(id.slice(0, 10).match(/../g) ?? [])].join(':');

/**
 * Returns a router's stale flows in the format of `weave report`. For each affected link, there is one from every
 * local container to the first container of the other host.
 */
export const listStaleFlows = (world: Network, { ends, host }: Weaver) =>
  [...ends]
    .filter((end) => hasStaleFlows(world, end))
    .flatMap(({ peer }) =>
      host.containers.flatMap((from) =>
        peer.host.containers.slice(0, 1).map((to) => ({
          FlowKeys: ['', `EthernetFlowKey{src: ${macOf(from)}, dst: ${macOf(to)}}`],
          Actions: [
            `[SetTunnelAction{id: 0000000000077b67, ipv4src: ${host.address}, ipv4dst: ` +
              `${peer.host.address}, ttl: 64, df: true} OutputAction{vport: 2}]`,
          ],
        })),
      ),
    );
