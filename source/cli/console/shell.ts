import { spawn } from 'node:child_process';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { HostConfig } from '../../host/inventory.ts';
import { sshCommand } from '../../ssh/ssh-command.ts';

/** The wrapper around ssh. If ssh fails to connect, it waits for Enter, so that the error can be read. */
const script = `printf 'To go back to weave-console: exit\\n'
"$@"
code=$?
[ $code -ne 255 ] || { printf '\\nssh ended with an error. Enter goes back to weave-console. '; read -r _; }
exit $code`;

/**
 * Stops Node from reading the terminal, which it still does after Ink stops listening. A stream must flow before it can
 * pause.
 */
const stopReadingKeys = async (): Promise<void> => {
  await nextTurn();
  process.stdin.resume();
  process.stdin.pause();
  await nextTurn();
};

/** Opens an ssh shell in this terminal. Resolves when it has ended, with an error message or null. */
export const openShell = async (peer: HostConfig): Promise<string | null> => {
  await stopReadingKeys();
  return new Promise((resolve) => {
    const child = spawn('sh', ['-c', script, 'sh', ...sshCommand(peer)], { stdio: 'inherit' });
    child.once('error', (error) => resolve(`No shell: ${error.message}`));
    child.once('exit', (code) => resolve(code === 127 ? 'No shell: ssh is not installed here.' : null));
  });
};
