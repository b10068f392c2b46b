import { describe, expect, it } from 'vitest';
import { planPage } from '../../../../source/change/describe/plan.ts';
import { buildChangeRecord } from '../../../../source/change/history/record.ts';
import { hostState, type SavedState } from '../../../../source/change/saved-state.ts';
import { UNREPORTED } from '../../../../source/host/facts/known.ts';
import { readHostCommand } from '../../../../source/remote/read-host.ts';
import { container as attached, containersOf, trafficTestOf } from '../../../support/cluster/containers.ts';
import { leftoverFacts } from '../../../support/cluster/host-facts.ts';
import {
  factsOf,
  fileOf,
  type Given,
  host,
  inspectionOf,
  noContainer,
  noFile,
  notInspected,
  peer,
  peersLine,
  tracedAll,
  unitFileOf,
  unitOf,
} from '../../../support/cluster/world.ts';
import { playChange } from '../../../support/plans/played-change.ts';
import type { Fixture } from '../../../support/plans/recorded-changes.ts';
import {
  blindTo,
  changeOf,
  five,
  including,
  issues,
  maintenanceOf,
  missing,
  readArguments,
  withEntries,
  withFault,
  withIpam,
  worldAt,
} from '../../../support/plans/steps.ts';

const known = <T>(value: T) => ({ known: true, value }) as const;
const one = maintenanceOf(five, 'h2');
const all = maintenanceOf(five);
const id = host('h2');
const healthy = worldAt('18-golden-add/0-before');
type Changes = NonNullable<Parameters<typeof healthy>[0]>;

const container = known({ status: 'exited', exitCode: 0, restartPolicy: 'no' });
const down = factsOf('h2', { unit: unitOf({ active: 'inactive', sub: 'dead' }), container });
const others = five.filter((name) => name !== 'h2');
const eachOther = <T>(value: T) => Object.fromEntries(others.map((name) => [name, value]));
/** After `systemctl stop weave` on h2. */
const stopped = ({ reports, hosts, ...given }: Changes = {}) =>
  healthy({
    ...given,
    reports: { ...eachOther(blindTo('h2')), h2: 'refused', ...reports },
    hosts: { h2: { facts: down }, ...hosts },
  });
const h2 = (given: Given): Changes => ({ hosts: { h2: given } });
const facts = (given: Parameters<typeof factsOf>[1]): Changes => h2({ facts: factsOf('h2', given) });
const file = (...lines: string[]): Changes => h2({ file: fileOf(lines) });
const lostData = { container: true, volume: false, bridge: true };
const silent = { reports: { h5: 'timeout' }, hosts: { h5: notInspected('h5') } } as const;
const nameOf2 = 'e2:cf:aa:94:b7:62';

