import { backupPath } from '../files/environment-paths.ts';
import type { FileOrigin, HostFacts } from '../host-facts.ts';
import { environmentFiles } from './effective-unit.ts';

// Tells where the files by which a host starts weave are stored, and which of them other hosts read too.

/** A file of a host. `name` is the path by which it is read, and `path` the same with symbolic links resolved. */
export type StoredFile = {
  readonly name: string;
  readonly path: string;
  readonly digest: string | null;
  readonly origin: FileOrigin | undefined;
};

/** Returns the environment files, the unit and the drop-ins of a host, also those that are missing. */
export function storedFiles(facts: HostFacts): readonly StoredFile[] {
  const { unitFile, setup, origins } = facts;
  const unit = { name: unitFile.path, path: setup?.unitTarget ?? unitFile.path, digest: unitFile.digest };
  const dropIns = setup?.unitFiles.filter(({ name }) => setup.dropIns.includes(name)) ?? [];
  return [...environmentFiles(facts), unit, ...dropIns].flatMap(({ name, path, digest }) =>
    path === '' ? [] : { name, path, digest, origin: origins?.get(path) },
  );
}

/** Whether a file was read, and its host could not say where it is stored. */
export const lacksOrigin = ({ digest, origin }: StoredFile): boolean => digest !== null && !origin;

/** Whether a file may lie outside its host's own root file system. */
export const mayBeMounted = (file: StoredFile): boolean => file.origin?.isMounted ?? lacksOrigin(file);

/**
 * Whether two hosts read one and the same file; null if that is unknown. Clones of an image agree in all that `stat`
 * says, so one of the hosts must have mounted it. Some network file systems number the inodes anew on each host.
 */
export function isSameFile(one: StoredFile, other: StoredFile): boolean | null {
  const [a, b] = [one.origin, other.origin];
  if (one.digest !== other.digest) return false;
  if (!a || !b) return one.digest === null ? false : null;
  return (
    (a.isMounted || b.isMounted) &&
    a.changedAt === b.changedAt &&
    (a.inode === b.inode || one.path === other.path)
  );
}

const folderOf = (path: string): string => path.replace(/[^/]*$/, '');

/** Whether a file is a backup or a draft that some change has made of the file `original`. */
export const isBackupOf = (backup: string, original: string): boolean =>
  [
    backupPath(original, ''),
    backupPath(original, '', true),
    backupPath(original.replace(/[^/]*$/, '.$&'), ''),
  ].some((start) => backup.startsWith(start));

/**
 * Returns the files whose backups belong to this host alone: those that it doesn't share, and those that are gone from
 * a folder that no other host can reach.
 */
export function filesWithOwnBackups(
  facts: HostFacts,
  isShared: (file: StoredFile) => boolean,
): readonly string[] {
  const files = storedFiles(facts);
  const reachable = files
    .filter((file) => isShared(file) || mayBeMounted(file))
    .map(({ path }) => folderOf(path));
  const gone = (facts.setup?.backups ?? [])
    .filter(
      (backup) =>
        !reachable.includes(folderOf(backup)) && !files.some(({ path }) => isBackupOf(backup, path)),
    )
    .map((backup) => backup.replace(/\.weave-console-[^/]*$/, ''));
  return [...new Set([...files.filter((file) => !isShared(file)).map(({ path }) => path), ...gone])];
}
