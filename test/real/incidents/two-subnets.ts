import { expect } from 'vitest';
import { inWeaveDns, startContainer, whoAnswers } from '../../../scripts/lab/containers.ts';
import { ask, expectMentions, expectNoAnswer, type Incident, waitUntilReachesName } from '../incident.ts';

/** The containers front and db are kept apart, and api is in the subnets of both. That is healthy. */
export const twoSubnets: Incident = {
  peers: 3,
  play: async (site) => {
    const front = await startContainer(site.host(1), 'front', { cidr: 'net:10.33.1.0/24' });
    const api = await startContainer(site.host(2), 'api', { cidr: 'net:10.33.1.0/24 net:10.33.2.0/24' });
    await startContainer(site.host(3), 'db', { cidr: 'net:10.33.2.0/24' });
    await waitUntilReachesName(api, 'db');
    await expectNoAnswer(front, inWeaveDns('db'));
    for (let request = 0; request < 10; request++)
      expect(await whoAnswers(front, inWeaveDns('api'))).toBe('api');

    await ask(site, 'status', 0);
    await ask(site, 'traffic front api:80', 0);
    expectMentions(await ask(site, 'traffic front db:80', 3), 'subnet');
  },
};
