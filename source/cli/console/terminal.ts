import { createInterface } from 'node:readline/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { formatLine, type TextLine } from '../../base/text/render.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { wrapLine } from '../../base/text/wrap-message.ts';
import { exitCode } from '../exit-code.ts';
import type { CommonOptions } from '../options.ts';

/** What the terminal can do, and what the options allow. */
export type Terminal = {
  /** Whether input and output are a terminal that can move its cursor. */
  readonly interactive: boolean;
  readonly color: boolean;
  readonly ascii: boolean;
  readonly bell: boolean;
};

type ProcessLike = {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: { readonly isTTY?: boolean };
  readonly stdout: { readonly isTTY?: boolean };
};

type Display = Pick<CommonOptions, 'color' | 'ascii' | 'bell'>;

/** Detects what the terminal can do. It is decided here once, because libraries decide it differently. */
export const detectTerminal = ({ env, stdin, stdout }: ProcessLike, options: Display): Terminal => {
  const locale = env.LC_ALL || env.LC_CTYPE || env.LANG || '';
  return {
    interactive: stdin.isTTY === true && stdout.isTTY === true && env.TERM !== 'dumb',
    color: options.color && !env.NO_COLOR && env.TERM !== 'dumb',
    // A container often sets no locale, and its terminal mostly has UTF-8.
    ascii: options.ascii === true || (locale !== '' && !/utf-?8/i.test(locale)),
    bell: options.bell !== false,
  };
};

/**
 * Returns the terminal, or throws UsageProblem if there is none. `what` names the command; `instead` says what works
 * without one.
 */
export const requireTerminal = (options: Display, what: string, instead: string): Terminal => {
  const terminal = detectTerminal(process, options);
  if (!terminal.interactive) throw new UsageProblem(`${what} needs a terminal. ${instead}`);
  return terminal;
};

/** A line of output. One that is marked as a command is indented. */
export type OutputLine = string | TextLine;

/** Returns the text that is printed for a line. */
export const outputText = (line: OutputLine): string => (typeof line === 'string' ? line : formatLine(line));

/** Writes lines to stdout. */
export const print = (...lines: readonly OutputLine[]): void => {
  for (const line of lines) process.stdout.write(`${outputText(line)}\n`);
};

/**
 * Wraps lines between words to fit `columns`, if that is known. A command is never wrapped, so that it can be
 * copied.
 */
export const wrapForTerminal = (lines: readonly OutputLine[], columns = process.stdout.columns) =>
  lines.flatMap((line) =>
    typeof line !== 'string' && line.isCommand ? formatLine(line) : wrapLine(line, columns),
  );

export const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Resolves with `exitCode.unfinished` at SIGINT, SIGTERM or SIGHUP, or when writing to stdout fails. The signal
 * handlers are never removed: Ctrl-C often comes twice, from the terminal and from npm, and must not cut the cleanup
 * short.
 */
export const untilStopped = (): Promise<number> =>
  new Promise((resolve) => {
    for (const signal of stopSignals) process.on(signal, () => resolve(exitCode.unfinished));
    process.stdout.on('error', () => resolve(exitCode.unfinished));
  });

/** Prints lines and returns exit code 0, for a command whose whole work is to print. */
export const printAndSucceed = (...lines: readonly string[]): number => {
  print(...lines);
  return exitCode.done;
};

/** Asks a yes/no question in the terminal. The default, Ctrl-C and Ctrl-D mean no. */
export const askYesNo = async (question: string): Promise<boolean> => {
  const lines = createInterface({ input: process.stdin, output: process.stdout });
  const answer = await lines.question(`${question} [y/N] `).catch(() => '');
  lines.close();
  // Node stops reading a moment later. A screen that opens before that gets no keys.
  await nextTurn();
  return /^y(es)?$/i.test(answer.trim());
};
