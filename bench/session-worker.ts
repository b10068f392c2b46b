import { setTimeout as sleep } from 'node:timers/promises';
import type { Millis } from '../source/base/time.ts';
import { connect } from '../source/cli/cluster/connect.ts';
import { loadConfig } from '../source/disk/config.ts';
import { readInventory } from '../source/disk/inventory.ts';
import type { Model } from '../source/session/model.ts';
import { openSession } from '../source/session/session.ts';
import { createSshConfig } from '../source/ssh/ssh-config.ts';
import { conditions } from './site/conditions.ts';
import { repeat } from './stats.ts';

// A session as the console opens it, without its screens.

const [file = ''] = process.argv.slice(2);
const cluster = loadConfig(file)?.config.clusters.bench;
if (cluster === undefined) throw new Error(`${file} has no cluster "bench"`);
const hour = 3_600_000;
const inventory = await (
  await readInventory('bench', cluster, { interval: hour }, createSshConfig())
).whole();

const session = openSession((await connect(inventory)).parts);

/** Resolves once a published model satisfies `holds`, with the time at which it did. */
const until = (holds: (model: Model) => boolean): Promise<Millis> =>
  new Promise((resolve) => {
    const look = (): boolean => {
      if (!holds(session.snapshot())) return false;
      unsubscribe();
      resolve(performance.now());
      return true;
    };
    const unsubscribe = session.subscribe(look);
    look();
  });

const refresh = async (pause: Millis): Promise<Millis> => {
  await sleep(pause);
  const began = performance.now();
  session.pollNow();
  const shown = await until(({ view }) =>
    view.peers.every(({ host: { poll } }) => poll?.kind === 'report' && poll.at - poll.took >= began),
  );
  return shown - began;
};

process.on('message', async (times: number) => {
  // This one catches up, so that each measured one finds what changes in one interval of the console.
  await refresh(0);
  process.send?.(await repeat(times, () => refresh(conditions.pollInterval)));
});
process.once('disconnect', () => process.exit(0));
await until(session.filesRead);
// The first ones compile code.
await repeat(3, () => refresh(60));
process.send?.([]);
