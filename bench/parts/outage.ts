import { startCommand } from '../../scripts/lab/containers.ts';
import { quote } from '../../source/remote/quote.ts';
import { openOnLab, type RealCluster, startRealCluster, WEAVE_VERSION } from '../change/real-cluster.ts';
import { timeChange } from '../change/time-change.ts';
import { programs } from '../console.ts';
import { seconds, table } from '../markdown.ts';
import { CannotMeasure } from '../processes.ts';
import { inTurns, median } from '../stats.ts';
import type { Part } from './part.ts';

const PING_INTERVAL = 200;

/** Returns the longest time in ms in which the first peer's container got no answer from `address`, while `work` ran. */
async function longestGap({ peers, ssh }: RealCluster, address: string, work: () => Promise<unknown>) {
  const inContainer = (script: string) =>
    ssh(peers[0] ?? '', `docker exec web busybox sh -c ${quote(script)}`);
  await inContainer(`busybox ping -i ${PING_INTERVAL / 1000} ${address} >/pings 2>&1 & echo $! >/pinger`);
  await work();
  const output = await inContainer('kill -INT $(busybox cat /pinger); busybox sleep 1; busybox cat /pings');
  const sent = Number(/(\d+) packets transmitted/.exec(output)?.[1]);
  const answered = [...output.matchAll(/seq=(\d+)/g)].map(([, seq]) => Number(seq)).sort((a, b) => a - b);
  // The last ping may still be on its way.
  const talkedAtBothEnds = answered[0] === 0 && (answered.at(-1) ?? 0) >= sent - 2;
  if (!talkedAtBothEnds)
    throw new CannotMeasure(
      `the containers did not talk before and after the change:\n${output.slice(-300)}`,
    );
  return Math.max(...answered.slice(1).map((seq, at) => seq - (answered[at] ?? 0) - 1)) * PING_INTERVAL;
}

/** Measures how long two real containers can't talk during a restart of one peer, and of all at once. */
export const outage: Part = async ({ rounds, cleanup }) => {
  const size = 3;
  const cluster = await startRealCluster(size, cleanup);
  const [first = '', , last = ''] = cluster.peers;
  for (const host of [first, last]) await cluster.ssh(host, startCommand('web'));
  const [address = ''] = /[\d.]+(?=\/)/.exec(await cluster.ssh(last, 'weave ps web')) ?? [];
  const change = (name: string, ...args: string[]) => ({
    name,
    measure: () =>
      longestGap(cluster, address, () =>
        timeChange(openOnLab(cluster, [...programs.package, ...args], cleanup)),
      ),
  });
  const values = await inTurns(rounds, [
    change('restart of one peer', 'restart', last),
    change('password', 'password'),
  ]).finally(() => cluster.lab.destroy());
  const rows = Object.entries(values).map(([name, gaps]) => [
    name,
    ...[median(gaps), Math.max(...gaps)].map(seconds),
  ]);
  const head = [`${size} peers with weave ${WEAVE_VERSION}, ${rounds} runs`, 'median', 'longest'];
  return { values, text: table([head, ...rows]) };
};
