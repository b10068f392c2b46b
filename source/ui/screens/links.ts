import { width } from '../../base/text/width.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { describeBrokenLinks } from '../../cluster/describe/broken-links.ts';
import { formatHosts, proseForView } from '../../cluster/describe/names.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { describeTransports } from '../../cluster/describe/transport.ts';
import { type LinkState, linkState } from '../../cluster/link-states.ts';
import { isInMaintenance } from '../../cluster/maintenance.ts';
import { describeJoining } from '../../cluster/members/joining.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Model } from '../../session/model.ts';
import type { Drawing } from '../drawing.ts';
import { separated } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { indented, type Line, line, plainText, type Span, span, wrapWithLabel } from '../text/spans.ts';
import { type Column, drawTable } from '../text/table.ts';
import type { ScreenOf } from '../ui-state.ts';
import { drawPage } from './page.ts';

const pending = span('◐', 'warning');
const broken = span('✖', 'critical');
const planned = span('○', 'info');

/** The symbol for each state of one direction of a link. */
export const linkSign: Readonly<Record<LinkState, Span>> = {
  established: span('●', 'good'),
  pending,
  connecting: pending,
  retrying: broken,
  failed: broken,
  none: broken,
  unknown: span('?', 'unknown'),
};

/** Draws the line that explains the symbols in a matrix. It leaves out the others, so that a `✖` always means a fault. */
export function legend(
  matrix: readonly Line[],
  ...entries: readonly (readonly [sign: Span, meaning: string])[]
): Line {
  const text = matrix.map(plainText).join();
  return [...entries, [linkSign.unknown, 'unknown'] as const]
    .filter(([sign]) => text.includes(sign.text))
    .flatMap(([sign, meaning], index) => [span(index > 0 ? '  ' : ''), sign, span(` ${meaning}`, 'dim')]);
}

/** Draws the line that explains the symbols in a matrix of links. */
export const linkLegend = (matrix: readonly Line[]): Line =>
  legend(
    matrix,
    [linkSign.established, 'linked'],
    [pending, 'pending'],
    [broken, 'none'],
    [planned, 'planned'],
  );

const cellWidth = 3;

/** Whether names fit above the cells of the table. */
const hasShortNames = ({ view }: Model): boolean =>
  view.peers.every(({ id }) => width(displayName(view, id)) <= 2);

/** Returns the width of the first column: a name, with a number before it if names are long. */
const labelWidth = (model: Model): number => {
  if (hasShortNames(model)) return 4;
  return Math.max(0, ...model.view.peers.map(({ id }) => width(displayName(model.view, id)))) + 5;
};

/** Returns the terminal columns that the matrix of links needs to show all peers. */
export const matrixWidth = (model: Model): number => labelWidth(model) + model.view.peers.length * cellWidth;

/** Returns how many peers fit beside each other in the table. */
const fittingPeerCount = (model: Model, columns: number): number =>
  Math.max(1, Math.floor((columns - labelWidth(model)) / cellWidth));

/**
 * Draws a matrix of all pairs of peers from `firstColumn` on: a row has the `sign` from its peer to each other peer.
 * Names that don't fit above the cells are replaced by numbers there.
 */
export function peerMatrix(
  model: Model,
  columns: number,
  sign: (from: PeerView, to: HostAddress) => Span,
  firstColumn = 0,
): readonly Line[] {
  const { view } = model;
  const usesNamesAsTitles = hasShortNames(model);
  const rows = view.peers.map((peer, index) => ({
    peer,
    name: displayName(view, peer.id),
    number: `${index + 1}`,
  }));
  type Row = (typeof rows)[number];
  const label: Column<Row> = {
    cell: ({ name, number }) => (usesNamesAsTitles ? name : `${number.padStart(2)} ${name}`),
    width: labelWidth(model),
  };
  const targets = rows.slice(firstColumn, firstColumn + fittingPeerCount(model, columns)).map(
    (target): Column<Row> => ({
      title: usesNamesAsTitles ? target.name : target.number,
      cell: (row) => (row === target ? span('·', 'dim') : sign(row.peer, target.peer.id)),
      width: cellWidth,
    }),
  );
  return drawTable([label, ...targets], rows);
}

