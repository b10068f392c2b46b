import { plural } from '../../base/text/formatting.ts';
import { type ConfigTable, configTable } from '../../cluster/describe/config-table.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { failedResults } from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Tone } from '../canvas/palette.ts';
import { blank, type Line, span, wrapWithLabel } from '../canvas/spans.ts';
import { type Column, columnWidth, drawTable } from '../canvas/table.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenContext } from '../screen-context.ts';
import { drawPage } from './page.ts';

const signs = { ok: '✔', problem: '▲', unknown: '?' } as const;
const tones: Readonly<Record<keyof typeof signs, Tone>> = { ok: 'good', problem: 'warning', unknown: 'info' };

/** The width of a cell: a symbol, a word and a gap. */
const cellWidth = 12;

/** Draws the table of peers and settings. A table that is too wide is split into blocks below each other. */
function tableLines(
  { model: { view }, columns: room }: ScreenContext,
  { columns }: ConfigTable,
  peers: readonly HostAddress[],
): readonly Line[] {
  const name: Column<HostAddress> = { cell: (id) => displayName(view, id), minWidth: 4, padding: [1, 2] };
  const rules = columns.map(
    ({ title, cells }): Column<HostAddress> => ({
      title,
      width: cellWidth,
      cell: (id) => {
        const { state = 'unknown', word = 'unknown' } = cells.find(({ host }) => host === id) ?? {};
        return span(`${signs[state]} ${word}`, tones[state]);
      },
    }),
  );
  const perBlock = Math.max(1, Math.floor((room - columnWidth(name, peers) - 3) / cellWidth));
  return Array.from({ length: Math.ceil(rules.length / perBlock) }, (_, at) =>
    rules.slice(at * perBlock, (at + 1) * perBlock),
  ).flatMap((block) => [...drawTable([name, ...block], peers), blank]);
}

/** Draws the screen that compares the files and settings that should be the same on all peers. */
export function configScreen(context: ScreenContext): Drawing {
  const table = configTable(context.model.view);
  const ids = context.model.view.peers.map(({ id }) => id);
  const differing = failedResults(table.columns.flatMap(({ cells }) => cells)).map(({ host }) => host);
  const isUnread = table.columns.some(({ cells }) => cells.every(({ state }) => state === 'unknown'));
  const differingPeers = ids.filter((id) => differing.includes(id));
  const words = table.differences.flatMap((text) => wrapWithLabel(' ▲ ', text, context.columns - 1));
  const same = isUnread ? 'no difference found' : 'the same on all peers';
  return drawPage(context, 'config', {
    title: `CONFIG: ${differingPeers.length === 0 ? same : plural(differingPeers.length, 'peer differs', 'peers differ')}`,
    lines: [
      ...tableLines(context, table, [...differingPeers, ...ids.filter((id) => !differingPeers.includes(id))]),
      ...words,
    ],
    name: 'the config differences',
  });
}
