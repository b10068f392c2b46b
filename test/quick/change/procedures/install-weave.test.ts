import { expect, it } from 'vitest';
import {
  openPlan,
  openRun,
  plannedState,
  withPlannedState,
} from '../../../../source/change/engine/open-run.ts';
import { stepCommands } from '../../../../source/change/steps/step.ts';
import { imageOwner, releaseImages } from '../../../../source/demo/releases.ts';
import { knownFact } from '../../../../source/host/facts/known.ts';
import type { UpgradeFacts } from '../../../../source/host/upgrade-facts.ts';
import type { StartFacts } from '../../../support/cluster/host-facts.ts';
import { startFacts } from '../../../support/cluster/host-facts.ts';
import { host, notInspected, spareOf } from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import { changeOf, five, issues, worldAt } from '../../../support/plans/steps.ts';

const release = (version: string, digit: string) => ({
  version,
  digest: digit.repeat(64),
  owner: imageOwner(version),
});
const usual = release('2.8.1', '1');
const patched = release('2.8.1', '2');
const newer = release('2.9.0', '3');
const images = (names: readonly string[]) => new Map(names.map((name) => [name, 'amd64']));
const complete: UpgradeFacts = {
  scripts: { installed: usual },
  architecture: 'amd64',
  images: images(releaseImages('2.8.1')),
  owner: null,
  otherScript: null,
};
const bare = { scripts: {}, images: images([]) };

/** How the new host and the first peer differ from a host that has everything. */
type Site = {
  readonly h6: Partial<UpgradeFacts>;
  readonly start?: Partial<StartFacts>;
  readonly h1?: Partial<UpgradeFacts> | 'down';
};

const add = changeOf('add-peer', five, 'h6');
const healthy = worldAt('18-golden-add/0-before');
const contextOf = ({ h6, start, h1, isBroken }: Site & { readonly isBroken?: boolean }) => {
  const upgrade = { ...complete, ...h6 };
  const version = upgrade.scripts.installed?.version;
  const scriptVersion = version ? knownFact(version) : ({ known: false, because: 'it is missing' } as const);
  const missingScript = version ? null : '/usr/local/bin/weave';
  return healthy({
    hosts: {
      ...Object.fromEntries(five.map((name) => [name, { upgrade: knownFact(complete) }])),
      h1: h1 === 'down' ? notInspected('h1') : { upgrade: knownFact({ ...complete, ...h1 }) },
      h6: spareOf('h6', {
        scriptVersion,
        upgrade: knownFact(upgrade),
        ...startFacts({ missingScript, ...start }),
        ...(isBroken && {
          trial: knownFact({ kind: 'failed', subcommand: 'docker-bridge-ip', error: 'Permission denied' }),
        }),
      }),
    },
  });
};

const script = (from: string) =>
  expect.stringMatching(`^The console copies the weave script of ${host(from)} to /`);
const copy = (from: string) =>
  expect.stringMatching(`^The console pipes docker save on ${host(from)} into docker load, for weaveworks/`);
const pull = (owner = 'weaveworks') =>
  `docker pull ${owner}/weave:2.8.1; docker pull ${owner}/weaveexec:2.8.1; docker pull ${owner}/weavedb:latest`;

it.each<[string, Site, readonly string[]]>([
  ['a host with everything', { h6: {} }, []],
  ['a host with only Docker', { h6: bare }, [script('h1'), pull(), copy('h1')]],
  ['a host without images', { h6: { images: images([]) } }, [pull(), copy('h1')]],
  [
    'a host that lacks one image',
    { h6: { images: images(releaseImages('2.8.1').slice(0, 2)) } },
    ['docker pull weaveworks/weavedb:latest', copy('h1')],
  ],
  ['a newer script', { h6: { scripts: { installed: newer } } }, [script('h1')]],
  ['an edited script of the same version', { h6: { scripts: { installed: patched } } }, [script('h1')]],
  ['a script that is not executable', { h6: { isNotExecutable: true } }, [script('h1')]],
  ['another architecture', { h6: { ...bare, architecture: 'arm64' } }, [script('h1'), pull()]],
  ['a first peer that is down', { h6: bare, h1: 'down' }, [script('h2'), pull(), copy('h2')]],
  [
    'a first peer with a script of its own',
    { h6: { scripts: {} }, h1: { scripts: { installed: patched } } },
    [script('h2')],
  ],
  [
    'a first peer whose images were pruned',
    { h6: bare, h1: { images: images([]) } },
    [script('h1'), pull(), copy('h2')],
  ],
  [
    'DOCKERHUB_USER in the copied file',
    { h6: {}, h1: { owner: 'mirror.example/net' } },
    [pull('mirror.example/net')],
  ],
])('installs what is missing: %s', (_, site, expected) => {
  const context = contextOf(site);
  const steps = add.steps(plannedState(add, context)).filter(({ group }) => group?.id === 'install');
  expect(
    steps
      .flatMap((one) => stepCommands(one, context))
      .map(({ command }) => command.says ?? textOf(command.does)),
  ).toEqual(expected);
});

const disk = { folder: '/var/lib/docker', freeKib: 100_000 };
const writeErrors = [{ path: '/usr/local/bin/weave', error: 'Read-only file system' }];
const docker = { version: '28.5.2', oldestApi: '1.24' };

it.each<[string, Site, string]>([
  ['a host with only Docker', { h6: bare }, ''],
  ['a read-only folder for the script', { h6: bare, start: { writeErrors } }, 'block can-install'],
  ['a read-only folder that has the script', { h6: {}, start: { writeErrors } }, ''],
  ['too little disk for the images', { h6: bare, start: { disk } }, 'block can-install'],
  ['little disk, and the images are there', { h6: { scripts: {} }, start: { disk } }, ''],
  ['another architecture', { h6: { ...bare, architecture: 'arm64' } }, 'warn can-install'],
  [
    'a Docker that takes its own script, but not that of the peers',
    { h6: { scripts: { installed: newer } }, start: { docker } },
    'block docker-fits',
  ],
])('checks the host as it will be: %s', (_, site, expected) => {
  expect(issues(add, 'preflight', contextOf(site))).toBe(expected);
});

it.each([
  ['is replaced', { installed: patched }, false],
  ['stays', { installed: usual }, true],
])('a failed trial of a script that %s blocks: %j %s', (_, scripts, blocks) => {
  const context = contextOf({ h6: { scripts }, isBroken: true });
  expect(issues(add, 'preflight', context).includes('block trial')).toBe(blocks);
});

it('installs no script that only a lock record names', () => {
  const saved = { 'install-release': Object.values(patched), 'install-script': [host('h6')] };
  const checked = { ...saved, ...add.steps(saved)[0]?.saveState?.({ ...contextOf({ h6: {} }), saved }) };
  const installs = (state: typeof saved) => add.steps(state).some(({ group }) => group?.id === 'install');
  expect([installs(saved), installs(checked)]).toEqual([true, false]);
});

it('keeps showing the approved steps while the hosts are read once more', () => {
  const context = contextOf({ h6: bare });
  const [started] = openRun('run', add, 0, { ...openPlan(add, 0)[0], context });
  const { saved } = withPlannedState({ ...started, context: { ...context, readings: new Map() } });
  expect(add.steps(saved).map(({ id }) => id)).toContain(`script:${host('h6')}`);
});

it('tries a write beside the script of a new host', () => {
  expect(add.readHost(host('h6')).args.join(' ')).toContain('--write /usr/local/bin/weave');
});
