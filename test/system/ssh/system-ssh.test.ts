import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../source/disk/clock.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import type { FleetParts } from '../../../source/ssh/fleet.ts';
import { createPasswords } from '../../../source/ssh/login/passwords.ts';
import { logInBySystemSsh } from '../../../source/ssh/openssh/system-ssh.ts';
import { needs } from '../../support/runner/requirements.ts';
import { fleetOf, hello, peerBehind } from '../../support/session/fleet.ts';
import { makeKey } from '../../support/ssh/keys.ts';
import { person } from '../../support/ssh/person.ts';
import { onlyForSsh, type RealSshd, startSshd } from '../../support/ssh/sshd.ts';

const cleanup: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of cleanup.splice(0).reverse()) await end();
});
const sshd = async (config: readonly string[] = onlyForSsh): Promise<RealSshd> => {
  const made = await startSshd(config);
  cleanup.push(made.stop);
  return made;
};
const connect = (peer: HostConfig, parts: Partial<FleetParts> = {}) => {
  const fleet = fleetOf([peer], parts);
  cleanup.push(() => fleet.close());
  const { shell, bySystemSsh } = fleet.peer(peer.address);
  const says = () =>
    vi.waitFor(async () => expect(await shell.read(hello)).toMatchObject({ stdout: 'hello' }), 20_000);
  return { fleet, shell, says, why: () => bySystemSsh?.() };
};

describe("the system's ssh", needs('sshd'), () => {
  it('connects if ssh2 lacks the algorithms, and leaves with the console, even if that was killed', async () => {
    const host = await sshd();
    const peer = peerBehind(host);
    const nobodyLeft = () => vi.waitFor(() => expect(host.connections()).toBe(0), 20_000);
    const { shell, why, fleet } = connect(peer);
    expect(await shell.read(hello)).toMatchObject({ stdout: 'hello' });
    expect(why()).toBe('it wants algorithms that the console lacks');
    await fleet.close();
    await nobodyLeft();
    const parts = { clock: systemClock, passwords: createPasswords() };
    const login = await logInBySystemSsh(peer, 'x', parts, new AbortController().signal);
    if (login.kind !== 'open') throw new Error(login.why.text);
    // As if the console was killed.
    login.client.hangUp();
    await nobodyLeft();
  });

  it('connects if a certificate vouches for the host', async () => {
    const { folder, hostKey } = await sshd();
    const ca = makeKey(folder, 'ca');
    const sign = ['-q', '-s', ca.file, '-I', 'host', '-h', '-n', '127.0.0.1', `${hostKey.file}.pub`];
    execFileSync('ssh-keygen', sign);
    const host = await sshd([`HostKey ${hostKey.file}`, `HostCertificate ${hostKey.file}-cert.pub`]);
    const file = join(folder, 'authorities');
    writeFileSync(file, `@cert-authority [127.0.0.1]:${host.port} ${ca.publicKey}\n`);
    const { shell, why } = connect(peerBehind(host, { knownHosts: [file] }));
    expect(await shell.read(hello)).toMatchObject({ stdout: 'hello' });
    expect(why()).toBe('its host key is a certificate');
  });

  it.each([
    ['is unknown', () => ''],
    ['has changed', (host: RealSshd) => `[127.0.0.1]:${host.port} ${host.clientKey.publicKey}\n`],
  ])('refuses a host whose key %s', async (_, known) => {
    const host = await sshd();
    const file = join(host.folder, 'other');
    writeFileSync(file, known(host));
    const { shell } = connect(peerBehind(host, { knownHosts: [file] }));
    expect(await shell.read(hello)).toMatchObject({ kind: 'unsent', why: { kind: 'host-key' } });
    expect(readFileSync(file, 'utf8')).toBe(known(host));
  });

  it('says why it could not log in', async () => {
    const host = await sshd();
    host.authorize([]);
    expect(await connect(peerBehind(host)).shell.read(hello)).toMatchObject({
      kind: 'unsent',
      why: { kind: 'auth', answered: true, text: expect.stringMatching(/Permission denied.*ssh -p/) },
    });
  });

  it.each([
    ['to a jump host', onlyForSsh, []],
    ['through a jump host', [], onlyForSsh],
  ])('connects %s', async (_, first, second) => {
    const [jump, target] = [await sshd(first), await sshd(second)];
    const { shell } = connect(
      peerBehind(target, {
        jump: [{ host: '127.0.0.1', port: jump.port, user: jump.user }],
        identity: [jump.clientKey.file, target.clientKey.file],
        knownHosts: [jump.knownHosts, target.knownHosts],
      }),
    );
    expect(await shell.read(hello)).toMatchObject({ stdout: 'hello' });
  });

  it('is not needed if a person accepts the key of a host without a certificate', async () => {
    const host = await sshd([]);
    const file = join(host.folder, 'authorities');
    writeFileSync(file, `@cert-authority * ${host.clientKey.publicKey}\n`);
    const someone = person(['']);
    const { says, why } = connect(peerBehind(host, { knownHosts: [file] }), someone);
    await says();
    expect(why()).toBeUndefined();
    expect(someone.asked).toEqual([`key of [127.0.0.1]:${host.port}`]);
  });

  it('asks its questions in the console', async () => {
    const host = await sshd();
    const key = makeKey(host.folder, 'locked', 'ed25519', 'open it');
    host.authorize([key.publicKey]);
    const file = join(host.folder, 'new');
    const someone = person(['', 'wrong', 'open it', 'open it']);
    const { says } = connect(peerBehind(host, { identity: [key.file], knownHosts: [file] }), someone);
    await says();
    const question = `Enter passphrase for key '${key.file}'`;
    const asked = [`key of [127.0.0.1]:${host.port}`, question, `That was not accepted. ${question}`];
    expect(someone.asked).toEqual(asked);
    expect(readFileSync(file, 'utf8')).toContain(host.hostKey.publicKey.split(' ')[1]);
    // A host could word a question of its own like this, so a person must see it each time.
    host.hangUp();
    await says();
    expect(someone.asked).toEqual([...asked, question]);
  });
});
