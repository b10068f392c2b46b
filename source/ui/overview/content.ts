import { clean } from '../../base/text/clean.ts';
import { plural } from '../../base/text/formatting.ts';
import { truncate, width as widthOf } from '../../base/text/width.ts';
import type { PeerRow } from '../../cluster/describe/peer-status.ts';
import type { OverviewRow } from '../../session/overview/overview.ts';
import type { SummaryText } from '../../session/overview/summary.ts';
import type { KeyHint } from '../body.ts';
import { fittingHints } from '../key-hints.ts';
import {
  firstLines,
  frameHeight,
  type PaneContent,
  separated,
  textWidth,
  thinPane,
  usableWidth,
  wideColumns,
} from '../pane-content.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { badgeTone } from '../text/palette.ts';
import { fitText, type Line, line, plainText, type Span, span, wrap, wrapWithLabel } from '../text/spans.ts';
import { type Column, columnWidth, drawTable, layOutTable } from '../text/table.ts';

// Draws the overview, the screen that lists all configured clusters, worst first, above the details of the selected
// one. Start at `overviewContent`. A tone is the role of a text, such as `warning`, which decides its colour.

/**
 * The text by which the overview filters its clusters. While it is typed, `former` is the text that Esc brings back;
 * otherwise `former` is null.
 */
export type OverviewFilter = { readonly text: string; readonly former: string | null };

/** The filter that lets every cluster through. */
export const noFilter: OverviewFilter = { text: '', former: null };

/** Returns the name of a cluster as it can be printed. An invalid config entry may have any characters. */
const printableName = ({ name }: OverviewRow): string => clean(name, 100);

const signOf = ({ tone }: SummaryText): string => (tone === 'unknown' ? '?' : severityGlyph[tone]);

const withSign = (text: SummaryText): Span => span(`${signOf(text)} ${text.text}`, text.tone);

const isTrouble = ({ tone }: SummaryText): boolean => tone === 'critical' || tone === 'warning';

/** Returns how many clusters are in each state, worst first: `1 needs attention`, `3 healthy`. */
const countStates = (rows: readonly OverviewRow[]): readonly SummaryText[] => {
  const count = (...tones: readonly SummaryText['tone'][]) =>
    rows.filter(({ headline }) => tones.includes(headline.tone)).length;
  const troubled = count('critical', 'warning');
  const severity = count('critical') > 0 ? 'critical' : 'warning';
  const states = [
    { clusters: troubled, tone: severity, words: troubled === 1 ? 'needs attention' : 'need attention' },
    { clusters: count('unknown'), tone: 'unknown', words: 'not known' },
    { clusters: count('plain'), tone: 'plain', words: 'checking' },
    { clusters: count('info'), tone: 'info', words: 'healthy so far' },
    { clusters: count('good'), tone: 'good', words: 'healthy' },
  ] as const;
  return states
    .filter(({ clusters }) => clusters > 0)
    .map(({ clusters, tone, words }) => ({ tone, text: `${clusters} ${words}` }));
};

const lockText = ({ lock, isReadOnly }: OverviewRow, textIfUnknown = '?'): string =>
  `${lock?.text ?? textIfUnknown}${isReadOnly ? ', read-only' : ''}`;

/** The usual blank space to the left and right of a column. */
const padding = [0, 2] as const;

/** Returns the columns of a table of this width. STATE gets what the others leave. */
const clusterColumns = (rows: readonly OverviewRow[], width: number): readonly Column<OverviewRow>[] => {
  const maxWidth = Math.max(7, Math.floor(width / 4));
  const leadingColumns: readonly Column<OverviewRow>[] = [
    { cell: (_, isSelected) => (isSelected ? '▸' : ''), width: 2 },
    {
      title: 'CLUSTER',
      cell: (row) => span(printableName(row), row.color === null ? 'strong' : badgeTone(row.color)),
      minWidth: 7,
      maxWidth,
    },
    { title: 'READY', cell: ({ ready }) => ready ?? '?', minWidth: 6, padding: [2, 2] },
    { title: 'LOCK', cell: (row) => span(lockText(row), row.lock?.tone), minWidth: 4, maxWidth, padding },
  ];
  let used = 0;
  for (const column of leadingColumns) {
    const [left, right] = column.padding ?? [0, 0];
    used += left + columnWidth(column, rows) + right;
  }
  return [
    ...leadingColumns,
    { title: 'STATE', cell: ({ headline }) => withSign(headline), width: Math.max(1, width - used) },
  ];
};

