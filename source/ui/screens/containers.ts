import { memoize } from '../../base/memoize.ts';
import { endSentence, formatCount, plural } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import {
  currentContainers,
  describeContainerRow,
  describeUnstarted,
  foldNames,
  type ListedContainer,
  listContainers,
} from '../../cluster/containers/listing.ts';
import type { ContainerSearch } from '../../cluster/containers/search.ts';
import { listUnstarted } from '../../cluster/containers/waits.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { describeSearchNotes } from '../../cluster/describe/search-notes.ts';
import { countContainers, type HostContainers } from '../../host/containers.ts';
import type { HostState } from '../../host/host-state.ts';
import { type PaneContent, textWidth, thinPane } from '../pane-content.ts';
import { type Line, line, lineWidth, paragraph, span, wrapWithLabel } from '../text/spans.ts';
import { type Column, drawTable, layOutTable } from '../text/table.ts';

const toRow = (container: ListedContainer) => ({ ...describeContainerRow(container), container });

type Row = ReturnType<typeof toRow> & { readonly host?: string };

/** Returns the columns of a table of containers, without the DNS names. `indent` is the space before the first. */
const containerColumns = ({
  indent,
  maxNameWidth,
}: {
  indent: number;
  maxNameWidth: number;
}): readonly Column<Row>[] => [
  { title: 'CONTAINER', cell: ({ name }) => name, minWidth: 9, maxWidth: maxNameWidth, padding: [indent, 2] },
  { title: 'ADDRESS', cell: ({ addresses }) => addresses, minWidth: 7, maxWidth: 37, padding: [0, 2] },
  {
    title: 'ATTACHED',
    cell: ({ attached, container }) => span(attached, container.isCutOff ? 'critical' : 'plain'),
    minWidth: 8,
    padding: [0, 2],
  },
];
const dnsColumn: Column<Row> = { title: 'DNS NAMES', cell: ({ dnsNames }) => dnsNames };

/** Draws the containers of a host. DNS names that don't fit into a row get lines of their own, so that none is cut. */
const containerTable = memoize((containers: HostContainers, columns: number): readonly Line[] => {
  const rows = listContainers(containers).map(toRow);
  if (rows.length === 0) return [];
  const { header, drawRow } = layOutTable(
    [...containerColumns({ indent: 3, maxNameWidth: Math.max(20, columns - 52) }), dnsColumn],
    rows,
  );
  const rowLines = (row: Row): readonly Line[] => {
    const whole = drawRow(row);
    if (lineWidth(whole) <= columns) return [whole];
    const names = foldNames(row.container.dnsNames ?? [], ' ') || row.dnsNames;
    return [drawRow({ ...row, dnsNames: '' }), ...wrapWithLabel('     ', names, columns)];
  };
  return [header, ...rows.flatMap(rowLines)];
});

/** Draws the containers of a host under their title. If they are not known now, it shows those of the last reading. */
export function containerSection(host: HostState, columns: number): readonly Line[] {
  const containers = currentContainers(host);
  if (containers.known) {
    const title = line(` CONTAINERS: ${formatCount(countContainers(containers.value))}`, 'strong');
    const lines = [title, ...containerTable(containers.value, columns)];
    for (const { name, unstarted } of listUnstarted(host)) {
      if (unstarted) lines.push(...wrapWithLabel('   ', describeUnstarted(name, unstarted), columns));
    }
    if (containers.value.unlisted)
      lines.push(line(`   ${formatCount(containers.value.unlisted)} more are not listed.`));
    return lines;
  }
  const last = host.lastReading?.facts.containers;
  const lastReadingTable = last?.known ? containerTable(last.value, columns) : [];
  return [
    line(lastReadingTable.length > 0 ? ' CONTAINERS at the last reading, not now' : ' CONTAINERS', 'strong'),
    ...wrapWithLabel('   ', endSentence(`not known: ${containers.because}`), columns),
    ...lastReadingTable,
  ];
}

/** Draws the containers of a host in one line each, with as many columns as a pane has room for. */
export const containerRows = memoize((containers: HostContainers, columns: number): readonly Line[] => {
  const rows = listContainers(containers).map(toRow);
  const showsAttached = columns > 70 || rows.some(({ container }) => container.isCutOff);
  const maxNameWidth = Math.max(12, Math.floor(columns / 2));
  const wanted = containerColumns({ indent: 0, maxNameWidth }).filter(
    ({ title }) => showsAttached || title !== 'ATTACHED',
  );
  return drawTable([...wanted, dnsColumn], rows);
});

/**
 * Returns the pane with the result of a search, of at most `room` lines of text. Only the matches that fit
 * are laid out.
 */
export function searchPane(
  view: ClusterView,
  search: ContainerSearch,
  width: number,
  room: number,
): PaneContent {
  const { matches, isExact } = search;
  const noteLines = describeSearchNotes(view, search).flatMap((text) => paragraph(text, textWidth(width)));
  if (matches.length === 0) return thinPane('no container matches', width, noteLines.slice(0, room));
  const headerHeight = 1;
  const reservedForNotes = Math.min(2, noteLines.length);
  const shown = matches.slice(0, Math.max(1, room - headerHeight - reservedForNotes));
  const rows = shown.map(({ host, container }) => ({ ...toRow(container), host: displayName(view, host) }));
  const hostColumn: Column<Row> = {
    title: 'HOST',
    cell: ({ host = '' }) => span(host, 'strong'),
    minWidth: 4,
    maxWidth: 24,
    padding: [0, 2],
  };
  const table = drawTable(
    [hostColumn, ...containerColumns({ indent: 0, maxNameWidth: 28 }), dnsColumn],
    rows,
  );
  let title = plural(matches.length, 'container matches', 'containers match');
  if (!isExact) title += ' in part';
  if (shown.length < matches.length) title += `, ${shown.length} shown`;
  // A single line shows a match, not the header.
  const tableLines = room > 1 ? table : table.slice(1);
  return thinPane(title, width, [...tableLines, ...noteLines].slice(0, room));
}
