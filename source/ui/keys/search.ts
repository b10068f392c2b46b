import type { Update } from '../ui-state.ts';
import { goBack } from '../ui-state.ts';
import type { KeyBinding, KeyContext, Label, Ui } from './key-binding.ts';
import { fixedLabel, runUpdate } from './key-binding.ts';

/** Moves forward or back by this many search matches. After the last match comes the first. */
const moveToMatch =
  (by: number): Update =>
  (state, { matches = [] }) => {
    if (state.at.screen !== 'command' || matches.length === 0) return state;
    const match = ((state.at.match ?? 0) + by + matches.length) % matches.length;
    return { ...state, at: { ...state.at, match, scroll: Math.max(0, (matches[match] ?? 0) - 2) } };
  };

const search = ({ ask, update }: Ui) =>
  ask({
    about: [],
    prompt: 'Search',
    purpose: 'search',
    onAnswer: (text) => {
      update((state) => ({ ...state, at: { screen: 'command', scroll: state.at.scroll, search: text } }));
      update(moveToMatch(0));
    },
  });

/** Returns a label for a key that works only after a search. */
const afterSearch =
  (label: string) =>
  ({ context: { state } }: KeyContext): Label =>
    state.at.screen === 'command' && state.at.search ? label : { no: 'Search first: /.' };

/** The key bindings of the command screen: search, next and previous match, and back. */
export const searchKeys: readonly KeyBinding[] = [
  { keys: ['/'], on: ['command'], help: 'search', label: fixedLabel('search'), run: search },
  {
    keys: ['n'],
    on: ['command'],
    help: 'next match',
    label: afterSearch('next'),
    run: runUpdate(moveToMatch(1)),
  },
  {
    keys: ['N'],
    on: ['command'],
    help: 'previous match',
    label: afterSearch('previous'),
    run: runUpdate(moveToMatch(-1)),
  },
  { keys: ['x'], on: ['command'], help: 'back to the change', run: runUpdate(goBack) },
];