/** Returns how many clusters the table shows at once, so that it takes at most about 60% of the screen's height. */
export const pageSize = (height: number): number => Math.max(1, Math.floor(height * 0.6) - frameHeight - 2);

const tablePane = (
  rows: readonly OverviewRow[],
  selected: number,
  width: number,
  rowsPerPage: number,
  filter: string,
): PaneContent => {
  const { header, drawRow } = layOutTable(clusterColumns(rows, textWidth(width)), rows);
  // The selected row stays in the middle, except at both ends of the list.
  const top = Math.max(0, Math.min(selected - Math.floor(rowsPerPage / 2), rows.length - rowsPerPage));
  const shown = rows.slice(top, top + rowsPerPage);
  const lines = shown.map((row, index) => {
    const isSelected = top + index === selected;
    if (isSelected) return line(fitText(plainText(drawRow(row, isSelected)), textWidth(width)), 'selected');
    return drawRow(row);
  });
  const position = line(` ${top + 1} to ${top + shown.length} of ${rows.length} `, 'dim');
  const title = filter === '' ? 'clusters, worst first' : `clusters, worst first; filtered by "${filter}"`;
  const content = rows.length === 0 && filter ? [line('No cluster matches.')] : [header, ...lines];
  return {
    ...thinPane(title, width, content),
    footer: shown.length < rows.length ? position : [],
  };
};

/** Wraps the details of a cluster. A finding has its sign, and other texts are indented below it. */
const detailLines = ({ details }: OverviewRow, width: number): readonly Line[] =>
  details.flatMap((detail) =>
    wrap(detail.text, width - 2).map((text, index) => [
      span(index === 0 && detail.tone !== 'plain' ? `${signOf(detail)} ` : '  ', detail.tone),
      span(text, isTrouble(detail) ? 'strong' : 'plain'),
    ]),
  );

const peerColumns: readonly Column<PeerRow>[] = [
  { title: 'PEER', cell: ({ name }) => name, minWidth: 4, maxWidth: 24, padding },
  { title: 'STATE', cell: ({ state }) => withSign(state), minWidth: 5, padding },
  { title: 'ADDRESS', cell: ({ address }) => address, minWidth: 7, maxWidth: 24, padding },
  { title: 'LINKS', cell: ({ links }) => links },
];

/** Returns the panes about one cluster, in `room` lines. A narrow screen has its peers in the same pane. */
const detailPanes = (row: OverviewRow | undefined, columns: number, room: number): readonly PaneContent[] => {
  if (row === undefined || room <= frameHeight) return [];
  const peers = row.peers.length > 0 ? drawTable(peerColumns, row.peers) : [];
  const hasSidePane = columns >= wideColumns && peers.length > 0;
  const sideWidth = hasSidePane ? Math.floor(usableWidth(columns) * 0.45) : 0;
  const width = usableWidth(columns) - sideWidth;
  const howToSeeAll = row.statusCommand ?? 'Enter';
  const fitted = (lines: readonly Line[]) => firstLines(lines, room - frameHeight, howToSeeAll);
  const details = detailLines(row, textWidth(width));
  const { tone } = row.headline;
  const needsAttention = tone === 'critical' || tone === 'warning' || tone === 'unknown';
  const main: PaneContent = {
    ...thinPane(printableName(row), width, fitted(separated(details, hasSidePane ? [] : peers))),
    ...(needsAttention && { frame: 'heavy', tone }),
  };
  return hasSidePane ? [main, thinPane(`peers: ${row.ready} ready`, sideWidth, fitted(peers))] : [main];
};

const help = [
  ['Enter', 'open the dashboard of the cluster; there, C leads back here'],
  ['Up Down', 'select a cluster; so do j, k, PgUp, PgDn, Home and End'],
  ['r', 'check the selected cluster now'],
  ['/', 'filter the clusters by name, state, lock or peer; Esc clears the filter'],
  ['q Esc', 'quit'],
] as const;

