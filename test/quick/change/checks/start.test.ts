import { describe, expect, it } from 'vitest';
import { hasWeaveData } from '../../../../source/change/checks/addresses/addresses-at-restart.ts';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { launchesLikeSource } from '../../../../source/change/checks/config/unit-files.ts';
import { type CheckRecord, hasNoNewCause, needsNoAnswer } from '../../../../source/change/checks/result.ts';
import { runChecks } from '../../../../source/change/checks/run-checks.ts';
import { planPage } from '../../../../source/change/describe/plan.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import { commandOf, stepDiff } from '../../../../source/change/steps/step.ts';
import type { FileFlaw } from '../../../../source/host/host-facts.ts';
import { dockerObstacle } from '../../../../source/host/startup/docker-obstacles.ts';
import { describeDockerUpdate } from '../../../../source/host/startup/docker-update.ts';
import { iptablesObstacle } from '../../../../source/host/startup/iptables-obstacles.ts';
import type { StartFacts } from '../../../support/cluster/host-facts.ts';
import { containerFacts, known, startFacts } from '../../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import {
  factsOf,
  fileOf,
  type Given,
  host,
  peersLine,
  stepOf,
  unitFileOf,
  unitOf,
} from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import {
  changeOf,
  five,
  including,
  issues,
  maintenanceOf,
  withIpam,
  worldAt,
} from '../../../support/plans/steps.ts';

const [restart, all, reset] = [
  maintenanceOf(five, 'h2'),
  maintenanceOf(five),
  changeOf('wipe-peer', five, 'h2'),
];
const each = <T>(value: T) => Object.fromEntries(five.map((name) => [name, value]));
const world = (hosts: Record<string, Given>): CheckContext =>
  worldAt('18-golden-add/0-before')({ hosts, reports: each(withIpam({ range: '10.32.0.0/12' })) });
const said = (change: Procedure, id: string, hosts: Record<string, Given>) =>
  textOf(
    runChecks(stepOf(change, 'preflight').preconditions, world(hosts)).find(({ check }) => check === id)
      ?.because,
  )?.replaceAll('10.77.0.1', 'h');

const start = (given: Partial<StartFacts>): Given => startFacts(given);
const docker = (version: string, oldestApi: string, more: Partial<StartFacts> = {}) =>
  start({ docker: { version, oldestApi }, ...more });
const file = (given: Parameters<typeof fileOf>[1]): Given => ({
  file: fileOf([peersLine(...five), 'WEAVE_MTU=1400'], given),
});
const flaw = (kind: FileFlaw['kind'], variable = 'PEERS') => file({ flaws: [{ kind, line: 1, variable }] });
const CORP = { owner: 'corp', pinnedTag: null, hasDataImage: true };
const pull = { command: 'weave setup', path: '/etc/w.service', line: 7, runsAt: 'start' } as const;
const vpn = { routes: known(['10.40.0.0/16']) };
const failed = {
  unit: unitOf({ active: 'failed', result: 'timeout' }),
  container: known(containerFacts({ status: 'exited' })),
};

it.each<[string, string, Given]>([
  ['Docker 25', 'docker-fits', docker('25.0.0', '1.24')],
  ['Docker 28 under a stopped peer', 'docker-fits', { ...failed, ...docker('28.5.2', '1.24') }],
  ['Podman', 'docker-fits', start({ docker: 'podman' })],
  ['a route in the default range', 'range-free', vpn],
  ['a route around the default range', 'range-free', { routes: known(['10.0.0.0/8']) }],
  ['a name that weave won’t find', 'resolves', file({ unresolved: ['db5.local'] })],
  ['a byte order mark', 'file-read !', flaw('byte-order-mark')],
  ['a comment that goes on', 'file-read !', flaw('continued-comment')],
  ['a value in Latin-1', 'file-read !', flaw('not-utf-8', '')],
  ['no script', 'script', start({ missingScript: '/usr/local/bin/weave' })],
  ['no image', 'images', start({ images: ['weaveexec:2.8.1'] })],
  ['no image of weavedb', 'images', start({ launchImages: { ...CORP, hasDataImage: false } })],
  ['a tag that is no release', 'images', start({ launchImages: { ...CORP, pinnedTag: 'stable' } })],
  ['a full disk', 'disk', start({ shortages: [{ of: 'space', folder: '/var/lib/docker' }] })],
  ['no inodes', 'disk', start({ shortages: [{ of: 'inodes', folder: '/run' }] })],
])('%s blocks the plan, the stop, the reset and the start', (_, id, h2) => {
  for (const change of [restart, all, reset]) {
    const on = change === all ? `:${host('h2')}` : '';
    for (const step of ['preflight', `stop${on}`, `start${on}`])
      expect(issues(change, step, world({ h2 }))).toContain(`block ${id}`);
  }
  expect(issues(reset, 'wipe', world({ h2 }))).toContain(`block ${id}`);
});

