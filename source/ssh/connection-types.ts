import type { Clock, Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { HostKeys } from './login/host-keys.ts';
import type { createKeyring } from './login/login-keys.ts';
import type { Passwords } from './login/passwords.ts';
import type { Ask } from './login/questions.ts';
import type { SshClient } from './ssh-client.ts';

export type LoginResult =
  | { readonly kind: 'open'; readonly client: SshClient }
  | {
      readonly kind: 'problem';
      readonly why: ConnectionProblem;
      /** A person could help, and was not asked. */
      readonly needsPerson?: boolean;
      /** What this host wants and only the system's `ssh` can do. */
      readonly lacking?: string;
    };

export type LoginParts = {
  readonly clock: Clock;
  readonly hostKeys: HostKeys;
  readonly keyring: ReturnType<typeof createKeyring>;
  readonly passwords: Passwords;
  /** The last jump host on the way. */
  readonly jump?: Connection;
  /** Without it nobody is asked. */
  readonly ask?: Ask;
  /** From an earlier login: why only the system's `ssh` can log in. */
  readonly lacking?: string;
};

/** The SSH connection to one host. It opens when it is needed, and again after it broke. */
export interface Connection {
  /** `user@host:port` */
  readonly where: string;
  /** The open client. Until the next try is due, the last problem. Never rejects. */
  open(): Promise<LoginResult>;
  /** Why the system's `ssh` holds the connection; undefined if it doesn't. */
  bySystemSsh(): string | undefined;
  /**
   * Calls `late` after `timeout`, unless cancelled by the returned function. `isAlive`: the server still answers, so only the
   * service behind it is late. A server that is silent twice in a row is disconnected.
   */
  expectAnswer(client: SshClient, timeout: Millis, late: (isAlive: boolean) => void): () => void;
  /** Ends the connection at once. What it still had to send is never sent. */
  drop(client: SshClient, why: ConnectionProblem): void;
  /** Why this client was disconnected; null if it wasn't. */
  lostBecause(client: SshClient): ConnectionProblem | null;
  /** The next `open` tries at once. */
  retryNow(): void;
  close(): Promise<void>;
}

/** A busy host needs more time than a dead one deserves. */
export const timeoutsOf = ({ ssh }: HostConfig) => ({
  // Two packets in a row may get lost.
  connect: ssh?.connectTimeout ?? 4_000,
  handshake: ssh?.connectTimeout ?? 20_000,
  // `ssh` waits until sshd gives up: LoginGraceTime.
  login: Math.max(ssh?.connectTimeout ?? 0, 120_000),
});
