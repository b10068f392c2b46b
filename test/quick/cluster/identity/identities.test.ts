import { describe, expect, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { buildIdentities, type Identities } from '../../../../source/cluster/identity/identities.ts';
import { locateHosts } from '../../../../source/cluster/identity/locate-hosts.ts';
import { hostsInDoubt, peerNamedBy, sightingsOf } from '../../../../source/cluster/identity/sightings.ts';
import { weaveEndpoint } from '../../../../source/host/address.ts';
import type { HostState } from '../../../../source/host/host-state.ts';
import type { IdentityRecord } from '../../../../source/host/identity-record.ts';
import type { Connection, PeerReport } from '../../../../source/weave/peer-report.ts';
import { facts, hostState, silent, told } from '../../../support/cluster/host-state.ts';
import { answersOf, loggedLink, type Machine, machine, peerNameOf } from '../../../support/cluster/site.ts';
import { reportOf, traceBytes } from '../../../support/cluster/traces.ts';

const identify = (hosts: readonly HostState[], previous?: Identities) =>
  buildIdentities(locateHosts({ hosts }), hosts, previous);
const base = reportOf(traceBytes('01-launched-idle/h1.report.json'));
const [a, b, c] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];

const link = (address: string, name: string, nickname = name.toLowerCase(), outbound = true): Connection => ({
  address,
  outbound,
  state: 'established',
  info: `sleeve ${name}(${nickname})`,
  peer: { name, nickname },
  fault: null,
  retry: null,
});

/** A peer with this name and these connections. */
const peer = (address: string, name: string, over: Partial<PeerReport> = {}): HostState =>
  hostState(
    address,
    told({ ...base, name, nickname: name.toLowerCase(), targets: [], connections: [], peers: [], ...over }),
  );
const owners = (...names: readonly string[]): Partial<PeerReport> => ({
  ipam: base.ipam && {
    ...base.ipam,
    entries: names.map((owner, index) => ({
      token: `10.32.0.${index}`,
      size: 1,
      owner,
      nickname: owner.toLowerCase(),
      known: owner === 'A',
      version: 0,
    })),
  },
});
const quiet = hostState(b, silent());
const hostname = (name: string) =>
  hostState(b, silent({ layer: 'weave' }), { reading: facts({ hostname: name }) });
const old = hostState(b, silent(), { lastReport: told({ ...base, name: 'OLD', connections: [] }) });
const gossip = {
  name: 'C',
  nickname: 'c',
  uid: null,
  links: [{ ...link(`${b}:6783`, 'B'), name: 'B', nickname: 'b', established: true }],
};
const inbound = (port: number, name: string) => link(`${b}:${port}`, name, undefined, false);

it.each<readonly [string, readonly HostState[], string]>([
  ['its own report', [peer(a, 'A'), quiet], 'A -'],
  ['nothing from a report without a name', [peer(a, '')], '-'],
  ['peers that connected to it', [peer(a, 'A', { connections: [link(`${b}:6783`, 'B')] }), quiet], 'A B'],
  ['gossip', [peer(a, 'A', { peers: [gossip] }), quiet], 'A B'],
  ['peers that it connected to', [peer(a, 'A', { connections: [inbound(43210, 'B')] }), quiet], 'A B'],
  [
    'nothing if two peers come from its IP',
    [peer(a, 'A', { connections: [inbound(43210, 'B'), inbound(43211, 'C')] }), quiet],
    'A -',
  ],
  [
    'nothing if others disagree',
    [
      peer(a, 'A', { connections: [link(`${b}:6783`, 'B')] }),
      quiet,
      peer(c, 'C', { connections: [link(`${b}:6783`, 'X')] }),
    ],
    'A - C',
  ],
  [
    'no name that another peer reports as its own',
    [peer(a, 'A', { connections: [link(`${b}:6783`, 'C')] }), quiet, peer(c, 'C')],
    'A - C',
  ],
  ['its last report', [peer(a, 'A'), old], 'A OLD'],
  [
    'others rather than its last report',
    [peer(a, 'A', { connections: [link(`${b}:6783`, 'NEW')] }), old],
    'A NEW',
  ],
  ['its host name, if one owner has it', [peer(a, 'A', owners('B')), hostname('b')], 'A B'],
  ['nothing from another host name', [peer(a, 'A', owners('B')), hostname('x')], 'A -'],
])('learns the name of a peer from %s', (_, hosts, names) => {
  const { refs, ids } = identify(hosts).directory;
  expect(ids.map((id) => refs.get(id)?.name ?? '-').join(' ')).toBe(names);
});