const failedTrial = start({ trial: { kind: 'failed', subcommand: 'status', error: 'docker: quux' } });

it.each<[string, Procedure, string]>([
  ['restart', restart, 'stop'],
  ['restart --all', all, `stop:${host('h2')}`],
  ['reset', reset, 'stop'],
  ['remove', changeOf('remove-peer', five, 'h2'), 'disable'],
  ['restart --together', changeOf('restart-together', five, null), 'restart'],
])('a failed trial blocks the plan of %s, and its first harmful step', (_, change, step) => {
  for (const id of ['preflight', step])
    expect(issues(change, id, world({ h2: failedTrial }))).toContain('block trial');
  expect(said(change, 'trial', { h2: failedTrial })).toContain('“docker: quux”');
});

it.each<[string, StartFacts['trial'], string]>([
  ['the router was asked', { kind: 'passed', hasAskedRouter: true }, ''],
  ['it could not be asked', { kind: 'passed', hasAskedRouter: false }, 'warn trial'],
  ['it gave no answer', { kind: 'timed-out', subcommand: 'status' }, 'block trial'],
])("a proxy in Docker's client config, where %s", (_, trial, expected) => {
  const h2 = start({ trial, clientProxy: '/root/.docker/config.json' });
  expect(issues(restart, 'preflight', world({ h2 })).match(/\w+ trial/)?.[0] ?? '').toBe(expected);
  if (expected) expect(said(restart, 'trial', { h2 })).toContain('config.json');
});

it.each([
  ['the file that changes', '/etc/sysconfig/weave', true],
  ['another file', '/etc/other', false],
])('a failed trial write beside %s', (_, path, isBlocked) => {
  const h3 = start({ writeErrors: [{ path, error: 'No space left on device' }] });
  const found = issues(changeOf('remove-peer', five, 'h2'), 'preflight', world({ h3 }));
  expect(found.includes('block write-trial')).toBe(isBlocked);
});

it.each([
  ['immutable', false, '/etc/sysconfig/weave', 'chattr -i /etc/sysconfig/weave'],
  ['append-only', false, '/etc/sysconfig/weave', 'chattr -a /etc/sysconfig/weave'],
  ['append-only', true, '/etc/sysconfig/weave', 'chattr -a /etc/sysconfig'],
  ['immutable', false, '/etc/systemd/system/weave.service', undefined],
] as const)(
  'the plan of a removal with the attribute %s (on the folder: %s) of %s',
  (attribute, isOnFolder, path, command) => {
    const h3 = {
      protectedFiles: known([{ path, attribute, isOnFolder }]),
      ...file({ writable: command === undefined || attribute !== 'immutable' }),
    };
    const page = planPage(changeOf('remove-peer', five, 'h2'), world({ h3 })).join('\n');
    expect(page.match(/chattr .*/g)?.join(), '`filesCanBeWritten` must ask `protectedFileIssue`').toBe(
      command,
    );
    expect(page, '`whyNotEditable` must ask `protectedFileIssue`').not.toContain('read-only');
  },
);

