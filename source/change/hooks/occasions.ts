import type { HostAddress } from '../../host/inventory.ts';
import { commandOf, type Step, startsWeave, stepHosts, stopsWeave } from '../steps/step.ts';
import type { HookHosts } from './state.ts';

// Tells from what steps do to weave where hooks are due, so that no procedure has to mention them.

/** Only the reset of a running weave has a result on other hosts: it hands its addresses over. */
const resetsRunningWeave = (step: Step): boolean =>
  commandOf(step)?.weave === 'resets' && step.result !== undefined;

/** Returns the steps that take a working peer out of service. A stale one does harm, and must not wait. */
export const drainingSteps = (steps: readonly Step[]): readonly Step[] =>
  steps.filter((step) => (stopsWeave(step) && !step.isUrgent) || resetsRunningWeave(step));

/** Returns the first of the steps that are confirmed together with this one. */
export const firstOfGroup = (steps: readonly Step[], step: Step): Step =>
  (step.group && steps.find(({ group }) => group?.id === step.group?.id)) ?? step;

/** Returns the hosts on which these steps would run each hook, if it is there. */
export function dueHosts(steps: readonly Step[], peers: readonly HostAddress[]): HookHosts {
  const drained = [...new Set(drainingSteps(steps).flatMap(stepHosts))];
  return {
    ready: drained.length > 0 ? peers : [],
    'before-stop': drained,
    'after-start': [...new Set([...drained, ...steps.filter(startsWeave).flatMap(stepHosts)])],
  };
}
