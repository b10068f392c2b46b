import { execFileSync, spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { HostConfig } from '../../../source/host/inventory.ts';
import type { FleetParts } from '../../../source/ssh/fleet.ts';
import { needs } from '../../support/runner/requirements.ts';
import { fleetOf, hello, peerBehind } from '../../support/session/fleet.ts';
import { makeKey, temporaryFolder } from '../../support/ssh/keys.ts';
import { person } from '../../support/ssh/person.ts';
import { type RealSshd, startSshd } from '../../support/ssh/sshd.ts';

describe('a login by', needs('sshd'), () => {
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
  afterEach(() => void vi.unstubAllEnvs());
  const ssh = (program: string, ...args: string[]) =>
    execFileSync(program, args, { env: { ...process.env, SSH_AUTH_SOCK: socket }, stdio: 'ignore' });
  const fleetWith = (peer: HostConfig, parts: Partial<FleetParts>) => {
    // The system's ssh finds the agent by the environment.
    vi.stubEnv('SSH_AUTH_SOCK', parts.agent);
    const fleet = fleetOf([peer], parts);
    onTestFinished(() => fleet.close());
    return fleet.peer(peer.address);
  };
  const says = async (identity: readonly string[], parts: Partial<FleetParts> = {}) => {
    const { shell, bySystemSsh } = fleetWith(peerBehind(host, { identity }), parts);
    return { ...(await shell.read(hello)), bySystemSsh: bySystemSsh?.() };
  };
  const saysSoon = async (peer: HostConfig, parts: Partial<FleetParts>) => {
    const { shell } = fleetWith(peer, parts);
    await expect.poll(() => shell.read(hello)).toMatchObject({ stdout: 'hello' });
  };
  const certify = (file: string) =>
    ssh('ssh-keygen', '-q', '-s', join(folder.path, 'ca'), '-I', 'test', '-n', host.user, `${file}.pub`);

  it.each([
    ['ed25519', '256'],
    ['ecdsa', '256'],
    ['ecdsa', '521'],
    ['rsa', '3072'],
  ])(
    'an %s key of %s bits works from a file and from an agent, with and without a certificate',
    async (type, bits) => {
      const file = join(folder.path, `${type}${bits}`);
      const bySsh = { stdout: 'hello', bySystemSsh: 'its key has a certificate' };
      const bySsh2 = { stdout: 'hello', bySystemSsh: undefined };
      ssh('ssh-keygen', '-q', '-t', type, '-b', bits, '-N', '', '-f', file);
      host.authorize([]);
      expect(await says([file])).toMatchObject({ kind: 'unsent', why: { kind: 'auth' } });
      certify(file);
      expect(await says([file])).toMatchObject(bySsh);
      ssh('ssh-add', '-q', file);
      expect(await says([], { agent: socket })).toMatchObject(bySsh);
      host.authorize([readFileSync(`${file}.pub`, 'utf8')]);
      // ssh gets in at once, although the plain key would do, too.
      expect(await says([file])).toMatchObject(bySsh);
      expect(await says([], { agent: socket })).toMatchObject(bySsh);
      vi.stubEnv('PATH', '/nowhere');
      expect(await says([], { agent: socket })).toMatchObject(bySsh2);
      vi.unstubAllEnvs();
      ssh('ssh-add', '-D');
      ssh('ssh-keygen', '-q', '-p', '-a', '1', '-N', 'open it', '-f', file);
      rmSync(`${file}-cert.pub`);
      await saysSoon(peerBehind(host, { identity: [file] }), person(['open it']));
    },
  );

  it('a certificate asks for the passphrase of its key', async () => {
    const { file } = makeKey(folder.path, 'locked', 'ed25519', 'open it');
    certify(file);
    const someone = person(['open it']);
    await saysSoon(peerBehind(host, { identity: [file] }), someone);
    expect(someone.asked).toEqual([`Enter passphrase for key '${file}'`]);
  });

  it('a certificate goes on to the password that the host wants after it', async () => {
    const strict = await startSshd([
      `TrustedUserCAKeys ${join(folder.path, 'ca.pub')}`,
      'PasswordAuthentication yes',
      'AuthenticationMethods publickey,password',
    ]);
    onTestFinished(strict.stop);
    const { file } = makeKey(folder.path, 'first-factor');
    certify(file);
    const someone = person([null]);
    await fleetWith(peerBehind(strict, { identity: [file] }), someone).shell.read(hello);
    await expect.poll(() => someone.asked).toEqual([expect.stringMatching(/password$/)]);
  });
});
