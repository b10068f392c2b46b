import { setTimeout as sleep } from 'node:timers/promises';
import { startConsole, timeUntil } from '../console.ts';
import { figure, table } from '../markdown.ts';
import { isFullGrid, isLockKnown } from '../screen-signs.ts';
import { startSession } from '../session.ts';
import type { Site } from '../site/site.ts';
import { median } from '../stats.ts';
import type { Part } from './part.ts';

const measure = async (site: Site, isQuick: boolean) => {
  // One use leaves the compiled code.
  await timeUntil(site, isFullGrid);
  await site.rest();
  const screen = startConsole(site);
  const grid = await screen.until('the full grid', isFullGrid);
  await screen.until('the lock', isLockKnown);
  await sleep(isQuick ? 1000 : 10_000);
  const memory = screen.memory();
  await screen.stop();
  await site.rest();
  const refresh = median(await (await startSession(site)).refresh(isQuick ? 1 : 5));
  return { size: site.hosts.length, reports: site.weave.reportBytes, grid, refresh, memory };
};

/** Measures how time and memory grow with the cluster, beside the growth of what weave reports. */
export const growth: Part = async ({ isQuick, withSite }) => {
  const small = await withSite(isQuick ? 10 : 25, (site) => measure(site, isQuick));
  const large = await withSite(isQuick ? 25 : 250, (site) => measure(site, isQuick));
  const row = (what: string, key: keyof typeof small, unit: string, divisor: number) => {
    const factor = large[key] / small[key];
    return [
      what,
      ...[small, large].map((one) => `${figure(one[key] / divisor)} ${unit}`),
      `${figure(factor)} times`,
    ];
  };
  const text = table([
    ['one start each', `${small.size} peers`, `${large.size} peers`, 'growth'],
    row("weave's reports, all together", 'reports', 'MB', 1e6),
    row('first grid', 'grid', 's', 1000),
    row('refresh', 'refresh', 'ms', 1),
    row('peak memory', 'memory', 'MB', 1e6),
  ]);
  return { values: [small, large], text };
};
