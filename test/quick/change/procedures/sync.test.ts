import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { skipReason } from '../../../../source/change/describe/skip-reason.ts';
import { plannedState } from '../../../../source/change/engine/open-run.ts';
import { runPreconditions, stepCommand } from '../../../../source/change/engine/preconditions.ts';
import { isAlreadyDone, optionalReason, stepDiff, stepUndo } from '../../../../source/change/steps/step.ts';
import { commandLine } from '../../../../source/remote/command.ts';
import type { PeerReport } from '../../../../source/weave/peer-report.ts';
import {
  factsOf,
  fileOf,
  type Given,
  host,
  type Inspection,
  inspectionOf,
  noFile,
  notInspected,
  noUnit,
  noUnitFile,
  peersLine,
  stepOf,
  unitFileOf,
  unitOf,
} from '../../../support/cluster/world.ts';
import { plainLines, textOf } from '../../../support/plans/messages.ts';
import { playChange } from '../../../support/plans/played-change.ts';
import { addFixture } from '../../../support/plans/recorded-changes.ts';
import { changeOf, five, including, issues, worldAt } from '../../../support/plans/steps.ts';

/** From h1 to the others. */
const sync = changeOf('align', five, 'h1');
const ids = five.map(host);
const healthy = worldAt('18-golden-add/0-before');
type Reports = NonNullable<Parameters<typeof healthy>[0]>['reports'];

/** Five hosts with the same files, but for what is given. */
const world = (hosts: Record<string, Given | Inspection> = {}, reports: Reports = {}): CheckContext => {
  const given = healthy({ hosts, reports });
  return { ...given, saved: plannedState(sync, given) };
};
const file = (...lines: string[]) => ({ file: fileOf(lines) });
const sets = (...lines: string[]) => file(peersLine(...five), ...lines);
const usual = unitFileOf().content?.reveal() ?? '';
const unitWith = (...more: string[]) => ({
  unitFile: unitFileOf({
    lines: usual
      .trimEnd()
      .split('\n')
      .toSpliced(-2, 0, ...more),
  }),
});
const unit = (name: string, given: Parameters<typeof unitOf>[0]) => ({
  facts: factsOf(name, { unit: unitOf(given) }),
});
const missingUnit = { facts: factsOf('h4', { unit: noUnit }), unitFile: noUnitFile };

it('starts and stops nothing, and each host can be skipped', () => {
  const given = world({ h2: { ...sets(), ...unit('h2', { enabled: 'disabled' }) } });
  for (const step of sync.steps(given.saved)) {
    const command = stepCommand(step, given);
    if (command === null) continue;
    expect(textOf(optionalReason(step, given))).not.toBeNull();
    expect(commandLine(command, { sudo: false })).not.toMatch(/\b(start|stop|restart|launch|reset|--now)\b/);
  }
});

it('warns of a host without SSH by the same words each time: an accepted warning must stay accepted', () => {
  const said = [2, 7].map((seconds) => {
    const why = { kind: 'timeout', layer: 'ssh', text: 'Timed out.', nextTryIn: seconds * 1000 } as const;
    const now = world({ h3: { kind: 'none', at: 100_000, host: host('h3'), why } });
    return runPreconditions(stepOf(sync, 'preflight'), now).find(
      ({ check }) => check === `reached:${host('h3')}`,
    );
  });
  expect(said[0]).toMatchObject({ level: 'warn' });
  expect(said[1]).toEqual(said[0]);
});

it.each<[string, string, Record<string, Given>]>([
  ['all hosts are alike', '', {}],
  ['a host has a shorter peer list', 'file:h3', { h3: file(peersLine('h1', 'h2'), 'WEAVE_MTU=1400') }],
  ['a host has another MTU', 'file:h2', { h2: sets('WEAVE_MTU=1300') }],
  ['a host has an extra setting', 'file:h2', { h2: sets('WEAVE_MTU=1400', 'WEAVE_NO_FASTDP=1') }],
  ['a host has no environment file', 'file:h2', { h2: { file: noFile } }],
  ['a file differs only by a carriage return', '', { h2: sets('WEAVE_MTU=1400\r') }],
  ['a unit has an extra line', 'unit:h4', { h4: unitWith('TimeoutStartSec=0') }],
  ['a unit file could not be read', 'unit:h4', { h4: { unitFile: unitFileOf({ unread: true }) } }],
  ['a host has no unit', 'unit:h4 enable:h4', { h4: missingUnit }],
  [
    'one unit is disabled and another is enabled only until reboot',
    'enable:h1 enable:h2',
    { h1: unit('h1', { enabled: 'disabled' }), h2: unit('h2', { enabled: 'enabled-runtime' }) },
  ],
])('changes only what differs: %s', (_, expected, given) => {
  const now = world(given);
  const busy = sync
    .steps(now.saved)
    .filter((step) => step.action.kind === 'command' && !isAlreadyDone(step, now));
  expect(busy.map(({ id }) => id.replace(/10\.77\.0\.1(\d)/, 'h$1')).join(' ')).toBe(expected);
});

