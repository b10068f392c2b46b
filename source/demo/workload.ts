import { HOOKS_FOLDER, hookPath } from '../host/hooks.ts';
import { hostPaths } from './machine/files.ts';
import type { Machine } from './machine/machine.ts';
import { Service } from './machine/service.ts';
import { type ContainerSpec, runContainer } from './world/containers.ts';
import type { Host } from './world/host.ts';
import type { Network } from './world/network.ts';

/**
 * The containers of a demo host, in the order in which they start.
 * The first three cover the ways onto the weave network.
 */
const services: readonly ContainerSpec[] = [
  { name: 'web', method: 'proxy', restartPolicy: 'always' },
  { name: 'db', method: 'attach', restartPolicy: 'always' },
  { name: 'cache', method: 'plugin', restartPolicy: 'always' },
  { name: 'report', method: 'proxy', restartPolicy: 'no' },
  { name: 'queue', method: 'plugin', restartPolicy: 'unless-stopped' },
  { name: 'worker', method: 'plugin', restartPolicy: 'no' },
];

/** Starts `count` containers on a host. Their names are unique in the cluster: `web-2` on h2, and later `web-2-1`. */
export const runWorkload = (world: Network, host: Host, count: number): void => {
  for (let at = 0; at < count; at++) {
    const service = services[at % services.length] as ContainerSpec;
    const round = Math.floor(at / services.length);
    const firstName = `${service.name}-${host.id.slice(1)}`;
    const name = round === 0 ? firstName : `${firstName}-${round}`;
    runContainer(world, host, { ...service, name });
  }
};

/** Installs and starts a replica of the application `shop` on a host. */
export const runReplica = ({ world, host, services }: Machine): void => {
  const service = new Service(world, host, 'shop');
  services.push(service);
  service.start();
};

/** Gives a host the hook by which its replica says that it has caught up. A hook runs in its host's root folder. */
export const installReadyHook = ({ files }: Machine): void => {
  files.folder(HOOKS_FOLDER);
  files.write(
    hookPath('ready'),
    '#!/bin/sh\n[ ! -e run/shop-behind ] || { echo catching up; exit 1; }\n',
    0o755,
  );
};

/** Installs a hook `patch` that takes a few seconds. With `hasNewKernel`, it asks for a reboot. */
export const installPatchHook = ({ files }: Machine, hasNewKernel: boolean): void => {
  for (const folder of [HOOKS_FOLDER, 'boot', 'run']) files.folder(folder);
  const kernel = [`echo 6.1.0-41-amd64 >${hostPaths.nextKernel}`, `touch ${hostPaths.rebootRequired}`];
  const lines = ['#!/bin/sh -e', 'sleep 3', ...(hasNewKernel ? kernel : []), 'echo 7 packages upgraded'];
  files.write(hookPath('patch'), `${lines.join('\n')}\n`, 0o755);
};

/** What a replica logs once it can't start. */
export const MISSING_IMAGE = 'docker: Error response from daemon: No such image: shop:1.4';
