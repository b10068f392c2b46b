import { expect, it } from 'vitest';
import { buildProcedure } from '../../../../source/change/build-procedure.ts';
import { plannedState } from '../../../../source/change/engine/open-run.ts';
import { procedures } from '../../../../source/change/procedures/index.ts';
import {
  formerRelease,
  nextRelease,
  storeUpgradeTarget,
  upgradeParams,
} from '../../../../source/change/procedures/params/upgrade.ts';
import type { UpgradeTarget } from '../../../../source/change/steps/upgrade-supply.ts';
import { imageOwner, releaseImages } from '../../../../source/demo/releases.ts';
import { describeReleaseDefaults, upgradeProgress } from '../../../../source/host/release.ts';
import type { UpgradeFacts } from '../../../../source/host/upgrade-facts.ts';
import { known, type StartFacts, startFacts } from '../../../support/cluster/host-facts.ts';
import { host, peer, stepOf } from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import { changeOf, five, issues, maintenanceOf, worldAt } from '../../../support/plans/steps.ts';

const release = (version: string) => ({
  version,
  digest: version.replaceAll('.', '').padEnd(64, '0'),
  owner: imageOwner(version),
});
const [older, old, next] = [release('2.7.0'), release('2.8.1'), release('2.9.0')];
const goal: UpgradeTarget = { release: next, source: 'file', from: './weave', down: [] };
const upgrade = (given: Partial<UpgradeTarget> = {}, members = five) =>
  buildProcedure(procedures.upgrade, members.map(peer), null, 'r1', {
    params: storeUpgradeTarget({ ...goal, ...given }),
    knownHosts: [],
  });

const supplied: UpgradeFacts = {
  scripts: { installed: old, new: next },
  architecture: 'amd64',
  images: new Map(releaseImages('2.9.0').map((name) => [name, 'amd64'])),
  owner: null,
  otherScript: null,
};
const cluster = worldAt('01-launched-idle');
type Differences = Partial<UpgradeFacts> & { readonly start?: Partial<StartFacts> };
const withH3 = ({ start, ...own }: Differences = {}, others = supplied) =>
  cluster({
    hosts: {
      ...Object.fromEntries(five.map((name) => [name, { upgrade: known(others) }])),
      h3: { upgrade: known({ ...others, ...own }), ...startFacts(start) },
    },
  });
const disk = { folder: '/var/lib/docker', freeKib: 100_000 };
const firstStop = `stop:${host('h1')}`;

it.each<[string, string, Differences]>([
  ['preflight', '', { start: { docker: { version: '28.5.2', oldestApi: '1.24' } } }],
  ['preflight', 'block docker-fits', { start: { docker: { version: '29.0.0', oldestApi: '1.44' } } }],
  ['preflight', 'block docker-fits', { start: { docker: 'podman' } }],
  ['preflight', 'block unit-follows', { start: { unitVariables: { WEAVE_VERSION: '2.8.1' } } }],
  ['preflight', 'block unit-follows', { owner: 'weaveworks' }],
  ['preflight', 'block unit-follows', { otherScript: '/opt/weave' }],
  ['preflight', 'warn iptables', { start: { iptables: { backend: 'legacy' } } }],
  [
    'preflight',
    'warn iptables',
    { start: { iptables: { backend: 'legacy' }, unitVariables: { IPTABLES_BACKEND: 'legacy' } } },
  ],
  ['preflight', 'warn iptables', { start: { iptables: null } }],
  ['preflight', '', { start: { iptables: { backend: 'nft' } } }],
  ['preflight', 'warn architectures', { architecture: 'arm64' }],
  ['preflight', 'block image-room', { images: new Map(), start: { disk } }],
  ['preflight', '', { start: { disk } }],
  [`copy:${host('h3')}`, '', { images: new Map() }],
  [`copy:${host('h3')}`, 'block image-source !, unknown command !', { architecture: 'arm64' }],
  [firstStop, '', {}],
  [firstStop, 'block next-images !', { images: new Map() }],
  [firstStop, 'block next-images !', { owner: 'registry.example/net' }],
  [firstStop, 'unknown next-script !, unknown next-images !', { images: null }],
  [firstStop, 'block next-script !', { scripts: { installed: old, new: { ...next, digest: old.digest } } }],
  [`swap:${host('h3')}`, 'block stopped !', {}],
])('%s has "%s" if h3 has %o', (step, expected, differences) => {
  expect(issues(upgrade(), step, withH3(differences))).toBe(expected);
});

it.each([
  ['2.10.0', ''],
  ['3.0.0', ''],
  ['2.7.0', 'warn version-step !'],
  ['4.0.0', 'block version-step !'],
])('from 2.8.1 to %s: "%s"', (version, expected) => {
  expect(issues(upgrade({ release: release(version) }), 'preflight', withH3())).toBe(expected);
});

