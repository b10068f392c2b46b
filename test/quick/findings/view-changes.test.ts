import { describe, expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { viewChanges } from '../../../source/findings/timeline/events.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { bareHost, known, unitFacts } from '../../support/cluster/host-facts.ts';
import { down, facts, hostState, problem, silent } from '../../support/cluster/host-state.ts';
import {
  address,
  entry,
  failed,
  live,
  mesh,
  name,
  type Over,
  others,
  hosts as readHosts,
} from '../../support/cluster/mesh.ts';

const view = (hosts: readonly HostState[]) => buildView('c', hosts, { now: 1000 });
const between = (before: readonly HostState[], after: readonly HostState[]): string[] =>
  viewChanges(view(before), view(after)).map(
    ({ peer, severity, text }) => `${severity} ${peer ?? '-'}: ${text}`,
  );

type Hosts = readonly HostState[];
/** These peers with another poll. */
const withPoll = (hosts: Hosts, poll: HostState['poll'], ...ids: readonly number[]): HostState[] =>
  hosts.map((host, id) => (ids.includes(id) ? { ...host, poll } : host));
const every = (count: number, over: (id: number) => Over) =>
  Object.fromEntries(Array.from({ length: count }, (_, id) => [id, over(id)]));
const idle = every(5, () => ({ ipam: { entries: [] } }));
const electing = (known: number): Over => ({
  ipam: { entries: [], paxos: { elector: true, known, quorum: 3 } },
});
const alone = (id: number): Over => ({ sees: [id], connections: [] });
const seededAlone = (id: number): Over => ({
  ...alone(id),
  ipam: { entries: [entry('10.32.0.0', id, 1, true, 256)] },
});
/** Links of a peer in a cluster of four, of which the one to the last fails. */
const noLink = (fault: 'timeout' | 'no-route' | 'refused', id = 0): Over => ({
  connections: others(id, 4).map((to) => (to === 3 ? failed(to, fault, `dial: ${fault}`) : live(to))),
});
/** Three hosts that were read. Weave doesn't start at boot on these. */
const disabled = (...ids: readonly number[]): HostState[] =>
  mesh(3).map((host, id) => {
    const unit = unitFacts(ids.includes(id) ? { enabled: 'disabled' } : {});
    return { ...host, reading: facts({ hostname: host.peer.address, unit: { known: true, value: unit } }) };
  });
const otherEnd = { 3: { connections: [live(1), live(2)] } };
const broken = mesh(4, { 0: noLink('timeout'), ...otherEnd });
const unread = { kind: 'none', at: 2, why: problem() } as const;
const [first, second] = mesh(2) as [HostState, HostState];

it.each<readonly [string, Hosts, Hosts, string]>([
  [
    'prime begins',
    mesh(5, idle),
    mesh(5, { ...idle, 0: electing(2) }),
    'warning -: prime is waiting: 2 of 3 needed peers up',
  ],
  [
    'prime counts a peer',
    mesh(5, { ...idle, 0: electing(2) }),
    mesh(5, { ...idle, 0: electing(3) }),
    'warning -: prime is waiting: 3 of 3 needed peers up',
  ],
  [
    'prime ends',
    mesh(5, { ...idle, 0: electing(3) }),
    mesh(5),
    'good -: weave prime is done: addresses are allocated',
  ],
  [
    'a split ends',
    mesh(2, every(2, seededAlone)),
    mesh(2),
    'good -: the running peers agree on the addresses again',
  ],
  [
    'the quorum is lost',
    mesh(3),
    mesh(3, every(3, alone)),
    'critical -: QUORUM LOST: 1 of 3 peers linked, 2 needed',
  ],
  [
    'the quorum is back',
    mesh(3, every(3, alone)),
    mesh(3),
    'good -: quorum ok: 3 of 3 peers linked, 2 needed',
  ],
])('starts with the cluster: %s', (_, before, after, line) => {
  expect(between(before, after)[0]).toBe(line);
});

it.each<readonly [string, Hosts, Hosts, readonly string[]]>([
  ['nothing changed', mesh(3), mesh(3), []],
  ['the first polls are fine', [0, 1, 2].map((id) => hostState(address(id), null)), mesh(3), []],
  ['a link is lost', mesh(4), broken, ['warning -: Link lost: a–d', 'warning -: No link between a and d']],
  ['a link is back', broken, mesh(4), ['good -: Link up: a–d', 'good -: Solved: No link between a and d']],
  ['a broken link has another error', broken, mesh(4, { 0: noLink('no-route'), ...otherEnd }), []],
  [
    'SSH fails',
    mesh(3),
    withPoll(mesh(3), silent({ text: 'The SSH login timed out.' }), 0),
    ['warning 10.0.0.1: a: no SSH. The SSH login timed out.'],
  ],
  [
    'a peer has another name and version',
    mesh(1),
    mesh(1, { 0: { name: 'Z', version: '2.9.0' } }),
    ['warning 10.0.0.1: a: peer name is Z, was A', 'info 10.0.0.1: a: weave is 2.9.0, was 2.8.1'],
  ],
  ['hosts are read for the first time', mesh(3), disabled(1), []],
  ['a finding is new', disabled(), disabled(1), ["warning 10.0.0.2: Weave doesn't start at boot on b"]],
  [
    'a finding is about fewer peers',
    disabled(0, 1),
    disabled(1),
    ["info 10.0.0.1: Solved on a. Still open: Weave doesn't start at boot on b"],
  ],
  [
    'a finding is about more peers',
    disabled(1),
    disabled(0, 1),
    ["warning -: Weave doesn't start at boot on a b"],
  ],
  ['a finding is over', disabled(1), disabled(), ["good 10.0.0.2: Solved: Weave doesn't start at boot on b"]],
  [
    'a host with a finding can not be read any more',
    disabled(1),
    disabled(1).map((host, id) => (id === 1 ? { ...host, reading: unread } : host)),
    [],
  ],
  [
    'a stopped peer turns out to have no weave',
    [first, { ...second, poll: down }],
    [first, { ...second, poll: down, reading: facts(bareHost) }],
    [],
  ],
])('shows all that changed: %s', (_, before, after, lines) => {
  expect(between(before, after)).toEqual(lines);
});

it('raises no alarm for what a change does to its own peer', () => {
  const target = address(3);
  const change = { kind: 'remove-peer', effect: 'removes' as const, target };
  const after = buildView(
    'c',
    withPoll(
      mesh(
        4,
        every(4, (id) => noLink('refused', id)),
      ),
      down,
      3,
    ),
    { now: 1, change },
  );
  expect(viewChanges(view(mesh(4)), after).filter(({ severity }) => severity !== 'info')).toEqual([]);
});

describe('while all peers are restarted in turn', () => {
  const change = { kind: 'restart-all', effect: 'restarts-all' as const, target: null };
  /** The events of a change that goes through these states. The last is the one after it. */
  const eventsOf = (...states: readonly Hosts[]): readonly string[] => {
    let previous = view(mesh(3));
    return states.flatMap((hosts, at) => {
      const before = previous;
      previous = buildView('c', hosts, {
        now: 1000,
        previous,
        change: at < states.length - 1 ? change : null,
      });
      return viewChanges(before, previous).map(({ text }) => text);
    });
  };
  const stopped = withPoll(mesh(3), down, 1);
  const dead = withPoll(
    mesh(
      3,
      every(2, (id) => ({ sees: [0, 1], connections: [live(1 - id)] })),
    ),
    silent(),
    2,
  );

  it.each<readonly [string, readonly Hosts[], readonly unknown[]]>([
    ['what passes makes no event', [stopped, disabled(0), mesh(3), mesh(3)], []],
    ['what lasts makes one at the end', [stopped, stopped], [expect.stringMatching(/^b: stopped/)]],
    [
      'a host that goes down makes one at once',
      [dead, dead, mesh(3), mesh(3)],
      [expect.stringMatching(/^c: down/)],
    ],
  ])('%s', (_, states, events) => expect(eventsOf(...states)).toEqual(events));
});

it('does not take silence for the end of a problem, nor for a lost quorum', () => {
  const all = [
    ...between(broken, withPoll(broken, silent(), 0)),
    ...between(mesh(3), withPoll(mesh(3, { 0: alone(0) }), silent(), 1, 2)),
  ];
  expect(all.filter((line) => /^good|quorum/i.test(line))).toEqual([]);
});

it.each([
  ['its first poll is still out', null],
  ['SSH times out', silent()],
  ['its weave is stopped', down],
])('does not call a peer back whose link error has gone, while %s', (_, poll) => {
  const errors = mesh(4, { 0: noLink('no-route'), 1: noLink('no-route', 1), 2: noLink('no-route', 2) });
  const retrying = mesh(
    4,
    every(3, (id) => ({ sees: [0, 1, 2], connections: others(id, 3).map((to) => live(to)) })),
  );
  const lines = between(withPoll(errors, null, 3), withPoll(retrying, poll, 3));
  expect(lines.filter((line) => line.includes('Solved'))).toEqual([]);
});

it('warns of nothing while peers come back one by one', () => {
  const steps = [[0, 1, 2, 3], [1, 2, 3], [2, 3], [3], []].map((away) =>
    withPoll(mesh(4), silent(), ...away),
  );
  const lines = steps.slice(1).flatMap((step, index) => between(steps[index] ?? [], step));
  expect(lines.filter((line) => !/: ready$/.test(line))).toEqual(['good 10.0.0.4: Solved: No answer from d']);
});

it('does not call a peer back because a change hides its findings', () => {
  const rest = every(3, (id) => ({ sees: [0, 1, 2], connections: others(id, 3).map((to) => live(to)) }));
  const hosts = withPoll(mesh(4, rest), silent(), 3);
  const change = { kind: 'reclaim-peer', effect: 'removes' as const, target: address(3) };
  expect(viewChanges(view(hosts), buildView('c', hosts, { now: 1000, change }))).toEqual([]);
});

it('does not repeat a finding that more or fewer peers report', () => {
  const mark = { name: name(8), nickname: 'i', address: address(8), at: null, run: 'r' };
  const marked = { reclaimed: known([{ ...mark, executor: address(0), begun: true }]) };
  const about = (...seenBy: readonly string[]) => {
    const reports = [0, 1, 2].map((at) => (seenBy.includes(address(at)) ? { sees: [0, 1, 2, 8] } : {}));
    return view(readHosts(3, { 0: marked, 1: marked, 2: marked }, [], { ...reports }));
  };
  expect(collectFindings(about('10.0.0.3'))).toMatchObject([{ peers: ['10.0.0.3'] }]);
  expect(viewChanges(about('10.0.0.3'), about('10.0.0.3', '10.0.0.1'))).toEqual([]);
  expect(viewChanges(about('10.0.0.3', '10.0.0.1'), about('10.0.0.3'))).toEqual([]);
});

it('stays short if a big cluster falls in two', () => {
  const side = (id: number) =>
    Array.from({ length: 20 }, (_, other) => other).filter((other) => other < 12 === id < 12);
  const cut = every(20, (id) => ({
    sees: side(id),
    connections: side(id).flatMap((to) => (to === id ? [] : live(to))),
  }));
  const lines = between(mesh(20), mesh(20, cut));
  expect(lines).toEqual([expect.stringMatching(/^warning -: Link lost: a–m .* and 89 more$/)]);
});

it('loses no links with a peer that is removed', () => {
  const after = mesh(2, { 0: { connections: [live(1)] } });
  expect(between(mesh(3), after).filter((line) => line.includes('lost'))).toEqual([]);
});

it('tells who only watches that a peer has come or gone', () => {
  expect(between(readHosts(3), readHosts(2))).toContain('info 10.0.0.3: c is no longer in PEERS');
  expect(between(readHosts(2), readHosts(3))).toContain('info 10.0.0.3: c is in PEERS now');
  expect(between(mesh(2), readHosts(3)).join()).not.toContain('in PEERS now');
});

it('tells a finding after 10 s, even if the two ends of a link never agree', () => {
  let previous = view(mesh(4));
  const told = [2000, 10_000, 11_000, 12_000, 30_000].map((now) => {
    const before = previous;
    previous = buildView('c', mesh(4, { 0: noLink('timeout') }), { now, previous });
    return viewChanges(before, previous).map(({ text }) => text);
  });
  expect(told).toEqual([[], [], ['No link between a and d'], [], []]);
});
