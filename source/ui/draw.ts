import { width } from '../base/text/width.ts';
import { boxRoom, drawBox } from './canvas/box.ts';
import { blank, type Line, line, paragraph, plainText, span, wrap } from './canvas/spans.ts';
import type { Dialog } from './dialogs.ts';
import { type Drawing, fullScreen, roomFor } from './drawing.ts';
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
import type { ScreenOf } from './ui-state.ts';

/** The screen of the moment. */
export function draw(scene: ScreenContext): Drawing {
  const { at } = scene.state;
  switch (at.screen) {
    case 'grid':
    case 'filter':
      return gridScreen(scene);
    case 'peer':
      return peerScreen(scene, at);
    case 'links':
      return linksScreen(scene, at);
    case 'addresses':
      return addressesScreen(scene);
    case 'findings':
      return findingsScreen(scene);
    case 'prime':
      return primeScreen(scene, at);
    case 'config':
      return configScreen(scene);
    case 'events':
      return eventsScreen(scene);
    case 'help':
      return helpScreen(scene);
    case 'change':
      return changeScreen(scene, at);
    case 'command':
      return commandScreen(scene, at);
    case 'record':
      return recordScreen(scene);
    case 'lock':
      return lockScreen(scene);
    case 'dialog':
      return dialogScreen(scene, at);
    default:
      return menuScreen(scene, at.screen);
  }
}

/** The question, and what was typed, with the cursor behind it. */
function questionLines(
  { about, wants, yes, hidden }: Dialog,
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
    const answers = wrap(wants, room - 3).map((part, index) => [
      span(index === 0 ? 'y  ' : '   ', 'strong'),
      span(part),
    ]);
    const cancel = [span('Esc', 'strong'), span('  cancel')];
    return width(wants) + 20 > room
      ? [...top, ...answers, cancel]
      : [...top, [...answers.flat(), span('      '), ...cancel]];
  }
  // A long name that must be typed has lines of its own, so that all of it can be read.
  const own = width(wants) + 11 > room;
  const typed = [...(hidden ? text.replaceAll(/./gsu, '*') : text)];
  const field: Line = [
    span(typed.slice(-Math.max(1, own ? room - 1 : room - width(wants) - 3)).join('')),
    span('_', 'strong'),
  ];
  return own
    ? [...top, ...paragraph(`${wants}:`, room, 'strong'), field]
    : [...top, [span(`${wants}: `, 'strong'), ...field]];
}

/** A question in the box of the screen that it is about, or in a box of its own. */
function dialogScreen(scene: ScreenContext, at: ScreenOf<'dialog'>): Drawing {
  const { state, columns } = scene;
  const below = state.back.at(-1);
  const question = questionLines(at.dialog, at, boxRoom(columns));
  if (below?.screen === 'change' && scene.panel !== null) return changeScreen(scene, below, question);
  if (below?.screen === 'lock') return lockScreen(scene, question);
  const isLogin = at.dialog.login !== undefined;
  if (below?.screen === 'command' && at.dialog.purpose === 'search')
    return commandScreen(scene, below, question);
  const title = isLogin ? 'log in' : 'your decision';
  const room = roomFor(scene) - 1;
  const box = drawBox({ title, tone: 'plain', lines: question }, columns).slice(-room);
  // Nobody chose the moment of a login, so what is known of the cluster stays in sight.
  const rest = { ...scene, state: { ...state, notice: null }, height: scene.height - box.length - 1 };
  const grid = isLogin ? gridScreen(rest).lines.slice(1, -1) : [];
  return fullScreen(scene, [blank, ...box, ...grid], keyBar(scene, 'dialog'), {
    cut: question.length + 1 > room,
  });
}

/** The same for a screen reader: lines of text without any drawing. */
export const screenReaderText = (scene: ScreenContext): readonly string[] =>
  draw({ ...scene, columns: Math.min(scene.columns, 100) })
    .lines.map((parts) =>
      plainText(parts)
        .replaceAll(/[━┃┏┓┗┛█▏▎▍▌▋▊▉]+/g, ' ')
        .trim(),
    )
    .filter((text) => text !== '');
