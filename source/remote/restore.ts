import { Secret } from '../base/text/secret.ts';
import type { DnsEntry } from '../host/containers.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { CONTAINER_QUERIES } from './containers.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

// A restart of weave can lose what was added to it at run time: the host's own addresses on the weave network (from
// `weave expose`), and names in weaveDNS. This file builds the commands that save them and put them back.

/**
 * Builds the command that exposes addresses and adds names to weaveDNS. They travel as input, because a person
 * confirms the command before the restart, and only afterwards is it known which addresses the containers have.
 */
export const restoreAdditions = (
  peer: HostConfig,
  exposed: readonly string[],
  names: readonly DnsEntry[],
  linesToKeep: readonly string[],
  shown: Pick<Command, 'says' | 'does'>,
): Command<'changes'> => {
  const lines = [
    ...exposed.map((cidr) => `expose ${cidr}\n`),
    ...names.map(({ address, owner, name }) => `name ${address} ${owner} ${name}\n`),
    ...linesToKeep.map((line) => `keep ${line}\n`),
  ];
  const args = [...weaveSetupArguments(peer), CONTAINER_QUERIES.PROCESS_FORMAT, peer.stateDir];
  return changes('weave-restore', scripts.weaveRestore, args, 60_000 + 1_000 * lines.length, {
    ...shown,
    input: new Secret(lines.join('')),
  });
};

/** The exit code of `keepingAdditions` if nothing was saved, and weave was left alone. */
export const EXIT_NOT_KEPT = 78;

/** Returns the file in which a host keeps what its weave has yet to get back. */
export const additionsFile = ({ stateDir }: HostConfig): string => `${stateDir}/added`;

/** Wraps a command that stops weave, so that it first writes these lines to `additionsFile`. */
export const keepingAdditions = (
  peer: HostConfig,
  lines: readonly string[],
  stop: Command<'changes'>,
): Command<'changes'> => ({
  ...stop,
  script: scripts.weaveKeepAdded,
  args: [peer.stateDir, stop.name, stop.script, ...stop.args],
  input: new Secret(lines.map((line) => `${line}\n`).join('')),
});
