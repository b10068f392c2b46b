import { hash } from 'node:crypto';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { optionValue, type Result, unknownCall } from '../../../source/demo/programs/command.ts';
import { standIns } from '../../../source/demo/sandbox/sandbox.ts';
import { parseEnvironmentFile } from '../../../source/host/files/environment-file.ts';

/** The model of a remote script. */
export type Script = (machine: Machine, args: readonly string[], input: string) => Promise<Result> | Result;

type Watcher = (name: string, args: readonly string[]) => void;
const watchers = new WeakMap<Machine, Watcher>();

/** Tells `watcher` of each program that a script starts on this machine. */
export const watchPrograms = (machine: Machine, watcher: Watcher): void =>
  void watchers.set(machine, watcher);

/** Runs a program, such as `weave` or `systemctl`, of the practice cluster. */
export const call = (
  machine: Machine,
  name: string,
  ...args: readonly string[]
): Promise<Result> | Result => {
  watchers.get(machine)?.(name, args);
  return standIns[name]?.(machine, args) ?? unknownCall(name, args);
};

export const sha256 = (text: string): string => hash('sha256', text);

export const linesOf = (text: string | null): string[] => (text ?? '').split('\n').filter(Boolean);

/** Returns the password that an environment file sets, or null. */
export const passwordIn = (file: string | null): string | null =>
  (file?.includes('WEAVE_PASSWORD') &&
    parseEnvironmentFile(file).entries.findLast(({ name }) => name === 'WEAVE_PASSWORD')?.value) ||
  null;

const changing =
  /^(?:weave (?:launch|reset|prime|connect|forget|rmpeer|stop)|systemctl (?:enable|disable|start|stop|restart))\b/;

/** Returns a call as words. A request that changes weave's targets counts as the command that it stands for. */
function wordsOf(name: string, args: readonly string[]): readonly string[] {
  const verb = name === 'curl' && /\/(connect|forget)$/.exec(args.at(-1) ?? '')?.[1];
  if (!verb) return [name, ...args];
  return ['weave', verb, ...new URLSearchParams(optionValue(args, '-d')).getAll('peer')];
}

/** Adds the call of a program to `done`, if it changes something. */
export const noteProgram = (done: string[], on: string, name: string, args: readonly string[]): void => {
  const words = wordsOf(name, args).join(' ');
  if (changing.test(words)) done.push(`${on} ${words}`);
};
