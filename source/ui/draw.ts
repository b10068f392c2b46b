import { width } from '../base/text/width.ts';
import { dashboardScreen } from './dashboard/dashboard.ts';
import { bodyHeight, createDrawing, type Drawing, noticeLines } from './drawing.ts';
import { header } from './header.ts';
import { fittingHints, keyHints } from './key-hints.ts';
import { frameHeight, mainPane, mainTextWidth } from './pane-content.ts';
import type { ScreenContext } from './screen-context.ts';
import { addressesScreen } from './screens/addresses.ts';
import { changeScreen } from './screens/change.ts';
import { commandScreen } from './screens/command.ts';
import { configScreen } from './screens/config.ts';
import { connectionScreen } from './screens/connection.ts';
import { questionLines } from './screens/dialog.ts';
import { eventsScreen, recordScreen } from './screens/events.ts';
import { findingsScreen } from './screens/findings.ts';
import { showQuestion } from './screens/focus.ts';
import { helpScreen } from './screens/help.ts';
import { linksScreen } from './screens/links.ts';
import { lockScreen } from './screens/lock.ts';
import { menuScreen } from './screens/menu.ts';
import { insidePage } from './screens/page.ts';
import { peerScreen } from './screens/peer.ts';
import { primeScreen } from './screens/prime.ts';
import { trafficScreen } from './screens/traffic.ts';
import type { Line } from './text/spans.ts';
import type { ScreenOf } from './ui-state.ts';

/** All that is on the terminal, as data. The `Screen` component lays it out. */
export type ScreenContent = Pick<Drawing, 'body' | 'keys'> & {
  readonly columns: number;
  readonly height: number;
  readonly header: Line;
  readonly notice: readonly string[];
  /** The text of the filter while it is typed. */
  readonly filter: string | null;
};

/** Returns what the current screen says. It is a pure function of the context. */
export function draw(context: ScreenContext): Drawing {
  const { at } = context.state;
  // A page is a screen with one framed pane. It gets a context whose width is that inside the frame.
  const pageContext = insidePage(context);
  switch (at.screen) {
    case 'dashboard':
    case 'filter':
      return dashboardScreen(context);
    case 'peer':
      return peerScreen(pageContext, at);
    case 'links':
      return linksScreen(pageContext, at);
    case 'addresses':
      return addressesScreen(pageContext);
    case 'findings':
      return findingsScreen(pageContext);
    case 'traffic':
      return trafficScreen(pageContext);
    case 'connection':
      return connectionScreen(pageContext, at);
    case 'prime':
      return primeScreen(context, at);
    case 'config':
      return configScreen(pageContext);
    case 'events':
      return eventsScreen(pageContext);
    case 'help':
      return helpScreen(pageContext);
    case 'change':
      return changeScreen(context, at);
    case 'command':
      return commandScreen(pageContext, at);
    case 'record':
      return recordScreen(pageContext);
    case 'lock':
      return lockScreen(context);
    case 'dialog':
      return dialogScreen(context, at);
    default:
      return menuScreen(context, at);
  }
}

/** The lines that the peers need below a login question. */
const roomForPeers = 5;

/** Draws a dialog inside the screen that it is about, or in a pane of its own. */
function dialogScreen(context: ScreenContext, at: ScreenOf<'dialog'>): Drawing {
  const { state, columns } = context;
  const opener = state.back.at(-1);
  const question = questionLines(at.dialog, at, mainTextWidth(columns));
  if (opener?.screen === 'change' && context.panel !== null) return changeScreen(context, opener, question);
  if (opener?.screen === 'lock') return lockScreen(context, question);
  if (opener?.screen === 'command' && at.dialog.purpose === 'search')
    return commandScreen(insidePage(context), opener, question);
  const isLogin = at.dialog.login !== undefined;
  const pane = mainPane(columns, isLogin ? 'log in' : 'your decision', 'plain', question);
  const room = bodyHeight(context);
  const keys = keyHints(context);
  // A login question interrupts the person, so the peers stay visible below it.
  if (isLogin && question.length + frameHeight + roomForPeers < room)
    return createDrawing(dashboardScreen(context, pane).body, keys);
  // `cut` says that a part of the question is off the screen, so that it can't be confirmed.
  const { body, cut } = showQuestion(pane, question.length, room);
  return createDrawing(body, keys, { cut });
}

/** The least width that the key hints need beside a filter. With less, they are hidden. */
const minKeysWidth = 12;

/** Adds the header and the notice to a drawing, and keeps the keys that fit on the bar. */
export function screenContent(context: ScreenContext, { body, keys }: Drawing): ScreenContent {
  const { columns, height, state } = context;
  const filter = state.at.screen === 'filter' ? state.filter : null;
  // The filter field, with `_` as its cursor, shares the last line with the key hints.
  const filterWidth = filter === null ? 0 : width(`Filter: ${filter}_  `);
  const room = columns - 1 - filterWidth;
  return {
    columns,
    height,
    header: header(context),
    body,
    notice: noticeLines(context),
    filter,
    keys: filter !== null && room < minKeysWidth ? [] : fittingHints(keys, room),
  };
}