it('runs no trial for a read-only console', () => {
  const remove = changeOf('remove-peer', five, 'h2');
  const asked = (isReadOnly: boolean) =>
    five
      .flatMap((name) => remove.readHost(host(name), { isReadOnly }).args)
      .join(' ')
      .match(/trial|--write/g);
  expect([new Set(asked(false)), asked(true)]).toEqual([new Set(['trial', '--write']), null]);
});

it.each([
  ['a start that has failed after the launch', 'failed', 'weave-restart'],
  ['a stop', 'inactive', 'unit-start'],
])('only the retry of a start cleans up, and not after every stop: %s', (_, active, command) => {
  const container = known(containerFacts({ status: active === 'failed' ? 'running' : 'exited' }));
  const context = world({ h2: { unit: unitOf({ active }), container } });
  expect(commandOf(stepOf(restart, 'start'))?.command({ ...context, isRetry: true })?.name).toBe(command);
  expect(commandOf(stepOf(restart, 'start'))?.command(context)?.name).toBe('unit-start');
});

it.each([
  ['the router has exited', 'FATA: 2026/01/02 03:04:05 invalid database', 'warn minority'],
  ['Docker has failed', 'docker: no space left on device', 'block minority'],
])('the reset of a peer that owns addresses, after %s', (_, lastLine, expected) => {
  const context = worldAt('18-golden-add/0-before')({
    hosts: { h2: { ...failed, lastLine } },
    reports: { h2: 'refused' },
  });
  expect(issues(reset, 'preflight', context)).toContain(expected);
});

const modern = { scriptVersion: known('2.9.0') };
const api = { unitVariables: { DOCKER_API_VERSION: '1.44' } };

it.each<[string, string, Given]>([
  ['', 'a Docker that allows old clients', docker('25.0.5', '1.12')],
  ['', 'weave 2.9.0 on Docker 28', { ...modern, ...docker('28.5.2', '1.24') }],
  [
    'warn images',
    'weave 2.8.10 on Docker 28',
    { scriptVersion: known('2.8.10'), ...docker('28.5.2', '1.24', { images: null }) },
  ],
  [
    '',
    'newer images by WEAVE_VERSION',
    { ...file({ settings: { WEAVE_VERSION: '2.9.0' } }), ...docker('28.5.2', '1.24') },
  ],
  ['block docker-fits', 'Docker 29', { ...modern, ...docker('29.0.0', '1.44') }],
  [
    'block docker-fits',
    'an API version for the script alone',
    { ...modern, ...docker('29.0.0', '1.44', api) },
  ],
  ['', 'an API version for both', { ...modern, ...docker('29.0.0', '1.44', { ...api, isApiPassed: true }) }],
  ['', 'a comment with \\ in systemd 254', { ...flaw('continued-comment'), ...start({ systemd: 254 }) }],
])('the start: "%s" for %s', (expected, _, h2) => {
  expect(issues(restart, 'start', world({ h2 }))).toBe(expected);
});

it.each<[string, string, Given]>([
  ['block range-free', 'a route in a given range', { ...vpn, ...start({ isRangeGiven: true }) }],
  [
    'block range-free',
    'a route in a range from PEERS',
    { routes: known(['10.2.3.0/24']), ...file({ settings: { PEERS: '--ipalloc-range 10.2.0.0/16' } }) },
  ],
  ['warn file-read', 'a byte order mark', flaw('byte-order-mark', 'WEAVE_MTU')],
  ['warn docker-fits', 'an unknown Docker version', start({ docker: null })],
  ['warn images', 'missing images', { ...failed, ...start({ images: [] }) }],
])('what weave may survive is decided once, and also if it shows late: "%s" for %s', (expected, _, h2) => {
  expect(issues(restart, 'preflight', world({ h2 }))).toContain(expected);
  expect(issues(restart, 'start', world({ h2 }))).toContain(expected);
  const resultsOf = (id: string) =>
    runChecks(stepOf(restart, id).preconditions, world({ h2 })).filter((one) => !needsNoAnswer(one));
  expect(resultsOf('start').filter((one) => !hasNoNewCause(one, ...resultsOf('preflight')))).toEqual([]);
});

