import { width } from '../../base/text/width.ts';
import { wrapWithLabel } from '../canvas/box.ts';
import { blank, fitText, type Line, line, span } from '../canvas/spans.ts';
import type { Drawing } from '../drawing.ts';
import { keyBindings } from '../keys/index.ts';
import type { KeyBinding } from '../keys/key-binding.ts';
import { keyLabel } from '../keys/key-names.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { ScreenName } from '../ui-state.ts';
import { drawPage } from './page.ts';

const peerStateLegend: readonly (readonly [string, string])[] = [
  ['ready', 'running, with no fault of its own'],
  ['degraded', 'running, but it lacks links or addresses: see its finding'],
  ['not primed', 'running; weave prime was not run yet'],
  ['waiting', 'weave prime waits for more peers'],
  ['stopped', 'the host answers, weave is not running'],
  ['not responding', 'weave runs and does not answer'],
  ['down', 'SSH fails, and no other peer sees it'],
  ['no SSH', 'SSH fails, but it may be alive'],
  ['stale data', 'it was removed and came back with its old data'],
];

/** The screens that have keys of their own. */
const screensWithKeys = ['grid', 'peer', 'config', 'prime', 'change', 'command', 'lock', 'dialog'] as const;
const titles: Partial<Readonly<Record<ScreenName, string>>> = {
  grid: 'ON THE GRID',
  change: 'IN A CHANGE',
  dialog: 'WHEN YOU ARE ASKED',
};

/** Draws the help: the keys of the screen that it was opened from, the states of a peer, then the keys of other screens. */
export function helpScreen(context: ScreenContext): Drawing {
  const from = context.state.back.at(-1)?.screen ?? 'grid';
  const table = (rows: readonly (readonly [string, string])[]): readonly Line[] => {
    const label = Math.max(...rows.map(([key]) => width(key)));
    return rows.flatMap(([key, text]) =>
      wrapWithLabel(
        span(` ${fitText(key, label)}  `, 'strong'),
        text,
        Math.max(label + 11, context.columns - 1),
      ),
    );
  };
  const seen = new Set<string>();
  const keyRow = ({ keys, help, decides, requires }: KeyBinding): readonly (readonly [string, string])[] => {
    const key = keys.map(keyLabel).join(' ');
    const { can } = context;
    const usable = keys.length > 0 && (can.change || !decides) && (requires === undefined || can[requires]);
    if (!usable || seen.has(key + help)) return [];
    seen.add(key + help);
    return [[key, help]];
  };
  const section = (on: ScreenName): readonly Line[] => {
    const rows = keyBindings.filter((command) => command.on.includes(on)).flatMap(keyRow);
    return rows.length === 0
      ? []
      : [line(` ${titles[on] ?? `ON THE ${on.toUpperCase()} SCREEN`}`, 'strong'), ...table(rows), blank];
  };
  return drawPage(context, 'help', {
    title: 'HELP',
    lines: [
      ...section(from),
      line(' STATES OF A PEER', 'strong'),
      ...table(peerStateLegend),
      blank,
      ...screensWithKeys.flatMap(section),
    ],
    name: 'the help',
  });
}
