import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { quote, requireMatch } from './quote.ts';
import { scripts } from './scripts.ts';
import { typedWeave } from './typed-line.ts';
import { weaveSetupArguments } from './weave.ts';

/** One action that brings a container back. Without `addresses`, weave chooses one as it attaches. */
export type ContainerAction = {
  readonly verb: 'start' | 'restart' | 'connect' | 'attach';
  readonly name: string;
  readonly addresses?: readonly string[];
};

/** Returns an action as a person would type it. */
export function typedAction({ verb, name, addresses = [] }: ContainerAction, weave: string): string {
  if (verb !== 'attach')
    return verb === 'connect' ? `docker network connect weave ${name}` : `docker ${verb} ${name}`;
  return `${weave} ${[verb, ...addresses, name].map(quote).join(' ')}`;
}

/** Builds the command that runs these actions in their order. */
export function reviveContainers(peer: HostConfig, actions: readonly ContainerAction[]): Command<'changes'> {
  const words = actions.flatMap(({ verb, name, addresses = [] }) => [
    verb,
    requireMatch(name, /^\w[\w.-]*$/, 'the name of a container'),
    requireMatch(addresses.join(' '), /^[\d./ ]*$/, 'a list of addresses'),
  ]);
  return changes(
    'weave-revive',
    scripts.weaveRevive,
    [...weaveSetupArguments(peer), ...words],
    60_000 + 15_000 * actions.length,
    {
      says: actions.map((action) => typedAction(action, typedWeave(peer))).join('; '),
    },
  );
}
