import { describe, expect, it } from 'vitest';
import { buildProcedure } from '../../../../source/change/build-procedure.ts';
import { isLeftOut } from '../../../../source/change/engine/absence.ts';
import { runPreconditions, stepCommand } from '../../../../source/change/engine/preconditions.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import { procedures } from '../../../../source/change/procedures/index.ts';
import type { SavedState } from '../../../../source/change/saved-state.ts';
import { hostsToRead } from '../../../../source/change/steps/reads.ts';
import { stepDiff } from '../../../../source/change/steps/step.ts';
import { unitText } from '../../../../source/remote/unit.ts';
import { leftoverFacts } from '../../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import {
  factsOf,
  fileOf,
  type Given,
  host,
  inspectionOf,
  noContainer,
  noFile,
  notInspected,
  noUnit,
  noUnitFile,
  peer,
  peersLine,
  stepOf,
  traced,
  unitFileOf,
  unitOf,
} from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import {
  changeOf,
  five,
  including,
  issues,
  missing,
  withFault,
  withIpam,
  worldAt,
} from '../../../support/plans/steps.ts';

const create = changeOf('bootstrap', five);
const ids = five.map(host);
const saved: SavedState = { away: [], list: ids, template: [] };
const unknown = { known: false, because: 'nobody knows' } as const;
const each = <T>(value: (name: string) => T, names = five) =>
  Object.fromEntries(names.map((name) => [name, value(name)]));

/** A host with docker and the weave script, and nothing else. It is read before it is polled, so weave may answer. */
const bare = (name: string, facts: Parameters<typeof factsOf>[1] = {}, given: Given = {}) =>
  inspectionOf(name, {
    at: 99_000,
    facts: factsOf(name, { unit: noUnit, container: noContainer, ...facts }),
    file: noFile,
    unitFile: noUnitFile,
    ...leftoverFacts({ container: false, volume: false, bridge: false }),
    reaches: new Map(ids.map((id) => [id, 'refused'])),
    ...given,
  });
const idle = worldAt('01-launched-idle');
type Changes = NonNullable<Parameters<typeof idle>[0]>;
const fresh = ({ reports, hosts, ...given }: Changes = {}) =>
  idle({
    saved,
    anyMembers: true,
    ...given,
    reports: { ...each(() => 'refused' as const), ...reports },
    hosts: { ...each((name) => bare(name)), ...hosts },
  });
const list = fileOf([peersLine(...five)]);
/** All run, linked and idle. */
const running = ({ hosts, ...given }: Changes = {}) =>
  idle({ saved, ...given, hosts: { ...each(() => ({ file: list })), ...hosts } });
const primed = each((name) => traced('03-primed-5of5/a-primed', name));
/** The report of h1 with a ring that only the first `count` peers own. */
const ringOf = (count: number) => {
  const report = traced('03-primed-5of5/a-primed', 'h1');
  return withIpam({ entries: report.ipam?.entries.slice(0, count) ?? [] })(report);
};
const h2 = (facts: Parameters<typeof factsOf>[1], given: Given = {}): Changes => ({
  hosts: { h2: bare('h2', facts, given) },
});
const old = { container: false, volume: true, bridge: false };
const file = (lines: readonly string[], given: Parameters<typeof fileOf>[1] = {}) => ({
  file: fileOf(lines, given),
});

