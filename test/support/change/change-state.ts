import { expect } from 'vitest';
import { documentedUnit } from '../../../source/demo/machine/files.ts';
import { filesOf } from '../demo/demo-root.ts';
import { readStatus } from '../program/status.ts';
import { type AnySite, fileOn, folderOn } from './change-site.ts';

/** The environment file of the demo with this list in it, byte for byte. */
export const environmentOf = (addresses: readonly string[]): string =>
  `PEERS="${addresses.join(' ')}"\nCHECKPOINT_DISABLE=1\n`;

const rangeSize = 2 ** 20;

/** What the program's own `status --json` says, held against what a healthy cluster of these members is. */
const expectHealthy = async (site: AnySite, members: readonly string[]): Promise<void> => {
  const { code, stdout, stderr } = await site.status();
  expect(stderr).toBe('');
  const status = readStatus(stdout);
  expect(status.findings).toEqual([]);
  expect(code).toBe(0);
  expect(status.peers.map(({ address }) => address).sort()).toEqual([...members].sort());
  for (const peer of status.peers) {
    expect(peer).toMatchObject({
      reach: 'report',
      unit: { active: 'active', enabled: 'enabled' },
      container: 'running',
      links: { established: members.length - 1, expected: members.length - 1 },
      ipam: { phase: 'ready' },
      drift: [],
    });
  }
  expect(status.peers.reduce((sum, { ipam }) => sum + (ipam?.owned ?? 0), 0)).toBe(rangeSize);
};

const allHosts = ({ demo: { testbed } }: AnySite): string[] =>
  [...testbed.peers, ...testbed.spares].map(({ host }) => host.address);

/** Nothing of the lock is left on these hosts, and no half-written file. */
export const expectNoLock = (site: AnySite, hosts: readonly string[] = allHosts(site)): void => {
  for (const host of hosts) {
    expect(
      folderOn(site, host, 'var/lib/weave-console').filter((name) => /^lock\.(json|new)$/.test(name)),
    ).toEqual([]);
    expect(folderOn(site, host, 'etc/sysconfig').filter((name) => name.startsWith('.'))).toEqual([]);
  }
};

/** A healthy cluster of these members, with no lock left on any host that can be looked at. */
const expectCluster = async (
  site: AnySite,
  members: readonly string[],
  hosts: readonly string[] = allHosts(site),
): Promise<void> => {
  expectNoLock(site, hosts);
  await expectHealthy(site, members);
};

/** The one state in which adding `target` to `before` must end, whatever happened on the way. */
export const expectAdded = async (
  site: AnySite,
  before: readonly string[],
  target: string,
): Promise<void> => {
  const members = [...before, target];
  for (const host of members) expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf(members));
  // What was there before is kept beside it, once.
  for (const host of before) expect(folderOn(site, host, 'etc/sysconfig')).toHaveLength(2);
  expect(folderOn(site, target, 'etc/sysconfig')).toEqual(['weave']);
  expect(filesOf(site.demo, target).has('etc/systemd/system/multi-user.target.wants/weave.service')).toBe(
    true,
  );
  const { world } = site.demo.testbed;
  for (const weaver of world.weavers().filter(({ host }) => before.includes(host.address)))
    expect(weaver.direct).toContain(target);
  await expectCluster(site, members);
};

/** Nobody dials, sees or calls an owner who is no member. */
const expectForgotten = (site: AnySite, target: string): void => {
  const { world } = site.demo.testbed;
  for (const weaver of world.weavers()) {
    expect(weaver.direct.filter((one) => one.includes(target))).toEqual([]);
    expect([...weaver.targets.keys()].filter((one) => one.includes(target))).toEqual([]);
    expect([...weaver.known.keys()].map(({ host }) => host.address)).not.toContain(target);
    const owners = weaver.ring.tokens.map(({ owner }) => owner);
    const names = world.weavers().map(({ name }) => name);
    expect(owners.filter((owner) => !names.includes(owner))).toEqual([]);
  }
};

/**
 * The one state in which adding or replacing hosts must end: `members` are one cluster with the whole list, and the file of
 * each of `kept` was written once. `gone` is the address of a peer that nobody may know any more.
 */
export const expectMembers = async (
  site: AnySite,
  members: readonly string[],
  { kept, gone }: { readonly kept: readonly string[]; readonly gone?: string },
): Promise<void> => {
  for (const host of members) expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf(members));
  for (const host of kept) expect(folderOn(site, host, 'etc/sysconfig')).toHaveLength(2);
  if (gone !== undefined) expectForgotten(site, gone);
  await expectCluster(site, members, members);
};

