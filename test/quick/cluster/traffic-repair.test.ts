import { expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { Drop } from '../../../source/cluster/traffic/drop.ts';
import { repairFor } from '../../../source/cluster/traffic/repair.ts';
import { dropOf, FIREWALLD, NFTABLES } from '../../support/cluster/drops.ts';
import { fastdpHosts } from '../../support/cluster/fastdp.ts';
import { address, hosts, mesh } from '../../support/cluster/mesh.ts';

const view = buildView('c', hosts(3), { now: 1000 });
const [B, C] = [address(1), address(2)];
const INPUT = { hook: 'input', chain: 'INPUT', entry: 'INPUT' } as const;
const LOOKUP = { packets: 'lookup', resolver: { link: 'br0', port: 53, network: '172.30.0.0/24' } } as const;
const both = (options: string) => [`firewall-cmd ${options}`, `firewall-cmd --permanent ${options}`];
const byProtocol = (command: (protocol: string) => string | string[]) => ['udp', 'tcp'].flatMap(command);

it.each<[string, Partial<Drop>, string[]]>([
  ['iptables', {}, ['iptables -I FORWARD -i weave -o weave -j ACCEPT']],
  [
    'DOCKER-USER, which Docker puts first at each start',
    { chain: 'SITE', entry: 'DOCKER-USER' },
    ['iptables -I DOCKER-USER -i weave -o weave -j ACCEPT'],
  ],
  [
    'a hook that knows one link',
    { tool: 'iptables-legacy', table: 'raw', hook: 'prerouting', entry: 'PREROUTING' },
    [
      'iptables-legacy -t raw -I PREROUTING -i weave -s 10.32.0.0/16 -d 10.32.0.0/16 -m addrtype ! --dst-type LOCAL -j ACCEPT',
    ],
  ],
  [
    'the answers of weaveDNS',
    { ...LOOKUP, hook: 'output', entry: 'OUTPUT' },
    [
      'iptables -I OUTPUT -o br0 -p udp --sport 53 -j ACCEPT',
      'iptables -I OUTPUT -o br0 -p tcp --sport 53 ! --syn -j ACCEPT',
    ],
  ],
  [
    "weave's ports",
    { ...INPUT, packets: 'link' },
    [
      `iptables -I INPUT -s ${B},${C} -p tcp --dport 6783 -j ACCEPT`,
      `iptables -I INPUT -s ${B},${C} -p udp --dport 6783:6784 -j ACCEPT`,
    ],
  ],
  ['nftables', NFTABLES, [`nft 'insert rule inet site forward iifname "weave" oifname "weave" accept'`]],
  [
    'the family bridge',
    { ...NFTABLES, family: 'bridge' },
    [`nft 'insert rule bridge site forward iifname "vethw*" oifname "vethw*" accept'`],
  ],
  ['ufw', { owner: 'ufw', rule: null }, ['ufw route prepend allow in on weave out on weave']],
  [
    'lookups in ufw',
    { ...INPUT, ...LOOKUP, owner: 'ufw' },
    byProtocol((protocol) => `ufw prepend allow in on br0 to any port 53 proto ${protocol}`),
  ],
  [
    "ufw's before.rules",
    { owner: 'ufw', chain: 'ufw-before-forward' },
    ['iptables -I FORWARD -i weave -o weave -j ACCEPT'],
  ],
  [
    'firewalld',
    FIREWALLD,
    [...both('--zone=block --change-interface=weave'), ...both('--zone=block --add-forward')],
  ],
  [
    'firewalld that uses block',
    { ...FIREWALLD, zones: ['block'] },
    [...both('--zone=drop --change-interface=weave'), ...both('--zone=drop --add-forward')],
  ],
  [
    'firewalld with the backend iptables',
    { owner: 'firewalld', chain: 'FWDI_public', entry: 'FWDI_public' },
    both('--direct --add-rule ipv4 filter FORWARD 0 -i weave -o weave -j ACCEPT'),
  ],
  [
    'a direct rule of firewalld',
    { owner: 'firewalld', chain: 'FORWARD_direct' },
    both('--direct --add-passthrough ipv4 -I FORWARD -i weave -o weave -j ACCEPT'),
  ],
  ['nothing for packets between containers in INPUT', INPUT, []],
  [
    'lookups in a zone of firewalld',
    { ...FIREWALLD, ...LOOKUP, hook: 'input', chain: 'filter_IN_work_deny', zones: ['public', 'work'] },
    byProtocol((protocol) =>
      both(
        `--zone=work --add-rich-rule="rule priority=-32000 family=ipv4 source address=172.30.0.0/24 port port=53 protocol=${protocol} accept"`,
      ),
    ),
  ],
])('repairs %s', (_, drop, commands) => {
  expect(repairFor(view, address(0), dropOf(drop)).commands).toEqual(commands);
});

it.each<[string, Partial<Drop>, number | null, string[]]>([
  [
    'an exposed address',
    INPUT,
    5432,
    ['iptables -I INPUT -i weave -s 10.32.0.7 -d 10.32.0.9 -p tcp --dport 5432 -j ACCEPT'],
  ],
  [
    'an exposed address behind ufw',
    { ...INPUT, owner: 'ufw' },
    5432,
    ['ufw prepend allow in on weave from 10.32.0.7 to 10.32.0.9 port 5432 proto tcp'],
  ],
  [
    'a container behind ufw',
    { owner: 'ufw' },
    5432,
    ['ufw route prepend allow in on weave out on weave from 10.32.0.7 to 10.32.0.9 port 5432 proto tcp'],
  ],
  [
    'a container',
    {},
    5432,
    [
      'iptables -I FORWARD -i weave -o weave -s 10.32.0.7 -d 10.32.0.9 -p tcp --dport 5432 -j ACCEPT',
      'iptables -I FORWARD -i weave -o weave -s 10.32.0.9 -d 10.32.0.7 -p tcp --sport 5432 ! --syn -j ACCEPT',
    ],
  ],
  [
    'a container behind firewalld',
    FIREWALLD,
    5432,
    [
      'firewall-cmd --permanent --get-policies | grep -qw weave-allowed || firewall-cmd --permanent --new-policy=weave-allowed',
      ...[
        '--add-ingress-zone=ANY',
        '--add-egress-zone=ANY',
        '--add-rich-rule="rule priority=-32000 family=ipv4 source address=10.32.0.7 destination address=10.32.0.9 port port=5432 protocol=tcp accept"',
      ].map((option) => `firewall-cmd --permanent --policy=weave-allowed ${option}`),
      'firewall-cmd --reload',
    ],
  ],
  [
    'a ping',
    INPUT,
    null,
    ['iptables -I INPUT -i weave -s 10.32.0.7 -d 10.32.0.9 -p icmp --icmp-type echo-request -j ACCEPT'],
  ],
])('opens one connection: %s', (_, drop, port, commands) => {
  const flow = {
    kind: 'connection',
    source: '10.32.0.7',
    target: '10.32.0.9',
    port,
    isOnWeave: true,
  } as const;
  expect(repairFor(view, address(0), dropOf(drop), undefined, flow).commands).toEqual(commands);
});

it("prints no command for weave's ports without a peer", () => {
  const alone = buildView('c', hosts(1), { now: 1000 });
  expect(repairFor(alone, address(0), dropOf({ ...INPUT, packets: 'link' })).commands).toEqual([]);
});

it.each<[string, Partial<Drop>, string[]]>([
  [
    "asks for weave's mark on VXLAN, and accepts ESP",
    INPUT,
    ['tcp --dport 6783', 'udp --dport 6783', 'udp --dport 6784 -m mark --mark 0x20000/0x20000', 'esp'].map(
      (packets) => `iptables -I INPUT -s ${C} -p ${packets} -j ACCEPT`,
    ),
  ],
  [
    'lets weave mark what it must encrypt',
    { table: 'mangle', hook: 'output', entry: 'OUTPUT', hasIpsecRules: true },
    [
      'iptables -t mangle -I OUTPUT -j WEAVE-IPSEC-OUT',
      ...['tcp --dport 6783', 'udp --dport 6783:6784', 'esp'].map(
        (packets) => `iptables -t mangle -I OUTPUT 2 -d ${C} -p ${packets} -j ACCEPT`,
      ),
    ],
  ],
])('with a password, the repair %s', (_, drop, commands) => {
  const encrypted = buildView('c', mesh(1, { 0: { encryption: true } }), { now: 1000 });
  const routers = { peers: [C], port: 6783 };
  expect(repairFor(encrypted, address(0), dropOf({ ...drop, packets: 'link' }), routers).commands).toEqual(
    commands,
  );
});

it("names the chain that ufw's file has, for a rule that ufw can't write", () => {
  const { lasting } = repairFor(view, address(0), dropOf({ owner: 'ufw', chain: 'ufw-before-forward' }));
  expect(lasting).toContain('of the chain ufw-before-forward in /etc/ufw/before.rules.');
});

it("puts weave's rules for IPsec back after a reload of firewalld", () => {
  const encrypting = fastdpHosts('healthy', {}, (text) =>
    text.replace('"Encryption":false', '"Encryption":true'),
  );
  const drop = dropOf({ ...FIREWALLD, zones: ['block', 'drop'] });
  expect(repairFor(buildView('c', encrypting, { now: 1000 }), address(0), drop).commands.at(-1)).toBe(
    "rules=$(docker exec weave iptables-save | grep -E '^[*]|^COMMIT|WEAVE-IPSEC|--pol none .*0x20000') && " +
      '{ firewall-cmd --reload; docker exec weave iptables -w -t mangle -C OUTPUT -j WEAVE-IPSEC-OUT 2>/dev/null || ' +
      'echo "$rules" | docker exec -i weave iptables-restore -w --noflush; }',
  );
});
