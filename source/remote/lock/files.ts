import { Secret } from '../../base/text/secret.ts';

// The maintenance lock lets only one console change a cluster at a time. Shell scripts keep it in files on the peers.
// This module has what the console and those scripts must agree on: paths, markers in the output, and the input format.

/** The folders that hold the lock on a peer. Only the account that runs the scripts (usually root) can enter them. */
export type LockFolders = {
  /**
   * Holds the lease: the file `lock`, which stays flocked while the console that holds the lock is alive. Its first
   * line is that console's token, and its last line the latest heartbeat.
   */
  readonly runtimeDir: string;
  /**
   * Holds the files that outlive a console:
   * - `lock.json`: the lock record.
   * - `lock.guard`: flocked during compare-and-swap of the record.
   * - `lock.running`: flocked while a command runs behind the fence, a wrapper that first checks that the sender still
   *   holds the lock.
   * - `lock.before`: the record that the last takeover replaced.
   * - `lock.log`: who held the lock, and how each change ended.
   */
  readonly stateDir: string;
};

/** The folder of our lease, and the other files in which a console may keep its own. */
type LeasePlaces = { readonly folder: string; readonly others: readonly string[] };

/** Matches /var/lock, and /run/lock at the end of a path. */
const SYSTEM_LOCK_FOLDER = /(?:\/run|^\/var)\/lock$/;
/** Matches /run, /tmp, /var/run, /var/tmp and /dev/shm. */
const SHARED_FOLDER = /^(?:\/var)?\/(?:run|tmp)$|^\/dev\/shm$/;
const TRAILING_SLASHES = /(?<=.)\/+$/;

/**
 * Returns the folder for our lease. It gets mode 700, so a folder that other programs share is replaced by our own:
 * /run/lock by /run/weave-console, and /tmp by /tmp/weave-console.
 */
const privateFolder = (runtimeDir: string): string =>
  runtimeDir
    .replace(SYSTEM_LOCK_FOLDER, '/run/weave-console')
    .replace(SHARED_FOLDER, (shared) => `${shared}/weave-console`);

/** Returns the lease files with the name `weave-console.lock`, whose default folder is /run/lock. */
const namedLeases = (configuredFolder: string, ownFolder: string): readonly string[] => {
  const inConfiguredFolder = `${configuredFolder}/weave-console.lock`;
  const usesDefaultFolder = ownFolder.endsWith('/run/weave-console');
  if (!usesDefaultFolder) return [inConfiguredFolder];
  const systemLockFolder = ownFolder.replace(/weave-console$/, 'lock');
  return [`${systemLockFolder}/weave-console.lock`, inConfiguredFolder];
};

/**
 * Returns the folder of our lease, and the files where another console may keep its own, so that two
 * consoles never hold the lock at once. For /tmp, our folder is /tmp/weave-console, and the other files are
 * /tmp/weave-console.lock and /tmp/lock.
 */
export const leasePaths = (runtimeDir: string): LeasePlaces => {
  const configuredFolder = runtimeDir.replace(TRAILING_SLASHES, '');
  const ownFolder = privateFolder(configuredFolder);
  const others = new Set(namedLeases(configuredFolder, ownFolder));
  // Another console may use the configured folder as it is, even if it is shared.
  if (configuredFolder !== ownFolder) others.add(`${configuredFolder}/lock`);
  return { folder: ownFolder, others: [...others] };
};

/**
 * The proof that a session holds a peer's lock: the `token` in the lease, and the `prefix` with which the record
 * begins.
 */
export type Claim = { readonly token: string; readonly prefix: string };

/** The word that marks a line from the lease script, so that a login banner is never taken for an answer. */
export const LEASE_WORD = 'weave-console-lease';
/** The word that marks the first and last line from the script that reads the lock. */
export const LOCK_WORD = 'weave-console-lock';
/** The word that marks the result of the script that removes the lock record. */
export const RECORD_WORD = 'weave-console-record';
/** The word that marks the notice of a running change, which any user of the host may read. */
export const NOTICE_WORD = 'weave-console-notice';
/** The word that marks the reason why the fence refused to run a command. */
export const FENCE_WORD = 'weave-console-fence';

/** Exit code of a fenced command that did not run. */
export const EXIT_FENCED = 73;

/**
 * Builds the standard input of a script, one value per line. Arguments would not do: every user of a host can see those
 * in `ps`. Throws RangeError if a value contains a newline.
 */
export const inputLines = (...lines: readonly string[]): Secret => {
  if (lines.some((line) => line.includes('\n')))
    throw new RangeError('A value must not contain a line break.');
  return new Secret(lines.map((line) => `${line}\n`).join(''));
};
