import type { RealCluster } from './real-cluster.ts';

/** The CPU time of a whole host, and what its journal holds. */
export type HostUsage = { readonly cpuMs: number; readonly logBytes: number; readonly sudoRuns: number };

const readUsage = async ({ ssh }: RealCluster, host: string): Promise<HostUsage> => {
  const [cpu = '', ...log] = (await ssh(host, 'head -n 1 /sys/fs/cgroup/cpu.stat; journalctl -qab')).split(
    '\n',
  );
  return {
    cpuMs: Number(cpu.split(' ')[1]) / 1000,
    logBytes: Buffer.byteLength(log.join('\n')),
    sudoRuns: log.filter((line) => /sudo.*COMMAND=/.test(line)).length,
  };
};

export const subtractUsage = (from: HostUsage, part: HostUsage): HostUsage => ({
  cpuMs: from.cpuMs - part.cpuMs,
  logBytes: from.logBytes - part.logBytes,
  sudoRuns: from.sudoRuns - part.sudoRuns,
});

/** Returns the result of `work`, and what the second peer has used meanwhile. No change is about that peer. */
export const withBystanderUsage = async <Result>(cluster: RealCluster, work: () => Promise<Result>) => {
  const [, host = ''] = cluster.peers;
  // Reading a long journal would count as the host's work.
  await cluster.ssh(host, 'journalctl -q --rotate --vacuum-time=1us');
  const before = await readUsage(cluster, host);
  const result = await work();
  return { result, usage: subtractUsage(await readUsage(cluster, host), before) };
};
