import type { Tone } from './palette.ts';
import { blank, cutLine, indented, type Line, lineWidth, type Span, span, wrap } from './spans.ts';

/** The one thing on a screen that needs a person. */
export type Box = {
  readonly title: string;
  readonly tone: Tone;
  readonly lines: readonly Line[];
  /** Its title stands out, also without colour. */
  readonly alarming?: boolean;
};

/** From this width on there is room for a second column beside the box. */
export const wideColumns = 120;

/** Where the second column begins. */
const rightAt = 96;

/** The width of a box, frame included. */
export const boxWidth = (columns: number): number => (columns >= wideColumns ? 92 : Math.max(8, columns - 2));

/** How much text fits into one of its lines. */
export const boxRoom = (columns: number): number => boxWidth(columns) - 4;

/** `left`, and `right` at the end of `columns`. */
export const spread = (left: Line, right: string, columns: number): Line => {
  const cut = cutLine(left, Math.max(1, columns - right.length - 1));
  return [...cut, span(' '.repeat(Math.max(1, columns - lineWidth(cut) - right.length))), span(right)];
};

/** A text beside a label, a sign or a margin, in `columns` altogether. */
export const labelled = (
  label: string | Span,
  text: string,
  columns: number,
  tone?: Tone,
): readonly Line[] => {
  const head = typeof label === 'string' ? span(label, tone) : label;
  const margin = { ...head, text: ' '.repeat(lineWidth([head])) };
  return wrap(text, columns - margin.text.length).map((part, at) => [at ? margin : head, span(part, tone)]);
};

export const drawBox = ({ title, tone, lines, alarming }: Box, columns: number): readonly Line[] => {
  const width = boxWidth(columns);
  const room = boxRoom(columns);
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

/** Two blocks side by side. `right` is left out where there is no room for it. */
export const sideBySide = (
  left: readonly Line[],
  right: readonly Line[],
  columns: number,
): readonly Line[] =>
  columns < wideColumns
    ? left
    : Array.from({ length: Math.max(left.length, right.length) }, (_, index): Line => {
        const parts = cutLine(left[index] ?? blank, rightAt - 1);
        const other = right[index];
        if (other === undefined || other.length === 0) return parts;
        return [...parts, span(' '.repeat(rightAt - lineWidth(parts))), ...cutLine(other, columns - rightAt)];
      });

export const besideOrBelow: typeof sideBySide = (left, right, columns) =>
  columns < wideColumns ? [...left, blank, ...right.map(indented)] : sideBySide(left, right, columns);
