import { passesPackets } from '../../../source/demo/world/path.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { Log } from '../log.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Host } from '../world/host.ts';
import { type Change, type History, named } from './history.ts';

/** A change that ends without problems leaves no peer cut off that was so ever since before the change's last traffic test. */
export const watchTraffic = ({ world, hosts }: Cluster, history: History, log: Log) => {
  const cutOffSince = new Map<Host, number>();
  const lastTests = new Map<string, number>();
  return {
    follow: (): void => {
      for (const host of hosts) {
        if (host.weaver === null || passesPackets(host.machine.host)) cutOffSince.delete(host);
        else if (!cutOffSince.has(host)) cutOffSince.set(host, world.now);
      }
    },
    testBegins: ({ id }: Change): void => void lastTests.set(id, world.now),
    judge: ({ id, kind }: Change, entry: JournalEntry): void => {
      if (entry.kind !== 'closed' || entry.how !== 'finished') return;
      if (entry.problems) log.count('changes with problems', entry.problems.kind);
      for (const line of entry.problems?.lines ?? []) log.say(`${kind} leaves: ${line}`);
      const tested = lastTests.get(id) ?? Number.NEGATIVE_INFINITY;
      const cutOff = [...cutOffSince].flatMap(([host, since]) =>
        since < tested && history.members.has(host.address) ? host : [],
      );
      if (cutOff.length > 0 && !entry.problems)
        log.violate('proved', `${kind} ${id} ended as done, and containers on ${named(cutOff)} are cut off.`);
    },
  };
};
