import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { bundle } from '../../source/bundle/bundle.ts';
import { type Plant, planting } from './plants.ts';
import type { Player } from './search.ts';

/** Bundles the simulation with the product, and lends `count` threads that run it. */
export const withPlayers = async <T>(
  count: number,
  plant: Plant | undefined,
  use: (players: readonly Player[]) => Promise<T>,
): Promise<T> => {
  const folder = mkdtempSync(join(tmpdir(), 'weave-simulation-'));
  const workers: Worker[] = [];
  try {
    await bundle({ worker: join(import.meta.dirname, 'worker.ts') }, folder, {
      outExtension: { '.js': '.mjs' },
      // It would name each closure at run time.
      keepNames: false,
      plugins: plant ? planting(plant) : [],
    });
    while (workers.length < count)
      workers.push(
        new Worker(join(folder, 'worker.mjs'), { resourceLimits: { maxYoungGenerationSizeMb: 192 } }),
      );
    return await use(
      workers.map((worker) => async (schedule) => {
        worker.postMessage(schedule);
        return (await once(worker, 'message'))[0];
      }),
    );
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
    rmSync(folder, { recursive: true });
  }
};
