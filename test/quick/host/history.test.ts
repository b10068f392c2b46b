import { describe, expect, it } from 'vitest';
import {
  HISTORY_BEGIN,
  HISTORY_END,
  type HistoryMoment,
  historyParts,
  readHistory,
} from '../../../source/host/history.ts';
import { parseLogLine } from '../../../source/host/log-line.ts';
import { readUnitEvents } from '../../../source/host/unit-events.ts';
import { containerFacts, hostFacts, known, unitFacts } from '../../support/cluster/host-facts.ts';

const NOON = Date.UTC(2026, 10, 23, 12);
const read = (lines: readonly string[], moment: Partial<HistoryMoment> = {}) =>
  readHistory(['banner', HISTORY_BEGIN, ...lines, HISTORY_END].join('\n'), historyParts, {
    wall: NOON,
    skew: 0,
    facts: hostFacts(),
    ...moment,
  });
const started = (time: string) =>
  `= journal 2026-11-23T${time} h1 systemd[1]: Started weave.service - Weave Net.`;

describe("systemd's messages about the unit", () => {
  const [starting, start, stopping, stop] = ['Starting W...', 'Started W.', 'Stopping W...', 'Stopped W.'];
  const ended = 'weave.service: Deactivated successfully.';
  const failed = (result: string) => `weave.service: Failed with result '${result}'.`;
  const exited = (how: string) => `weave.service: Main process exited, code=${how}`;

  it.each<readonly [string, readonly string[], string]>([
    ['a start and a stop', [starting, start, stopping, ended, stop], 'started, stopped'],
    [
      'a killed weave',
      [start, exited('exited, status=137/n/a'), failed('exit-code')],
      'started, failed killed, exit code 137',
    ],
    [
      'a killed process of the unit',
      [start, exited('killed, status=9/KILL'), failed('signal')],
      'started, failed killed by signal KILL',
    ],
    [
      'a failure in systemd 219',
      [start, exited('exited, status=2/INVALIDARGUMENT'), 'Unit weave.service entered failed state.'],
      'started, failed exit code 2',
    ],
    ['a start that times out', [starting, failed('timeout'), 'Failed to start W.'], 'start-failed timed out'],
    [
      'a bad exit code during a stop',
      [start, stopping, exited('exited, status=2'), failed('exit-code'), stop],
      'started, stopped',
    ],
    [
      'an automatic restart',
      [start, failed('exit-code'), stop, starting, start],
      'started, failed , started',
    ],
    ['a unit that only launches weave', [starting, start, ended], 'started'],
    ['a oneshot unit', [starting, ended, 'Finished W.'], 'started'],
    [
      'words that nobody knows',
      [start, exited('hunter2, status=1/hunter2'), failed('hunter2')],
      'started, failed killed by signal 1',
    ],
  ])('tell of %s', (_, texts, events) => {
    const told = readUnitEvents(texts.map((text, at) => ({ wall: NOON + at * 1000, text })));
    expect(told.map((one) => ('cause' in one ? `${one.kind} ${one.cause}` : one.kind)).join(', ')).toBe(
      events,
    );
  });
});

describe('the history of a host', () => {
  it.each<readonly [string, string, number, readonly number[]]>([
    ['in another zone', '12:00:00+0100', 0, [NOON - 3_600_000]],
    ['of a clock that is ahead', '12:09:00+00:00', 600_000, [NOON - 60_000]],
    ['of a clock that was set back since', '18:00:00+00:00', 0, [NOON]],
    ['that is none', '99:00:00+00:00', 0, []],
  ])('converts a time %s', (_, time, skew, walls) => {
    expect(read([started(time)], { skew })?.unit?.events.map(({ wall }) => wall)).toEqual(walls);
  });

  it('dates the boot by the uptime, whatever the clock says', () => {
    const lines = ['= systemd UserspaceTimestampMonotonic=2000000', '= uptime 62.00'];
    expect(read(lines, { skew: 86_400_000 })?.unit?.bootedAt).toBe(NOON - 60_000);
  });

  it('has the last start and failure for a user who may read neither journal nor audit log', () => {
    const lines = [
      '! journal cannot',
      '! change cannot',
      '= systemd ActiveEnterTimestampMonotonic=10000000',
      '= systemd InactiveEnterTimestampMonotonic=40000000',
      '= uptime 100',
    ];
    expect(read(lines, { facts: hostFacts({ unit: known(unitFacts({ active: 'failed' })) }) })).toMatchObject(
      {
        unit: {
          noJournal: 'this user may not read it',
          events: [
            { kind: 'started', wall: NOON - 90_000 },
            { kind: 'failed', wall: NOON - 60_000 },
          ],
        },
        changes: { known: false, because: 'this user may not read it' },
      },
    );
  });

  it.each([
    ['once if the unit started it', '11:00:02', 1],
    ['also if it was launched by hand', '11:30:00', 2],
  ])('has the start of the container %s', (_, time, count) => {
    const container = known(containerFacts({ startedAt: `2026-11-23T${time}.123456789Z` }));
    expect(read([started('11:00:04+0000')], { facts: hostFacts({ container }) })?.unit?.events).toHaveLength(
      count,
    );
  });

  it('keeps no text of a hostile host, and only so many lines', () => {
    const history = read([
      '! journal \u001b[2Jrun this',
      '= boot 1970-01-01T00:00:09Z',
      '= contact 2026-11-23T11:00:00Z lost \u001b]0;x\u0007',
      ...Array.from({ length: 5000 }, () => started('11:00:00+0000')),
    ]);
    expect(history?.past).toEqual({ readAt: NOON, earlierBoots: [], contacts: [] });
    expect(history?.unit?.noJournal).toBe('the host did not say why');
    expect(history?.unit?.events).toHaveLength(400);
  });

  it('is not taken from an answer that is cut off', () => {
    expect(
      readHistory(`${HISTORY_BEGIN}\n= uptime 1`, historyParts, { wall: NOON, skew: 0, facts: hostFacts() }),
    ).toBeNull();
  });
});

it.each([
  ["weave's", 'docker[765]: INFO: 2026/11/23 12:00:00.359915 connection accepted', 'connection accepted'],
  ["weave's warning", 'docker[765]: WARN: 2026/11/23 12:00:00.359915 no route', 'WARN: no route'],
  ["systemd's", 'systemd[1]: Started Weave.', 'systemd: Started Weave.'],
])('a log line has one time: %s', (_, line, text) => {
  expect(parseLogLine(`2026-11-23T13:00:00+01:00 h2 ${line}`)).toEqual({ wall: NOON, text });
});
