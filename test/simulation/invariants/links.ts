import type { LinkEnd } from '../../../source/demo/world/host.ts';
import type { Command } from '../../../source/remote/command.ts';
import type { Log } from '../log.ts';
import type { Cluster } from '../world/cluster.ts';
import { type Host, unwrap } from '../world/host.ts';

/** A check may go by a report of 15 s ago, and the lock may take 20 s to let the command go. */
const KNOWN_AFTER = 35_000;

/** What the checks before the two commands that can't be undone must have seen, whatever they said. */
export const watchLinks = ({ hosts, world }: Cluster, log: Log) => {
  const openedAt = new WeakMap<LinkEnd, number>();
  const linkedAt = new Map<Host, number>();
  let followedAt = 0;
  const isOld = (time = world.now) => world.now - time > KNOWN_AFTER;
  return {
    follow: (): void => {
      if (world.now - followedAt < 500) return;
      followedAt = world.now;
      for (const host of hosts)
        for (const end of host.weaver?.ends ?? []) {
          linkedAt.set(host, world.now);
          if (!openedAt.has(end)) openedAt.set(end, world.now);
        }
    },
    judge: (host: Host, command: Command): void => {
      const { name, args } = unwrap(command);
      const ends = [...(host.weaver?.ends ?? [])];
      if (
        name === 'weave-rmpeer' &&
        ends.some((end) => args.includes(end.peer.name) && isOld(openedAt.get(end)))
      )
        log.violate('checked', `rmpeer was sent to ${host.id}, which has long been linked with that peer.`);
      if (name === 'weave-reset' && ends.length === 0 && isOld(linkedAt.get(host)))
        log.violate('checked', `reset was sent to ${host.id}, which has long had no link to an heir.`);
    },
  };
};
