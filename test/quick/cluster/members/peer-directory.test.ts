import { expect, it } from 'vitest';
import { buildPeerDirectory } from '../../../../source/cluster/members/peer-directory.ts';
import { weaveEndpoint } from '../../../../source/host/address.ts';
import type { HostState } from '../../../../source/host/host-state.ts';
import type { Connection, PeerReport } from '../../../../source/weave/peer-report.ts';
import { facts, hostState, silent, told } from '../../../support/cluster/host-state.ts';
import { reportOf, traceBytes } from '../../../support/cluster/traces.ts';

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
    told({ ...base, name, nickname: name.toLowerCase(), connections: [], peers: [], ...over }),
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
  const { refs, ids } = buildPeerDirectory(hosts);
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
  const { refs, likely, byRef, byOwner } = buildPeerDirectory(hosts);
  const ref = { name: 'B', nickname: 'b' };
  expect([refs.get(b), likely?.ref.name, byRef(ref), byOwner(ref)]).toEqual([
    undefined,
    name,
    null,
    name ? b : null,
  ]);
});

it('finds a peer by the address at which it meets itself', () => {
  const itself: Connection = { ...link(`${b}:6783`, ''), state: 'failed', peer: null, fault: 'ourself' };
  const [one, two] = ['host1', 'host2'].map((id) => peer(id, id, { connections: [itself] })) as [
    HostState,
    HostState,
  ];
  expect(buildPeerDirectory([one]).byEndpoint(`${b}:6783`)).toBe('host1');
  expect(buildPeerDirectory([one, two]).byEndpoint(`${b}:6783`)).toBeNull();
});

it('tells clones apart by their nicknames only', () => {
  const { shared, byRef } = buildPeerDirectory([
    peer(a, 'X', { nickname: 'h1' }),
    peer(b, 'X', { nickname: 'h2' }),
    peer(c, 'C'),
  ]);
  expect([...shared]).toEqual([['X', [a, b]]]);
  expect(['h1', 'h2', 'h9'].map((nickname) => byRef({ name: 'X', nickname }))).toEqual([a, b, null]);
});

it('stays the same object while nothing changes', () => {
  const first = buildPeerDirectory([peer(a, 'A')]);
  expect(buildPeerDirectory([peer(a, 'A')], first)).toBe(first);
  expect(buildPeerDirectory([peer(a, 'B')], first)).not.toBe(first);
});

it.each([
  ['10.0.0.3', '10.0.0.3:6783'],
  ['10.0.0.3:7783', '10.0.0.3:7783'],
  ['fd00::3', '[fd00::3]:6783'],
])('weave connects to %s at %s', (address, endpoint) => {
  expect(weaveEndpoint(address)).toBe(endpoint);
});
