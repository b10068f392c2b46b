import { hostPart, isIpv4 } from '../../host/address.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { findWeavePort } from '../weave-port.ts';
import type { Drop } from './drop.ts';

/** The commands that let weave's packets pass a rule and no others, and a sentence on how that lasts over a reboot. */
export type Repair = { readonly commands: readonly string[]; readonly lasting: string };

/** The addresses of the other peers as weave on a host sees them, and weave's port. */
type Routers = { readonly peers: readonly string[]; readonly port: number };

/** Returns the routers with which weave on this host links. */
export const routersOf = (view: Pick<ClusterView, 'peers'>, id: HostAddress): Routers => {
  const host = view.peers.find((peer) => peer.id === id)?.host;
  const known = (host && currentReport(host))?.connections.map(({ address }) => address) ?? [];
  const all = (known.length > 0 ? known : view.peers.map((peer) => peer.id)).map(hostPart);
  return {
    peers: [...new Set(all)].filter((one) => isIpv4(one) && one !== id).sort(),
    port: findWeavePort(view, id),
  };
};

/** Packets to accept. A hook knows only some of the links, and replies are matched by their source port. */
type Match = {
  readonly from?: string;
  readonly to?: string;
  readonly peers?: readonly string[];
  readonly protocol?: 'tcp' | 'udp';
  readonly ports?: readonly number[];
  readonly isReply?: boolean;
  readonly isArp?: true;
};

const isLeaving = ({ hook }: Drop): boolean => hook === 'output' || hook === 'postrouting';

const matchesOf = (drop: Drop, { peers, port }: Routers): readonly Match[] => {
  const { packets, hook, family, resolver = { link: 'docker0', port: 53 } } = drop;
  const side = isLeaving(drop) ? 'to' : 'from';
  if (packets === 'link')
    return [
      { peers, protocol: 'tcp', ports: [port] },
      { peers, protocol: 'udp', ports: [port, port + 1] },
    ];
  if (packets === 'lookup')
    return [
      ...(['udp', 'tcp'] as const).map((protocol) => ({
        [side]: family === 'bridge' ? 'veth*' : resolver.link,
        ...{ protocol, ports: [resolver.port], isReply: isLeaving(drop) },
      })),
      // The family bridge also sees the ARP that comes before a lookup.
      ...(family === 'bridge' ? [{ [side]: 'veth*', isArp: true as const }] : []),
    ];
  // The family bridge sees the ports of a bridge, and not the bridge.
  const link = family === 'bridge' ? 'vethw*' : 'weave';
  return [hook === 'forward' ? { from: link, to: link } : { [side]: link }];
};

const words = (...given: readonly (string | false | undefined)[]): string => given.filter(Boolean).join(' ');

const iptablesRule = (drop: Drop, { from, to, peers, protocol, ports, isReply }: Match): string =>
  words(
    from && `-i ${from}`,
    to && `-o ${to}`,
    peers && `${isLeaving(drop) ? '-d' : '-s'} ${peers.join()}`,
    ports && `-p ${protocol} --${isReply ? 's' : 'd'}port ${ports.join(':')}`,
    '-j ACCEPT',
  );

const nftRule = (drop: Drop, { from, to, peers, protocol, ports, isReply, isArp }: Match): string =>
  words(
    from && `iifname "${from}"`,
    to && `oifname "${to}"`,
    peers && `ip ${isLeaving(drop) ? 'd' : 's'}addr { ${peers.join(', ')} }`,
    ports && `${protocol} ${isReply ? 's' : 'd'}port ${ports.join('-')}`,
    isArp && 'ether type arp',
    'accept',
  );

const forEachPeer = (peers: readonly string[] | undefined, command: string): string =>
  peers ? `for peer in ${peers.join(' ')}; do ${command}; done` : command;