describe('before a cluster is created', () => {
  it.each<[string, string, Changes]>([
    ['all hosts are clean', '', {}],
    [
      'weave already runs on a host',
      'block nothing-runs',
      { reports: { h2: traced('01-launched-idle', 'h2') } },
    ],
    [
      'one host runs a primed peer and another has a leftover volume',
      'block nothing-runs, block no-ring-data !, block clean',
      { reports: { h1: primed.h1 ?? null }, hosts: { h4: bare('h4', {}, { ...leftoverFacts(old) }) } },
    ],
    ['the unit is starting on a host', 'block nothing-runs', h2({ unit: unitOf({ active: 'activating' }) })],
    [
      'a host has an exited weave container',
      'block clean',
      h2({ container: { known: true, value: { status: 'exited', exitCode: 0, restartPolicy: 'no' } } }),
    ],
    [
      'Docker does not answer on a host',
      'unknown nothing-runs, unknown no-ring-data !, block docker, unknown clean',
      h2({ container: unknown }, { ...leftoverFacts({ container: null, volume: null, bridge: false }) }),
    ],
    ['a host cannot be reached over SSH', 'warn host-reached', { hosts: { h5: notInspected('h5') } }],
    [
      'no majority can be reached',
      'block host-reached',
      { hosts: each((name) => notInspected(name), ['h3', 'h4', 'h5']) },
    ],
    [
      'no majority reaches each other',
      'block ports',
      { hosts: each((name) => bare(name, {}, { reaches: new Map(ids.map((id) => [id, 'timeout'])) })) },
    ],
    [
      'a host has an older weave script',
      'block weave-version',
      h2({ scriptVersion: { known: true, value: '2.7.0' } }),
    ],
    ['two hosts have the same machine ID', 'block unique-host', h2({ machineId: factsOf('h1').machineId })],
    [
      'connections from one host to another time out',
      'warn host-reached',
      h2({}, { reaches: new Map([...ids.map((id) => [id, 'refused'] as const), [host('h3'), 'timeout']]) }),
    ],
    [
      'a host already has an empty unit file',
      'warn unit',
      h2({ unit: unitOf({ active: 'inactive' }) }, { unitFile: unitFileOf({ lines: ['[Service]'] }) }),
    ],
    // Files that are there already.
    [
      'an existing peer list names a stranger',
      'warn strangers',
      h2({}, file([`PEERS="${host('h1')} 10.9.9.9"`])),
    ],
    [
      'an existing file sets a range that overlaps the host network',
      'block range-free',
      h2({}, file(['PEERS="--ipalloc-range 10.77.0.0/16"'])),
    ],
    [
      'an existing file is unreadable',
      'unknown files-fit',
      h2({}, { file: { ...noFile, state: 'unreadable' } }),
    ],
    ['an existing file sets PEERS twice', 'block files-fit', h2({}, file(['PEERS="a"', 'PEERS="b"']))],
    [
      'the file cannot be written on a host',
      'block files-fit',
      h2({}, { file: { ...noFile, writable: false } }),
    ],
    [
      'the existing files of two hosts disagree',
      'block files-fit',
      { hosts: { h2: bare('h2', {}, file(['A=1'])), h3: bare('h3', {}, file(['A=2'])) } },
    ],
  ])('%s', (_, expected, given) => {
    expect(issues(create, 'preflight', fresh(given))).toEqual(including(expected));
  });

  it('settings that differ are told by their line if the name is not known to be harmless', () => {
    const [h2File, h3File] = ['1', '2'].map((value) => file([`x\u001b[31m\u202ey=${value}`]));
    const context = fresh({ hosts: { h2: bare('h2', {}, h2File), h3: bare('h3', {}, h3File) } });
    const checks = runPreconditions(stepOf(create, 'preflight'), context);
    expect(textOf(checks.find(({ check }) => check === 'files-fit')?.because)).toContain(
      ' sets the variable in line 1 otherwise ',
    );
  });

  it('nobody is told to reset a weave that runs', () => {
    const hosts = each((name) => bare(name, {}, { ...leftoverFacts(old) }));
    const texts = (reports: Changes['reports']) =>
      runPreconditions(stepOf(create, 'preflight'), fresh({ reports, hosts })).map(({ because }) => because);
    expect(texts({}).map(textOf).join()).toContain('weave reset --force');
    expect(texts(primed).map(textOf).join()).not.toMatch(/weave reset|Stop it/);
  });

  it('nothing passes of what nobody has read', () => {
    const blind = issues(create, 'preflight', { ...fresh(), readings: new Map() }).split(', ');
    expect(blind.length).toBeGreaterThan(12);
    for (const one of blind) expect(one).toMatch(/^unknown /);
  });

  it('a cluster of one is questioned, an odd address refused, and a long list of hosts cut', () => {
    const alone = worldAt('01-launched-idle', ['h1'])({
      reports: { h1: 'refused' },
      hosts: { h1: bare('h1') },
    });
    expect(issues(changeOf('bootstrap', ['h1']), 'preflight', alone)).toBe('warn alone');
    const odd = buildProcedure(procedures.bootstrap, [inventoryPeer({ address: '-h&6' })], null, 'r1');
    expect(issues(odd, 'preflight', fresh())).toContain('block plain-address !');
    const many = Array.from({ length: 9 }, (_, index) => `h${index + 1}`);
    const context = fresh({ hosts: each((name) => bare(name, {}, { ...leftoverFacts(old) }), many) });
    const check = stepOf(changeOf('bootstrap', many), 'preflight').preconditions.find(
      ({ id }) => id === 'no-ring-data',
    );
    expect(textOf(check?.run(context).because)).toMatch(/(?:weavedb.*){5} 4 more like this\.$/);
  });
});

