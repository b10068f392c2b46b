import type { InventoryPeer } from '../cluster/inventory.ts';
import { bytesOf } from '../text/bytes.ts';
import { Secret } from '../text/secret.ts';
import type { Command } from './command.ts';
import { RETIRE_SCRIPT, WRITE_SCRIPT, WRITE_UNIT_SCRIPT } from './edit-file-script.ts';
import { unitName } from './unit.ts';

export { editExit, editUnchanged } from './edit-file-script.ts';

/** The sha256 that the file must still have, or that there must be no file. */
type FileBase = string | 'missing';

const BASE = /^(?:[0-9a-f]{64}|missing)$/;
const ID = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;

const checked = (base: FileBase, id: string): void => {
  if (!BASE.test(base)) throw new RangeError(`not a sha256: ${JSON.stringify(base)}`);
  if (!ID.test(id)) throw new RangeError(`not an id for a file name: ${JSON.stringify(id)}`);
};

const edit = (name: string, script: string, args: readonly string[], input: Secret): Command<'changes'> => ({
  name,
  script,
  args,
  input,
  effect: 'changes',
  timeout: 60_000,
  privileged: true,
});

/** The input of a script that writes a file. */
const content = (base: FileBase, text: Secret): Secret =>
  new Secret(`${base}\n${bytesOf(text.reveal()).length}\n${text.reveal()}`);

/** Replaces the environment file. `mode` is for a new file. */
export const writeEnvironmentFile = (
  peer: InventoryPeer,
  base: FileBase,
  id: string,
  text: Secret,
  mode: '600' | '640' | '644' = '600',
): Command<'changes'> => {
  checked(base, id);
  return edit('write-environment', WRITE_SCRIPT, [peer.environmentFile, id, mode], content(base, text));
};

/** Renames the environment file of a removed host, so that weave doesn't start with it. */
export const retireEnvironmentFile = (
  peer: InventoryPeer,
  base: FileBase,
  id: string,
): Command<'changes'> => {
  checked(base, id);
  return edit('retire-environment', RETIRE_SCRIPT, [peer.environmentFile, id], new Secret(`${base}\n`));
};

/** Replaces the unit file and reloads systemd. */
export const writeUnit = (
  peer: InventoryPeer,
  base: FileBase,
  id: string,
  text: Secret,
): Command<'changes'> => {
  checked(base, id);
  return edit('write-unit', WRITE_UNIT_SCRIPT, [unitName(peer.unit), id], content(base, text));
};
