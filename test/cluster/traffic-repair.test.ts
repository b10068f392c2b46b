import { expect, it } from 'vitest';
import { buildView } from '../../source/cluster/build-view.ts';
import type { Drop } from '../../source/cluster/traffic/drop.ts';
import { repairFor } from '../../source/cluster/traffic/repair.ts';
import { dropOf, FIREWALLD, NFTABLES } from '../support/drops.ts';
import { hosts } from '../support/host-mesh.ts';
import { address } from '../support/mesh.ts';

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
    ['iptables-legacy -t raw -I PREROUTING -i weave -j ACCEPT'],
  ],
  [
    'the answers of weaveDNS',
    { ...LOOKUP, hook: 'output', entry: 'OUTPUT' },
    byProtocol((protocol) => `iptables -I OUTPUT -o br0 -p ${protocol} --sport 53 -j ACCEPT`),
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
    [...both('--zone=dmz --change-interface=weave'), ...both('--zone=dmz --add-forward')],
  ],
  [
    'firewalld that uses dmz',
    { ...FIREWALLD, zones: ['dmz'] },
    [...both('--zone=block --change-interface=weave'), ...both('--zone=block --add-forward')],
  ],
  [
    'firewalld with the backend iptables',
    { owner: 'firewalld' },
    both('--direct --add-rule ipv4 filter FORWARD 0 -i weave -o weave -j ACCEPT'),
  ],
  [
    'lookups in a zone of firewalld',
    { ...FIREWALLD, ...LOOKUP, chain: 'filter_IN_work_deny', zones: ['public', 'work'] },
    byProtocol((protocol) =>
      both(
        `--zone=work --add-rich-rule="rule priority=-32000 family=ipv4 source address=172.30.0.0/24 port port=53 protocol=${protocol} accept"`,
      ),
    ),
  ],
])('repairs %s', (_, drop, commands) => {
  expect(repairFor(view, address(0), dropOf(drop)).commands).toEqual(commands);
});
