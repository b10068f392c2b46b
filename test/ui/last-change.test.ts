import { expect, it } from 'vitest';
import { buildChangeRecord, reconcileWithLock } from '../../source/change/history/record.ts';
import type { LockView } from '../../source/session/change/lock-view.ts';
import { lockRecord, playMaintenance } from '../support/played-change.ts';
import { models } from '../support/samples.ts';
import { openScreen } from '../support/screen.ts';
import { host } from '../support/world.ts';

/** The record of an add that was played up to this point. */
const recordUntil = async (isDone: boolean) => {
  const service = playMaintenance();
  await service.begin({ kind: 'add-peer', target: host('h6'), reason: '' });
  if (isDone) service.change().until('end', 'done');
  const record = buildChangeRecord(service.change().snapshot().log);
  if (record === null) throw new Error('The change has no log.');
  return record;
};

it.each([
  ['it is not known', null, 'not finished'],
  ['it is still left behind', { kind: 'left-behind', record: lockRecord }, 'not finished'],
  [
    'a colleague has it',
    { kind: 'held', record: { ...lockRecord, epoch: 2, who: 'ben@desk' } },
    'interrupted, then resumed by ben@desk',
  ],
  ['it is free', { kind: 'free' }, 'interrupted, then finished or unlocked'],
])('the lock tells what became of a change whose console was closed: %s', async (_, lock, result) => {
  expect(reconcileWithLock(await recordUntil(false), lock).result).toBe(result);
});

it('the dashboard shows a change that another console on this machine has finished', async () => {
  const record = await recordUntil(true);
  let lock: LockView = { kind: 'held', whose: 'you', record: lockRecord, evidence: [] };
  const screen = openScreen({
    model: models.healthy(),
    columns: 100,
    rows: 40,
    readLock: async () => lock,
    readLastRecord: () => record,
  });
  try {
    await screen.until((text) => text.includes('LOCKED'));
    lock = { kind: 'free' };
    const model = screen.session.snapshot();
    screen.session.set({ ...model, now: model.now + 60_000 });
    await screen.until((text) => /last change +Add h6.*: done/.test(text));
  } finally {
    screen.leave();
    await screen.ended;
  }
});
