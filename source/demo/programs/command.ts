import type { Machine } from '../machine/machine.ts';

/** The exit code and the output of a simulated program. */
export type Result = { readonly code: number; readonly stdout: string; readonly stderr: string };

export const result = (code: number, stdout = '', stderr = ''): Result => ({ code, stdout, stderr });

/** Builds a result with this exit code and one message on stderr. */
export const failure = (code: number, message: string): Result => result(code, '', `${message}\n`);

/** A simulated program of a host, such as docker. It knows only the calls that the console makes. */
export type StandIn = (machine: Machine, args: readonly string[]) => Promise<Result> | Result;

/**
 * Builds the failure for a call that the demo doesn't simulate, so that tests fail if the console uses a new option.
 */
export const unknownCall = (name: string, args: readonly string[]): Result =>
  failure(64, `The demo has no answer to: ${name} ${args.join(' ')}`);

/** Returns the argument that follows an option, if the option is there. */
export const optionValue = (args: readonly string[], name: string): string | undefined =>
  args.includes(name) ? args[args.indexOf(name) + 1] : undefined;

/** Joins texts into the output of a program, one on each line. */
export const lines = (texts: readonly string[]): string => texts.map((text) => `${text}\n`).join('');

/** Builds the result of a program that prints these lines, and succeeds. */
export const printed = (texts: readonly string[]): Result => result(0, lines(texts));
