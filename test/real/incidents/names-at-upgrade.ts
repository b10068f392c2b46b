import { inWeaveDns, ping, runIn } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { filesOf } from '../../../scripts/lab/releases.ts';
import { runChange } from '../confirm-steps.ts';
import { type Incident, startOn, waitUntilReachesName } from '../incident.ts';

/** An upgrade restarts every peer, and each forgets the names that were added there. */
export const namesAtUpgrade: Incident = {
  peers: 2,
  version: '2.5.2',
  otherRelease: () => '2.8.1',
  play: async (site) => {
    const c1 = await startOn(site, 1);
    const c2 = await startOn(site, 2);
    await c1.host.run(`weave dns-add c1 -h ${inWeaveDns('orders')}`);
    await c2.host.run(`weave expose -h ${inWeaveDns('gateway')}`);
    await c1.host.loadImages('2.8.1');
    await runChange(site.operator, ['upgrade', '--from', filesOf('2.8.1').script]);
    await waitUntilReachesName(c2, 'orders');
    await waitUntil(
      'c1 reaches h2 by name',
      async () => (await runIn(c1, ping(inWeaveDns('gateway')))) === 'pong',
    );
  },
};