describe('the host that is right', () => {
  const encrypts = (report: PeerReport) => ({ ...report, encryption: true });
  const encrypted = Object.fromEntries(five.map((name) => [name, encrypts]));

  it.each<[string, string, CheckContext]>([
    ['all hosts are alike', '', world()],
    ['the source has another MTU', '', world({ h1: sets('WEAVE_MTU=1300') })],
    [
      'the source lists the peers by hostname, one with a port',
      '',
      world({ h1: file('PEERS="h5 h4 h3 h2 h1:6783"') }),
    ],
    [
      'the source cannot be reached over SSH',
      'block host-reached, unknown reference, unknown strangers',
      world({ h1: notInspected('h1') }),
    ],
    [
      'the source has no environment file',
      'block reference, block strangers',
      world({ h1: { file: noFile } }),
    ],
    ['the source sets PEERS twice', 'block reference, block strangers', world({ h1: sets(peersLine('h1')) })],
    ['the source has no unit file', 'block reference', world({ h1: { unitFile: noUnitFile } })],
    [
      'the unit of the source does not read the peer list',
      'block list-in-file',
      world({ h1: { unitFile: unitFileOf({ lines: ['[Service]'] }) } }),
    ],
    [
      'the peer list of the source omits a member',
      'block strangers',
      world({ h1: file(peersLine('h1', 'h2', 'h3', 'h4')) }),
    ],
    [
      'the peer list of the source names a stranger',
      'block strangers',
      world({ h1: file(peersLine(...five, 'h9')) }),
    ],
    ['the peers encrypt but the source has no password', 'block encryption-kept', world({}, encrypted)],
    [
      'the peers encrypt and the password is in the source file',
      'warn file:h2/hidden',
      world({ h1: sets('WEAVE_PASSWORD=x') }, encrypted),
    ],
    [
      'the peers encrypt and the password is in the source unit',
      'warn unit:h2/hidden',
      world({ h1: unitWith('Environment=WEAVE_PASSWORD=x') }, encrypted),
    ],
    [
      'the source has a password but the peers do not encrypt',
      'warn encryption-kept, warn file:h2/hidden',
      world({ h1: sets('WEAVE_PASSWORD=x') }),
    ],
    ['another host cannot be reached over SSH', 'warn reached:h5', world({ h5: notInspected('h5') })],
  ])('%s', (_, expected, given) => {
    expect(issues(sync, 'preflight', given)).toBe(expected);
  });
});

