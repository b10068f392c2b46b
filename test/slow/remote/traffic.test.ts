import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseDrops } from '../../../source/remote/trace.ts';
import {
  parseEndpointFacts,
  parseTestAnswer,
  trafficEndpointCommand,
} from '../../../source/remote/traffic.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

it('takes the addresses in use from the answers of Docker and weave, and ignores a banner', () => {
  const lines = [
    'Welcome to 10.0.0.1',
    'used 172.17.0.2 &{10.32.0.9 []} "WEAVE_CIDR=ip:10.32.0.5/12"',
    'used ,{"addrs":["10.32.0.1/12"]',
    'docker ;reboot',
  ];
  expect(parseEndpointFacts(lines)).toEqual({
    hasTcp: false,
    used: ['172.17.0.2', '10.32.0.9', '10.32.0.5', '10.32.0.1'],
    isUseKnown: true,
    gateway: undefined,
    dnsPort: 53,
  });
});

it.each([
  ['a result', 'ok 0.412', { result: 'ok', rttMs: 0.412, isPingOnly: false }],
  ['a time that is none', 'ok 1e999', { result: 'ok', rttMs: null, isPingOnly: false }],
  ['lost pings beside TCP that works', 'none - ping-only', { result: 'none', rttMs: null, isPingOnly: true }],
  ['a result that is none', 'fine', undefined],
])('parses %s', (_, rest, expected) => {
  expect(parseTestAnswer([`to 10.32.0.2 ${rest}`]).reach.get('10.32.0.2')).toEqual(expected);
});

/** The fields of a `drop` line, in the order in which trace.awk prints them. */
const iptablesPolicy = {
  packets: 'ping',
  count: 1,
  tool: 'iptables',
  family: 'ip',
  table: 'filter',
  chain: 'FORWARD',
  entry: 'FORWARD',
  hook: 'forward',
  signs: '-',
  file: '-',
  rule: 'policy',
};
const nftRule = {
  ...iptablesPolicy,
  packets: 'tcp',
  tool: 'nft',
  family: 'inet',
  table: 'site',
  chain: 'a',
  entry: 'a',
  rule: 'drop',
};

it.each<[string, typeof iptablesPolicy, object | undefined]>([
  [
    "a policy where Docker's chains are",
    { ...iptablesPolicy, signs: 'docker,' },
    { rule: null, owner: 'docker' },
  ],
  ['a policy where ufw runs', { ...iptablesPolicy, signs: 'docker,ufw,' }, { owner: 'ufw' }],
  [
    "a rule of the site beside ufw's",
    { ...iptablesPolicy, signs: 'ufw,', rule: '-A FORWARD -j DROP' },
    { owner: null },
  ],
  [
    'a rule of firewalld',
    { ...nftRule, table: 'firewalld', entry: 'b', signs: 'public,docker,', rule: 'reject' },
    { owner: 'firewalld', zones: ['public', 'docker'] },
  ],
  ['a table from a file', { ...nftRule, file: '/etc/nftables.conf' }, { file: '/etc/nftables.conf' }],
  [
    'a counter of INPUT',
    {
      ...iptablesPolicy,
      packets: '?',
      count: 10,
      tool: 'iptables-legacy',
      chain: 'INPUT',
      entry: 'INPUT',
      hook: 'input',
    },
    { packets: 'link', seenBy: 'counter' },
  ],
  [
    'a rule with control characters',
    { ...nftRule, rule: '\u001b[2Jdrop' },
    { rule: expect.not.stringContaining('\u001b') },
  ],
  [
    'a chain with an odd name',
    { ...iptablesPolicy, packets: 'tcp', chain: 'a:b', rule: '-A a:b -j DROP' },
    { chain: 'a:b' },
  ],
  [
    'a file with a blank',
    { ...nftRule, file: '/etc/my%20site.nft' },
    { file: '/etc/my site.nft', rule: 'drop' },
  ],
  ['no entry that is not safe in a shell', { ...nftRule, entry: "a';reboot" }, undefined],
])('a trace reports %s', (_, fields, expected) => {
  const line = ['drop', ...Object.values(fields)].join(' ');
  expect(parseDrops([line], 'ping')[0]?.drop).toEqual(expected && expect.objectContaining(expected));
});

