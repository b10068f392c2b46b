import { expect } from 'vitest';
import type { Host } from '../../scripts/lab/host.ts';
import { imagesOf, type Version } from '../../scripts/lab/releases.ts';
import type { Site } from './site.ts';

/** Leaves a host with Docker, but neither weave's script nor its images. */
export const removeWeave = ({ layout }: Site, host: Host) =>
  host.run(`rm ${layout.startup.script}; docker rmi -f ${Object.values(imagesOf(layout.version)).join(' ')}`);

/**
 * Prunes a host after an upgrade. That has brought a newer weavedb:latest, which no container uses, so the prune deletes it.
 * The filter spares the images of test containers.
 */
export const pruneImages = async (host: Host, version: Version): Promise<void> => {
  const { data } = imagesOf(version);
  const label = 'works.weave.role=system';
  await host.run(`tar -cC /etc hostname | docker import --change 'LABEL ${label}' - ${data}
    docker image prune -af --filter label=${label}
    if docker image inspect ${data} >/dev/null 2>&1; then exit 1; fi`);
};

/** The registry has served each of these hosts the router of a release, and a layer of it. */
export const expectPulled = ({ lab }: Site, hosts: readonly Host[], version: Version): void => {
  const repository = `/v2/${imagesOf(version).router.split(':')[0]}`;
  const served = lab.internet.requests().filter(({ status }) => status === 200);
  for (const { name, address } of hosts) {
    const paths = served.filter(({ from }) => from === address).map(({ path }) => path);
    const sinceManifest = paths.slice(paths.indexOf(`${repository}/manifests/${version}`));
    expect(sinceManifest, `what ${name} has pulled`).toEqual(
      expect.arrayContaining([`${repository}/manifests/${version}`, expect.stringContaining('/blobs/')]),
    );
  }
};
