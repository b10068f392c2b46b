import type { Millis } from '../base/time.ts';

const KIB = 1024;
const MB = 1_000_000;

/** What the console takes of one kind of file. */
export type FileLimit = {
  /** The name of the kind in the manual. */
  readonly name: string;
  readonly bytes: number;
  /** How long a pipe with a writer may take; missing if the file must be a regular one. */
  readonly pipeTime?: Millis;
};

/** The writer of a pipe that was named on the command line may ask for a passphrase. */
const ENDLESS = Number.POSITIVE_INFINITY;
/** A login reads its files while the screen is open, which stands still meanwhile. */
const LOGIN_TIME = 10_000;

/** The limits of every file that the console reads on this machine. */
export const fileLimits = {
  /** A cluster of 1,000 hosts with all settings has less than 1 MB. */
  config: { name: 'Config', bytes: 4 * MB, pipeTime: ENDLESS },
  plan: { name: 'Plan', bytes: 16 * MB, pipeTime: ENDLESS },
  snapshot: { name: 'Snapshot', bytes: 16 * MB, pipeTime: ENDLESS },
  password: { name: 'Password file', bytes: 4 * KIB, pipeTime: ENDLESS },
  /** OpenSSH has the same limit. */
  key: { name: 'Key, certificate', bytes: MB, pipeTime: LOGIN_TIME },
  knownHosts: { name: 'known_hosts', bytes: 32 * MB, pipeTime: LOGIN_TIME },
  sshConfig: { name: 'ssh_config', bytes: 64 * MB },
  script: { name: 'Weave script', bytes: MB },
  /** The probe has the same limit for the files of a host. */
  unit: { name: 'Unit or environment file, also on a host', bytes: 64 * KIB },
  log: { name: 'Log', bytes: 100 * MB },
  knownPeers: { name: 'Known peers', bytes: 4 * MB },
  /** It fits all pairs of 500 peers. */
  traffic: { name: 'Last traffic test', bytes: 32 * MB },
} as const satisfies Record<string, FileLimit>;

/** Formats a size limit in the unit in which it was set. */
export const formatLimit = ({ bytes }: FileLimit): string =>
  bytes % MB === 0 ? `${bytes / MB} MB` : `${bytes / KIB} KiB`;

export const tooLargeError = (limit: FileLimit): Error =>
  new Error(`it is too large: the limit is ${formatLimit(limit)}`);
