import { expect, it } from 'vitest';
import { createQueue } from '../../../source/base/queue.ts';
import { parseStamps } from '../../../source/remote/stamps.ts';
import { repeatReadings } from '../../../source/session/polling/readings.ts';
import { facts, problem } from '../../support/cluster/host-state.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

const atRest = { isCalm: true, editSeenAt: -1, isAskedAt20: false, reading: facts() };
const everyTime = [0, 15, 30, 45, 60];

it.each([
  ['a host at rest once a minute', {}, [0, 56]],
  ['an edited file at the next look', { editSeenAt: 30 }, [0, 30]],
  ['at once on request', { isAskedAt20: true }, [0, 20]],
  ['each time while weave is down', { isCalm: false }, everyTime],
  ['each time while readings fail', { reading: { kind: 'none' as const, at: 0, why: problem() } }, everyTime],
])('reads %s', async (_, given, expected) => {
  const { isCalm, editSeenAt, isAskedAt20, reading } = { ...atRest, ...given };
  const { clock, advance } = fakeClock(0);
  const second = () => Math.round(clock.now() / 1000);
  const seconds: number[] = [];
  const loop = repeatReadings(
    { read: async () => reading, areFilesUnchanged: async () => second() !== editSeenAt },
    () => ({ readInterval: 15_000, isCalm }),
    () => seconds.push(second()),
    createQueue(1),
    clock,
  );
  loop.askSoon();
  await advance(20_000);
  if (isAskedAt20) loop.askSoon();
  await advance(41_000);
  expect(seconds).toEqual(expected);
});

it('a debt that a lock has hidden from the account is no news', () => {
  const keyFor = (error: string) => {
    const stdout = `weave-console-stamps boot\nstamp 7 12 30 x\nstat: cannot statx 'debt': ${error}\n`;
    return parseStamps({ kind: 'exited', code: 0, stdout, stderr: '', took: 1 }, 2, 1)?.key;
  };
  expect(keyFor('Permission denied')).toBe('boot\nstamp 7 12 30 x\n');
  expect(keyFor('No such file or directory')).toBe(keyFor('Permission denied'));
});

it.each([
  ['a file', 'stamp 7 12 30 1970-01-01 00:00:07.1 +0000', 7000],
  ['a missing file', "stat: cannot statx 'a': No such file or directory", 0],
  ['nothing of a file that is hidden', "stat: cannot statx 'a': Permission denied", undefined],
  ['nothing without stat', 'stamps: 5: stat: not found', undefined],
  ['nothing from an answer that was cut off', '', undefined],
])('stamps tell the last change of %s', (_, line, changedAt) => {
  const stdout = `Welcome\nweave-console-stamps boot\n${line}\n`;
  expect(parseStamps({ kind: 'exited', code: 0, stdout, stderr: '', took: 1 }, 1)?.changedAt).toBe(changedAt);
});
