import { describe, expect, it } from 'vitest';
import { runningChange } from '../../../../source/change/procedures/index.ts';
import { buildView } from '../../../../source/cluster/build-view.ts';
import type { ClusterView, RunningChange } from '../../../../source/cluster/cluster-view.ts';
import { describeQuorum } from '../../../../source/cluster/describe/peer-status.ts';
import { locateHosts } from '../../../../source/cluster/identity/locate-hosts.ts';
import { listedMembers } from '../../../../source/cluster/members/listed-members.ts';
import { collectFindings } from '../../../../source/findings/index.ts';
import type { HostFacts } from '../../../../source/host/host-facts.ts';
import type { HostState } from '../../../../source/host/host-state.ts';
import { bareHost, file, known, stoppedHost, unitFacts } from '../../../support/cluster/host-facts.ts';
import { down, facts, hostState, silent, told, withLook } from '../../../support/cluster/host-state.ts';
import { address, all, hosts } from '../../../support/cluster/mesh.ts';
import { traceReports } from '../../../support/cluster/traces.ts';

const five = all(5);
const [h1, h2, h3, h4, h5] = five as [string, string, string, string, string];
const four = [h1, h2, h3, h5];
const disabled = { ...stoppedHost, unit: known(unitFacts({ active: 'inactive', enabled: 'disabled' })) };

type Away = { readonly stopped?: readonly number[]; readonly silent?: readonly number[] };

/** Five hosts with these lists in their files. */
const withLists = (lists: readonly (readonly string[] | null)[], away: Away = {}): HostState[] => {
  const isStopped = (index: number) => away.stopped?.includes(index) === true;
  const over = lists.map((list, index) => ({ file: file(list), ...(isStopped(index) && disabled) }));
  return hosts(5, Object.fromEntries(over.entries())).map((host, index) => {
    if (away.silent?.includes(index)) return hostState(host.peer.address, silent());
    return isStopped(index) ? { ...host, poll: down, lastReport: null } : host;
  });
};
/** Hosts on which weave never ran. */
const unused = (...given: readonly Partial<HostFacts>[]): HostState[] =>
  hosts(given.length, Object.fromEntries(given.map((over, index) => [index, { ...bareHost, ...over }]))).map(
    (host) => ({ ...host, poll: down, lastReport: null }),
  );
const differentFiles = [all(2), all(3), null].map((list) => ({ file: file(list) }));
const spare = { ...unused({ file: file(null) })[0], peer: hostState(address(8), null).peer } as HostState;

const view = (hosts: readonly HostState[], previous?: ClusterView, change: RunningChange | null = null) =>
  buildView('c', hosts, { now: 1000, change, ...(previous && { previous }) });
const idsOf = ({ peers }: ClusterView) => peers.map(({ id }) => id);

describe('members', () => {
  it.each<readonly [string, HostState[], readonly string[]]>([
    ['all that the files list', withLists([five, five, five, five, five]), five],
    ['not a removed and stopped host', withLists([four, four, four, null, four], { stopped: [3] }), four],
    [
      'not a removed host that still lists itself',
      withLists([four, four, four, five, four], { stopped: [3] }),
      four,
    ],
    ['not a removed host without SSH', withLists([four, four, four, null, four], { silent: [3] }), four],
    ['a host that only one file lists', withLists([four, four, five, null, four], { stopped: [3] }), five],
    ['a host that runs and lists itself', withLists([four, four, four, five, four]), five],
    ['those in most files', withLists([four, four, four, null, null], { silent: [3, 4] }), four],
    [
      'also the silent hosts that are linked with the only one that tells a list',
      withLists([[h1], null, null, null, null], { silent: [1, 2, 3, 4] }),
      five,
    ],
    ['the targets of running peers, without files', withLists([null, null, null, null, null]), five],
    ['all hosts, if the names match none', withLists([['x'], ['x'], ['x'], ['x'], ['x']]), five],
    [
      'hosts by their names',
      withLists([...Array(3).fill(['a', 'b', 'c', 'e']), null, ['a', 'b', 'c', 'e']], { stopped: [3] }),
      four,
    ],
    ['one peer alone', [...hosts(1), spare], [h1]],
    [
      'a silent peer, but no unused host',
      [...hosts(2).slice(0, 1), hostState(h2, silent()), spare],
      [h1, h2],
    ],
    ['all hosts, if weave never ran', unused({ file: file(all(2)) }, { file: file(all(2)) }, {}), all(3)],
  ])('are %s', (_, hosts, members) => {
    expect(idsOf(view(hosts))).toEqual(members);
  });

  it('stay the same while the files can not be read', () => {
    const before = view(withLists([four, four, four, null, four], { stopped: [3] }));
    const hosts = withLists([four, null, null, null, null], { stopped: [3], silent: [1, 2, 4] });
    expect(idsOf(view(hosts, before))).toEqual(four);
  });
});

it.each<readonly [string, HostState[], readonly string[]]>([
  ['a removed and stopped host', withLists([four, four, four, null, four], { stopped: [3] }), []],
  ['a removed host that runs', withLists([four, four, four, null, four]), ['not-in-peers undefined']],
  ['unused hosts', unused(...differentFiles), ['not-primed bootstrap']],
  [
    'unused hosts with units',
    unused(...differentFiles.map((host) => ({ ...disabled, container: bareHost.container, ...host }))),
    ['not-primed bootstrap'],
  ],
])('the only findings about %s', (_, hosts, expected) => {
  expect(
    collectFindings(view(hosts)).map(({ id, suggestedChange }) => `${id} ${suggestedChange?.kind}`),
  ).toEqual(expected);
});