/** The one state in which reclaiming the dead `target`, whose peer name is `name`, must end. */
export const expectDeadRemoved = async (
  site: AnySite,
  before: readonly string[],
  target: string,
  name: string,
): Promise<void> => {
  const members = before.filter((address) => address !== target);
  for (const host of members) {
    expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf(members));
    expect(folderOn(site, host, 'etc/sysconfig')).toHaveLength(2);
    const [mark, ...more] = (fileOn(site, host, 'var/lib/weave-console/reclaimed') ?? '').split('\n');
    const state = host === members[0] ? 'begun' : 'marked';
    expect(mark).toMatch(new RegExp(`^${name} ${target} \\S+ \\d+ \\S+ ${members[0]} ${state}$`));
    expect(more).toEqual(['']);
  }
  expectForgotten(site, target);
  await expectCluster(site, members, members);
};

/** The one state in which wiping a member must end: it is there again, with the ring of all, and nothing else was touched. */
export const expectReset = async (
  site: AnySite,
  members: readonly string[],
  target: string,
): Promise<void> => {
  const { world } = site.demo.testbed;
  const rings = world
    .weavers()
    .map(({ ring }) => ring.tokens.map(({ start, owner, version }) => `${start} ${owner} ${version}`).join());
  expect(rings).toHaveLength(members.length);
  expect(new Set(rings).size).toBe(1);
  for (const host of members) {
    expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf(members));
    expect(folderOn(site, host, 'etc/sysconfig')).toEqual(['weave']);
    expect(fileOn(site, host, 'var/lib/weave-console/reclaimed') ?? '').not.toContain(target);
  }
  await expectCluster(site, members);
};

/** The one state in which removing `target` from `before` must end. */
export const expectRemoved = async (
  site: AnySite,
  before: readonly string[],
  target: string,
): Promise<void> => {
  const members = before.filter((address) => address !== target);
  for (const host of members) {
    expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf(members));
    expect(folderOn(site, host, 'etc/sysconfig')).toHaveLength(2);
  }
  expect(folderOn(site, target, 'etc/sysconfig')).toEqual(['weave']);
  expect(fileOn(site, target, 'etc/sysconfig/weave')).toBe('CHECKPOINT_DISABLE=1\n');
  expect(folderOn(site, target, 'etc/systemd/system/multi-user.target.wants')).toEqual([]);
  const { peers, spares } = site.demo.testbed;
  const gone = [...peers, ...spares].find(({ host }) => host.address === target);
  expect(gone?.unit.active).toBe('inactive');
  expect(gone?.host).toMatchObject({ weaver: null, volume: null, bridge: null });
  expectForgotten(site, target);
  await expectCluster(site, members);
};

/** The one state in which a bootstrap of these hosts must end. */
export const expectCreated = async (site: AnySite, members: readonly string[]): Promise<void> => {
  for (const host of members) {
    expect(fileOn(site, host, 'etc/sysconfig/weave')?.replace(/"\w{48}"/, 'generated')).toBe(
      `PEERS="${members.join(' ')}"\nWEAVE_PASSWORD=generated\n`,
    );
    expect(fileOn(site, host, 'etc/systemd/system/weave.service')).toContain('launch --no-restart $PEERS');
  }
  for (const { direct } of site.demo.testbed.world.weavers()) expect(direct).toEqual(members);
  await expectCluster(site, members);
};

/** Addresses are allocated on all peers. None has containers, so some may own nothing. */
export const expectPrimed = async (site: AnySite, members: readonly string[]): Promise<void> => {
  const weavers = site.demo.testbed.world.weavers();
  expect(weavers.map(({ ring }) => ring.tokens.length > 0)).toEqual(members.map(() => true));
  expectNoLock(site);
};

/** The one state in which a restart must end: nothing differs from before but that weave was started anew. */
export const expectRestarted = async (site: AnySite, members: readonly string[]): Promise<void> => {
  for (const host of members) {
    expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf(members));
    expect(folderOn(site, host, 'etc/sysconfig')).toEqual(['weave']);
  }
  await expectCluster(site, members);
};

/** Where the unit lies on a host, below its sandbox. */
export const unitPlace = 'etc/systemd/system/weave.service';

/**
 * The one state in which an alignment must end. `kept`: the hosts whose file, and whose unit, was replaced and so is kept
 * beside it.
 */
export const expectSynced = async (
  site: AnySite,
  members: readonly string[],
  kept: { readonly files: readonly string[]; readonly units: readonly string[] },
): Promise<void> => {
  for (const host of members) {
    expect(fileOn(site, host, 'etc/sysconfig/weave')).toBe(environmentOf(members));
    expect(fileOn(site, host, unitPlace)).toBe(documentedUnit);
    expect(folderOn(site, host, 'etc/sysconfig')).toHaveLength(kept.files.includes(host) ? 2 : 1);
    expect(folderOn(site, host, 'etc/systemd/system')).toEqual([
      'multi-user.target.wants',
      'weave.service',
      ...(kept.units.includes(host) ? [expect.stringMatching(/^weave\.service\.weave-console-/)] : []),
    ]);
  }
  expectNoLock(site);
  await expectHealthy(site, members);
};