it('a cause that was accepted for several hosts is new only on another one', () => {
  const doubt = start({ docker: null });
  const result = (step: string, hosts: Record<string, Given>) =>
    runChecks(stepOf(all, step).preconditions, world(hosts)).find(
      ({ check }) => check === 'docker-fits',
    ) as CheckRecord;
  const accepted = result('preflight', { h1: doubt, h2: doubt });
  const isKnown = (name: string) => hasNoNewCause(result(`stop:${host(name)}`, { [name]: doubt }), accepted);
  expect(['h1', 'h2', 'h3'].map(isKnown)).toEqual([true, true, false]);
});

const download = { ...pull, command: 'curl' };
it.each<[string, string, Given]>([
  ['', 'a pull by weave setup, which the change tries', start({ fetches: [pull] })],
  ['', 'that pull at each boot', start({ fetches: [{ ...pull, runsAt: 'boot' }] })],
  ['block start-fetches', 'a download at each start', start({ fetches: [pull, download] })],
  ['block boot-fetches', 'a download at each boot', start({ fetches: [{ ...download, runsAt: 'boot' }] })],
  ['warn start-fetches', 'a download where weave is down', { ...failed, ...start({ fetches: [download] }) }],
])('a start that needs a server: "%s" for %s', (expected, _, h2) =>
  expect(issues(restart, 'preflight', world({ h2 })).match(/\w+ \w+-fetches/)?.[0] ?? '').toBe(expected),
);

it('a pull that a unit has got since the pre-check blocks the stop', () =>
  expect(issues(restart, 'stop', world({ h2: start({ fetches: [pull] }) }))).toBe('block start-fetches'));

it.each<[string, Partial<StartFacts>, string]>([
  [
    'weavedb',
    { launchImages: { ...CORP, hasDataImage: false } },
    "docker tag $(docker inspect -f '{{.Image}}' --type container weavedb) corp/weavedb:latest",
  ],
  ['weaveexec', { launchImages: CORP, images: ['weave:2.8.1'] }, 'docker pull corp/weaveexec:2.8.1'],
])('names the command that brings a missing %s', (_, given, command) =>
  expect(said(restart, 'images', { h2: start(given) })).toContain(command),
);

it.each([
  ['runs', {}, 'docker create --name weavedb --label weavevolumes'],
  ['is stopped', failed, 'weave-console replace'],
])('advises a command that works if a prune has deleted weavedb, and weave %s', (_, state, command) => {
  const h2 = { ...state, leftovers: known({ container: true, volume: false }) };
  const context = worldAt('18-golden-add/0-before')({ hosts: { h2 } });
  expect(textOf(hasWeaveData(host('h2'), five.map(host)).run(context).because)).toContain(command);
});

it.each([
  ['a restart of all', all],
  ['a reset', reset],
])('%s names a download at each start', (_, change) =>
  expect(said(change, 'start-fetches', { h2: start({ fetches: [download] }) })).toContain(
    'Each start of weave on h2 runs curl (/etc/w.service:7).',
  ),
);

it('names in PEERS that resolve block nothing', () => {
  const named = world(
    each(file({ peers: five, resolved: Object.fromEntries(five.map((name) => [name, host(name)])) })),
  );
  for (const step of ['preflight', 'stop', 'start']) {
    expect(issues(restart, step, named)).toBe('');
    expect(issues(reset, step, named)).not.toContain('resolves');
  }
  expect(issues(all, 'preflight', named)).toBe('');
});

