import { tmpdir } from 'node:os';
import { spawn } from '@lydell/node-pty';
import xterm from '@xterm/headless';
import { built, sharedCache, sharedHome } from '../runner/programs.ts';

/** The program in a real pseudo-terminal, seen through a real terminal emulator. */
export type Screen = {
  readonly pid: number;
  readonly terminal: xterm.Terminal;
  /** The visible lines, right-trimmed. */
  lines(): string[];
  text(): string;
  /** Every byte the program wrote, escapes and all. */
  raw(): string;
  /** Types keys as a person would. */
  type(keys: string): void;
  resize(columns: number, rows: number): void;
  /** Resolves with the text once `seen` holds of it; rejects with the last screen after `limit` ms or when the program ends first. */
  until(seen: RegExp | ((text: string) => boolean), limit?: number): Promise<string>;
  /** Resolves with the exit code; with 128 + N, as a shell says it, when signal N ended it. */
  readonly ended: Promise<number>;
  kill(signal?: string): void;
};

/** What a person needs of any screen to answer it. */
export type Keyboard = Pick<Screen, 'text' | 'type' | 'until'>;

/** Environment of a person's terminal: no CI variable, UTF-8, 256 colours. */
const personEnv = (extra: Record<string, string>): Record<string, string> => {
  const { PATH = '' } = process.env;
  return { PATH, HOME: sharedHome(), TERM: 'xterm-256color', LANG: 'C.UTF-8', ...sharedCache(), ...extra };
};

/** Starts `weave-console ARGS` at the given size. */
export const openScreen = (
  args: readonly string[],
  size: { readonly columns: number; readonly rows: number },
  env: Record<string, string> = {},
): Screen => openTerminal([process.execPath, built('cli'), ...args], size, env);

/** The same program as a line for a shell. */
export const programLine = (): string => `'${process.execPath}' '${built('cli')}'`;

/** An interactive shell with job control, where Ctrl-Z stops what was started from it. */
export const openShell = (size: { readonly columns: number; readonly rows: number }): Screen =>
  openTerminal(['bash', '--noprofile', '--norc', '-i'], size, { PS1: '$ ', HISTFILE: '' });

/** Starts any command in a terminal of the given size. */
export const openTerminal = (
  [file = '', ...args]: readonly string[],
  size: { readonly columns: number; readonly rows: number },
  env: Record<string, string>,
): Screen => {
  const terminal = new xterm.Terminal({
    cols: size.columns,
    rows: size.rows,
    allowProposedApi: true,
    scrollback: 0,
  });
  const pty = spawn(file, args, {
    cols: size.columns,
    rows: size.rows,
    cwd: tmpdir(),
    env: personEnv(env),
  });
  const watchers = new Set<() => void>();
  const wake = () => {
    for (const watcher of [...watchers]) watcher();
  };
  let over = false;
  // A frame comes in several chunks; between these marks (synchronized output) the screen is half drawn.
  let drawing = false;
  for (const [final, begins] of [['h', true] as const, ['l', false] as const])
    terminal.parser.registerCsiHandler({ prefix: '?', final }, (params) => {
      if (params[0] === 2026) drawing = begins;
      return false;
    });
  let raw = '';
  pty.onData((data) => {
    raw += data;
    terminal.write(data, wake);
  });
  const ended = new Promise<number>((resolve) =>
    pty.onExit(({ exitCode, signal }) =>
      // The terminal may still have the last output to draw.
      terminal.write('', () => {
        over = true;
        resolve(signal ? 128 + signal : exitCode);
        wake();
      }),
    ),
  );
  const lines = () => {
    const { active } = terminal.buffer;
    return Array.from(
      { length: terminal.rows },
      (_, row) => active.getLine(active.viewportY + row)?.translateToString(true) ?? '',
    );
  };
  const text = () => lines().join('\n').trimEnd();
  // A notice is gone long before a wait is given up, and it alone says why a key did nothing.
  const notices = new Set<string>();
  watchers.add(() => {
    if (drawing) return;
    const { active } = terminal.buffer;
    const row = lines().findLastIndex((line) => line !== '') - 1;
    const above = active.getLine(active.viewportY + row);
    if (above?.getCell(0)?.isInverse()) notices.add(above.translateToString(true).trim());
  });
  const report = () =>
    [...[...notices].map((notice) => `notice since the last key: ${notice}`), text()].join('\n');
  return {
    pid: pty.pid,
    terminal,
    lines,
    text,
    raw: () => raw,
    type: (keys) => {
      notices.clear();
      pty.write(keys);
    },
    resize: (columns, rows) => {
      terminal.resize(columns, rows);
      pty.resize(columns, rows);
    },
    until: (seen, limit = 150_000) =>
      new Promise((resolve, reject) => {
        const holds = () => (seen instanceof RegExp ? seen.test(text()) : seen(text()));
        const done = (finish: () => void) => {
          clearTimeout(timer);
          watchers.delete(look);
          finish();
        };
        const look = () => {
          if (!drawing && holds()) done(() => resolve(text()));
          else if (over)
            done(() => reject(new Error(`the program ended while waiting for ${seen}:\n${text()}`)));
        };
        const timer = setTimeout(
          () =>
            done(() => reject(new Error(`not seen in ${limit} ms: ${seen}; the screen is:\n${report()}`))),
          limit,
        );
        watchers.add(look);
        look();
      }),
    ended,
    kill: (signal = 'SIGKILL') => pty.kill(signal),
  };
};
