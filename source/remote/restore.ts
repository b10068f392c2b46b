import { Secret } from '../base/text/secret.ts';
import type { DnsEntry } from '../host/containers.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes, revealInput } from './command.ts';
import { CONTAINER_QUERIES } from './containers.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

// A restart of weave can lose what was added to it at run time: the host's own addresses on the weave network (from
// `weave expose`), and names in weaveDNS. It also stops the units that depend on it. This file builds
// the commands that save them and put them back.

/** The further time for a command that waits for a site's units. systemd gives each 90 s to stop. */
const UNITS_TIME = 180_000;

/** A name to add to weaveDNS, or to remove from it. */
type Name = DnsEntry & { readonly isRemoved?: true };

/** What a restore gives back, and the lines that stay in the host's file afterwards. */
type Restore = {
  readonly exposed: readonly string[];
  readonly unmasqueraded?: readonly string[];
  readonly names: readonly Name[];
  readonly linesToKeep: readonly string[];
  /** Set for a job, which first waits for weave: more names, each only for a container that still has its address. */
  readonly ownNames?: readonly Name[];
  /** Set for a job: names for the containers that these units start. Their `owner` is the container's name. */
  readonly followingNames?: readonly (Name & { readonly unit: string })[];
  readonly startsUnits?: boolean;
};

/**
 * Builds the command that exposes addresses, starts units and adds names to weaveDNS. They travel as input, because they depend on
 * the containers of the moment, and are no part of what a person confirms.
 */
export const restoreApplications = (
  peer: HostConfig,
  { exposed, unmasqueraded = [], names, linesToKeep, ownNames, followingNames = [], startsUnits }: Restore,
  shown: Pick<Command, 'says' | 'does'>,
): Command<'changes'> => {
  const line = (kind: string, { address, owner, name, isRemoved }: Name) =>
    `${kind}${isRemoved ? '-removed' : ''} ${address} ${owner} ${name}`;
  const lines = [
    ...(ownNames ? ['await', ...ownNames.map((entry) => line('own', entry))] : []),
    ...exposed.map((cidr) => `expose ${cidr}`),
    ...unmasqueraded.map((cidr) => `unmasquerade ${cidr}`),
    ...names.map((entry) => line('name', entry)),
    ...(startsUnits ? ['units'] : []),
    ...followingNames.map((entry) => `${line('follow', entry)} ${entry.unit}`),
    ...linesToKeep.map((line) => `keep ${line}`),
  ];
  const args = [...weaveSetupArguments(peer), CONTAINER_QUERIES.PROCESS_FORMAT, peer.stateDir];
  const timeout = 60_000 + 1_000 * lines.length + (startsUnits ? UNITS_TIME : 0);
  return changes('weave-restore', scripts.weaveRestore, args, timeout, {
    ...shown,
    input: new Secret(lines.map((line) => `${line}\n`).join('')),
  });
};

/** The exit code of `keepingAdditions` and `keepingUnits` if nothing was saved, and weave was left alone. */
export const EXIT_NOT_KEPT = 78;

/** Returns the file in which a host keeps what its weave has yet to get back. */
export const additionsFile = ({ stateDir }: HostConfig): string => `${stateDir}/added`;

/** Returns the file in which a host keeps the units that a stop of weave has taken down. */
export const unitsFile = ({ stateDir }: HostConfig): string => `${stateDir}/units`;

const wrapStop = (
  peer: HostConfig,
  script: string,
  lines: readonly string[],
  stop: Command<'changes'>,
): Command<'changes'> => ({
  ...stop,
  script,
  args: [peer.stateDir, stop.name, stop.script, ...stop.args],
  input: new Secret(lines.map((line) => `${line}\n`).join('') + revealInput(stop)),
});

/** Wraps a command that stops weave, so that it first writes these lines to `additionsFile`. */
export const keepingAdditions = (
  peer: HostConfig,
  lines: readonly string[],
  stop: Command<'changes'>,
): Command<'changes'> => wrapStop(peer, scripts.weaveKeepAdded, stop.input ? [...lines, 'end'] : lines, stop);

/** Wraps a command that stops weave, so that it first notes in `unitsFile` which units run. */
export const keepingUnits = (
  peer: HostConfig,
  lines: readonly string[],
  stop: Command<'changes'>,
): Command<'changes'> => ({
  ...wrapStop(peer, scripts.weaveKeepUnits, [...lines, 'end'], stop),
  timeout: stop.timeout + UNITS_TIME,
});
