import { expect } from 'vitest';
import { ping, runIn } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { waitForCluster } from '../../../scripts/lab/weave.ts';
import { ask, expectMentions, type Incident, startOn, waitUntilReachesName } from '../incident.ts';

/** After a reboot, weave still holds the address of `weave expose`, but the bridge doesn't have it. */
export const lostExpose: Incident = {
  peers: 3,
  play: async (site) => {
    const h2 = site.host(2);
    const c1 = await startOn(site, 1);
    await startOn(site, 2);
    const exposed = await h2.run('weave expose');
    const isReached = async () => (await runIn(c1, ping(exposed))) === 'pong';
    await waitUntil('c1 reaches h2', isReached);
    await site.reboot([h2]);
    await waitForCluster(site.peers);
    await waitUntilReachesName(c1, 'c2');
    expect(await isReached()).toBe(false);

    expectMentions(await ask(site, `traffic c1 ${exposed}:22`, 3), 'expose');
    await h2.run('weave expose');
    await waitUntil('c1 reaches h2 again', isReached);
    await ask(site, `traffic c1 ${exposed}:22`, 0);
    expectMentions(await ask(site, `find ${exposed}`, 0, 1), 'expose');
    expectMentions(await ask(site, 'plan restart h2 --maintenance', 0), exposed);
  },
};
