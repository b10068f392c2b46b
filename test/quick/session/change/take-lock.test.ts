import { expect, it } from 'vitest';
import { takeLock } from '../../../../source/session/change/take-lock.ts';
import type { HeldLock } from '../../../../source/session/lock/held-lock.ts';
import { aRecord } from '../../../support/lock/lock-record.ts';
import { request } from '../../../support/lock/lock-request.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

it('says before a takeover how long it has seen the old lease free, and no longer', async () => {
  const { clock, advance } = fakeClock();
  const seen: (number | undefined)[] = [];
  const why = { kind: 'too-soon', wait: 2_000, record: aRecord() } as const;
  const unexpected = () => {
    throw new Error('this is not used here');
  };
  const taking = takeLock(
    {
      status: unexpected,
      acquire: async ({ silentFor }) => {
        seen.push(silentFor);
        return seen.length < 3
          ? { ok: false, result: { kind: 'refused', why, leftOn: [] } }
          : { ok: true, lock: {} as HeldLock };
      },
    },
    clock,
    request(['p1']),
    { forbidden: null, consent: undefined },
    unexpected,
  );
  await advance(2_000);
  await advance(2_000);
  expect(await taking).toMatchObject({ ok: true });
  expect(seen).toEqual([0, 2_000, 4_000]);
});
