import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { configPath, loadConfig, parseConfig } from '../../../source/disk/config.ts';
import { buildInventory } from '../../../source/disk/inventory.ts';
import { addCluster, replaceConfig } from '../../../source/disk/save-config.ts';

const folder = mkdtempSync(join(tmpdir(), 'weave-console-config-'));
afterAll(() => rmSync(folder, { recursive: true }));

const file = (name: string, text: string): string => {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
};

const hosts = (...addresses: string[]) => addresses.map((address) => ({ address }));
const config = (cluster: object): string => JSON.stringify({ schema: 1, clusters: { prod: cluster } });

describe('the config file', () => {
  it.each(['RED', ' red ', 'Red'])('takes the colour "%s"', (color) => {
    const loaded = loadConfig(file('color.json', config({ color, hosts: hosts('10.0.0.11') })));
    expect(loaded?.config.clusters.prod?.color).toBe('red');
  });

  it('has defaults for all settings', () => {
    const loaded = loadConfig(file('good.json', config({ hosts: hosts('10.0.0.11') })));
    const cluster = loaded?.config.clusters.prod;
    expect(cluster && buildInventory('prod', cluster)).toEqual({
      cluster: 'prod',
      color: null,
      readOnly: false,
      interval: 2000,
      quiet: 500,
      hosts: [
        {
          address: '10.0.0.11',
          host: '10.0.0.11',
          port: 22,
          user: userInfo().username,
          jump: [],
          identity: [
            'id_ed25519',
            'id_ecdsa',
            'id_rsa',
            'id_ed25519_sk',
            'id_ecdsa_sk',
            'id_mldsa44_ed25519',
          ].map((name) => join(homedir(), '.ssh', name)),
          knownHosts: [
            join(homedir(), '.ssh/known_hosts'),
            join(homedir(), '.ssh/known_hosts2'),
            '/etc/ssh/ssh_known_hosts',
          ],
          sudo: 'passwordless',
          weave: '/usr/local/bin/weave',
          unit: 'weave.service',
          detect: ['unit', 'weave', 'environmentFile'],
          siteUnit: null,
          environmentFile: '/etc/sysconfig/weave',
          stateDir: '/var/lib/weave-console',
          runtimeDir: '/run/weave-console',
          machineIdFile: '/etc/machine-id',
          bootIdFile: '/proc/sys/kernel/random/boot_id',
          statusAddress: { host: '127.0.0.1', port: 6782 },
          controlAddress: { host: '127.0.0.1', port: 6784 },
        },
      ],
    });
  });

  it('prefers the command line, then the peer, then the cluster', () => {
    const { clusters } = parseConfig(
      config({
        user: 'ops',
        port: 2200,
        hosts: [{ address: 'a', user: 'root', statusAddress: '[::1]:16782' }, { address: 'b' }],
      }),
      'x',
    );
    const cluster = clusters.prod as NonNullable<(typeof clusters)['prod']>;
    expect(buildInventory('prod', cluster).hosts).toMatchObject([
      { user: 'root', port: 2200, statusAddress: { host: '::1', port: 16782 } },
      { user: 'ops', port: 2200 },
    ]);
    expect(buildInventory('prod', cluster, { user: 'me', port: 1, interval: 500 })).toMatchObject({
      interval: 500,
      hosts: [
        { user: 'me', port: 1 },
        { user: 'me', port: 1 },
      ],
    });
  });

  describe('unitFile', () => {
    const unit = '[Service]\nEnvironmentFile=/etc/sysconfig/weave\nExecStart=/opt/weave.sh\n';

    it('can be set for the cluster or for a single peer', () => {
      const [ours, other] = [file('our.service', unit), file('other.service', `# other\n${unit}`)];
      const loaded = loadConfig(
        file(
          'units.json',
          config({ unitFile: ours, hosts: [{ address: 'a' }, { address: 'b', unitFile: other }] }),
        ),
      );
      const cluster = loaded?.config.clusters.prod;
      expect(cluster && buildInventory('prod', cluster).hosts.map(({ siteUnit }) => siteUnit)).toEqual([
        { path: ours, text: unit },
        { path: other, text: `# other\n${unit}` },
      ]);
    });

    it.each([
      ['is not there', null, /cannot be read: no such file/],
      ['is a folder', folder, /config-.* it is a folder, not a file/],
      ['is no unit', 'hello\n', /has no ExecStart= line: is it a unit\?/],
      ['has ExecStart= only in a comment', '# ExecStart=/bin/true\n', /has no ExecStart= line/],
      ['holds NUL bytes', `${unit}\0`, /is not text in UTF-8/],
      ['is too large', `${unit}${'#'.repeat(65_536)}`, /the limit is 64 KiB/],
      ['holds a password', `${unit}Environment=WEAVE_PASSWORD=x\n`, /holds a password: that belongs into/],
      [
        'has a password in an option',
        `${unit}ExecStartPre=/bin/login --passwd x\n`,
        /holds a password: that belongs into/,
      ],
      [
        'has credentials in a URL',
        `${unit}Environment=P=http://a:b@c\n`,
        /holds a password: that belongs into/,
      ],
    ])('is rejected with file and field if it %s', (name, text, message) => {
      let unitFile = folder;
      if (text === null) unitFile = join(folder, 'none.service');
      else if (text !== folder) unitFile = file(`${name}.service`, text);
      const path = file('bad-unit.json', config({ hosts: [{ address: 'a' }, { address: 'b', unitFile }] }));
      expect(() => loadConfig(path)).toThrow(UsageProblem);
      expect(() => loadConfig(path)).toThrow(`${path}: a unit can't be used:`);
      expect(() => loadConfig(path)).toThrow(/^ {2}clusters\.prod\.hosts\[1\]\.unitFile: /m);
      expect(() => loadConfig(path)).toThrow(message);
    });

    it('must be an absolute path', () => {
      const path = file('relative.json', config({ unitFile: 'our.service', hosts: hosts('a') }));
      expect(() => loadConfig(path)).toThrow(
        'clusters.prod.unitFile: must be an absolute path on this machine',
      );
    });
  });

  it('reports a missing file with its path and creates nothing', () => {
    const before = readdirSync(folder);
    expect(() => loadConfig(join(folder, 'none', 'missing.json'))).toThrow(
      /none\/missing\.json: there is no such config file/,
    );
    expect(readdirSync(folder)).toEqual(before);
  });

  it.each([
    ['linux', {}, join(homedir(), '.config/weave-console/config.json')],
    ['linux', { XDG_CONFIG_HOME: '/x' }, '/x/weave-console/config.json'],
    ['darwin', {}, join(homedir(), 'Library/Preferences/weave-console/config.json')],
  ])('is at the same path as with conf: %s %j', (platform, env, path) => {
    expect(configPath(env, platform)).toBe(path);
  });
});

