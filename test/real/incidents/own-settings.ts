import { expect } from 'vitest';
import { startContainer } from '../../../scripts/lab/containers.ts';
import { environmentFile, waitForCluster } from '../../../scripts/lab/weave.ts';
import { judgeUndo } from '../../support/side-effects/judge.ts';
import { type Incident, startOn, waitUntilReachesName } from '../incident.ts';
import { runJudgedChange } from '../make-change.ts';

/** Each host has a subnet of its own and the secret of another program. `add` after `remove` finds both again. */
export const ownSettings: Incident = {
  peers: 3,
  play: async (site) => {
    const h3 = site.host(3);
    for (const host of site.peers)
      await host.run(`
        sed -i 's|^PEERS="|&--ipalloc-default-subnet 10.4${host.number}.0.0/16 |' ${environmentFile}
        echo REGISTRY_TOKEN=glpat-okapi-${host.number} >>${environmentFile}
        systemctl restart weave`);
    await waitForCluster(site.peers);
    const { before, passwords } = await runJudgedChange(site, ['remove', 'h3'], { removes: h3 });
    expect(await h3.run(`cat ${environmentFile}`)).not.toContain(site.firstPeer.address);
    const { after } = await runJudgedChange(site, ['add', h3.address], {});
    expect(judgeUndo({ before, after, passwords, outside: [] })).toEqual([]);
    expect(await h3.run('weave status')).toContain('DefaultSubnet: 10.43.0.0/16');
    const c1 = await startContainer(site.firstPeer, 'c1', { cidr: 'net:10.43.0.0/16' });
    await startOn(site, 3);
    await waitUntilReachesName(c1, 'c3');
  },
};