describe('before a peer is stopped', () => {
  it.each<[string, string, Changes]>([
    ['the cluster is healthy', '', {}],
    // It hangs, or was killed: a restart repairs that.
    ['weave hangs', '', { reports: { h2: 'timeout' } }],
    [
      'weave has exited and its unit has failed',
      '',
      { ...facts({ unit: unitOf({ active: 'failed' }), container }), reports: { h2: 'refused' } },
    ],
    [
      'the host is unreachable over SSH',
      'block host-reached, unknown root, unknown unit-loaded, unknown own-list !',
      h2(notInspected('h2')),
    ],
    ['the peer list file is missing', 'block own-list !, block whole-list', h2({ file: noFile })],
    ['the peer list names only the host itself', 'block own-list !, block whole-list', file(peersLine('h2'))],
    [
      'the peer list has only its own name and localhost',
      'block own-list !, block whole-list, unknown resolves',
      file('PEERS="h2 localhost"'),
    ],
    ['the peer list lacks a member', 'block whole-list', file(peersLine('h1', 'h2', 'h3', 'h4'))],
    ['the peer list names an extra host', 'block whole-list', file(peersLine(...five, 'h6'))],
    [
      'the unit reads a different environment file',
      'block unit-reads-list',
      h2({
        unitFile: unitFileOf({
          lines: ['[Service]', 'EnvironmentFile=/etc/other', 'ExecStart=weave launch $PEERS'],
        }),
      }),
    ],
    [
      'the unit is not installed',
      'block unit-loaded',
      facts({ unit: unitOf({ load: 'not-found', active: '' }) }),
    ],
    [
      'weave runs while its unit is inactive',
      'block under-unit',
      facts({ unit: unitOf({ active: 'inactive' }) }),
    ],
    ['the unit is still starting', 'block under-unit', facts({ unit: unitOf({ active: 'activating' }) })],
    [
      'the unit keeps trying to start a weave that is down',
      '',
      facts({
        unit: unitOf({ active: 'activating', restart: 'on-failure' }),
        container: known({ status: 'exited', exitCode: 0, restartPolicy: 'no' }),
      }),
    ],
    [
      'the unit is enabled only until reboot',
      'warn enabled:h2',
      facts({ unit: unitOf({ enabled: 'enabled-runtime' }) }),
    ],
    ['the weave script has a different version', 'warn version:h2', facts({ scriptVersion: known('2.8.0') })],
    ['containers are attached', '', h2({ containers: containersOf([attached('web')]) })],
    ['the host clock is skewed', 'block clock', h2({ skew: 1_000_000 })],
    ['the data volume is gone', 'block ring-kept', h2({ ...leftoverFacts(lostData) })],
    [
      'it is unknown whether the data volume exists',
      'unknown ring-kept',
      h2({ ...leftoverFacts({ ...lostData, volume: null }) }),
    ],
    // The other peers.
    ['another host is unreachable', 'warn seen:h5', silent],
    [
      'two other peers time out',
      'warn seen:h4, warn seen:h5, block majority',
      { reports: { h4: 'timeout', h5: 'timeout' } },
    ],
    [
      'another host answers on weave but not over SSH',
      'unknown same-password',
      { hosts: { h4: notInspected('h4') } },
    ],
    [
      'another session holds the lock',
      'block locked !',
      { unlocked: new Map([[id, 'another session has it']]) },
    ],
  ])('%s', (_, expected, given) => {
    expect(issues(one, 'preflight', healthy(given))).toEqual(including(expected));
  });

  it('only an accepted absence may stand', () => {
    expect(issues(one, 'stop', healthy(silent))).toBe('warn seen:h5');
    expect(issues(one, 'stop', healthy(silent), { away: [host('h5')] })).toBe('');
    expect(issues(all, `stop:${id}`, healthy())).toBe('');
    expect(issues(all, `stop:${id}`, healthy(silent))).toBe('block all-there');
    expect(issues(all, `stop:${id}`, healthy(silent), { away: [host('h5')] })).toBe('');
  });

  it('it must not be the only owner of addresses, by whoever knows', () => {
    const mine = withEntries(() => ({ owner: nameOf2, nickname: 'h2' }));
    const reports = { ...eachOther(mine), h2: mine };
    expect(issues(one, 'stop', healthy({ reports }))).toBe('block others-own');
    expect(issues(one, 'stop', healthy({ reports: { ...reports, h2: 'timeout' } }))).toBe('block others-own');
    const empty = withIpam({ entries: [] });
    const forgetful = { reports: { h1: empty, h2: empty }, ...h2({ ...leftoverFacts(lostData) }) };
    expect(issues(one, 'preflight', healthy(forgetful))).toContain('block ring-kept');
  });

  it('it must come back with the password that the others run with', () => {
    const secret = { file: fileOf([peersLine(...five), 'WEAVE_PASSWORD=x']) };
    const hosts = { ...eachOther(secret), h2: secret };
    const encrypts = (report: object) => ({ ...report, encryption: true }) as never;
    const reports = { ...eachOther(encrypts), h2: encrypts };
    // All files agree, and no running peer has read them.
    for (const step of ['preflight', 'stop'])
      expect(issues(one, step, healthy({ hosts }))).toBe('block encrypts:h2');
    expect(issues(one, 'preflight', healthy({ reports }))).toBe('block encrypts:h2');
    expect(issues(one, 'preflight', healthy({ hosts, reports }))).toBe('');
    const polled = (running: (name: string) => string | null) => {
      const readings = five.map((name) => {
        const file = { ...secret.file, passwordDigest: 'new', runningPasswordDigest: running(name) };
        return inspectionOf(name, { file });
      });
      return issues(one, 'preflight', healthy({ hosts, reports, polled: readings }));
    };
    expect(polled(() => 'old')).toBe('block encrypts:h2');
    // Its own does not matter: the restart changes it.
    for (const digest of ['new', null]) expect(polled((name) => (name === 'h2' ? 'old' : digest))).toBe('');
  });

  it('of two peers or one a person must accept that nothing is left', () => {
    for (const names of [['h1', 'h2'], ['h2']]) {
      const change = changeOf('restart-peer', names, 'h2');
      const hosts = Object.fromEntries(names.map((name) => [name, { file: fileOf([peersLine(...names)]) }]));
      const context = worldAt('18-golden-add/0-before', names)({ hosts });
      expect([issues(change, 'preflight', context), issues(change, 'stop', context)]).toEqual([
        'warn majority',
        'warn majority',
      ]);
    }
  });

  it('a prime may wait for the very peer that is started', () => {
    const clean = { ...leftoverFacts({ container: false, volume: false, bridge: false }) };
    const off = (name: string) => ({
      ...clean,
      facts: factsOf(name, { unit: unitOf({ active: '' }), container: noContainer }),
    });
    const names = ['h3', 'h4', 'h5'];
    const world = worldAt('02-prime-2of5/b-blocked')({
      reports: Object.fromEntries(names.map((name) => [name, 'refused'])),
      hosts: Object.fromEntries(names.map((name) => [name, off(name)])),
    });
    const restart = (name: string) => issues(changeOf('restart-peer', five, name), 'preflight', world);
    expect(restart('h3')).toBe('warn seen:h4, warn seen:h5');
    expect(restart('h1')).toContain('warn nothing-pending, block majority');
  });
});