describe('jump hosts', () => {
  const jumpsOf = (cluster: object, over = {}) => {
    const { clusters } = parseConfig(config(cluster), 'x');
    return clusters.prod && buildInventory('prod', clusters.prod, over).hosts.map(({ jump }) => jump);
  };
  const ops = { user: 'ops', hosts: hosts('10.0.0.1') };
  const bastion = { user: 'ops', host: 'bastion', port: 22 };

  it.each([
    ['bastion', [bastion]],
    ['anna@bastion:2222', [{ user: 'anna', host: 'bastion', port: 2222 }]],
    ['bastion,[fd00::1]:2022', [bastion, { user: 'ops', host: 'fd00::1', port: 2022 }]],
    ['none', []],
  ])('%s', (jump, hosts) => {
    expect(jumpsOf({ ...ops, jump })).toEqual([hosts]);
    expect(jumpsOf(ops, { jump })).toEqual([hosts]);
  });

  it('can be set for a single peer', () => {
    const own = [{ address: 'a' }, { address: 'b', jump: 'none' }];
    expect(jumpsOf({ user: 'ops', jump: 'bastion', hosts: own })).toEqual([[bastion], []]);
  });

  it.each(['', 'a,', '-oProxyCommand=x', 'a b', 'fd00::1', 'a:70000', 'a:', '@a', 'a;b'])(
    'reject %j',
    (jump) => {
      expect(() => jumpsOf({ ...ops, jump })).toThrow(/clusters\.prod\.jump: must be \[USER@\]HOST\[:PORT\]/);
    },
  );
});

describe('addCluster', () => {
  const three = { hosts: hosts('10.0.0.1', '10.0.0.2', '10.0.0.3') };

  it('creates folder and file, readable only by the owner', () => {
    const path = join(folder, 'not', 'there', 'yet.json');
    expect(addCluster('prod', three, path)).toEqual({ path, name: 'prod' });
    expect(loadConfig(path)?.config).toEqual({ schema: 1, clusters: { prod: three } });
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  it.each(['stage', 'constructor'])('keeps the other clusters: %s', (name) => {
    const path = file('two.json', config({ hosts: hosts('10.9.9.9'), user: 'ops' }));
    addCluster(name, three, path);
    expect(loadConfig(path)?.config.clusters).toEqual({
      prod: { hosts: hosts('10.9.9.9'), user: 'ops' },
      [name]: three,
    });
  });

  it.each([
    ['an unknown setting', { ...three, usr: 'ops' }],
    ['a missing unit file', { ...three, unitFile: join(folder, 'missing.service') }],
  ])('keeps another cluster with %s as it was written', (_, prod) => {
    const path = file('mistake.json', JSON.stringify({ schema: 1, clusters: { prod } }));
    addCluster('stage', three, path);
    expect(JSON.parse(readFileSync(path, 'utf8')).clusters).toEqual({ prod, stage: three });
  });

  it.each([
    ['prod', three, /there is a cluster "prod" already\. Nothing was changed/],
    [
      'stage',
      { hosts: hosts('10.0.0.1', 'a;b') },
      /clusters\.stage\.hosts\[1\]\.address: must be a host name/,
    ],
    ['stage', { hosts: hosts('a', 'a') }, /a is listed twice/],
  ])('throws and writes nothing for %s %j', (name, cluster, why) => {
    const text = config({ hosts: hosts('10.9.9.9') });
    const path = file('refused.json', text);
    expect(() => addCluster(name, cluster, path)).toThrow(why);
    expect(readFileSync(path, 'utf8')).toBe(text);
  });
});

describe('replaceConfig', () => {
  it('follows a symlink and leaves no temporary file', () => {
    const real = file('real.json', '{}');
    const link = join(folder, 'link.json');
    symlinkSync(real, link);
    chmodSync(real, 0o640);
    const text = config({ hosts: hosts('a') });
    expect(replaceConfig(link, text, 'old')).toBe(false);
    expect(replaceConfig(link, text, '{}')).toBe(true);
    expect([readFileSync(real, 'utf8'), statSync(real).mode & 0o777]).toEqual([text, 0o640]);
    expect(readdirSync(folder).filter((name) => name.includes('.draft-'))).toEqual([]);
  });
});