it('a console without the file needs a host that has the script', () => {
  const place = (h3: Differences) =>
    issues(upgrade(), `place:${host('h1')}`, withH3(h3, { ...supplied, scripts: { installed: old } }));
  expect([place({}), place(supplied)]).toEqual(['block script-source !, unknown command !', '']);
});

it('takes stopped peers first, in an order that no config changes', () => {
  const steps = upgrade({ down: [host('h4')] }, five.toReversed()).steps({});
  expect(steps.filter(({ id }) => id.startsWith('stop:')).map(({ on }) => on)).toEqual(
    ['h4', 'h1', 'h2', 'h3', 'h5'].map(host),
  );
});

it('reads its goal from the notes, unless they name no release', () => {
  expect(upgradeParams.restore(storeUpgradeTarget(goal))).toEqual(goal);
  expect(
    upgradeParams.restore(storeUpgradeTarget({ ...goal, release: { ...next, version: '2.9.0/../../x' } })),
  ).toBeUndefined();
});

const [plain, waiting, done] = [
  { installed: old },
  { installed: old, new: next, old: older },
  { installed: next, old },
];

it.each([
  ['half done', [done, waiting, waiting], next, old],
  ['done', [done, done, done], next, old],
  ['stopped before the first swap', [waiting], next, old],
  ['one peer offers another script', [done, waiting, { ...plain, new: release('2.9.9') }], next, old],
  ['only one peer has a new script', [{ installed: next }, plain, plain], undefined, undefined],
])('where an upgrade goes on to, and back to: %s', (_, hosts, ahead, behind) => {
  expect([nextRelease(hosts), formerRelease(hosts)]).toEqual([ahead, behind]);
});

it.each([
  [['2.8.1', '2.8.1', null], null],
  [['2.9.0', '2.10.0', null], '1 of 3 peers on 2.10.0'],
  [['2.7.0', '2.8.1', '2.9.0'], null],
])('the progress of %j is %s', (versions, expected) => {
  expect(upgradeProgress(versions.map((version) => ({ version })))).toBe(expected);
});

it.each([
  ['2.8.1', '24.0.9', 'starts with it.'],
  [
    '2.8.1',
    '25.0.0',
    "won't start with it. Install weave 2.8.3 or later first: weave-console upgrade --download 2.9.0.",
  ],
  ['2.9.0', '28.5.2', 'starts with it.'],
  ['2.9.0', '29.3.0', "won't start with it. Set DOCKER_API_VERSION=1.40"],
  ['2.9.0', '29.0.1', "won't start with it. Set DOCKER_API_VERSION=1.44"],
])('the work on a host with weave %s tells of an update to Docker %s', (value, dockerUpdate, verdict) => {
  const restart = maintenanceOf(five, 'h3');
  const context = cluster({ hosts: { h3: { dockerUpdate, scriptVersion: { known: true, value } } } });
  const { action } = stepOf(restart, 'work', plannedState(restart, context));
  expect(action.kind === 'human' && textOf(action.instruction)).toContain(
    `An update would bring Docker ${dockerUpdate}. Weave ${value} ${verdict}`,
  );
});

it('a restart is blocked where the script was replaced by one with other image names', () => {
  const context = cluster({ hosts: { h3: { scriptVersion: { known: true, value: '2.9.0' } } } });
  expect(issues(changeOf('restart-peer', five, 'h3'), 'preflight', context)).toContain('block version:h3');
});

it('finds no fault with a PEERS that names the stopped peers', () => {
  expect(issues(upgrade({ down: ['h4', 'h5'].map(host) }), 'preflight', withH3())).toBe('');
});

it.each([
  ['2.8.1', 'legacy', ''],
  ['2.8.2', 'nft', 'warn iptables'],
  ['2.8.3', 'nft', 'warn iptables'],
  ['2.8.4', 'legacy', ''],
  ['2.8.10', 'legacy', ''],
  ['2.9.0', 'nft', 'warn iptables'],
])('weave %s uses iptables %s', (version, backend, onLegacyHost) => {
  const context = withH3({ start: { iptables: { backend: 'legacy' } } });
  expect(describeReleaseDefaults(release(version))).toContain(`iptables-${backend},`);
  expect(issues(upgrade({ release: release(version) }), 'preflight', context)).toBe(onLegacyHost);
});

it('a rollback is blocked by an API version that is too new for Docker', () => {
  const docker = { version: '20.10.24', oldestApi: '1.12', newestApi: '1.41' };
  const context = withH3({ start: { docker, unitVariables: { DOCKER_API_VERSION: '1.44' } } });
  expect(issues(upgrade({ release: old }), 'preflight', context)).toBe('block docker-fits');
});
