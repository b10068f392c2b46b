import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildInventory } from '../../../source/disk/inventory.ts';
import { createTrafficLoader, loadLastTraffic, saveLastTraffic } from '../../../source/disk/last-traffic.ts';
import { trafficTestOf } from '../../support/cluster/containers.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const cluster = (hosts: string, name = 'unnamed', jump = 'none') =>
  buildInventory(name, { jump, hosts: [...hosts].map((address) => ({ address })) });
const test = { ...trafficTestOf(['a', 'b', 'c']), wall: 1000 };

/** Returns a folder in which the test of the hosts a, b and c is saved, and the path of that file. */
const saved = () => {
  const { path, remove } = temporaryFolder();
  onTestFinished(remove);
  const folder = join(path, 'traffic');
  saveLastTraffic(cluster('abc'), test, folder);
  return { folder, file: join(folder, readdirSync(folder)[0] ?? '') };
};

it.each([
  ['the same hosts in another order', cluster('cba'), test],
  ['a cluster that got another host', cluster('abcd'), test],
  ['one host, before its peers are discovered', cluster('a'), test],
  ['other hosts under the same name', cluster('xyz'), null],
  ['a cluster to which one host has moved', cluster('axy'), null],
  ['the same addresses behind a jump host', cluster('abc', 'unnamed', 'bastion'), null],
  ['another name', cluster('abc', 'prod'), null],
])('the last test, for %s', (_, other, expected) => {
  expect(loadLastTraffic(other, saved().folder)).toEqual(expected);
});

it('keeps one private file for each cluster', () => {
  const { folder } = saved();
  saveLastTraffic(cluster('xyz'), { ...test, wall: 3000 }, folder);
  saveLastTraffic(cluster('abcd'), { ...test, wall: 2000 }, folder);
  expect(readdirSync(folder).map((name) => statSync(join(folder, name)).mode & 0o777)).toEqual([
    0o600, 0o600,
  ]);
  expect(['abc', 'xyz'].map((hosts) => loadLastTraffic(cluster(hosts), folder)?.wall)).toEqual([2000, 3000]);
});

it.each<[string, (text: string) => string]>([
  ['is cut off', (text) => text.slice(0, 99)],
  ['has an unknown result', (text) => text.replace('"result":"ok"', '"result":"fine"')],
  ['has a command as a host', (text) => text.replace('"id":"a"', '"id":"a; reboot"')],
  ['is from the future', (text) => text.replace('"wall":1000', '"wall":7000000000000000')],
])('ignores a file that %s', (_, damage) => {
  const { folder, file } = saved();
  writeFileSync(file, damage(readFileSync(file, 'utf8')));
  expect(loadLastTraffic(cluster('abc'), folder)).toBeNull();
});

it('goes on if the folder cannot be made', () => {
  const folder = join(saved().file, 'below-a-file');
  saveLastTraffic(cluster('abc'), test, folder);
  expect(loadLastTraffic(cluster('abc'), folder)).toBeNull();
});

it('reads a test again only after another was saved', () => {
  const { folder } = saved();
  const load = createTrafficLoader(folder);
  expect(load(cluster('abc'))).toBe(load(cluster('abc')));
  saveLastTraffic(cluster('abc'), { ...test, wall: 2000 }, folder);
  expect(load(cluster('abc'))?.wall).toBe(2000);
});
