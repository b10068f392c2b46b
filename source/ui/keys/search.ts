import { goBack, type Update } from '../ui-state.ts';
import { type KeyBinding, runUpdate, type Ui } from './key-binding.ts';

/** Moves forward or back by this many search matches. After the last match comes the first. */
const moveToMatch =
  (by: number): Update =>
  (state, { matches = [] }) => {
    if (state.at.screen !== 'command' || matches.length === 0) return state;
    const match = ((state.at.match ?? 0) + by + matches.length) % matches.length;
    const matchLine = matches[match] ?? 0;
    const linesAboveMatch = 2;
    return { ...state, at: { ...state.at, match, scroll: Math.max(0, matchLine - linesAboveMatch) } };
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

/** Builds the binding of a key that moves by `by` matches. It works only after a search. */
const matchKey = (key: string, label: string, by: number): KeyBinding => ({
  keys: [key],
  on: ['command'],
  help: `${label} match`,
  label: ({ context: { state } }) =>
    state.at.screen === 'command' && state.at.search ? label : { no: 'Search first: /.' },
  run: runUpdate(moveToMatch(by)),
});

/** The key bindings of the command screen: search, next and previous match, and back. */
export const searchKeys: readonly KeyBinding[] = [
  { keys: ['/'], on: ['command'], help: 'search', label: 'search', run: search },
  matchKey('n', 'next', 1),
  matchKey('N', 'previous', -1),
  { keys: ['x'], on: ['command'], help: 'back to the change', run: runUpdate(goBack) },
];
