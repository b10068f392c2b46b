import type { ConnectionProblem, ConnectionProblemKind } from '../cluster/connection-problem.ts';
import type { InventoryPeer } from '../cluster/inventory.ts';
import { clean } from '../text/clean.ts';
import { sshLine } from './ssh-command.ts';
import { changedKeyAdvice, problemOf, whereOf } from './ssh-problems.ts';

/** The host took the connection, and didn't say in time who it is. */
export const lateGreeting = /timed out during banner exchange|^Connection to \S+ port \d+ timed out/m;

/** `ssh` has the same exit code for all problems, and never translates its messages. */
const kinds: readonly (readonly [RegExp, ConnectionProblemKind, isAnswer: boolean])[] = [
  [/host key verification failed|revoked (?:by|keys) file/i, 'host-key', true],
  [/permission denied \(|too many authentication failures/i, 'auth', true],
  [/unable to negotiate/i, 'protocol', true],
  [lateGreeting, 'timeout', true],
  [/^ssh: connect to .*refused$(?!\n)/m, 'refused', false],
  [/^ssh: connect to .*timed out$(?!\n)/m, 'timeout', false],
  [/^ssh: connect to .*(?:No route to host|unreachable|is down)$(?!\n)/m, 'unreachable', false],
  [/^ssh: Could not resolve/m, 'dns', false],
];

/** Why `ssh` did not log in, by its standard error. Words that aren't known never make a host count as dead. */
export const sshFailure = (peer: InventoryPeer, stderr: string): ConnectionProblem => {
  const where = whereOf(peer);
  const [, print, file, name] =
    /(SHA256:[\w+/]+)[\s\S]*^Offending \S+ key in (.+):\d+[\s\S]*ost key for (\S+) has changed.*\s+Host key verification failed.\s*$(?!\s)/m.exec(
      stderr,
    ) ?? [];
  if (file !== undefined && name !== undefined) {
    const text = `The host key of ${name} has changed: it showed ${print}. ${changedKeyAdvice(name, [file])}`;
    return problemOf('host-key', clean(text, 1000));
  }
  const lines = stderr
    .split(/\r?\n/)
    .filter((line) => !/^(?:@|Warning: (?:Identity file|Permanently added)|$)/.test(line));
  const said = `${clean(lines.slice(-6).join(' ').slice(-600), 600).replace(/[.:]$/, '') || 'it gave no reason'}. To try it: ${sshLine(peer)}`;
  // The banner of the host may stand before these.
  const end = lines.slice(-2).join('\n');
  const [, kind = 'closed', isAnswer] = kinds.find(([known]) => known.test(end)) ?? [];
  // What the command says may be about another host.
  if (peer.ssh?.hasProxyCommand && (!isAnswer || /closed by UNKNOWN|banner exchange/.test(end)))
    return {
      ...problemOf(
        'unreachable',
        `${where} was not asked: its ProxyCommand ${lateGreeting.test(stderr) ? 'hangs' : 'failed'}: ${said}`,
      ),
      unasked: true,
      help: 'Fix the ProxyCommand of your ssh_config.',
    };
  const why = problemOf(kind, `The system's ssh did not log in to ${where}: ${said}`);
  if (isAnswer === undefined) return { ...why, unasked: true, help: 'Try that ssh command with -v.' };
  return isAnswer ? { ...why, answered: true } : why;
};