it('says one sentence for all hosts', () => {
  expect(said(all, 'docker-fits', each(docker('27.3.1', '1.24')))).toBe(
    "Weave 2.8.1 can't start with Docker 27.3.1 on h1 h2 h3 h4 h5: client version 1.18 is too old. Install weave 2.8.3 or later first: weave-console upgrade --download 2.9.0.",
  );
  expect(said(all, 'resolves', each(file({ unresolved: ['b', 'a'] })))).toMatch(
    /^a b don't resolve on h1 h2 h3 h4 h5 by/,
  );
  expect(said(restart, 'docker-fits', { h2: start({ docker: 'podman' }) })).toBe(
    'The docker command on h2 is Podman, and weave needs Docker.',
  );
  expect(said(restart, 'file-read', { h2: flaw('not-utf-8', '') })).toMatch(
    /^Line 1 of .* Weave would start without PEERS/,
  );
});

it('the plan checks what later steps need', () => {
  expect(issues(all, 'preflight', world({ h5: { unit: unitOf({ load: 'masked' }) } }))).toBe(
    'block come-back',
  );
  const hosts = { h2: docker('28.5.2', '1.24'), h5: file({ writable: false }) };
  expect(issues(changeOf('remove-peer', five, 'h2'), 'preflight', world(hosts))).toBe(
    'block files-editable, block docker-fits',
  );
});

it('warns of a Docker upgrade before the work on the host', () => {
  for (const change of [restart, all])
    expect(planPage(change, world({})).join(' ')).toContain("weave 2.8.1 won't start on Docker 25 or later");
});

it('a start fails as soon as systemd gives up, and not before', () => {
  const result = (h2: Given, since = 0) =>
    stepOf(restart, 'start').wait.failFastReason?.(world({ h2 }), since);
  expect(textOf(result({ ...failed, lastLine: 'pulling' }))).toBe(
    `Weave did not start on ${host('h2')}. systemd says: “failed, timeout”. Its log ends: “pulling”.`,
  );
  expect(result({ unit: unitOf({ active: 'activating' }) })).toBeNull();
  expect(textOf(result({ unit: unitOf({ active: 'activating', sub: 'auto-restart' }) }))).toContain(
    'did not start',
  );
  expect(result({ ...failed, at: 5 }, 6)).toBeNull();
});

it('sync removes a byte order mark on every host, and spreads no other flaw', () => {
  const sync = changeOf('align', five, 'h1');
  const marked = world(each(flaw('byte-order-mark')));
  expect(issues(sync, 'preflight', marked)).toBe('');
  for (const name of five)
    expect(stepDiff(stepOf(sync, `file:${host(name)}`), marked)?.lines).toEqual(['- (byte order mark)']);
  expect(
    issues(sync, 'preflight', world({ h1: { ...flaw('continued-comment'), ...start({ systemd: 257 }) } })),
  ).toBe('block file-read');
});

describe('the unit reads the environment file', () => {
  const reads = (h2: Given, does: boolean) =>
    expect(issues(restart, 'start', world({ h2 }))).toEqual(including(does ? '' : 'block unit-reads-list'));
  const own = 'EnvironmentFile=/etc/sysconfig/weave';

  it.each([
    [' EnvironmentFile = -/etc/sysconfig/weave \r', true],
    ['EnvironmentFile=\\\n  %E/sysconfig/%N', true],
    ['EnvironmentFile=/etc/sysconfig/we*', true],
    [`${own}\nEnvironmentFile=-/etc/other`, true],
    [`EnvironmentFile=\n${own}`, true],
    [`${own}\nEnvironmentFile=`, false],
    ['EnvironmentFile="/etc/sysconfig/weave"', false],
    [`[Install]\n${own}`, false],
  ])('by its text %j: %s', (text, does) => {
    reads(
      { unitFile: unitFileOf({ lines: ['\ufeff[Service]', 'ExecStart=weave launch $PEERS', text] }) },
      does,
    );
  });
});

