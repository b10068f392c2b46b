import { endpointsOn } from '../machine/test-endpoint.ts';
import type { Container, Host } from '../world/host.ts';
import { ipsecPeers } from '../world/transport.ts';
import { failure, printed, result, type StandIn, unknownCall } from './command.ts';

// The simulated programs that show a host's interfaces and firewall, whose state is in `host.path`. A `StandIn` acts as
// a program on a simulated host: it gets the arguments, and returns `result(exit code, stdout, stderr)`.

/**
 * Invents the id of the endpoint by which Docker links a container of weave's plugin, by reordering the container's id.
 */
export const endpointId = ({ id }: Container): string => `${id.slice(7, 12)}${id.slice(0, 7)}${id.slice(12)}`;

/** Returns the name of the host's end of a container's link. */
export const linkName = (container: Container): string =>
  container.method === 'plugin' ? `vethwl${endpointId(container).slice(0, 7)}` : `vethwepl${container.pid}`;

const LOOPBACK_LINK =
  'lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue state UNKNOWN mode DEFAULT group default qlen 1000' +
  '\\    link/loopback 00:00:00:00:00:00 brd 00:00:00:00:00:00';

const hasDatapath = ({ bridge, path }: Host): boolean => bridge !== null && path.hasFastdp;

/** Returns the lines of `ip -o link show`. */
const listLinks = (host: Host): readonly string[] => {
  const { bridge, path, containers } = host;
  const hardware = `link/ether ${bridge ?? '02:42:ac:11:00:01'} brd ff:ff:ff:ff:ff:ff`;
  const links = [LOOPBACK_LINK];
  // `state` is `ok`, `down`, or `off-bridge` for an interface that is detached from its `master`.
  const add = (name: string, mtu: number, state: string, master?: string) => {
    const isUp = state !== 'down';
    const flags = isUp ? 'BROADCAST,MULTICAST,UP,LOWER_UP' : 'BROADCAST,MULTICAST';
    const words = [`${name}: <${flags}> mtu ${mtu} qdisc noqueue`];
    if (master && state !== 'off-bridge') words.push(`master ${master}`);
    words.push(isUp ? 'state UP' : 'state DOWN', `mode DEFAULT group default \\    ${hardware}`);
    links.push(words.join(' '));
  };
  const addBridgePort = (name: string, state: string) => add(name, path.mtu, state, 'weave');
  const stateOf = (name: string) => path.routerLinkFaults.find(({ link }) => link === name)?.fault ?? 'ok';

  add('eth0', 1500, 'ok');
  if (bridge !== null) add('weave', path.mtu, path.isBridgeUp ? 'ok' : 'down');
  // A veth pair joins the bridge to weave's router. Its far end depends on whether fast datapath is used.
  if (path.hasRouterLink && stateOf('vethwe-bridge') !== 'missing') {
    const routerEnd = path.hasFastdp ? 'vethwe-datapath' : 'vethwe-pcap';
    add(`${routerEnd}@vethwe-bridge`, path.mtu, stateOf(routerEnd));
    addBridgePort(`vethwe-bridge@${routerEnd}`, bridge === null ? 'off-bridge' : stateOf('vethwe-bridge'));
  }
  if (hasDatapath(host)) {
    add('datapath', path.mtu, 'ok');
    add('vxlan-6784', 65_535, 'ok', 'datapath');
  }
  for (const container of containers)
    if (container.link !== null) addBridgePort(`${linkName(container)}@if2`, container.link);
  for (const { test } of endpointsOn(host)) addBridgePort(`vethwctest${test}@if2`, 'ok');
  return links.map((line, index) => `${index + 1}: ${line}`);
};

/** The simulated nsenter, which runs ip in a container. A simulated container has the MTU of its host's bridge. */
export const nsenter: StandIn = ({ host }, args) => {
  const [, pid, call] =
    /^-t (\d+) -n ip (-o link show|link set dev ethwe mtu \d+)$/.exec(args.join(' ')) ?? [];
  if (call === undefined) return unknownCall('nsenter', args);
  const container = host.containers.find(
    (candidate) => candidate.pid === Number(pid) && candidate.link !== null,
  );
  const linkIndex = container
    ? listLinks(host).findIndex((line) => line.includes(` ${linkName(container)}@`))
    : -1;
  if (call !== '-o link show' || linkIndex < 0) return result(0);
  return result(0, `2: ethwe@if${linkIndex + 1}: <BROADCAST,MULTICAST,UP> mtu ${host.path.mtu}\n`);
};

const listAddresses = (address: string): readonly string[] =>
  [
    '1: lo    inet 127.0.0.1/8 scope host lo',
    `2: eth0    inet ${address}/24 scope global eth0`,
    '3: docker0    inet 172.17.0.1/16 brd 172.17.255.255 scope global docker0',
  ].map((line) => `${line}\\       valid_lft forever preferred_lft forever`);

/**
 * The simulated ip: the addresses, the routes and the links.
 * Of the MTUs that it sets, only that of the bridge counts.
 */
