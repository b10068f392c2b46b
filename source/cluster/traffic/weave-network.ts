import { hostPart, isIpv4 } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { exposedAddresses } from '../containers/exposed.ts';
import { findPeerNetwork } from '../members/peer-network.ts';
import { findWeavePort } from '../weave-port.ts';
import type { WeaveNetwork } from './exceptions.ts';

// Looks up the addresses and ports that a host's firewall must allow for weave. Each host (a "peer") runs a weave
// router, which connects to the routers of the other peers and carries the containers' traffic. A host whose router is
// down has no report.

/** The IPv4 addresses of the other peers, as one host sees them, and weave's port. */
export type Routers = { readonly peers: readonly string[]; readonly port: number };

const IPV4_CIDR = /^[\d.]+\/\d+$/;

/** Returns the other routers that the host `id` talks to: those in its connections, and those in the list of peers. */
export const routersOf = (view: Pick<ClusterView, 'peers'>, id: HostAddress): Routers => {
  const host = view.peers.find((peer) => peer.id === id)?.host;
  const report = host && currentReport(host);
  const connectedAddresses = report?.connections.map(({ address }) => hostPart(address)) ?? [];
  const listedAddresses = findPeerNetwork(view).listed;
  const allAddresses = new Set([...connectedAddresses, ...listedAddresses]);

  const interfaceAddresses = knownValue(host?.lastReading?.facts.addresses) ?? [];
  const ownAddresses = [id, ...interfaceAddresses.map(({ ip }) => ip)];
  const peers = [...allAddresses].filter((ip) => isIpv4(ip) && !ownAddresses.includes(ip)).sort();
  return { peers, port: findWeavePort(view, id) };
};

/** Returns the weave network as the host `id` sees it: its peers, their encryption, and the containers' subnet. */
export const weaveNetworkOf = (
  view: Pick<ClusterView, 'peers'>,
  id: HostAddress,
  routers: Routers,
): WeaveNetwork => {
  const host = view.peers.find((peer) => peer.id === id)?.host;
  const ownReport = host && currentReport(host);
  // The subnet and the use of encryption are the same on all peers, so any peer's report will do for them.
  const anyReport = ownReport ?? view.peers.map((peer) => currentReport(peer.host)).find(Boolean);
  const range = anyReport?.ipam?.range ?? '';

  // Even with encryption on, weave doesn't encrypt connections to peers within --trusted-subnets.
  const unencryptedPeers = (ownReport?.connections ?? [])
    .filter(({ transport }) => transport?.isEncrypted === false)
    .map(({ address }) => hostPart(address));
  return {
    ...routers,
    encrypted: anyReport?.encryption ? routers.peers.filter((peer) => !unencryptedPeers.includes(peer)) : [],
    range: IPV4_CIDR.test(range) ? range : undefined,
    exposed: host ? exposedAddresses(host) : [],
  };
};
