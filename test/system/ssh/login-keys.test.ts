import { execFileSync, spawn } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readKeyFile } from '../../../source/ssh/login/key-file.ts';
import { createKeyring } from '../../../source/ssh/login/login-keys.ts';
import { createQuestions } from '../../../source/ssh/login/questions.ts';
import { encodeSshString } from '../../../source/ssh/wire.ts';
import { makeKey, temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(() => folder.remove());
const pathOf = (name: string) => join(folder.path, name);
const fileOf = (name: string, text: string) => {
  writeFileSync(pathOf(name), text, { mode: 0o600 });
  return pathOf(name);
};

const pipeOf = (name: string) => {
  execFileSync('mkfifo', ['-m', '600', pathOf(name)]);
  return pathOf(name);
};

/** An OpenSSH private key file, as far as anybody reads it. */
const keyOfType = (type: string) => `-----BEGIN OPENSSH PRIVATE KEY-----
${Buffer.concat([
  Buffer.from('openssh-key-v1\0'),
  ...['none', 'none', ''].map(encodeSshString),
  Buffer.from([0, 0, 0, 1]),
  encodeSshString(Buffer.concat([encodeSshString(type), encodeSshString('x')])),
]).toString('base64')}
-----END OPENSSH PRIVATE KEY-----
`;
const hardwareKey = keyOfType('sk-ssh-ed25519@openssh.com');

describe('a key file', () => {
  it.each(['ed25519', 'ecdsa', 'rsa'])('is read: %s', (type) => {
    expect(readKeyFile(makeKey(folder.path, `plain-${type}`, type).file).key).not.toBeNull();
  });

  it('is read from a pipe, which is fed only once, for each login', () => {
    const pipe = pipeOf('manager');
    spawn('sh', ['-c', 'cat "$0" >"$1"', makeKey(folder.path, 'served').file, pipe]);
    expect([readKeyFile(pipe).key, readKeyFile(pipe).key]).not.toContain(null);
  });

  it('is read in the old format', () => {
    const { file } = makeKey(folder.path, 'old', 'rsa');
    execFileSync('ssh-keygen', ['-q', '-p', '-m', 'PEM', '-N', '', '-f', file], { stdio: 'ignore' });
    expect(readKeyFile(file).key).not.toBeNull();
  });

  it.each([
    ['a passphrase', () => makeKey(folder.path, 'locked', 'ed25519', 'secret').file, 'add it to the agent'],
    [
      'an encrypted PEM',
      () => fileOf('pem', '-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nx\n'),
      'add it to the agent',
    ],
    ['a hardware key', () => fileOf('hardware', hardwareKey), 'it is on a hardware token'],
    ['only the public key', () => `${makeKey(folder.path, 'half').file}.pub`, 'it is not a private key'],
    ['other text', () => fileOf('text', 'hello'), 'it is not a private key'],
    ['a folder in its place', () => folder.path, 'it is a folder, not a file'],
    ['a device in its place', () => '/dev/zero', 'it is a device, not a file'],
    ['2 MB', () => fileOf('large', 'x'.repeat(2e6)), 'it is too large: the limit is 1 MB'],
    [
      'a pipe that nobody feeds',
      () => pipeOf('locked-manager'),
      'it is a pipe, and nothing was written to it',
    ],
  ])('with %s is skipped', (_, make, why) => {
    expect(readKeyFile(make())).toMatchObject({ key: null, why: expect.stringContaining(why) });
  });

  it('that others can read is skipped, until its mode is right', () => {
    const { file } = makeKey(folder.path, 'open');
    const locked = fileOf('open-pem', '-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nx\n');
    for (const path of [file, locked]) {
      chmodSync(path, 0o640);
      const why = `others can use it (mode 640). Fix: chmod 600 ${path}`;
      expect(readKeyFile(path)).toMatchObject({ key: null, why });
      expect(readKeyFile(path)).not.toHaveProperty('locked');
    }
    chmodSync(file, 0o600);
    expect(readKeyFile(file).key).not.toBeNull();
  });
});

/** An agent that gives this answer. */
const agentWith = async (name: string, answer: Buffer) => {
  const server = createServer((socket) => socket.once('data', () => socket.end(encodeSshString(answer))));
  await new Promise<void>((done) => server.listen(pathOf(name), done));
  server.unref();
  return pathOf(name);
};
const blobOf = ({ publicKey }: { readonly publicKey: string }) =>
  Buffer.from(publicKey.split(' ')[1] ?? '', 'base64');

describe('the keys for a login', () => {
  const offersOf = async (identity: string[], agent?: string, ssh = {}, ask = false) => {
    const notes: string[] = [];
    const questions = ask ? { ask: async () => null } : {};
    const keys = createKeyring(agent).keysFor(
      { identity, ssh },
      { where: 'h1', note: (text) => notes.push(text), ...questions },
    );
    const names: string[] = [];
    for await (const { name } of keys.offers) names.push(name);
    return { names, notes, keys };
  };

  it('come from the files in their order. Files that are no use are named', async () => {
    const [first, second] = [makeKey(folder.path, 'first').file, makeKey(folder.path, 'second').file];
    const [missing, gone] = [pathOf('missing'), pathOf('gone')];
    const { names, notes } = await offersOf([missing, first, gone, second]);
    expect(names).toEqual([first, second]);
    expect(notes[0]).toBe(`${missing}, ${gone} were skipped: there is no such file`);
  });

  it('come from the agent last, but first if a protected file names them', async () => {
    const [plain, locked, other] = [
      makeKey(folder.path, 'plain'),
      makeKey(folder.path, 'guarded', 'ed25519', 'secret'),
      makeKey(folder.path, 'other'),
    ];
    const agent = await agentWith(
      'agent',
      Buffer.concat([
        Buffer.from([12, 0, 0, 0, 2]),
        ...[blobOf(other), 'laptop', blobOf(locked), 'guarded'].map(encodeSshString),
      ]),
    );
    const identity = [plain.file, locked.file];
    const named = ['guarded of the agent', plain.file];
    expect((await offersOf(identity, agent)).names).toEqual([...named, 'laptop of the agent']);
    expect((await offersOf(identity, agent, { identitiesOnly: true })).names).toEqual(named);
    expect((await offersOf(identity, undefined, {}, true)).names).toEqual(identity);
  });

  it.each([
    ['is locked', () => agentWith('closed', Buffer.from([5])), 'the agent refuses to list its keys'],
    [
      'lies about a length',
      () => agentWith('liar', Buffer.from([12, 0, 0, 0, 1, 0, 0, 9, 9])),
      'ends too early',
    ],
    ['is missing', async () => pathOf('none'), "the agent can't be reached (ENOENT)"],
  ])('are found without an agent that %s', async (_, agent, note) => {
    const { file } = makeKey(folder.path, `with-${note.length}`);
    const { names, notes } = await offersOf([file], await agent());
    expect(names).toEqual([file]);
    expect(notes.join()).toContain(note);
  });

  it('leave a hardware key of the agent to ssh', async () => {
    const publicKey = Buffer.concat([encodeSshString('sk-ssh-ed25519@openssh.com'), encodeSshString('x')]);
    const agent = await agentWith(
      'with-token',
      Buffer.concat([Buffer.of(12, 0, 0, 0, 1), encodeSshString(publicKey), encodeSshString('token')]),
    );
    const { names, keys } = await offersOf([], agent);
    expect([names, keys.fallbackReason()]).toEqual([[], 'its key is on a hardware token']);
  });

  it('tell if one is on a hardware token', async () => {
    expect((await offersOf([fileOf('token', hardwareKey)])).keys.fallbackReason()).toBe(
      'its key is on a hardware token',
    );
  });
});

it('asks one question at a time', async () => {
  const questions = createQuestions();
  const asked: string[] = [];
  questions.subscribe(() => {
    const question = questions.current();
    if (question) asked.push(question.where);
  });
  const ask = (where: string) =>
    questions.turn((person) => person({ kind: 'host-key', where, name: where, print: '' }));
  const both = [ask('a'), ask('b')];
  await Promise.resolve();
  expect(asked).toEqual(['a']);
  const [first] = [questions.current()];
  if (first) questions.reply(first, null);
  await both[0];
  await expect.poll(() => asked).toEqual(['a', 'b']);
});

it.each(['ssh-mldsa44-ed25519', 'ssh-mldsa44-ed25519@openssh.com'])(
  'leaves a key of the type %s to ssh',
  (type) => {
    const keys = createKeyring().keysFor(
      { identity: [fileOf('newer', keyOfType(type))] },
      { where: 'h1', note: () => {} },
    );
    expect(keys.fallbackReason()).toBe(`its key has the type ${type}`);
  },
);
