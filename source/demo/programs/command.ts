import type { Machine } from '../machine/machine.ts';

export type Result = { readonly code: number; readonly stdout: string; readonly stderr: string };

export const result = (code: number, stdout = '', stderr = ''): Result => ({ code, stdout, stderr });

export const failure = (code: number, message: string): Result => result(code, '', `${message}\n`);

/** Replaces a program of the host, for the calls that the console makes. */
export type StandIn = (machine: Machine, args: readonly string[]) => Promise<Result> | Result;

/** Fails closed: if the console starts to use another option, a test should fail. */
export const unknownCall = (name: string, args: readonly string[]): Result =>
  failure(64, `The demo has no answer to: ${name} ${args.join(' ')}`);

/** The argument after an option. */
export const optionValue = (args: readonly string[], name: string): string | undefined =>
  args.includes(name) ? args[args.indexOf(name) + 1] : undefined;
