import { expect } from 'vitest';
import { addressOf } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { connectionsOf, environmentFile, waitForCluster } from '../../../scripts/lab/weave.ts';
import {
  ask,
  expectMentions,
  expectNoAnswer,
  type Incident,
  runOnAll,
  startOn,
  waitUntilReachesName,
} from '../incident.ts';

/** The cluster has one host more than --conn-limit allows. h3 starts last, and all others refuse it. */
export const connectionLimit: Incident = {
  peers: 5,
  play: async (site) => {
    const c1 = await startOn(site, 1);
    await startOn(site, 2);
    const c3 = await startOn(site, 3);
    await waitUntilReachesName(c1, 'c3');
    const others = site.peers.filter((host) => host !== c3.host);
    await runOnAll(
      site.peers,
      `sed -i 's/^PEERS="/&--conn-limit 3 /' ${environmentFile}; systemctl stop weave`,
    );
    await runOnAll(others, 'systemctl start weave');
    await waitForCluster(others);
    await c3.host.run('systemctl start weave');
    await waitUntil('h1 refuses h3', async () => /limit/i.test(String(await connectionsOf(c1.host))));
    await waitUntilReachesName(c1, 'c2');
    await expectNoAnswer(c1, await addressOf(c3));

    const status = await ask(site, 'status', 3);
    expectMentions(status, 'limit');
    expect(status).not.toContain('6783/tcp');
    expectMentions(await ask(site, 'traffic c1 c3:80', 3), 'limit');
  },
};
