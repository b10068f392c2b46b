import { Secret } from '../../base/text/secret.ts';

/**
 * The two lock folders of a peer. Only the account that runs the scripts (in practice root) can enter them.
 * - `RUNTIMEDIR/lock`: the lease, flocked while its holder is alive. First line: token, last line: last heartbeat.
 * - `STATEDIR/lock.json`: the lock file (in code: record).
 * - `STATEDIR/lock.guard`: flocked during compare-and-swap of the record.
 * - `STATEDIR/lock.running`: flocked while a fenced command runs.
 * - `STATEDIR/lock.before`: the record that the last takeover replaced.
 * - `STATEDIR/lock.log`: who held the lock, and how each change ended.
 */
export type LockFolders = { readonly runtimeDir: string; readonly stateDir: string };

/** The folder of our lease, and the lease files that other releases of the console use instead of it. */
type LeasePlaces = { readonly folder: string; readonly others: readonly string[] };

/**
 * Returns the folder for our lease. It gets mode 700, so it can't be one that other programs share:
 * /run/lock and /var/lock become /run/weave-console, and /run, /tmp and /dev/shm get a subfolder.
 */
const privateFolder = (runtimeDir: string): string =>
  runtimeDir
    .replace(/(?:\/run|^\/var)\/lock$/, '/run/weave-console')
    .replace(/^(?:\/var)?\/(?:run|tmp)$|^\/dev\/shm$/, '$&/weave-console');

/**
 * Returns the folder of our lease for this `runtimeDir`, and the `others`: lease files that other consoles may use, so
 * that all releases exclude each other. Format 1 has its lease in `RUNTIMEDIR/weave-console.lock`, by default in
 * /run/lock. Format 2 has it in `RUNTIMEDIR/lock`, by default in /run/weave-console.
 * Another console may use our setting or its default.
 */
export const leasePaths = (runtimeDir: string): LeasePlaces => {
  const given = runtimeDir.replace(/(?<=.)\/+$/, '');
  const folder = privateFolder(given);
  const isDefault = folder.endsWith('/run/weave-console');
  const format1Folder = isDefault ? folder.replace(/weave-console$/, 'lock') : given;
  const files = new Set([
    `${format1Folder}/weave-console.lock`,
    `${given}/weave-console.lock`,
    `${given}/lock`,
  ]);
  files.delete(`${folder}/lock`);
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
  if (lines.some((line) => line.includes('\n'))) throw new RangeError('a line has no line end');
  return new Secret(lines.map((line) => `${line}\n`).join(''));
};
