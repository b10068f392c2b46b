import { describe, expect, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { locateHosts } from '../../../../source/cluster/identity/locate-hosts.ts';
import { findRemovedPeers } from '../../../../source/cluster/members/removed-peers.ts';
import { hasStaleData } from '../../../../source/cluster/members/returned-peers.ts';
import { collectFindings, describeHealth } from '../../../../source/findings/index.ts';
import type { HostState } from '../../../../source/host/host-state.ts';
import type { Tombstone } from '../../../../source/host/tombstone.ts';
import {
  containerFacts,
  file,
  known,
  leftoverFacts,
  unitFacts,
} from '../../../support/cluster/host-facts.ts';
import { facts, hostState, silent } from '../../../support/cluster/host-state.ts';
import { address, all, hosts } from '../../../support/cluster/mesh.ts';
import { traceAddress, traceWatches } from '../../../support/cluster/traces.ts';
import { shownFindings, textOf } from '../../../support/plans/messages.ts';
import { blindTo } from '../../../support/plans/steps.ts';

const [h1, h2, h5] = ['h1', 'h2', 'h5'].map(traceAddress) as [string, string, string];
const four = ['h1', 'h2', 'h3', 'h4'];

const mark = (over: Partial<Tombstone> = {}): Tombstone => ({
  name: '82:93:65:46:db:ca',
  address: h5,
  nickname: 'h5',
  at: Date.parse('2026-11-22T11:49:00Z'),
  run: 'r1',
  executor: h1,
  begun: true,
  ...over,
});
/** A host with these marks; null if they can't be read. */
const marked = (
  host: HostState,
  marks: readonly Tombstone[] | null,
  over: Parameters<typeof facts>[0] = {},
): HostState => {
  const reclaimed = marks === null ? ({ known: false, because: 'no' } as const) : known(marks);
  const reading = facts({ reclaimed, ...over });
  return { ...host, reading, lastReading: reading.kind === 'facts' ? reading : null };
};
const removed = (...hosts: readonly HostState[]) =>
  findRemovedPeers(hosts, locateHosts({ hosts }).hostOf).map(
    ({ run, marked }) => `${run} ${marked.join(' ')}`,
  );

describe('removed peers', () => {
  const [one, two] = traceWatches('11-rmpeer/b-after', ['h1', 'h2']) as [HostState, HostState];

  it('are known by the marks on the hosts', () => {
    expect(removed(marked(one, [mark(), mark({ run: 'r0' })]), marked(two, [mark()]))).toEqual([
      `r1 ${h1} ${h2}`,
      `r0 ${h1}`,
    ]);
    expect(removed(marked(one, null))).toEqual([]);
  });

  const ready = mark({ begun: false });

  it('are not those for which rmpeer surely never started', () => {
    expect(removed(marked(one, [ready]), marked(two, [ready]))).toEqual([]);
  });

  it.each<readonly [string, HostState, HostState]>([
    ['the executor started it', marked(one, [mark()]), marked(two, [ready])],
    ['another peer started it', marked(one, [ready]), marked(two, [mark()])],
    ['the executor has no mark', marked(one, []), marked(two, [ready])],
    ['the marks of the executor are unreadable', marked(one, null), marked(two, [ready])],
    ['the marks of the executor are old', { ...marked(one, [ready]), reading: null }, marked(two, [ready])],
    ['two marks name different executors', marked(one, [ready]), marked(two, [{ ...ready, executor: h2 }])],
    ['an old mark names no executor', marked(one, [{ ...ready, executor: null }]), two],
    [
      'the executor has the mark of another change',
      marked(one, [{ ...ready, run: 'r0' }]),
      marked(two, [ready]),
    ],
  ])('are all others, as when %s', (_, first, second) => {
    expect(removed(first, second).filter((run) => run.startsWith('r1'))).toHaveLength(1);
  });

  it.each([
    ['was added again while one host was down', [5, 5, 5, 4, 5], [3], 0],
    ['is still in the files of a half-done removal', [5, 5, 5, 5, 5], [0, 1, 2], 1],
    ['is listed without a mark by a minority', [4, 4, 5, 5, 5], [0, 1], 1],
  ])('%s', (_, lists, marks, count) => {
    const all5 = hosts(5).map((host, index) =>
      marked(host, marks.includes(index) ? [mark({ address: address(4) })] : [], {
        file: file(all(lists[index] ?? 0)),
      }),
    );
    expect(removed(...all5)).toHaveLength(count);
  });
});

describe('a removed peer that runs again', () => {
  const view = (hosts: readonly HostState[]) => buildView('c', hosts, { now: 1000 });
  const back = (hosts: readonly HostState[]) =>
    collectFindings(view(hosts)).filter(({ id }) => id === 'removed-came-back');
  const markOnFirst = ([first, ...others]: readonly HostState[], given = mark()): HostState[] => [
    marked(first as HostState, [given]),
    ...others,
  ];
  const returned = (hosts: readonly string[]) =>
    traceWatches('11-rmpeer/c-removed-peer-returned', hosts).map((host) => marked(host, []));

  it('is critical, and the only finding about this peer', () => {
    const built = view(markOnFirst(returned([...four, 'h5'])));
    expect(shownFindings(built).filter(({ peers }) => peers.includes(h5))).toMatchObject([
      {
        id: 'removed-came-back',
        severity: 'critical',
        peers: [h5, h1],
        title: 'h5 is back with stale data',
        because: 'It was removed on 2026-11-22, and its addresses belong to others now.',
        remedy: ['Reset h5 before any other change.'],
        suggestedChange: { kind: 'wipe-peer', target: h5 },
      },
    ]);
    expect(describeHealth(built).text).toBe('ADDRESS CONFLICT');
    expect(built.peers.map((peer) => hasStaleData(built, peer.id))).toEqual([
      false,
      false,
      false,
      false,
      true,
    ]);
  });

  it('is not called cut off, too, although the others refuse its links', () => {
    const apart = markOnFirst(returned([...four, 'h5'])).map((host, index) => {
      const { poll } = host;
      if (poll?.kind !== 'report') return host;
      return { ...host, poll: { ...poll, report: blindTo(...(index === 4 ? four : ['h5']))(poll.report) } };
    });
    const about = collectFindings(view(apart)).filter(({ peers }) => peers.includes(h5));
    expect(about.map(({ id }) => id)).toEqual(['removed-came-back']);
  });

  const agreeing = traceWatches('03-primed-5of5/b-with-ips', [...four, 'h5']);
  const spare = (status: string, enabled = 'disabled') => {
    const host = hostState(h5, null);
    const unit = known(unitFacts({ enabled }));
    return marked(host, null, {
      container: known(containerFacts({ status })),
      unit,
      ...leftoverFacts({ container: true, volume: true, bridge: false }),
    });
  };

  it.each<readonly [string, readonly HostState[], readonly string[]]>([
    ['only other peers see it', markOnFirst(returned(four)), ['critical']],
    [
      'only it answers',
      markOnFirst(returned(['h1', 'h5'])).map((host, index) =>
        index === 0 ? { ...host, poll: silent() } : host,
      ),
      ['critical'],
    ],
    [
      'it is a spare now',
      [...markOnFirst(traceWatches('11-rmpeer/b-after', four)), spare('running')],
      ['critical'],
    ],
    [
      'its container is stopped',
      [...markOnFirst(traceWatches('11-rmpeer/b-after', four)), spare('exited')],
      [],
    ],
    [
      'its container is stopped, and starts at boot',
      [...markOnFirst(traceWatches('11-rmpeer/b-after', four)), spare('exited', 'enabled')],
      ['warning'],
    ],
    ['it is being removed', markOnFirst(traceWatches('11-rmpeer/a-h5-dead', [...four, 'h5'])), []],
    ['it was never marked', returned([...four, 'h5']), []],
    [
      'its data agrees with all others',
      markOnFirst(agreeing, mark({ name: agreeing[4]?.lastReport?.report.name ?? '' })),
      ['warning'],
    ],
  ])('%s', (_, hosts, severities) => {
    expect(back(hosts).map(({ severity }) => severity)).toEqual(severities);
  });
});

it('never offers a second rmpeer for the same name', () => {
  const dead = (hosts: readonly HostState[]) =>
    collectFindings(buildView('c', hosts, { now: 1000 })).find(({ id }) => id === 'owner-unreachable');
  const [first, ...others] = traceWatches('11-rmpeer/a-h5-dead', ['h1', 'h2', 'h5']) as [
    HostState,
    ...HostState[],
  ];
  expect(dead([first, ...others])?.suggestedChange).toBeDefined();
  const again = dead([marked(first, [mark()]), ...others]);
  expect(again?.suggestedChange).toBeUndefined();
  expect(textOf(again?.remedy)).toContain("don't run rmpeer by hand");
});
