import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { rangesOverlap } from '../../source/host/address.ts';
import {
  parseEndpointLine,
  TEST_RANGE,
  TEST_SUBNETS,
  testAddress,
  trafficEndpointCommand,
} from '../../source/remote/traffic.ts';
import { inventoryPeer } from '../support/inventory-peer.ts';
import { needs } from '../support/requirements.ts';
import { stubHost } from '../support/stub-host.ts';

it('has a subnet for each test, with room for 1000 hosts and far from the metadata address', () => {
  const addresses = Array.from({ length: TEST_SUBNETS }, (_, subnet) => [
    testAddress(subnet, 0),
    testAddress(subnet, 1000),
  ]).flat();
  expect(addresses.slice(0, 3)).toEqual(['169.254.64.1', '169.254.67.233', '169.254.68.1']);
  expect(addresses.filter((address) => !rangesOverlap(`${address}/32`, TEST_RANGE))).toEqual([]);
  expect(rangesOverlap(TEST_RANGE, '169.254.128.0/17')).toBe(false);
});

it.each([
  ['a banner', 'Welcome! up to date', null],
  [
    'a result',
    'to 169.254.64.2 ok 0.412',
    { kind: 'to', address: '169.254.64.2', result: 'ok', rttMs: 0.412 },
  ],
  [
    'a time that is none',
    'to 169.254.64.2 ok 1e999',
    { kind: 'to', address: '169.254.64.2', result: 'ok', rttMs: null },
  ],
  ['a result that is none', 'to 169.254.64.2 fine', null],
  [
    'a tool with control characters',
    'missing \u001b[2Jping',
    { kind: 'missing', tool: expect.not.stringContaining('\u001b') },
  ],
])('parses %s', (_, line, expected) => {
  expect(parseEndpointLine(line)).toEqual(expected);
});

// The script needs `read -t`, which the shell of busybox has in weave's image, and bash here.
describe('an endpoint', needs('bash'), () => {
  const which = (name: string) =>
    spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim();
  const PONG = "echo '64 bytes from x: seq=0 ttl=64 time=0.412 ms'";

  type Given = { ping?: string; applets?: string; mtu?: number; stubs?: Record<string, string> };
  const run = (
    input: string,
    { ping = PONG, applets = 'unshare nsenter ping', mtu = 65_535, stubs }: Given = {},
  ) => {
    const host = stubHost({
      sh: `exec ${which('bash')} "$@"`,
      sort: `exec ${which('sort')} "$@"`,
      systemctl: '',
      docker: '[ "$1 $2 $3" = "exec -i weave" ] || exit 64; shift 3; exec "$@"',
      busybox: `case $* in --list) printf '%s\\n' ${applets} ;; 'unshare -n '*) shift 2; exec "$@" ;; 'nsenter -t 1 -n '*) shift 4; exec "$@" ;; 'ping -c 1 -W 1 -s '*' 169.254.72.2') size=$7; ${ping} ;; *) exit 64 ;; esac`,
      ip: `echo "$*" >>{}/calls; [ "$1" != -o ] || echo '4: weave: <UP> mtu ${mtu} qdisc noqueue'`,
      iptables: '[ "$*" = "-w -t mangle -A OUTPUT -p tcp -j CHECKSUM --checksum-fill" ]',
      curl: 'case $* in *:9/) exit 7 ;; *) echo 172.17.0.1:53 weave.local. web.weave.local. ;; esac',
      nslookup: "echo 'Name: web.weave.local'",
      ...stubs,
    });
    onTestFinished(host.remove);
    const { script, args } = trafficEndpointCommand(inventoryPeer({}), 2, 0);
    const { stdout } = spawnSync('/bin/sh', ['-c', script, 'traffic', ...args], {
      encoding: 'utf8',
      env: { PATH: `${host.folder}/bin` },
      input,
    });
    const calls = existsSync(`${host.folder}/calls`) ? readFileSync(`${host.folder}/calls`, 'utf8') : '';
    return { lines: stdout.trimEnd().split('\n'), calls: calls.trimEnd().split('\n') };
  };

  it('makes one link without a route, whose index no container has, and deletes it when its input ends', () => {
    expect(run('')).toEqual({
      lines: ['up tcp'],
      calls: [
        '-o link show weave',
        'link add eth0 index 2000000000 mtu 65535 type veth peer name vethwctest2 mtu 65535 netns 1',
        'link set vethwctest2 master weave up',
        'addr add 169.254.72.1/22 dev eth0',
        'link set eth0 up',
        'link del eth0',
      ],
    });
  });

  it.each<[string, Given, string]>([
    ['has no bridge', { stubs: { ip: 'exit 1' } }, 'no-bridge'],
    [
      'meets another test',
      {
        stubs: {
          ip: "[ $1 = -o ] || { echo 'RTNETLINK answers: File exists' >&2; exit 2; }; echo ' mtu 1 '",
        },
      },
      'taken',
    ],
    ['lacks a program', { applets: 'nsenter ping' }, 'missing unshare'],
    ["can't finish checksums", { stubs: { iptables: 'exit 1' } }, 'up icmp'],
  ])('says that it %s', (_, given, expected) => {
    expect(run('', given).lines).toEqual([expected]);
  });

  it.each<[string, Given, string]>([
    ['works', {}, 'ok 0.412'],
    ['is silent', { ping: 'exit 1' }, 'none'],
    ['answers only at first', { ping: `[ ! -e {}/pinged ] || exit 1; : >{}/pinged; ${PONG}` }, 'lossy'],
    ['loses packets of 1500 bytes', { ping: `[ $size != 1472 ] || exit 1; ${PONG}` }, 'no-large 0.412'],
    [
      "loses packets of the bridge's size",
      { mtu: 8916, ping: `[ $size != 8888 ] || exit 1; ${PONG}` },
      'no-large 0.412',
    ],
    ['drops TCP', { stubs: { curl: 'exit 28' } }, 'no-tcp 0.412'],
  ])('tests a path that %s', (_, given, expected) => {
    expect(run('\ntest 169.254.72.2\n', given).lines.map((line) => line.trim())).toEqual([
      'up tcp',
      `to 169.254.72.2 ${expected}`,
      'tested',
    ]);
  });

  it('leaves TCP out if it is told to', () => {
    expect(run('skip-tcp\ntest 169.254.72.2\n', { stubs: { curl: 'exit 28' } }).lines).toContain(
      'to 169.254.72.2 ok 0.412',
    );
  });

  const DENIED = `echo "** server can't find x: NXDOMAIN"`;
  it.each<[string, Record<string, string>, string]>([
    ['knows its name', {}, 'ok'],
    ['denies its name', { nslookup: DENIED }, 'wrong'],
    ['has no names, and says so', { curl: 'echo 172.17.0.1:53 weave.local.', nslookup: DENIED }, 'ok'],
    ['does not answer', { nslookup: "echo ';; connection timed out'" }, 'silent'],
    ['is turned off', { curl: '' }, 'off'],
    ['has an address that weave does not tell', { curl: 'exit 7' }, 'unknown'],
  ])('looks up a name in a weaveDNS that %s', (_, stubs, expected) => {
    expect(run('dns\ntest\n', { stubs }).lines).toEqual(['up tcp', `dns ${expected}`, 'tested']);
  });
});
