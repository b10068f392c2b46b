import { memoize } from '../../base/memoize.ts';
import { width } from '../../base/text/width.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { describeRow, type PeerRow } from '../../cluster/describe/describe.ts';
import { wideColumns } from '../canvas/box.ts';
import { bar, severityGlyph } from '../canvas/glyphs.ts';
import { cell, type Line, line, span } from '../canvas/spans.ts';
import type { ScreenContext } from '../screen-context.ts';
import { clamp } from '../ui-state.ts';

const rowsOf = memoize((view: ClusterView) => view.peers.map((peer) => describeRow(view, peer)));

/** The title of the table, where there is room for one, and a way to draw each row of it. */
export function peerTable(scene: ScreenContext): {
  readonly title: readonly Line[];
  readonly row: (peer: PeerView, cursor: boolean) => Line;
} {
  const { view } = scene.model;
  const wide = scene.columns >= wideColumns;
  const rows = rowsOf(view);
  // All rows share these widths, so that nothing moves while the list scrolls.
  const widest = (of: (row: PeerRow) => string): number => Math.max(0, ...rows.map((row) => width(of(row))));
  const stateWidth = widest(({ state }) => state.text);
  const nameWidth = clamp(
    widest(({ name }) => name),
    2,
    wide ? 20 : 12,
  );
  const addressWidth = clamp(
    widest(({ address }) => address),
    7,
    wide ? 24 : 15,
  );
  const title = [
    ` ${cell('PEER', stateWidth + nameWidth + 8)}`,
    cell('address', addressWidth + 3),
    cell('links', 11),
    cell('addresses', 18),
    'config',
  ];
  const row = (peer: PeerView, cursor: boolean): Line => {
    const { state, name, address, links, share, files } = describeRow(view, peer);
    const start = [
      span(cursor ? ' ▸ ' : '   ', 'strong'),
      span(`${severityGlyph[state.tone]} ${cell(state.text, stateWidth)}`, state.tone),
      span(`  ${cell(name, nameWidth)}  `, cursor ? 'strong' : 'plain'),
      span(cell(address, addressWidth)),
    ];
    if (wide)
      return [
        ...start,
        span(`   ${cell(links, 11)}${bar(peer.ipam.share ?? 0, 10)} ${cell(share, 4, 'right')}   `),
        span(files.text, files.tone),
      ];
    const linksWidth = Math.max(6, 4 + 2 * String(view.peers.length).length);
    return [...start, span(`   links ${cell(links, linksWidth)}   addresses ${share}`)];
  };
  return { title: wide ? [line(title.join(''), 'strong')] : [], row };
}
