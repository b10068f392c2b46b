import { execFileSync, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { fleetOf, hello, peerBehind } from '../../support/fleet.ts';
import { makeKey, temporaryFolder } from '../../support/keys.ts';
import { noSshd, type RealSshd, startSshd } from '../../support/sshd.ts';

describe.skipIf(noSshd !== null)('a login by', () => {
  const folder = temporaryFolder();
  const socket = join(folder.path, 'agent');
  const agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' });
  let host: RealSshd;
  beforeAll(async () => {
    makeKey(folder.path, 'ca');
    host = await startSshd([`TrustedUserCAKeys ${join(folder.path, 'ca.pub')}`]);
    await vi.waitFor(() => expect(existsSync(socket)).toBe(true), 10_000);
  });
  afterAll(async () => {
    agent.kill();
    await host.stop();
    folder.remove();
  });
  const ssh = (program: string, ...args: string[]) =>
    execFileSync(program, args, { env: { ...process.env, SSH_AUTH_SOCK: socket }, stdio: 'ignore' });
  const says = async (identity: readonly string[], parts: { agent?: string } = {}) => {
    const peer = peerBehind(host, { identity });
    const fleet = fleetOf([peer], parts);
    try {
      return await fleet.peer(peer.address).shell.read(hello);
    } finally {
      await fleet.close();
    }
  };

  it.each([
    ['ed25519', '256'],
    ['ecdsa', '256'],
    ['ecdsa', '521'],
    ['rsa', '3072'],
  ])(
    'an %s key of %s bits works from a file and from an agent, with and without a certificate',
    async (type, bits) => {
      const file = join(folder.path, `${type}${bits}`);
      ssh('ssh-keygen', '-q', '-t', type, '-b', bits, '-N', '', '-f', file);
      host.authorize([]);
      expect(await says([file])).toMatchObject({ kind: 'unsent', why: { kind: 'auth' } });
      ssh('ssh-keygen', '-q', '-s', join(folder.path, 'ca'), '-I', type, '-n', host.user, `${file}.pub`);
      expect(await says([file])).toMatchObject({ stdout: 'hello' });
      ssh('ssh-add', '-q', file);
      expect(await says([], { agent: socket })).toMatchObject({ stdout: 'hello' });
      ssh('ssh-add', '-D');
      host.authorize([execFileSync('cat', [`${file}.pub`], { encoding: 'utf8' })]);
      ssh('rm', `${file}-cert.pub`);
      ssh('ssh-add', '-q', file);
      expect(await says([], { agent: socket })).toMatchObject({ stdout: 'hello' });
      ssh('ssh-add', '-D');
    },
  );
});
