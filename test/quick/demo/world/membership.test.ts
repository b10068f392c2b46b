import { describe, expect, it } from 'vitest';
import { allocate, handOverAddresses, takeOverAddresses } from '../../../../source/demo/world/ipam.ts';
import { addTarget, removeTarget } from '../../../../source/demo/world/mesh.ts';
import { Bench, ids, primed } from '../../../support/demo/build.ts';

/** Each peer runs a container, so each owns addresses. */
const used = (count: number): Bench => {
  const bench = primed(count);
  for (const id of ids(count)) {
    allocate(bench.world, bench.weaver(id));
    bench.pass(1);
  }
  bench.pass(30);
  return bench;
};

const entries = (bench: Bench, on: string, of: string) =>
  (bench.report(on).IPAM.Entries ?? []).filter(({ Nickname }) => Nickname === of);
const size = (bench: Bench, on: string, of: string) =>
  entries(bench, on, of).reduce((sum, { Size }) => sum + Size, 0);

it('gives a peer without addresses half of a neighbour’s share', () => {
  const bench = primed(5);
  const poor = ids(5).find((id) => size(bench, 'h1', id) === 0) as string;
  expect(allocate(bench.world, bench.weaver(poor))).not.toBeNull();
  bench.pass(30);
  for (const id of ids(5)) expect(size(bench, id, poor)).toBe(131072);
  expect(bench.report(poor).IPAM.ActiveIPs).toBe(1);
});

describe('reset', () => {
  it('gives all addresses to one peer and adds 101 to their versions', () => {
    const bench = used(5);
    const [before] = entries(bench, 'h1', 'h5');
    const had = size(bench, 'h1', 'h5');
    const others = new Map(ids(4).map((id) => [id, size(bench, 'h1', id)]));
    expect(handOverAddresses(bench.world, bench.weaver('h5'))).toBe(true);
    bench.pass(1);
    bench.world.wipe('h5');
    bench.pass(20);
    expect(bench.peers('h1')).toEqual(ids(4));
    for (const id of ids(4)) expect(bench.ring(id)).toEqual(bench.ring('h1'));
    const [heir = '', ...more] = ids(4).filter((id) => size(bench, 'h1', id) !== others.get(id));
    expect(more).toEqual([]);
    expect(size(bench, 'h1', heir)).toBe((others.get(heir) ?? 0) + had);
    expect(entries(bench, 'h1', heir).map(({ Version }) => Version)).toContain((before?.Version ?? 0) + 101);
  });

  it('gives nothing away behind a network split, without an error', () => {
    const bench = used(3);
    bench.world.cut(['h3'], ['h1', 'h2']);
    bench.pass(70);
    expect(handOverAddresses(bench.world, bench.weaver('h3'))).toBe(false);
    bench.world.wipe('h3');
    bench.pass(10);
    expect(entries(bench, 'h1', 'h3')[0]).toMatchObject({ IsKnownPeer: false });
  });
});

describe('rmpeer', () => {
  it.each(['nonesuch', '10.77.0.13', 'h1'])('takes nothing from %s', (id) => {
    const bench = used(3);
    expect(takeOverAddresses(bench.world, bench.weaver('h1'), id)).toBe(0);
  });

  it('takes over a dead peer once. If that peer comes back, it still believes in its old addresses', () => {
    const bench = used(3);
    const had = size(bench, 'h1', 'h3');
    bench.world.exit('h3', 137);
    bench.pass(5);
    expect(takeOverAddresses(bench.world, bench.weaver('h1'), 'h3')).toBe(had);
    bench.pass(5);
    for (const id of ['h1', 'h2']) expect(takeOverAddresses(bench.world, bench.weaver(id), 'h3')).toBe(0);
    bench.launch('h3');
    bench.pass(10);
    expect(bench.owners('h3')).toContain('h3');
    expect(bench.owners('h1')).not.toContain('h3');
  });

  it('accepts a live peer: the rings conflict and its connections drop again and again', () => {
    const bench = used(4);
    takeOverAddresses(bench.world, bench.weaver('h1'), 'h3');
    bench.pass(10);
    expect(size(bench, 'h2', 'h3')).toBe(0);
    expect(size(bench, 'h3', 'h3')).toBeGreaterThan(0);
    const before = bench.report('h3').Router.TerminationCount;
    bench.pass(100);
    expect(bench.report('h3').Router.TerminationCount).toBeGreaterThan(before + 3);
  });
});

describe('targets', () => {
  it('are removed only by their exact text, and the connection stays', () => {
    const bench = primed(3);
    const weaver = bench.weaver('h1');
    for (const wrong of ['h3', '10.77.0.13:6783', '10.77.0.1']) removeTarget(bench.world, weaver, wrong);
    expect(bench.report('h1').Router.Targets).toHaveLength(3);
    removeTarget(bench.world, weaver, '10.77.0.13');
    expect(bench.report('h1').Router.Targets).toHaveLength(2);
    bench.pass(5);
    expect(bench.established('h1')).toBe(2);
  });

  it('are tried at once after `weave connect`', () => {
    const bench = primed(3);
    bench.world.exit('h3', 137);
    bench.pass(120);
    bench.launch('h3', []);
    addTarget(bench.world, bench.weaver('h1'), '10.77.0.13');
    bench.pass(1);
    expect(bench.established('h1')).toBe(2);
  });
});

it('spreads an allocation by gossip alone, to 7 of 11 neighbours in a round', () => {
  const bench = primed(12);
  const before = bench.ring('h1').join();
  const told = () => ids(12).filter((id) => id !== 'h1' && bench.ring(id).join() !== before).length;
  allocate(bench.world, bench.weaver('h1'));
  while (told() === 0) bench.world.advance(bench.world.timeline.nextAt() ?? 0);
  expect(bench.world.now).toBeGreaterThan(28_000);
  expect(told()).toBe(7);
  bench.pass(120);
  expect(told()).toBe(11);
});

it('takes the name and nickname that the launch gives', () => {
  const bench = new Bench(1);
  bench.launch('h1', ['--name', '02:00:00:00:00:01', '--nickname=web one', '--no-dns', 'h1']);
  expect(bench.report('h1').Router).toMatchObject({
    Name: '02:00:00:00:00:01',
    NickName: 'web one',
    Targets: ['h1'],
  });
});
