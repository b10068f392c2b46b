import { isPlainAscii, width } from '../../base/text/width.ts';
import type { StyledText } from '../../cluster/describe/peer-status.ts';

/** The one-character symbol for each severity. */
export const severityGlyph: Readonly<Record<StyledText['tone'], string>> = {
  critical: '✖',
  warning: '▲',
  info: '·',
  good: '✔',
  plain: '·',
};

/** Maps each character outside ASCII that the screens use to an ASCII replacement of the same width. */
export const asciiFor: ReadonlyMap<string, string> = new Map(
  Object.entries({
    '●': '#',
    '◐': '~',
    '○': 'o',
    '✔': '+',
    '✖': 'x',
    '▲': '!',
    '·': '.',
    '•': '*',
    '▸': '>',
    '…': '~',
    '─': '-',
    '–': '-',
    '’': "'",
    '“': '"',
    '”': '"',
    '◌': 'c',
    '━': '=',
    '┃': '|',
    '┏': '=',
    '┓': '=',
    '┗': '=',
    '┛': '=',
    '│': '|',
    '╭': '+',
    '╮': '+',
    '╰': '+',
    '╯': '+',
    '■': '#',
  }),
);

const graphemes = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

/** Converts a text to 7-bit characters of the same width. A character without a stand-in becomes `?`. */
export function toAscii(text: string): string {
  if (isPlainAscii(text)) return text;
  return Array.from(graphemes.segment(text), ({ segment }) =>
    /^[\x20-\x7e]$/.test(segment) ? segment : (asciiFor.get(segment) ?? '?'.repeat(width(segment))),
  ).join('');
}

/**
 * Draws a share from 0 to 1 as a horizontal bar in `columns`. Anything above zero gets at least one block.
 * The squares are smaller than a line, so that the bars of neighbouring rows don't merge.
 */
export function shareBar(share: number, columns: number): string {
  const blocks = share > 0 ? Math.max(1, Math.round(Math.min(1, share) * columns)) : 0;
  return '■'.repeat(blocks).padEnd(columns);
}
