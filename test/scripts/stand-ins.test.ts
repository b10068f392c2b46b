import { styledCharsFromTokens, tokenize } from '@alcalzone/ansi-tokenize';
import stringWidth from 'string-width';
import { expect, it } from 'vitest';
import Output from '../../node_modules/ink/build/output.js';
import inkSanitize from '../../node_modules/ink/build/sanitize-ansi.js';
import LineOutput from '../../scripts/stand-ins/ink-output.ts';
import sanitize from '../../scripts/stand-ins/ink-sanitize.ts';
import { narrowWidth } from '../../scripts/stand-ins/narrow-width.ts';
import { 'Intl.Segmenter' as LateSegmenter } from '../../scripts/stand-ins/segmenter.ts';
import { isNarrow } from '../../source/base/text/narrow.ts';
import { asciiFor } from '../../source/ui/canvas/glyphs.ts';
import { screens } from '../support/samples.ts';
import { frame } from '../support/scenes.ts';

const narrow = Array.from({ length: 0x1_0000 }, (_, code) => String.fromCharCode(code)).filter(isNarrow);

it('measures as string-width does, or leaves it to that', () => {
  expect(narrow.filter((sign) => stringWidth(sign) !== 1)).toEqual([]);
  expect([...asciiFor.keys()].filter((sign) => !isNarrow(sign))).toEqual([]);
  expect(['\u001B[1m✔ ok\u001B[22m', '東', '✔\uFE0F', 'e\u0301', 'a\nb'].map(narrowWidth)).toEqual([
    4,
    null,
    null,
    null,
    null,
  ]);
});

it.each([narrow.join(''), 'e\u0301 👩‍💻', ''])('finds the graphemes that ICU finds: %#', (text) => {
  const [ours, theirs] = [new LateSegmenter().segment(text), new Intl.Segmenter().segment(text)];
  expect([...ours]).toEqual([...theirs]);
  expect(ours.containing(1)).toEqual(theirs.containing(1));
});

it.each(['\u001B[1m✔ ok\u001B[22m', 'a\u001B[2Jb', 'a\u0007b', 'a\u009B2Jb'])(
  'cleans as Ink does: %j',
  (text) => {
    expect(sanitize(text)).toBe(inkSanitize(text));
  },
);

type Write = readonly [x: number, y: number, text: string];

const cellsBy = (Kind: typeof Output, writes: readonly Write[]): string => {
  const output = new Kind({ width: 80, height: 23 });
  for (const write of writes) output.write(...write, { transformers: [] });
  return styledCharsFromTokens(tokenize(output.get().output))
    .map(({ value, styles }) => value + styles.map(({ code }) => code).sort())
    .join('');
};

it.each(Object.entries(screens))('draws the cells that Ink draws: %s', (_, sample) => {
  const writes = frame(sample(), 80, 24, { color: true }).map((text, y): Write => [0, y, text]);
  expect(cellsBy(LineOutput, writes)).toBe(cellsBy(Output, writes));
});

it.each<[string, Write]>([
  ['overlaps', [0, 0, 'ab']],
  ['is indented', [3, 1, 'ab']],
  ['has two lines', [0, 1, 'a\nb']],
  ['is below the frame', [0, 23, 'ab']],
])('draws as Ink does a text that %s', (_, write) => {
  const writes: Write[] = [[0, 0, 'first'], write];
  expect(cellsBy(LineOutput, writes)).toBe(cellsBy(Output, writes));
});
