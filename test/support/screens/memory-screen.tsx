import xterm from '@xterm/headless';
import { useApp } from 'ink';
import { resolveTargetInConsole } from '../../../source/cli/find/find-host.ts';
import { createTrafficTester } from '../../../source/session/traffic/test-traffic.ts';
import { type ClusterProps, runInTerminal } from '../../../source/ui/run.tsx';
import type { Opening } from '../../../source/ui/ui-state.ts';
import type { Console } from '../../simulation/console.ts';
import type { MemorySite } from '../change/memory-site.ts';
import type { Keyboard } from '../program/pty.ts';
import { FakeInput, FakeOutput, linesOn } from './fake-terminal.ts';

/** How often the person looks at the screen, in simulated ms. */
const GLANCE = 500;

const propsOf = ({ session, service, ports }: Console): ClusterProps => ({
  session,
  service,
  readLock: service.lock,
  findTarget: (kind, word) => resolveTargetInConsole(kind, word, session.snapshot()),
  testTraffic: createTrafficTester(session, ports),
  wall: () => ports.clock.wall(),
  options: { ascii: false, color: false },
  faults: null,
  lastRecord: null,
  questions: null,
  save: null,
  bell: false,
  shell: async () => null,
  copy: () => '',
});

/** Shows the real screens of a console on the site in memory. Time passes only in `until`, and never while a frame is drawn. */
export const openMemoryScreen = (
  site: MemorySite,
  console: Console,
  opening?: Opening,
  size = { cols: 140, rows: 44 },
) => {
  const terminal = new xterm.Terminal({
    ...size,
    allowProposedApi: true,
    convertEol: true,
    scrollback: 0,
  });
  const input = new FakeInput();
  const leaving = new AbortController();
  // Ink holds frames back by a real timer.
  let flush = async () => {};
  const Flusher = () => {
    flush = useApp().waitUntilRenderFlush;
    return null;
  };
  const ended = runInTerminal(
    {
      now: () => console.process.now(),
      leave: leaving.signal,
      stdout: new FakeOutput(terminal) as unknown as NodeJS.WriteStream,
      stdin: input as unknown as NodeJS.ReadStream,
      screenReader: false,
    },
    (display) => (
      <>
        <Flusher />
        {display.consoleFor({ ...propsOf(console), opening }, null)}
      </>
    ),
  );
  const text = () => linesOn(terminal).join('\n').trimEnd();
  const until: Keyboard['until'] = async (seen, limit = 150_000) => {
    for (let waited = 0; waited <= limit; waited += GLANCE) {
      await flush();
      if (seen instanceof RegExp ? seen.test(text()) : seen(text())) return text();
      await site.pass(GLANCE);
    }
    throw new Error(`not seen in ${limit} ms: ${seen}; the screen is:\n${text()}`);
  };
  return {
    text,
    until,
    type: (keys: string): void => void input.write(keys),
    close: (): Promise<void> => {
      leaving.abort();
      return ended;
    },
  };
};
