import { describe, expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { hostUptime, weaveUptime } from '../../../source/cluster/describe/uptime.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { timelineGaps } from '../../../source/findings/timeline/gaps.ts';
import { buildTimeline, type TimelineSources } from '../../../source/findings/timeline/index.ts';
import { provenOnset } from '../../../source/findings/timeline/onset.ts';
import type { Absence } from '../../../source/findings/timeline/view-change.ts';
import {
  HISTORY_BEGIN,
  HISTORY_END,
  type HostHistory,
  readHistory,
  runKey,
} from '../../../source/host/history.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { UnitEvent } from '../../../source/host/unit-events.ts';
import type { LockNote } from '../../../source/lock/note.ts';
import type { LockRecord } from '../../../source/lock/record.ts';
import { containerFacts, hostFacts, known } from '../../support/cluster/host-facts.ts';
import { down, facts, hostState, silent } from '../../support/cluster/host-state.ts';
import { address, entry, live, mesh, name } from '../../support/cluster/mesh.ts';

const NOON = Date.UTC(2026, 10, 23, 12);
const ago = (seconds: number): number => NOON - seconds * 1000;
const iso = (seconds: number): string => new Date(ago(seconds)).toISOString();

/** Gives each host its facts and a history. */
const withHistories = (
  hosts: readonly HostState[],
  histories: readonly HostHistory[],
  skew = 0,
): HostState[] =>
  hosts.map((host, at) => {
    const reading = facts({ machineId: known(`m${at}`) }, 1000, at === 0 ? skew : 0);
    const history = histories[at];
    return history && reading.kind === 'facts' ? { ...host, reading, lastReading: reading, history } : host;
  });
const viewOf = (hosts: readonly HostState[]) => buildView('c', hosts, { now: 1000 });
const linesOf = (hosts: readonly HostState[], more: Partial<TimelineSources> = {}): readonly string[] =>
  buildTimeline({
    view: viewOf(hosts),
    wall: NOON,
    seen: [],
    firstSeen: new Map(),
    records: [],
    lock: null,
    ...more,
  }).map(({ wall, severity, text }) => `${(NOON - wall) / 1000} ${severity} ${text}`);

const unit = (events: readonly UnitEvent[], bootedAt: number | null = null): HostHistory => ({
  unit: { runKey: runKey(hostFacts()), bootedAt, events },
});
const started = (seconds: number): UnitEvent => ({ wall: ago(seconds), kind: 'started', isOfUnit: true });
const stopped = (seconds: number): UnitEvent => ({ wall: ago(seconds), kind: 'stopped' });
const failed = (seconds: number): UnitEvent => ({ wall: ago(seconds), kind: 'failed', cause: 'exit code 1' });
/** The history of a peer that lost these peers, and perhaps found them again. */
const lost = (peers: readonly number[], from: number, to?: number): HostHistory => ({
  past: {
    readAt: NOON,
    earlierBoots: [],
    contacts: peers.flatMap((peer) => [
      { wall: ago(from), peer: name(peer), isLost: true },
      ...(to === undefined ? [] : [{ wall: ago(to), peer: name(peer), isLost: false }]),
    ]),
  },
});

describe('the events of hosts', () => {
  it.each<readonly [string, readonly HostHistory[], readonly string[]]>([
    [
      'a rolling restart is one line',
      [90, 60, 30].map((at) => unit([stopped(at + 5), started(at)])),
      ['30 info a b c: weave restarted'],
    ],
    ['a weave that stays stopped is a warning', [unit([stopped(60)])], ['60 warning a: weave stopped']],
    [
      'a boot without a stop is a crash',
      [unit([started(900), started(50)], ago(60))],
      [
        '50 info a: weave started',
        '60 warning a: booted after a crash or power cut',
        '900 info a: weave started',
      ],
    ],
    [
      'a loop of failures is one line',
      [unit([failed(90), started(85), failed(60), started(55), failed(30)])],
      ['30 critical a: weave failed (exit code 1; 3 failures in 1 min)'],
    ],
    [
      'a partition is one loss, and one return',
      [lost([2], 600, 200), lost([2], 590, 200), lost([0, 1], 580, 200)],
      ['200 good c: reachable again from a b', '600 critical c: unreachable from a b'],
    ],
    [
      'the loss of a peer that has stopped is no second event',
      [lost([2], 599), {}, unit([stopped(600)])],
      ['600 warning c: weave stopped'],
    ],
    ['the loss of a removed peer is none', [lost([7], 599)], []],
  ])('%s', (_, histories, lines) => expect(linesOf(withHistories(mesh(3), histories))).toEqual(lines));

  type Message = readonly [seconds: number, text: string];
  const [start, stop, end] = ['Started W.', 'Stopped W.', 'weave.service: Deactivated successfully.'];
  const launch: readonly Message[] = [
    [904, start],
    [897, end],
  ];
  const attached = 'info a: unit started, weave kept running';
  const launched = '904 info a: weave started';

  // The numbers are how many seconds ago the running container started, and the host booted.
  it.each<readonly [string, readonly Message[], number, number | null, readonly string[]]>([
    ['adopt does not start weave', [...launch, [600, start]], 900, null, [`600 ${attached}`, launched]],
    ['adopt right after the launch', [...launch, [880, start]], 900, null, [`880 ${attached}`, launched]],
    [
      'adopt after a launch by hand',
      [[600, start]],
      900,
      null,
      [`600 ${attached}`, '900 info a: weave started'],
    ],
    [
      'a restart of only the unit',
      [
        [898, start],
        [605, stop],
        [600, start],
      ],
      900,
      null,
      [`600 ${attached}`, '898 info a: weave started'],
    ],
    [
      'a real restart right after a start',
      [
        [104, start],
        [102, stop],
        [95, start],
      ],
      100,
      null,
      ['95 info a: weave restarted', '104 info a: weave started'],
    ],
    [
      'a real start by the new unit',
      [...launch, [600, start]],
      603,
      null,
      ['600 info a: weave started', launched],
    ],
    [
      'a crash after adopt',
      [...launch, [600, start], [50, start]],
      53,
      60,
      [
        '50 info a: weave started',
        '60 warning a: booted after a crash or power cut',
        "600 info a: weave's unit started",
        launched,
      ],
    ],
  ])('tell the unit from weave: %s', (_, messages, containerAge, uptime, lines) => {
    const output = [
      HISTORY_BEGIN,
      ...messages.map(([seconds, text]) => `= journal ${iso(seconds)} a systemd[1]: ${text}`),
      ...(uptime === null ? [] : [`= uptime ${uptime}`]),
      HISTORY_END,
    ].join('\n');
    const container = known(containerFacts({ startedAt: iso(containerAge) }));
    const history = readHistory(output, ['unit'], { wall: NOON, skew: 0, facts: hostFacts({ container }) });
    expect(linesOf(withHistories(mesh(3), [history ?? {}]))).toEqual(lines);
  });

  it.each<readonly [string, readonly UnitEvent[], Absence['kind'], number, boolean]>([
    ['a failure that the host tells, too', [failed(62)], 'stopped', 60, false],
    ['the return after it', [failed(100), started(64)], 'back', 60, false],
    ['a weave that is slow to start', [stopped(100), started(58)], 'hung', 60, false],
    ['a weave that hangs later', [stopped(100), started(90)], 'hung', 60, true],
    ['a host that is down during its reboot', [stopped(200), started(30)], 'down', 60, false],
    ['a host that goes down long after weave has stopped', [stopped(900)], 'down', 60, true],
    ['a stop that the host has not told yet', [stopped(900), started(800)], 'stopped', 60, true],
  ])('and what the console saw: %s', (_, events, kind, seconds, isShown) => {
    const absence = { kind, groups: [[address(0)]] };
    const seen = [
      { wall: ago(seconds), peer: address(0), severity: 'critical', text: 'seen', absence } as const,
    ];
    expect(
      linesOf(withHistories(mesh(3), [unit(events)]), { seen }).some((line) => line.endsWith('seen')),
    ).toBe(isShown);
  });

  it('and a host that falls silent, and is then found down, make one line', () => {
    const event = (seconds: number, kind: Absence['kind'], text: string, what?: string) =>
      ({
        wall: ago(seconds),
        peer: address(0),
        severity: 'critical',
        text,
        what,
        absence: { kind, groups: [[address(0)]] },
      }) as const;
    const seen = [
      event(10, 'down', 'a: down', 'down'),
      event(12, 'down', 'a is down'),
      event(50, 'silent', 'a: no SSH', 'no SSH'),
    ];
    expect(linesOf(mesh(3), { seen })).toEqual(['10 critical a: down']);
  });

  it('give the uptimes', () => {
    const [first, second] = viewOf(withHistories(mesh(2), [unit([started(50)], ago(60))])).peers;
    expect(
      [first, second].flatMap((peer) => (peer ? [weaveUptime(peer, NOON), hostUptime(peer, NOON)] : [])),
    ).toEqual([50_000, 60_000, null, null]);
  });
});

describe('a change is one line', () => {
  const about = {
    id: 'abc123',
    epoch: 1,
    who: 'anna@a',
    procedure: 'remove-peer',
    target: address(2),
    reason: 'OPS-1',
    startedAt: iso(600),
  };
  const taken: LockNote = { did: 'taken', ...about };
  const released = (over: Partial<LockNote> = {}): LockNote => ({ ...taken, did: 'released', ...over });
  const done = { at: iso(60), outcome: 'finished' };
  const bob = { who: 'bob@b', epoch: 2, startedAt: iso(120) };
  const unlock = { ...bob, procedure: 'break-lock', target: null, reason: 'anna is away' };
  const step = { index: 3, of: 9, id: 'stop', sent: 'this', place: { index: 2, of: 5 } } as const;
  const record: LockRecord = {
    ...about,
    session: 'session',
    cluster: 'c',
    user: 'root',
    version: '',
    step,
    beat: 0,
    peers: [],
    survivors: null,
  };
  const hostsWith = (notes: readonly unknown[], skew = 0) => {
    const lines = notes.map((note) => (typeof note === 'string' ? note : JSON.stringify(note)));
    // The second peer went down after the first note.
    return withHistories(
      mesh(3),
      [lines, lines.slice(0, 1), lines].map((own) => ({ changes: known(own) })),
      skew,
    );
  };

  it.each<readonly [string, readonly unknown[], string | null, string]>([
    ['done', [taken, released(done)], 'free', '60 good Remove c: done, anna@a, OPS-1'],
    [
      'done, with its own title',
      [taken, released({ ...done, title: 'Remove h9 (10.0.0.9)' })],
      'free',
      '60 good Remove h9: done, anna@a, OPS-1',
    ],
    [
      'with failing traffic',
      [taken, released({ ...done, outcome: 'traffic' })],
      'free',
      '60 warning Remove c: finished, but traffic fails, anna@a, OPS-1',
    ],
    [
      'as version 0.1.0 wrote it',
      [taken, released()],
      'free',
      '600 info Remove c: ended, result not recorded, anna@a, OPS-1',
    ],
    [
      'with an outcome of a later version',
      [taken, released({ ...done, outcome: 'constructor' })],
      'free',
      '60 info Remove c: ended, result not recorded, anna@a, OPS-1',
    ],
    ['running', [taken], 'held', '600 info Remove c: running, anna@a, OPS-1'],
    ['known from the lock alone', [], 'held', '600 info Remove c: running, anna@a, OPS-1'],
    ['paused', [taken], 'left-behind', '600 warning Remove c: paused at step 2 of 5, anna@a, OPS-1'],
    ['without an end', [taken], 'free', '600 info Remove c: result not known, anna@a, OPS-1'],
    [
      'finished by somebody else',
      [taken, { ...taken, ...bob, did: 'taken over' }, released({ ...bob, ...done })],
      'free',
      '60 good Remove c: finished by bob@b, started by anna@a, OPS-1',
    ],
    [
      'force-unlocked',
      [taken, { ...taken, ...unlock, did: 'taken over' }, released(unlock)],
      'free',
      '120 warning Remove c: force-unlocked by bob@b (anna is away), started by anna@a, OPS-1',
    ],
    [
      'among broken and hostile lines',
      ['{"did":', '[]', { ...taken, who: '\u001b[2Jeve\n@x' }],
      null,
      '600 info Remove c: result not known, eve @x, OPS-1',
    ],
  ])('%s', (_, notes, kind, line) => {
    const lock = kind === null ? null : { kind, record: kind === 'free' ? null : record };
    expect(linesOf(hostsWith(notes), { lock })).toEqual([line]);
  });

  it("dated without the error of the first peer's clock", () => {
    expect(linesOf(hostsWith([taken, released()], 300_000))).toEqual([expect.stringMatching(/^900 /)]);
  });
});

describe('a peer that was down before the console connected', () => {
  const rest = (id: number) => ({
    sees: [0, 1],
    connections: [live(1 - id)],
    ipam: { entries: [entry('10.32.0.0', 0), entry('10.32.1.0', 1), entry('10.32.2.0', 2, 0, false)] },
  });
  const hosts = [...mesh(3, { 0: rest(0), 1: rest(1) }).slice(0, 2), hostState(address(2), silent())];
  const witnessed = withHistories(hosts, [lost([2], 250), lost([2], 240)]);
  const exited = { container: known(containerFacts({ status: 'exited' })) };
  const firstSeen = new Map([[`owner-unreachable ${address(2)}`, NOON]]);
  const onsetOf = (some: readonly HostState[], seenSince: number) =>
    collectFindings(viewOf(some)).flatMap((finding) => provenOnset(viewOf(some), finding, seenSince) ?? []);

  it('is dated by the other peers', () => {
    expect(linesOf(witnessed, { firstSeen })).toEqual(['250 critical c: unreachable from a b']);
    expect(onsetOf(witnessed, NOON)).toEqual([ago(240)]);
  });

  it('is listed without a date if they logged nothing', () => {
    expect(linesOf(hosts, { firstSeen })).toEqual(['0 warning Noticed: c is down']);
    expect(onsetOf(hosts, NOON)).toEqual([]);
  });

  it('lends no age to a later outage', () => expect(onsetOf(witnessed, NOON + 60_000)).toEqual([]));

  it('is named as a gap', () => {
    expect(timelineGaps(viewOf(witnessed))).toEqual([
      "c can't be read, so boots and starts of weave there are missing.",
    ]);
  });

  it.each([
    ['has the age that its host tells', runKey(hostFacts(exited)), [ago(300)]],
    ['has none from an older history', 'another run', []],
  ])('unlike a stopped weave, which %s', (_, key, onset) => {
    const history = { unit: { runKey: key, bootedAt: null, events: [stopped(300)] } };
    const halted = mesh(3).map((host, at) =>
      at === 0 ? { ...host, poll: down, reading: facts(exited), history } : host,
    );
    expect(onsetOf(halted, NOON)).toEqual(onset);
  });
});

it('says once what all hosts withhold', () => {
  const because = 'this user may not read it';
  const history = {
    unit: { runKey: '', bootedAt: null, events: [], noJournal: because },
    changes: { known: false, because },
  } as const;
  expect(timelineGaps(viewOf(withHistories(mesh(2), [history, history])))).toEqual([
    'The journal of a b is not known: this user may not read it. Only the last boot, start and stop are shown.',
    'Changes by others may be missing. The audit log of a b is not known: this user may not read it.',
  ]);
});
