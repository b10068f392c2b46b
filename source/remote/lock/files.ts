import { Secret } from '../../base/text/secret.ts';

/**
 * The two lock folders of a peer. Only the account that runs the scripts (in practice root) can enter them.
 * - `RUNTIMEDIR/lock`: the lease, flocked while its holder is alive. First line: token, last line: last heartbeat.
 * - `STATEDIR/lock.json`: the lock file (in code: record).
 * - `STATEDIR/lock.guard`: flocked during compare-and-swap of the record.
 * - `STATEDIR/lock.running`: flocked while a command runs behind the fence, a wrapper that first checks that the
 *   sender still holds the lock.
 * - `STATEDIR/lock.before`: the record that the last takeover replaced.
 * - `STATEDIR/lock.log`: who held the lock, and how each change ended.
 */
export type LockFolders = { readonly runtimeDir: string; readonly stateDir: string };

/** The folder of our lease, and the lease files that other releases of the console use instead of it. */
type LeasePlaces = { readonly folder: string; readonly others: readonly string[] };

/** Matches /var/lock, and /run/lock at the end of a path. */
const SYSTEM_LOCK_FOLDER = /(?:\/run|^\/var)\/lock$/;
/** Matches /run, /tmp, /var/run, /var/tmp and /dev/shm. */
const SHARED_FOLDER = /^(?:\/var)?\/(?:run|tmp)$|^\/dev\/shm$/;
const TRAILING_SLASHES = /(?<=.)\/+$/;

/** Returns the folder for our lease. It gets mode 700, so it can't be one that other programs share. */
const privateFolder = (runtimeDir: string): string =>
  runtimeDir
    .replace(SYSTEM_LOCK_FOLDER, '/run/weave-console')
    .replace(SHARED_FOLDER, (shared) => `${shared}/weave-console`);

/**
 * Returns the folder of our lease, and the files where other releases of the console may keep theirs, so that two
 * releases never hold the lock at once. The lease has moved between the two formats of the lock:
 *
 *     format 1   RUNTIMEDIR/weave-console.lock   by default in /run/lock
 *     format 2   RUNTIMEDIR/lock                 by default in /run/weave-console
 */
export const leasePaths = (runtimeDir: string): LeasePlaces => {
  const configured = runtimeDir.replace(TRAILING_SLASHES, '');
  const folder = privateFolder(configured);
  const isDefault = folder.endsWith('/run/weave-console');
  // Where we use our default folder, a console of format 1 may use its own default.
  const format1Folder = isDefault ? folder.replace(/weave-console$/, 'lock') : configured;
  const format1Leases = [`${format1Folder}/weave-console.lock`, `${configured}/weave-console.lock`];
  const format2Lease = `${configured}/lock`;
  const ownLease = `${folder}/lock`;
  const files = new Set([...format1Leases, format2Lease]);
  files.delete(ownLease);
  return { folder, others: [...files] };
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
/** The word that marks the result of a script that replaces or removes the lock record. */
export const RECORD_WORD = 'weave-console-record';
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
