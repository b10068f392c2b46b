import { memoize } from '../../base/memoize.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { bodyHeight, clipboardText, createDrawing, type Drawing } from '../drawing.ts';
import { keyHints } from '../key-hints.ts';
import { framedIfRoom, frameHeight, thinPane, usableWidth } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { type Line, line, withRight } from '../text/spans.ts';

type PageContent = {
  readonly title: string;
  readonly lines: readonly Line[];
  /** The scroll position, for a page below a dialog. The default is that of the current screen. */
  readonly scroll?: number;
  /** The name of the content in the notice after `c` has copied it. */
  readonly name: string;
  /** The peer that keys act on. */
  readonly target?: HostAddress | null;
};

/** The columns that a page's frame and right padding take. Its lines begin with a space as their left padding. */
const frameWidth = 3;

/** Returns the context for the content of a page: its `columns` are those inside the frame. */
export const insidePage = memoize(
  (context: ScreenContext): ScreenContext => ({
    ...context,
    columns: usableWidth(context.columns) - frameWidth,
  }),
);

/** Draws a screen that is one pane of scrolling lines. `context` comes from `insidePage`. */
export function drawPage(context: ScreenContext, content: PageContent): Drawing {
  const { title, lines, name, target = null } = content;
  const room = bodyHeight(context);
  const pane = framedIfRoom(thinPane(title, context.columns + frameWidth, lines), room);
  const pageHeight = Math.max(1, room - (pane.frame === 'none' ? 0 : frameHeight));
  const maxScroll = Math.max(0, pane.lines.length - pageHeight);
  const scroll = Math.min(content.scroll ?? context.state.at.scroll ?? 0, maxScroll);
  const shown = pane.lines.slice(scroll, scroll + pageHeight);
  const scrollPosition =
    maxScroll === 0 ? '' : `lines ${scroll + 1}-${scroll + shown.length} of ${pane.lines.length}`;

  const keys = [...keyHints(context, target)];
  if (scroll < maxScroll) keys.push({ key: 'Space', label: 'page down', isEssential: false });
  else if (maxScroll > 0) keys.push({ key: 'b', label: 'page up', isEssential: false });
  return createDrawing(
    { kind: 'page', pane: { ...pane, lines: shown, footer: withRight([], scrollPosition) } },
    keys,
    {
      page: pageHeight,
      maxScroll,
      cursor: target,
      subject: { name, text: () => clipboardText([line(title), ...lines]) },
    },
  );
}
