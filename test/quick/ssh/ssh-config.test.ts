import { writeFileSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { configSchema } from '../../../source/disk/config-schema.ts';
import { buildInventory, readInventory, sshTargets } from '../../../source/disk/inventory.ts';
import { createSshConfig } from '../../../source/ssh/ssh-config.ts';
import { createSshQuery, createSshRunner, SlowSshConfig } from '../../../source/ssh/ssh-query.ts';
import { needs } from '../../support/runner/requirements.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(() => folder.remove());
const file = join(folder.path, 'ssh_config');

/** A cluster of one host, which only this ssh_config describes. */
const inventory = async (text: string, host: string, settings: object = {}) => {
  writeFileSync(file, text);
  const ssh = createSshConfig(createSshQuery(createSshRunner(['-F', file])));
  const cluster = { ...settings, hosts: [{ address: host }] };
  await ssh.learn(sshTargets(cluster));
  return buildInventory('test', cluster, {}, ssh);
};
const peer = async (...of: Parameters<typeof inventory>) => (await inventory(...of)).hosts[0];

describe('ssh_config', needs('ssh'), () => {
  const me = userInfo().username;

  it.each([
    [
      'an alias',
      'Host web\n HostName 10.1.1.1\n User anna\n Port 2222\n IdentityFile ~/.ssh/web\n',
      { host: '10.1.1.1', user: 'anna', port: 2222, identity: [`${homedir()}/.ssh/web`] },
    ],
    [
      'tokens in ProxyJump',
      'Host web\n User a@corp\n ProxyJump %r@gate-%n\n',
      { jump: [{ user: 'a@corp', host: 'gate-web' }] },
    ],
    [
      'a strict host key',
      'Host web\n StrictHostKeyChecking yes\n',
      { ssh: { name: 'web', refusesNewHostKeys: true } },
    ],
    [
      'jump hosts, the nearest with one of its own',
      'Host web\n ProxyJump a,x@b:33\nHost a\n HostName 10.0.0.1\n ProxyJump c\nHost c b\n User carl\n',
      {
        jump: [
          { host: 'c', user: 'carl', port: 22 },
          { host: '10.0.0.1', user: me, port: 22 },
          { host: 'b', user: 'x', port: 33 },
        ],
      },
    ],
    ['nothing', '', { host: 'web', user: me, port: 22, jump: [], identity: expect.any(Array) }],
  ])('says how to reach a host: %s', async (_, text, expected) => {
    expect(await peer(text, 'web')).toMatchObject(expected);
  });

  it.each([
    ['Debian', 'SendEnv LANG LC_*\nHashKnownHosts yes\nGSSAPIAuthentication yes'],
    [
      'a crypto policy',
      'Ciphers aes256-gcm@openssh.com,aes256-ctr\nKexAlgorithms -diffie-*\nMACs -umac*\nForwardX11Trusted yes',
    ],
    [
      'a laptop',
      'ForwardAgent yes\nServerAliveInterval 30\nControlMaster auto\nControlPath ~/.ssh/%C\nIdentitiesOnly yes',
    ],
  ])('of %s keeps the built-in SSH', async (_, text) => {
    expect((await peer(text, 'web'))?.ssh).toMatchObject({ fallbackReason: undefined });
  });

  it.each([
    'CertificateFile /c',
    'BindInterface lo',
    'PasswordAuthentication no',
    'Ciphers aes128-ctr',
    'IdentityAgent none',
    'RekeyLimit 1G',
  ])("with %s needs the system's ssh", async (line) => {
    expect((await peer(line, 'web'))?.ssh?.fallbackReason).toBe(
      `ssh_config sets ${line.split(' ')[0]?.toLowerCase()}`,
    );
  });

  it('that is slow for some hosts holds up no other', async () => {
    const gate = Promise.withResolvers<void>();
    const ssh = createSshConfig(async (args) => {
      if (args.at(-1) !== 'quick' && args.includes('--')) await gate.promise;
      if (args.at(-1) === 'never') throw new SlowSshConfig('no end');
      return 'user anna';
    });
    const hosts = ['slow', 'never', 'quick'].map((address) => ({ address }));
    const { inventory, late, whole } = await readInventory('test', { hosts }, {}, ssh, 0);
    expect(inventory.hosts.map(({ unresolved }) => unresolved?.waitsFor)).toEqual([
      'ssh_config',
      'ssh_config',
      undefined,
    ]);
    gate.resolve();
    expect(await Promise.all(late)).toMatchObject([
      { user: 'anna' },
      { unresolved: { text: 'no end', unasked: true } },
    ]);
    expect((await whole()).hosts.map(({ unresolved }) => unresolved?.text)).toEqual([
      undefined,
      'no end',
      undefined,
    ]);
  });

  it('that is too slow for all hosts is refused', async () => {
    writeFileSync(file, 'Match exec "sleep 2"');
    const ssh = createSshConfig(createSshQuery(createSshRunner(['-F', file], 100)));
    await expect(readInventory('test', { hosts: [{ address: 'web' }] }, {}, ssh, 60_000)).rejects.toThrow(
      '(Match exec?)',
    );
  });

  it.each(['jane@corp.example', 'CORP\\jane', '4711'])(
    'and our own config take the user %s',
    async (user) => {
      const settings = { user, jump: `${user}@gate` };
      configSchema.parse({ schema: 1, clusters: { test: { ...settings, hosts: [{ address: 'web' }] } } });
      expect(await peer('', 'web', settings)).toMatchObject({ user, jump: [{ user, host: 'gate' }] });
    },
  );

  it('gives way to our own config', async () => {
    const text =
      'Host web\n User anna\n Port 2222\n ProxyJump a\n IdentityFile /a\nMatch user ops\n HostName 10.1.1.2\n';
    const given = { user: 'ops', port: 24, jump: 'b', identity: ['/b'] };
    expect(await peer(text, 'web', given)).toMatchObject({
      ...given,
      host: '10.1.1.2',
      jump: [{ host: 'b', user: 'ops' }],
    });
    expect((await peer(text, 'web', { ...given, knownHosts: ['/k'] }))?.host).toBe('web');
  });

  it.each([
    ['a wrong word', 'Host web\n Prot 22\n', /line 2: Bad configuration option: prot/],
    [
      'a jump host that leads to itself',
      'Host web\n ProxyJump a\nHost a\n ProxyJump web\n',
      /again and again/,
    ],
  ])('with %s is refused', async (_, text, why) => {
    await expect(peer(text, 'web')).rejects.toThrow(why);
  });

  it('is not needed without ssh', async () => {
    const ssh = createSshConfig(async () => null);
    await ssh.learn([{ host: 'web' }]);
    expect(buildInventory('test', { hosts: [{ address: 'web' }] }, {}, ssh).hosts[0]).toMatchObject({
      host: 'web',
      port: 22,
      jump: [],
    });
  });
});
