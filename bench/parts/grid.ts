import { timeUntil } from '../console.ts';
import { figure, judged, table } from '../markdown.ts';
import { isFullGrid } from '../screen-signs.ts';
import type { Site } from '../site/site.ts';
import { each, median, repeat } from '../stats.ts';
import { requireTools, timeBareLogins, timeTool, tools } from '../tools.ts';
import type { Part } from './part.ts';

/** The goals by size: at most so many times the bare logins, and at least so many times faster than the other tools. */
const GOALS = [
  { size: 25, most: 1.5, least: 4 },
  { size: 100, most: 1.3, least: 6 },
];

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
  const values = await each(isQuick ? GOALS.slice(0, 1) : GOALS, async (goal) => ({
    ...goal,
    rounds: await withSite(goal.size, (site) => compare(site, rounds)),
  }));
  const medians = values.map(({ rounds: all, ...goal }) => ({
    ...goal,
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
    row('times as long as the bare logins', ({ ours, logins, most }) =>
      judged(`${figure(ours / logins)} (goal: ${most})`, ours / logins <= most),
    ),
    row('times faster than the faster tool', ({ ours, theirs, least }) => {
      const factor = Math.min(...theirs) / ours;
      return judged(`${figure(factor)} (goal: ${least})`, factor >= least);
    }),
  ]);
  return { values, text };
};
