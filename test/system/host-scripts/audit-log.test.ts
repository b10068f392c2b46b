import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parsePeerLock } from '../../../source/lock/answers.ts';
import { FORCE_UNLOCK, formatLockNote, parseLockNote } from '../../../source/lock/note.ts';
import type { LockRecord } from '../../../source/lock/record.ts';
import { commandLine, revealInput } from '../../../source/remote/command.ts';
import { readLockCommand } from '../../../source/remote/lock/read.ts';
import { LockPeer } from '../../support/lock/lock-peer.ts';
import { aRecord } from '../../support/lock/lock-record.ts';
import { needs } from '../../support/runner/requirements.ts';

const note = (over: Partial<LockRecord>, outcome?: string) =>
  formatLockNote(
    outcome ? 'released' : 'taken',
    aRecord({ id: 'abc123', epoch: 1, procedure: 'remove-peer', target: 'web3', ...over }),
    0,
    { outcome },
  );

const sumUp = (lines: readonly string[]) =>
  execFileSync('awk', ['-f', 'source/remote/scripts/probe/changes.awk'], {
    input: lines.join('\n'),
    encoding: 'utf8',
  }).trim();

it.each([
  ['a change that has begun', [note({})], 'abc123 remove-peer - web3 - - -'],
  [
    'its ending',
    [note({ addresses: ['10.0.0.3'] }), note({}, 'finished')],
    'abc123 remove-peer finished web3 - 10.0.0.3 -',
  ],
  ['new hosts', [note({ procedure: 'add-peers', newHosts: ['a', 'b'] })], 'abc123 add-peers - web3 a,b - -'],
  ['a change of all peers', [note({ procedure: 'set', target: null })], 'abc123 set - - - - -'],
  [
    'a force unlock',
    [note({}), note({ procedure: FORCE_UNLOCK, target: null }, 'untouched')],
    'abc123 remove-peer given-up web3 - - -',
  ],
  [
    'a reason that looks like a field',
    [note({ reason: '","outcome":"finished' })],
    'abc123 remove-peer - web3 - - -',
  ],
  [
    'the peer name, even from the last note alone',
    [note({ peerName: '02:00:00:00:00:03' }, 'finished')],
    'abc123 remove-peer finished web3 - - 02:00:00:00:00:03',
  ],
  ['no restart', [note({ procedure: 'restart-peer' })], ''],
])('the probe and its model sum up %s', (_, log, expected) => {
  expect([sumUp(log), Object.assign(new LockPeer(), { log }).changes()]).toEqual([expected, expected]);
});

it('the probe skips torn lines, and keeps the last 100 changes', () => {
  const log = Array.from({ length: 150 }, (_, at) => note({ id: `change-${at}` }));
  const lines = sumUp([...log, note({}).slice(9), note({}).slice(0, -9)]).split('\n');
  expect([lines.length, lines.at(-1)]).toEqual([100, 'change-149 remove-peer - web3 - - -']);
});

it('a half-written note lends no field to the one that follows it on its line', () => {
  const line = note({ id: 'def456', procedure: 'add-peer' }).slice(0, -9) + note({}, 'finished');
  expect([sumUp([line]), parseLockNote(line)?.id]).toEqual([
    'abc123 remove-peer finished web3 - - -',
    'abc123',
  ]);
});

it('a reading of the lock has the changes that have ended', needs('flock'), () => {
  const stateDir = mkdtempSync(join(tmpdir(), 'weave-console-log-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  writeFileSync(join(stateDir, 'lock.log'), `${note({ epoch: 2 }, 'given-up')}\n${note({ id: 'def456' })}\n`);
  const command = readLockCommand({ stateDir, runtimeDir: join(stateDir, 'run') }, '');
  const stdout = execFileSync('sh', ['-c', commandLine(command, { sudo: false })], {
    input: revealInput(command),
    encoding: 'utf8',
  });
  expect(parsePeerLock({ kind: 'exited', code: 0, stdout, stderr: '', took: 0 })).toMatchObject({
    ended: new Map([['abc123', 2]]),
  });
});
