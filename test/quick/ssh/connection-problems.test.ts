import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it } from 'vitest';
import {
  closedProblem,
  problemFromError,
  type SshError,
  timeoutProblem,
} from '../../../source/ssh/ssh-problems.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { fleetOf, hello } from '../../support/session/fleet.ts';

const error = (given: Partial<SshError>): SshError => Object.assign(new Error('\u001b[31mred'), given);
const where = 'ops@h1:22';
type Phase = Parameters<typeof problemFromError>[2];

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
  const why = problemFromError(error(given), where, phase);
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
    problemFromError(error({ code: 'ECONNRESET' }), where, phase),
  ];
  expect(problems.map((why) => why.answered ?? false)).toEqual([answered, answered, answered]);
});

it.each([
  ['an old sshd that is busy', '', /MaxStartups.*PerSourcePenalties/],
  ['sshd up to 9.7', 'Exceeded MaxStartups\r\n', /MaxStartups.*PerSourcePenalties/],
  ['sshd from 9.8 on', 'Not allowed at this time\r\n', /MaxStartups.*PerSourcePenalties/],
  ['a web server', 'HTTP/1.1 400 Bad Request\r\n', /no SSH version or algorithm in common/],
])('says why %s hangs up', async (_, line, text) => {
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .end(line),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const peer = inventoryPeer({ host: '127.0.0.1', port: (server.address() as AddressInfo).port });
  const fleet = fleetOf([peer]);
  const outcome = await fleet.peer(peer.address).shell.read(hello);
  await fleet.close();
  server.close();
  expect(outcome).toMatchObject({ why: { text: expect.stringMatching(text), answered: true } });
});
