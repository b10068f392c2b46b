import { plural } from '../../base/text/formatting.ts';
import type { FocusBody } from '../body.ts';
import {
  framedIfRoom,
  frameHeight,
  mainPaneWidth,
  type PaneContent,
  paneHeight,
  sidePaneWidth,
  textWidth,
  thinPane,
  wideColumns,
} from '../pane-content.ts';
import { blank, indented, type Line, line } from '../text/spans.ts';

// The layout of the screens that are about one thing, such as a change or the lock: one framed pane, with plain lines
// below it or a second pane beside it. `room` is the number of terminal lines that they may take.

/** A pane and the lines below it, as far as they are scrolled onto the screen. */
export type ScrolledPane = {
  readonly body: FocusBody;
  /** How many lines scroll at once. */
  readonly page: number;
  readonly maxScroll: number;
  /** Whether the end of the pane is still below the screen. */
  readonly isUnread: boolean;
};

/** With at least this many lines free below it, a pane stays in place while those lines scroll. */
const minRoomBelow = 6;

/** Creates the body of a screen that centres on one pane, such as a question, with plain lines below it. */
const focusBody = (pane: PaneContent | null, below: readonly Line[]): FocusBody => ({
  kind: 'focus',
  above: null,
  pane,
  below,
});

/** Draws a screen that has nothing to show but one sentence. */
export const placeholderBody = (text: string): FocusBody => focusBody(null, [blank, line(text)]);

const moreLinesHint = (count: number): Line => line(` ${plural(count, 'more line')} (Space) `, 'inverse');

/**
 * Fits a pane and the lines below it into `room` lines. Where there is room, the pane stays and the rest scrolls;
 * otherwise all scrolls together. Until the end of the pane is reached, its footer shows `unreadHint`.
 */
export function scrollPane(
  fullPane: PaneContent,
  below: readonly Line[],
  room: number,
  wantedScroll: number,
  unreadHint: string,
): ScrolledPane {
  const pane = framedIfRoom(fullPane, room);
  const roomBelow = room - paneHeight(pane);
  const roomInPane = room - (pane.frame === 'none' ? 0 : frameHeight);
  const isPaneFixed = roomBelow >= Math.min(minRoomBelow, below.length);
  const page = isPaneFixed ? roomBelow : roomInPane;

  // What scrolls is the pane's lines, unless it is fixed, followed by the lines below.
  const scrollingPaneLines = isPaneFixed ? 0 : pane.lines.length;
  const maxScroll = Math.max(0, scrollingPaneLines + below.length - page);
  const start = Math.min(wantedScroll, maxScroll);
  const end = start + page;
  let shownPane = isPaneFixed ? pane : { ...pane, lines: pane.lines.slice(start, end) };
  let shownBelow = below.slice(
    Math.max(0, start - scrollingPaneLines),
    Math.max(0, end - scrollingPaneLines),
  );

  const isUnread = end < scrollingPaneLines;
  const hiddenLines = maxScroll - start;
  if (isUnread) {
    shownPane = { ...shownPane, footer: line(` ${unreadHint} (Space) `, 'inverse') };
  } else if (hiddenLines > 0 && shownBelow.length < 2) {
    // No line below the pane can be spared for the hint, so it goes into the pane's frame.
    shownPane = { ...shownPane, footer: moreLinesHint(hiddenLines) };
  } else if (hiddenLines > 0) {
    // The hint replaces the last line, and so hides one more.
    shownBelow = shownBelow.with(-1, moreLinesHint(hiddenLines + 1));
  }

  const body = focusBody(shownPane.lines.length === 0 ? null : shownPane, shownBelow);
  return { body, page: Math.max(1, page), maxScroll, isUnread };
}

/**
 * Fits a pane that ends with a question of `questionLength` lines into `room` lines. What doesn't fit goes off the top.
 * `cut` is true if the question itself doesn't fit with its frame.
 */
export function showQuestion(
  fullPane: PaneContent,
  questionLength: number,
  room: number,
  below: readonly Line[] = [],
): { readonly body: FocusBody; readonly cut: boolean } {
  const pane = framedIfRoom(fullPane, room);
  const roomInPane = room - (pane.frame === 'none' ? 0 : frameHeight);
  const lines = pane.lines.slice(Math.max(0, pane.lines.length - roomInPane));
  return {
    body: focusBody({ ...pane, lines }, below.slice(0, roomInPane - lines.length)),
    cut: questionLength + frameHeight > room,
  };
}

/**
 * Places the details of a pane: in a pane beside it if the terminal is wide and they fit into `room` lines,
 * otherwise below it. `draw` returns their lines for a width.
 */
export function detailsOf(
  title: string,
  columns: number,
  room: number,
  draw: (width: number) => readonly Line[],
): Pick<FocusBody, 'below' | 'aside'> {
  const width = sidePaneWidth(columns);
  const beside = columns >= wideColumns ? thinPane(title, width, draw(textWidth(width))) : null;
  if (beside !== null && beside.lines.length > 0 && paneHeight(beside) <= room)
    return { below: [], aside: [beside] };
  const lines = draw(mainPaneWidth(columns) - 1);
  if (lines.length === 0) return { below: [] };
  return { below: [blank, indented(line(title, 'strong')), ...lines.map(indented)] };
}
