import { describe, expect, it } from 'vitest';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { findSource, parseTarget, planConnection } from '../../../source/cluster/connection/request.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import { reportConnection } from '../../../source/findings/connection/report.ts';
import { connectionDocument, connectionSchema } from '../../../source/findings/json/connection-document.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { Outcome } from '../../../source/remote/command.ts';
import type { TrafficPorts } from '../../../source/session/traffic/channel.ts';
import { testConnection } from '../../../source/session/traffic/test-connection.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { traceAddress } from '../../support/cluster/traces.ts';
import { modelOf } from '../../support/screens/models.ts';
import { hostsWith } from '../../support/screens/traffic-samples.ts';

const [h1, h2] = [traceAddress('h1'), traceAddress('h2')];
const db = container('db', { addresses: ['10.40.0.1/12'] });
const onH2 = (...given: Parameters<typeof containersOf>) => ({ h2: { containers: containersOf(...given) } });
const viewWith = (over: Record<string, Partial<HostFacts>> = {}) =>
  modelOf(hostsWith({ h1: { containers: containersOf([container('app')]) }, ...onH2([db]), ...over })).view;

/** What the scripts print, and what the hosts are like. `drops` is the trace of one host, by default h2; null if no trace starts. */
type Site = {
  readonly lookup?: string;
  readonly reach?: string;
  readonly listeners?: string;
  readonly loss?: string;
  readonly drops?: string | null;
  readonly dropsOn?: string;
  readonly hosts?: Record<string, Partial<HostFacts>>;
};

const exited = (stdout: string): Outcome => ({ kind: 'exited', code: 0, stdout, stderr: '', took: 1 });

const ask = async (to: string, { drops = '', dropsOn = h2, hosts, ...site }: Site) => {
  const said: Record<string, string> = { lookup: 'lookup found 172.17.0.1 - 10.40.0.1', ...site };
  const ports: TrafficPorts = {
    clock: systemClock,
    read: () => ({ read: async ({ args }) => exited(`Welcome\n${said[args[5] ?? ''] ?? ''}\n`) }),
    change: (id) => ({
      change: async () => exited(''),
      open: (_, onLine) => {
        const ended = Promise.withResolvers<Outcome>();
        const end = () => ended.resolve(exited(''));
        if (drops === null) end();
        else for (const line of ['method trace', 'done']) onLine(line);
        return {
          ended: ended.promise,
          end,
          write: () => [id === dropsOn ? `${drops}` : '', 'done'].map(onLine),
        };
      },
    }),
  };
  const view = viewWith(hosts);
  const test = await testConnection(
    view,
    planConnection(view, findSource(view, 'app'), parseTarget(to)),
    ports,
  );
  return connectionSchema.parse(
    connectionDocument(view, test, reportConnection(view, test), '2026-11-22T12:00:00Z'),
  );
};

const to = (result: string, address = '10.40.0.1') => `to ${address} ${result} 10.32.0.7`;
const drop = (packets: string, chain = 'FORWARD') =>
  `drop ${packets} 1 iptables ip filter ${chain} ${chain} ${chain.toLowerCase()} - - -A ${chain} -j REJECT`;
const [refused, lost, missing] = [to('refused yes'), to('lost no'), 'lookup missing 172.17.0.1 172.17.0.2'];
const twoAddresses = 'lookup found 172.17.0.1 - 10.40.0.1 10.32.9.9';
const sidecar = container('exporter', { method: 'sidecar', addresses: db.addresses, dnsNames: db.dnsNames });

/** A lookup that ends so, on a host whose weaveDNS forwards to `upstream`. */
const forwarded = (result: string, upstream?: string[], server = '172.17.0.1'): Site => {
  const own = ['172.17.0.1'];
  const dns = {
    listenAddress: '172.17.0.1:53',
    domain: 'weave.local',
    isGivenByProxy: true,
    localAddresses: own,
    listeners: own,
    upstream,
  };
  return {
    lookup: `lookup ${result} ${server} 172.17.0.2`,
    hosts: { h1: { containers: containersOf([container('app', { nameServers: own })], { dns }) } },
  };
};
const GONE = ['192.0.2.8'];

