import { Secret } from '../base/text/secret.ts';
import type { DnsEntry } from '../host/containers.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { CONTAINER_QUERIES } from './containers.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

// A restart of weave can lose what was added to it at run time: the host's own addresses on the weave network (from
// `weave expose`), and names in weaveDNS. This file builds the commands that save them and put them back.

/** What a restore gives back, and the lines that stay in the host's file afterwards. */
type Restore = {
  readonly exposed: readonly string[];
  readonly names: readonly DnsEntry[];
  readonly linesToKeep: readonly string[];
  /** Set for a job, which first waits for weave: more names, each only for a container that still has its address. */
  readonly ownNames?: readonly DnsEntry[];
};

/**
 * Builds the command that exposes addresses and adds names to weaveDNS. They travel as input, because they depend on
 * the containers of the moment, and are no part of what a person confirms.
 */
export const restoreAdditions = (
  peer: HostConfig,
  { exposed, names, linesToKeep, ownNames }: Restore,
  shown: Pick<Command, 'says' | 'does'>,
): Command<'changes'> => {
  const words = ({ address, owner, name }: DnsEntry) => `${address} ${owner} ${name}`;
  const lines = [
    ...(ownNames ? ['await', ...ownNames.map((entry) => `own ${words(entry)}`)] : []),
    ...exposed.map((cidr) => `expose ${cidr}`),
    ...names.map((entry) => `name ${words(entry)}`),
    ...linesToKeep.map((line) => `keep ${line}`),
  ];
  const args = [...weaveSetupArguments(peer), CONTAINER_QUERIES.PROCESS_FORMAT, peer.stateDir];
  return changes('weave-restore', scripts.weaveRestore, args, 60_000 + 1_000 * lines.length, {
    ...shown,
    input: new Secret(lines.map((line) => `${line}\n`).join('')),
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
