import { displayName } from '../../cluster/describe.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenInput } from '../screen-input.ts';
import type { Screen } from '../screens.ts';
import { blank, type Line, line, span, wrap } from '../spans.ts';
import { linkLegend, linkTable, linkTableFits } from './link-table.ts';
import { page } from './page.ts';

/** The groups of peers that are linked; one line where all are. */
function groupLines({ model: { view }, columns }: ScreenInput): readonly Line[] {
  const { cliques } = view.quorum.mesh;
  const grouped = new Set(cliques.flat());
  const alone = view.peers.map(({ id }) => id).filter((id) => !grouped.has(id));
  if (cliques.length === 1 && alone.length === 0) return [line(' All peers are linked.', 'good')];
  const named = (label: string, ids: readonly string[]): readonly Line[] =>
    wrap(`${label}: ${ids.map((id) => displayName(view, id)).join(' ')}`, columns - 1).map((text) =>
      line(` ${text}`),
    );
  return [
    ...cliques.flatMap((ids, index) => named(`group ${index + 1}`, ids)),
    ...(alone.length === 0 ? [] : named('no link to anybody', alone)),
  ];
}

/** Every pair of peers: a row is what that peer says of its links. */
export function linksScreen(scene: ScreenInput, at: Extract<Screen, { screen: 'links' }>): Drawing {
  const { model, columns } = scene;
  const all = model.view.peers.length;
  const fits = linkTableFits(model, columns - 1);
  const maxLeft = Math.max(0, all - fits);
  const left = Math.min(at.left ?? 0, maxLeft);
  const table = linkTable(model, columns - 1, left).map((parts): Line => [span(' '), ...parts]);
  const drawn = page(scene, 'links', {
    title: maxLeft === 0 ? 'LINKS' : `LINKS   columns ${left + 1}-${left + fits} of ${all} (Left, Right)`,
    lines: [...table, blank, [span(' '), ...linkLegend], blank, ...groupLines(scene)],
    scroll: at.scroll,
    name: 'the links',
  });
  return { ...drawn, maxLeft };
}
