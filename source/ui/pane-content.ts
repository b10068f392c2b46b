import type { FrameTone } from './text/palette.ts';
import { blank, type Line, line, lineWidth } from './text/spans.ts';

/**
 * What a pane shows. Its lines are wrapped already: scrolling and confirming need their number before Ink lays out the
 * frame.
 */
export type PaneContent = {
  readonly title: string;
  /**
   * `heavy` is for the one thing on a screen that needs a person; `none` is for a terminal without room for a
   * frame.
   */
  readonly frame: 'heavy' | 'thin' | 'none';
  /** The colour of a heavy frame. */
  readonly tone?: FrameTone;
  /** The width with the frame. */
  readonly width: number;
  readonly lines: readonly Line[];
  /** Text in the bottom of the frame. */
  readonly footer?: Line;
};

/** The lines that a frame takes. */
export const frameHeight = 2;

/** Returns the width of the text in a pane: the frame and its padding take two columns on each side. */
export const textWidth = (paneWidth: number): number => Math.max(1, paneWidth - 4);

/** Returns the width that all panes of a row share, in a terminal of this width. */
export const usableWidth = (columns: number): number => Math.max(8, columns - 2);

export const paneHeight = ({ frame, lines }: PaneContent): number =>
  lines.length + (frame === 'none' ? 0 : frameHeight);

/** The terminal width from which panes stand side by side. */
export const wideColumns = 120;

const maxMainPaneWidth = 92;
const minSidePaneWidth = 42;
const maxSidePaneWidth = 64;

/** Returns the width of the main pane, which has a screen's question or message. A wide terminal adds a side pane. */
export const mainPaneWidth = (columns: number): number =>
  columns < wideColumns
    ? usableWidth(columns)
    : Math.min(maxMainPaneWidth, usableWidth(columns) - minSidePaneWidth);

export const mainTextWidth = (columns: number): number => textWidth(mainPaneWidth(columns));

/** Returns the width of the pane beside the main pane. */
export const sidePaneWidth = (columns: number): number =>
  Math.min(maxSidePaneWidth, usableWidth(columns) - mainPaneWidth(columns));

/** Creates the main pane of a screen, with a heavy frame. */
export const mainPane = (
  columns: number,
  title: string,
  tone: FrameTone,
  lines: readonly Line[],
): PaneContent => ({ title, tone, lines, frame: 'heavy', width: mainPaneWidth(columns) });

export const thinPane = (title: string, width: number, lines: readonly Line[]): PaneContent => ({
  title,
  width,
  lines,
  frame: 'thin',
});

/** The fewest lines in which a pane still gets a frame. */
export const minFramedHeight = 5;

/** Takes the frame off a pane if `room` is too small for it. The title then is its first line. */
export const framedIfRoom = (pane: PaneContent, room: number): PaneContent => {
  if (room >= minFramedHeight || pane.frame === 'none') return pane;
  return { ...pane, frame: 'none', lines: [line(pane.title, 'inverse'), ...pane.lines] };
};

/** Returns the first `count` lines. If there are more, the last of them says how many, and which key shows them. */
export function firstLines(lines: readonly Line[], count: number, key: string): readonly Line[] {
  if (lines.length <= count || count < 2) return lines.slice(0, Math.max(0, count));
  const shown = lines.slice(0, count - 1);
  return [...shown, line(`${lines.length - shown.length} more lines (${key})`, 'dim')];
}

/** Joins groups of lines with a blank line between them. Empty groups are left out. */
export const separated = (...groups: readonly (readonly Line[])[]): readonly Line[] =>
  groups
    .filter((lines) => lines.length > 0)
    .flatMap((lines, index) => (index === 0 ? lines : [blank, ...lines]));

export const fitsTitle = (title: string, paneWidth: number): boolean =>
  lineWidth(line(` ${title} `)) <= textWidth(paneWidth);
