import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { check } from '../checks/check.ts';
import { warn } from '../checks/result.ts';
import type { Procedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { commandOf, type Step } from './step.ts';

// A change of all peers leaves the observers out.

/** Whether the steps may cut an observer off. Peers restart together for the settings that all must share. */
const mayCutOff = (steps: readonly Step[]): boolean =>
  steps.some((step) => commandOf(step)?.weave === 'restarts');

const leavesOut = (observers: readonly HostAddress[]): Message =>
  msg`This change leaves out the observers: ${listHosts(observers)}.`;

/** Returns the line of a plan about the observers, unless it has a warning of them. */
export const describeLeftOutObservers = (
  steps: readonly Step[],
  observers: readonly HostAddress[],
): readonly Message[] => (observers.length === 0 || mayCutOff(steps) ? [] : [leavesOut(observers)]);

/** Adds a warning to a change that may cut the observers off. */
export function withObserverWarning(
  stepsOf: Procedure['steps'],
  observers: readonly HostAddress[],
): Procedure['steps'] {
  if (observers.length === 0) return stepsOf;
  const warning = check('observers', 'The change reaches every peer', () =>
    warn(msg`${leavesOut(observers)} A new password or port cuts them off until you give it to them, too.`),
  );
  return memoize((saved: SavedState) => {
    const steps = stepsOf(saved);
    if (!mayCutOff(steps)) return steps;
    return steps.map((step, at) =>
      at === 0 ? { ...step, preconditions: [...step.preconditions, warning] } : step,
    );
  });
}
