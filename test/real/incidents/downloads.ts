import { expect } from 'vitest';
import { onAll } from '../../../scripts/lab/processes.ts';
import { imagesOf, type Version } from '../../../scripts/lab/releases.ts';
import { environmentFile, fileOf, labVariables, unitFile } from '../../../scripts/lab/weave.ts';
import { runChange } from '../confirm-steps.ts';
import { expectPulled, removeWeave } from '../images.ts';
import type { Incident } from '../incident.ts';
import { makeChange } from '../make-change.ts';
import type { Site } from '../site.ts';
import { expectContainersTalk, expectNoFalseFinding } from '../statements.ts';

const expectRunning = async ({ peers }: Site, version: Version): Promise<void> => {
  for (const host of peers)
    expect(await host.run("docker container inspect -f '{{.Config.Image}}' weave")).toBe(
      imagesOf(version).router,
    );
};

/** Hosts that have only Docker get weave from the download site and the registry, in `create` and then in `add`. */
async function installOnBareHosts(site: Site): Promise<void> {
  const { peers, newHost, layout, workload } = site;
  await onAll(peers, async (host) => {
    await host.run(`systemctl disable --now weave; weave reset --force; rm ${unitFile}`);
    await host.write(environmentFile, fileOf(labVariables));
  });
  await onAll(site.hosts, (host) => removeWeave(site, host));
  await runChange(site.operator, [
    'create',
    '--download',
    layout.version,
    ...peers.map(({ address }) => address),
  ]);
  expectPulled(site, peers, layout.version);
  await onAll(peers, (host) => workload.start(host, `app${host.number}`));
  await expectContainersTalk(site);

  await makeChange(site, ['add', newHost.address], { adds: newHost });
  expectPulled(site, [newHost], layout.version);
  await expectRunning(site, layout.version);
  await expectNoFalseFinding(site);
}

export const downloadOfFork: Incident = { peers: 2, hasNewHost: true, play: installOnBareHosts };

export const downloadAndUpgrade: Incident = {
  peers: 2,
  hasNewHost: true,
  version: '2.5.2',
  otherRelease: () => '2.8.1',
  play: async (site) => {
    await installOnBareHosts(site);
    await makeChange(site, ['upgrade', '--download', '2.8.1'], { restarts: site.peers });
    expectPulled(site, site.peers, '2.8.1');
    await expectRunning(site, '2.8.1');
  },
};
