import { inWeaveDns, startContainer } from '../../../scripts/lab/containers.ts';
import { waitForCluster } from '../../../scripts/lab/weave.ts';
import { runChange } from '../confirm-steps.ts';
import {
  ask,
  expectMentions,
  expectNoAnswer,
  type Incident,
  startOn,
  waitUntilReachesName,
} from '../incident.ts';

/** At its start, weave registers only host names. It forgets those of dns-add, and the container names of the plugin. */
export const lostNames: Incident = {
  peers: 3,
  play: async (site) => {
    const h2 = site.host(2);
    const c1 = await startOn(site, 1);
    await startOn(site, 2);
    const names = ['orders', 'api-1'];
    const addNames = async () => {
      await startContainer(h2, 'api-1', { by: 'plugin', hostName: 'api' });
      await h2.run(`weave dns-add c2 -h ${inWeaveDns('orders')}`);
      for (const name of names) await waitUntilReachesName(c1, name);
    };
    await addNames();
    await h2.run('systemctl restart weave');
    await waitForCluster(site.peers);
    for (const name of ['c2', 'api']) await waitUntilReachesName(c1, name);
    for (const name of names) await expectNoAnswer(c1, inWeaveDns(name));

    await h2.run('docker rm -f api-1');
    await addNames();
    expectMentions(await ask(site, 'plan restart h2', 0), ...names);
    await runChange(site.operator, ['restart', 'h2']);
    for (const name of names) await waitUntilReachesName(c1, name);
  },
};
