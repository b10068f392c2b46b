import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  chooseCluster,
  clusterForChange,
  loadCluster,
  optionsForChange,
  refuseReadOnly,
} from '../../../source/cli/cluster/choose-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'weave-console-choice-'));
afterAll(() => rmSync(folder, { recursive: true }));

const write = (name: string, clusters: object): string => {
  const path = join(folder, name);
  writeFileSync(path, JSON.stringify({ schema: 1, clusters }));
  return path;
};
const addresses = (hosts: readonly { readonly address: string }[]) => hosts.map(({ address }) => address);
const color = true;

it('takes the only cluster or the one that is named, or asks', async () => {
  const one = write('one.json', { prod: { hosts: [{ address: 'a' }] } });
  const two = write('two.json', { prod: { hosts: [{ address: 'a' }] }, test: { hosts: [{ address: 'b' }] } });
  expect((await loadCluster({ config: one, color })).inventory.cluster).toBe('prod');
  expect((await loadCluster({ config: two, cluster: 'test', color })).inventory.cluster).toBe('test');
  expect(await chooseCluster({ config: two, color })).toMatchObject({
    kind: 'several',
    config: { entries: [{ name: 'prod' }, { name: 'test' }] },
  });
  await expect(loadCluster({ config: two, color })).rejects.toThrow('Add --cluster NAME: prod, test');
  await expect(loadCluster({ config: two, cluster: 'constructor', color })).rejects.toThrow(
    'there is no cluster "constructor". It has: prod, test',
  );
});

it('writes a new peer into the file once, with the settings of the first one', async () => {
  const first = { address: 'a', host: 'x', port: 2222 };
  const path = write('add.json', { prod: { user: 'ops', hosts: [first] } });
  const { addHost } = await loadCluster({ config: path, color });
  for (const address of ['b', 'b', 'a']) addHost(address);
  expect(JSON.parse(readFileSync(path, 'utf8')).clusters.prod).toEqual({
    user: 'ops',
    hosts: [first, { address: 'b', port: 2222 }],
  });
  write('add.json', { other: { hosts: [{ address: 'a' }] } });
  expect(() => addHost('c')).toThrow(/add\.json: there is no cluster "prod" any more/);
});

it('takes host names and IP addresses in --peers, and nothing else', async () => {
  const peers = ['10.0.0.1', '::1', 'fd00::b', 'h1.example'];
  expect(addresses((await loadCluster({ peers, color })).inventory.hosts)).toEqual(peers);
  for (const wrong of [
    '-x',
    '127.77.0.11:44145',
    '-o@10.0.0.11',
    '@10.0.0.11',
    '[::1]',
    '10.0.0.256',
    '10.0.0',
    '$(x)',
  ])
    await expect(loadCluster({ peers: ['10.0.0.1', wrong], color })).rejects.toThrow(
      `--peers: "${wrong}" is not a host name or an IP address. Name a host as [USER@]HOST, and its SSH port with --port.`,
    );
});

it.each([
  ['the option', { readOnly: true }, 'leave out --read-only'],
  ['the config', { readOnly: undefined }, 'remove "readOnly" from this cluster in the config'],
])('says how to allow changes that %s forbids', async (_, options, advice) => {
  const config = write('read-only.json', {
    prod: { readOnly: !options.readOnly, hosts: [{ address: 'a' }] },
  });
  const cluster = await loadCluster({ config, color, ...options });
  expect(() => refuseReadOnly(cluster, options)).toThrow(`Nothing was changed. To allow changes, ${advice}.`);
});

it('says that a cluster was saved as read-only', async () => {
  const config = write('look.json', {});
  const { save } = await loadCluster({ peers: ['b', 'c'], config, readOnly: true, color });
  expect(save?.()).toBe(
    `Saved as unnamed, read-only: weave-console --config ${config} --cluster unnamed opens it.`,
  );
});

it('saves the cluster of --peers under a free name', async () => {
  const config = write('save.json', { unnamed: { hosts: [{ address: 'a' }] } });
  const { save, addHost } = await loadCluster({
    peers: ['b', 'c'],
    config,
    user: 'ops',
    interval: 500,
    color,
  });
  expect(save?.()).toBe(`Saved as unnamed-2: weave-console --config ${config} --cluster unnamed-2 opens it.`);
  addHost('d');
  expect(JSON.parse(readFileSync(config, 'utf8')).clusters['unnamed-2']).toEqual({
    user: 'ops',
    intervalMs: 500,
    hosts: [{ address: 'b' }, { address: 'c' }, { address: 'd' }],
  });
});

it('takes any host for add, and only the named ones for create', async () => {
  const cluster = await loadCluster({ peers: ['10.0.0.1', '10.0.0.2'], user: 'me', port: 2200, color });
  const added = await clusterForChange('add-peer', ['10.0.0.9'], cluster);
  expect(added.inventory.hosts[2]).toMatchObject({ address: '10.0.0.9', user: 'me', port: 2200 });
  await expect(clusterForChange('add-peer', ['$(x)'], cluster)).rejects.toThrow('is not an address');
  const { inventory } = await clusterForChange('bootstrap', ['10.0.0.9', '10.0.0.1'], cluster);
  expect(addresses(inventory.hosts)).toEqual(['10.0.0.1', '10.0.0.9']);
  expect((await clusterForChange('bootstrap', [], cluster)).inventory).toEqual({
    ...cluster.inventory,
    findLogin: undefined,
  });
});

it('takes USER@HOST in --peers and for a new host, before --user', async () => {
  const cluster = await loadCluster({ peers: ['10.0.0.1', 'ops@10.0.0.2'], user: 'me', color });
  const { inventory } = await clusterForChange('add-peer', ['jane@corp@10.0.0.9'], cluster);
  expect(inventory.hosts.map(({ user, address }) => [user, address])).toEqual([
    ['me', '10.0.0.1'],
    ['ops', '10.0.0.2'],
    ['jane@corp', '10.0.0.9'],
  ]);
});

it('saves both addresses and the user of a new peer, but not the jump through another peer', async () => {
  const hosts = [
    { address: '10.0.1.1', jump: 'ops@web2:22' },
    { address: '10.0.1.2', host: 'web2' },
  ];
  const config = write('both.json', { prod: { hosts } });
  const cluster = await clusterForChange(
    'add-peer',
    ['admin@10.0.0.9'],
    await loadCluster({ config, color }),
  );
  cluster.addHost('10.0.0.9', { clusterAddress: '10.0.1.9' });
  expect(JSON.parse(readFileSync(config, 'utf8')).clusters.prod.hosts).toEqual([
    ...hosts,
    { address: '10.0.1.9', host: '10.0.0.9', user: 'admin' },
  ]);
});

it('creates a cluster of the named hosts where no cluster is configured', () => {
  const config = write('empty.json', {});
  expect(optionsForChange('bootstrap', ['a', 'b'], { config, color })).toEqual({
    config,
    color,
    peers: ['a', 'b'],
  });
  expect(optionsForChange('add-peer', ['a'], { config, color })).toEqual({ config, color });
});
