import { keyBindings } from '../../source/ui/keys/index.ts';
import type { KeyBinding } from '../../source/ui/keys/key-binding.ts';
import { keyLabel } from '../../source/ui/keys/key-names.ts';
import type { ScreenName } from '../../source/ui/ui-state.ts';
import { code, table } from './markdown.ts';

/** The words of the manual for screens whose name in the code is not clear by itself. */
const screenWords: Partial<Record<ScreenName, string>> = {
  peer: 'details of a peer',
  config: 'config differences',
  command: 'scripts of a step',
  dialog: 'question',
  filter: 'search field',
  actions: 'menu of actions',
  faults: 'menu of faults',
};

const cells = ({ keys, help }: KeyBinding): readonly string[] => [
  keys.map(keyLabel).map(code).join(' '),
  help,
];

/** Sorts letters and signs alphabetically. Keys with a longer name come last, in the order of the program. */
const sortKey = ({ keys: [key = ''] }: KeyBinding): string => (key.length === 1 ? key : 'zz');

/** The bindings that have a key, each under the first of these screens on which it works. */
const byScreen = Object.groupBy(
  keyBindings.filter(({ keys }) => keys.length > 0),
  ({ on }) => (['dashboard', 'change'] as const).find((screen) => on.includes(screen)) ?? 'other',
);

/** The table of the keys of the dashboard, or of those that only a change has. */
export const keyTable = (screen: 'dashboard' | 'change'): string =>
  table(
    ['Key', 'What it does'],
    (byScreen[screen] ?? []).toSorted((a, b) => sortKey(a).localeCompare(sortKey(b), 'en')).map(cells),
  );

/** The table of the keys that work only on other screens. */
export const otherKeyTable = (): string =>
  table(
    ['Screen', 'Key', 'What it does'],
    (byScreen.other ?? []).map((binding) => [
      binding.on.map((screen) => screenWords[screen] ?? screen).join(', '),
      ...cells(binding),
    ]),
  );
