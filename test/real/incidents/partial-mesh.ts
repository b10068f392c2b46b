import { expect } from 'vitest';
import { environmentFile, waitForLinks } from '../../../scripts/lab/weave.ts';
import { runChange } from '../confirm-steps.ts';
import { ask, type Incident, runOnAll, startOn, waitUntilReachesName } from '../incident.ts';

/** With --no-discovery, each host links only to the hubs h1 and h4, which pass the traffic on. That is healthy. */
export const partialMesh: Incident = {
  peers: 4,
  play: async (site) => {
    const c2 = await startOn(site, 2);
    await startOn(site, 3);
    const hubs = [site.host(1), site.host(4)];
    const list = `--no-discovery ${hubs.map(({ address }) => address).join(' ')}`;
    await runOnAll(
      site.peers,
      `sed -i 's/^PEERS=.*/PEERS="${list}"/' ${environmentFile}; systemctl stop weave`,
    );
    await runOnAll(site.peers, 'systemctl start weave');
    for (const host of site.peers) await waitForLinks(host, hubs.includes(host) ? 3 : 2);
    await waitUntilReachesName(c2, 'c3');

    expect(await ask(site, 'status', 0)).not.toContain('6783');
    await ask(site, 'traffic', 0);
    await runChange(site.operator, ['restart', 'h2']);
    await waitUntilReachesName(c2, 'c3');
    await waitForLinks(site.host(2), 2);
  },
};
