import { expect, it } from 'vitest';
import { trySchedules } from '../support/lock/lock-schedules.ts';
import { byDepth } from '../support/runner/depth.ts';

const SCHEDULES = Number(process.env.LOCK_SCHEDULES ?? byDepth({ sample: 200, full: 2_200 }));

it(`has one holder at most on ${SCHEDULES} schedules in which leases live as long as they should`, () => {
  expect(() => trySchedules(SCHEDULES, { rude: false })).not.toThrow();
});

it(`lets one at most change anything on ${SCHEDULES} schedules in which leases also end unheard`, () => {
  expect(() => trySchedules(SCHEDULES, { rude: true })).not.toThrow();
});
