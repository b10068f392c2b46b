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

const signs = '●◐○✔✖▲·▸…─–’“”◌━┃┏┓┗┛│╭╮╰╯■';
const ascii = `#~o+x!.>~--'""c=|====|++++#`;

/** Maps each character outside ASCII that the screens use to an ASCII replacement of the same width. */
export const asciiFor: ReadonlyMap<string, string> = new Map(
  [...signs].map((sign, at) => [sign, ascii.charAt(at)]),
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
 * Draws a share from 0 to 1 as a horizontal bar in `columns`. Anything above zero gets at least one block. The squares are
 * smaller than a line, so that the bars of neighbouring rows don't merge.
 */
export const shareBar = (share: number, columns: number): string =>
  '■'
    .repeat(Math.max(share > 0 ? 1 : 0, Math.round(Math.min(1, Math.max(0, share)) * columns)))
    .padEnd(columns);
