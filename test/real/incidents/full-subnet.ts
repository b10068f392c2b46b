import { inWeaveDns, startCommand, startContainer } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { ask, expectMentions, expectNoAnswer, type Incident, waitUntilReachesName } from '../incident.ts';

/** A subnet is full while the range is nearly empty, so the next `docker run` hangs. */
export const fullSubnet: Incident = {
  peers: 2,
  play: async (site) => {
    const h2 = site.host(2);
    const options = { cidr: 'net:10.33.0.0/30' };
    const job1 = await startContainer(h2, 'job1', options);
    await startContainer(h2, 'job2', options);
    await h2.run(`systemd-run ${startCommand('job3', options)}`);
    // A short wait for an address is no fault.
    const hasWaited = "docker top job3 -o pid,etimes,args | awk '$2 >= 15' | grep /w/w";
    await waitUntil('job3 has waited for 15 s', () => h2.succeeds(hasWaited));
    await waitUntilReachesName(job1, 'job2');
    await expectNoAnswer(job1, inWeaveDns('job3'));

    expectMentions(await ask(site, 'status', 3), '10.33.0.0/30', 'job3');
    expectMentions(await ask(site, 'traffic job1 job3:80', 3), /wait|full/);
    await ask(site, 'find job3', 0);
  },
};
