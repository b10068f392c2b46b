import { setTimeout as sleep } from 'node:timers/promises';
import { subtractUsage, withBystanderUsage } from '../change/host-usage.ts';
import { openOnLab, startRealCluster } from '../change/real-cluster.ts';
import { figure, table } from '../markdown.ts';
import { isFullGrid } from '../screen-signs.ts';
import type { Build, Part } from './part.ts';

/** Measures what an open dashboard costs one real host, beyond what that host uses when nobody watches. */
export const footprint: Part = async ({ isQuick, builds, cleanup }) => {
  const [size, settling, watching] = isQuick ? [3, 0, 5_000] : [5, 25_000, 120_000];
  const cluster = await startRealCluster(size, cleanup);
  const sample = async () => {
    await sleep(settling);
    return (await withBystanderUsage(cluster, () => sleep(watching))).usage;
  };
  const idle = await sample();
  const measure = async ({ name, program }: Build) => {
    const screen = openOnLab(cluster, [...program, '--read-only'], cleanup);
    await screen.until('the dashboard', isFullGrid);
    const used = await sample().finally(screen.stop);
    return { name, ...subtractUsage(used, idle) };
  };
  const values = [];
  for (const build of builds) values.push(await measure(build));
  await cluster.lab.destroy();

  const minutes = watching / 60_000;
  const rows = values.map(({ name, cpuMs, sudoRuns, logBytes }) => [
    name,
    `${figure((cpuMs / watching) * 100)} % of a core`,
    figure(sudoRuns / minutes),
    `${figure(logBytes / minutes / 1000)} kB`,
  ]);
  const head = [
    `one of ${size} peers, for ${watching / 1000} s`,
    'CPU time',
    'runs of sudo a minute',
    'log a minute',
  ];
  return { values, text: table([head, ...rows]) };
};
