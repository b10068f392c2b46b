import { expect } from 'vitest';
import { type Attachment, startCommand, startContainer } from '../../../scripts/lab/containers.ts';
import { type Incident, startOn, waitUntilReachesName } from '../incident.ts';
import { describeFinding } from '../operator.ts';

const RUNS = 50;

/** Containers of all three kinds start and stop all the time, beside stopped ones that nobody misses. That is no fault. */
export const busyCluster: Incident = {
  peers: 2,
  play: async (site) => {
    const c1 = await startOn(site, 1);
    await startOn(site, 2);
    await waitUntilReachesName(c1, 'c2');
    const kinds: Attachment[] = ['proxy', 'plugin', 'attach'];
    for (const by of kinds) await startContainer(site.host(2), `old-${by}`, { by });
    await site.host(2).run('docker stop old-proxy old-plugin old-attach');

    let isBusy = true;
    let started = 0;
    const keepBusy = async (number: number) => {
      while (isBusy) {
        started += 1;
        const name = `job${started}`;
        const start = startCommand(name, { by: kinds[started % kinds.length] });
        await site.host(number).run(`${start}; docker stop ${name}; docker rm ${name}`);
      }
    };
    const found: string[] = [];
    const askOften = async () => {
      for (let run = 0; run < RUNS; run++)
        found.push(...(await site.operator.findings('status')).findings.map(describeFinding));
    };
    const asking = askOften().finally(() => {
      isBusy = false;
    });
    await Promise.all([asking, keepBusy(1), keepBusy(2)]);

    expect(found).toEqual([]);
    expect(started, 'the containers that came and went').toBeGreaterThan(RUNS / 2);
    await waitUntilReachesName(c1, 'c2');
  },
};
