import type { ChangeState } from '../session/change/model.ts';
import { blank, cutLine, type Line, line, plainText } from './canvas/spans.ts';
import { header } from './header.ts';
import type { ScreenContext } from './screen-context.ts';
import type { Viewport } from './ui-state.ts';

/** A drawn screen: its lines, and what keys need to know about it. */
export type Drawing = Viewport & {
  readonly lines: readonly Line[];
  /** Whether a part of the question is off the screen. Nothing can be confirmed then. */
  readonly cut: boolean;
  /** The text that `c` copies, and its name for the message; null if there is nothing to copy. */
  readonly subject: { readonly name: string; readonly text: string } | null;
};

/** Joins lines into the plain text that `c` copies. */
export const clipboardText = (lines: readonly Line[]): string =>
  lines.map((parts) => plainText(parts).trimEnd()).join('\n');

/**
 * Returns the line of the notice, if it is still shown. It disappears after 5 s, or as soon as the change has another
 * state, because it could mislead then.
 */
const noticeLines = ({ state: { notice }, model, change }: ScreenContext): readonly Line[] =>
  notice !== null && model.now - notice.at < 5_000 && notice.during === changeStateKey(change)
    ? [line(` ${notice.text} `, 'inverse')]
    : [];

/** Returns a key that differs whenever the change has another step, phase or ending. */
export const changeStateKey = (change: ChangeState | null): string =>
  change === null
    ? ''
    : `${change.run.at} ${change.run.phases[change.run.at]?.phase} ${change.run.ended?.how}`;

/** Returns how many lines a screen has between its header and the notice or key bar. */
export const bodyHeight = (context: ScreenContext): number =>
  Math.max(1, context.height - 2 - noticeLines(context).length);

/** Assembles a whole screen: the header, `body` as far as it fits, the notice, and `last` at the bottom. */
export const fullScreen = (
  context: ScreenContext,
  body: readonly Line[],
  last: Line,
  more: Partial<Drawing> = {},
): Drawing => {
  const room = bodyHeight(context);
  const filler = Array.from({ length: Math.max(0, room - body.length) }, () => blank);
  const lines = [header(context), ...body.slice(0, room), ...filler, ...noticeLines(context), last];
  return {
    lines: lines.slice(-context.height).map((parts) => cutLine(parts, context.columns)),
    cut: false,
    page: 1,
    maxScroll: 0,
    maxLeft: 0,
    ids: [],
    cursor: null,
    subject: null,
    ...more,
  };
};
