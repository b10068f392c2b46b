import { hostPart, isIpv4 } from '../../host/address.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { exposedAddresses } from '../containers.ts';
import { findPeerNetwork } from '../members/peer-network.ts';
import { findWeavePort, firewallPorts } from '../weave-port.ts';
import type { Drop } from './drop.ts';
import { type Exception, exceptionsFor, type Flow, type WeaveNetwork } from './exceptions.ts';
import { trafficPaths } from './path-faults.ts';
import { repairByDirectRules, repairFirewalld } from './repair-firewalld.ts';
import { forEachPeer, iptablesInsertions, nftCommand, type Repair, words } from './rule-syntax.ts';

// Writes the commands that let weave's packets through a firewall. A `Drop` is the rule in the way, and its `entry` is
// the chain in which to accept them. An `Exception` describes these packets. A `Repair` has the commands for the user,
// and in `lasting` how to keep them over a reboot, or what to do if there are none.

export type { Repair };

/** The addresses of the other peers as weave on a host sees them, and weave's port. */
type Routers = { readonly peers: readonly string[]; readonly port: number };

/** Returns the routers with which weave on this host links. */
export const routersOf = (view: Pick<ClusterView, 'peers'>, id: HostAddress): Routers => {
  const host = view.peers.find((peer) => peer.id === id)?.host;
  const linked = (host && currentReport(host))?.connections.map(({ address }) => hostPart(address)) ?? [];
  const localAddresses = [id, ...(host?.lastReading?.facts.addresses ?? []).map(({ ip }) => ip)];
  const all = new Set([...linked, ...findPeerNetwork(view).listed]);
  return {
    peers: [...all].filter((ip) => isIpv4(ip) && !localAddresses.includes(ip)).sort(),
    port: findWeavePort(view, id),
  };
};

/** Collects what the firewall exceptions of a host need to know about the weave network. */
const describeNetwork = (
  view: Pick<ClusterView, 'peers'>,
  id: HostAddress,
  routers: Routers,
): WeaveNetwork => {
  const host = view.peers.find((peer) => peer.id === id)?.host;
  const hostReport = host && currentReport(host);
  // The range and the use of encryption are cluster-wide, so any peer's report will do for them.
  const report = hostReport ?? view.peers.map((peer) => currentReport(peer.host)).find(Boolean);
  // Links within --trusted-subnets are not encrypted, in spite of a password.
  const trusted = (hostReport?.connections ?? []).flatMap(({ transport, address }) =>
    transport?.isEncrypted === false ? hostPart(address) : [],
  );
  const range = report?.ipam?.range ?? '';
  return {
    ...routers,
    encrypted: report?.encryption ? routers.peers.filter((peer) => !trusted.includes(peer)) : [],
    range: /^[\d.]+\/\d+$/.test(range) ? range : undefined,
    exposed: host ? exposedAddresses(host) : [],
  };
};

/**
 * Whether a rule added with the `ufw` command would take effect before this drop. It would come too late for a drop in
 * before.rules or DOCKER-USER. On output, only traffic between weave's routers (`link`) qualifies: all other packets
 * there are replies, and `repairUfw` adds no rules for replies.
 */
const isAfterUfwRules = ({ owner, table, chain, entry, packets, hook }: Drop): boolean =>
  owner === 'ufw' &&
  table === 'filter' &&
  !chain.startsWith('ufw-before') &&
  entry !== 'DOCKER-USER' &&
  (hook !== 'output' || packets === 'link');

const hasUfwSyntax = ({ protocol, isEncrypted }: Exception): boolean => protocol !== 'icmp' && !isEncrypted;

