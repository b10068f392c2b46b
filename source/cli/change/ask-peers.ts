import { Command, CommanderError } from 'commander';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ChangeEvidence } from '../../change/history/reconcile.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { systemClock } from '../../disk/clock.ts';
import type { Inventory } from '../../host/inventory.ts';
import type { OpenedEntry } from '../../journal/entry.ts';
import { parseLockNote } from '../../lock/note.ts';
import { unquoteWords } from '../../remote/quote.ts';
import { readAuditLog } from '../../session/polling/history.ts';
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

/** What the peers of a cluster say about its changes. `whyNoAudit` is set if none has shown its audit log. */
export type PeersAnswer = ChangeEvidence & { readonly view: ClusterView; readonly whyNoAudit?: string };

/** Reads the lock and the audit logs on the peers of a cluster. */
export const askCluster = (inventory: Inventory): Promise<PeersAnswer> =>
  withPoll(inventory, async (view, read) => {
    const [lock, ...logs] = await Promise.all([
      readLock(view, read),
      ...view.peers.flatMap(({ id, host: { peer, reading } }) =>
        reading?.kind === 'facts' ? readAuditLog(read(id), peer, reading, systemClock) : [],
      ),
    ]);
    // Most lines are the same on all peers.
    const linesByPeer = logs.map((log) => (log?.known ? log.value : []));
    const notes = new Map([...new Set(linesByPeer.flat())].map((line) => [line, parseLockNote(line)]));
    const audits = linesByPeer.map((lines) => lines.flatMap((line) => notes.get(line) ?? []));
    if (logs.some((log) => log?.known)) return { view, lock, audits };
    const [why = 'no peer could be read'] = logs.flatMap((log) => (log && !log.known ? log.because : []));
    return { view, lock, audits, whyNoAudit: why };
  });

/** Waits for the peers, and says so in a terminal if that takes long. */
export const withAskingNotice = <T>(answer: Promise<T>): Promise<T> =>
  answer.finally(
    systemClock.after(2_000, () =>
      printWaitNotice('Asking the peers what has happened since. To do without, add --local.'),
    ),
  );

/** Finds out what has happened since a past change. `opened` is the entry that begins the change's local log. */
export const askPeers = async (opened: OpenedEntry, config?: string): Promise<ChangeEvidence> => {
  const cluster = await loadLoggedCluster(opened, config);
  // The logged cluster name may mean another cluster by now, so at least one host must still be the same.
  if (!cluster?.inventory.hosts.some(({ address }) => opened.members.includes(address))) return noEvidence;
  return withAskingNotice(askCluster(cluster.inventory));
};
