import { cpuTimeOf } from '../../scripts/lab/host.ts';
import type { RealCluster } from './real-cluster.ts';

/** The CPU time of a whole host, and what its journal holds. */
export type HostUsage = { readonly cpuMs: number; readonly logBytes: number; readonly sudoRuns: number };

/** No change is about this peer, and the console doesn't begin with it. */
const BYSTANDER = 2;

const readLog = async ({ ssh }: RealCluster, host: string) => {
  const log = await ssh(host, 'journalctl -qab');
  return { logBytes: Buffer.byteLength(log), sudoRuns: log.match(/sudo.*COMMAND=/g)?.length ?? 0 };
};

export const subtractUsage = (from: HostUsage, part: HostUsage): HostUsage => ({
  cpuMs: from.cpuMs - part.cpuMs,
  logBytes: from.logBytes - part.logBytes,
  sudoRuns: from.sudoRuns - part.sudoRuns,
});

/** Returns the result of `work`, and what the bystander has used meanwhile. Reading its log doesn't count as its work. */
export const withBystanderUsage = async <Result>(cluster: RealCluster, work: () => Promise<Result>) => {
  const host = cluster.peers[BYSTANDER - 1] ?? '';
  const cpuTime = () => cpuTimeOf(`${cluster.lab.namespace}.${BYSTANDER}`);
  await cluster.ssh(host, 'journalctl -q --rotate --vacuum-time=1us');
  const before = { ...(await readLog(cluster, host)), cpuMs: await cpuTime() };
  const result = await work();
  const after = { cpuMs: await cpuTime(), ...(await readLog(cluster, host)) };
  return { result, usage: subtractUsage(after, before) };
};
