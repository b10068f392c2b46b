import { formatCount, formatPercent } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { formatKnownCount } from '../../cluster/containers/listing.ts';
import { labelOfName } from '../../cluster/describe/labels.ts';
import { formatHosts } from '../../cluster/describe/names.ts';
import { describeAddressUse, peerAddressUse } from '../../cluster/ipam/address-use.ts';
import type { OwnerShare, RingVersion } from '../../cluster/ipam/ring.ts';
import { compareNumerically } from '../../host/release.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenContext } from '../screen-context.ts';
import { shareBar } from '../text/glyphs.ts';
import { blank, type Line, line, span, wrapWithLabel } from '../text/spans.ts';
import { type Column, columnWidth, drawRows } from '../text/table.ts';
import { drawPage } from './page.ts';

/** The width kept free for the percentage, the number of owned addresses, the word "unreachable" and padding. */
const reservedWidth = 35;

const ownerName = ({ nickname, name }: OwnerShare): string => nickname || name;

/** Draws one line for each owner of addresses: its name, a bar, its share, and how many it owns, uses and has free. */
const shareLines = (view: ClusterView, shares: readonly OwnerShare[], columns: number): readonly Line[] => {
  const useByPeerName = new Map(view.peers.map((peer) => [peer.name, peerAddressUse(view, peer)]));
  const labels = new Map(view.peers.map(({ id, name }) => [name, view.labels?.get(id)?.label]));
  const countColumn = (kind: 'used' | 'free'): Column<OwnerShare> => ({
    cell: ({ name }) => `${formatKnownCount(useByPeerName.get(name)?.[kind] ?? null)} ${kind}`,
    align: 'right',
    padding: [2, 0],
  });
  const counts = [countColumn('used'), countColumn('free')];
  const countsWidth = counts.reduce((sum, column) => sum + columnWidth(column, shares) + 2, 0);
  const nameColumn: Column<OwnerShare> = {
    cell: (owner) => labels.get(owner.name) ?? labelOfName(view, ownerName(owner)),
    minWidth: 4,
    maxWidth: 24,
    padding: [3, 2],
  };
  const roomForBar = columns - columnWidth(nameColumn, shares) - countsWidth - reservedWidth;
  const barWidth = Math.max(4, Math.min(40, roomForBar));
  return drawRows<OwnerShare>(
    [
      nameColumn,
      {
        cell: ({ share, known: isReachable }) => ({
          text: shareBar(share, barWidth),
          tone: isReachable ? 'good' : 'critical',
          isBar: true,
        }),
        width: barWidth,
      },
      { cell: ({ share }) => formatPercent(share), minWidth: 4, align: 'right', padding: [2, 0] },
      { cell: ({ size }) => formatCount(size), minWidth: 9, align: 'right', padding: [2, 0] },
      ...counts,
      { cell: ({ known: isReachable }) => span(isReachable ? '' : '  unreachable', 'critical') },
    ],
    shares.toSorted((a, b) => compareNumerically(ownerName(a), ownerName(b))),
  );
};

/**
 * Draws the screen that shows which peer owns how many addresses. If the peers' rings differ, each version is drawn
 * below the
 * names of the peers that report it.
 */
export function addressesScreen(context: ScreenContext): Drawing {
  const { model, columns } = context;
  const { range, rangeSize, rings } = model.view.space;
  const reporterNames = (ring: RingVersion): string => formatHosts(model.view, ring.reporters);
  const heading = (ring: RingVersion): readonly Line[] => {
    if (rings.length === 1) return [line(` All ${ring.reporters.length} peers that answer agree.`, 'good')];
    return wrapWithLabel(' ', `${reporterNames(ring)} say:`, columns - 1, 'critical');
  };
  const title = `ADDRESSES ${range ?? ''}`;
  const lines: Line[] = [];
  if (rings.length === 0) lines.push(line(' No addresses are allocated yet: run weave prime first.'));
  else lines.push(...describeAddressUse(model.view).flatMap((text) => wrapWithLabel(' ', text, columns - 1)));
  for (const ring of rings) {
    lines.push(...heading(ring), blank, ...shareLines(model.view, ring.shares, columns), blank);
  }
  return drawPage(context, {
    title: rangeSize === null ? title : `${title}, ${formatCount(rangeSize)} in all`,
    lines,
    name: 'the addresses',
  });
}
