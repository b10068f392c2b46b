import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { quote } from '../../remote/quote.ts';
import type { Result } from '../programs/command.ts';

/** Runs a simulated program on a host. */
type Dispatch = (host: string, name: string, args: readonly string[]) => Promise<Result>;

/** Returns the shell lines by which a stand-in prints a result and exits. */
const answerScript = ({ stdout, stderr, code }: Result): string =>
  `printf %s ${quote(stdout)}\nprintf %s ${quote(stderr)} >&2\nexit ${code}\n`;

/**
 * Starts to serve the simulated programs of the demo's hosts. Creates the named pipe `pipe`, on which `stand-in.sh`
 * announces each call, and answers the call by `dispatch`. `folderOf` returns the folder in which a host's programs
 * leave their arguments.
 */
export const openSpool = (
  pipe: string,
  folderOf: (host: string) => string,
  dispatch: Dispatch,
): { close(): void } => {
  execFileSync('mkfifo', [pipe]);
  // Read and write, so that the pipe never ends. Non-blocking, so that it takes no thread.
  const fd = openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK);
  const socket = new Socket({ fd, readable: true, writable: false });
  let partialLine = '';

  /** Answers one call: reads its arguments from `PID.ask`, writes `PID.answer`, and wakes the caller by its pipe. */
  const serve = async (host: string, pid: string, pipeNumber: string): Promise<void> => {
    const base = join(folderOf(host), pid);
    const [name = '', ...args] = readFileSync(`${base}.ask`, 'utf8').split('\0').slice(0, -1);
    const wake = openSync(
      join(folderOf(host), `${pipeNumber}.wake`),
      constants.O_WRONLY | constants.O_NONBLOCK,
    );
    rmSync(`${base}.ask`);
    try {
      const answer = await dispatch(host, name, args).catch((problem: unknown) => ({
        code: 70,
        stdout: '',
        stderr: `${name}: the simulation failed: ${problem instanceof Error ? problem.stack : String(problem)}\n`,
      }));
      writeFileSync(`${base}.answer`, answerScript(answer));
      writeSync(wake, '\n');
      setTimeout(rmSync, 30_000, `${base}.answer`, { force: true }).unref();
    } catch {
      // The program was killed meanwhile.
      rmSync(`${base}.answer`, { force: true });
    } finally {
      closeSync(wake);
    }
  };

  socket.on('data', (data) => {
    const lines = (partialLine + data.toString()).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) {
      // `HOST PID N` announces a call that waits at the pipe `N.wake`, which it has reserved by creating `N.busy`.
      // `HOST free N` releases that pipe for other calls.
      const [host = '', pid = '', pipeNumber = ''] = line.split(' ');
      if (pid === 'free') rmSync(join(folderOf(host), `${pipeNumber}.busy`), { force: true });
      else serve(host, pid, pipeNumber).catch(() => {});
    }
  });
  socket.on('error', () => {});
  return { close: () => socket.destroy() };
};
