import type { ChangeState } from '../session/change/model.ts';
import { blank, cutLine, type Line, line, plainText } from './canvas/spans.ts';
import { header } from './header.ts';
import type { ScreenContext } from './screen-context.ts';
import type { Viewport } from './ui-state.ts';

/** A drawn screen, and what its keys can reach. */
export type Drawing = Viewport & {
  readonly lines: readonly Line[];
  /** A part of the question is not on the screen, so nothing can be confirmed. */
  readonly cut: boolean;
  /** What `c` copies. */
  readonly subject: { readonly name: string; readonly text: string } | null;
};

/** Lines as the text that `c` copies. */
export const copied = (lines: readonly Line[]): string =>
  lines.map((parts) => plainText(parts).trimEnd()).join('\n');

/** A message disappears after 5 s, and as soon as the change has another state: then it could mislead. */
const noticeNow = ({ state: { notice }, model, change }: ScreenContext): readonly Line[] =>
  notice !== null && model.now - notice.at < 5_000 && notice.during === stateOf(change)
    ? [line(` ${notice.text} `, 'inverse')]
    : [];

/** The state of a change, as a text to compare. */
export const stateOf = (change: ChangeState | null): string =>
  change === null
    ? ''
    : `${change.run.at} ${change.run.phases[change.run.at]?.phase} ${change.run.ended?.how}`;

/** How many lines a screen has between its first line and the key bar. */
export const roomFor = (scene: ScreenContext): number =>
  Math.max(1, scene.height - 2 - noticeNow(scene).length);

/** A whole screen: the header, then `body` as far as it fits, and `last` at the bottom. */
export const fullScreen = (
  scene: ScreenContext,
  body: readonly Line[],
  last: Line,
  more: Partial<Drawing> = {},
): Drawing => {
  const room = roomFor(scene);
  const filler = Array.from({ length: Math.max(0, room - body.length) }, () => blank);
  const lines = [header(scene), ...body.slice(0, room), ...filler, ...noticeNow(scene), last];
  return {
    lines: lines.slice(-scene.height).map((parts) => cutLine(parts, scene.columns)),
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