describe('a stopped peer', () => {
  it('is started, not restarted', () => {
    expect(planPage(one, stopped())[0]).toMatch(/^Start /);
    expect(planPage(one, healthy())[0]).toMatch(/^Restart /);
  });

  const booted = (boot: string): Changes => h2({ facts: factsOf('h2', { ...down, bootId: known(boot) }) });
  const dockerState = known({ kind: 'starting', unit: 'docker', needs: [] } as const);
  const boot = { [`boot:${id}`]: ['boot'] };

  it('is down by its own word and that of the others', () => {
    expect(missing(one, 'stop', stopped())).toBe('');
    expect(missing(one, 'stop', healthy())).toBe('block stopped, block out-of-sight');
    expect(missing(one, 'stop', stopped({ reports: { h4: 'timeout' } }))).toBe('unknown out-of-sight');
    for (const step of ['preflight', 'stop', 'start']) expect(issues(one, step, stopped())).toBe('');
  });

  it.each<[string, string, Changes, SavedState]>([
    ['the host is unreachable', 'block rebooted', h2(notInspected('h2')), boot],
    ['the boot ID is unchanged', 'block rebooted', {}, boot],
    ['no boot ID was saved', 'unknown rebooted', {}, {}],
    ['the boot ID has changed', '', booted('other'), boot],
    [
      'Docker is still starting',
      'unknown rebooted',
      facts({ ...down, bootId: known('other'), dockerState }),
      boot,
    ],
  ])('is awaited until its host has rebooted: %s', (_, expected, given, saved) => {
    expect(missing(one, 'work', stopped(given), saved)).toBe(expected);
  });

  it.each([
    [
      'nothing has changed',
      { userspace: '0-5', sysinit: '7' },
      { userspace: '0-5', sysinit: '7' },
      'block rebooted',
    ],
    [
      'systemd 255 has reached sysinit.target again',
      { userspace: '5', sysinit: '7' },
      { userspace: '5', sysinit: '90' },
      '',
    ],
    [
      'systemd 256 has counted one since version 0.9.0 looked',
      { userspace: '0-5' },
      { userspace: '1-80', sysinit: '90' },
      '',
    ],
    ['version 0.9.0 has saved less', { userspace: '5' }, { userspace: '5', sysinit: '7' }, 'block rebooted'],
    ["systemd doesn't answer", { userspace: '5', sysinit: '7' }, {}, 'block rebooted'],
  ])('a soft reboot is judged if %s', (_, before, now, expected) => {
    const saved = { ...boot, ...hostState.write(before, id) };
    expect(missing(one, 'work', stopped(facts({ ...down, userspace: known(now) })), saved)).toBe(expected);
  });

  it('has rebooted as soon as polling sees it', () => {
    const polled = (at: number) => {
      const reading = inspectionOf('h2', { at, facts: down, bootId: known('other') });
      return missing(one, 'work', stopped({ ...h2(notInspected('h2')), polled: [reading] }), boot);
    };
    expect([polled(105_000), polled(90_000)]).toEqual(['', 'block rebooted']);
  });

  it('starts only if it is the same peer, and the lock is held there again', () => {
    const mark = { name: nameOf2, address: id, nickname: 'h2', at: null, run: 'r0' };
    const marked = eachOther({ reclaimed: known([{ ...mark, executor: host('h1'), begun: true }]) });
    expect(issues(one, 'start', stopped({ hosts: marked }))).toBe('block not-reclaimed');
    const leftovers = { container: false, volume: false, bridge: false };
    const wiped = stopped({ hosts: { ...marked, h2: { facts: down, ...leftoverFacts(leftovers) } } });
    expect(issues(one, 'start', wiped)).toBe('block ring-kept');
    expect(issues(one, 'start', stopped({ unlocked: new Map([[id, 'it is gone']]) }))).toBe('block locked !');
    expect(issues(one, 'work', healthy(), boot)).toBe('warn down');
  });

  it('does not take a Docker that is restarting for a running weave', () => {
    expect(issues(one, 'work', stopped(h2({ container: UNREPORTED })), boot)).not.toContain('warn');
  });
});

