import { expect, it } from 'vitest';
import type { LoginResult, ProvenClient } from '../../../source/ssh/connection-types.ts';
import { createLoginMemory } from '../../../source/ssh/login/login-memory.ts';
import type { SshClient } from '../../../source/ssh/ssh-client.ts';
import { createProblem } from '../../../source/ssh/ssh-problems.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

const TOKEN = 'its key is on a hardware token';
const open = (bySystemSsh?: string): LoginResult => ({ kind: 'open', client: { bySystemSsh } as SshClient });
const failed = (kind: 'auth' | 'timeout'): LoginResult => ({ kind: 'problem', why: createProblem(kind, '') });

/** Returns a login with this result, and what each of its attempts was told. */
const remembering = () => {
  const memory = createLoginMemory();
  const told: string[] = [];
  const logIn = (result: LoginResult, user = 'ops') => {
    const attempt = async (proven?: ProvenClient) => {
      told.push(proven ? (proven.fallbackReason ?? 'ssh2') : 'nothing');
      return result;
    };
    return memory(inventoryPeer({ user }), attempt, false);
  };
  return { logIn, told };
};

it.each([
  ['go to ssh at once if the first needed it', open(TOKEN), ['nothing', TOKEN, TOKEN]],
  ['stay with ssh2 if the first got in by it', open(), ['nothing', 'ssh2', 'ssh2']],
  ['share the refusal of the first', failed('auth'), ['nothing']],
  ['try for themselves after any other failure', failed('timeout'), ['nothing', 'nothing', 'nothing']],
])('the logins of several clusters to one bastion %s', async (_, result, expected) => {
  const { logIn, told } = remembering();
  expect(await Promise.all([logIn(result), logIn(result), logIn(result)])).toEqual([result, result, result]);
  expect(told).toEqual(expected);
});

it('forgets a client that the host has refused, and keeps accounts apart', async () => {
  const { logIn, told } = remembering();
  await logIn(open(TOKEN));
  await logIn(open(), 'root');
  await logIn(failed('auth'));
  await logIn(open());
  expect(told).toEqual(['nothing', 'nothing', TOKEN, 'nothing']);
});
