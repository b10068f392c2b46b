import { count, percent } from '../../base/text/words.ts';
import { displayName } from '../../cluster/describe/describe.ts';
import type { RingVersion, Share } from '../../cluster/ipam/ring.ts';
import { byNumbers } from '../../host/release.ts';
import { labelled } from '../canvas/box.ts';
import { bar } from '../canvas/glyphs.ts';
import { blank, type Line, line, span } from '../canvas/spans.ts';
import { type Column, columnWidth, drawRows } from '../canvas/table.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenContext } from '../screen-context.ts';
import { page } from './page.ts';

const ownerName = ({ nickname, name }: Share): string => nickname || name;

/** Draws one line for each owner of addresses: its name, a bar, its share and its number of addresses. */
const shareLines = (shares: readonly Share[], columns: number): readonly Line[] => {
  const name: Column<Share> = { cell: ownerName, minWidth: 4, maxWidth: 24, padding: [3, 2] };
  const barWidth = Math.max(4, Math.min(40, columns - columnWidth(name, shares) - 32));
  return drawRows<Share>(
    [
      name,
      {
        cell: ({ share, known }) => span(bar(share, barWidth), known ? 'good' : 'critical'),
        width: barWidth,
      },
      { cell: ({ share }) => percent(share), minWidth: 4, align: 'right', padding: [2, 0] },
      { cell: ({ size }) => count(size), minWidth: 9, align: 'right', padding: [2, 0] },
      { cell: ({ known }) => span(known ? '' : '  unreachable', 'critical') },
    ],
    shares.toSorted((a, b) => byNumbers(ownerName(a), ownerName(b))),
  );
};

/** Draws the screen that shows which peer owns how many addresses, once for each version of the ring. */
export function addressesScreen(context: ScreenContext): Drawing {
  const { model, columns } = context;
  const { range, rangeSize, rings } = model.view.space;
  const holders = (ring: RingVersion): string =>
    ring.observers.map((id) => displayName(model.view, id)).join(' ');
  const heading = (ring: RingVersion): readonly Line[] =>
    rings.length === 1
      ? [line(` All ${ring.observers.length} peers that answer agree.`, 'good')]
      : labelled(' ', `${holders(ring)} say:`, columns - 1, 'critical');
  return page(context, 'addresses', {
    title: `ADDRESSES ${range ?? ''}${rangeSize === null ? '' : `, ${count(rangeSize)} in all`}`,
    lines:
      rings.length === 0
        ? [line(' No addresses are allocated yet: run weave prime first.')]
        : rings.flatMap((ring) => [...heading(ring), blank, ...shareLines(ring.shares, columns), blank]),
    name: 'the addresses',
  });
}
