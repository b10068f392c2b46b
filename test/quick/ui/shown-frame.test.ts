import { expect, it } from 'vitest';
import { nothingToAnswer, ShownFrame } from '../../../source/ui/shown-frame.ts';

/** Whether the last of these keys came too soon: step 1 is on the terminal from the beginning, step 2 from `shown` on. */
const tooSoon = (shown: number, keys: readonly number[]): boolean => {
  let now = 0;
  const terminal = new ShownFrame(() => now, 500);
  const frames = [0, shown].map((at, index) => ({
    at,
    frame: { ...nothingToAnswer, questionKey: String(index + 1) },
  }));
  const events = [...frames, ...keys.map((at) => ({ at, frame: null }))].sort((a, b) => a.at - b.at);
  for (const { at, frame } of events) {
    now = at;
    if (frame === null) terminal.keyed();
    else {
      terminal.drawn(frame);
      terminal.written();
      // The same question drawn again is still the same question.
      terminal.written();
    }
  }
  return terminal.tooSoon;
};

it.each([
  ['after half a second of reading', 2_000, [1_000, 2_500], false],
  ['typed ahead', 2_000, [1_000, 2_499], true],
  ['held down, repeated for the first time', 2_000, [1_990, 2_650], true],
  ['held down', 2_000, [1_000, 1_660, 1_700, 3_000, 3_040], true],
  ['behind any other key', 2_000, [3_000, 3_700], true],
  ['after a pause', 2_000, [3_000, 3_750], false],
] as const)('a key %s: too soon to confirm?', (_, shown, keys, expected) =>
  expect(tooSoon(shown, keys)).toBe(expected),
);
