import { spawn } from 'node:child_process';
import { Readable } from 'node:stream';
import { setTimeout } from 'node:timers/promises';

/** How a program ended. `code` is null if a signal or the time limit ended it. */
export type Result = { readonly code: number | null; readonly stdout: string; readonly stderr: string };

export type RunOptions = { readonly input?: string | Readable; readonly seconds?: number };

/** Runs a program to its end, whatever its exit code. */
export const attempt = (
  [file = '', ...args]: readonly string[],
  { input = '', seconds = 300 }: RunOptions = {},
) =>
  new Promise<Result>((resolve, reject) => {
    const child = spawn(file, args, { timeout: seconds * 1000, killSignal: 'SIGKILL' });
    const output = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (text) => {
        output[stream] += text;
      });
    // A program may end without reading its input, and then its exit code tells more than EPIPE.
    Readable.from(input).pipe(child.stdin.on('error', () => {}));
    child.on('error', reject).on('close', (code) => resolve({ code, ...output }));
    // The children of a killed program may keep its outputs open.
    child.on('exit', (code) => code === null && resolve({ code, ...output }));
  });

/** Returns the trimmed output of a program that succeeded. Throws with the end of its output otherwise. */
export const outputOf = ({ code, stdout, stderr }: Result, what: string): string => {
  if (code === 0) return stdout.trim();
  throw new Error(`${what} ended with ${code ?? 'a signal'}:\n${(stdout + stderr).slice(-2000)}`);
};

/** Runs a program that must succeed, and returns its output. */
export const run = async (command: readonly string[], options?: RunOptions): Promise<string> =>
  outputOf(await attempt(command, options), command.join(' '));

/** The command that runs a script of this folder in a mount namespace of its own. */
export const isolatedScript = (name: string, ...args: readonly string[]): string[] => [
  'unshare',
  '--mount',
  '--propagation=slave',
  'sh',
  `${import.meta.dirname}/${name}`,
  ...args,
];

/** Polls until a statement holds, and throws if it doesn't in time. */
export const waitUntil = async (
  statement: string,
  holds: () => Promise<boolean> | boolean,
  seconds = 180,
) => {
  const end = Date.now() + seconds * 1000;
  while (!(await holds())) {
    if (Date.now() > end) throw new Error(`After ${seconds} s, it is still not true that ${statement}.`);
    await setTimeout(1000);
  }
};

/** Works on all items at once. After a failure it still waits for the others, so that none outlives a clean-up. */
export const onAll = async <Item, T>(
  items: readonly Item[],
  work: (item: Item) => Promise<T>,
): Promise<T[]> => {
  const running = items.map(work);
  await Promise.allSettled(running);
  return Promise.all(running);
};
