import { expect, it } from 'vitest';
import { createHostReadings } from '../../../../source/session/change/host-readings.ts';
import { facts } from '../../../support/cluster/host-state.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

it.each([
  { name: 'a refresh leaves a slow host a rest', took: 40_000, pause: 9_000, renews: true, readings: 1 },
  { name: 'a refresh follows that rest', took: 40_000, pause: 10_000, renews: true, readings: 2 },
  { name: 'a quick host needs hardly any', took: 1_000, pause: 250, renews: true, readings: 2 },
  { name: 'a new step does not wait for it', took: 40_000, pause: 0, renews: false, readings: 2 },
])('$name', async ({ took, pause, renews, readings }) => {
  const { clock, advance } = fakeClock(0);
  let count = 0;
  const readHost = async () => {
    count += 1;
    await new Promise<void>((resolve) => clock.after(took, resolve));
    return facts();
  };
  const { read } = createHostReadings(
    readHost,
    clock,
    () => false,
    () => {},
  );
  read(['h1']);
  await advance(took);
  await advance(pause);
  read(['h1'], renews);
  expect(count).toBe(readings);
});
