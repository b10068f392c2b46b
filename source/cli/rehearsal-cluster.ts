import { allHosts, type ClusterView } from '../cluster/cluster-view.ts';
import type { ConnectionProblem } from '../cluster/connection-problem.ts';
import type { Inventory, PeerId } from '../cluster/inventory.ts';
import { startDemo } from '../demo/cluster.ts';
import { myName } from '../disk/names.ts';
import { blueprintOf } from '../snapshot/blueprint.ts';
import { UsageProblem } from '../text/problem.ts';
import { theCluster } from './choose-cluster.ts';
import type { Cluster } from './cluster.ts';
import { type Connections, connect } from './connect.ts';

/** On loopback SSH can only be refused. But the checks for a dead peer ask how it fails, so it fails as the real one did. */
const failingLike = (real: ClusterView, { parts, read, change }: Connections): Connections => {
  const hosts = allHosts(real);
  const retold = <Result extends { readonly kind: string; readonly why?: ConnectionProblem | string }>(
    id: PeerId,
    result: Result,
  ): Result => {
    const { why } = result;
    const reading = hosts.find(({ peer }) => peer.address === id)?.reading;
    const isRefused = typeof why === 'object' && why.layer === 'ssh' && why.kind === 'refused';
    return isRefused && reading?.kind === 'none' ? { ...result, why: reading.why } : result;
  };
  return {
    parts: {
      ...parts,
      pollerOf: (peer) => {
        const poller = parts.pollerOf(peer);
        return {
          ...poller,
          poll: async () => retold(peer.address, await poller.poll()),
          read: async () => retold(peer.address, await poller.read()),
        };
      },
    },
    read: (id) => ({ read: async (...request) => retold(id, await read(id).read(...request)) }),
    change,
  };
};

export type CopyOptions = {
  readonly spare?: readonly string[];
  readonly speed: number;
  readonly interval?: number;
};

/** Starts a practice cluster like `real`. SSH goes only to its servers on loopback, with a key made for them. */
export const startRehearsal = async (real: ClusterView, { spare = [], speed, interval }: CopyOptions) => {
  const demo = await startDemo({
    scenario: blueprintOf(real, spare),
    user: myName(),
    seed: 1,
    speed,
    interval,
  });
  const practice = await theCluster({ config: demo.configFile, color: false }).catch(
    async (error: unknown) => {
      await demo.stop();
      throw error;
    },
  );
  const inventory: Inventory = {
    ...practice.inventory,
    cluster: real.cluster,
    color: 'magenta',
    copy: { kind: 'rehearsal' },
  };
  const cluster: Cluster = {
    ...practice,
    inventory,
    // Any other address would be a real one.
    hostAt: async (address) => {
      throw new UsageProblem(`This rehearsal has no such host. Start it with --spare ${address}`);
    },
  };
  return { demo, cluster, connect: async () => failingLike(real, await connect(inventory)) };
};
