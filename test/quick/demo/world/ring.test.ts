import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runningWeaver } from '../../../../source/demo/world/host.ts';
import { allocate, handOverAddresses, takeOverAddresses } from '../../../../source/demo/world/ipam.ts';
import {
  donate,
  emptyRing,
  mergeRings,
  parseRange,
  type Ring,
  seedRing,
  tokensWithSize,
  transfer,
} from '../../../../source/demo/world/ring.ts';
import { formatIpv4 } from '../../../../source/host/address.ts';
import { Bench, ids } from '../../../support/demo/build.ts';

const range = parseRange('10.32.0.0/12');
const seed = (name: string) => ({ name, nickname: name });
const total = (ring: Ring) => tokensWithSize(ring).reduce((sum, { size }) => sum + size, 0);
const text = (ring: Ring) =>
  tokensWithSize(ring).map(
    ({ start, size, owner, version }) => `${formatIpv4(start)}/${size} ${owner} v${version}`,
  );

describe('a ring', () => {
  it('is halved again and again among its seeds, sorted by name', () => {
    expect(text(seedRing(range, ['c', 'a', 'b'].map(seed)))).toEqual([
      '10.32.0.0/524288 a v0',
      '10.40.0.0/262144 b v0',
      '10.44.0.0/262144 c v0',
    ]);
  });

  it('gives away the upper half of the largest share', () => {
    const ring = donate(seedRing(range, ['a', 'b'].map(seed)), 'b', seed('c')) as Ring;
    expect(text(ring)).toEqual(['10.32.0.0/524288 a v0', '10.40.0.0/262144 b v1', '10.44.0.0/262144 c v0']);
    expect(ring.nicknames.get('c')).toBe('c');
    expect(donate(ring, 'nobody', seed('d'))).toBeNull();
  });

  const base = seedRing(range, ['a', 'b'].map(seed));
  const taken = transfer(base, 'b', seed('a'));

  it.each([
    ['an empty ring changes nothing', mergeRings(base, emptyRing(range), 'a'), { ring: base }],
    ['an empty ring takes all', mergeRings(emptyRing(range), base, 'c'), { ring: base }],
    ['a higher version wins', mergeRings(base, taken, 'c'), { ring: taken }],
    ['a lower version changes nothing', mergeRings(taken, base, 'c'), { ring: taken }],
    [
      'only the owner changes its addresses',
      mergeRings(base, taken, 'b'),
      { conflict: 'Received update for IP range I own at 10.40.0.0 v0: incoming message says owner a v100' },
    ],
    [
      'one version can’t have two owners',
      mergeRings(taken, transfer(base, 'b', seed('c')), 'd'),
      { conflict: 'Inconsistent entries for 10.40.0.0: owned by a but incoming message says c' },
    ],
    [
      'the seeds must be equal',
      mergeRings(base, seedRing(range, [seed('z')]), 'a'),
      { conflict: 'IP allocation was seeded by different peers (received: [z(z)], ours: [a(a) b(b)])' },
    ],
  ])('%s', (_rule, got, expected) => expect(got).toMatchObject(expected));

  it('always covers the whole range, whatever happens to the peers', () => {
    const event = fc.record({
      what: fc.constantFrom('allocate', 'kill', 'start', 'rmpeer', 'reset', 'cut', 'heal', 'off'),
      on: fc.integer({ min: 1, max: 4 }),
      to: fc.integer({ min: 1, max: 4 }),
      seconds: fc.integer({ min: 0, max: 90 }),
    });
    fc.assert(
      fc.property(fc.integer(), fc.array(event, { maxLength: 25 }), (seed, events) => {
        const bench = new Bench(4, seed);
        const { world } = bench;
        bench.up(ids(4));
        bench.prime('h1');
        bench.pass(3);
        for (const { what, on, to, seconds } of events) {
          const id = `h${on}`;
          const host = world.host(id);
          const weaver = runningWeaver(host);
          if (what === 'cut') world.cut([id], ids(4));
          else if (what === 'heal') world.heal();
          else if (what === 'off') host.up ? world.powerOff(id) : world.boot(id);
          else if (weaver === null) {
            if (what === 'start' && host.up) bench.launch(id);
          } else if (what === 'kill') world.exit(id, 137);
          else if (what === 'allocate') allocate(world, weaver);
          else if (what === 'rmpeer') takeOverAddresses(world, weaver, `h${to}`);
          else if (what === 'reset') {
            handOverAddresses(world, weaver);
            world.wipe(id);
          }
          bench.pass(seconds);
          for (const one of world.weavers())
            if (one.ring.tokens.length > 0) expect(total(one.ring)).toBe(range.size);
        }
      }),
      { numRuns: 60 },
    );
  });
});
