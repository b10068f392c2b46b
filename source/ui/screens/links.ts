import { width } from '../../base/text/width.ts';
import { displayName } from '../../cluster/describe/describe.ts';
import { type LinkState, linkState } from '../../cluster/links.ts';
import { describeJoining } from '../../cluster/members/joining.ts';
import type { Model } from '../../session/model.ts';
import { labelled } from '../canvas/box.ts';
import { blank, indented, type Line, line, type Span, span } from '../canvas/spans.ts';
import { type Column, drawTable } from '../canvas/table.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { ScreenOf } from '../ui-state.ts';
import { page } from './page.ts';

const [pending, broken] = [span('◐', 'warning'), span('✖', 'critical')];

/** One direction of a link, as a cell of the table. */
export const linkSign: Readonly<Record<LinkState, Span>> = {
  established: span('●', 'good'),
  pending,
  connecting: pending,
  retrying: broken,
  failed: broken,
  none: broken,
  unknown: span('?', 'info'),
};

export const linkLegend: Line = [
  span('● linked', 'good'),
  span('  ◐ pending', 'warning'),
  span('  ✖ no link', 'critical'),
  span('  ? unknown', 'info'),
];

const cellWidth = 3;

/** Whether names fit above the cells of the table. */
const hasShortNames = ({ view }: Model): boolean =>
  view.peers.every(({ id }) => width(displayName(view, id)) <= 2);

/** Columns of the first cell of a row: a name, with a number before it where names are long. */
const labelWidth = (model: Model): number =>
  hasShortNames(model)
    ? 7
    : Math.max(0, ...model.view.peers.map(({ id }) => width(displayName(model.view, id)))) + 5;

/** How many peers fit beside each other. */
const linkTableFits = (model: Model, columns: number): number =>
  Math.max(1, Math.floor((columns - labelWidth(model)) / cellWidth));

/**
 * What each peer says of its link to each other one, from column `from` on. Names that don't fit above the cells are numbers
 * there.
 */
export function linkTable(model: Model, columns: number, from = 0, title = ''): readonly Line[] {
  const { view } = model;
  const short = hasShortNames(model);
  const rows = view.peers.map((peer, index) => ({
    peer,
    name: displayName(view, peer.id),
    number: String(index + 1),
  }));
  type Row = (typeof rows)[number];
  const label: Column<Row> = {
    title,
    cell: ({ name, number }) => (short ? name : `${number.padStart(2)} ${name}`),
    width: labelWidth(model),
  };
  const targets = rows.slice(from, from + linkTableFits(model, columns)).map(
    (target): Column<Row> => ({
      title: short ? target.name : target.number,
      cell: (row) => (row === target ? '─' : linkSign[linkState(row.peer, target.peer.id)]),
      width: cellWidth,
    }),
  );
  return drawTable([label, ...targets], rows);
}

/** The groups of peers that are linked; one line where all are. */
function groupLines({ model: { view }, columns }: ScreenContext): readonly Line[] {
  const { cliques, answering } = view.quorum.mesh;
  const grouped = new Set(cliques.flat());
  const alone = view.peers.map(({ id }) => id).filter((id) => !grouped.has(id));
  if (cliques.length === 1 && alone.length === 0) {
    if (answering < view.peers.length)
      return [line(' Not all peers answer. Weave may take a minute to notice a lost link.')];
    return view.peers.some(({ links }) => links.established < links.expected)
      ? [line(' Some peers reach each other only through others.', 'warning')]
      : [line(' All peers are linked.', 'good')];
  }
  const named = (label: string, ids: readonly string[]): readonly Line[] =>
    labelled(' ', `${label}: ${ids.map((id) => displayName(view, id)).join(' ')}`, columns);
  return [
    ...cliques.flatMap((ids, index) => named(`group ${index + 1}`, ids)),
    ...(alone.length === 0 ? [] : named('no link to anybody', alone)),
  ];
}

/** Every pair of peers: a row is what that peer says of its links. */
export function linksScreen(scene: ScreenContext, at: ScreenOf<'links'>): Drawing {
  const { model, columns } = scene;
  const all = model.view.peers.length;
  const fits = linkTableFits(model, columns - 1);
  const maxLeft = Math.max(0, all - fits);
  const left = Math.min(at.left ?? 0, maxLeft);
  const table = linkTable(model, columns - 1, left).map(indented);
  const joining = describeJoining(model.view);
  const drawn = page(scene, 'links', {
    title: maxLeft === 0 ? 'LINKS' : `LINKS   columns ${left + 1}-${left + fits} of ${all} (Left, Right)`,
    lines: [
      ...table,
      blank,
      [span(' '), ...linkLegend],
      blank,
      ...groupLines(scene),
      ...(joining === null ? [] : [line(` ${joining}`)]),
    ],
    name: 'the links',
  });
  return { ...drawn, maxLeft };
}
