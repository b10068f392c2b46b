import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type DemoCluster, type DemoOptions, startDemo } from './cluster.ts';
import { combineFaults } from './remote-faults.ts';

/** The clusters of `demo --clusters`. The broken one isn't the first, so that the sorting shows. */
const clusters = [
  { name: 'demo-eu', scenario: 'healthy', peers: 5 },
  { name: 'demo-us', scenario: 'dead-peer', peers: 5 },
  { name: 'demo-staging', scenario: 'healthy', peers: 3 },
  { name: 'demo-lab', scenario: 'healthy', peers: 3 },
] as const;

/** Several demo clusters that are in one config file. `faults` has those of all, as `combineFaults` joins them. */
export type DemoClusters = Pick<DemoCluster, 'configFile' | 'faults' | 'stop'> & {
  readonly names: readonly string[];
};

/**
 * Starts four demo clusters, one of which has a dead peer.
 * Their hosts have the same addresses, and ports of their own.
 */
export const startSeveralDemos = async (
  options: Omit<DemoOptions, 'scenario' | 'peers'>,
): Promise<DemoClusters> => {
  const demos = new Map<string, DemoCluster>();
  const stop = async () => void (await Promise.all([...demos.values()].map((demo) => demo.stop())));
  try {
    let firstDemoFolder = '';
    const entries: Record<string, unknown> = {};
    for (const { name, ...clusterOptions } of clusters) {
      const demo = await startDemo({ ...options, ...clusterOptions });
      demos.set(name, demo);
      firstDemoFolder ||= dirname(demo.configFile);
      entries[name] = JSON.parse(readFileSync(demo.configFile, 'utf8')).clusters[demo.cluster];
    }
    const configFile = join(firstDemoFolder, 'clusters.json');
    writeFileSync(configFile, `${JSON.stringify({ schema: 1, clusters: entries }, null, 2)}\n`, {
      mode: 0o600,
    });
    const faults = combineFaults(new Map([...demos].map(([name, demo]) => [name, demo.faults])));
    return { configFile, names: [...demos.keys()], faults, stop };
  } catch (error) {
    await stop();
    throw error;
  }
};
