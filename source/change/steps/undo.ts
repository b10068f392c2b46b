import type { HostAddress } from '../../host/inventory.ts';
import { quote } from '../../remote/quote.ts';

// The `undo` texts that consist of commands. A line that begins with a space is a command, and can be pasted.

/** Returns the `undo` text of a step that these commands undo on the host `on`. */
export const undoByCommands = (on: HostAddress, ...commands: readonly string[]): string =>
  [`On ${on}, as root:`, ...commands.map((command) => `  ${command}`)].join('\n');

/** Returns the command that deletes a file which a step has created. */
export const deleteFileCommand = (path: string): string => `rm ${quote(path)}`;

/**
 * Returns the commands that put back the backup which the change `run` made of a file. They change to its folder first,
 * because a line with two whole paths is wider than a terminal, and can't be pasted once it is wrapped.
 */
export const restoreFileCommands = (path: string, run: string): readonly string[] => {
  const at = path.lastIndexOf('/');
  const name = path.slice(at + 1).replace(/^-/, './-');
  return [
    `cd ${quote(path.slice(0, at) || '/')}`,
    `cp -p ${quote(`${name}.weave-console-${run}`)} ${quote(name)}`,
  ];
};
