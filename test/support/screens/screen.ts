import xterm from '@xterm/headless';
import type { Faults } from '../../../source/ports.ts';
import type { ChangeService } from '../../../source/session/change/model.ts';
import type { Model } from '../../../source/session/model.ts';
import type { ConnectionTester } from '../../../source/session/traffic/test-connection.ts';
import type { Questions } from '../../../source/ssh/login/questions.ts';
import type { ChangeSources } from '../../../source/ui/hooks/use-change.ts';
import { runConsole } from '../../../source/ui/run.tsx';
import type { Opening } from '../../../source/ui/ui-state.ts';
import { FakeInput, FakeOutput, linesOn } from './fake-terminal.ts';
import { sampleSession, WALL } from './models.ts';

export type Opened = {
  readonly session: ReturnType<typeof sampleSession>;
  readonly copied: string[];
  readonly input: FakeInput;
  /** What the terminal shows, right-trimmed lines. */
  lines(): readonly string[];
  text(): string;
  /** Everything that was written since the start or the last `forget`. */
  written(): string;
  forget(): void;
  /** Writes to the terminal as another program would. */
  disturb(text: string): void;
  /** True while the alternate screen is on. */
  alternate(): boolean;
  /** Types these bytes as one chunk, as somebody who has read the screen; resolves when the console has read them. */
  press(keys: string): Promise<void>;
  /** The same so many ms after the key before it. */
  pressAfter(ms: number, keys: string): Promise<void>;
  /** How often something was typed. */
  pressed(): number;
  /** Ends the console from outside, whatever it shows. */
  leave(): void;
  resize(columns: number, rows: number): void;
  /** Waits until the screen shows what `holds` looks for; fails with the screen otherwise. */
  until(holds: (text: string) => boolean, what?: string): Promise<void>;
  /** Resolves when the console has ended. */
  readonly ended: Promise<void>;
  readonly suspended: number[];
};

export type OpenOptions = {
  readonly model: Model;
  readonly columns: number;
  readonly rows: number;
  readonly faults?: Faults | null;
  readonly service?: ChangeService | null;
  readonly readLock?: ChangeService['lock'];
  readonly readLastRecord?: ChangeSources['readLastRecord'];
  readonly questions?: Questions | null;
  readonly testTraffic?: (() => void) | null;
  readonly testConnection?: ConnectionTester;
  readonly screenReader?: boolean;
  readonly opening?: Opening;
  /** What the terminal echoed before the console read keys. */
  readonly echoed?: string;
};

const patience = 40_000;

/** Runs the real console in an emulated terminal of that size. Close it by pressing q. */
export function openScreen({
  model,
  columns,
  rows,
  faults = null,
  service = null,
  readLock = service?.lock ?? (async () => ({ kind: 'free' })),
  readLastRecord,
  questions = null,
  testTraffic = null,
  testConnection,
  screenReader = false,
  opening,
  echoed = '',
}: OpenOptions): Opened {
  const terminal = new xterm.Terminal({
    cols: columns,
    rows,
    allowProposedApi: true,
    convertEol: true,
    scrollback: 500,
  });
  const output = new FakeOutput(terminal);
  if (echoed !== '') output.write(echoed);
  const input = new FakeInput();
  const session = sampleSession(model);
  let time = 0;
  let pressed = 0;
  const leaving = new AbortController();
  const copied: string[] = [];
  const suspended: number[] = [];
  const ended = runConsole({
    session,
    faults,
    now: () => time,
    wall: () => WALL,
    testTraffic,
    testConnection,
    leave: leaving.signal,
    service,
    readLock,
    lastRecord: null,
    readLastRecord,
    bell: true,
    opening,
    options: { ascii: false, color: true },
    save: null,
    questions,
    shell: async () => {
      output.write('$ exit');
      return null;
    },
    copy: (text) => {
      copied.push(text);
      return 'copied';
    },
    suspend: async () => void suspended.push(suspended.length),
    stdout: output as unknown as NodeJS.WriteStream,
    stdin: input as unknown as NodeJS.ReadStream,
    screenReader,
  });
  const pressAfter = async (ms: number, keys: string): Promise<void> => {
    time += ms;
    pressed += 1;
    input.write(keys);
    while (input.readableLength > 0) await new Promise((resolve) => setImmediate(resolve));
  };
  const lines = () => linesOn(terminal);
  const text = (): string => lines().join('\n');
  return {
    session,
    copied,
    input,
    lines,
    text,
    written: () => output.written,
    disturb: (text) => void output.write(text),
    forget: () => {
      output.written = '';
    },
    alternate: () => terminal.buffer.active.type === 'alternate',
    press: (keys) => pressAfter(5_000, keys),
    pressAfter,
    pressed: () => pressed,
    leave: () => leaving.abort(),
    resize: (cols, height) => {
      terminal.resize(cols, height);
      output.columns = cols;
      output.rows = height;
      output.emit('resize');
    },
    until: async (holds, what = holds.toString()) => {
      const end = Date.now() + patience;
      while (!holds(text())) {
        if (Date.now() > end) throw new Error(`The screen never showed ${what}. It shows:\n${text()}`);
        await new Promise((resolve) => setTimeout(resolve, 2));
      }
    },
    ended,
    suspended,
  };
}
