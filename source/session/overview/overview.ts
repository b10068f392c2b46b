import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { loginWaitsFor } from '../../host/host-state.ts';
import { sudoModeFor } from '../../remote/command.ts';
import { type LockView, unreadLock } from '../change/lock-view.ts';
import { createEmitter } from '../emitter.ts';
import { createFirstReadCheck } from '../first-read.ts';
import type { Model, Session } from '../model.ts';
import {
  type ClusterSummary,
  summarizeCluster,
  summarizePending,
  summarizeProblem,
  worstFirst,
} from './summary.ts';

/** What the overview needs of a cluster that is being polled. */
export type OverviewSource = {
  readonly session: Session;
  readonly readLock: () => Promise<LockView>;
  /** Whether a login or sudo waits for an answer, which a person can give only in the console of that cluster. */
  readonly isAsking: () => boolean;
};

/** One line of the overview. */
export type OverviewRow = ClusterSummary & {
  /** False while its ssh_config is being read, and if its config is wrong. */
  readonly canOpen: boolean;
  /** The command that prints all that is wrong with a cluster which can't be opened. */
  readonly statusCommand?: string;
  readonly isReadOnly: boolean;
  /** The colour of its name in the config. */
  readonly color: string | null;
};

/** The live state of several clusters. It changes nothing on the hosts. */
export interface Overview {
  /** Returns the clusters, worst first. The list keeps its identity until something in it changes. */
  snapshot(): readonly OverviewRow[];
  /** Calls `listener` when the list may have changed. Locks are read only while somebody listens. */
  subscribe(listener: () => void): () => void;
  /** Polls a cluster and reads its lock at once, also if its last login failed a moment ago. */
  checkAgain(name: string): void;
}

/** Returns how long a reading of the lock is good: 1 s per peer, from 5 to 30 s. Each costs a sudo on every peer. */
const maxLockAge = ({ peers }: ClusterView): Millis =>
  Math.min(Math.max(5_000, peers.length * 1_000), 30_000);

/** Whether every peer's login is still under way, and needs no answer from a person. */
const isLoggingIn = ({ peers }: ClusterView): boolean =>
  peers.every(({ host }) => {
    const waitsFor = loginWaitsFor(host.poll);
    return waitsFor !== undefined && waitsFor !== 'person';
  });

/**
 * Whether the overview may read a cluster's lock, which needs sudo.
 * A read-only console asks for a sudo password only on its lock screen, and the overview must not make it ask earlier.
 */
const mayReadLock = ({ inventory }: Model): boolean =>
  !inventory.readOnly || inventory.hosts.every((host) => sudoModeFor(host) !== 'password');

/** Follows one cluster for its row. `onLockRead` is called when its lock was read. */
const followCluster = (
  name: string,
  { session, readLock, isAsking }: OverviewSource,
  onLockRead: () => void,
) => {
  const isFirstViewComplete = createFirstReadCheck();
  let wasLoaded = false;
  let lock: { readonly view: LockView; readonly at: Millis } | null = null;
  let isReadingLock = false;
  let isLockExpired = false;
  /** Whether the first view of the cluster is complete. Once true, it stays true. */
  const isLoaded = ({ view, now }: Model): boolean => {
    if (!wasLoaded) wasLoaded = isFirstViewComplete(view, now) && !isLoggingIn(view);
    return wasLoaded;
  };
  const lockAge = ({ now }: Model): Millis => (lock === null ? Number.POSITIVE_INFINITY : now - lock.at);
  const readLockIfDue = (): void => {
    const model = session.snapshot();
    if (isReadingLock || !isLoaded(model) || !mayReadLock(model)) return;
    if (!isLockExpired && lockAge(model) < maxLockAge(model.view)) return;
    isReadingLock = true;
    isLockExpired = false;
    void readLock()
      .catch(unreadLock)
      .then((view) => {
        isReadingLock = false;
        lock = { view, at: session.snapshot().now };
        onLockRead();
      });
  };
  return {
    readLockIfDue,
    expireLock: (): void => {
      isLockExpired = true;
    },
    row: (): OverviewRow => {
      const model = session.snapshot();
      // The overview reads no locks while a cluster's console is open, so the last reading may be outdated.
      const isLockRecent = lockAge(model) < 3 * maxLockAge(model.view);
      const recentLock = lock !== null && isLockRecent ? lock.view : null;
      const facts = { view: model.view, lock: recentLock, isAsking: isAsking() };
      const summary = isLoaded(model) ? summarizeCluster(facts) : summarizePending(name);
      return {
        ...summary,
        canOpen: true,
        isReadOnly: model.inventory.readOnly,
        color: model.inventory.color,
      };
    },
    session,
  };
};

/**
 * Creates the overview of these clusters, by their names in the order of the config. Each promise gives the cluster, or
 * the message that says why it can't be used. The overview has no timers, so it ends when their sessions are stopped.
 */
export const createOverview = (
  sources: ReadonlyMap<string, Promise<OverviewSource | string>>,
  statusCommand?: string,
): Overview => {
  const { subscribe, emit } = createEmitter();
  const clusters = new Map<string, ReturnType<typeof followCluster>>();
  const problems = new Map<string, string>();
  let listenerCount = 0;
  for (const [name, pendingSource] of sources)
    void pendingSource.then((source) => {
      if (typeof source === 'string') problems.set(name, source);
      else {
        const cluster = followCluster(name, source, emit);
        clusters.set(name, cluster);
        source.session.askLockFirst(async () => {
          const mayRead = listenerCount > 0 && mayReadLock(source.session.snapshot());
          if (mayRead) await source.readLock().catch(unreadLock);
        });
        source.session.subscribe(() => {
          if (listenerCount > 0) cluster.readLockIfDue();
          emit();
        });
      }
      emit();
    });

  const rowOf = (name: string): OverviewRow => {
    const cluster = clusters.get(name);
    if (cluster !== undefined) return cluster.row();
    const problem = problems.get(name);
    const summary = problem === undefined ? summarizePending(name) : summarizeProblem(name, problem);
    return { ...summary, canOpen: false, statusCommand, isReadOnly: false, color: null };
  };
  let last = { rows: [] as readonly OverviewRow[], text: '' };
  return {
    snapshot: () => {
      const rows = [...sources.keys()].map(rowOf).sort(worstFirst);
      const text = JSON.stringify(rows);
      if (text !== last.text) last = { rows, text };
      return last.rows;
    },
    subscribe: (listener) => {
      const unsubscribe = subscribe(listener);
      listenerCount += 1;
      for (const cluster of clusters.values()) {
        cluster.expireLock();
        cluster.readLockIfDue();
      }
      return () => {
        listenerCount -= 1;
        unsubscribe();
      };
    },
    checkAgain: (name) => {
      clusters.get(name)?.session.pollNow(undefined, { isManual: true });
      clusters.get(name)?.expireLock();
    },
  };
};
