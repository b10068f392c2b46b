import { memoize } from '../../base/memoize.ts';
import { DEFAULT_PORT, hostPart } from '../../host/address.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import { isLive, type PeerRef, type PeerReport } from '../../weave/peer-report.ts';

type Link = { readonly endpoint: string; readonly peer: PeerRef; readonly isDialled: boolean };

/**
 * Returns the peers that a report names, each with the `IP:PORT` on which it listens. One that dialled in shows only an
 * ephemeral port, so the default is assumed.
 */
const linksIn = memoize(({ connections, peers }: PeerReport): readonly Link[] => {
  const links: Link[] = [];
  for (const connection of connections) {
    const { outbound, address, peer } = connection;
    if (!isLive(connection) || !peer) continue;
    const endpoint = outbound ? address : address.replace(/:\d+$/, `:${DEFAULT_PORT}`);
    links.push({ endpoint, peer, isDialled: outbound });
  }
  // The links of other peers, as gossip tells them.
  for (const link of peers.flatMap(({ links }) => links ?? []))
    if (link.outbound && link.established)
      links.push({ endpoint: link.address, peer: link, isDialled: true });
  return links;
});

/**
 * Returns the peer that is linked at each `IP:PORT` now. An address is left out if the reports disagree on it, as when
 * several peers share one gateway.
 */
export function findLinkedPeers(hosts: readonly HostState[]): ReadonlyMap<string, PeerRef> {
  const dialled = new Map<string, PeerRef | null>();
  const inbound = new Map<string, PeerRef | null>();
  for (const report of hosts.map(currentReport))
    for (const { endpoint, peer, isDialled } of report ? linksIn(report) : []) {
      const found = isDialled ? dialled : inbound;
      if (!found.has(endpoint)) found.set(endpoint, { name: peer.name, nickname: peer.nickname });
      else if (found.get(endpoint)?.name !== peer.name) found.set(endpoint, null);
    }
  // The address that a peer dials in from counts only if nobody dials that address.
  const dialledAddresses = new Set([...dialled.keys()].map(hostPart));
  const links = [
    ...dialled,
    ...[...inbound].filter(([endpoint]) => !dialledAddresses.has(hostPart(endpoint))),
  ];
  return new Map(links.flatMap(([endpoint, peer]) => (peer ? [[endpoint, peer] as const] : [])));
}
