import type { Tone } from './text/palette.ts';
import { type Line, lineWidth, span } from './text/spans.ts';

// Fits the header into one line. Each of its parts has several wordings, numbered by level. The lock, for example, has
// `UNFINISHED CHANGE` at level 0, and `UNFINISHED` from level 1 on. A narrow terminal raises the levels.

/** A part of the header, such as the health or the lock. */
export type Part = {
  readonly tone: Tone;
  /** Its full text, then ever shorter ones for narrow terminals. An empty text hides the part. */
  readonly texts: readonly [string, ...string[]];
  /** How far it is shortened: the index of the text that is shown, or the last one. The default is 0. */
  readonly level?: number;
  /** Marks the part that shows the quorum. `header.ts` shortens it further to fit in the result of a traffic test. */
  readonly isQuorum?: true;
};

/** The highest level that any part has. */
const lastLevel = 3;

const shownText = ({ texts, level = 0 }: Part): string => texts[Math.min(level, texts.length - 1)] ?? '';

export const atLevel = (part: Part, level: number): Part => ({
  ...part,
  level: Math.max(part.level ?? 0, level),
});

/** Draws the parts that aren't hidden, with gaps between them. */
export function drawParts(parts: readonly Part[]): Line {
  const visible = parts.filter((part) => shownText(part) !== '');
  return visible.flatMap((part, index) => [
    span(index === 0 ? ' ' : '   '),
    span(shownText(part), part.tone),
  ]);
}

/** Whether the parts fit into `room` columns. */
export const partsFit = (parts: readonly Part[], room: number): boolean =>
  lineWidth(drawParts(parts)) <= room;

/** Shortens the parts level by level, from right to left, until they fit. Those before `fromIndex` stay as they are. */
export function shortenToFit(
  parts: readonly Part[],
  room: number,
  { fromIndex = 0, maxLevel = lastLevel } = {},
): readonly Part[] {
  let shortened = parts;
  for (let level = 1; level <= maxLevel; level += 1) {
    for (let next = parts.length - 1; next >= fromIndex; next -= 1) {
      if (partsFit(shortened, room)) return shortened;
      shortened = shortened.map((part, index) => (index === next ? atLevel(part, level) : part));
    }
  }
  return shortened;
}
