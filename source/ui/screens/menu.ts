import { errorMessage } from '../../base/text/formatting.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { formatHosts } from '../../cluster/describe/names.ts';
import { hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { syncSources } from '../../cluster/describe/sync-sources.ts';
import { stageOf } from '../../cluster/members/stages.ts';
import { currentReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { polledLiveness } from '../../host/peer-state.ts';
import type { Faults } from '../../ports.ts';
import { bodyHeight, createDrawing, type Drawing } from '../drawing.ts';
import { keyHints } from '../key-hints.ts';
import { actionMenuBindings } from '../keys/index.ts';
import { filteredMenus, type Ui } from '../keys/key-binding.ts';
import { type KeyName, keyLabel } from '../keys/key-names.ts';
import { askAddressToAdd, openChangePlan, openPlanToAdd } from '../keys/open-plan.ts';
import { searchWords } from '../keys/search-words.ts';
import { frameHeight, minFramedHeight, type PaneContent, usableWidth } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { span } from '../text/spans.ts';
import { goBack, hasAllWords, type MenuName, type ScreenName, type ScreenOf } from '../ui-state.ts';

/** One entry of a menu, and what choosing it does. */
export type MenuItem = {
  readonly label: string;
  /** The keys that run the item outside the menu. Typing one puts its item first. */
  readonly keys?: readonly KeyName[];
  /** Further words by which the filter finds the item. */
  readonly words?: string;
  readonly run: (ui: Ui) => void;
  /** The host that identifies an item whose label may change while the menu is open. */
  readonly host?: HostAddress;
};

/** Joins the parts of a label. A host's name may be its address, which is then shown once. */
const joinDistinct = (...parts: readonly string[]): string => [...new Set(parts)].join('  ');

/**
 * Returns the items of the menu that adds hosts: first the spare hosts, then an item for typing addresses. Hosts that
 * are silent or were removed come last, so that a quick Enter never picks one.
 */
const hostsToAdd = (view: ClusterView): readonly MenuItem[] => {
  // `outside` has the known hosts that are no peers.
  const candidates = view.outside.map(({ peer }) => peer.address);
  const tombstone = (id: HostAddress) => view.removed.find(({ address }) => address === id);
  const wasRemoved = (id: HostAddress) => stageOf(view, id).stage === 'removed';
  const silent = view.outside
    .filter((host) => currentReading(host)?.kind === 'none' && polledLiveness(host, []).state === 'dead')
    .map((host) => host.peer.address)
    .filter((id) => !wasRemoved(id));
  const spares = candidates.filter((id) => !wasRemoved(id) && !silent.includes(id));
  const item = (id: HostAddress, ...notes: readonly string[]): MenuItem => ({
    label: joinDistinct(tombstone(id)?.nickname || hostDisplayName(view, id), id, ...notes),
    run: (ui) => openPlanToAdd(ui, [id]),
  });
  const all: MenuItem = {
    label: `all of these: ${formatHosts(view, spares)}`,
    run: (ui) => openPlanToAdd(ui, spares),
  };
  return [
    ...spares.map((id) => item(id)),
    ...(spares.length > 1 ? [all] : []),
    { label: 'other hosts: type one address or several', run: askAddressToAdd },
    ...silent.map((id) => item(id, "doesn't answer")),
    ...candidates.filter(wasRemoved).map((id) => item(id, tombstone(id) ? 'removed as dead' : 'removed')),
  ];
};

/**
 * Orders the faults of the demo: the repairs, then the faults of the selected peer and of the network, then
 * the rest.
 */
const repairsFirst = (items: ReturnType<Faults['items']>, selected: HostAddress | null) => {
  const rank = ({ isRepair, host }: (typeof items)[number]) => {
    if (isRepair) return 0;
    if (host === selected) return 1;
    return host === undefined ? 2 : 3;
  };
  return items.toSorted((a, b) => rank(a) - rank(b));
};

/** Returns the items of the menu on this screen; null if the screen is no menu. */
export function menuItems(
  screen: ScreenName,
  context: ScreenContext,
  faults: Faults | null,
): readonly MenuItem[] | null {
  const { view } = context.model;
  switch (screen) {
    case 'faults':
      return repairsFirst(faults?.items() ?? [], context.state.cursor).map(({ id, label }) => ({
        label,
        run: ({ update, say, session }) => {
          update(goBack);
          const onDone = (text: string) => {
            say(text);
            // Some faults would take a minute to show.
            session.pollNow(undefined, { isManual: true });
          };
          faults?.run(id).then(onDone, (error: unknown) => say(errorMessage(error)));
        },
      }));
    case 'add':
      return hostsToAdd(view);
    case 'sync':
      return syncSources(view).map(({ id, differences, hasMissedChange }) => ({
        label: joinDistinct(
          hostDisplayName(view, id),
          id,
          [...(hasMissedChange ? ['missed a change'] : []), ...differences].join(', ') || 'looks right',
        ),
        host: id,
        run: (ui) => void openChangePlan(ui, { kind: syncConfig.kind, target: id }),
      }));
    case 'actions':
      return actionMenuBindings(context).map((binding) => ({
        label: `${binding.keys.map(keyLabel).join(' ').padEnd(5)} ${binding.help}`,
        keys: binding.keys,
        words: searchWords(binding),
        run: (ui) => {
          ui.update(goBack);
          binding.run(ui);
        },
      }));
    default:
      return null;
  }
}

/**
 * Returns the current labels for the items of an open menu. The items keep their places, so that Enter never chooses
 * another one than a moment ago.
 */
export const refreshLabels = (
  items: readonly MenuItem[],
  latestItems: readonly MenuItem[],
): readonly string[] =>
  items.map(({ host, label }) => {
    if (host === undefined) return label;
    return latestItems.find((item) => item.host === host)?.label ?? label;
  });

/** Returns the items that match the filter: first by their key, then by their label, then with their synonyms. */
export function filterItems(items: readonly MenuItem[], filter: string): readonly MenuItem[] {
  // A synonym must match from its start: "lock" must not find an action by the hidden word "blocked".
  const typedWords = filter.toLowerCase().split(/\s+/);
  const matchesLabelOrSynonym = ({ label, words = '' }: MenuItem) =>
    typedWords.every((word) => hasAllWords(label, word) || ` ${words}`.includes(` ${word}`));
  const byKey = items.filter(({ keys }) => keys?.includes(filter));
  const byLabel = items.filter(({ label }) => hasAllWords(label, filter));
  const bySynonym = items.filter(matchesLabelOrSynonym);
  return [...new Set([...byKey, ...byLabel, ...bySynonym])];
}

const titles = {
  actions: 'ACTIONS',
  faults: 'BREAK OR REPAIR THE DEMO',
  add: 'ADD WHICH HOST?',
  sync: 'WHICH HOST HAS THE RIGHT FILES? All others get them.',
} as const;

/** Draws the pane of a menu. `App` puts the `Menu` component into it. */
export function menuScreen(context: ScreenContext, at: ScreenOf<MenuName>): Drawing {
  const height = bodyHeight(context);
  const isFramed = height >= minFramedHeight;
  const filter = at.filter ?? '';
  const filterFooter =
    filter === '' ? [span(' Type to filter. ', 'dim')] : [span(` Filter: ${filter}`), span('_ ', 'strong')];
  const pane: PaneContent = {
    title: titles[at.screen],
    frame: isFramed ? 'heavy' : 'none',
    width: Math.min(100, usableWidth(context.columns)),
    lines: [],
    footer: filteredMenus.includes(at.screen) ? filterFooter : [],
  };
  const keys = [{ key: 'Enter', label: 'choose', isEssential: true }, ...keyHints(context)];
  return createDrawing(
    { kind: 'menu', pane, room: Math.max(1, height - (isFramed ? frameHeight : 0)) },
    keys,
  );
}
