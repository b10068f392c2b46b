import fc from 'fast-check';
import { expect } from 'vitest';
import { LockWorld, type Plan } from './lock-world.ts';

/**
 * Runs `count` random schedules. Never two holders; once the faults stop, nothing is left behind and a new session gets the
 * lock. `rude`: peers may free a lease before its holder can notice.
 */
export const trySchedules = (count: number, { rude }: { readonly rude: boolean }): void => {
  const plans = fc.record<Plan>({
    seed: fc.integer(),
    sessions: fc.integer({ min: 2, max: 5 }),
    peers: fc.integer({ min: 1, max: 5 }),
    faults: fc.integer({ min: 0, max: 25 }),
    rude: fc.constant(rude),
  });
  const seen = new Map<string, number>();
  const add = (what: string, count: number) => seen.set(what, (seen.get(what) ?? 0) + count);
  fc.assert(
    fc.property(plans, (plan) => {
      const world = new LockWorld(plan);
      const held = world.finish();
      for (const fault of world.faults) add(fault, 1);
      add('won', world.wins);
      add('ran', world.ran);
      expect(held).toBe(true);
      for (const peer of world.peers.values()) {
        expect(peer.lease).toBeNull();
        expect(peer.record).toBeNull();
      }
    }),
    { numRuns: count },
  );
  // Make sure that each kind of fault really happened.
  const expected = [
    'won',
    'ran',
    'crash',
    'told',
    'silent',
    'reboot',
    'freeze',
    'all',
    'one-by-one',
    ...(rude ? ['rude'] : []),
  ];
  for (const kind of expected) expect(seen.get(kind) ?? 0, kind).toBeGreaterThan(count / 10);
};
