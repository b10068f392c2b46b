import type { Millis } from '../base/time.ts';
import { changeMarkdown } from '../change/describe/record.ts';
import type { ChangeRecord } from '../change/history/record.ts';
import type { ChangeState } from '../session/change/model.ts';
import type { Body, KeyHint } from './body.ts';
import type { ScreenContext } from './screen-context.ts';
import { type Line, plainText, wrap } from './text/spans.ts';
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

/** Returns what `c` copies of a change: its record, as Markdown. */
export const recordSubject = (record: ChangeRecord) => ({
  name: 'the change',
  text: () => changeMarkdown(record).join('\n'),
});

/** The time for which a message above the key bar stays on the screen, per line of its text. */
const timePerNoticeLine: Millis = 5_000;

/** Returns how many lines a notice may take. A question leaves room for only one. */
const noticeRoom = ({ state: { at }, height }: ScreenContext): number =>
  at.screen === 'change' || at.screen === 'dialog' ? 1 : Math.floor(height / 5);

/**
 * Returns the lines of the notice; none if none is shown. It disappears after a while, or as soon as the
 * change has another state, because it could mislead then.
 */
export const noticeLines = (context: ScreenContext): readonly string[] => {
  const { state, model, change, columns } = context;
  const { notice } = state;
  if (notice === null) return [];
  const hasChangeMovedOn = notice.during !== changeStateKey(change);
  if (hasChangeMovedOn) return [];
  const wrapped = wrap(notice.text, columns - 2);
  const lastIndex = Math.max(1, Math.min(wrapped.length, noticeRoom(context))) - 1;
  // The last line gets all the rest, so that the screen cuts it with an ellipsis.
  const lines = [...wrapped.slice(0, lastIndex), wrapped.slice(lastIndex).join(' ')];
  const isStillShown = model.now - notice.at < timePerNoticeLine * lines.length;
  return isStillShown ? lines : [];
};

/** Returns a key that differs whenever the change has another step, phase or ending. */
export const changeStateKey = (change: ChangeState | null): string => {
  if (change === null) return '';
  return `${change.run.at} ${change.run.phases[change.run.at]?.phase} ${change.run.ended?.how}`;
};

/** Returns how many lines a screen has between its header and the notice or key bar. */
export const bodyHeight = (context: ScreenContext): number =>
  Math.max(0, context.height - 2 - noticeLines(context).length);

/** Creates a drawing. Unless `more` says so, it has no cursor, doesn't scroll and has nothing to copy. */
export const createDrawing = (body: Body, keys: Drawing['keys'], more?: Partial<Drawing>): Drawing => ({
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