/** Returns the symbol for what a peer reports of its link to another; a dot if they need no direct link. */
export const signOfLink =
  (view: ClusterView) =>
  (from: PeerView, to: HostAddress): Span => {
    if (from.indirect?.has(to)) return span('·', 'dim');
    const state = linkState(from, to);
    const isPlanned = state !== 'established' && [from.id, to].some((id) => isInMaintenance(view, id));
    return isPlanned ? planned : linkSign[state];
  };

/** Draws a sentence for each peer that lacks links, the one that lacks most first. */
export const brokenLinkLines = (view: ClusterView, columns: number): readonly Line[] =>
  describeBrokenLinks(view).flatMap((text) => wrapWithLabel(span('✖ ', 'critical'), text, columns));

const linksProveLittle =
  "Weave may take a minute to notice a lost link, and a link doesn't prove that containers can talk. t tests that now.";

/** Draws the groups of peers that are linked with each other; a single sentence if there is only one group. */
function groupLines({ model: { view }, columns }: ScreenContext): readonly Line[] {
  const { cliques, answering: answeringCount } = view.quorum.mesh;
  const grouped = new Set(cliques.flat());
  const isolated = view.peers.map(({ id }) => id).filter((id) => !grouped.has(id));
  if (cliques.length === 1 && isolated.length === 0) {
    if (answeringCount < view.peers.length)
      return [line(' Not all peers answer. Weave may take a minute to notice a lost link.')];
    const isPartialMesh = view.peers.some(({ indirect }) => indirect);
    const allLinkedText = isPartialMesh
      ? ' All links of this partial mesh are up.'
      : ' All peers are linked.';
    const lacksDirectLinks = view.peers.some(({ links }) => links.established < links.expected);
    if (lacksDirectLinks) return [line(' Some peers reach each other only through others.', 'warning')];
    return [line(allLinkedText, 'good'), ...wrapWithLabel(' ', linksProveLittle, columns)];
  }
  const groupLine = (label: string, ids: readonly string[]): readonly Line[] =>
    wrapWithLabel(' ', `${label}: ${formatHosts(view, ids)}`, columns);
  return [
    ...cliques.flatMap((ids, index) => groupLine(`group ${index + 1}`, ids)),
    ...(isolated.length === 0 ? [] : groupLine('no link to anybody', isolated)),
  ];
}

/** Draws the screen with the links between all pairs of peers. */
export function linksScreen(context: ScreenContext, at: ScreenOf<'links'>): Drawing {
  const { model, columns } = context;
  const peerCount = model.view.peers.length;
  const visibleCount = fittingPeerCount(model, columns - 1);
  // The matrix scrolls sideways. `left` is the index of the first peer whose column is shown.
  const maxLeft = Math.max(0, peerCount - visibleCount);
  const left = Math.min(at.left ?? 0, maxLeft);
  const table = peerMatrix(model, columns - 1, signOfLink(model.view), left).map(indented);
  const brokenLinks = brokenLinkLines(model.view, columns - 1).map(indented);
  const transports = describeTransports(model.view).flatMap((text) =>
    wrapWithLabel(' ', proseForView(model.view, text), columns - 1),
  );
  const joining = describeJoining(model.view);
  const drawn = drawPage(context, {
    title:
      maxLeft === 0
        ? 'LINKS'
        : `LINKS   columns ${left + 1}-${left + visibleCount} of ${peerCount} (Left, Right)`,
    lines: [
      ...separated(brokenLinks, table, [indented(linkLegend(table))], groupLines(context), transports),
      ...(joining === null ? [] : [line(` ${joining}`)]),
    ],
    name: 'the links',
  });
  return { ...drawn, maxLeft };
}
