import fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatDuration, formatPercent, formatTimeout } from '../../../source/base/text/formatting.ts';
import { width } from '../../../source/base/text/width.ts';
import { linkSign } from '../../../source/ui/screens/links.ts';
import { asciiFor, shareBar, toAscii } from '../../../source/ui/text/glyphs.ts';
import {
  createPainter,
  cutLine,
  fitText,
  lineWidth,
  plainText,
  span,
  wrapCommand,
} from '../../../source/ui/text/spans.ts';

it.each([
  [formatDuration(59_999), '59s'],
  [formatDuration(60_000), '1 min'],
  [formatDuration(3_599_999), '59 min'],
  [formatDuration(86_400_000 * 12), '12d'],
  [formatTimeout(60_000), '1 min'],
  [formatTimeout(90_000), '90s'],
  [formatTimeout(2_165_000), '36 min 5s'],
  [formatPercent(0), '0%'],
  [formatPercent(0.0004), '<.1%'],
  [formatPercent(0.2), '20%'],
  [formatPercent(0.9999), '99%'],
  [formatPercent(1), '100%'],
  [shareBar(0.001, 4), '■   '],
  [shareBar(0.53, 4), '■■  '],
  [shareBar(7, 4), '■■■■'],
  [fitText('abcdef', 5), 'abcd…'],
  [fitText('宇宙船', 4), '宇… '],
  [fitText('4/4', 5, 'right'), '  4/4'],
])('%s is written as %s', (text, expected) => expect(text).toBe(expected));

it('has an ASCII stand-in of one column for each sign, and tells links apart', () => {
  for (const [glyph, ascii] of asciiFor) expect([width(glyph), ascii.length]).toEqual([1, 1]);
  const signs = Object.values(linkSign).map(({ text }) => text.trim());
  expect(new Set(signs.map(toAscii)).size).toBe(new Set(signs).size);
});

const printable = fc.string({ unit: 'grapheme' }).map((text) => text.replaceAll(/\p{C}/gu, ''));

it('turns any text into ASCII of the same width', () => {
  fc.assert(
    fc.property(printable, (text) => {
      expect(toAscii(text)).toMatch(/^[\x20-\x7e]*$/);
      expect(toAscii(text).length).toBe(width(text));
    }),
  );
});

it('cuts between and inside pieces, always with a sign, and never too wide', () => {
  const parts = [span('abc'), span('def', 'critical'), span('宇宙')];
  expect([10, 7, 6, 3].map((columns) => plainText(cutLine(parts, columns)))).toEqual([
    'abcdef宇宙',
    'abcdef…',
    'abcde…',
    'ab…',
  ]);
  fc.assert(
    fc.property(fc.array(printable), fc.integer({ min: 1, max: 40 }), (texts, columns) => {
      const line = texts.map((text) => span(text));
      const cut = cutLine(line, columns);
      expect(lineWidth(cut)).toBeLessThanOrEqual(columns);
      if (plainText(cut) !== plainText(line)) expect(plainText(cut)).toContain('…');
    }),
  );
});

it('paints neighbours of one tone as one, and keeps only bold and inverse without colour', () => {
  const parts = [
    span('a', 'good'),
    span('b', 'good'),
    span('c'),
    span('d', 'critical'),
    span('e', 'badge-red'),
  ];
  const paint = (color: boolean) => createPainter({ color, ascii: false })(parts).replaceAll('\u001B', '^');
  expect(paint(true)).toBe('^[32mab^[39mc^[1m^[31md^[39m^[22m^[41m^[97me^[39m^[49m');
  expect(paint(false)).toBe('abc^[1md^[22m^[7me^[27m');
});

it.each([
  ['that fits', 'cp -p a b', ['cp -p a b']],
  ['that is too long', 'cp -p weave.old weave', ['cp -p weave.old \\', 'weave']],
  ['with a blank in quotes', "iptables -I 'my own' 1", ['iptables -I \\', "'my own' 1"]],
])('a command %s can be copied from the screen', (_, command, lines) => {
  expect(wrapCommand(command, 18)).toEqual(lines);
});

it('warns against copying a command that has to break inside a word', () => {
  const command = "firewall-cmd --add-rich-rule='rule family=ipv4 source address=10.32.0.1 accept'";
  expect(wrapCommand(command, 40).at(-1)).toBe('# Widen the terminal to copy this.');
});
