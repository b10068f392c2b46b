import type { Clock, Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { HostConfig } from '../host/inventory.ts';
import { limitFactor } from '../host/slowness.ts';
import type { HostKeys } from './login/host-keys.ts';
import type { createKeyring } from './login/login-keys.ts';
import type { Passwords } from './login/passwords.ts';
import type { Ask } from './login/questions.ts';
import type { SshClient } from './ssh-client.ts';
import type { TimeLimits } from './time-limits.ts';

/** The result of an attempt to log in: an open client, or why there is none. */
export type LoginResult =
  | { readonly kind: 'open'; readonly client: SshClient }
  | {
      readonly kind: 'problem';
      readonly why: ConnectionProblem;
      /** Whether an answer from the user could help. The user was not asked. */
      readonly needsPerson?: boolean;
      /** Why the system's `ssh` may get in where ssh2 did not. */
      readonly fallbackReason?: string;
    };

/** The client that got in: the system's `ssh` for this reason, or without one ssh2. */
export type ProvenClient = { readonly fallbackReason: string | undefined };

/** Runs a login with what other logins to the host have found out. `proven` is the client that got in last. */
export type LoginMemory = (
  peer: HostConfig,
  attempt: (proven: ProvenClient | undefined) => Promise<LoginResult>,
  isInteractive: boolean,
) => Promise<LoginResult>;

/** The dependencies and options of one login. */
export type LoginParts = {
  readonly clock: Clock;
  readonly hostKeys: HostKeys;
  readonly keyring: ReturnType<typeof createKeyring>;
  readonly memory: LoginMemory;
  readonly passwords: Passwords;
  /** The last jump host on the way. */
  readonly jump?: Connection;
  /** Asks the user. Without it nobody is asked. */
  readonly ask?: Ask;
  /** From an earlier login: why only the system's `ssh` can log in. */
  readonly fallbackReason?: string;
};

/** The SSH connection to one host. It opens when it is needed, and again after it broke. */
export interface Connection {
  /** `user@host:port` */
  readonly where: string;
  /**
   * Returns the open client, and logs in if necessary. Until the next try is due, returns the last problem.
   * Never rejects.
   */
  open(): Promise<LoginResult>;
  /** Returns why the system's `ssh` holds the connection; undefined if it doesn't. */
  bySystemSsh(): string | undefined;
  /**
   * Starts a timer for a request, and returns the function that cancels it. After `timeout` it calls `late`, with
   * `isAlive` true if the SSH server still responds and only the request is slow.
   * A server that fails to respond twice in a row is disconnected.
   */
  expectAnswer(
    client: SshClient,
    timeout: Millis,
    late: (isAlive: boolean, waited: Millis) => void,
    limits?: TimeLimits,
  ): () => void;
  /** Ends the connection at once. What it still had to send is never sent. */
  drop(client: SshClient, why: ConnectionProblem): void;
  /** Returns why this client was disconnected; null if it wasn't. */
  lostBecause(client: SshClient): ConnectionProblem | null;
  /** Ends the wait after a failed login, so that the next `open` tries at once. */
  retryNow(): void;
  close(): Promise<void>;
}

/** Returns the time limits in ms for each phase of a login. A host that has accepted the connection gets more time. */
export const loginTimeouts = (peer: HostConfig, { ssh } = peer) => ({
  // The default is long enough for TCP to resend two lost packets.
  connect: (ssh?.connectTimeout ?? 4_000) * limitFactor(peer),
  handshake: (ssh?.connectTimeout ?? 20_000) * limitFactor(peer),
  // Like `ssh`, wait until the server gives up. The default LoginGraceTime of sshd is 120 s.
  login: Math.max(ssh?.connectTimeout ?? 0, 120_000),
});
