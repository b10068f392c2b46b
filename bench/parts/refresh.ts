import { figure, table } from '../markdown.ts';
import { startSession } from '../session.ts';
import type { Site } from '../site/site.ts';
import { each, median, repeat } from '../stats.ts';
import { keepConnections, requireTools, timeTool, tools } from '../tools.ts';
import type { Part } from './part.ts';

const REFRESHES_PER_ROUND = 3;

const compare = async (site: Site, rounds: number) => {
  const session = await startSession(site);
  await keepConnections(site);
  return repeat(rounds, async () => ({
    refreshes: await session.refresh(REFRESHES_PER_ROUND),
    tools: await each(tools, (tool) => timeTool(tool, site, true)),
  }));
};

/** Measures a refresh of all peers over open connections, beside the other tools over theirs. */
export const refresh: Part = async ({ isQuick, rounds, withSite }) => {
  requireTools();
  const values = await each(isQuick ? [25] : [25, 100], async (size) => ({
    size,
    rounds: await withSite(size, (site) => compare(site, rounds)),
  }));
  const medians = values.map(({ size, rounds: all }) => ({
    size,
    ours: median(all.flatMap((round) => round.refreshes)),
    theirs: tools.map((_, at) => median(all.flatMap((round) => round.tools[at] ?? []))),
  }));
  const row = (what: string, cell: (one: (typeof medians)[number]) => string) => [what, ...medians.map(cell)];
  const text = table([
    [
      `median of ${rounds * REFRESHES_PER_ROUND}, for the tools of ${rounds}`,
      ...values.map(({ size }) => `${size} peers`),
    ],
    row('weave-console', ({ ours }) => `${figure(ours)} ms`),
    ...tools.map(({ name }, at) =>
      row(`${name} over kept connections`, ({ theirs }) => `${figure(theirs[at] ?? Number.NaN)} ms`),
    ),
  ]);
  return { values, text };
};