describe('DOCKER_API_VERSION', () => {
  const dockers = {
    20: { version: '20.10.24', oldestApi: '1.12', newestApi: '1.41' },
    28: { version: '28.5.2', oldestApi: '1.24', newestApi: '1.51' },
    29: { version: '29.0.1', oldestApi: '1.44', newestApi: '1.52' },
  };
  const on = (major: keyof typeof dockers, value?: string): Given => ({
    ...modern,
    ...start({ docker: dockers[major], isApiPassed: value !== undefined }),
    file: fileOf([peersLine(...five), ...(value ? [`DOCKER_API_VERSION=${value}`] : [])]),
  });
  const facts = (name: string, given: Given) => ({ ...factsOf(name), ...given });

  it('blocks a restart if it is too new', () => {
    expect(said(restart, 'docker-fits', { h2: on(20, '1.44') })).toBe(
      "Weave can't start with Docker 20.10.24 on h2: DOCKER_API_VERSION is 1.44, and this Docker takes at most 1.41. Remove DOCKER_API_VERSION, also from WEAVE_DOCKER_ARGS, in /etc/sysconfig/weave.",
    );
  });

  it('is not needed for the router without its proxy', () => {
    const unpassed = { ...on(29, '1.44'), ...start({ docker: dockers[29], isApiPassed: false }) };
    const withoutProxy = {
      ...unpassed,
      file: fileOf([peersLine(...five).replace('"', '"--proxy=false '), 'DOCKER_API_VERSION=1.44']),
    };
    expect([unpassed, withoutProxy].map((given) => dockerObstacle(facts('h2', given))?.weight)).toEqual([
      'fatal',
      undefined,
    ]);
  });

  it('is not advised before an update if the present Docker refuses it', () => {
    expect(textOf(describeDockerUpdate({ ...facts('h1', on(20)), dockerUpdate: '29.0.1' }))).toMatch(
      /Do that after the update: Docker 20.10.24 refuses this value.$/,
    );
  });
});

it.each([
  ['2.8.1', true, true],
  ['2.8.1', undefined, false],
  ['2.9.0', true, false],
] as const)(
  'weave %s on nf_tables that needs its rules (%s) gets a warning: %s',
  (version, needsWeaveRules, warns) => {
    const facts = { ...factsOf('h1'), ...startFacts({ iptables: { backend: 'nft', needsWeaveRules } }) };
    expect(iptablesObstacle(facts, version) !== null).toBe(warns);
  },
);

it.each([
  ['running', 'right after this change'],
  ['absent', 'first'],
])('names the ways out for legacy iptables where weave is %s', (status, when) => {
  const facts = {
    ...factsOf('h1'),
    ...startFacts({ iptables: { backend: 'legacy' } }),
    container: known(containerFacts({ status })),
  };
  expect(textOf(iptablesObstacle(facts, '2.9.0')?.remedy)).toBe(
    `Use weave 2.8.10, or switch the host to iptables-nft and reboot it ${when}.`,
  );
});

it.each([
  ['warns of sleeve, with which it still links', ['WEAVE_MTU=1300'], ['WEAVE_NO_FASTDP=1'], 'warn'],
  ['is blocked by any other setting', [], ['WEAVE_NO_FASTDP=1', 'WEAVE_MTU=1300'], 'block'],
  ['passes with the same settings', [], [], 'pass'],
])('a new host %s', (_, common, lines, level) => {
  const withLines = (...more: string[]) => ({ file: fileOf([peersLine(...five), ...more]) });
  const context = world({ h1: withLines(...common), h2: withLines(...common, ...lines) });
  expect(
    runChecks([launchesLikeSource('10.77.0.11', inventoryPeer({ address: '10.77.0.12' }))], context),
  ).toMatchObject([{ level }]);
});

it.each<[string, StartFacts['trial'], string]>([
  ['passes', { kind: 'passed', hasAskedRouter: true }, 'warn disk'],
  ['fails', { kind: 'timed-out', subcommand: 'status' }, 'warn disk, block trial'],
])('a disk with room only for root leaves a removal to the trial, which %s', (_, trial, expected) => {
  const h2 = start({ trial, shortages: [{ of: 'user-space', folder: '/var/lib/docker' }] });
  expect(issues(changeOf('remove-peer', five, 'h2'), 'preflight', world({ h2 }))).toBe(expected);
});
