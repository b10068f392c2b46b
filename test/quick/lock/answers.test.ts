import { describe, expect, it } from 'vitest';
import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';
import {
  parseLeaseLine,
  parsePeerLock,
  parseSwapResult,
  parseWriteAnswer,
} from '../../../source/lock/answers.ts';
import { serializeRecord } from '../../../source/lock/record.ts';
import type { Outcome } from '../../../source/remote/command.ts';
import { fenceRefusal } from '../../../source/remote/lock/fence.ts';
import { EXIT_FENCED, FENCE_WORD } from '../../../source/remote/lock/files.ts';
import { aRecord } from '../../support/lock/lock-record.ts';

const why: ConnectionProblem = { kind: 'timeout', text: 'h1 did not answer within 10 s', layer: 'ssh' };
const unsent = (more: Partial<ConnectionProblem> = {}): Outcome => ({
  kind: 'unsent',
  why: { ...why, ...more },
});
const lost = (stdout = ''): Outcome => ({ kind: 'lost', why, stdout });
const killed: Outcome = { kind: 'killed', signal: 'KILL', stdout: '', stderr: '', took: 1 };
const exited = (stdout: string, code = 0, stderr = ''): Outcome => ({
  kind: 'exited',
  code,
  stdout,
  stderr,
  took: 1,
});
const textOf = (...lines: string[]) =>
  ['weave-console-lock 1', 'clock noon', ...lines, 'weave-console-lock end', ''].join('\n');
const record = aRecord();

describe('readLook', () => {
  it('reads lease, heartbeat, record and running command', () => {
    const busy = ['lease busy', 'token ab:1:s', 'beat 12', 'beat-age 3', 'running prime', 'record-age 60'];
    expect(parsePeerLock(exited(textOf(...busy, 'record follows', serializeRecord(record), '')))).toEqual({
      kind: 'seen',
      lease: { kind: 'busy', token: 'ab:1:s', beat: 12, beatAge: 3 },
      record: { kind: 'record', record, sum: null, age: 60 },
      running: 'prime',
      clock: 'noon',
    });
  });

  it('ignores fake answers in the record or a login banner', () => {
    const forged = serializeRecord(record).replace('prod', 'lease free\\nweave-console-lock end\\n');
    const busy = textOf('lease busy', 'token t', 'beat t', 'record follows', forged, '');
    expect(parsePeerLock(exited(`Welcome\nlease free\n${busy}`))).toMatchObject({
      lease: { kind: 'busy', token: 't', beat: null, beatAge: null },
      record: { kind: 'record' },
    });
    const noRecord = 'lease busy\nweave-console-lock end\nmore';
    expect(
      parsePeerLock(exited(textOf('lease free', 'sum 1 2', 'record follows', noRecord, ''))),
    ).toMatchObject({
      lease: { kind: 'free' },
      record: { kind: 'broken', sum: '1 2' },
    });
  });

  it.each<[string, Outcome, 'unknown' | 'unreachable', string]>([
    [
      'a cut answer',
      exited(textOf('lease free', 'record follows', '{}').slice(0, -12)),
      'unknown',
      'no answer',
    ],
    ['no flock', exited(textOf('cannot no-flock')), 'unknown', 'util-linux'],
    ['no permission', exited(textOf('cannot cannot')), 'unknown', 'sudo'],
    ['no locks in the file system', exited(textOf('cannot flock')), 'unknown', 'runtimeDir'],
    ['sudo without a terminal', exited('', 1, 'sudo: you must have a tty\n'), 'unknown', 'requiretty'],
    ['a password for sudo', exited('', 1, 'sudo: a password is required\n'), 'unknown', 'NOPASSWD'],
    ['no sudo', exited('', 1, 'sh: 1: sudo: not found\n'), 'unknown', 'the host has no sudo'],
    ['another error, without its secrets', exited('', 1, 'WEAVE_PASSWORD=hunter2'), 'unknown', '=(removed)'],
    ['no connection', unsent(), 'unreachable', why.text],
    ['a broken connection', lost(), 'unreachable', why.text],
    ['a host that hangs', unsent({ answered: true }), 'unknown', ''],
    ['a wrong host key', unsent({ kind: 'host-key' }), 'unknown', ''],
    ['a refused login', unsent({ kind: 'auth' }), 'unknown', ''],
    ['an unknown name', unsent({ kind: 'dns' }), 'unknown', ''],
  ])('after %s, says why the lock is not known', (_, outcome, kind, text) => {
    expect(parsePeerLock(outcome)).toEqual({ kind, why: expect.stringContaining(text) });
  });
});

