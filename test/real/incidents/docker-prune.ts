import { expect } from 'vitest';
import { startContainer } from '../../../scripts/lab/containers.ts';
import { ask, expectMentions, type Incident, startOn, waitUntilReachesName } from '../incident.ts';

/** `docker system prune` on h2 deletes the unused Docker network "weave", and the container weavedb. */
export const dockerPrune: Incident = {
  peers: 2,
  play: async (site) => {
    const h2 = site.host(2);
    const p1 = await startContainer(site.host(1), 'p1', { by: 'plugin' });
    await startOn(site, 2);
    await h2.run('docker system prune -f');
    await waitUntilReachesName(p1, 'c2');
    await expect(startContainer(h2, 'p2', { by: 'plugin' })).rejects.toThrow(/network.*not found/);

    expectMentions(await ask(site, 'status', 0, 3), 'h2', 'network', /weavedb|data/);
  },
};