describe('a peer that is back', () => {
  const saved = { [`name:${id}`]: [nameOf2], [`share:${id}`]: ['262144'] };

  it.each<[string, string, Changes, SavedState]>([
    ['the peer rejoined unchanged', '', {}, saved],
    ['the peer refuses connections', 'block answers:h2, block joined', { reports: { h2: 'refused' } }, saved],
    [
      'the peer came back under a different name',
      'block same-name',
      {},
      { ...saved, [`name:${id}`]: ['other'] },
    ],
    // The others say otherwise than the peer itself.
    [
      'another peer has an empty ring',
      'block same-ring',
      { reports: { h4: withIpam({ entries: [] }) } },
      saved,
    ],
    [
      'only one other peer uses encryption',
      'block same-encryption',
      { reports: { h4: (report) => ({ ...report, encryption: true }) } },
      saved,
    ],
    [
      'the peer owns no addresses in its own ring',
      'block share-back',
      { reports: { h2: withEntries(() => ({ owner: 'other' })) } },
      saved,
    ],
  ])('has its name, its links and its addresses: %s', (_, expected, given, noted) => {
    expect(missing(one, 'start', healthy(given), noted)).toEqual(including(expected));
  });

  it('must find itself in PEERS before prime; owning fewer addresses afterwards is a warning', () => {
    const idle = worldAt('01-launched-idle');
    expect(missing(one, 'start', idle())).toBe('');
    expect(missing(one, 'start', idle({ reports: { h2: withFault(null) } }))).toContain(
      'block self-recognised',
    );
    expect(issues(one, 'summary', healthy(), { [`share:${id}`]: ['100'] })).toBe('warn share:h2');
  });
});

it('reads little from a host that is worked on', () => {
  const probe = readHostCommand(peer('h2')).args.length;
  const asked = (change: typeof one, step: string) => readArguments(change, id, step).slice(probe);
  expect([asked(one, 'work'), asked(all, `work:${id}`)]).toEqual([['-'], ['-']]);
  expect([asked(one, 'preflight')[0], asked(all, 'preflight')]).toEqual([
    'attached,names,starts,trial,packages,ssh,applications,sockets',
    ['attached,names,starts,trial,packages,ssh,applications,sockets'],
  ]);
  expect(asked(one, 'start')).toEqual(['starts']);
});

