import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { isRebooted } from '../checks/service/service.ts';
import { maintenanceOf, type Step } from '../steps/step.ts';
import { isUnreachable } from './absence.ts';
import { readHostsEffect } from './evidence.ts';
import type { Run } from './run.ts';
import { markStepVerified } from './run-steps.ts';
import { type RunUpdate, verifyingSince, withEffects, withPhase } from './run-update.ts';

// The two ends of the work on a host: a reboot, which needs no key, and a person's word. Neither sends a command.

/** Returns how far the reboot of a host has come; null if none is seen. */
export function rebootStage(context: CheckContext, id: HostAddress): 'away' | 'booted' | null {
  if (isUnreachable(context, id)) return 'away';
  return isRebooted(context, id) ? 'booted' : null;
}

/** Begins to wait for the end of a reboot that is seen. Returns null if there is none. */
export function followReboot(run: Run, step: Step, context: CheckContext): RunUpdate | null {
  const work = maintenanceOf(step);
  if (!work || rebootStage(context, work.host) === null) return null;
  return withEffects(withPhase(run, verifyingSince(context.now)), readHostsEffect(step));
}

/** Whether a person may say now that the work on a host is done without a reboot. */
export function canEndWork({ context, lock, phases, at }: Run, step: Step): boolean {
  const work = maintenanceOf(step);
  const isOpen = phases[at]?.phase === 'ready' || phases[at]?.phase === 'verifying';
  if (!work || work.mustReboot || !isOpen || !context || lock.kind !== 'held') return false;
  return rebootStage(context, work.host) === null;
}

export const WORK_IS_DONE = 'my work is done';

/** Logs that the work on a host is done, and goes on to the start of its weave. */
export function onWorkDone(run: Run, step: Step, now: Millis): RunUpdate {
  if (!run.context || !canEndWork(run, step)) return withEffects(run);
  const [next, effects] = markStepVerified(run, step, { ...run.context, now }, false, []);
  return withEffects(next, { kind: 'said', step: step.id, words: WORK_IS_DONE }, ...effects);
}
