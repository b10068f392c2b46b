import { messageOf } from '../../base/text/words.ts';
import { addPeer } from '../../change/procedures/add.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import { syncSources } from '../../cluster/describe/config.ts';
import { nameOf } from '../../cluster/describe/describe.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Faults } from '../../ports.ts';
import { blank, line, span } from '../canvas/spans.ts';
import { type Drawing, fullScreen } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import { listedCommands } from '../keys/index.ts';
import type { Ui } from '../keys/key-binding.ts';
import { type KeyName, keyLabel } from '../keys/key-names.ts';
import { askAddress, startChange } from '../keys/start.ts';
import type { ScreenContext } from '../screen-context.ts';
import { back, type ScreenName } from '../ui-state.ts';

export type MenuItem = {
  readonly label: string;
  /** Keys that do the same. */
  readonly keys?: readonly KeyName[];
  readonly run: (ui: Ui) => void;
  /** For an item whose label may change while the menu is open. */
  readonly host?: HostAddress;
};

/** What the menu on this screen offers; null where there is none. */
export function menuItems(
  screen: ScreenName,
  scene: ScreenContext,
  faults: Faults | null,
): readonly MenuItem[] | null {
  const { view } = scene.model;
  switch (screen) {
    case 'faults':
      return (faults?.items() ?? []).map(({ id, label }) => ({
        label,
        run: ({ update, say }) => {
          update(back);
          faults?.run(id).then(say, (error: unknown) => say(messageOf(error)));
        },
      }));
    case 'add':
      return [
        ...view.outside.map(({ peer: { address } }) => ({
          label: [...new Set([nameOf(view, address), address])].join('  '),
          run: (ui: Ui) => void startChange(ui, addPeer.kind, address),
        })),
        { label: 'another host: type its address', run: askAddress },
      ];
    case 'sync':
      return syncSources(view).map(({ id, differences }) => ({
        label: [...new Set([nameOf(view, id), id]), differences.join(', ') || 'looks right'].join('  '),
        host: id,
        run: (ui) => void startChange(ui, syncConfig.kind, id),
      }));
    case 'actions':
      return listedCommands(scene).map(({ keys, help, run }) => ({
        label: `${keys.map(keyLabel).join(' ').padEnd(3)} ${help}`,
        keys,
        run: (ui) => {
          ui.update(back);
          run(ui);
        },
      }));
    default:
      return null;
  }
}

/** What the items of an open menu say now. They keep their places: Enter must not choose another one than a moment ago. */
export const labelsNow = (items: readonly MenuItem[], now: readonly MenuItem[]): readonly string[] =>
  items.map(({ host, label }) => now.find((one) => host !== undefined && one.host === host)?.label ?? label);

export const linesAbove = 3;

const titles = {
  actions: 'ACTIONS',
  faults: 'BREAK OR REPAIR THE DEMO',
  add: 'ADD WHICH HOST?',
  sync: 'WHICH HOST HAS THE RIGHT FILES? All others get them.',
} as const;

/** Three lines above a menu, and what is below it. */
export const menuScreen = (scene: ScreenContext, screen: keyof typeof titles): Drawing => {
  const keys = [span(' Enter', 'strong'), span(' choose '), ...keyBar(scene, screen)];
  const drawn = fullScreen(scene, [blank, line(` ${titles[screen]}`, 'strong')], keys);
  return { ...drawn, lines: drawn.lines.filter((parts, at) => at < linesAbove || parts.length > 0) };
};
