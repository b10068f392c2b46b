import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { failureTitle, groupFailures } from '../../../source/cluster/traffic/failures.ts';
import { choosePairs } from '../../../source/cluster/traffic/sample.ts';
import { type TrafficTest, trafficVerdict } from '../../../source/cluster/traffic/traffic-test.ts';
import { failing, trafficTestOf } from '../../support/cluster/containers.ts';
import { textOf } from '../../support/plans/messages.ts';

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
const five = ['h1', 'h2', 'h3', 'h4', 'h5'];

describe('the pairs of a test', () => {
  it.each([
    ['one host', 1, {}, 0],
    ['30 hosts', 30, {}, 870],
    ['100 hosts', 100, {}, 800],
    ['100 hosts, all pairs', 100, { allPairs: true }, 9900],
    ['5 hosts, only one of them', 5, { only: 2 }, 8],
    ['100 hosts, only one of them', 100, { only: 2 }, 16],
  ])('are counted for %s', (_, count, choice, expected) => {
    expect(choosePairs(numbers(count), choice, () => 0.5)).toHaveLength(expected);
  });

  it('have every host of a sample as the source and the target of eight others', () => {
    const property = fc.property(
      fc.integer({ min: 31, max: 200 }),
      fc.infiniteStream(fc.nat()),
      (count, dice) => {
        const pairs = choosePairs(numbers(count), {}, () => dice.next().value);
        expect(new Set(pairs.filter(([from, to]) => from !== to).map(String)).size).toBe(count * 8);
        for (const end of [0, 1])
          expect(
            new Set([...Map.groupBy(pairs, (pair) => pair[end]).values()].map(({ length }) => length)),
          ).toEqual(new Set([8]));
      },
    );
    fc.assert(property, { numRuns: 30 });
  });
});

it.each<[string, TrafficTest, string]>([
  ['all works', trafficTestOf(five), 'ok'],
  ['weave runs without DNS', trafficTestOf(five, undefined, { h1: { dns: 'off' } }), 'ok'],
  ['a pair fails', trafficTestOf(five, failing('no-large', 'h4', 'h5')), 'failed'],
  ['one container is cut off', trafficTestOf(five, undefined, { h1: { faults: ['containers'] } }), 'failed'],
  ['a lookup fails', trafficTestOf(five, undefined, { h1: { dns: 'silent' } }), 'failed'],
  [
    'an end did not come up',
    trafficTestOf(five, failing('unknown', 'h2'), { h2: { notTested: 'no root' } }),
    'unknown',
  ],
  [
    'an end did not come up for lack of a bridge',
    trafficTestOf(five, failing('unknown', 'h2'), { h2: { notTested: 'no bridge', faults: ['bridge'] } }),
    'failed',
  ],
  ['no host was tested', trafficTestOf([]), 'unknown'],
])('gives the verdict where %s', (_, test, expected) => {
  expect(trafficVerdict(test)).toBe(expected);
});

it.each<[string, TrafficTest, string[]]>([
  ['one host', trafficTestOf(five, failing('none', 'h2')), ["Containers on h2 can't reach other hosts"]],
  [
    'one direction',
    trafficTestOf(five, (from, to) => from === 'h4' && to === 'h5' && 'no-large'),
    ['Large packets are lost between h4 and h5'],
  ],
  ['the only two hosts', trafficTestOf(['h1', 'h2'], () => 'none'), ["Containers on h1 can't reach h2"]],
  [
    'a partition',
    trafficTestOf(five, (from, to) => from < 'h4' !== to < 'h4' && 'none'),
    ["Containers on h4 h5 can't reach h1 h2 h3"],
  ],
  [
    'two causes',
    trafficTestOf(
      five,
      (from, to) => failing('no-tcp', 'h1')(from, to) || failing('lossy', 'h2', 'h3')(from, to),
    ),
    ['TCP is blocked between h1 and other hosts', 'Packets are lost between h2 and h3'],
  ],
  [
    'one host, while another was not tested',
    trafficTestOf(five, (from, to) => failing('unknown', 'h5')(from, to) || failing('none', 'h2')(from, to)),
    ["Containers on h2 can't reach other hosts"],
  ],
  [
    'a host with a fault of its own',
    trafficTestOf(five, failing('none', 'h2'), { h2: { faults: ['firewall'] } }),
    [],
  ],
  [
    'a host whose MTU explains no silence',
    trafficTestOf(five, failing('none', 'h2'), { h2: { faults: ['mtu'] } }),
    ["Containers on h2 can't reach other hosts"],
  ],
])('names the cause of failures of %s', (_, test, expected) => {
  expect(groupFailures(test).map(failureTitle).map(textOf)).toEqual(expected);
});
