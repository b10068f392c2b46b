import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { EXIT_MTU_UNCHANGED, type Mtu, setBridgeMtu } from '../../../source/remote/bridge.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const link = (index: number, name: string, master = '') =>
  `${index}: ${name}: <BROADCAST,UP> mtu 65535 qdisc noqueue ${master && `master ${master} `}state UP`;

const SLEEVE = [
  link(2, 'eth0@if9'),
  link(4, 'weave'),
  link(6, 'vethwe-pcap@vethwe-bridge'),
  link(7, 'vethwe-bridge@vethwe-pcap', 'weave'),
  link(9, 'veth1234@if8', 'docker0'),
  link(11, 'vethwepl70@if10', 'weave'),
];

/** Runs the script on a host with one container, which has a link to Docker's bridge and one to weave's. */
const run = (mtu: Mtu, links: readonly string[], stubs: Readonly<Record<string, string>> = {}) => {
  const host = stubHost({
    systemctl: ':',
    docker: 'case $1 in ps) echo abc web ;; inspect) echo abc 70 ;; esac',
    ip: 'case $1 in -o) cat {}/links ;; *) echo "$4 $6" >>{}/calls ;; esac',
    nsenter: 'case $5 in -o) cat {}/inside ;; *) pid=$2; shift 7; echo "$1 in $pid: $3" >>{}/calls ;; esac',
    ...stubs,
  });
  onTestFinished(host.remove);
  host.write('links', `${links.join('\n')}\n`);
  host.write('inside', `${link(8, 'eth0@if9')}\n${link(10, 'ethwe@if11')}\n`);
  const { status } = host.run(setBridgeMtu(inventoryPeer(), mtu));
  const calls = join(host.folder, 'calls');
  return { status, calls: existsSync(calls) ? readFileSync(calls, 'utf8').trim().split('\n') : [] };
};

it('sets the MTU in the containers, then on the links of the bridge, then on the bridge, and on no other link', () =>
  expect(run(1300, SLEEVE)).toEqual({
    status: 0,
    calls: [
      'ethwe in 70: 1300',
      'vethwe-pcap 1300',
      'vethwe-bridge 1300',
      'vethwepl70 1300',
      'weave 1300',
      'ethwe in 70: 1300',
    ],
  }));

it.each([
  ['without fast datapath', SLEEVE, ['weave 65535']],
  ['with fast datapath', [...SLEEVE, link(12, 'datapath')], ['datapath 1376', 'weave 1376']],
])("takes weave's default %s", (_, links, calls) =>
  expect(run('default', links).calls).toEqual(expect.arrayContaining(calls)),
);

it.each([
  ['the host has no bridge', [link(2, 'eth0')], {}, 0],
  ["Docker doesn't answer", SLEEVE, { docker: 'exit 1' }, EXIT_MTU_UNCHANGED],
  [
    'a container refuses the MTU',
    SLEEVE,
    { nsenter: 'case $5 in -o) cat {}/inside ;; *) exit 2 ;; esac' },
    1,
  ],
])('leaves the bridge as it is if %s', (_, links, stubs, status) =>
  expect(run(1300, links, stubs)).toEqual({ status, calls: [] }),
);
