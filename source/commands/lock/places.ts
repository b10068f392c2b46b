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