it.each(['db', '10.40.0.1', 'exporter'])('%s is one source, although db has a sidecar', (word) => {
  expect(findSource(viewWith(onH2([db, sidecar])), word).container.name).toBe(
    word === 'exporter' ? word : 'db',
  );
});

it.each<[string, string, Site, string, string]>([
  [
    'a target with a sidecar',
    'db:80',
    { reach: to('open -'), hosts: onH2([db, sidecar]) },
    'works',
    'accepts',
  ],
  [
    'a failing upstream',
    'a.test',
    forwarded('failed', GONE),
    'wrong-name',
    '192.0.2.8 from /etc/resolv.conf',
  ],
  ['a silent upstream', 'a.test', forwarded('silent', GONE), 'unexplained', 'Check 192.0.2.8'],
  ['an upstream without the name', 'a.test', forwarded('missing', GONE), 'wrong-name', 'Check 192.0.2.8'],
  ['no upstream', 'a.test', forwarded('failed', []), 'wrong-name', 'Add a name server'],
  ['an unknown upstream', 'a.test', forwarded('failed'), 'wrong-name', '/etc/resolv.conf on h1'],
  ['systemd-resolved', 'a.test', forwarded('failed', ['127.0.0.53']), 'wrong-name', 'resolvectl'],
  ["Docker's resolver", 'a.test', forwarded('failed', GONE, '127.0.0.11'), 'wrong-name', '192.0.2.8'],
  ['another server', 'a.test', forwarded('failed', GONE, '192.0.2.9'), 'unexplained', 'that server'],
  ['a name that is not forwarded', 'db', forwarded('silent', GONE), 'unexplained', 'that server'],
  ['an open port', 'db:80', { reach: to('open -') }, 'works', 'accepts'],
  ['an answer to pings', 'db', { reach: to('pinged -') }, 'works', 'answers pings'],
  [
    'a container without a DNS name',
    'db:80',
    { lookup: missing, reach: to('open -'), hosts: onH2([{ ...db, dnsNames: [] }]) },
    'wrong-name',
    'weave dns-add db -h db.weave.local',
  ],
  [
    'a container by its id',
    `${db.id}:80`,
    { lookup: missing, reach: to('open -') },
    'works',
    'its address is tested',
  ],
  [
    'a stopped container',
    'old.weave.local:80',
    { lookup: missing, hosts: onH2([], { unattached: [{ id: 'a', name: 'old', state: 'stopped' }] }) },
    'wrong-name',
    'old on h2 is stopped',
  ],
  [
    'a container that failed to start',
    'new:80',
    {
      lookup: missing,
      hosts: onH2([], {
        unattached: [
          { id: 'a', name: 'new', state: 'created', failure: { error: 'no network', shouldRun: false } },
        ],
      }),
    },
    'no-path',
    'could not start new',
  ],
  [
    'a target that is also in another subnet',
    'db:80',
    {
      lookup: 'lookup found 172.17.0.1 - 10.2.0.1 10.40.0.1',
      reach: to('open -'),
      hosts: onH2([{ ...db, addresses: ['10.2.0.1/24', '10.40.0.1/12'] }]),
    },
    'works',
    'no subnet with 10.2.0.1',
  ],
  [
    'an address that two have',
    'db:80',
    { reach: to('open -'), hosts: onH2([db, container('twin', { addresses: db.addresses })]) },
    'unreliable',
    'db on h2 and twin on h2',
  ],
  [
    'one of two replicas without a path',
    'db:80',
    {
      lookup: twoAddresses,
      reach: `${to('open -')}\n${to('lost no', '10.32.9.9')}`,
      hosts: onH2([db, container('db2', { addresses: ['10.32.9.9/12'] })]),
    },
    'unreliable',
    'also leads to 10.32.9.9',
  ],
  [
    'packet loss',
    'db:80',
    { reach: to('open -'), loss: 'loss 10.40.0.1 12/60 5/40' },
    'unreliable',
    'About 20%',
  ],
  [
    'a limit on pings alone',
    'db:80',
    { reach: to('open -'), loss: 'loss 10.40.0.1 50/60 0/40' },
    'works',
    '50 of 60 pings',
  ],
  ['one lost ping', 'db', { reach: to('pinged -'), loss: 'loss 10.40.0.1 1/60' }, 'works', '1 of 60 pings'],
  [
    'no loss where all pings are blocked',
    'db:80',
    { reach: to('open -'), loss: 'loss 10.40.0.1 60/60' },
    'works',
    '"pings":[]',
  ],
  [
    'an exposed address that a reboot has lost',
    '10.40.0.1:22',
    { reach: lost, hosts: onH2([], { exposed: ['10.40.0.1/12'], bridgeAddresses: [] }) },
    'no-path',
    'weave expose 10.40.0.1/12',
  ],
  [
    'a target in an exposed part of the subnet',
    'db:80',
    {
      reach: to('lost yes'),
      hosts: {
        h1: { containers: containersOf([container('app', { addresses: ['10.32.0.7/12'] })]) },
        ...onH2([db], { bridgeAddresses: ['10.40.0.9/24'] }),
      },
    },
    'no-path',
    'exposes only 10.40.0.0/24 of the subnet 10.32.0.0/12',
  ],
  ['blocked pings alone', 'db', { reach: refused, drops: drop('ping') }, 'works', 'Only ICMP'],
  [
    'a second address that answers without a container',
    'db:80',
    { lookup: twoAddresses, reach: `${to('open -')}\n${to('open -', '10.32.9.9')}` },
    'works',
    '10.32.9.9',
  ],
  ['lost large packets', 'db:80', { reach: to('no-large -') }, 'no-large', 'open and then hang'],
  ['lost large pings', 'db', { reach: to('no-large -') }, 'no-large', '(db on h2) answers small packets'],
  ['no such name', 'dbx:80', { lookup: missing }, 'wrong-name', 'no such name'],
  [
    'a name that was removed',
    'db:80',
    { lookup: missing, hosts: onH2([{ ...db, dnsNames: [], removedDnsNames: ['db.weave.local'] }]) },
    'wrong-name',
    'weave dns-add db -h db.weave.local',
  ],
  ['another name server', 'db:80', { lookup: 'lookup missing 10.0.0.2 -' }, 'wrong-name', 'asks 10.0.0.2'],
  [
    'a dead address beside a live one',
    'db:80',
    { lookup: twoAddresses, reach: `${to('open -')}\n${to('lost no', '10.32.9.9')}` },
    'wrong-name',
    'leads to 10.32.9.9',
  ],
  [
    'an address that a host without a list may have',
    'db:80',
    { reach: lost, hosts: { h2: { containers: { known: false, because: 'no root' } } } },
    'no-path',
    'could not be searched',
  ],
  [
    'another subnet',
    '10.2.0.1:80',
    { reach: to('lost -', '10.2.0.1'), hosts: onH2([{ ...db, addresses: ['10.2.0.1/24'] }]) },
    'no-path',
    'another subnet',
  ],
  [
    'a detached target',
    'db:80',
    { reach: lost, hosts: onH2([], { detached: [db] }) },
    'no-path',
    'weave attach',
  ],
  ['no answer to ARP', 'db:80', { reach: lost }, 'no-path', 'answer ARP'],
  [
    'a rule against lookups',
    'db:80',
    { lookup: 'lookup silent 172.17.0.1 172.17.0.2', drops: drop('lookup', 'INPUT'), dropsOn: h1 },
    'rule',
    '--dport 53 -j ACCEPT',
  ],
  [
    'a reset by a rule',
    'db:80',
    { reach: refused, listeners: 'listeners', drops: drop('tcp') },
    'rule',
    '-A FORWARD -j REJECT',
  ],
  [
    'a reset by a rule after lost pings',
    'db',
    { reach: refused, drops: drop('tcp') },
    'rule',
    'firewall of h2',
  ],
  [
    'a closed port',
    'db:80',
    { reach: refused, listeners: 'listeners 00000000:1538 0B00007F:9000' },
    'not-listening',
    'are: 5432.',
  ],
  [
    'a rule against pings beside a closed port',
    'db:80',
    { reach: refused, listeners: 'listeners', drops: drop('ping') },
    'not-listening',
    'no TCP port',
  ],
  [
    'a port on loopback',
    'db:80',
    { reach: refused, listeners: 'listeners 0100007F:0050 00000000000000000000000001000000:0050' },
    'not-listening',
    'loopback: 127.0.0.1 and ::1',
  ],
  [
    'a refusal although something listens',
    'db:80',
    { reach: refused, listeners: `listeners ${'0'.repeat(32)}:0050` },
    'unexplained',
    'filter inside db',
  ],
  [
    'a silent name server',
    'db:80',
    { lookup: 'lookup silent 172.17.0.1 172.17.0.2' },
    'unexplained',
    'No rule was found',
  ],
  [
    'a refusal of unknown origin after lost pings',
    'db',
    { reach: refused, drops: null },
    'unknown',
    'could not be watched',
  ],
  ['a missing program', 'db:80', { lookup: 'missing nslookup' }, 'unknown', 'lacks the program nslookup'],
  ['a container that has stopped', 'db:80', { reach: 'gone' }, 'unknown', 'app has stopped'],
  ['an address that is none', 'db:80', { lookup: 'lookup found - - $(id)' }, 'unknown', 'no result'],
])('tells %s', async (_, target, site, answer, words) => {
  const document = await ask(target, site);
  expect(document.answer).toBe(answer);
  expect(JSON.stringify(document)).toContain(words);
});

