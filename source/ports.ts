import type { Millis } from './base/time.ts';
import type { ClusterView } from './cluster/cluster-view.ts';
import type { ConnectionProblem } from './host/connection-problem.ts';
import type { IdentityRecord } from './host/identity-record.ts';
import type { HostAddress, HostPort, Route } from './host/inventory.ts';
import type { Slowness } from './host/slowness.ts';
import type { JournalEntry } from './journal/entry.ts';
import type { Command, Outcome } from './remote/command.ts';

// The interfaces through which the program reaches the outside world: hosts, and the log on disk. They are "ports" as
// in ports and adapters, not TCP ports.

/** A receiver of streamed bytes. It resolves with true when it can take more, or with false if it takes no more. */
export type Sink = (bytes: Uint8Array) => Promise<boolean>;

/** How to retry failed logins. `isManual`: a person has asked for it, so every backoff ends. */
export type RetryOptions = { readonly isManual?: boolean };

/** Runs commands that only read. */
export interface RemoteShell {
  /**
   * Runs a command. Never rejects: a failure is an Outcome, too. The output is raw text, cut after `maxBytes` in total.
   * With `into`, standard output is streamed there instead.
   */
  read(
    command: Command<'reads'>,
    options?: { readonly maxBytes?: number; readonly into?: Sink },
  ): Promise<Outcome>;
}

/** The result of an HTTP request through the SSH connection of a peer. */
export type TunnelAnswer =
  | { readonly kind: 'answered'; readonly status: number; readonly body: string }
  /** SSH works, but the host didn't open that port: nothing listens there, or forwarding is `prohibited`. */
  | { readonly kind: 'closed-port'; readonly prohibited: boolean; readonly why: ConnectionProblem }
  /** SSH failed, or the answer didn't come in time. `why.layer` says which. */
  | { readonly kind: 'failed'; readonly why: ConnectionProblem };

/** Makes HTTP requests from a host, through SSH port forwarding. The channel to each port is kept open. */
export interface Tunnel {
  /**
   * Requests `path` from the address `to`, as the host sees it. Never rejects. `timeout` and `maxBytes` limit the whole
   * answer.
   */
  get(
    to: HostPort,
    request: {
      readonly path: string;
      readonly headers?: Readonly<Record<string, string>>;
      readonly timeout: Millis;
      readonly maxBytes?: number;
    },
  ): Promise<TunnelAnswer>;
}

/** Read-only access to one host. Its shell and its tunnel share an SSH connection, which opens at the first request. */
export interface PeerLink {
  readonly shell: RemoteShell;
  readonly tunnel: Tunnel;
  /** Returns why the system's `ssh` holds the connection; undefined if it doesn't. */
  bySystemSsh?(): string | undefined;
  /** Returns which of the host's routes has worked; undefined if none has yet, or if there is no choice. */
  route?(): Route | undefined;
  /** Returns how slow the host was seen to be; undefined if it is quick. */
  slowness?(): Slowness | undefined;
}

/** A command that keeps running, on a channel without a pty. */
export interface LiveChannel {
  write(text: string): void;
  /** Ends the command's standard input. */
  end(): void;
  /** Resolves when the command has ended. Never rejects. */
  readonly ended: Promise<Outcome>;
}

/** Runs commands that change a peer. A read-only session has no such port. */
export interface ChangingShell {
  /** Runs a command, like `RemoteShell.read`. A command that is `lost` may have run: never repeat it automatically. */
  change(
    command: Command<'changes'>,
    options?: {
      readonly maxBytes?: number;
      /** Writes what follows the command's own input. */
      readonly moreInput?: (write: Sink) => Promise<void>;
      readonly onOutput?: (text: string) => void;
    },
  ): Promise<Outcome>;
  /** Starts a command that keeps running, such as the one that holds a lock. `onLine` gets its output, raw. */
  open(command: Command<'changes'>, onLine: (line: string) => void): LiveChannel;
}

/** The log of one change on this machine. */
export interface Journal {
  /** The entries that the log had when it was opened. */
  readonly earlier: readonly JournalEntry[];
  /** Writes an entry through to the disk. Throws if that fails. */
  append(entry: JournalEntry): void;
  close(): void;
}

/** Ways to break and repair the demo's cluster. */
export interface Faults {
  /** Lists the actions that are possible now. `host` is missing for one that is about the network. */
  items(): readonly {
    readonly id: string;
    readonly label: string;
    readonly host?: HostAddress;
    readonly isRepair?: boolean;
  }[];
  /** Performs an action, and resolves with a sentence about what was done. */
  run(id: string): Promise<string>;
}

/** Where a console remembers who the hosts of a cluster are. Neither method throws. `wall` is the current time. */
export interface IdentityStore {
  load(view: ClusterView, wall: number): readonly IdentityRecord[];
  save(view: ClusterView, wall: number): void;
}
