import type { Log } from '../log.ts';
import { hookState, OWED } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';
import type { History } from './history.ts';
import { hasLink, isOutOfService } from './hooks.ts';

// Two rules that don't ask what a script has decided, so that a model which copies a script's bug can't hide it.

/** A link of this age is in every report that a console may go by. */
const KNOWN_AFTER = 20_000;

/** Demands that a host has its debt on disk from before-stop until after-start has passed. */
export const preparedHostsOwe = (hosts: readonly Host[], history: History, log: Log) => (): void => {
  for (const host of hosts)
    if (isOutOfService(host, history) && !host.machine.files.has(OWED))
      log.violate('drained-owes', `${host.id} is drained, and has no record of its debt.`);
};

/** Demands that after-start begins only with a link, if the host had one at its drain, or that a person has decided so. */
export function returningHostsAreLinked(hosts: readonly Host[], history: History, log: Log) {
  const watched = hosts.map((host) => ({ host, seenCalls: 0, aloneAt: -Infinity, hadLink: false }));
  const wasDecided = ({ words }: Host) =>
    history.answers.some(({ texts }) => words.some((word) => texts.includes(`its network on ${word}`)));
  return (): void => {
    for (const one of watched) {
      const { host } = one;
      const { calls } = hookState(host.machine);
      if (calls.length === 0) continue;
      if (!hasLink(host)) one.aloneAt = history.now();
      for (const { name } of calls.slice(one.seenCalls)) {
        if (name === 'before-stop') one.hadLink = history.now() - one.aloneAt > KNOWN_AFTER;
        if (name !== 'after-start' || !one.hadLink) continue;
        log.count('hosts put back', hasLink(host) ? 'with a link' : 'without a link');
        if (!hasLink(host) && !wasDecided(host))
          log.violate('back-linked', `${host.id} is put back into service, and has no link.`);
      }
      one.seenCalls = calls.length;
    }
  };
}
