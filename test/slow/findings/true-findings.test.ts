import { describe, expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { allocate, takeOverAddresses } from '../../../source/demo/world/ipam.ts';
import { collectFindings, describeHealth, trackFindingTimes } from '../../../source/findings/index.ts';
import { viewChanges } from '../../../source/findings/timeline/events.ts';
import { maxGossipTime } from '../../../source/weave/gossip.ts';
import { startFacts } from '../../support/cluster/host-facts.ts';
import { failed, hosts, live } from '../../support/cluster/mesh.ts';
import { host, noContainer, unitOf } from '../../support/cluster/world.ts';
import { ids } from '../../support/demo/build.ts';
import { clusterOf, WatchedBench } from '../../support/demo/watched-bench.ts';
import { changeOf, issues } from '../../support/plans/steps.ts';

describe('a host in another cluster', () => {
  it.each([
    ['with a host of the config', 3, true, 'h4 is in another cluster, with h5'],
    ['with a stranger', 3, false, 'h4 is in another cluster, with 10.77.0.15'],
    ['while PEERS here still names it', 4, false, 'h4 is in another cluster, with 10.77.0.15'],
  ])('is neither reset nor synced: %s', (_, listed, isKnown, title) => {
    const bench = new WatchedBench(5).create(ids(3), ids(listed).map(host).join(' '));
    bench.world.cut(ids(3), ['h4', 'h5']);
    bench.create(['h4', 'h5']).world.heal();
    bench.pass(600);
    if (!isKnown) bench.config.delete('h5');
    expect(collectFindings(bench.view()).map((one) => [one.title, one.fix])).toEqual([[title, undefined]]);
    for (const kind of ['wipe-peer', 'align', 'remove-peer', 'reclaim-peer', 'add-peer'] as const)
      expect(bench.plan(kind, 'h4')).toMatch(/^h4 .* is in another cluster/);
    expect(bench.plan('align', 'h1')).not.toMatch(/(on|to) h4/);
  });

  it.each(['stop', 'disable', 'wipe'])('stops a reset that is resumed at the step %s', (step) => {
    const bench = clusterOf(3, 2).create(['h4', 'h5']);
    const world = { now: bench.world.now, view: bench.view(), readings: new Map(), saved: {} };
    expect(issues(changeOf('wipe-peer', ids(3), 'h4'), step, world)).toContain('block other-cluster !');
  });

  it('is not a linked peer whose file names strangers', () => {
    const bench = clusterOf(3);
    bench.lists.set('h3', '10.9.9.1 10.9.9.2');
    expect(bench.titles()).toEqual(['PEERS differs on h3']);
  });
});

it.each(ids(4))('offers to heal a peer that made a cluster of its own, after %s was removed', (gone) => {
  const bench = new WatchedBench(5).create(ids(4), ids(5).map(host).join(' '));
  const rest = ids(4).filter((id) => id !== gone);
  bench.world.wipe(gone);
  bench.config.delete(gone);
  takeOverAddresses(bench.world, bench.weaver(rest[0] ?? ''), gone);
  for (const id of rest) bench.lists.set(id, [...rest, 'h5'].map(host).join(' '));
  bench.world.cut(rest, ['h5']);
  bench.create(['h5']).world.heal();
  bench.pass(600);
  expect(collectFindings(bench.view())[0]).toMatchObject({
    title: `2 clusters: ${rest.join(' ')} | h5`,
    fix: { kind: 'heal-split', target: null },
  });
});

it('counts no peer as linked that weave only still lists', () => {
  const bench = clusterOf(5);
  for (const id of ['h3', 'h4', 'h5']) {
    bench.config.delete(id);
    bench.world.wipe(id);
  }
  bench.pass(1);
  expect(bench.weaver('h1').known.size).toBe(4);
  expect(bench.view().quorum.mesh.connected).toBe(2);
});

it('gives gossip more time where a round does not reach everybody', () => {
  expect([1, 2, 6, 7, 12, 100].map((peers) => maxGossipTime(peers) / 1000)).toEqual([
    40, 40, 40, 100, 100, 130,
  ]);
});

it('finds nothing in 12 busy peers for five minutes, with an add in the middle', () => {
  const bench = clusterOf(12, 1);
  const list = ids(13).map(host).join(' ');
  const found = new Set<string>();
  let longestLag = 0;
  for (let turn = 0; turn < 100; turn += 1) {
    bench.change =
      turn >= 50 && turn < 64 ? { kind: 'add-peer', effect: 'adds' as const, target: host('h13') } : null;
    if (turn === 50) bench.start(['h13'], list);
    if (turn > 50 && turn <= 62) {
      bench.lists.set(`h${turn - 50}`, list);
      bench.weaver(`h${turn - 50}`).direct.push(host('h13'));
    }
    allocate(bench.world, bench.weaver(`h${1 + (turn % (turn < 64 ? 12 : 13))}`));
    bench.pass(3);
    const view = bench.view();
    for (const { title } of collectFindings(view)) found.add(title);
    longestLag = Math.max(longestLag, bench.world.now - Math.min(...view.memory.differences.values()));
  }
  expect([...found]).toEqual([]);
  expect(longestLag).toBeGreaterThan(maxGossipTime(6));
});

it('says only that there is no cluster yet, also if a host was reset before', () => {
  const bench = new WatchedBench(3);
  bench.facts.set('h2', { unit: unitOf({ active: 'failed', enabled: 'disabled' }) });
  expect(bench.titles()).toEqual(['There is no cluster yet']);
  expect(bench.view().peers.flatMap(({ drift }) => drift)).toEqual([]);
});

describe('over time', () => {
  const eventsOf = (bench: WatchedBench, happen: () => void): readonly string[] => {
    const before = bench.view();
    happen();
    bench.pass(14);
    return viewChanges(before, bench.view()).map(({ text }) => text);
  };

  it('a finding is as old as its cause', () => {
    const bench = clusterOf(3);
    eventsOf(bench, () => bench.lists.set('h2', host('h1')));
    const view = bench.view();
    bench.pass(14);
    const found = trackFindingTimes(bench.view(), { view, found: trackFindingTimes(view) });
    expect([...found.values()]).toEqual([bench.world.now - 14_000]);
  });

  it('the host that was corrected is named', () => {
    const bench = clusterOf(5);
    bench.lists.set('h2', host('h1')).set('h3', host('h1'));
    expect(eventsOf(bench, () => bench.lists.set('h2', bench.addresses.join(' ')))).toEqual([
      'PEERS is right on h2 now',
    ]);
  });

  it.each(['12345', '23451', '23145'])(
    'a crash is told of its peer alone, if polled in the order %s',
    (order) => {
      const bench = clusterOf(5);
      let view = bench.view();
      const polledOneByOne = () => {
        bench.pass(5);
        const { peers, at } = bench.view();
        // A console makes a view each second.
        view = { ...view, at };
        return [...order].flatMap((number) => {
          const previous = view;
          const hosts = peers.map(
            (peer, index) => (index + 1 === Number(number) ? peer : (previous.peers[index] ?? peer)).host,
          );
          view = buildView('c', hosts, { now: at, previous });
          return viewChanges(previous, view).map(({ text }) => text);
        });
      };
      bench.world.exit('h1', 137);
      bench.facts.set('h1', { unit: unitOf({ active: 'failed' }), container: noContainer });
      expect(polledOneByOne()).toEqual(['h1: stopped', 'Weave failed on h1']);
      bench.facts.clear();
      bench.start(['h1'], bench.addresses.join(' '));
      expect(polledOneByOne()).toEqual(['h1: ready', 'Solved: Weave failed on h1']);
    },
  );

  it('a failed peer is neither healthy nor solved while somebody restarts it', () => {
    const bench = clusterOf(3);
    bench.world.exit('h3', 1);
    bench.facts.set('h3', { unit: unitOf({ active: 'failed' }), container: noContainer });
    bench.pass(10);
    expect(bench.titles()).toContain('Weave failed on h3');
    expect(
      eventsOf(bench, () => {
        bench.change = { kind: 'restart-peer', target: host('h3') };
      }),
    ).toEqual([]);
    expect(describeHealth(bench.view()).text).toBe('h3: failed');
  });
});

it('takes the quorum for right that the unit chose by consensus=N', () => {
  const ipam = { entries: [], paxos: { elector: true, known: 1, quorum: 3 } };
  const foundWith = (unitVariables: Record<string, string>) =>
    collectFindings(
      buildView('c', hosts(3, { 0: { ...startFacts({ unitVariables }) } }, [], { 0: { ipam } }), {
        now: 1000,
      }),
    ).map(({ id }) => id);
  expect(foundWith({})).toContain('quorum-too-big');
  expect(foundWith({ consensus: '5' })).not.toContain('quorum-too-big');
});

it('offers no start that a check blocks, and says why', () => {
  const bench = clusterOf(3);
  const docker = { version: '28.0.1', oldestApi: '1.24' };
  const offer = () => collectFindings(bench.view()).find(({ id }) => id === 'launched-by-hand');
  bench.facts.set('h3', { unit: unitOf({ active: 'inactive' }), ...startFacts({ docker }) });
  expect(offer()?.fix).toBeUndefined();
  expect(offer()?.blocked).toContain(docker.version);
  expect(bench.plan('restart-peer', 'h3')).toContain(`blocked: ${offer()?.blocked}`);
});

it.each([
  ['unit-not-enabled', { enabled: 'disabled' }],
  ['launched-by-hand', { active: 'inactive' }],
])('puts a cut link before %s, which hurts only at the next boot', (latent, unit) => {
  const cut = { 0: { connections: [live(1), failed(2, 'timeout', 'dial: timeout')] } };
  const view = buildView('c', hosts(3, { 1: { unit: unitOf(unit) } }, [], cut), { now: 1000 });
  expect(
    collectFindings(view)
      .slice(0, 2)
      .map(({ id }) => id),
  ).toEqual(['tcp-timeout', latent]);
});

it('waits longer for gossip before weave 2.6, where one of three peers is left out of each round', () => {
  expect(maxGossipTime(3, ['2.6.0', '2.10.0'])).toBe(40_000);
  expect(maxGossipTime(3, ['2.5.2', '2.8.1'])).toBeGreaterThan(4 * 60_000);
});
