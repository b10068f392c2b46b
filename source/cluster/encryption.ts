import { memoize } from '../base/memoize.ts';
import type { IpsecState } from '../host/facts/ipsec.ts';
import { knownValue } from '../host/facts/known.ts';
import { currentHost } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { routerName } from '../host/startup/startup.ts';
import type { ClusterView } from './cluster-view.ts';
import { endsOf, hasFastdp, hasStaleFlows, type LinkEnd } from './transport.ts';

// Weave calls a link encrypted for as long as it lasts. Sleeve encrypts in weave's own process, so that word is enough.
// Fast datapath depends on rules in iptables, which a reload of the firewall deletes and only a start of weave writes.

type Peers = Pick<ClusterView, 'peers'>;

const rulesByHost = memoize(
  ({ peers }: Peers) =>
    new Map(peers.map(({ id, host }) => [id, knownValue(currentHost(host).facts?.ipsec)])),
);

/** Returns the state of the rules at one end of a link; undefined if they were not read since it came up. */
export const ipsecState = (view: Peers, { from, address }: Pick<LinkEnd, 'from' | 'address'>) =>
  rulesByHost(view).get(from)?.get(address);

export const leavesUnencrypted = (state: IpsecState | undefined): boolean =>
  state === 'unmarked' || state === 'bypassed';

/** Whether this end of a link sends encrypted; null if that was not checked. */
export function sendsEncrypted(view: Peers, end: LinkEnd): boolean | null {
  if (!end.transport.isEncrypted) return false;
  const state = ipsecState(view, end);
  if (end.transport.name === 'sleeve') return !(leavesUnencrypted(state) && hasStaleFlows(view, end));
  return state === undefined || state === 'unset' ? null : !leavesUnencrypted(state);
}

/** An end of an encrypted link whose rules for IPsec are not in order. */
export type IpsecFault = LinkEnd & { readonly state: Exclude<IpsecState, 'whole'> };

/** Returns the faults of links between peers with fast datapath. Others need no rules. */
export const ipsecFaults = memoize((view: Peers): readonly IpsecFault[] => {
  const fastdpPeers = new Set(view.peers.filter(hasFastdp).map(({ id }) => id));
  return view.peers
    .filter(({ id }) => [...(rulesByHost(view).get(id)?.values() ?? [])].some((state) => state !== 'whole'))
    .flatMap((peer) => endsOf(view, peer))
    .flatMap((end) => {
      const state = ipsecState(view, end) ?? 'whole';
      const needsRules = end.transport.isEncrypted && fastdpPeers.has(end.from) && fastdpPeers.has(end.to);
      return needsRules && state !== 'whole' ? { ...end, state } : [];
    });
});

/** Returns the faults at either end of these links. */
export function ipsecFaultsOf(view: Peers, links: readonly LinkEnd[]): readonly IpsecFault[] {
  const pairs = new Set(links.flatMap(({ from, to }) => [`${from} ${to}`, `${to} ${from}`]));
  return ipsecFaults(view).filter(({ from, to }) => pairs.has(`${from} ${to}`));
}

/** Returns the name of weave's container on a peer, if it keeps rules for IPsec there. */
export function ipsecRouter({ peers }: Peers, id: HostAddress): string | undefined {
  const { lastReport, lastReading } = peers.find((peer) => peer.id === id)?.host ?? {};
  if (!lastReport?.report.encryption || !lastReport.report.hasFastdp) return undefined;
  return lastReading ? routerName(lastReading.facts) : 'weave';
}
