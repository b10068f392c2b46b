import { helpGroupOf, helpGroupTitles, placeInHelpGroup } from '../../base/text/help-groups.ts';
import { width } from '../../base/text/width.ts';
import { procedures } from '../../change/procedures/index.ts';
import type { Drawing } from '../drawing.ts';
import { bindingLabel, keyBindings } from '../keys/index.ts';
import { DISABLED, type KeyBinding } from '../keys/key-binding.ts';
import { type KeyName, keyLabel } from '../keys/key-names.ts';
import { separated } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { Tone } from '../text/palette.ts';
import { fitText, type Line, line, span, wrapWithLabel } from '../text/spans.ts';
import type { ScreenName } from '../ui-state.ts';
import { drawPage } from './page.ts';

type Definition = readonly [word: string, meaning: string];

const peerStateLegend: readonly Definition[] = [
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

const titles: Partial<Readonly<Record<ScreenName, string>>> = {
  dashboard: 'the dashboard',
  events: 'the timeline',
};

const groups = ['Deciding', ...helpGroupTitles, 'Moving around', 'Not needed now'] as const;

/** The keys of the dashboard that people use most, in the order of the help. */
const everydayKeys: readonly KeyName[] = ['enter', 'f', 't', '/', 'e', 'm'];

/** The keys that start no change, but do what a command does, and so belong to its group. */
const commandOfKey: Partial<Readonly<Record<KeyName, string>>> = {
  w: 'history',
  l: 'lock',
  u: 'resume',
  A: 'sync',
  P: 'prime',
  S: 'config',
};

const EXAMPLES =
  'To add a host, press a. To remove a peer, select it and press d. You see the plan before anything changes.';

/** Returns the subcommand of weave-console that does what this key does. Keys are grouped like the subcommands. */
const commandOf = ({ starts, keys: [key] }: KeyBinding): string | undefined => {
  if (starts) return procedures[starts].command;
  return key && commandOfKey[key];
};

/** Returns the sort position of a key in its group: that of its subcommand, or else the everyday keys first. */
const placeOf = (binding: KeyBinding): number => {
  const command = commandOf(binding);
  if (command !== undefined) return placeInHelpGroup(command);
  const place = everydayKeys.findIndex((key) => binding.keys.includes(key));
  return place < 0 || binding.decides ? everydayKeys.length : place;
};

/** The keys that only lead from screen to screen. */
const navigationKeys: readonly KeyName[] = ['esc', 'q', '?', 'C', 'ctrl-c', 'ctrl-z', 'ctrl-l'];

const groupOf = (binding: KeyBinding): (typeof groups)[number] => {
  const { keys, moves, decides, starts } = binding;
  if (moves || keys.some((key) => navigationKeys.includes(key))) return 'Moving around';
  // `decides` marks a key that makes a decision, and `starts` one that starts a change to the cluster.
  if (decides && !starts) return 'Deciding';
  const command = commandOf(binding);
  return command === undefined ? 'Looking' : helpGroupOf(command);
};

/** Draws rows of a word and what it means, with the words in one column. */
function definitionLines(rows: readonly Definition[], columns: number, tone: Tone): readonly Line[] {
  const wordWidth = Math.max(...rows.map(([word]) => width(word)));
  return rows.flatMap(([word, text]) =>
    wrapWithLabel(span(` ${fitText(word, wordWidth)}  `, tone), text, Math.max(wordWidth + 11, columns)),
  );
}

/** Draws the help: the keys of the screen that it was opened from, in groups, and the states of a peer. */
export function helpScreen(context: ScreenContext): Drawing {
  const { can, columns, state } = context;
  const from = state.back.at(-1)?.screen ?? 'dashboard';
  const usable = keyBindings.filter((binding) => {
    if (!binding.on.includes(from) || binding.keys.length === 0) return false;
    const needsWriteAccess = binding.decides || binding.starts;
    if (needsWriteAccess && !can.change) return false;
    return binding.requires === undefined || can[binding.requires];
  });
  const target = state.cursor ?? context.model.view.peers[0]?.id ?? null;
  const currentGroupOf = (binding: KeyBinding) => {
    const group = groupOf(binding);
    const isDisabled =
      group !== 'Moving around' && bindingLabel(binding, { context, on: from, target }) === DISABLED;
    return isDisabled ? 'Not needed now' : group;
  };
  const section = (group: (typeof groups)[number]): readonly Line[] => {
    const rows = usable
      .filter((binding) => currentGroupOf(binding) === group)
      .sort((a, b) => placeOf(a) - placeOf(b))
      .map(({ keys, help }) => [keys.map(keyLabel).join(' '), help] as const);
    if (rows.length === 0) return [];
    return [line(` ${group.toUpperCase()}`, 'strong'), ...definitionLines(rows, columns, 'key')];
  };
  const screenTitle = titles[from] ?? `the ${from} screen`;
  return drawPage(context, {
    title: `HELP: ${screenTitle}`,
    lines: separated(
      from === 'dashboard' && can.change ? wrapWithLabel(' ', EXAMPLES, columns) : [],
      ...groups.map(section),
      [line(' STATES OF A PEER', 'strong'), ...definitionLines(peerStateLegend, columns, 'strong')],
      wrapWithLabel(' ', 'On any other screen, ? shows the keys of that screen.', columns, 'dim'),
    ),
    name: 'the help',
  });
}
