import { expect, it } from 'vitest';
import { Bench, ids, primed } from '../../../support/demo/build.ts';

const allInfos = (bench: Bench, id: string) =>
  (bench.report(id).Router.Connections ?? []).map(({ Info }) => Info).join('\n');

it('connects all peers, but no peer to itself', () => {
  const bench = primed(5);
  for (const id of ids(5)) {
    expect(bench.established(id)).toBe(4);
    expect(bench.peers(id)).toEqual(ids(5));
  }
  expect(bench.info('h1', '10.77.0.11')).toBe('cannot connect to ourself, retry: never');
});

it('discovers peers that are in no list', () => {
  const bench = new Bench(3);
  bench.launch('h1', []);
  bench.launch('h2', ['10.77.0.11']);
  bench.launch('h3', ['10.77.0.11']);
  bench.pass(5);
  expect(bench.established('h3')).toBe(2);
  expect(bench.report('h1').Router.Targets).toBeNull();
});

it('notices a killed peer at once and forgets it after 2 s', () => {
  const bench = primed(5);
  bench.world.exit('h5', 137);
  bench.pass(1);
  expect(bench.info('h1', '10.77.0.15')).toMatch(
    /^dial tcp :0->10\.77\.0\.15:6783: connect: connection refused, retry: 2026-11-22 .* m=\+/,
  );
  expect(bench.peers('h1')).toEqual(ids(5));
  bench.pass(3);
  expect(bench.peers('h1')).toEqual(ids(4));
});

it('notices a network split after 34 to 53 s and recovers by itself', () => {
  const bench = primed(5);
  bench.world.cut(ids(3), ['h4', 'h5']);
  bench.pass(33);
  for (const id of ids(5)) expect(bench.established(id)).toBe(4);
  bench.pass(25);
  expect([bench.peers('h1'), bench.peers('h4')]).toEqual([ids(3), ['h4', 'h5']]);
  bench.pass(120);
  expect(bench.info('h4', '10.77.0.11')).toContain('10.77.0.11:6783: connect: no route to host');
  bench.world.heal();
  bench.pass(400);
  for (const id of ids(5)) expect(bench.established(id)).toBe(4);
});

it('doesn’t notice a short network split', () => {
  const bench = primed(3);
  bench.world.cut(['h1'], ['h2', 'h3']);
  bench.pass(20);
  bench.world.heal();
  bench.pass(100);
  for (const id of ids(3)) expect(bench.report(id).Router.TerminationCount).toBe(0);
});

it('leaves connections pending while UDP is blocked, and reopens them every minute', () => {
  const bench = new Bench(3);
  const pending = () =>
    (bench.report('h3').Router.Connections ?? []).filter(({ State }) => State === 'pending');
  bench.world.blockUdp('h3', true);
  bench.up(ids(3), ['--no-fastdp', ...bench.addresses]);
  expect(pending().map(({ Attrs }) => Attrs)).toEqual(Array(2).fill({ mtu: 65535, name: 'sleeve' }));
  bench.pass(70);
  expect(pending()).toHaveLength(2);
  expect(bench.report('h3').Router.TerminationCount).toBeGreaterThan(0);
  bench.world.blockUdp('h3', false);
  bench.pass(70);
  expect(bench.established('h3')).toBe(2);
});

it('drops a hung peer and connects again later', () => {
  const bench = primed(3);
  bench.world.hang('h3', true);
  bench.pass(70);
  expect(bench.peers('h1')).toEqual(['h1', 'h2']);
  bench.world.hang('h3', false);
  bench.pass(300);
  expect(bench.established('h3')).toBe(2);
});

it('notices a power failure late', () => {
  const bench = primed(3);
  bench.world.powerOff('h3');
  bench.pass(20);
  expect(bench.established('h1')).toBe(2);
  bench.pass(60);
  expect(bench.info('h1', '10.77.0.13')).toContain('no route to host');
  bench.world.boot('h3');
  bench.launch('h3');
  bench.pass(10);
  expect(bench.peers('h1')).toEqual(ids(3));
  expect(bench.owners('h3')).toEqual(bench.owners('h1'));
});

it.each([
  [
    ['--ipalloc-range', '10.48.0.0/12'],
    'Incompatible IP allocation ranges (received: 10.32.0.0/12, ours: 10.48.0.0/12)',
  ],
  [['--password', 'secret'], 'password specified, but peer requested an unencrypted connection'],
])('refuses a peer with another %s', (args, text) => {
  const bench = primed(2);
  bench.world.addHost('h3', '10.77.0.13');
  bench.launch('h3', [...args, ...bench.addresses]);
  const seen = new Set<string>();
  for (let second = 0; second < 120; second++) {
    bench.pass(1);
    seen.add(bench.info('h3', '10.77.0.11')?.replace(/, retry: .*/, '') ?? '');
  }
  expect([...seen]).toContain(text);
  expect(bench.established('h3')).toBe(0);
});

it('never connects two peers with the same name', () => {
  const bench = new Bench(4);
  bench.world.host('h4').machineId = bench.world.host('h3').machineId;
  bench.up(ids(4));
  bench.pass(60);
  expect(bench.info('h3', '10.77.0.14')).toMatch(
    /^local ".*\(h3\)" and remote ".*\(h4\)" peer names collision, retry: never$/,
  );
  expect(bench.peers('h1')).toHaveLength(3);
});

it('refuses a peer of another cluster', () => {
  const bench = new Bench(4);
  bench.up(['h4'], ['10.77.0.14']);
  bench.prime('h4');
  bench.pass(1);
  bench.world.exit('h4', 0);
  bench.up(ids(3), bench.addresses.slice(0, 3));
  bench.prime('h1');
  bench.pass(5);
  bench.launch('h4');
  bench.pass(60);
  expect(allInfos(bench, 'h4')).toMatch(
    /IP allocation was seeded by different peers \(received: \[.*\], ours: \[.*\(h4\)\]\)/,
  );
  expect(bench.established('h4')).toBe(0);
  expect(bench.ring('h4')).toEqual(['10.32.0.0/1048576 h4 v0']);
});

it.each([
  ['h1', false],
  ['h2', false],
  ['h3', true],
])('after a restart of %s, large packets between h1 and h2 are still lost: %s', (id, areLost) => {
  const bench = primed(3);
  bench.world.loseLargePackets('h1', 'h2', true);
  bench.world.exit(id, 0);
  bench.launch(id);
  bench.pass(5);
  expect(bench.world.losesLargePackets('h1', 'h2')).toBe(areLost);
});
