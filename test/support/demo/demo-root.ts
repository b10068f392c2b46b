import type { DemoCluster } from '../../../source/demo/cluster.ts';
import type { HostFiles } from '../../../source/demo/machine/files.ts';

/** Returns the files of a demo host. */
export const filesOf = ({ testbed }: Pick<DemoCluster, 'testbed'>, address: string): HostFiles => {
  const machine = [...testbed.peers, ...testbed.spares].find(({ host }) => host.address === address);
  if (machine === undefined) throw new Error(`no host ${address}`);
  return machine.files;
};

/** Returns the folder that is the root of a demo host's file system. */
export const rootOf = (demo: DemoCluster, address: string): string => filesOf(demo, address).root;
