import { setTimeout as sleep } from 'node:timers/promises';
import { startConsole, timeUntil } from '../console.ts';
import { figure, seconds, table } from '../markdown.ts';
import { isFullGrid, isLockKnown } from '../screen-signs.ts';
import { startSession } from '../session.ts';
import type { Site } from '../site/site.ts';
import { each, inTurns, median } from '../stats.ts';
import { type Bench, type Build, type Part, startOf } from './part.ts';

async function openOnce(site: Site, build: Build, isQuick: boolean) {
  await site.rest();
  const screen = startConsole(site, startOf(site, build));
  const grid = await screen.until('the full grid', isFullGrid);
  await screen.until('the lock', isLockKnown);
  await sleep(isQuick ? 1000 : 10_000);
  const memory = screen.memory();
  await screen.stop();
  return { grid, memory };
}

async function measure(site: Site, { builds, rounds, isQuick }: Bench) {
  // One use leaves the compiled code.
  await each(builds, (build) => timeUntil(site, isFullGrid, startOf(site, build)));
  const starts = await inTurns(
    rounds,
    builds.map((build) => ({ name: build.name, measure: () => openOnce(site, build, isQuick) })),
  );
  await site.rest();
  const refresh = median(await (await startSession(site)).refresh(isQuick ? 1 : 5));
  return { size: site.hosts.length, reports: site.weave.reportBytes, refresh, starts };
}

/** The peak depends on when garbage is collected, so a median alone would pass chance off as a change. */
function describeMemory(bytes: readonly number[]): string {
  const [middle, least, most] = [median(bytes), Math.min(...bytes), Math.max(...bytes)].map((one) =>
    figure(one / 1e6),
  );
  return `${middle} MB (${least} to ${most})`;
}

/** Measures how time and memory grow with the cluster, beside the growth of what weave reports. */
export const growth: Part = async (bench) => {
  const { isQuick, withSite, builds, rounds } = bench;
  const values = await each(isQuick ? [10, 25] : [50, 250], (size) =>
    withSite(size, (site) => measure(site, bench)),
  );
  const rowsOf = ({ name }: Build) => {
    const bySize = values.map(({ starts }) => starts[name] ?? []);
    return [
      [`${name}: first grid`, ...bySize.map((starts) => seconds(median(starts.map(({ grid }) => grid))))],
      [`${name}: peak memory`, ...bySize.map((starts) => describeMemory(starts.map(({ memory }) => memory)))],
    ];
  };
  const text = table([
    [`median of ${rounds} starts`, ...values.map(({ size }) => `${size} peers`)],
    ["weave's reports, all together", ...values.map(({ reports }) => `${figure(reports / 1e6)} MB`)],
    ['refresh', ...values.map(({ refresh }) => `${figure(refresh)} ms`)],
    ...builds.flatMap(rowsOf),
  ]);
  return { values, text };
};