it.each<readonly [string, readonly HostState[], string | undefined]>([
  ['one owner and one silent peer', [peer(a, 'A', owners('A', 'B')), quiet], 'B'],
  ['two owners', [peer(a, 'A', owners('A', 'B', 'C')), quiet], undefined],
  ['two silent peers', [peer(a, 'A', owners('A', 'B')), quiet, hostState(c, silent())], undefined],
  [
    'a host that was read before',
    [
      peer(a, 'A', owners('A', 'B')),
      { ...quiet, lastReading: facts({ hostname: 'x' }) as HostState['lastReading'] },
    ],
    undefined,
  ],
])('guesses the name of a dead peer, but never as a proof: %s', (_, hosts, name) => {
  const { directory, peerOf, byPeer } = identify(hosts);
  expect([directory.refs.get(b), peerOf(b)?.name, byPeer({ name: 'B', nickname: 'b' }).kind]).toEqual([
    undefined,
    name,
    name ? 'guessed' : 'unknown',
  ]);
});

it('finds a peer by the address at which it meets itself', () => {
  const itself: Connection = { ...link(`${b}:6783`, ''), state: 'failed', peer: null, fault: 'ourself' };
  const [one, two] = ['host1', 'host2'].map((id) => peer(id, id, { connections: [itself] })) as [
    HostState,
    HostState,
  ];
  expect(identify([one]).directory.byEndpoint(`${b}:6783`)).toBe('host1');
  expect(identify([one, two]).directory.byEndpoint(`${b}:6783`)).toBeNull();
});

it('tells clones apart by their nicknames only', () => {
  const { shared, byRef } = identify([
    peer(a, 'X', { nickname: 'h1' }),
    peer(b, 'X', { nickname: 'h2' }),
    peer(c, 'C'),
  ]).directory;
  expect([...shared]).toEqual([['X', [a, b]]]);
  expect(['h1', 'h2', 'h9'].map((nickname) => byRef({ name: 'X', nickname }))).toEqual([a, b, null]);
});

it('stays the same object while nothing changes', () => {
  const first = identify([peer(a, 'A')]);
  expect(identify([peer(a, 'A')], first).directory).toBe(first.directory);
  expect(identify([peer(a, 'B')], first).directory).not.toBe(first.directory);
});

it.each([
  ['10.0.0.3', '10.0.0.3:6783'],
  ['10.0.0.3:7783', '10.0.0.3:7783'],
  ['fd00::3', '[fd00::3]:6783'],
])('weave connects to %s at %s', (address, endpoint) => {
  expect(weaveEndpoint(address)).toBe(endpoint);
});

