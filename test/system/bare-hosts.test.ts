import { expect, it } from 'vitest';
import { describeChange } from '../../source/change/describe/describe.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import { releaseImages } from '../../source/demo/releases.ts';
import { standInScript } from '../../source/demo/sandbox/scripts.ts';
import type { Site } from '../support/change/change-site.ts';
import { addresses, begin, changeTest, run } from '../support/change/change-test.ts';
import { killConsoles, pointsOf } from '../support/change/kill-consoles.ts';
import { memoryTest } from '../support/change/memory-test.ts';
import { fullOnly } from '../support/runner/depth.ts';

const { openSite, openConsole } = changeTest();
const inMemory = memoryTest();
const [, h2 = '', h3 = ''] = addresses(3);
const add = { kind: 'add-peer', target: h3, reason: '' } as const;

type Hosts = { readonly demo: Pick<Site['demo'], 'testbed'> };

const makeBare = ({ demo }: Hosts, name: string, { reachesRegistry = false } = {}) => {
  const machine = demo.testbed.machine(name);
  machine.makeBare();
  machine.reachesRegistry = reachesRegistry;
};

const expectInstalled = ({ demo }: Hosts, name: string) => {
  const { files, images, host } = demo.testbed.machine(name);
  expect(files.read('bin/weave')).toBe(standInScript('weave', '2.8.1'));
  expect(images).toEqual(new Set(releaseImages('2.8.1')));
  expect(host.weaver).toMatchObject({ running: true, version: '2.8.1' });
};

it('adds a host without weave or a registry, although the console is killed in each transfer', async () => {
  const site = await openSite({ peers: 2 });
  makeBare(site, 'h3');
  const steps = [`script:${h3}`, `copy:${h3}`];
  const { killed, end } = await killConsoles(site, add, pointsOf(steps, ['running']), {});
  expect([killed, end.how]).toEqual([steps.map((step) => `${step} running`), 'finished']);
  expectInstalled(site, 'h3');
});

it('replaces a peer with a host that has only Docker', fullOnly, async () => {
  const site = await openSite({ peers: 2 });
  makeBare(site, 'h3');
  const replace = { kind: 'replace-peer', target: h2, newHosts: [h3], reason: '' } as const;
  expect(await run(openConsole(), replace, { expects: ['*'] })).toMatchObject({ how: 'finished' });
  expectInstalled(site, 'h3');
});

it('creates a cluster from a download, if only one host reaches a registry', fullOnly, async () => {
  const site = await openSite({ scenario: 'fresh-hosts', peers: 2 });
  makeBare(site, 'h1');
  makeBare(site, 'h2', { reachesRegistry: true });
  const create = { kind: 'bootstrap', target: null, reason: '', args: { download: '2.8.1' } } as const;
  expect(await run(openConsole(), create)).toMatchObject({ how: 'finished' });
  for (const name of ['h1', 'h2']) expectInstalled(site, name);
});

it.each([
  ['a bare host', []],
  ['a host that was pruned, too', releaseImages('2.8.1').slice(0, 2)],
])('adds %s without a registry, although no peer has the image of weavedb', async (_, present) => {
  const site = await openSite({ peers: 2 });
  for (const machine of site.demo.testbed.peers) {
    machine.wasBare = true;
    machine.images.delete('weaveworks/weavedb:latest');
  }
  makeBare(site, 'h3');
  for (const name of present) site.demo.testbed.machine('h3').images.add(name);
  expect(await run(openConsole(), add, { expects: ['*'] })).toMatchObject({ how: 'finished' });
  expectInstalled(site, 'h3');
});

it('says why no host can pull, and pulls again at r', async () => {
  const site = await inMemory.openSite({ scenario: 'fresh-hosts', peers: 2 });
  for (const name of ['h1', 'h2']) makeBare(site, name);
  const create = { kind: 'bootstrap', target: null, reason: '', args: { download: '2.8.1' } } as const;
  const change = await begin(inMemory.openConsole(), create);
  const human = { expects: ['*'], givesUpAt: 'image-source' };
  for (const isRegistryBack of [false, true]) {
    await expect(inMemory.drive(change, human)).rejects.toThrow('No host has');
    const { run, steps, now } = change.snapshot();
    expect(JSON.stringify(describeChange(run, steps, now))).toMatch(
      /h1 could not pull: Error response from daemon: .*connection refused.*pull again/,
    );
    for (const machine of site.demo.testbed.peers) machine.reachesRegistry = isRegistryBack;
    change.send({ kind: 'retry' });
  }
  expect(await inMemory.drive(change, human)).toMatchObject({ how: 'finished' });
  for (const name of ['h1', 'h2']) expectInstalled(site, name);
});

it.each([
  {
    what: 'an MTU only in the files',
    line: 'WEAVE_MTU=1300',
    mtu: 1376,
    says: 'set the MTU 1300, but the peers run with 1376',
  },
  {
    what: 'an MTU only on the bridges',
    line: '',
    mtu: 8916,
    says: 'set no MTU, but the peers run with 8916',
  },
  {
    what: 'another setting',
    line: 'WEAVE_DEBUG=1',
    mtu: 1376,
    says: 'WEAVE_DEBUG (unset now, set in the files)',
  },
])('tells that a new host would differ from the peers: $what', async ({ line, mtu, says }) => {
  const site = await inMemory.openSite({ peers: 2 });
  for (const { files, host } of site.demo.testbed.peers) {
    files.write(hostPaths.environmentFile, `${files.read(hostPaths.environmentFile)}${line}\n`);
    host.path = { ...host.path, mtu };
  }
  await expect(run(inMemory.openConsole(), add, { givesUpAt: 'copy-runs-alike' })).rejects.toThrow(says);
});