describe('the file of a host', () => {
  const id = `file:${host('h3')}`;
  const right = sets('# mine', 'WEAVE_PASSWORD="hunter2"', 'WEAVE_MTU=1400');

  it('becomes that of the source if it has only variables of weave, and what is shown is what is written', () => {
    const own = fileOf([peersLine('h1', 'h2'), 'WEAVE_MTU=1300', 'WEAVE_PASSWORD=hunter1']);
    const given = world({ h1: right, h3: { file: own } });
    const step = stepOf(sync, id, given.saved);
    expect(stepDiff(step, given)?.lines).toEqual([
      `- ${peersLine('h1', 'h2')}`,
      '- WEAVE_MTU=1300',
      '- WEAVE_PASSWORD="(hidden)"',
      `+ ${peersLine(...five)}`,
      '+ # (hidden)',
      '+ WEAVE_PASSWORD="(hidden, another)"',
      '+ WEAVE_MTU=1400',
    ]);
    const text = right.file.content?.reveal() ?? '';
    expect(stepCommand(step, given)).toMatchObject({ args: ['/etc/sysconfig/weave', 'r1', '600'] });
    expect(stepCommand(step, given)?.input?.reveal()).toBe(`${own.digest}\n${text.length}\n${text}`);
    expect(JSON.stringify([runPreconditions(step, given), given.saved])).not.toContain('hunter');
  });

  it('names a variable that it loses, although the diff hides its value', () => {
    const given = world({ h3: sets('WEAVE_MTU=1400', 'WEAVE_FLAVOUR=mint') });
    expect(stepDiff(stepOf(sync, id, given.saved), given)?.lines).toEqual(['- WEAVE_FLAVOUR=(hidden)']);
  });

  it('gets mode 600 if every user could read its new password, and the diff says so', () => {
    const given = world({ h1: right });
    const step = stepOf(sync, id, given.saved);
    expect(stepDiff(step, given)?.lines.slice(-2)).toEqual(['- (mode 644)', '+ (mode 600)']);
    expect(stepCommand(step, given)?.args).toEqual(['/etc/sysconfig/weave', 'r1', 'private']);
  });

  it('is undone by commands that fit a terminal', () => {
    expect(plainLines(stepUndo(stepOf(sync, id), world()).text)).toEqual([
      `On ${host('h3')}, as root:`,
      '  cd /etc/sysconfig',
      '  cp weave.weave-console-r1 weave',
    ]);
  });

  it.each<[string, string, Record<string, Given>]>([
    ['the copy replaces an existing password', 'warn hidden', { h1: right, h3: sets('WEAVE_PASSWORD=x') }],
    ['the source sets LD_PRELOAD', 'warn hidden', { h1: sets('LD_PRELOAD=/x.so') }],
    ['the copy puts a password into a world-readable file', 'warn hidden', { h1: right }],
    ['the source sets its own peer name in PEERS', '', { h1: file(`PEERS="--name=aa ${ids.join(' ')}"`) }],
    [
      'the target sets its own nickname in a variable that the copy would delete',
      'block stays-itself',
      { h3: sets('WEAVE_OPTS="--nickname web"') },
    ],
    ['the target has its own name in a variable that stays', '', { h3: sets('OPTS="--nickname web"') }],
  ])('%s', (_, expected, given) => {
    expect(issues(sync, id, world(given))).toBe(expected);
  });
});

describe('the unit of a host', () => {
  const id = `unit:${host('h4')}`;
  const other = unitWith('TimeoutStartSec=0');

  it('becomes that of the source, by compare-and-swap', () => {
    const input = (h4: Given) => stepCommand(stepOf(sync, id), world({ h4 }))?.input?.reveal();
    expect(stepDiff(stepOf(sync, id), world({ h4: other }))?.lines).toEqual(['- TimeoutStartSec=0']);
    expect(input(other)).toBe(`${other.unitFile.digest}\n${usual.length}\n${usual}`);
    expect(input(missingUnit)).toMatch(/^missing\n/);
    // The unit of a package stays, and the copy wins over it.
    expect(input({ unitFile: { ...other.unitFile, path: '/usr/lib/systemd/system/weave.service' } })).toMatch(
      /^missing\n/,
    );
  });

  it.each<[string, string, Record<string, Given>]>([
    ['the source unit names its host only in a comment', '', { h1: unitWith('# made on h1') }],
    [
      'the source unit contains its own address',
      'block unit-fits',
      { h1: unitWith(`Environment=A=${host('h1')}:6782`) },
    ],
    [
      'a command in the source unit names its own host',
      'block unit-fits',
      { h1: unitWith('ExecStartPre=/usr/bin/logger "h1 starts"') },
    ],
    [
      'the source unit runs an extra shell command',
      'warn hidden',
      { h1: unitWith('ExecStopPost=/bin/sh -c "evil"') },
    ],
    [
      'the unit is masked on the target',
      'block unit-replaceable',
      { h4: { ...other, ...unit('h4', { load: 'masked', enabled: 'masked' }) } },
    ],
    [
      'the unit file of the target is not found',
      'unknown unit-replaceable',
      { h4: { unitFile: noUnitFile } },
    ],
  ])('%s', (_, expected, given) => {
    expect(issues(sync, id, world({ h4: other, ...given }))).toEqual(including(expected));
  });
});

