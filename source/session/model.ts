import type { Millis } from '../base/time.ts';
import type { ClusterView, Maintenance, RunningChange } from '../cluster/cluster-view.ts';
import type { PrimeWaits } from '../cluster/ipam/election.ts';
import type { TrafficTest } from '../cluster/traffic/traffic-test.ts';
import type { ViewChange } from '../findings/timeline/view-change.ts';
import type { HistoryPart } from '../host/history.ts';
import type { Sighting } from '../host/identity-record.ts';
import type { HostAddress, HostConfig, Inventory } from '../host/inventory.ts';
import type { RetryOptions } from '../ports.ts';

/** Something that changed in the cluster: a state, a link or a finding. */
export type ClusterEvent = ViewChange & {
  readonly at: Millis;
  /** The wall-clock time in milliseconds since 1970, for display. `at` is monotonic. */
  readonly wall: number;
};

/** The last log lines of a host's unit, cleaned. They are read only on request. */
export type LogLines =
  | { readonly kind: 'asking' }
  | { readonly kind: 'there'; readonly lines: readonly string[] }
  | { readonly kind: 'failed'; readonly why: string };

/** An immutable snapshot of all that a session knows. The screens are drawn from it. */
export type Model = {
  readonly inventory: Inventory;
  readonly view: ClusterView;
  /** The recent events, newest first; at most a few hundred. */
  readonly events: readonly ClusterEvent[];
  /** The peers on which `weave prime` waits or waited, and since when. */
  readonly elections: PrimeWaits;
  /** When each finding was first seen, by its key. */
  readonly found: ReadonlyMap<string, Millis>;
  /** The log lines that were requested with `Session.readLog`. */
  readonly logs: ReadonlyMap<HostAddress, LogLines>;
  /** Whether a traffic test runs now. The view has the last result. */
  readonly traffic: { readonly isRunning: false } | { readonly isRunning: true; readonly since: Millis };
  /** The monotonic time, updated at least once a second. The age of anything is `now - at`. */
  readonly now: Millis;
};

/** The planned work that goes on, or that there is none: the lock is free, its lease has ended, or it can't be read. */
export type MaintenanceNews = Maintenance | 'ended' | 'abandoned' | 'unknown';

/** Polls a cluster and publishes what it learns as a `Model`. It changes nothing on the hosts. */
export interface Session {
  /** Returns the current model. */
  snapshot(): Model;
  /** Calls `listener` after each change of the model. Returns a function that unsubscribes it. */
  subscribe(listener: () => void): () => void;
  /** Polls these hosts at once; all without an argument. */
  pollNow(ids?: readonly HostAddress[], options?: RetryOptions): void;
  /**
   * Polls all members several times a second, until the returned function is called. For people who wait for something.
   */
  pollFast(): () => void;
  /**
   * Postpones the dashboard's readings of hosts until the returned function is called, or for 15 s at most on quick
   * hosts. A reading asks Docker and systemd, which slows down a restart of weave. Polls go on, and a change reads for
   * its checks by itself.
   */
  postponeReadings(): () => void;
  /**
   * Leaves these parts of the hosts' histories unread until the returned function is called. The journals cost a host as
   * much as a reading, and no check needs any part.
   */
  pauseHistories(parts: readonly HistoryPart[]): () => void;
  /**
   * Polls these hosts as often as members, until the returned function is called. Meanwhile every poll fetches weave's
   * report, instead of a summary that only confirms the last one.
   */
  pollForChange(ids: readonly HostAddress[]): () => void;
  /** Reads these hosts now. Resolves when the view has their answers, or after 10 s. */
  readAgain(ids: readonly HostAddress[]): Promise<void>;
  /** Shows that a traffic test runs, and then its result. */
  trackTrafficTest(testing: Promise<TrafficTest>): void;
  /** Reads the last lines of a host's log into `Model.logs`. */
  readLog(id: HostAddress): void;
  /** Watches the hosts of this inventory from now on. */
  setInventory(inventory: Inventory): void;
  /** Gives a host its settings, for which it has waited as `unresolved`. */
  setLogin(host: HostConfig): void;
  /** Sets the change that runs now, here or on another console, so that its effects on its target are no findings. */
  setChange(change: RunningChange | null): void;
  /** Tells what the lock says of planned work, if anything. */
  setMaintenance(news: MaintenanceNews | undefined): void;
  /**
   * Has the lock read by `readLock` before a new fault is shown, since it may be the planned work of another console.
   * Returns a function that ends this.
   */
  askLockFirst(readLock: () => Promise<unknown>): () => void;
  /** Tells the state of the lock, as any text. When that changes, the audit log of the peers is read again. */
  setLockState(state: string): void;
  /** Tells who the hosts of a change were when it took the lock. */
  addSightings(sightings: readonly Sighting[] | undefined): void;
  /** Whether the PEERS files of all reachable hosts were read since the last change. They say who is a member. */
  filesRead(): boolean;
  /** Stops polling and closes all connections. */
  stop(): Promise<void>;
}
