import { describe, expect, it } from 'vitest';
import { Bench, ids, primed } from '../../../support/demo/build.ts';

describe('the quorum', () => {
  // Measured: length of PEERS, quorum with and without the own address in it.
  it.each([
    [1, 1, 2],
    [2, 2, 2],
    [3, 2, 3],
    [4, 3, 3],
    [5, 3, 4],
    [6, 4, 4],
    [7, 4, 5],
  ])('of %i entries is %i with the own address and %i without', (length, inside, outside) => {
    for (const own of [true, false]) {
      const quorum = own ? inside : outside;
      const bench = new Bench(8);
      bench.launch('h1', bench.addresses.slice(own ? 0 : 1, own ? length : length + 1));
      bench.pass(2);
      bench.prime('h1');
      bench.pass(1);
      expect(bench.phase('h1')).toBe(quorum === 1 ? 'ready' : `known 1, quorum ${quorum}`);
    }
  });

  it('counts the own address until weave recognizes it', () => {
    const bench = new Bench(5);
    bench.launch('h1');
    bench.prime('h1');
    bench.pass(2);
    expect(bench.phase('h1')).toBe('known 1, quorum 4');
  });
});

describe('an election', () => {
  it('shows only on the primed peer, and ends once there is a quorum', () => {
    const bench = new Bench(5);
    bench.up(['h1', 'h2']);
    bench.prime('h1');
    bench.pass(30);
    expect(['h1', 'h2'].map((id) => bench.phase(id))).toEqual(['known 2, quorum 3', 'idle']);
    bench.launch('h3');
    bench.pass(2);
    for (const id of ids(3)) expect(bench.owners(id)).toEqual(['h1', 'h2', 'h3']);
  });

  it('gives the range to four of five peers, and the same ring to all', () => {
    const bench = primed(5);
    expect(bench.report('h1').IPAM.Entries?.map(({ Size }) => Size)).toEqual(Array(4).fill(262144));
    for (const id of ids(5)) expect(bench.ring(id)).toEqual(bench.ring('h1'));
  });

  it('counts a restarted peer twice', () => {
    const bench = new Bench(5);
    bench.up(['h1', 'h2']);
    bench.prime('h1');
    bench.pass(1);
    bench.world.exit('h2', 0);
    bench.pass(5);
    bench.launch('h2');
    bench.pass(5);
    expect(bench.phase('h1')).toBe('known 3, quorum 3');
  });

  it('is not needed for a new peer', () => {
    const bench = new Bench(6);
    bench.up(ids(5), bench.addresses.slice(0, 5));
    bench.prime('h1');
    bench.pass(2);
    bench.launch('h6');
    bench.pass(1);
    expect(bench.phase('h6')).toBe('ready');
    expect(bench.owners('h6')).not.toContain('h6');
    expect(bench.report('h1').Router.Targets).not.toContain('10.77.0.16');
    expect(bench.peers('h1')).toContain('h6');
  });
});
