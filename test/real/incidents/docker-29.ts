import { onAll } from '../../../scripts/lab/processes.ts';
import { environmentFile, fileOf, labVariables, unitFile } from '../../../scripts/lab/weave.ts';
import { runChange } from '../confirm-steps.ts';
import { removeWeave } from '../images.ts';
import { ask, expectMentions, type Incident } from '../incident.ts';
import { makeChange } from '../make-change.ts';
import { expectContainersTalk, expectNoFalseFinding } from '../statements.ts';
import { imitateDocker29 } from '../traits/docker.ts';

/** A bare host with Docker 29 joins peers that have an older one. It keeps its API version through a sync. */
export const addOnDocker29: Incident = {
  peers: 2,
  hasNewHost: true,
  play: async (site) => {
    const { newHost, layout, workload } = site;
    await imitateDocker29(newHost, layout.version);
    await removeWeave(site, newHost);
    await makeChange(site, ['add', newHost.address], { adds: newHost });
    await workload.start(newHost, 'by-plugin', { by: 'plugin' });
    await expectContainersTalk(site);
    await expectNoFalseFinding(site);
    expectMentions(await ask(site, 'plan sync h1', 0), /^ {3}Test traffic.*\n {3}Final check/m);
    await makeChange(site, ['restart', newHost.name], { restarts: [newHost] });
  },
};

export const createOnDocker29: Incident = {
  peers: 3,
  play: async (site) => {
    const { peers, layout, workload } = site;
    await onAll(peers, async (host) => {
      await host.run(`systemctl disable --now weave; weave reset --force; rm ${unitFile}`);
      await host.write(environmentFile, fileOf(labVariables));
      await imitateDocker29(host, layout.version);
    });
    await runChange(site.operator, ['create', ...peers.map(({ address }) => address)]);
    await onAll(peers, (host) => workload.start(host, `app${host.number}`));
    await expectContainersTalk(site);
    await expectNoFalseFinding(site);
  },
};
