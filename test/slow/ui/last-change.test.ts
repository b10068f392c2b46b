import { it } from 'vitest';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import type { LockView } from '../../../source/session/change/lock-view.ts';
import { host } from '../../support/cluster/world.ts';
import { lockRecord, playMaintenance } from '../../support/plans/played-change.ts';
import { models } from '../../support/screens/samples.ts';
import { openScreen } from '../../support/screens/screen.ts';

it('the dashboard shows a change that another console on this machine has finished', async () => {
  const service = playMaintenance();
  await service.begin({ kind: 'add-peer', target: host('h6'), reason: '' });
  const record = buildChangeRecord(service.change().until('end', 'done').snapshot().log);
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
