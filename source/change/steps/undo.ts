import { groupsBy } from '../../base/majority.ts';
import {
  allHostRefs,
  commandLines,
  hostRef,
  type Message,
  messageKey,
  msg,
  replaceHost,
} from '../../base/text/message.ts';
import { pathOnHost } from '../../cluster/host-layout.ts';
import { backupPath } from '../../host/files/environment-paths.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { quote } from '../../remote/quote.ts';

// Every step tells the operator how to undo it. This file builds those texts. The commands in them are only shown, for
// a person to run.

/** How a step is undone: it leaves nothing to undo, it can't be undone, or a person does what the text says. */
export type Undo = { readonly kind: 'none' | 'impossible' | 'manual'; readonly text: Message };

/**
 * The first words of an undo text. Earlier logs and the peers' audit log store only the text, so these words
 * are part of their format.
 */
export const UNDO_PREFIXES = { none: 'Nothing to undo', impossible: 'Not possible' } as const;

/** Returns the undo of a step that leaves nothing to undo. */
export function nothingToUndo(reason?: string, advice?: string): Undo {
  const sentence = reason ? `${UNDO_PREFIXES.none}: ${reason}.` : `${UNDO_PREFIXES.none}.`;
  return { kind: 'none', text: advice ? `${sentence} ${advice}` : sentence };
}

/** Returns the undo of a step that can't be undone. */
export const cannotUndo = (advice?: Message): Undo => ({
  kind: 'impossible',
  text: advice ? msg`${UNDO_PREFIXES.impossible}. ${advice}` : `${UNDO_PREFIXES.impossible}.`,
});

/** Returns the undo of a step that a person undoes as the text says. */
export const undoByHand = (text: Message): Undo => ({ kind: 'manual', text });

/** Returns the undo of a step that these commands undo on the host `on`. */
export const undoByCommands = (on: HostAddress, ...commands: readonly string[]): Undo =>
  undoByHand(msg`On ${hostRef(on)}, as root:${commandLines(commands)}`);

/**
 * Returns how to undo the commands in `done`, the last one first, with one text for the same command on
 * several hosts. If one can't be undone, only that is said: undoing the others would leave the cluster half
 * changed.
 */
export const mergeUndos = (done: readonly (Undo & { readonly on: HostAddress })[]): readonly Message[] => {
  const irreversible = done.findLast(({ kind }) => kind === 'impossible');
  if (irreversible !== undefined) return [irreversible.text];
  const work = done.filter(({ kind }) => kind !== 'none');
  const shown = work.length > 0 ? work : done;
  // Texts that differ only in their host form a group.
  const groups = groupsBy(shown, ({ on, text }) => messageKey(text, on));
  return groups.toReversed().map((group) => {
    const [first] = group;
    const hosts = new Set(group.map(({ on }) => on));
    return replaceHost(first.text, first.on, allHostRefs(hosts));
  });
};

/** Returns the command that deletes a file which a step has created on a host. */
export const deleteFileCommand = ({ layout }: HostConfig, path: string): string =>
  `rm ${quote(pathOnHost(path, layout?.root))}`;

/**
 * Returns the commands that put back the backup which the change `run` made of a file. They change to its folder first,
 * because a line with two whole paths is wider than a terminal, and can't be pasted once it is wrapped. The file keeps
 * its mode, since that of a backup is always 600.
 */
export const restoreFileCommands = (
  { layout }: HostConfig,
  given: string,
  run: string,
  isHidden = false,
): readonly string[] => {
  const path = pathOnHost(given, layout?.root);
  const lastSlash = path.lastIndexOf('/');
  const name = path.slice(lastSlash + 1).replace(/^-/, './-');
  return [
    `cd ${quote(path.slice(0, lastSlash) || '/')}`,
    `cp ${quote(backupPath(name, run, isHidden))} ${quote(name)}`,
  ];
};
