import type { ChangeState } from '../session/change/model.ts';
import type { Body, KeyHint } from './body.ts';
import type { ScreenContext } from './screen-context.ts';
import { type Line, plainText } from './text/spans.ts';
import type { Viewport } from './ui-state.ts';

/** What a screen says, and what keys need to know about it. */
export type Drawing = Viewport & {
  readonly body: Body;
  /** The keys for the key bar. */
  readonly keys: readonly KeyHint[];
  /** Whether a part of the question is off the screen. Nothing can be confirmed then. */
  readonly cut: boolean;
  /** The text that `c` copies, and its name for the message; null if there is nothing to copy. */
  readonly subject: { readonly name: string; readonly text: () => string } | null;
};

/** Joins lines into the plain text that `c` copies. */
export const clipboardText = (lines: readonly Line[]): string =>
  lines.map((parts) => plainText(parts).trimEnd()).join('\n');

/**
 * Returns the text of the notice, or null if none is shown. It disappears after 5 s, or as soon as the change has another
 * state, because it could mislead then.
 */
export const currentNotice = ({ state: { notice }, model, change }: ScreenContext): string | null =>
  notice !== null && model.now - notice.at < 5_000 && notice.during === changeStateKey(change)
    ? notice.text
    : null;

/** Returns a key that differs whenever the change has another step, phase or ending. */
export const changeStateKey = (change: ChangeState | null): string =>
  change === null
    ? ''
    : `${change.run.at} ${change.run.phases[change.run.at]?.phase} ${change.run.ended?.how}`;

/** Returns how many lines a screen has between its header and the notice or key bar. */
export const bodyHeight = (context: ScreenContext): number =>
  Math.max(0, context.height - (currentNotice(context) === null ? 2 : 3));

/** Creates a drawing. Unless `more` says so, it has no cursor, doesn't scroll and has nothing to copy. */
export const createDrawing = (
  body: Body,
  keys: readonly KeyHint[],
  more: Partial<Drawing> = {},
): Drawing => ({
  body,
  keys,
  cut: false,
  page: 1,
  maxScroll: 0,
  maxLeft: 0,
  ids: [],
  cursor: null,
  subject: null,
  ...more,
});
