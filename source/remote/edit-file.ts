import { encodeLossless } from '../base/text/bytes.ts';
import { Secret } from '../base/text/secret.ts';
import { ADMIN_UNIT_DIR } from '../cluster/host-layout.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { quote, requireMatch } from './quote.ts';
import { scripts } from './scripts.ts';
import { unitName } from './unit.ts';
import { requireChangeId } from './weave.ts';

/** The exit codes after which the file is unchanged: see `scripts/lib/edit.sh`. */
export const fileUnchangedCodes: readonly number[] = [65];

const EDIT_TIMEOUT_MS = 60_000;

/** Builds a command that edits a file. `base` is the sha256 that the file must still have, or `missing`. */
const editCommand = (name: string, script: string, args: readonly string[], base: string, text: Secret) => {
  // The script reads a line with the checksum, a line with the size in bytes, and the text.
  const content = `${encodeLossless(text.reveal()).length}\n${text.reveal()}`;
  const checksum = requireMatch(base, /^(?:[0-9a-f]{64}|missing)$/, 'a sha256');
  const input = new Secret(`${checksum}\n${content}`);
  return changes(name, script, args, EDIT_TIMEOUT_MS, { input });
};

/** An environment file. `hidesBackup` gives its backup a name that no wildcard matches. */
type WithFile = Pick<HostConfig, 'environmentFile'> & { readonly hidesBackup?: boolean };

const backupArguments = ({ hidesBackup }: WithFile) => (hidesBackup ? ['hidden'] : []);

/** The modes that a new file can get. */
export type FileMode = '600' | '640' | '644';

/**
 * Builds the command that replaces an environment file, if its sha256 is still `base` (or `missing`).
 * `id` is the id of the change, and names the backup.
 * `mode` is for a new file; `private` also gives an existing one mode 600, and `=644` mode 644.
 */
export const writeEnvironmentFile = (
  file: WithFile,
  base: string,
  id: string,
  text: Secret,
  mode: FileMode | 'private' | `=${string}` = '600',
): Command<'changes'> =>
  editCommand(
    'write-environment',
    scripts.fileWrite,
    [file.environmentFile, requireChangeId(id), mode, ...backupArguments(file)],
    base,
    text,
  );

/** Builds the command that deletes all backups of these files. */
export const deleteBackups = (paths: readonly string[]): Command<'changes'> => ({
  ...changes('delete-backups', scripts.fileDeleteBackups, paths, EDIT_TIMEOUT_MS),
  does: "The backups of weave's unit and files (*.weave-console-*) are deleted.",
});

/**
 * Builds the command that replaces the unit file and reloads systemd.
 * The parameters are as for `writeEnvironmentFile`.
 */
export const writeUnit = (
  peer: HostConfig,
  base: string,
  id: string,
  text: Secret,
  mode: FileMode = '644',
): Command<'changes'> =>
  editCommand('write-unit', scripts.unitWrite, [unitName(peer.unit), requireChangeId(id), mode], base, text);

/** Builds the command that replaces another file of systemd, such as a drop-in, and reloads systemd. */
export const writeSystemdFile = (
  path: string,
  base: string,
  id: string,
  text: Secret,
  mode: FileMode,
): Command<'changes'> =>
  editCommand(
    'write-unit-part',
    `${scripts.fileWrite}exec systemctl daemon-reload </dev/null\n`,
    [path, requireChangeId(id), mode],
    base,
    text,
  );

/** Returns the lines that leave the backups of earlier changes to root alone. They run before every command of a change. */
export function closeBackupsScript({ environmentFile, unit, layout }: HostConfig): string {
  const others = [`${ADMIN_UNIT_DIR}/${unitName(unit)}`, ...(layout?.environmentFiles ?? [])];
  const paths = [environmentFile, ...others.map((path) => `${layout?.root ?? ''}${path}`)];
  return `(\nset -- ${paths.map(quote).join(' ')}\n${scripts.fileCloseBackups})\n`;
}
