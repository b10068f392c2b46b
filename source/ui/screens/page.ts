import type { HostAddress } from '../../host/inventory.ts';
import { blank, type Line, line, span } from '../canvas/spans.ts';
import { bodyHeight, clipboardText, type Drawing, fullScreen } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { ScreenName } from '../ui-state.ts';

type PageContent = {
  readonly title: string;
  readonly lines: readonly Line[];
  /** The scroll position. The default is that of the current screen. */
  readonly scroll?: number;
  /** The name of the content in the notice after `c` has copied it. */
  readonly name: string;
  /** The peer that keys act on. */
  readonly target?: HostAddress | null;
};

/** Draws a screen that is a title above one scrolling column of lines. */
export function drawPage(context: ScreenContext, on: ScreenName, content: PageContent): Drawing {
  const { title, lines, name, target: cursor = null } = content;
  const room = Math.max(1, bodyHeight(context) - 2);
  const maxScroll = Math.max(0, lines.length - room);
  const scroll = Math.min(content.scroll ?? context.state.at.scroll ?? 0, maxScroll);
  const shown = lines.slice(scroll, scroll + room);
  const where = maxScroll === 0 ? '' : `   lines ${scroll + 1}-${scroll + shown.length} of ${lines.length}`;
  const body = [blank, [span(` ${title}`, 'strong'), span(where)], ...shown];
  const subject = { name, text: clipboardText([line(title), ...lines]) };
  const scrollKey = scroll < maxScroll ? ([' ', 'page down'] as const) : (['b', 'page up'] as const);
  const bar = keyBar(context, on, cursor, maxScroll > 0 ? scrollKey : undefined);
  return fullScreen(context, body, bar, { page: room, maxScroll, cursor, subject });
}