export const ip: StandIn = ({ host, proc }, args) => {
  const call = args.join(' ');
  const [, device, mtu] = /^link set dev (\S+) mtu (\d+)$/.exec(call) ?? [];
  if (device === 'weave') host.path.mtu = Number(mtu);
  if (device !== undefined) return result(0);
  if (call === 'route list')
    return result(
      0,
      `${host.address.replace(/\.\d+$/, '.0/24')} dev eth0 proto kernel scope link src ${host.address} \n` +
        '172.17.0.0/16 dev docker0 proto kernel scope link src 172.17.0.1 linkdown \n',
    );
  if (call.startsWith('route get '))
    return result(0, `${args[2]} dev eth0 src ${host.address} uid 0 \n    cache \n`);
  if (call === '-o -4 addr show') return printed(listAddresses(host.address));
  if (call === '-o link show') {
    proc.update(host);
    return printed(listLinks(host));
  }
  const [, name] = /^-o link show dev (lo|weave)$/.exec(call) ?? [];
  if (name === undefined) return unknownCall('ip', args);
  const line = listLinks(host).find((link) => link.includes(`: ${name}: `));
  return line ? result(0, `${line}\n`) : failure(1, `Device "${name}" does not exist.`);
};

/** The simulated iptables. Its fixed answers let the checks before a change accept every release of weave. */
export const iptables: StandIn = (_, args) => {
  const call = args.join(' ');
  if (call === '-V') return result(0, 'iptables v1.8.9 (nf_tables)\n');
  if (call === '-S') return result(0, '-P FORWARD ACCEPT\n');
  return unknownCall('iptables', args);
};

const WEAVE_RULES = [
  '-A FORWARD -i weave -o docker0 -j DROP',
  '-A FORWARD -i weave -o weave -j ACCEPT',
  '-A FORWARD -o weave -j WEAVE-EXPOSE',
  '-A FORWARD -i weave ! -o weave -j ACCEPT',
  '-A FORWARD -o weave -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT',
];

/** Limits the filler rules in `listRules`: a blocking rule's position may come from a snapshot file, and be huge. */
const MAX_RULES = 10_000;

/** Returns the rules of the filter table of a host. */
const listRules = ({ path: { blockingRule, hasWeaveRules } }: Host): readonly string[] => {
  const { chain = 'DOCKER-USER', position = 1, target } = blockingRule ?? {};
  // Filler rules put the blocking rule at its `position`.
  const fillers = Array.from(
    { length: Math.min(position, MAX_RULES) - 1 },
    (_, at) => `-A ${chain} -i eth${at + 1} -j ACCEPT`,
  );
  const rules: string[] = [];
  if (chain !== 'FORWARD') rules.push(`-A FORWARD -j ${chain}`);
  if (target) rules.push(...fillers, `-A ${chain} -j ${target}`);
  if (hasWeaveRules) rules.push(...WEAVE_RULES);
  return rules;
};

/** Returns weave's rules for IPsec, by table. */
const listIpsecRules = (host: Host): Readonly<Record<'mangle' | 'filter', readonly string[]>> => {
  const peers = ipsecPeers(host);
  if (peers === null) return { mangle: [], filter: [] };
  const [mark, vxlan] = ['0x20000/0x20000', '-p udp -m udp --dport 6784'];
  const inbound = (peer: string) => `-A WEAVE-IPSEC-IN -s ${peer}/32 -d ${host.address}/32`;
  const outbound = (peer: string) => `-A WEAVE-IPSEC-OUT -s ${host.address}/32 -d ${peer}/32`;
  return {
    mangle: [
      '*mangle',
      '-A INPUT -j WEAVE-IPSEC-IN',
      '-A OUTPUT -j WEAVE-IPSEC-OUT',
      ...peers.map((peer) => `${inbound(peer)} -p esp -j WEAVE-IPSEC-IN-MARK`),
      ...peers.map((peer) => `${outbound(peer)} ${vxlan} -j WEAVE-IPSEC-OUT-MARK`),
      ...['IN', 'OUT'].map((way) => `-A WEAVE-IPSEC-${way}-MARK -j MARK --set-xmark ${mark}`),
      'COMMIT',
    ],
    filter: [
      '-A INPUT -j WEAVE-IPSEC-IN',
      ...peers.map((peer) => `${inbound(peer)} ${vxlan} -m mark ! --mark ${mark} -j DROP`),
    ],
  };
};

/** The simulated iptables-save. The policy of FORWARD is DROP, as Docker sets it. */
export const iptablesSave: StandIn = ({ host, proc }, args) => {
  if (args.length > 0) return unknownCall('iptables-save', args);
  proc.update(host);
  const chains = [':INPUT ACCEPT', ':FORWARD DROP', ':OUTPUT ACCEPT', ':DOCKER-USER -', ':WEAVE-EXPOSE -'];
  const { mangle, filter } = listIpsecRules(host);
  return printed([
    ...mangle,
    '*filter',
    ...chains.map((chain) => `${chain} [0:0]`),
    ...listRules(host),
    ...filter,
    'COMMIT',
  ]);
};

/** The simulated nft, which lists the table of firewalld. It is called only on hosts that have that table. */
export const nft: StandIn = ({ host: { path } }, args) => {
  const chain = ['chain filter_FORWARD {', 'type filter hook forward priority filter + 10; policy accept;'];
  const listsRules = !args.includes('chains');
  if (listsRules) {
    if (path.firewalld?.forwards) chain.push('iifname "weave" oifname "weave" accept');
    if (path.firewalld?.answersLookups) chain.push('udp dport 53 accept');
    chain.push('reject with icmpx admin-prohibited');
  }
  chain.push('}');
  return printed(['table inet firewalld {', ...chain.map((line) => `\t${line}`), '}']);
};
