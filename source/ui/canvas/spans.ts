import wrapAnsi from 'wrap-ansi';
import { truncate, width } from '../../base/text/width.ts';
import { toAscii } from './glyphs.ts';
import { colorize, type Tone } from './palette.ts';

/** A piece of a line in one tone. Never holds a line break or an escape sequence. */
export type Span = { readonly text: string; readonly tone: Tone };

/** One line of the screen, before it is painted. */
export type Line = readonly Span[];

/** Creates a span of text in one tone. */
export const span = (text: string, tone: Tone = 'plain'): Span => ({ text, tone });
/** Creates a line that consists of a single span. */
export const line = (text: string, tone: Tone = 'plain'): Line => [span(text, tone)];
/** An empty line. */
export const blank: Line = [];

/** Returns the text of a line without its tones. */
export const plainText = (parts: Line): string => parts.map((part) => part.text).join('');

/** Returns the width of a line in terminal columns. */
export const lineWidth = (parts: Line): number => parts.reduce((sum, part) => sum + width(part.text), 0);

/** Fits `text` into exactly `columns`: cuts it with `…`, or fills it with spaces. */
export function fitText(text: string, columns: number, align: 'left' | 'right' = 'left'): string {
  const cut = width(text) > columns ? truncate(text, columns) : text;
  const fill = ' '.repeat(Math.max(0, columns - width(cut)));
  return align === 'left' ? cut + fill : fill + cut;
}

/** Cuts a line to at most `columns`. A line that was cut ends with `…`. */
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

/** Returns a function that turns a line into text with escape codes. Adjacent spans of one tone share their codes. */
export const createPainter =
  ({ color, ascii }: { readonly color: boolean; readonly ascii: boolean }) =>
  (parts: Line): string => {
    const runs: Span[] = [];
    for (const { text, tone } of parts) {
      const last = runs.at(-1);
      if (last?.tone === tone) runs[runs.length - 1] = { tone, text: last.text + text };
      else runs.push({ tone, text });
    }
    return runs.map(({ text, tone }) => colorize(ascii ? toAscii(text) : text, tone, color)).join('');
  };

/** Wraps a text between words into lines of at most `columns`. A word that is longer than a line is broken. */
export const wrap = (text: string, columns: number): readonly string[] =>
  wrapAnsi(text.trim(), Math.max(1, columns), { hard: true }).split('\n');

/** Wraps a text between words and keeps all its spaces, for what must be read exactly: a command or a line of a file. */
export const exactWrap = (text: string, columns: number): readonly string[] =>
  wrapAnsi(text, Math.max(1, columns), { hard: true, trim: false }).split('\n');

/** Breaks a text after every `columns` characters and keeps all its spaces, for log lines. */
export const hardWrap = (text: string, columns: number): readonly string[] =>
  wrapAnsi(text, Math.max(1, columns), { hard: true, wordWrap: false, trim: false }).split('\n');

/** Wraps a text into lines of one tone. */
export const paragraph = (text: string, columns: number, tone?: Tone): readonly Line[] =>
  wrap(text, columns).map((part) => line(part, tone));

/** Indents a line by one space. */
export const indented = (parts: Line): Line => [span(' '), ...parts];