/** Returns the pane that explains the keys, in `room` lines. */
const helpPanes = (columns: number, room: number): readonly PaneContent[] => {
  const width = usableWidth(columns);
  const lines = help.flatMap(([key, does]) =>
    wrapWithLabel(span(key.padEnd(9), 'key'), does, textWidth(width)),
  );
  return room > frameHeight ? [thinPane('HELP', width, lines.slice(0, room - frameHeight))] : [];
};

/**
 * Returns the key hints for the selected cluster. Its name is cut so that the essential hints fit into `columns`. The
 * default width is for a screen reader, which gets the whole name.
 */
const keysFor = (row: OverviewRow | undefined, filter = noFilter, columns = 200): readonly KeyHint[] => {
  const hint = (key: string, label: string): KeyHint => ({ key, label, isEssential: false });
  const essential = (key: string, label: string): KeyHint => ({ key, label, isEssential: true });
  const isTypingFilter = filter.former !== null;
  if (isTypingFilter) return [essential('Enter', 'keep'), essential('Esc', 'cancel')];
  const filtering = filter.text === '' ? hint('/', 'filter') : hint('Esc', 'clear filter');
  const generalHints = [hint('Up Down', 'select'), filtering, hint('?', 'help'), essential('q', 'quit')];
  if (!row?.canOpen) return generalHints;
  const essentialHintsWidth = 21;
  const name = truncate(printableName(row), Math.max(4, columns - essentialHintsWidth));
  return [essential('Enter', `open ${name}`), hint('r', 'check again'), ...generalHints];
};

/** The clusters of the overview, those of them that pass its filter, and the index of the selected one among these. */
type OverviewState = {
  readonly all: readonly OverviewRow[];
  readonly rows: readonly OverviewRow[];
  readonly selected: number;
  readonly showsHelp: boolean;
  readonly filter: OverviewFilter;
};

/**
 * Returns what the overview shows on a screen of this size: its first line, the clusters, the selected one,
 * and the keys.
 */
export const overviewContent = (
  { all, rows, selected, showsHelp, filter }: OverviewState,
  columns: number,
  height: number,
) => {
  const isTypingFilter = filter.former !== null;
  const filterField = isTypingFilter ? [span(`Filter: ${filter.text}`), span('_', 'strong')] : [];
  const fieldWidth = filterField.length === 0 ? 0 : widthOf(plainText(filterField)) + 2;
  const row = rows[selected];
  const table = tablePane(rows, selected, usableWidth(columns), pageSize(height), filter.text);
  const headerAndKeyBarHeight = 2;
  const room = height - table.lines.length - frameHeight - headerAndKeyBarHeight;
  return {
    header: [
      span(` ${plural(all.length, 'cluster')} `, 'inverse'),
      ...countStates(all).flatMap((count, index) => [span(index === 0 ? ' ' : '   '), withSign(count)]),
    ],
    table,
    panes: showsHelp ? helpPanes(columns, room) : detailPanes(row, columns, room),
    field: filterField,
    keys: fittingHints(keysFor(row, filter, columns), columns - 2 - fieldWidth),
  };
};

function spokenRow(row: OverviewRow): string {
  const ready = row.ready ?? 'not known';
  const lock = lockText(row, 'not known');
  return `${printableName(row)}: ${row.headline.text}. Peers ready: ${ready}. Lock: ${lock}.`;
}

/**
 * Returns the overview as sentences for a screen reader: every cluster, then the details of the selected one,
 * and the keys.
 */
export const spokenOverview = (
  rows: readonly OverviewRow[],
  selected: number,
  filter = noFilter,
): readonly string[] => {
  const row = rows[selected];
  const states = countStates(rows).map(({ text }) => text);
  const keys = keysFor(row, filter).map(({ key, label }) => `${key} ${label}`);
  const sentences = [`${plural(rows.length, 'cluster')}: ${states.join(', ')}.`, ...rows.map(spokenRow)];
  if (row) sentences.push(`Selected: ${printableName(row)}.`, ...row.details.map(({ text }) => text));
  if (filter.text !== '' || filter.former !== null) sentences.push(`Filter: ${filter.text}`);
  sentences.push(`Keys: ${keys.join(', ')}.`);
  return sentences;
};
