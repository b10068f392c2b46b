import { expect, it } from 'vitest';
import {
  closedProblem,
  type SshError,
  sshProblem,
  timeoutProblem,
} from '../../source/commands/ssh-problems.ts';

const error = (given: Partial<SshError>): SshError => Object.assign(new Error('\u001b[31mred'), given);
const where = 'ops@h1:22';
type Phase = Parameters<typeof sshProblem>[2];

it.each<[Partial<SshError>, Phase, string]>([
  [{ code: 'ECONNREFUSED' }, 'connect', 'refused'],
  [{ code: 'ETIMEDOUT' }, 'connect', 'timeout'],
  [{ code: 'EHOSTUNREACH' }, 'connect', 'unreachable'],
  [{ code: 'EAI_AGAIN' }, 'connect', 'dns'],
  [{ code: 'ECONNRESET' }, 'connect', 'closed'],
  [{ errors: [error({ code: 'ENETUNREACH' }), error({ code: 'ECONNREFUSED' })] }, 'connect', 'refused'],
  [{ level: 'client-timeout' }, 'handshake', 'timeout'],
  [{ level: 'handshake' }, 'handshake', 'protocol'],
  // Too many failed logins.
  [{ code: 2 }, 'login', 'auth'],
  [{ code: 2 }, 'handshake', 'closed'],
  [{ code: 12 }, 'handshake', 'refused'],
  [{ code: 14 }, 'login', 'auth'],
])('%j while %s is %s', (given, phase, kind) => {
  const why = sshProblem(error(given), where, phase);
  expect(why).toMatchObject({ kind, layer: 'ssh' });
  expect(why.text).toContain(where);
  expect(why.text).not.toContain('\u001b');
});

it.each<[Phase, boolean]>([
  ['connect', false],
  ['handshake', true],
  ['login', true],
  ['open', false],
])('a host that fails while %s has answered: %s', (phase, answered) => {
  const problems = [
    timeoutProblem(where, phase, 10),
    closedProblem(where, phase),
    sshProblem(error({ code: 'ECONNRESET' }), where, phase),
  ];
  expect(problems.map((why) => why.answered ?? false)).toEqual([answered, answered, answered]);
});
