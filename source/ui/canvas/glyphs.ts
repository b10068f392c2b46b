import { isPlainAscii, width } from '../../base/text/width.ts';
import type { StyledText } from '../../cluster/describe/describe.ts';

export const severityGlyph: Readonly<Record<StyledText['tone'], string>> = {
  critical: '✖',
  warning: '▲',
  info: '·',
  good: '✔',
  plain: '·',
};

const signs = '●◐○✔✖▲·▸…─–’“”◌━┃┏┓┗┛█▉▊▋▌▍▎▏';
const ascii = `#~o+x!.>~--'""c=|====##==--..`;

/** Every character outside ASCII that the screens use, and its ASCII stand-in of the same width. */
export const asciiFor: ReadonlyMap<string, string> = new Map(
  [...signs].map((sign, at) => [sign, ascii.charAt(at)]),
);

const graphemes = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

/** `text` in 7-bit characters and in as many columns as before; what has no stand-in becomes `?`. */
export function toAscii(text: string): string {
  if (isPlainAscii(text)) return text;
  return Array.from(graphemes.segment(text), ({ segment }) =>
    /^[\x20-\x7e]$/.test(segment) ? segment : (asciiFor.get(segment) ?? '?'.repeat(width(segment))),
  ).join('');
}

const eighths = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'];

/** A horizontal bar of `columns` for 0..1. Anything above zero shows at least a sliver. */
export function bar(share: number, columns: number): string {
  const parts = Math.max(share > 0 ? 1 : 0, Math.round(Math.min(1, Math.max(0, share)) * columns * 8));
  return ('█'.repeat(Math.floor(parts / 8)) + (eighths[parts % 8] ?? '')).padEnd(columns);
}