describe('the files of a host', () => {
  const id = `file:${host('h2')}`;
  const from = { ...saved, template: [host('h4')] };

  it('are the list of all, or what the fullest file sets, with its secret unseen', () => {
    expect(stepCommand(stepOf(create, id, saved), fresh())?.args).toEqual([
      '/etc/sysconfig/weave',
      'r1',
      '600',
    ]);
    expect(stepDiff(stepOf(create, id, saved), fresh())?.lines).toEqual([`+ ${peersLine(...five)}`]);
    const full = file(['PEERS="--ipalloc-range=10.40.0.0/16"', 'WEAVE_PASSWORD="x"']);
    const context = fresh({
      hosts: { h2: bare('h2', {}, file([peersLine('h2')])), h4: bare('h4', {}, full) },
    });
    expect(stepOf(create, 'preflight').saveState?.(context)).toEqual(from);
    const text = `PEERS="--ipalloc-range=10.40.0.0/16 ${ids.join(' ')}"\nWEAVE_PASSWORD="x"\n`;
    expect(stepCommand(stepOf(create, id, from), context)?.input?.reveal()).toContain(`\n${text}`);
  });

  it('make no password readable, and need to know whose file is copied', () => {
    const secret = bare('h4', {}, file([peersLine(...five), 'WEAVE_PASSWORD=x']));
    const context = fresh({
      hosts: { h4: secret, h2: bare('h2', {}, file([peersLine('h2')], { mode: '644' })) },
    });
    expect(issues(create, id, context, from)).toBe('');
    expect(stepDiff(stepOf(create, id, from), { ...context, saved: from })?.lines.at(-1)).toBe(
      '+ (mode 600)',
    );
    for (const lost of [{ ...saved, template: ['10.9.9.9'] }, { away: [] }] as SavedState[]) {
      expect(issues(create, id, fresh(), lost)).toBe('unknown new-file, unknown command !');
      expect(missing(create, id, running(), lost)).not.toBe('');
    }
    expect(missing(create, id, running())).toBe('');
    expect(missing(create, id, running({ hosts: { h2: file([peersLine('h1', 'h2')]) } }))).toBe(
      'block same-settings',
    );
  });

  it('have the documented unit, or that of the site if it reads PEERS', () => {
    const site = (text: string) => {
      const members = five.map((name) => ({
        ...peer(name),
        siteUnit: { path: '/home/me/our.service', text },
      }));
      return buildProcedure(procedures.bootstrap, members, null, 'r1');
    };
    const unit = (of: Procedure) => [
      stepCommand(stepOf(of, `unit:${host('h1')}`), fresh())
        ?.input?.reveal()
        .split('\n')
        .slice(2)
        .join('\n'),
      issues(of, `unit:${host('h1')}`, fresh()),
    ];
    expect(unit(create)).toEqual([unitText(peer('h1')), '']);
    const own = '[Service]\nEnvironmentFile=/etc/sysconfig/weave\nExecStart=/opt/weave.sh\n';
    expect(unit(site(own))).toEqual([own, '']);
    expect(unit(site(own.replace('sysconfig', 'default')))[1]).toBe('block plain-paths');
  });
});

describe('weave starts', () => {
  const id = `start:${host('h2')}`;
  const written = each((name) => bare(name, {}, { file: list }));
  const ready = (given: Given = {}, facts: Parameters<typeof factsOf>[1] = {}): Changes => ({
    hosts: {
      ...written,
      h2: bare(
        'h2',
        { unit: unitOf({ active: 'inactive' }), ...facts },
        { file: list, unitFile: unitFileOf(), ...given },
      ),
    },
  });

  it.each<[string, string, Changes]>([
    ['the files and the unit are in place', '', ready()],
    [
      'the peer list of the host names only itself',
      'block listed:h2 !, block same-files',
      ready(file([peersLine('h2')])),
    ],
    ['the host has no environment file', 'block listed:h2 !, block same-files', ready({ file: noFile })],
    [
      'the file of the host has an extra setting',
      'block same-files',
      ready(file([peersLine(...five), 'WEAVE_MTU=1400'])),
    ],
    ['the host has no unit', 'block unit-loaded, block can-be-enabled', ready({}, { unit: noUnit })],
    ['the host has a leftover weave volume', 'block no-ring-data', ready({ ...leftoverFacts(old) })],
    [
      'the unit reads another environment file',
      'block unit-reads-list',
      ready({
        unitFile: unitFileOf({
          lines: ['[Service]', 'EnvironmentFile=/etc/default/weave', 'ExecStart=weave launch $PEERS'],
        }),
      }),
    ],
    ['another peer has primed itself alone', 'block no-ring !', { ...ready(), reports: { h1: ringOf(1) } }],
    ['two of five peers have made a ring', 'block no-ring !', { ...ready(), reports: { h1: ringOf(2) } }],
    ['three of five peers have agreed on a ring', '', { ...ready(), reports: { h1: ringOf(3) } }],
  ])('%s', (_, expected, given) => {
    expect(issues(create, id, fresh(given))).toBe(expected);
  });

  it('and answers; addresses from an old peer are named', () => {
    expect([
      missing(create, id, running()),
      missing(create, id, running({ reports: { h2: 'refused' } })),
    ]).toEqual(['', 'block answers:h2']);
    const joined = fresh({ ...ready(), reports: { h1: traced('10-remove/a-before', 'h1') } });
    const check = stepOf(create, id, saved).preconditions.find((one) => one.id === 'no-ring');
    expect(textOf(check?.run(joined).because)).toContain('h6 (');
  });
});