describe('a running change', () => {
  const before = view(hosts(5));
  const change = (kind: string): RunningChange => runningChange(kind, h2);
  const without = [h1, h3, h4, h5];

  it.each<readonly [string, HostState[]]>([
    ['restart-peer', withLook(hosts(5, { 1: stoppedHost }), 1, down)],
    ['restart-peer', withLook(hosts(5), 1, silent())],
    ['remove-peer', withLists([five, five, without, without, five], { stopped: [1] })],
  ])('%s causes only a note about its target', (kind, hosts) => {
    const about = (change: RunningChange | null) =>
      collectFindings(view(hosts, before, change)).filter(({ peers }) => peers.includes(h2));
    expect(about(null)).not.toEqual([]);
    expect(about(change(kind)).map(({ severity, id }) => `${severity} ${id}`)).toEqual([
      'info being-changed',
    ]);
  });

  it('keeps its target a member', () => {
    const hosts = withLists([without, null, without, without, without], { stopped: [1] });
    expect(idsOf(view(hosts, before, change('remove-peer')))).toEqual(five);
    expect(idsOf(view(hosts, before))).toEqual(without);
  });

  it('hides no finding about other peers', () => {
    const hosts = withLists(Array(5).fill(five), { stopped: [1, 4] });
    const findings = collectFindings(view(hosts, before, change('restart-peer')));
    expect(findings.find(({ id }) => id === 'tcp-refused')).toMatchObject({
      peers: [h5],
      fix: { target: h5 },
    });
  });

  it.each<readonly [RunningChange | null, number, string]>([
    [change('remove-peer'), 2, '1 of 2 peers linked: a change stopped b'],
    [
      { kind: 'restart-all', effect: 'restarts-all' as const, target: null },
      2,
      '1 of 2 peers linked: a change stopped b',
    ],
    [null, 2, 'QUORUM LOST: 1 of 2 peers linked, 2 needed'],
    [change('remove-peer'), 3, 'QUORUM LOST: 1 of 3 peers linked, 2 needed'],
  ])('explains a lost quorum: %j with %i peers', (running, count, text) => {
    const [first, ...others] = hosts(count, { 1: stoppedHost, 2: stoppedHost }, [], {
      0: { sees: [0], connections: [] },
    });
    const stopped = others.map((host) => ({ ...host, poll: down, lastReport: null }));
    expect(describeQuorum(view([first as HostState, ...stopped], before, running)).text).toBe(text);
  });
});

const read = (id: string, over: Partial<HostFacts>, poll: HostState['poll'] = null): HostState => {
  const reading = facts(over);
  return hostState(id, poll, { reading, lastReading: reading.kind === 'facts' ? reading : null });
};
const resolving = (resolved: Record<string, string>) => ({ file: file([], { resolved }) });

it.each([
  [address(0), address(0)],
  [`${address(0)}:6783`, address(0)],
  ['b', address(1)],
  ['a.example', address(0)],
  ['b.example:6783', address(1)],
  ['x.example', null],
  ['same', null],
  ['10.0.0.99', null],
])('the entry %s in PEERS means %s', (entry, id) => {
  const resolvedByA = { 'a.example': '127.0.1.1', 'b.example': address(1), 'x.example': address(1) };
  const { hostOf } = locateHosts({
    hosts: [
      read(address(0), { hostname: 'a', ...resolving(resolvedByA) }),
      read(address(1), { hostname: 'b', ...resolving({ 'a.example': address(0), 'x.example': address(2) }) }),
      read(address(2), { hostname: 'same' }),
      read(address(3), { hostname: 'same' }),
    ],
  });
  expect(hostOf(entry)).toBe(id);
});

describe('the members by one host', () => {
  const report = traceReports('03-primed-5of5/b-with-ips').get('h2');
  const addresses = [1, 2, 3, 4, 5].map((number) => `10.77.0.1${number}`);
  const others = addresses.toSpliced(1, 1);

  it.each([
    ['its PEERS', addresses, true, {}, { members: addresses, itself: '10.77.0.12' }],
    ['its targets', null, true, {}, { members: addresses, itself: '10.77.0.12' }],
    ['names', ['h1', 'h2:6783'], false, {}, { members: ['h1', 'h2'], itself: 'h2' }],
    ['what resolves to itself', ['a', 'b'], false, { b: '127.0.1.1' }, { members: ['a', 'b'], itself: 'b' }],
    ['a list without itself', others, true, {}, { members: [...others, 'web1'], itself: 'web1' }],
    [
      'its links, if it names only the first',
      ['10.77.0.11'],
      true,
      {},
      { members: [...others, 'web1'], itself: 'web1' },
    ],
    ['unknown names', ['a', 'b'], false, {}, { members: ['a', 'b'], itself: null }],
    ['nothing', null, false, {}, null],
  ])('from %s', (_, list, runs, resolved, expected) => {
    const host = { hostname: 'h2', file: file(list, { resolved: resolved as Record<string, string> }) };
    expect(listedMembers(read('web1', host, runs && report ? told(report) : null))).toEqual(
      expected && { ...expected, resolved },
    );
  });
});
