import wrapAnsi from 'wrap-ansi';
import { truncate, width } from '../../base/text/width.ts';
import { toAscii } from './glyphs.ts';
import { type Tone, tint } from './palette.ts';

/** A piece of a line in one tone. Never holds a line break or an escape sequence. */
export type Span = { readonly text: string; readonly tone: Tone };

/** One line of the screen, before it is painted. */
export type Line = readonly Span[];

export const span = (text: string, tone: Tone = 'plain'): Span => ({ text, tone });
export const line = (text: string, tone: Tone = 'plain'): Line => [span(text, tone)];
export const blank: Line = [];

export const plainText = (parts: Line): string => parts.map((part) => part.text).join('');

export const lineWidth = (parts: Line): number => parts.reduce((sum, part) => sum + width(part.text), 0);

/** `text` in exactly `columns`: cut with `…`, or filled with spaces on the side that `align` leaves. */
export function cell(text: string, columns: number, align: 'left' | 'right' = 'left'): string {
  const cut = width(text) > columns ? truncate(text, columns) : text;
  const fill = ' '.repeat(Math.max(0, columns - width(cut)));
  return align === 'left' ? cut + fill : fill + cut;
}

/** The line in at most `columns`; a cut ends with `…`. */
export function cutLine(parts: Line, columns: number): Line {
  if (lineWidth(parts) <= columns) return parts;
  const kept: Span[] = [];
  let left = columns - 1;
  for (const part of parts) {
    const size = width(part.text);
    if (size > left) {
      kept.push({ ...part, text: truncate(`${part.text}…`, left + 1) });
      break;
    }
    kept.push(part);
    left -= size;
  }
  return kept;
}

/** Turns a line into text for the terminal. Neighbours of one tone share their codes. */
export const painter =
  ({ color, ascii }: { readonly color: boolean; readonly ascii: boolean }) =>
  (parts: Line): string => {
    const runs: Span[] = [];
    for (const { text, tone } of parts) {
      const last = runs.at(-1);
      if (last?.tone === tone) runs[runs.length - 1] = { tone, text: last.text + text };
      else runs.push({ tone, text });
    }
    return runs.map(({ text, tone }) => tint(ascii ? toAscii(text) : text, tone, color)).join('');
  };

/** Text in lines of at most `columns`, broken between words; a word longer than a line is broken where it must. */
export const wrap = (text: string, columns: number): readonly string[] =>
  wrapAnsi(text.trim(), Math.max(1, columns), { hard: true }).split('\n');

/** The same with all its spaces, for what must be read exactly: a command, or a line of a file. */
export const exactWrap = (text: string, columns: number): readonly string[] =>
  wrapAnsi(text, Math.max(1, columns), { hard: true, trim: false }).split('\n');

/** Text in lines of exactly `columns` but the last, spaces and all: for log lines, whose spaces mean something. */
export const hardWrap = (text: string, columns: number): readonly string[] =>
  wrapAnsi(text, Math.max(1, columns), { hard: true, wordWrap: false, trim: false }).split('\n');

export const paragraph = (text: string, columns: number, tone?: Tone): readonly Line[] =>
  wrap(text, columns).map((part) => line(part, tone));

export const indented = (parts: Line): Line => [span(' '), ...parts];
