import { expect } from 'vitest';
import { inWeaveDns, startContainer, whoAnswers } from '../../../scripts/lab/containers.ts';
import { ask, expectMentions, type Incident, waitUntilReachesName } from '../incident.ts';

/** Two containers on different hosts have the same fixed address, and one gets the requests for both. */
export const duplicateAddress: Incident = {
  peers: 3,
  play: async (site) => {
    const client = await startContainer(site.host(1), 'client', { cidr: '10.2.1.9/24' });
    await startContainer(site.host(2), 'shop', { cidr: '10.2.1.5/24' });
    await startContainer(site.host(3), 'wiki', { cidr: '10.2.1.5/24' });
    await waitUntilReachesName(client, 'wiki');
    const winner = await whoAnswers(client, inWeaveDns('wiki'));
    expect(await whoAnswers(client, inWeaveDns('shop'))).toBe(winner);

    expectMentions(await ask(site, 'status', 3), '10.2.1.5', 'shop', 'wiki');
    const loser = winner === 'shop' ? 'wiki' : 'shop';
    expectMentions(await ask(site, `traffic client ${loser}:80`, 3), 'shop', 'wiki');
  },
};
