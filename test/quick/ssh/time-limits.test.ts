import { expect, it } from 'vitest';
import { createTimeLimits } from '../../../source/ssh/time-limits.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

const setUp = (timeout?: number) => {
  const time = fakeClock();
  return { ...time, limits: createTimeLimits(inventoryPeer({ timeout }), time.clock) };
};

it.each([
  ['a quick host under load', '= pace 0 12.00 2\n', 50, 1],
  ['a distant host', '= pace 1 0.10 2\n', 1_900, 1],
  ['a host without /proc', '= pace 0  0\n', 50, 1],
  ['a host that starts programs slowly', 'Welcome\n= pace 6 9.50 1\n', 900, 6],
  ['a host that starts commands slowly', '= pace 0 9.50 1\n', 15_000, 7],
  ['a host that claims to need hours', '= pace 999999 9.50 1\n', 50, 10],
])('finds the factor of %s', (_, output, delay, factor) => {
  const { limits } = setUp();
  limits.noteLogin(4_000);
  expect(limits.factor()).toBe(4);
  limits.noteProbe(output, delay);
  expect(limits.factor()).toBe(factor);
});

it('extends a wait that has begun, multiplies by the config, and forgets after a while', async () => {
  const { limits, advance } = setUp(10_000);
  let isLate = false;
  limits.after(1_000, () => {
    isLate = true;
  });
  await advance(1_500);
  limits.noteProbe('= pace 5 1.00 1\n', 100);
  await advance(8_400);
  expect([isLate, limits.silenceFactor()]).toEqual([false, 6]);
  await advance(100);
  limits.noteProbe('= pace 0 1.00 1\n', 100);
  expect([isLate, limits.factor()]).toEqual([true, 10]);
  await advance(120_000);
  limits.noteProbe('= pace 0 1.00 1\n', 100);
  expect(limits.factor()).toBe(2);
});
