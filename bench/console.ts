import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { spawn } from '@lydell/node-pty';
import xterm from '@xterm/headless';
import type { Cleanup } from './cleanup.ts';
import { CannotMeasure } from './processes.ts';
import { isLockKnown, type Lines } from './screen-signs.ts';
import type { Site } from './site/site.ts';

const built = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));

/** The two forms in which the program ships, as a person starts them. */
export const programs = {
  package: [process.execPath, built('dist/cli.js')],
  executable: [built(`release/weave-console-linux-${process.arch}`)],
} as const;

/** How a console is started. By default it is the package, in a terminal of 140x40. */
export type Start = {
  readonly program?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly terminal?: readonly [columns: number, rows: number];
};

/** The real console in a pseudo-terminal, seen through a terminal emulator. Times are ms. */
export type ConsoleProcess = {
  /** From its start until `holds` is true of what the terminal shows; by the arrival of the bytes that made it so. */
  until(what: string, holds: (lines: Lines) => boolean): Promise<number>;
  /** From writing `key` until the frame has arrived that `isAnswer` recognises, given the one before the key. */
  press(key: string, isAnswer: (now: Lines, before: Lines) => boolean): Promise<number>;
  type(text: string): void;
  lines(): Lines;
  /** CPU ms that it has used so far, by the kernel's count. */
  cpu(): number;
  /** The most bytes that were resident so far. */
  memory(): number;
  stop(): Promise<void>;
};

/** Where a console runs. `patience` is how long `until` waits, in ms. */
type Surroundings = Required<Omit<Start, 'program'>> & {
  readonly cleanup: Cleanup;
  readonly patience: number;
};

/** Runs a command that opens the console, in a new terminal. */
export const openConsole = (
  [file = '', ...args]: readonly string[],
  { env, terminal: [columns, rows], cleanup, patience }: Surroundings,
): ConsoleProcess => {
  const terminal = new xterm.Terminal({ cols: columns, rows, allowProposedApi: true, scrollback: 0 });
  // A frame comes in several chunks. Between these marks (synchronized output) the screen is half drawn.
  let isDrawing = false;
  for (const final of ['h', 'l'])
    terminal.parser.registerCsiHandler({ prefix: '?', final }, ([mode]) => {
      if (mode === 2026) isDrawing = final === 'h';
      return false;
    });
  const began = performance.now();
  const pty = spawn(file, args, { cols: columns, rows, env });
  const watchers = new Set<(arrived: number) => void>();
  let over = false;
  const ended = new Promise<void>((resolve) =>
    pty.onExit(() => {
      over = true;
      resolve();
      for (const watcher of [...watchers]) watcher(performance.now());
    }),
  );
  pty.onData((data) => {
    const arrived = performance.now();
    terminal.write(data, () => {
      for (const watcher of [...watchers]) watcher(arrived);
    });
  });
  const lines = (): string[] =>
    Array.from(
      { length: rows },
      (_, row) => terminal.buffer.active.getLine(row)?.translateToString(true) ?? '',
    );

  /** When the bytes came after which `holds` was true. */
  const moment = (what: string, holds: (now: Lines) => boolean, limit: number): Promise<number> =>
    new Promise((resolve, reject) => {
      const done = (finish: () => void) => {
        clearTimeout(timer);
        watchers.delete(watch);
        finish();
      };
      const fail = (why: string) =>
        done(() =>
          reject(
            new CannotMeasure(`the console: ${what}: ${why}; it shows:\n${lines().join('\n').trimEnd()}`),
          ),
        );
      const watch = (arrived: number) => {
        // What stands in the normal screen is not ours: an error, say.
        if (terminal.buffer.active.type === 'alternate' && !isDrawing && holds(lines()))
          done(() => resolve(arrived));
        else if (over) fail('it ended before that');
      };
      const timer = setTimeout(() => fail(`not seen in ${limit} ms`), limit);
      watchers.add(watch);
      watch(performance.now());
    });

  const stop = async () => {
    if (over) return;
    pty.kill('SIGTERM');
    const hard = setTimeout(() => pty.kill('SIGKILL'), 3000);
    await ended;
    clearTimeout(hard);
  };
  cleanup.add(stop);
  return {
    lines,
    type: (text) => pty.write(text),
    memory: () => Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pty.pid}/status`, 'utf8'))?.[1]) * 1024,
    until: async (what, holds) => (await moment(what, holds, patience)) - began,
    press: async (key, isAnswer) => {
      const before = lines();
      const shown = moment(`the answer to ${JSON.stringify(key)}`, (now) => isAnswer(now, before), 5000);
      const pressed = performance.now();
      pty.write(key);
      return (await shown) - pressed;
    },
    cpu: () => {
      const stat = readFileSync(`/proc/${pty.pid}/stat`, 'utf8');
      // Counted from behind the name, which may hold spaces: utime and stime are fields 14 and 15, in ticks of 10 ms.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      return (Number(fields[11]) + Number(fields[12])) * 10;
    },
    stop,
  };
};

/** Starts `weave-console` on the cluster of a site. */
export const startConsole = (
  site: Site,
  { program = programs.package, env, terminal = [140, 40] }: Start = {},
): ConsoleProcess =>
  openConsole([...program, '--config', site.config], {
    env: { ...site.env, ...env },
    terminal,
    cleanup: site.cleanup,
    patience: 20_000 + site.hosts.length * 400,
  });

/** Returns the time that a console takes from its start to a screen of which `holds` is true, and stops it. */
export const timeUntil = async (
  site: Site,
  holds: (lines: Lines) => boolean,
  start?: Start,
): Promise<number> => {
  await site.rest();
  const screen = startConsole(site, start);
  return screen.until(holds.name, holds).finally(screen.stop);
};

/** Starts a console, and waits until it has read all hosts and the lock once. */
export const settledConsole = async (site: Site, start?: Start): Promise<ConsoleProcess> => {
  const screen = startConsole(site, start);
  await screen.until('the lock', isLockKnown);
  await sleep(3000);
  return screen;
};
