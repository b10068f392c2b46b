import { expect, it } from 'vitest';
import { trySchedules } from '../support/lock-schedules.ts';

const SCHEDULES = Number(process.env.LOCK_SCHEDULES ?? 2_000);

it(`has one holder at most on ${SCHEDULES} schedules in which leases live as long as they should`, () => {
  expect(() => trySchedules(SCHEDULES, { rude: false })).not.toThrow();
}, 600_000);

it(`lets one at most change anything on ${SCHEDULES} schedules in which leases also end unheard`, () => {
  expect(() => trySchedules(SCHEDULES, { rude: true })).not.toThrow();
}, 600_000);