describe('a peer that missed adopt', () => {
  const h4 = host('h4');
  const handOver = `take-over:${h4}`;
  const listInUnit = {
    unitFile: unitFileOf({ lines: usual.trimEnd().replace('$PEERS', ids.join(' ')).split('\n') }),
  };
  /** The hosts as they are `now`, in a sync that began when they were as `atStart`. */
  const later = (atStart: Parameters<typeof world>[0], now: Parameters<typeof world>[0]): CheckContext => ({
    ...world(now),
    saved: world(atStart).saved,
  });

  it.each<[string, string[], Record<string, Given>]>([
    ['is handed over to its unit if the source is adopted', [handOver], { h4: listInUnit }],
    ['is not handed over if the source is not adopted either', [], { h1: listInUnit, h4: listInUnit }],
  ])('%s', (_, expected, given) => {
    const steps = sync.steps(world(given).saved).map(({ id }) => id);
    expect(steps.filter((id) => id.startsWith('take-over:'))).toEqual(expected);
  });

  it.each<[string, string, Given | Inspection, Given]>([
    ['gets no files if it comes back during the sync', 'block adopted', notInspected('h4'), listInUnit],
    ['gets the files if it comes back adopted', '', notInspected('h4'), {}],
    ['gets the files if it was there from the start', '', listInUnit, listInUnit],
  ])('%s', (_, expected, atStart, now) => {
    const given = later({ h4: atStart }, { h4: { ...now, ...sets('WEAVE_MTU=1300') } });
    expect([`file:${h4}`, `unit:${h4}`].map((id) => issues(sync, id, given))).toEqual([expected, expected]);
  });

  it.each<[string, string, Given]>([
    ['is handed over once it has all copies', '', {}],
    ['stays with Docker if the copy of its file was skipped', 'block all-copied', sets('WEAVE_MTU=1300')],
    [
      'stays with Docker if the copy of its unit was skipped',
      'block all-copied, block list-in-file',
      listInUnit,
    ],
  ])('%s', (_, expected, now) => {
    const outsideUnit = unit('h4', { active: 'inactive', sub: 'dead' });
    const given = later({ h4: { ...outsideUnit, ...listInUnit } }, { h4: { ...outsideUnit, ...now } });
    expect(issues(sync, handOver, given)).toBe(expected);
  });
});

it('quotes no unknown name from the files of the other host', () => {
  const odd = 'x\u001b[31m\u202ey';
  const own = { ...sets(`${odd}=${host('h1')}`), ...unitWith(`Environment=${odd}=${host('h1')}:6782`) };
  const now = world({ h1: own, h3: sets(), h4: unitWith('TimeoutStartSec=0') });
  const said = [`file:${host('h3')}`, `unit:${host('h4')}`].map((id) =>
    runPreconditions(stepOf(sync, id), now)
      .map(({ because }) => because)
      .map(textOf)
      .join('\n'),
  );
  for (const text of said) {
    expect(text).toMatch(/the variable in line \d|Environment=\(removed\)/);
    expect(text).not.toMatch(/[\u001b\u202e\ufffd]/);
  }
});

it('names in the end what was skipped, and what no file fixes', () => {
  const given = world(
    {
      h3: file(peersLine('h1'), 'WEAVE_MTU=1400'),
      h4: { ...unit('h4', { enabled: 'disabled', digest: 'e'.repeat(64) }), skew: 70_000 },
      h5: sets('WEAVE_MTU=1400', 'WEAVE_PASSWORD=x'),
    },
    { h2: (report) => ({ ...report, version: '2.8.0', targets: report.targets.slice(0, 2) }) },
  );
  expect(issues(sync, 'summary', given).replaceAll('warn same-', '')).toBe(
    'lists, password, unit, boot, version, clock, targets',
  );
});

it('connects a peer whose file is right, but whose weave runs with an older list', () => {
  const { saved } = world({}, { h2: (report) => ({ ...report, targets: report.targets.slice(0, 2) }) });
  const steps = sync.steps(saved).filter(({ group }) => group?.id === 'targets');
  expect(steps.map(({ id }) => id)).toEqual([`connect:${host('h2')}`]);
});

it.each([
  ['one host', ['h2'], `${host('h2')} stays as it is`],
  ['several hosts', ['h2', 'h5'], 'each host stays as it is'],
])('says whom a skip of the copy to %s leaves as it is', (_, names, expected) => {
  const fixture = addFixture();
  for (const name of names) fixture.readings.set(host(name), inspectionOf(name, file(peersLine('h1'))));
  const copy = sync.steps({}).find(({ on }) => on === host('h2'));
  const { run } = playChange(sync, { fixture })
    .until(copy?.id ?? '', 'ready')
    .snapshot();
  expect(copy && textOf(skipReason(run, copy))).toBe(expected);
});
