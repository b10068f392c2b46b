import { width } from '../base/text/width.ts';
import { boxTextWidth, drawBox } from './canvas/box.ts';
import { blank, type Line, line, paragraph, plainText, span, wrap } from './canvas/spans.ts';
import type { Dialog } from './dialogs.ts';
import { bodyHeight, type Drawing, fullScreen } from './drawing.ts';
import { keyBar } from './key-bar.ts';
import type { ScreenContext } from './screen-context.ts';
import { addressesScreen } from './screens/addresses.ts';
import { changeScreen } from './screens/change.ts';
import { commandScreen } from './screens/command.ts';
import { configScreen } from './screens/config.ts';
import { eventsScreen, recordScreen } from './screens/events.ts';
import { findingsScreen } from './screens/findings.ts';
import { gridScreen } from './screens/grid.ts';
import { helpScreen } from './screens/help.ts';
import { linksScreen } from './screens/links.ts';
import { lockScreen } from './screens/lock.ts';
import { menuScreen } from './screens/menu.ts';
import { peerScreen } from './screens/peer.ts';
import { primeScreen } from './screens/prime.ts';
import { trafficScreen } from './screens/traffic.ts';
import type { ScreenOf } from './ui-state.ts';

/** Draws the current screen. It is a pure function of the context. */
export function draw(context: ScreenContext): Drawing {
  const { at } = context.state;
  switch (at.screen) {
    case 'grid':
    case 'filter':
      return gridScreen(context);
    case 'peer':
      return peerScreen(context, at);
    case 'links':
      return linksScreen(context, at);
    case 'addresses':
      return addressesScreen(context);
    case 'findings':
      return findingsScreen(context);
    case 'traffic':
      return trafficScreen(context);
    case 'prime':
      return primeScreen(context, at);
    case 'config':
      return configScreen(context);
    case 'events':
      return eventsScreen(context);
    case 'help':
      return helpScreen(context);
    case 'change':
      return changeScreen(context, at);
    case 'command':
      return commandScreen(context, at);
    case 'record':
      return recordScreen(context);
    case 'lock':
      return lockScreen(context);
    case 'dialog':
      return dialogScreen(context, at);
    default:
      return menuScreen(context, at.screen);
  }
}

/** Draws the inside of a dialog: the question, an error if there is one, and the input field or the `y` and Esc keys. */
function questionLines(
  { about, prompt, yes, hidden }: Dialog,
  { text, wrong }: { readonly text: string; readonly wrong?: string },
  room: number,
): readonly Line[] {
  const top = [
    ...about.flatMap((words, index) =>
      wrap(words, room).map((part) => line(part, index === 0 ? 'strong' : 'plain')),
    ),
    ...(about.length > 0 ? [blank] : []),
    ...(wrong === undefined ? [] : paragraph(wrong, room, 'critical')),
  ];
  if (yes) {
    const answers = wrap(prompt, room - 3).map((part, index) => [
      span(index === 0 ? 'y  ' : '   ', 'strong'),
      span(part),
    ]);
    const cancel = [span('Esc', 'strong'), span('  cancel')];
    return width(prompt) + 20 > room
      ? [...top, ...answers, cancel]
      : [...top, [...answers.flat(), span('      '), ...cancel]];
  }
  // A long name that must be typed has lines of its own, so that all of it can be read.
  const needsOwnLine = width(prompt) + 11 > room;
  const typed = [...(hidden ? text.replaceAll(/./gsu, '*') : text)];
  const field: Line = [
    span(typed.slice(-Math.max(1, needsOwnLine ? room - 1 : room - width(prompt) - 3)).join('')),
    span('_', 'strong'),
  ];
  return needsOwnLine
    ? [...top, ...paragraph(`${prompt}:`, room, 'strong'), field]
    : [...top, [span(`${prompt}: `, 'strong'), ...field]];
}

/** Draws a dialog inside the screen that it is about, or in a box of its own. */
function dialogScreen(context: ScreenContext, at: ScreenOf<'dialog'>): Drawing {
  const { state, columns } = context;
  const below = state.back.at(-1);
  const question = questionLines(at.dialog, at, boxTextWidth(columns));
  if (below?.screen === 'change' && context.panel !== null) return changeScreen(context, below, question);
  if (below?.screen === 'lock') return lockScreen(context, question);
  const isLogin = at.dialog.login !== undefined;
  if (below?.screen === 'command' && at.dialog.purpose === 'search')
    return commandScreen(context, below, question);
  const title = isLogin ? 'log in' : 'your decision';
  const room = bodyHeight(context) - 1;
  const box = drawBox({ title, tone: 'plain', lines: question }, columns).slice(-room);
  // A login question interrupts the person, so the grid stays visible below it.
  const rest = { ...context, state: { ...state, notice: null }, height: context.height - box.length - 1 };
  const grid = isLogin ? gridScreen(rest).lines.slice(1, -1) : [];
  return fullScreen(context, [blank, ...box, ...grid], keyBar(context, 'dialog'), {
    cut: question.length + 1 > room,
  });
}

/** Returns the current screen for a screen reader: plain lines without frames, bars or empty lines. */
export const screenReaderText = (context: ScreenContext): readonly string[] =>
  draw({ ...context, columns: Math.min(context.columns, 100) })
    .lines.map((parts) =>
      plainText(parts)
        .replaceAll(/[━┃┏┓┗┛█▏▎▍▌▋▊▉]+/g, ' ')
        .trim(),
    )
    .filter((text) => text !== '');