const ufwCommand = (drop: Drop, { from, to, peers, protocol, ports }: Match): string => {
  if (!ports) return `ufw route prepend allow in on ${from} out on ${to}`;
  const [way, ends] = isLeaving(drop) ? ['out', 'to $peer'] : ['in', 'from $peer to any'];
  const where = peers ? ends : `on ${from} to any`;
  return forEachPeer(peers, `ufw prepend allow ${way} ${where} port ${ports.join(':')} proto ${protocol}`);
};

/** The zones that firewalld always has, with the least access to the host first. A new one would need a reload, which loses settings. */
const SPARE_ZONES = ['dmz', 'block', 'drop', 'work'];

/** Returns the options of firewall-cmd that accept these packets. */
const firewalldOptions = (drop: Drop, match: Match): readonly string[] => {
  const { tool, entry, chain, zones = [], resolver } = drop;
  const { peers, protocol, ports } = match;
  if (tool !== 'nft') return [`--direct --add-rule ipv4 filter ${entry} 0 ${iptablesRule(drop, match)}`];
  if (!ports) {
    const zone = SPARE_ZONES.find((one) => !zones.includes(one)) ?? 'trusted';
    return [`--zone=${zone} --change-interface=weave`, `--zone=${zone} --add-forward`];
  }
  const zone = zones.findLast((one) => `${chain}_`.startsWith(`filter_IN_${one}_`));
  const source = peers ? '$peer' : (resolver?.network ?? '172.17.0.0/16');
  const rule = `rule priority=-32000 family=ipv4 source address=${source} port port=${ports.join('-')} protocol=${protocol} accept`;
  return [words(zone && `--zone=${zone}`, `--add-rich-rule="${rule}"`)];
};

/** Whether the rules that `ufw` adds come before this one. Those of before.rules and DOCKER-USER come earlier still. */
const isAfterUfwRules = ({ owner, table, chain, entry, packets, hook }: Drop): boolean =>
  owner === 'ufw' &&
  table === 'filter' &&
  !chain.startsWith('ufw-before') &&
  entry !== 'DOCKER-USER' &&
  (hook !== 'output' || packets === 'link');

/** Returns the repair for a drop on the host `id`, in the terms of the firewall that has made the rule. */
export const repairFor = (
  view: Pick<ClusterView, 'peers'>,
  id: HostAddress,
  drop: Drop,
  routers = routersOf(view, id),
): Repair => {
  const { tool, family, table, entry, owner, file } = drop;
  const matches = matchesOf(drop, routers);
  if (owner === 'firewalld')
    return {
      commands: matches.flatMap((match) =>
        firewalldOptions(drop, match).flatMap((options) =>
          ['', '--permanent '].map((when) =>
            forEachPeer(tool === 'nft' ? match.peers : undefined, `firewall-cmd ${when}${options}`),
          ),
        ),
      ),
      lasting: `With --permanent, that lasts over a reload and a reboot.${tool === 'nft' && !matches[0]?.ports ? ' That zone has no other use there. It also decides which services containers reach at an address of weave expose.' : ''}`,
    };
  if (isAfterUfwRules(drop))
    return {
      commands: matches.map((match) => ufwCommand(drop, match)),
      lasting: 'ufw keeps that over a reboot.',
    };
  if (tool === 'nft')
    return {
      commands: matches.map(
        (match) => `nft 'insert rule ${family} ${table} ${entry} ${nftRule(drop, match)}'`,
      ),
      lasting: `To keep that over a reboot, make it the first rule of chain ${entry} in ${file ?? 'the file that defines this table'}.`,
    };
  const saved =
    owner === 'ufw'
      ? `/etc/ufw/${entry === 'DOCKER-USER' ? 'after' : 'before'}.rules`
      : 'the saved rules, such as /etc/iptables/rules.v4 or /etc/sysconfig/iptables';
  return {
    commands: matches.map((match) =>
      words(tool, table !== 'filter' && `-t ${table}`, `-I ${entry}`, iptablesRule(drop, match)),
    ),
    lasting: `To keep that over a reboot, put it before the other rules of that chain in ${saved}.`,
  };
};
