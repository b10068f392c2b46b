import { timeUntil } from '../console.ts';
import { seconds, table } from '../markdown.ts';
import { isFullGrid, isHealthy } from '../screen-signs.ts';
import type { Site } from '../site/site.ts';
import { each, inTurns, median } from '../stats.ts';
import { requireTools, timeBareLogins, timeTool, tools } from '../tools.ts';
import { type Bench, type Part, startOf } from './part.ts';

/** A console is quick and its times vary, so it starts several times for each run of the other tools. */
const STARTS_PER_ROUND = 3;

const compare = async (site: Site, { builds, rounds }: Bench) => {
  const consoles = builds.flatMap((build) => [
    { name: build.name, measure: () => timeUntil(site, isFullGrid, startOf(site, build)) },
    { name: `${build.name}, until healthy`, measure: () => timeUntil(site, isHealthy, startOf(site, build)) },
  ]);
  // One use leaves the compiled code.
  await inTurns(1, consoles);
  return inTurns(rounds, [
    ...Array.from({ length: STARTS_PER_ROUND }, () => consoles).flat(),
    ...tools.map((tool) => ({ name: tool.name, measure: () => timeTool(tool, site, false) })),
    { name: 'bare logins', measure: () => timeBareLogins(site) },
  ]);
};

/** Measures the time until the state of all peers is on the screen, beside the other tools and the bare logins. */
export const grid: Part = async (bench) => {
  requireTools();
  const { isQuick, rounds, withSite } = bench;
  const values = await each(isQuick ? [25] : [25, 100], async (size) => ({
    size,
    times: await withSite(size, (site) => compare(site, bench)),
  }));
  const names = Object.keys(values[0]?.times ?? {});
  const text = table([
    [
      `median of ${rounds * STARTS_PER_ROUND}, for the tools of ${rounds}`,
      ...values.map(({ size }) => `${size} peers`),
    ],
    ...names.map((name) => [name, ...values.map(({ times }) => seconds(median(times[name] ?? [])))]),
  ]);
  return { values, text };
};
