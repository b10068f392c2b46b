import { useInput, usePaste } from 'ink';
import { useEffect, useState, useSyncExternalStore } from 'react';
import type { Overview, OverviewRow } from '../../session/overview/overview.ts';
import { useLatest } from '../hooks/use-latest.ts';
import { useSuspend } from '../hooks/use-suspend.ts';
import { type KeyName, parseKeys, printable, SingleKey } from '../keys/key-names.ts';
import type { Display } from '../run.tsx';
import { fieldLength, hasAllWords } from '../ui-state.ts';
import { noFilter, type OverviewFilter } from './content.ts';

/** What the overview shows, and what its keys do. */
export type OverviewControls = Pick<Display, 'suspend' | 'repair' | 'onQuit'> & {
  readonly overview: Overview;
  /** The cluster on which the cursor starts; null for the worst. */
  readonly initialCluster: string | null;
  readonly onOpen: (name: string) => void;
};

/** How far each key moves the cursor, for a page of this many rows. */
const moves = (page: number): Readonly<Record<KeyName, number>> => ({
  down: 1,
  j: 1,
  up: -1,
  k: -1,
  'page-down': page,
  'page-up': -page,
  end: Number.POSITIVE_INFINITY,
  home: Number.NEGATIVE_INFINITY,
});

const indexOrFirst = (rows: readonly OverviewRow[], name: string | null): number =>
  Math.max(
    0,
    rows.findIndex((row) => row.name === name),
  );

/** Returns the row that is `step` rows from index `from`. Single steps wrap around, as in every menu. */
function rowAfterMove(rows: readonly OverviewRow[], from: number, step: number): OverviewRow | undefined {
  if (Math.abs(step) === 1) return rows.at((from + step) % rows.length);
  return rows.at(Math.min(Math.max(0, from + step), rows.length - 1));
}

/** Returns the clusters whose name, state, lock or peers have all words of the filter. */
const matching = (rows: readonly OverviewRow[], { text }: OverviewFilter): readonly OverviewRow[] =>
  rows.filter(({ name, headline, lock, peers }) => {
    const words = [name, headline.text, lock?.text, ...peers.flatMap((peer) => [peer.name, peer.address])];
    return hasAllWords(words.join(' '), text);
  });

const withTypedText = ({ text, former }: OverviewFilter, added: string): OverviewFilter => ({
  text: (text + printable(added)).slice(0, fieldLength.filter),
  former,
});

/** Returns the filter after a key was pressed; null if the key is not meant for the filter. */
function filterAfterKey(filter: OverviewFilter, name: KeyName): OverviewFilter | null {
  // `former` is the text that Esc brings back. It is set only while the filter is typed.
  const { text, former } = filter;
  const isTyping = former !== null;
  if (!isTyping) {
    if (name === '/') return { text, former: text };
    if (name === 'esc' && text !== '') return noFilter;
    return null;
  }
  if (name === 'esc') return { text: former, former: null };
  if (name === 'enter') return { text, former: null };
  if (name === 'backspace') return { text: [...text].slice(0, -1).join(''), former };
  if (name === 'ctrl-u') return { text: '', former };
  const isCharacter = [...name].length === 1;
  return isCharacter ? withTypedText(filter, name) : null;
}

/**
 * Returns the rows of the overview and the index of the selected one, and handles the keys. The rows are sorted worst
 * first and may move, so the cursor holds a cluster's name. A null cursor selects the first row, and is pinned to a
 * cluster once all were checked or a key is pressed. `page` is the number of rows on the screen.
 */
export function useOverview(controls: OverviewControls, page: number) {
  const { overview, onOpen, onQuit } = controls;
  const all = useSyncExternalStore(overview.subscribe, overview.snapshot);
  // Key handlers read `current()`, since two keys may arrive between renders. Rendering reads `state`.
  const filter = useLatest(noFilter);
  const cursor = useLatest(controls.initialCluster);
  const [showsHelp, setShowsHelp] = useState(false);
  const [singleKey] = useState(() => new SingleKey());
  const suspend = useSuspend();
  const areAllChecked = all.every(({ verdict }) => verdict !== null);
  const worstCluster = areAllChecked ? all[0]?.name : undefined;
  useEffect(() => {
    if (cursor.current() === null && worstCluster !== undefined) cursor.set(worstCluster);
  }, [worstCluster, cursor.current, cursor.set]);

  const typeIntoFilter = (added: string): void => {
    const isTyping = filter.current().former !== null;
    if (isTyping) filter.set(withTypedText(filter.current(), added));
  };
  /** Handles the keys that move the cursor or act on the selected cluster. */
  const onListKey = (name: KeyName): void => {
    const rows = matching(all, filter.current());
    const at = indexOrFirst(rows, cursor.current());
    // Any other key moves by 0, which pins the cursor to the selected cluster.
    const step = moves(page)[name] ?? 0;
    const row = rowAfterMove(rows, at, step);
    if (row) cursor.set(row.name);
    // Enter is ignored if it arrives in one chunk with other keys, which would land in the console that it opens.
    if (name === 'enter' && row?.canOpen) singleKey.whenAlone(() => onOpen(row.name));
    if (name === 'r' && row) overview.checkAgain(row.name);
  };
  const onKey = (name: KeyName): void => {
    const edited = filterAfterKey(filter.current(), name);
    if (edited !== null) {
      filter.set(edited);
      setShowsHelp(false);
      return;
    }

    onListKey(name);
    if (name === 'ctrl-l') controls.repair();
    if (name === 'ctrl-z') suspend(controls.suspend);
    setShowsHelp(name === '?' && !showsHelp);
    if (name === 'q' || name === 'ctrl-c' || (name === 'esc' && !showsHelp)) onQuit();
  };
  useInput((input, key) => {
    singleKey.count();
    const names = parseKeys(input, key);
    if (names.length === 0 && !key.ctrl) typeIntoFilter(input);
    for (const name of names) onKey(name);
  });
  usePaste(typeIntoFilter);
  const rows = matching(all, filter.state);
  return { all, rows, selected: indexOrFirst(rows, cursor.state), showsHelp, filter: filter.state };
}