describe('as two peers of a real cluster did', () => {
  const two = ['h1', 'h2'];
  const restart = maintenanceOf(two, 'h2');
  const trace = (folder: string, ...names: string[]) => tracedAll(`20-restart/${folder}`, ...names);
  const hostAt = (boot: string, runs: boolean) =>
    inspectionOf('h2', {
      file: fileOf([peersLine(...two)]),
      facts: factsOf('h2', { ...(runs ? {} : down), bootId: known(boot) }),
    });
  const running = () => trace('4-started', ...two);
  const off = () => ({ ...trace('2-stopped', 'h1'), [id]: 'refused' as const });
  const fixture = (runs: boolean): Fixture => ({
    reports: runs ? running() : off(),
    readings: new Map([
      [host('h1'), inspectionOf('h1', { file: fileOf([peersLine(...two)]) })],
      [id, hostAt('first', runs)],
    ]),
  });
  const phases = (change: ReturnType<typeof playChange>) =>
    change
      .snapshot()
      .run.phases.map((phase) => (phase.phase === 'done' && phase.already ? 'already' : phase.phase));

  it('only starts a peer that is stopped', () => {
    const change = playChange(restart, { fixture: fixture(false) }).until('start', 'running');
    change.fixture.reports = running();
    change.fixture.readings.set(id, hostAt('first', true));
    change.ends();
    expect(phases(change.until('end', 'done'))).toEqual([
      'done',
      'done',
      'already',
      'skipped',
      'done',
      'done',
      'done',
    ]);
  });

  it.each([true, false])('waits for the reboot; the unit has started weave: %s', (started) => {
    const change = playChange(restart, { fixture: fixture(true) }).until('stop', 'running');
    change.fixture.reports = off();
    change.fixture.readings.set(id, hostAt('first', false));
    change.ends();
    change.until('work', 'verifying').pass(30);
    expect(change.snapshot().steps[change.snapshot().run.at]?.id).toBe('work');
    change.fixture.readings.set(id, hostAt('second', started));
    if (started) change.fixture.reports = running();
    else {
      change.until('start', 'running');
      change.fixture.reports = running();
      change.fixture.readings.set(id, hostAt('second', true));
      change.ends();
    }
    expect(phases(change.until('end', 'done'))).toEqual([
      'done',
      'done',
      'done',
      'done',
      started ? 'already' : 'done',
      'done',
      'done',
    ]);
  });

  it('fails if the stop ends well and stopped nothing', () => {
    const change = playChange(restart, { fixture: fixture(true) }).until('stop', 'running');
    change.ends();
    change.pass(100);
    expect(phases(change)[2]).toBe('failed');
  });

  it('never ends done if the traffic does not come back', () => {
    const change = playChange(restart, { fixture: fixture(false) }).until('start', 'running');
    change.fixture.reports = running();
    change.fixture.readings.set(id, hostAt('first', true));
    change.fixture.traffic = trafficTestOf(
      restart.hosts.map(({ address }) => address),
      () => 'none',
    );
    change.ends();
    change.pass(600);
    expect(phases(change).slice(-2)).toEqual(['blocked', 'waiting']);
    for (const step of [`traffic:${id}`, 'summary']) {
      change
        .until(step, 'blocked')
        .send({ kind: 'overridden', check: 'traffic', reason: 'later', typed: 'prod' });
    }
    expect(buildChangeRecord(change.snapshot().log)?.result).toBe('finished, but traffic fails');
  });
});

it('asks one question for stop and start, unless the plan waits for work on the host', () => {
  const questions = (procedure: typeof one) =>
    planPage(procedure, healthy()).flatMap((line) => /^\d+ +(.*)/.exec(line)?.[1] ?? []);
  expect(questions(changeOf('restart-peer', five, 'h2'))).toEqual(['Restart weave on h2']);
  expect(questions(one)).toEqual(['Stop weave on h2', 'Patch or reboot h2 (optional)', 'Start weave on h2']);
});
