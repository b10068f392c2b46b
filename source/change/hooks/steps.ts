import type { HostAddress } from '../../host/inventory.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';
import {
  alsoReading,
  alsoSaving,
  FINAL_CHECK_ID,
  hostAddresses,
  isAlreadyDone,
  type Step,
  startsWeave,
  stepHosts,
  stopsWeave,
} from '../steps/step.ts';
import { withAfterStartSteps } from './after-start.ts';
import { announcingDrain, awaitsStop, drainingAhead, wrappedInHooks } from './before-stop.ts';
import { drainingSteps, dueHosts, firstOfGroup } from './occasions.ts';
import { captureHooks, type HookedChange, plannedHosts } from './state.ts';
import { hookWarnings, warnOfUnplannedHooks } from './warnings.ts';

/**
 * Returns the steps of a change, extended by before-stop and after-start. They must have their restores, and no jobs
 * yet. The hosts `joining` are new.
 */
export function withHookSteps(
  steps: readonly Step[],
  saved: SavedState,
  change: HookedChange,
  joining: readonly HostAddress[],
): readonly Step[] {
  const due = dueHosts(steps, hostAddresses(change.hosts));
  if (due['after-start'].length === 0) return steps;
  const draining = drainingSteps(steps);
  const removal = draining.find((step) => !stopsWeave(step));
  // A removal disables the unit first, which a failed hook must find untouched.
  const startOfRemoval = removal && firstOfGroup(steps, removal);

  const withDrain = (step: Step): Step => {
    const warned = { ...step, preconditions: [...step.preconditions, warnOfUnplannedHooks(stepHosts(step))] };
    const wrapped = wrappedInHooks(warned, saved, change, true);
    const runsHere = (context: CheckContext, id: HostAddress) =>
      !startOfRemoval || (isAlreadyDone(startOfRemoval, context) && !awaitsStop(context, id, change.id));
    return announcingDrain(
      step.on === null ? drainingAhead(wrapped, saved, change) : wrapped,
      saved,
      change,
      runsHere,
    );
  };

  const extended = steps.map((step, index) => {
    if (index === 0) {
      const preconditions = [...step.preconditions, ...hookWarnings(change.hosts, due, joining)];
      return alsoSaving({ ...step, preconditions }, (context) => captureHooks(context, due));
    }
    if (draining.includes(step)) return withDrain(step);
    if (step === startOfRemoval) return announcingDrain(drainingAhead(step, saved, change), saved, change);
    if (stopsWeave(step) || startsWeave(step)) return wrappedInHooks(step, saved, change, false);
    return step.id === FINAL_CHECK_ID ? alsoReading(step, readsOn(plannedHosts(saved, 'after-start'))) : step;
  });
  return withAfterStartSteps(extended, saved, change);
}
