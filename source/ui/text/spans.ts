import wrapAnsi from 'wrap-ansi';
import { isNarrow } from '../../base/text/narrow.ts';
import type { Prose } from '../../base/text/render.ts';
import { truncate, width } from '../../base/text/width.ts';
import { fillLines } from '../../base/text/wrap-message.ts';
import { toAscii } from './glyphs.ts';
import { colorize, type Tone } from './palette.ts';

/** A piece of a line in one tone. Never holds a line break or an escape sequence. */
export type Span = {
  readonly text: string;
  readonly tone: Tone;
  /** Marks the last span of a line as one that stands at the right edge. */
  readonly isRight?: true;
  /** Marks the bar of a chart, which a screen reader doesn't get. */
  readonly isBar?: true;
};

/** One line of the screen, before it is painted. */
export type Line = readonly Span[];

export const span = (text: string, tone: Tone = 'plain'): Span => ({ text, tone });
export const line = (text: string, tone: Tone = 'plain'): Line => [span(text, tone)];
export const blank: Line = [];

/** Adds a text at the right edge of a line. An empty text adds nothing. */
export const withRight = (left: Line, text: string, tone: Tone = 'dim'): Line =>
  text === '' ? left : [...left, { text, tone, isRight: true }];

/** Returns the text of a line without its tones. */
export const plainText = (parts: Line): string =>
  parts.map(({ text, isRight }) => (isRight ? `  ${text}` : text)).join('');

/** Returns the width of a line in terminal columns. */
export const lineWidth = (parts: Line): number => parts.reduce((sum, part) => sum + width(part.text), 0);

/** Fits `text` into exactly `columns`: cuts it with `…`, or fills it with spaces. */
export function fitText(text: string, columns: number, align: 'left' | 'right' = 'left'): string {
  const cut = truncate(text, columns);
  const fill = ' '.repeat(Math.max(0, columns - width(cut)));
  return align === 'left' ? cut + fill : fill + cut;
}

/** Cuts a line to at most `columns`, and ends it with `…` then. Ink can cut, too, but has no ASCII sign for it. */
export function cutLine(parts: Line, columns: number): Line {
  if (lineWidth(parts) <= columns) return parts;
  const kept: Span[] = [];
  const ellipsisWidth = 1;
  let freeColumns = columns - ellipsisWidth;
  for (const part of parts) {
    const size = width(part.text);
    if (size > freeColumns) {
      // The appended `…` makes the text too long in any case, so that `truncate` always ends it with an ellipsis.
      kept.push({ ...part, text: truncate(`${part.text}…`, freeColumns + ellipsisWidth) });
      break;
    }
    kept.push(part);
    freeColumns -= size;
  }
  return kept;
}

/** Splits a warning so that only its signs are yellow: yellow words can't be read on a light background. */
function withYellowSigns(part: Span): Line {
  if (part.tone !== 'warning') return [part];
  // Splitting at a capture group puts the signs at the odd indexes.
  const pieces = part.text.split(/([▲◐?](?= |$)|■+)/);
  return pieces
    .map((text, index) => span(text, index % 2 === 1 ? 'warning' : 'plain'))
    .filter(({ text }) => text !== '');
}

/** Returns a function that turns a line into text with escape codes. Adjacent spans of one tone share their codes. */
export const createPainter =
  ({ color, ascii }: { readonly color: boolean; readonly ascii: boolean }) =>
  (parts: Line): string => {
    const runs: Span[] = [];
    for (const { text, tone } of parts.flatMap(withYellowSigns)) {
      const last = runs.at(-1);
      if (last?.tone === tone) runs[runs.length - 1] = { tone, text: last.text + text };
      else runs.push({ tone, text });
    }
    return runs.map(({ text, tone }) => colorize(ascii ? toAscii(text) : text, tone, color)).join('');
  };

/**
 * Wraps a text between words into lines of at most `columns`. A word that is longer than a line is broken.
 * A command stays whole if it fits on a line, and is otherwise continued as in a shell.
 */
export const wrap = (text: string | Prose, columns: number): readonly string[] => {
  if (typeof text !== 'string') {
    if (!text.commands?.length) return wrap(text.text, columns);
    return fillLines(text, columns).flatMap((filled) =>
      (filled.isCommand ? wrapCommand : wrap)(filled.text.trim(), columns),
    );
  }
  // This is a fast path: in a narrow text, each character takes one column.
  if (isNarrow(text) && text.length <= columns) return [text.trim()];
  return wrapAnsi(text.trim(), Math.max(1, columns), { hard: true }).split('\n');
};

/**
 * Wraps a text between words and keeps all its spaces, for what must be read exactly: a command or a line of
 * a file.
 */
export const exactWrap = (text: string, columns: number): readonly string[] =>
  wrapAnsi(text, Math.max(1, columns), { hard: true, trim: false }).split('\n');

/** Matches a word of a shell command with the blanks around it. A blank in quotes or after a backslash ends no word. */
const SHELL_WORD = /\s*(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|\S)+\s*/g;

/**
 * Wraps a shell command so that it still works when it is copied from the screen: lines break between words, and end
 * with a backslash. A break inside a word would change that word, so a comment warns if one is longer than a line.
 */
export function wrapCommand(text: string, columns: number): readonly string[] {
  if (width(text) <= columns) return [text];
  // One column is kept for the backslash.
  const room = columns - 1;
  const words = text.match(SHELL_WORD) ?? [];
  if (words.some((word) => width(word) > room))
    return [...withBackslashes(exactWrap(text, room)), '# Widen the terminal to copy this.'];

  const lines: string[] = [];
  let current = '';
  for (const word of words) {
    if (width(current + word) > room) {
      lines.push(current);
      current = '';
    }
    current += word;
  }
  return withBackslashes([...lines, current]);
}

const withBackslashes = (lines: readonly string[]): readonly string[] =>
  lines.map((text, index) => (index < lines.length - 1 ? `${text}\\` : text));

/** Wraps a text into lines of one tone. */
export const paragraph = (text: string | Prose, columns: number, tone?: Tone): readonly Line[] =>
  wrap(text, columns).map((part) => line(part, tone));

/** Indents a line by one space. */
export const indented = (parts: Line): Line => [span(' '), ...parts];

/**
 * Wraps a text to `columns` with a hanging indent: the first line begins with `label`, the others with as
 * many spaces.
 */
export const wrapWithLabel = (
  label: string | Span,
  text: string | Prose,
  columns: number,
  tone?: Tone,
): readonly Line[] => {
  const head = typeof label === 'string' ? span(label, tone) : label;
  const margin = span(' '.repeat(lineWidth([head])));
  return wrap(text, columns - margin.text.length).map((part, index) => [
    index === 0 ? head : margin,
    span(part, tone),
  ]);
};