describe('with records', () => {
  const HOUR = 3_600_000;
  const [h1, h2, h3, h4, h5] = [1, 2, 3, 4, 5].map((n) => machine(n, n > 3 ? { state: 'dead' } : {})) as [
    Machine,
    Machine,
    Machine,
    Machine,
    Machine,
  ];
  const site = [h1, h2, h3, h4, h5];
  const successor = { ...h4, name: peerNameOf(9) };
  const log = (one: Machine, hour = 1, since = hour) => loggedLink(one, hour * HOUR, since * HOUR);
  const stored = (one: Machine, hour = 1): IdentityRecord => ({ ...log(one, hour), source: 'state' });
  const identitiesOf = (
    machines: readonly Machine[],
    records: readonly IdentityRecord[],
    former?: Machine[],
  ) => buildView('c', answersOf(machines, former), { now: 1000, records }).identities;

  it.each<readonly [string, readonly Machine[], readonly IdentityRecord[], string]>([
    ['the log', site, [log(h4)], '04 log'],
    ['the state folder', site, [stored(h4), stored(h5)], '04 state'],
    ['the log rather than the state folder', site, [stored(h4, 2), stored(h5), log(h4)], '04 log'],
    [
      'the later of two peers at its address',
      site.with(3, successor),
      [log(h4), log(successor, 2)],
      '09 log',
    ],
    ['nothing if two peers shared its address', site, [log(h4, 3, 1), log({ ...h5, ip: h4.ip }, 2, 1)], '-'],
    [
      'not that of a peer that was logged at another entry later',
      site,
      [log(h4), log({ ...h4, ip: h5.ip }, 2)],
      '05 guess',
    ],
    ['nothing if the peer runs at another entry now', site, [log({ ...h3, ip: h4.ip })], '-'],
    ['a link rather than any record', site.with(3, { ...successor, state: 'no-ssh' }), [log(h4)], '09 link'],
    ['a guess if the state folder lacks a missing peer', site, [stored(h4)], '04 guess'],
    [
      'a guess if the stored peer owns nothing',
      site.with(3, { ...h4, ownsAddresses: false }),
      [stored(h4), stored(h5)],
      '04 guess',
    ],
    [
      'not that of a peer with another nickname than its host name',
      site.with(3, { ...h4, state: 'stopped' }),
      [log({ ...successor, hostname: 'web9' })],
      '04 guess',
    ],
    [
      'the state folder, although a floating address has passed to a survivor',
      site.with(0, { ...h1, loginIp: '10.0.0.99' }),
      [{ ...stored(h4), addresses: [h4.ip, '10.0.0.99'] }, stored(h5)],
      '04 state',
    ],
  ])('the peer name of a missing host is %s', (_, machines, records, expected) => {
    const found = identitiesOf(machines, records).peerOf(h4.id);
    expect(found ? `${found.name.slice(-2)} ${found.evidence.source}` : '-').toBe(expected);
  });

  it.each([
    ['h1', { kind: 'seen', id: h1.id }],
    ['h4', { kind: 'ambiguous', candidates: [h4.id, h5.id] }],
    [h5.name, { kind: 'recorded', id: h5.id }],
    ['h9', { kind: 'unknown' }],
  ])('the word %s is looked up as %j', (word, expected) => {
    const twin = { ...h5, hostname: 'h4' };
    expect(identitiesOf(site.with(4, twin), [log(h4), log(twin)]).byWord(word)).toMatchObject(expected);
  });

  describe('and a network for logins', () => {
    const withLogins = (numbers: readonly number[]) =>
      site.map((one, at) => ({
        ...one,
        id: `192.168.0.${numbers[at]}`,
        loginIp: `192.168.0.${numbers[at]}`,
      }));

    it('a dead host keeps its entry and its name', () => {
      const machines = withLogins([7, 3, 9, 2, 1]);
      const healthy = identitiesOf(
        machines.map((one) => ({ ...one, state: 'up' })),
        [],
      );
      const records = sightingsOf(healthy, HOUR).map((one) => ({ ...one, source: 'state' }) as const);
      expect(identitiesOf(machines, records).rows()[3]).toMatchObject({
        id: '192.168.0.2',
        entries: [{ address: h4.entry, evidence: { source: 'state', wall: HOUR } }],
        peer: { name: h4.name, nickname: 'h4' },
      });
    });

    it('the numbering is only a guess, which is not kept, and which naming the peer makes needless', () => {
      const identities = identitiesOf(withLogins([1, 2, 3, 4, 5]), [log(h4), log(h5)]);
      expect(identities.byEntry(h4.entry)).toMatchObject({ kind: 'guessed', id: '192.168.0.4' });
      expect(sightingsOf(identities, HOUR).map(({ nickname }) => nickname)).toEqual(['h1', 'h2', 'h3']);
      expect(['h4', h4.entry, '192.168.0.4'].map((word) => peerNamedBy(identities, word))).toEqual([
        h4.name,
        h4.name,
        undefined,
      ]);
    });
  });

  it.each<readonly [string, readonly Machine[], readonly IdentityRecord[], readonly string[]]>([
    ['not while all peers answer', [h1, h2, h3], [], []],
    ['not for a peer that is linked', [h1, h2, { ...h3, state: 'no-ssh' }], [], []],
    ['not for a peer that this console saw', [h1, h2, h4], [{ ...log(h4), source: 'session' }], []],
    ['for a peer that is only remembered', [h1, h2, h4], [stored(h4)], [h4.id]],
  ])('the logs are wanted %s', (_, machines, records, expected) => {
    expect(hostsInDoubt(identitiesOf(machines, records))).toEqual(expected);
  });
});
