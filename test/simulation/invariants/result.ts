import type { JournalEntry } from '../../../source/journal/entry.ts';
import { isRestored, type Wish } from '../changes.ts';
import type { Log } from '../log.ts';
import type { Host } from '../world/host.ts';
import { type Change, type History, named } from './history.ts';

/** Whether a peer is as a change must leave it, or its rollback. */
export const hasResult = (host: Host, wish: Wish, history: History): boolean => {
  const before = history.before(wish, host);
  return history.restored.has(wish)
    ? isRestored(host, before)
    : (wish.isDoneOn?.(host, before, history.accepted) ?? true);
};

/** A change that ends as done has its result on every peer, except where a person has skipped a step. */
export const resultJudge =
  (hosts: readonly Host[], history: History, log: Log) =>
  ({ id, kind, wish }: Change, entry: JournalEntry): void => {
    if (entry.kind !== 'closed' || entry.how !== 'finished') return;
    const lacking = hosts.filter(
      (host) =>
        history.members.has(host.address) &&
        !history.skipped.has(host.address) &&
        !hasResult(host, wish, history),
    );
    if (lacking.length > 0)
      log.violate('result', `${kind} ${id} ended as done, without its result on ${named(lacking)}.`);
  };
