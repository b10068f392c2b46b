import { Secret } from '../../base/text/secret.ts';

/**
 * The two lock folders of a peer. Only the account that runs the scripts (in practice root) can enter them.
 * - `RUNTIMEDIR/lock`: the lease, flocked while its holder is alive. First line: token, last line: last heartbeat.
 * - `STATEDIR/lock.json`: the lock file (in code: record).
 * - `STATEDIR/lock.guard`: flocked during compare-and-swap of the record.
 * - `STATEDIR/lock.running`: flocked while a fenced command runs.
 * - `STATEDIR/lock.before`: the record that the last takeover replaced.
 * - `STATEDIR/lock.log`: who held the lock.
 */
export type LockFolders = { readonly runtimeDir: string; readonly stateDir: string };

/** The folder of our lease, and the lease files that released consoles use instead of it. */
type LeasePlaces = { readonly folder: string; readonly others: readonly string[] };

/** Format 1 kept its lease in folders that other programs share. We close ours to other users, so it lies beside or in them. */
const privateFolder = (runtimeDir: string): string =>
  runtimeDir
    .replace(/(?:\/run|^\/var)\/lock$/, '/run/weave-console')
    .replace(/^(?:\/var)?\/(?:run|tmp)$|^\/dev\/shm$/, '$&/weave-console');

/**
 * Format 1 has its lease in `RUNTIMEDIR/weave-console.lock`, by default in /run/lock. Format 2 has it in `RUNTIMEDIR/lock`, by
 * default in /run/weave-console. A colleague's console may have our setting, or its own default.
 */
export const leasePlaces = (runtimeDir: string): LeasePlaces => {
  const given = runtimeDir.replace(/(?<=.)\/+$/, '');
  const folder = privateFolder(given);
  const files = new Set([
    `${folder.endsWith('/run/weave-console') ? folder.replace(/weave-console$/, 'lock') : given}/weave-console.lock`,
    `${given}/weave-console.lock`,
    `${given}/lock`,
  ]);
  files.delete(`${folder}/lock`);
  return { folder, others: [...files] };
};

/**
 * `is_lease FILE`: a plain file of this account, in a folder where no other user can replace it. No console takes what another
 * user put there, so we ignore it: else every user of the host could block the lock.
 */
export const IS_LEASE = `is_lease() {
  [ -O "\${1%/*}" ] && [ ! -L "$1" ] && [ -f "$1" ] && [ -O "$1" ] || return 1
  [ "\${1%/*}" = "$runtime" ] || [ -k "\${1%/*}" ] || case $(ls -ldL -- "\${1%/*}") in d???????w*) return 1 ;; esac
}
`;

/** Identifies one session on a peer. Both are compared byte for byte. */
export type Claim = { readonly token: string; readonly prefix: string };

/** Output of the lock scripts starts with these words, so a login banner is never taken for an answer. */
export const LEASE_WORD = 'weave-console-lease';
export const LOCK_WORD = 'weave-console-lock';
export const RECORD_WORD = 'weave-console-record';
export const FENCE_WORD = 'weave-console-fence';

/** Exit code of a fenced command that did not run. */
export const FENCED = 73;

/** Only this much of a record is read. */
export const MOST_BYTES = 65_536;

/** Input for a script, one value per line. Not arguments: every user of a host can see those in `ps`. */
export const inputLines = (...lines: readonly string[]): Secret => {
  if (lines.some((line) => line.includes('\n'))) throw new RangeError('a line has no line end');
  return new Secret(lines.map((line) => `${line}\n`).join(''));
};

/**
 * `own FOLDER`: only this account can write to the folder, and its lock files are plain files of this account. So we never open
 * somebody else's symlink or FIFO. On failure `$why` has the reason.
 * `close_it FOLDER`, after `own`: chmod 700, so no other user can flock these files and block the lock.
 */
export const OWN = `own() {
  why=cannot
  [ ! -L "$1" ] && [ ! -O "$1" ] && [ ! -w "$1" ] && return 1
  why=foreign-folder
  [ ! -L "$1" ] && [ -d "$1" ] && [ -O "$1" ] || return 1
  mode=$(ls -ld -- "$1")
  case $mode in d????-??-*) ;; *) return 1 ;; esac
  why=foreign-file
  for file in "$1"/lock*; do
    [ ! -L "$file" ] || return 1
    [ ! -e "$file" ] || { [ -f "$file" ] && [ -O "$file" ]; } || return 1
  done
}
close_it() { case $mode in d???------*) ;; *) chmod 700 -- "$1" ;; esac; }
`;

/**
 * `mine`: `$lease` is flocked and holds `$token`. The test takes a shared flock, so tests never block each other. It may
 * still collide with somebody who takes the lease at that moment, so taking it is tried three times.
 * `own` isn't needed again: the folder was closed when the lease was taken.
 */
export const MINE = `mine() {
  [ ! -L "$runtime" ] && [ -O "$runtime" ] && [ ! -L "$lease" ] && [ -f "$lease" ] && IFS= read -r first <"$lease" && [ "$first" = "$token" ] || return 1
  ( exec flock -n -s 7 ) 7<"$lease"
  [ $? = 1 ]
}
`;

/** `sum FILE`: cksum, or md5sum on a small busybox. */
export const SUM = `sum() { cksum <"$1" 2>/dev/null || md5sum <"$1"; }
`;

/** `take MODE DESCRIPTOR`: retries flock for about 3 s. Some versions of `sleep` take whole seconds only. */
export const TAKE = `take() {
  tries=0
  until flock -n "$1" "$2"; do
    tries=$((tries + 1))
    [ "$tries" -lt 30 ] || return 1
    sleep 0.1 2>/dev/null || { sleep 1; tries=$((tries + 9)); }
  done
}
`;