describe('prime', () => {
  it.each<[string, string, Changes]>([
    ['all peers are linked and idle', '', {}],
    [
      'a peer lacks one connection',
      'block full-mesh',
      { reports: { h3: (report) => ({ ...report, connections: report.connections.slice(1) }) } },
    ],
    [
      'a peer has no connections and another has not recognised itself',
      'block full-mesh, block self-recognised',
      { reports: { h2: withFault(null), h3: (report) => ({ ...report, connections: [] }) } },
    ],
    [
      'a peer was started with only itself as a target',
      'block started-with !',
      { reports: { h2: (report) => ({ ...report, targets: [host('h2')] }) } },
    ],
    [
      'a container has begun the election',
      '',
      { reports: { h2: withIpam({ paxos: { elector: true, quorum: 3, known: 2 } }) } },
    ],
    ['a peer refuses the connection', 'block all-report', { reports: { h5: 'refused' } }],
    [
      'the unit is disabled on a host',
      'block all-run',
      { hosts: { h2: { file: list, facts: factsOf('h2', { unit: unitOf({ enabled: 'disabled' }) }) } } },
    ],
    [
      'the file of a host has an extra setting',
      'block same-files',
      { hosts: { h2: file([peersLine(...five), 'WEAVE_MTU=1400']) } },
    ],
    [
      'the unit of a host differs',
      'warn same-unit',
      { hosts: { h3: { file: list, facts: factsOf('h3', { unit: unitOf({ digest: 'e'.repeat(64) }) }) } } },
    ],
    ['a host cannot be reached over SSH', 'block host-reached', { hosts: { h4: notInspected('h4') } }],
    ['the peers have primed the cluster themselves', '', { reports: primed }],
    ['one peer has a ring of its own', 'block no-ring !', { reports: { ...primed, h1: ringOf(1) } }],
  ])('waits until all are linked: %s', (_, expected, given) => {
    expect(issues(create, 'linked', running(given))).toEqual(including(expected));
  });

  it('runs on the first host, and all addresses have an owner afterwards', () => {
    expect(stepOf(create, 'prime', saved).on).toBe(host('h1'));
    expect(issues(create, 'prime', running())).toBe('');
    expect(issues(create, 'prime', running({ reports: { h1: ringOf(1) } }))).toContain('block no-ring !');
    expect(missing(create, 'prime', running())).toBe('block ring-there');
    expect(missing(create, 'prime', running({ reports: primed }))).toBe('');
    expect(issues(create, 'summary', running({ reports: primed }))).toBe('');
    expect(issues(create, 'summary', running())).toBe('block same-ring, block whole-range');
  });

  it('works for a single peer', () => {
    const one = changeOf('bootstrap', ['h7']);
    const noted = { away: [], list: [host('h7')], template: [] };
    const at = (folder: string) =>
      worldAt(`23-one-peer/${folder}`, ['h7'])({ hosts: { h7: file([peersLine('h7')]) } });
    expect([
      issues(one, 'linked', at('a-idle'), noted),
      issues(one, 'summary', at('c-primed'), noted),
    ]).toEqual(['', '']);
  });
});

describe('a host that can not be reached', () => {
  const away = (...names: string[]) => ({ ...saved, away: names.map(host) });
  const lost = (...names: string[]) =>
    running({
      reports: each(() => 'timeout' as const, names),
      hosts: each((name) => notInspected(name), names),
    });

  it.each(['file', 'unit', 'start'])('misses its step %s once its absence is accepted', (what) => {
    const leftOut = (noted: SavedState) =>
      isLeftOut(stepOf(create, `${what}:${host('h4')}`, noted), { ...lost('h4'), saved: noted });
    expect([leftOut(away('h4')), leftOut(saved)]).toEqual([true, false]);
  });

  it('is left out of the rest, and does not stop the final check', () => {
    expect(stepOf(create, 'prime', away('h1')).on).toBe(host('h2'));
    expect(issues(create, 'prime', lost('h1'), away('h1'))).toBe('');
    expect(hostsToRead(stepOf(create, 'linked', away('h1')))).toEqual(ids.slice(1));
    expect(issues(create, 'linked', lost('h4'))).toBe('block host-reached, block all-report');
    expect(issues(create, 'linked', lost('h4'), away('h4'))).toBe('');
    const rest = { ...lost('h1'), view: running({ reports: { ...primed, h1: 'timeout' } }).view };
    expect(issues(create, 'summary', rest, away('h1'))).toBe('');
    expect(issues(create, 'linked', lost('h1', 'h2', 'h3'), away('h1', 'h2', 'h3'))).toContain(
      'block electors',
    );
  });
});
