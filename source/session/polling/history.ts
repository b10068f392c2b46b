import { MAX_COMMAND_BYTES, MAX_LOG_BYTES } from '../../base/limits.ts';
import { createQueue } from '../../base/queue.ts';
import type { Clock, Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { withDetectedSetup } from '../../cluster/host-layout.ts';
import { type HistoryPart, type HostHistory, historyParts, readHistory, runKey } from '../../host/history.ts';
import { currentReading, type FactsReading, type HostState } from '../../host/host-state.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { launchVariable } from '../../host/startup/startup.ts';
import type { RemoteShell } from '../../ports.ts';
import { readAuditCommand, readHistoryCommand } from '../../remote/history.ts';
import { createFileWatch } from './file-watch.ts';

// A host's history feeds the timeline. It has parts that are read separately, each when its key (`partKeys`) changes.
// The part `changes` is the audit log, in which consoles note when they take and release the cluster's lock.

/** Reads parts of the history of a host whose facts were just read. Never rejects: a failure is its `problem`. */
export type HistoryReader = (
  peer: HostConfig,
  reading: FactsReading,
  parts: readonly HistoryPart[],
) => Promise<HostHistory>;

/** Creates the reader of histories for hosts that `shellOf` reaches. */
export function createHistoryReader(shellOf: (id: HostAddress) => RemoteShell, clock: Clock): HistoryReader {
  const areUnchanged = createFileWatch();
  return async (peer, { facts, skew }, parts) => {
    // Each line of the audit log comes with a new or a removed record, which changes their folder.
    const asksOnlyForAudit = parts.join() === 'changes';
    if (asksOnlyForAudit && (await areUnchanged(shellOf(peer.address), peer, [peer.stateDir]))) return {};
    const container = launchVariable(facts, 'WEAVE_CONTAINER_NAME');
    const command = readHistoryCommand(withDetectedSetup(peer, facts), parts, facts.sudo === true, container);
    const outcome = await shellOf(peer.address).read(command, { maxBytes: MAX_COMMAND_BYTES });
    if ('why' in outcome) return { problem: 'the command did not get through' };
    const history = readHistory(outcome.stdout, parts, { wall: clock.wall(), skew, facts });
    return history ?? { problem: 'its answer was not complete' };
  };
}

/** Reads the audit log of a host far back; null if the host gave no whole answer. */
export async function readAuditLog(
  shell: RemoteShell,
  peer: HostConfig,
  { facts, skew }: FactsReading,
  clock: Clock,
): Promise<HostHistory['changes'] | null> {
  const outcome = await shell.read(readAuditCommand(peer, facts.sudo === true), { maxBytes: MAX_LOG_BYTES });
  if ('why' in outcome) return null;
  return readHistory(outcome.stdout, ['changes'], { wall: clock.wall(), skew, facts })?.changes ?? null;
}

/** How many hosts are read at once. */
const hostsAtOnce = 3;
/** The shortest time between two readings of a host, and the time after one that failed. */
const minGap: Millis = 2000;
const retryGap: Millis = 30_000;
/** How many hosts are asked for their audit log when the lock changes. All that held the lock have the same notes. */
const maxAuditedHosts = 5;
/** How often one host is asked for its audit log. A short change may begin and end between two looks at the lock. */
const auditInterval: Millis = 60_000;

/** For each part of a history, a text that changes when the part must be read again. */
type PartKeys = Readonly<Record<HistoryPart, string>>;

/** The last request for a host's history. */
type LastRequest = {
  /** The keys at that time; null if all parts must be read again. */
  keys: Partial<PartKeys> | null;
  /** The earliest time of the next request; infinite while this one is under way. */
  notBefore: Millis;
};

const partKeys = (
  { since: pollsUnchangedSince }: HostState,
  { facts }: FactsReading,
  auditKey = '',
): PartKeys => {
  // With other privileges, more or less of every part is readable.
  const access = `${facts.root} ${facts.sudo}`;
  return {
    // What happened before the console connected. It is read again after a reboot.
    past: `${access} ${facts.bootId.known && facts.bootId.value}`,
    // `runKey` changes when weave starts, stops or fails. Without access to Docker, only polls show a quick restart.
    unit: `${access} ${runKey(facts)} ${pollsUnchangedSince}`,
    changes: `${access} ${auditKey}`,
  };
};

/**
 * Keeps the histories of the members up to date: it reads each once, and later only the parts that have changed. Call
 * `update` with each new view, and with how often the lock has changed hands. The `paused` parts wait.
 * `emit` gets the parts that were read.
 */
export const watchHistories = (
  read: HistoryReader,
  clock: Clock,
  emit: (id: HostAddress, history: HostHistory) => void,
) => {
  const queue = createQueue(hostsAtOnce);
  const lastRequests = new Map<HostAddress, LastRequest>();
  /** For each host, a text that changes when its audit log must be read again. */
  const auditKeys = new Map<HostAddress, string>();
  const startedAt = clock.now();
  let isStopped = false;

  const withAuditTime = (history: HostHistory): HostHistory =>
    history.changes ? { ...history, auditReadAt: clock.wall() } : history;

  const refresh = (host: HostState, reading: FactsReading, current: Partial<PartKeys>): void => {
    const id = host.peer.address;
    const before = lastRequests.get(id);
    const keys = { ...before?.keys, ...current };
    const parts = historyParts.filter((part) => keys[part] !== before?.keys?.[part]);
    if (parts.length === 0 || clock.now() < (before?.notBefore ?? 0)) return;
    const request: LastRequest = { keys, notBefore: Number.POSITIVE_INFINITY };
    lastRequests.set(id, request);
    void queue(async () => {
      if (isStopped) return;
      const history = await read(host.peer, reading, parts);
      if (history.problem !== undefined) request.keys = null;
      request.notBefore = clock.now() + (history.problem === undefined ? minGap : retryGap);
      if (!isStopped) emit(id, withAuditTime(history));
    });
  };

  /**
   * Changes a host's audit key when its audit log is due. `position` numbers the hosts with a readable log from 0, and
   * is null for the others. The first `maxAuditedHosts` are due when the lock changes, and host 0 also after each
   * `auditInterval`. The keys of all other hosts stay the same.
   */
  const updateAuditKey = (id: HostAddress, position: number | null, lockChanges: number): void => {
    const followsLock = position !== null && position < maxAuditedHosts;
    const intervalsPassed = position === 0 ? Math.floor((clock.now() - startedAt) / auditInterval) : 0;
    if (followsLock || !auditKeys.has(id)) auditKeys.set(id, `${lockChanges} ${intervalsPassed}`);
  };

  return {
    update: ({ peers }: ClusterView, lockChanges: number, paused: readonly HistoryPart[] = []): void => {
      let hostsWithLog = 0;
      for (const { id, host } of peers) {
        const reading = currentReading(host);
        const request = lastRequests.get(id);
        // Anything may happen while a host can't be reached.
        if (reading?.kind === 'none' && request) request.keys = null;
        if (reading?.kind !== 'facts') continue;

        const isLogUnreadable = host.history?.changes?.known === false;
        updateAuditKey(id, isLogUnreadable ? null : hostsWithLog, lockChanges);
        if (!isLogUnreadable) hostsWithLog += 1;
        const keys = partKeys(host, reading, auditKeys.get(id));
        const wanted = historyParts.filter((part) => !paused.includes(part));
        refresh(host, reading, Object.fromEntries(wanted.map((part) => [part, keys[part]])));
      }
    },
    stop: (): void => {
      isStopped = true;
    },
  };
};
