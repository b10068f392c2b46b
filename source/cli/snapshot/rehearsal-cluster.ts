import { UsageProblem } from '../../base/text/usage-problem.ts';
import { requireHost } from '../../change/steps/step.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { startDemo } from '../../demo/cluster.ts';
import type { Inventory } from '../../host/inventory.ts';
import { createBlueprint } from '../../snapshot/blueprint.ts';
import { localUserName } from '../../ssh/local-identity.ts';
import { loadCluster } from '../cluster/choose-cluster.ts';
import type { Cluster } from '../cluster/cluster.ts';

/**
 * The options of a rehearsal: additional spare hosts, how much faster than real weave it runs, and the
 * polling interval.
 */
export type RehearsalOptions = {
  readonly spare?: readonly string[];
  readonly speed: number;
  readonly interval?: number;
};

/**
 * Starts a demo cluster that is a copy of `real`. Returns the `demo`, which the caller must stop, and the `cluster` to
 * open the console on. SSH goes only to the demo's servers on loopback, with a key made for them.
 */
export const startRehearsal = async (
  real: ClusterView,
  { spare = [], speed, interval }: RehearsalOptions,
) => {
  const demo = await startDemo({
    scenario: createBlueprint(real, spare),
    user: localUserName(),
    seed: 1,
    speed,
    interval,
  });
  const simulated = await loadCluster({ config: demo.configFile, color: false, isDemo: true }).catch(
    async (error: unknown) => {
      await demo.stop();
      throw error;
    },
  );
  const inventory: Inventory = {
    ...simulated.inventory,
    cluster: real.cluster,
    hosts: simulated.inventory.hosts.map((host) => {
      const reading = allHosts(real).find(({ peer }) => peer.address === host.address)?.reading;
      // The copy of a host that couldn't be read reports the same problem when it refuses SSH.
      return reading?.kind === 'none' ? { ...host, refusedAs: reading.why } : host;
    }),
    color: 'magenta',
    copy: { kind: 'rehearsal' },
  };
  const cluster: Cluster = {
    ...simulated,
    inventory,
    // Both must keep SSH on the demo's servers: resolving a new address would lead to a real host.
    movedHost: async (change) => {
      const old = requireHost(inventory.hosts, change.from);
      return { ...old, address: change.to };
    },
    hostAt: async (address) => {
      throw new UsageProblem(`This rehearsal has no such host. Start it with --spare ${address}`);
    },
  };
  return { demo, cluster };
};