/** Returns the shell line that adds an exception before ufw's other rules. */
const ufwCommand = ({ hook }: Drop, exception: Exception): string =>
  forEachPeer(exception, (source, target) => {
    const { inLink, outLink, protocol, ports } = exception;
    return words(
      hook === 'forward' ? 'ufw route prepend allow' : 'ufw prepend allow',
      inLink && `in on ${inLink}`,
      !inLink && hook === 'input' && 'in',
      outLink && `out on ${outLink}`,
      !outLink && hook === 'output' && 'out',
      source && `from ${source}`,
      protocol && `to ${target ?? 'any'}`,
      ports && `port ${ports.join(':')}`,
      protocol && `proto ${protocol}`,
    );
  });

const repairUfw = (drop: Drop, exceptions: readonly Exception[]): Repair => ({
  // ufw accepts the answers by itself.
  commands: exceptions.filter(({ isReply }) => !isReply).map((exception) => ufwCommand(drop, exception)),
  lasting: 'ufw keeps that over a reboot. Before ufw 0.36, write "insert 1" in place of "prepend".',
});

const repairNftables = (drop: Drop, exceptions: readonly Exception[]): Repair => ({
  commands: exceptions.map((exception) => nftCommand(drop, exception)),
  lasting:
    'To keep that over a reboot, ' +
    `make it the first rule of chain ${drop.entry} in ${drop.file ?? 'the file that defines this table'}.`,
});

/** Says where a rule of iptables is saved. The files of ufw fill chains of its own, and not the built-in ones. */
const savedChain = ({ owner, table, entry, hook }: Drop): string => {
  if (owner !== 'ufw')
    return 'that chain in the saved rules, such as /etc/iptables/rules.v4 or /etc/sysconfig/iptables';
  if (entry === 'DOCKER-USER') return 'that chain in /etc/ufw/after.rules';
  const chain = table === 'filter' ? `the chain ufw-before-${hook}` : 'that chain';
  return `${chain} in /etc/ufw/before.rules`;
};

const repairIptables = (drop: Drop, exceptions: readonly Exception[]): Repair => ({
  commands: iptablesInsertions(drop, exceptions).map((insertion) => `${drop.tool} ${insertion}`),
  lasting: `To keep that over a reboot, put it before the other rules of ${savedChain(drop)}.`,
});

const repairByHand = ({ packets }: Drop, { port }: Routers): Repair => ({
  commands: [],
  lasting:
    packets === 'link'
      ? `No IPv4 address of another peer is known, so open ${firewallPorts(port)} for the peers by hand.`
      : 'No command is known that opens only this way, so add an exception before that rule by hand.',
});

/**
 * Returns the repair for a drop on the host `id`, in the terms of the firewall that has made the rule.
 * With a `flow` it opens only that, and otherwise the way between all containers, to weaveDNS, or to the `routers`.
 * It has no commands if too little is known.
 */
export const repairFor = (
  view: Pick<ClusterView, 'peers'>,
  id: HostAddress,
  drop: Drop,
  routers = routersOf(view, id),
  flow?: Flow,
): Repair => {
  const network = describeNetwork(view, id, routers);
  const exceptions = exceptionsFor(drop, network, flow);
  if (exceptions.length === 0) return repairByHand(drop, routers);
  if (drop.tool === 'nft')
    return drop.owner === 'firewalld'
      ? repairFirewalld(drop, exceptions, network.range)
      : repairNftables(drop, exceptions);
  const runsFirewalld = trafficPaths(view).some((path) => path.id === id && path.hasFirewalldChains);
  // In a table `mangle` with weave's IPsec rules, the repair may name a chain of weave. As a permanent rule, that
  // would keep firewalld from starting.
  const namesWeaveChain = drop.hasIpsecRules && drop.table === 'mangle';
  if (drop.tool === 'iptables' && (runsFirewalld || drop.owner === 'firewalld') && !namesWeaveChain)
    return repairByDirectRules(drop, exceptions);
  if (isAfterUfwRules(drop) && exceptions.every(hasUfwSyntax)) return repairUfw(drop, exceptions);
  return repairIptables(drop, exceptions);
};
