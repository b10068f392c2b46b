import type { Tone } from './palette.ts';
import { blank, cutLine, indented, type Line, lineWidth, type Span, span, wrap } from './spans.ts';

/** A framed box with a title. It holds the one thing on a screen that needs a person. */
export type Box = {
  readonly title: string;
  readonly tone: Tone;
  readonly lines: readonly Line[];
  /** Draws the title inverted, so that it stands out also without colour. */
  readonly alarming?: boolean;
};

/** The terminal width from which there is room for a second column beside the box. */
export const wideColumns = 120;

/** The position at which the second column begins. */
const rightColumnStart = 96;

/** Returns the width of a box, frame included, in a terminal of this width. */
export const boxWidth = (columns: number): number => (columns >= wideColumns ? 92 : Math.max(8, columns - 2));

/** Returns the width of the text inside a box, in a terminal of this width. */
export const boxTextWidth = (columns: number): number => boxWidth(columns) - 4;

/** Returns a line of `columns` with `left` at its start and `right` at its end. `left` is cut if both don't fit. */
export const alignLeftRight = (left: Line, right: string, columns: number): Line => {
  const cut = cutLine(left, Math.max(1, columns - right.length - 1));
  return [...cut, span(' '.repeat(Math.max(1, columns - lineWidth(cut) - right.length))), span(right)];
};

/** Wraps a text to `columns` with a hanging indent: the first line begins with `label`, the others with as many spaces. */
export const wrapWithLabel = (
  label: string | Span,
  text: string,
  columns: number,
  tone?: Tone,
): readonly Line[] => {
  const head = typeof label === 'string' ? span(label, tone) : label;
  const margin = { ...head, text: ' '.repeat(lineWidth([head])) };
  return wrap(text, columns - margin.text.length).map((part, at) => [at ? margin : head, span(part, tone)]);
};

/** Draws a box with its frame, for a terminal of `columns`. Lines that are too long are cut. */
export const drawBox = ({ title, tone, lines, alarming }: Box, columns: number): readonly Line[] => {
  const width = boxWidth(columns);
  const room = boxTextWidth(columns);
  const head = cutLine([span('┏━', tone), span(` ${title} `, alarming ? 'inverse' : tone)], width - 2);
  return [
    [span(' '), ...head, span(`${'━'.repeat(Math.max(0, width - lineWidth(head) - 1))}┓`, tone)],
    ...lines.map((parts): Line => {
      const cut = cutLine(parts, room);
      return [span(' '), span('┃ ', tone), ...cut, span(' '.repeat(room - lineWidth(cut))), span(' ┃', tone)];
    }),
    [span(' '), span(`┗${'━'.repeat(width - 2)}┛`, tone)],
  ];
};

/** Puts two blocks of lines side by side. In a terminal narrower than `wideColumns`, returns only `left`. */
export const sideBySide = (
  left: readonly Line[],
  right: readonly Line[],
  columns: number,
): readonly Line[] =>
  columns < wideColumns
    ? left
    : Array.from({ length: Math.max(left.length, right.length) }, (_, index): Line => {
        const parts = cutLine(left[index] ?? blank, rightColumnStart - 1);
        const other = right[index];
        if (other === undefined || other.length === 0) return parts;
        return [
          ...parts,
          span(' '.repeat(rightColumnStart - lineWidth(parts))),
          ...cutLine(other, columns - rightColumnStart),
        ];
      });

/** Puts two blocks of lines side by side, or `right` below `left` in a narrow terminal. */
export const besideOrBelow: typeof sideBySide = (left, right, columns) =>
  columns < wideColumns ? [...left, blank, ...right.map(indented)] : sideBySide(left, right, columns);
