import { Command, CommanderError } from 'commander';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ChangeEvidence } from '../../change/history/reconcile.ts';
import { systemClock } from '../../disk/clock.ts';
import type { OpenedEntry } from '../../journal/entry.ts';
import { parseAuditLog } from '../../lock/note.ts';
import { unquoteWords } from '../../remote/quote.ts';
import { createHistoryReader } from '../../session/polling/history.ts';
import { loadCluster } from '../cluster/choose-cluster.ts';
import { printWaitNotice, withPoll } from '../cluster/connect.ts';
import { readLock } from '../lock.ts';
import { addCommonOptions, type CommonOptions } from '../options.ts';

/** What is known of a cluster that can't be asked. */
export const noEvidence: ChangeEvidence = { lock: null };

/**
 * Loads the cluster in which a past change was made, from the command-line options that the change's log recorded.
 * Returns null if they no longer select a cluster. `config` overrides the recorded config file.
 */
const loadLoggedCluster = async ({ cluster, clusterOptions = '' }: OpenedEntry, config?: string) => {
  const parser = addCommonOptions(new Command())
    .exitOverride()
    .configureOutput({ outputError: () => {} });
  try {
    parser.parseOptions(unquoteWords(clusterOptions));
    const logged = parser.opts<CommonOptions>();
    if (logged.peers) return await loadCluster(logged);
    return await loadCluster({ ...logged, cluster, config: config ?? logged.config });
  } catch (error) {
    if (error instanceof UsageProblem || error instanceof CommanderError) return null;
    throw error;
  }
};

/**
 * Finds out what has happened since a past change, by reading the lock and the audit logs on the peers. `opened` is
 * the entry that begins the change's local log.
 */
export const askPeers = async (opened: OpenedEntry, config?: string): Promise<ChangeEvidence> => {
  const cluster = await loadLoggedCluster(opened, config);
  // The logged cluster name may mean another cluster by now, so at least one host must still be the same.
  if (!cluster?.inventory.hosts.some(({ address }) => opened.members.includes(address))) return noEvidence;
  const cancelNotice = systemClock.after(2_000, () =>
    printWaitNotice('Asking the peers what has happened since. To do without, add --local.'),
  );
  return withPoll(cluster.inventory, async (view, read) => {
    const readHistory = createHistoryReader(read, systemClock);
    const [lock, ...histories] = await Promise.all([
      readLock(cluster.inventory, view, read),
      ...view.peers.flatMap(({ host: { peer, reading } }) =>
        reading?.kind === 'facts' ? readHistory(peer, reading, ['changes']) : [],
      ),
    ]);
    return { lock, audits: histories.map(parseAuditLog) };
  }).finally(cancelNotice);
};
