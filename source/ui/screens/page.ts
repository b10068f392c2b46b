import type { HostAddress } from '../../host/inventory.ts';
import { blank, type Line, line, span } from '../canvas/spans.ts';
import { copied, type Drawing, fullScreen, roomFor } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { ScreenName } from '../ui-state.ts';

type Content = {
  readonly title: string;
  readonly lines: readonly Line[];
  /** By default that of the screen of the moment. */
  readonly scroll?: number;
  /** What `c` says that it copied. */
  readonly name: string;
  /** The peer that keys are about. */
  readonly target?: HostAddress | null;
};

/** A screen that is one column of lines: a title, and the lines that fit. */
export function page(scene: ScreenContext, on: ScreenName, content: Content): Drawing {
  const { title, lines, name, target: cursor = null } = content;
  const room = Math.max(1, roomFor(scene) - 2);
  const maxScroll = Math.max(0, lines.length - room);
  const scroll = Math.min(content.scroll ?? scene.state.at.scroll ?? 0, maxScroll);
  const shown = lines.slice(scroll, scroll + room);
  const where = maxScroll === 0 ? '' : `   lines ${scroll + 1}-${scroll + shown.length} of ${lines.length}`;
  const body = [blank, [span(` ${title}`, 'strong'), span(where)], ...shown];
  const subject = { name, text: copied([line(title), ...lines]) };
  const scrollKey = scroll < maxScroll ? ([' ', 'page down'] as const) : (['b', 'page up'] as const);
  const bar = keyBar(scene, on, cursor, maxScroll > 0 ? scrollKey : undefined);
  return fullScreen(scene, body, bar, { page: room, maxScroll, cursor, subject });
}
