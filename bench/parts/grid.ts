import { timeUntil } from '../console.ts';
import { figure, judged, table } from '../markdown.ts';
import { isFullGrid } from '../screen-signs.ts';
import type { Site } from '../site/site.ts';
import { each, median, repeat } from '../stats.ts';
import { requireTools, timeBareLogins, timeTool, tools } from '../tools.ts';
import type { Part } from './part.ts';

const WANTED_FACTOR = 5;

/** Runs all contestants in turn in each round, so that whatever else the machine does slows all of them alike. */
const compare = async (site: Site, rounds: number) => {
  // One use leaves the compiled code.
  await timeUntil(site, isFullGrid);
  return repeat(rounds, async () => ({
    console: await timeUntil(site, isFullGrid),
    logins: await timeBareLogins(site),
    tools: await each(tools, (tool) => timeTool(tool, site, false)),
  }));
};

/** Measures the time until the state of all peers is on the screen, beside the other tools and the bare logins. */
export const grid: Part = async ({ isQuick, withSite }) => {
  requireTools();
  const rounds = isQuick ? 1 : 3;
  const values = await each(isQuick ? [25] : [25, 100], async (size) => ({
    size,
    rounds: await withSite(size, (site) => compare(site, rounds)),
  }));
  const medians = values.map(({ rounds: all }) => ({
    ours: median(all.map((round) => round.console)),
    logins: median(all.map((round) => round.logins)),
    theirs: tools.map((_, at) => median(all.flatMap((round) => round.tools[at] ?? []))),
  }));
  const row = (what: string, cell: (one: (typeof medians)[number]) => string) => [what, ...medians.map(cell)];
  const seconds = (ms = Number.NaN) => `${figure(ms / 1000)} s`;
  const text = table([
    [`median of ${rounds}`, ...values.map(({ size }) => `${size} peers`)],
    row('weave-console', ({ ours }) => seconds(ours)),
    ...tools.map(({ name }, at) => row(name, ({ theirs }) => seconds(theirs[at]))),
    row('bare logins', ({ logins }) => seconds(logins)),
    row(`times faster than the faster tool (goal: ${WANTED_FACTOR})`, ({ ours, theirs }) => {
      const factor = Math.min(...theirs) / ours;
      return judged(figure(factor), factor >= WANTED_FACTOR);
    }),
  ]);
  return { values, text };
};