it('offers a repair on the host with the rule, for only that connection', async () => {
  const inside = await ask('db:80', { reach: refused, drops: drop('tcp') });
  expect(inside.findings[0]?.repair).toEqual(
    [
      '-s 10.32.0.7 -d 10.40.0.1 -p tcp --dport 80',
      '-s 10.40.0.1 -d 10.32.0.7 -p tcp --sport 80 ! --syn',
    ].map((packets) => ({
      address: h2,
      command: `iptables -I FORWARD -i weave -o weave ${packets} -j ACCEPT`,
    })),
  );
  const outside = await ask('10.9.0.1:80', {
    reach: to('lost -', '10.9.0.1'),
    drops: drop('tcp'),
    dropsOn: h1,
  });
  expect(outside.findings[0]?.repair?.[0]).toEqual({
    address: h1,
    command: 'iptables -I FORWARD -s 10.32.0.7 -d 10.9.0.1 -p tcp --dport 80 -j ACCEPT',
  });
});

describe('the arguments', () => {
  it.each([
    '',
    'db:',
    'db:0',
    'db:65536',
    'db:http',
    'db:1e2',
    '-db',
    'a b',
    'a..b',
    '$(id)',
    '10.0.0.256',
    '010.0.0.1',
    '10.1',
    '[::1]:80',
  ])('refuse the target %j', (word) => expect(() => parseTarget(word)).toThrow(UsageProblem));

  const twin = container('app', { id: 'aaaaaaaaaaaa', addresses: ['10.40.0.2/12'] });
  it('offer the ids if several containers match, unless one is on the host that is shown', () => {
    const view = viewWith(onH2([twin]));
    expect(() => findSource(view, 'app')).toThrow('aaaaaaaaaaaa (app on h2)');
    expect(findSource(view, 'app', h2).container.id).toBe(twin.id);
  });

  it('take no part of a name for the source', () => {
    expect(() => findSource(viewWith(), 'ap')).toThrow('Similar: app.');
  });
});
