import { Secret } from '../base/text/secret.ts';
import type { DnsEntry } from '../host/containers.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { CONTAINER_QUERIES } from './containers.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

// A restart of weave can lose what was added to it at run time: the host's own addresses on the weave network (from
// `weave expose`), and names in weaveDNS. This file builds the command that puts them back.

/**
 * Builds the command that exposes addresses and adds names to weaveDNS. They travel as input, because a person
 * confirms the command before the restart, and only afterwards is it known which addresses the containers have.
 */
export const restoreAdditions = (
  peer: HostConfig,
  exposed: readonly string[],
  names: readonly DnsEntry[],
  says: string,
): Command<'changes'> => {
  const lines = [
    ...exposed.map((cidr) => `expose ${cidr}\n`),
    ...names.map(({ address, owner, name }) => `name ${address} ${owner} ${name}\n`),
  ];
  const args = [...weaveSetupArguments(peer), CONTAINER_QUERIES.PROCESS_FORMAT];
  return changes('weave-restore', scripts.weaveRestore, args, 60_000 + 1_000 * lines.length, {
    says,
    input: new Secret(lines.join('')),
  });
};
