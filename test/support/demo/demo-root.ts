import type { DemoCluster } from '../../../source/demo/cluster.ts';

/** Returns the folder that is the root of a demo host's file system. */
export const rootOf = ({ stage }: DemoCluster, address: string): string => {
  const machine = [...stage.peers, ...stage.spares].find(({ host }) => host.address === address);
  if (machine === undefined) throw new Error(`no host ${address}`);
  return machine.files.root;
};
