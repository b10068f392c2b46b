import { expect, it } from 'vitest';
import { lowest, type Sample, verdictOf } from '../../bench/soak/verdict.ts';

const steady: Sample = {
  heap: 40e6,
  rss: 200e6,
  code: 5e6,
  peak: 300e6,
  channels: 100,
  sockets: 105,
  timers: 300,
  listeners: 3000,
};

it.each([
  ['heap', [100, 103, 104.9], true],
  ['heap', [100, 103, 105], false],
  ['heap', [100, 120, 90], true],
  ['rss', [100, 100, 106], false],
  ['channels', [100, 100, 101], false],
  ['channels', [0, 0, 0], false],
  ['sockets', [100, 100, 100, 100, 100, 101, 101], false],
  ['timers', [300, 304, 302, 301, 303, 300, 302], true],
  ['listeners', [3000, 3001, 3002, 3003], false],
  ['listeners', [3000, Number.NaN], false],
])('judges %s of %j: passes is %s', (measure, values, isFlat) => {
  const verdict = verdictOf(values.map((value) => ({ ...steady, [measure]: value })));
  expect(verdict.filter(({ passes }) => !passes).map(({ name }) => name)).toEqual(isFlat ? [] : [measure]);
});

it('gives no verdict on one minute', () => {
  expect(() => verdictOf([steady])).toThrow('two minutes');
});

it('takes the lowest of each measure', () => {
  expect(
    lowest([
      { ...steady, heap: 41e6 },
      { ...steady, timers: 310 },
    ]),
  ).toEqual(steady);
});