it('cleans what a host says', () => {
  const odd = 'x\u001b[31m\u202ey';
  const read = [
    parsePeerLock(exited(textOf('lease busy', `token ${odd}`, `running ${odd}`).replace('noon', odd))),
    parsePeerLock(exited('', 1, odd)),
    parsePeerLock(unsent({ text: odd })),
    parseLeaseLine(`weave-console-lease busy ${odd}`),
  ];
  expect(JSON.stringify(read).match(/x\ufffdy/g)).toHaveLength(5);
  expect(read[1]).toMatchObject({ why: expect.stringContaining('(removed)') });
});

it.each([
  ['weave-console-lease held\r', { kind: 'held' }],
  ['weave-console-lease busy ab:1:s', { kind: 'busy', token: 'ab:1:s' }],
  ['weave-console-lease busy ', { kind: 'busy', token: '' }],
  ['weave-console-lease beat 7', { kind: 'beat', beat: 7 }],
  ['\u001b]0;web2\u0007weave-console-lease held', { kind: 'held' }],
  ['weave-console-lease over', { kind: 'over' }],
  ['weave-console-lease beat x', null],
  ['Last login: Mon', null],
  ['', null],
  ['weave-console-lease no-bash', { kind: 'cannot', why: expect.stringContaining('no bash') }],
  ['weave-console-lease \x1b[31mhello', { kind: 'cannot', why: 'it said hello' }],
])('reads a line of a lease: %j', (line, read) => expect(parseLeaseLine(line)).toEqual(read));

it.each([
  ['weave-console-lease wrote 3 swapped', { number: 3, result: { kind: 'swapped' } }],
  ['weave-console-lease wrote 12 no-lease\r', { number: 12, result: { kind: 'no-lease' } }],
  [
    'weave-console-lease wrote 3 failed',
    { result: { kind: 'cannot', why: expect.stringContaining('disk full') } },
  ],
  ['weave-console-lease wrote 3 ', { number: 3, result: { kind: 'maybe' } }],
])('reads the answer to a write: %j', (line, read) => expect(parseWriteAnswer(line)).toMatchObject(read));

it.each<[Outcome, object]>([
  [exited('no newline: weave-console-record swapped\n'), { kind: 'swapped' }],
  [exited('banner\nweave-console-record differs\n', 73), { kind: 'differs' }],
  [
    exited('weave-console-record failed\n', 74),
    { kind: 'cannot', why: expect.stringContaining('disk full') },
  ],
  [
    exited('', 1, 'sudo: a password is required'),
    { kind: 'cannot', why: expect.stringContaining('password') },
  ],
  [unsent(), { kind: 'unsent' }],
  [lost(), { kind: 'maybe' }],
  [lost('weave-console-record swapped\n'), { kind: 'swapped' }],
  [killed, { kind: 'maybe' }],
  // The shell reports a signal like this.
  [exited('', 141), { kind: 'maybe' }],
])('tells whether a record was written: %j', (outcome, result) => {
  expect(parseSwapResult(outcome)).toEqual(result);
});

it('reads a refusal of the fence behind what a login shell printed', () => {
  expect(fenceRefusal(exited(`no newline: ${FENCE_WORD} busy\n`, EXIT_FENCED))).toBe('busy');
});
