import type { Update } from '../ui-state.ts';
import { back } from '../ui-state.ts';
import type { KeyBinding, KeyContext, Label, Ui } from './key-binding.ts';
import { always, updates } from './key-binding.ts';

/** Goes on by so many matches; after the last comes the first. */
const matchBy =
  (by: number): Update =>
  (state, { matches = [] }) => {
    if (state.at.screen !== 'command' || matches.length === 0) return state;
    const match = ((state.at.match ?? 0) + by + matches.length) % matches.length;
    return { ...state, at: { ...state.at, match, scroll: Math.max(0, (matches[match] ?? 0) - 2) } };
  };

const search = ({ ask, update }: Ui) =>
  ask({
    about: [],
    wants: 'Search',
    purpose: 'search',
    onAnswer: (text) => {
      update((state) => ({ ...state, at: { screen: 'command', scroll: state.at.scroll, search: text } }));
      update(matchBy(0));
    },
  });

const afterSearch =
  (label: string) =>
  ({ scene: { state } }: KeyContext): Label =>
    state.at.screen === 'command' && state.at.search ? label : { no: 'Search first: /.' };

export const searchCommands: readonly KeyBinding[] = [
  { keys: ['/'], on: ['command'], help: 'search', label: always('search'), run: search },
  { keys: ['n'], on: ['command'], help: 'next match', label: afterSearch('next'), run: updates(matchBy(1)) },
  {
    keys: ['N'],
    on: ['command'],
    help: 'previous match',
    label: afterSearch('previous'),
    run: updates(matchBy(-1)),
  },
  { keys: ['x'], on: ['command'], help: 'back to the change', run: updates(back) },
];