// The script needs `read -t`, which the shell of busybox has in weave's image, and bash here.
describe('an endpoint', needs('bash'), () => {
  const which = (name: string) =>
    spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim();
  const PONG = "echo '64 bytes from x: seq=0 ttl=64 time=0.412 ms'";

  type Given = {
    ping?: string;
    fetch?: string;
    dns?: string;
    tracker?: string;
    applets?: string;
    mtu?: number;
    stubs?: Record<string, string>;
  };
  const JOIN = 'join tcp 10.32.0.122/12 172.17.0.122/16\n';
  const run = (input: string, given: Given = {}) => {
    const {
      ping = PONG,
      fetch = '',
      applets = 'unshare nsenter ping nc',
      mtu = 65_535,
      tracker = '',
    } = given;
    const { dns = 'echo 172.17.0.1:53 weave.local. web.weave.local.' } = given;
    const host = stubHost({
      ...Object.fromEntries(
        ['sort', 'tr', 'sed', 'awk', 'env'].map((name) => [name, `exec ${which(name)} "$@"`]),
      ),
      sh: `exec ${which('bash')} "$@"`,
      systemctl: '',
      docker: '[ "$1 $2 $3" = "exec -i weave" ] || exit 64; shift 3; exec "$@"',
      busybox: `case $* in
        --list) printf '%s\\n' ${applets} ;;
        'unshare -pfn '*) shift 2; exec "$@" ;;
        *' 127.0.0.1') ;;
        'nsenter -n/proc/1/ns/net -- '*) shift 3; exec "$@" ;;
        'ping -c 1 -W 1 -s '*' 10.40.0.2') size=$7; ${ping} ;;
        *) exit 64 ;;
      esac`,
      ip: `echo "$*" >>{}/calls; case $* in '-o -d link'*) echo '4: br: <UP> mtu ${mtu} qdisc noqueue' ;; -o*) echo '3: docker0 inet 172.17.0.1/16 brd' ;; esac`,
      iptables: '[ "$*" = "-w -t mangle -A OUTPUT -p tcp -j CHECKSUM --checksum-fill" ]',
      curl: `for url; do :; done; size=\${url##*/}
case $url in *//127.0.0.1/1) echo 0 ;; */tracker) echo ${tracker} ;; */ip) echo 10.32.0.1/12 ;; *//10.40.0.2/*) ${fetch}
printf "%0\${size}d" 0 ;; *) ${dns} ;; esac`,
      nslookup: "echo 'Name: web.weave.local'",
      ...given.stubs,
    });
    onTestFinished(host.remove);
    const { script, args } = trafficEndpointCommand(inventoryPeer({}), 2);
    const { stdout } = spawnSync('/bin/sh', ['-c', script, 'traffic', ...args], {
      encoding: 'utf8',
      env: { PATH: `${host.folder}/bin` },
      input,
    });
    const calls = existsSync(`${host.folder}/calls`) ? readFileSync(`${host.folder}/calls`, 'utf8') : '';
    return {
      lines: stdout
        .trimEnd()
        .split('\n')
        .map((line) => line.trim()),
      calls: calls.trimEnd().split('\n'),
    };
  };

  it('makes a link to each bridge, whose index no container has, and deletes both when its input ends', () => {
    expect(run(JOIN)).toEqual({
      lines: ['tcp', 'used 10.32.0.1/12', 'docker 172.17.0.1/16', 'dns 53', 'done', 'done'],
      calls: [
        '-o -d link show weave',
        'link add ethwe index 2000000000 mtu 65535 type veth peer name vethwctest2 mtu 65535 netns /proc/1/ns/net',
        'link set vethwctest2 master weave up',
        'link set ethwe up',
        'link set lo up',
        '-o -4 addr show dev docker0',
        '-o -d link show docker0',
        'link add eth0 index 2000000001 mtu 65535 type veth peer name vethwcdns2 mtu 65535 netns /proc/1/ns/net',
        'link set vethwcdns2 master docker0 up',
        'link set eth0 up',
        'addr add 10.32.0.122/12 dev ethwe',
        'route add default dev ethwe',
        'addr add 172.17.0.122/16 dev eth0',
        'route add 172.17.0.1 via 172.17.0.1 dev eth0',
        'link del ethwe',
        'link del eth0',
      ],
    });
  });

  it.each<[string, Given, string]>([
    ['has no bridge', { stubs: { ip: '[ "$*" = "-o link show" ]' } }, 'no-bridge'],
    ['has an ip that fails', { stubs: { ip: 'echo no memory >&2; exit 1' } }, 'failed ip no memory'],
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
    ['is in a VPC', { tracker: 'awsvpc' }, 'awsvpc'],
  ])('says that it %s', (_, given, expected) => {
    expect(run('', given).lines).toEqual([expected]);
  });

  it("offers no TCP if it can't finish checksums", () => {
    expect(run('', { stubs: { iptables: 'exit 1' } }).lines).not.toContain('tcp');
  });

  const ONCE = `[ ! -e {}/pinged ] || exit 1; : >{}/pinged; ${PONG}`;
  const upTo = (bytes: number) => `[ $size -lt ${bytes} ] || exit 1`;
  it.each<[string, Given, string]>([
    ['works', {}, 'ok 0.412'],
    ['is silent', { ping: 'exit 1', fetch: 'exit 28' }, 'none -'],
    ['drops only pings', { ping: 'exit 1' }, 'none - ping-only'],
    ['answers only at first', { ping: ONCE, fetch: 'exit 28' }, 'lossy -'],
    ['limits only pings', { ping: ONCE }, 'lossy - ping-only'],
    ['loses packets of 1500 bytes', { ping: `${upTo(1472)}; ${PONG}`, fetch: upTo(1472) }, 'no-large 0.412'],
    [
      "loses pings of the bridge's size",
      { mtu: 8916, ping: `${upTo(8888)}; ${PONG}` },
      'no-large 0.412 ping-only',
    ],
    ['drops TCP', { fetch: 'exit 28' }, 'no-tcp 0.412'],
    ['refuses TCP', { fetch: 'exit 7' }, 'no-tcp 0.412'],
  ])('tests a path that %s', (_, given, expected) => {
    expect(run(`${JOIN}\ntest 10.40.0.2\n`, given).lines.slice(-2)).toEqual([
      `to 10.40.0.2 ${expected}`,
      'done',
    ]);
  });

  it('leaves TCP out if it is told to', () => {
    expect(run('join icmp 10.32.0.122/12\ntest 10.40.0.2\n', { fetch: 'exit 28' }).lines).toContain(
      'to 10.40.0.2 ok 0.412',
    );
  });

  const DENIED = { nslookup: `echo "** server can't find x: NXDOMAIN"` };
  it.each<[string, Given, string]>([
    ['knows its name', {}, 'ok'],
    ['denies its name', { stubs: DENIED }, 'wrong'],
    ['has no names, and says so', { dns: 'echo 172.17.0.1:53 weave.local.', stubs: DENIED }, 'ok'],
    ['does not answer', { stubs: { nslookup: "echo ';; connection timed out'" } }, 'silent'],
    ['a broken nslookup cannot ask', { stubs: { nslookup: 'exit 139' } }, 'unknown'],
    ['is turned off', { dns: ':' }, 'off'],
    ['has an address that weave does not tell', { dns: 'exit 7' }, 'unknown'],
  ])('looks up a name in a weaveDNS that %s', (_, given, expected) => {
    expect(run('test dns\n', given).lines.slice(-2)).toEqual([`lookup ${expected}`, 'done']);
  });
});
