import { expect, it } from 'vitest';
import { lowest, type Sample, verdictOf } from '../../../bench/soak/verdict.ts';

const steady: Sample = {
  heap: 40e6,
  rss: 200e6,
  code: 5e6,
  channels: 100,
  sockets: 105,
  timers: 300,
  listeners: 3000,
};

const MB = 1e6;

it.each<[string, Partial<Record<keyof Sample, number[]>>, string[]]>([
  ['a heap that grows only in the warm-up', { heap: [30, 35, 40, 40, 40, 40].map((mb) => mb * MB) }, []],
  ['a heap that grows by 403 MB a week', { heap: [40, 40, 40.04].map((mb) => mb * MB) }, []],
  ['a heap that grows by 605 MB a week', { heap: [40, 40, 40.06].map((mb) => mb * MB) }, ['heap']],
  ['one high heap at the end', { heap: [40, 40, 40, 40, 40, 40, 45].map((mb) => mb * MB) }, []],
  ['more compiled code', { heap: [40 * MB, 41 * MB, 42 * MB], code: [5 * MB, 6 * MB, 7 * MB] }, []],
  ['5 % more RSS', { rss: [100, 100, 106] }, ['rss']],
  ['one more channel', { channels: [100, 100, 101] }, ['channels']],
  ['a probe that sees no channel', { channels: [0, 0, 0] }, ['channels']],
  ['a socket that stays', { sockets: [100, 100, 100, 100, 100, 101, 101] }, ['sockets']],
  ['timers that come back', { timers: [300, 304, 302, 301, 303, 300, 305] }, []],
  ['ever more listeners', { listeners: [3000, 3001, 3002, 3003] }, ['listeners']],
  ['a sample without a number', { listeners: [3000, 3000, Number.NaN] }, ['listeners']],
])('judges %s', (_, series, failing) => {
  const samples = (Object.values(series)[0] ?? []).map((__, round) => ({
    ...steady,
    ...Object.fromEntries(Object.entries(series).map(([name, values]) => [name, values[round]])),
  }));
  expect(verdictOf(samples).flatMap(({ name, passes }) => (passes ? [] : name))).toEqual(failing);
});

it('gives no verdict on two rounds', () => {
  expect(() => verdictOf([steady, steady])).toThrow('3 rounds');
});

it('takes the lowest of each measure', () => {
  expect(
    lowest([
      { ...steady, heap: 41e6 },
      { ...steady, timers: 310 },
    ]),
  ).toEqual(steady);
});
