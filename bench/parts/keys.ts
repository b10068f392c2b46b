import { setTimeout as sleep } from 'node:timers/promises';
import { settledConsole } from '../console.ts';
import { figure, table } from '../markdown.ts';
import { onOneCore } from '../processes.ts';
import { hasCursorMoved, isHome, type Lines } from '../screen-signs.ts';
import { each, median, percentile } from '../stats.ts';
import type { Part } from './part.ts';

const TERMINAL = [200, 50] as const;
const ESC = '\u001b';
/** The keys of the selected peer's page, the timeline and the help. */
const PAGE_KEYS = ['\r', 'e', '?'];

/** How each kind of key is known to have been answered. */
const answers = {
  'move the cursor': hasCursorMoved,
  'open a page': (now: Lines) => !isHome(now),
  'go back': isHome,
};
type Press = { readonly key: string; readonly kind: keyof typeof answers };

/** Returns the keys to press: `reach` rows down and up again, so that the table scrolls, and a page after each 20 moves. */
const pressesOf = (moves: number, reach: number): readonly Press[] =>
  Array.from({ length: moves }, (_, turn): readonly Press[] => {
    const move: Press = { key: turn % (2 * reach) < reach ? 'j' : 'k', kind: 'move the cursor' };
    if (turn % 20 !== 19) return [move];
    const key = PAGE_KEYS[turn % PAGE_KEYS.length] ?? '';
    return [move, { key, kind: 'open a page' }, { key: ESC, kind: 'go back' }];
  }).flat();

/** Measures the time from a key to the last byte of its frame. */
export const keys: Part = ({ isQuick, withSite }) =>
  withSite(isQuick ? 25 : 100, async (site) => {
    const { length: size } = site.hosts;
    const screen = await onOneCore(site.sshd.pid, () => settledConsole(site, { terminal: TERMINAL }));
    const values = await each(pressesOf(isQuick ? 60 : 480, size * 0.6), async ({ key, kind }) => {
      // At odd moments, so that some keys meet an update.
      await sleep(30 + Math.random() * 60);
      return { kind, took: await screen.press(key, answers[kind]) };
    });
    const row = (what: string, presses: typeof values) => {
      const times = presses.map(({ took }) => took);
      const p99 = percentile(times, 0.99);
      return [what, `${times.length}`, `${figure(median(times))} ms`, `${figure(p99)} ms`];
    };
    const text = table([
      [`${size} peers at ${TERMINAL.join('x')}`, 'keys', 'median', 'p99'],
      row('all keys', values),
      ...[...Map.groupBy(values, ({ kind }) => kind)].map(([kind, presses]) => row(kind, presses)),
    ]);
    return { values, text };
  });
