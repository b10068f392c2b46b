import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { check } from '../checks/check.ts';
import { isSeen, lookUpHost } from '../checks/host-lookup.ts';
import type { Procedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { alsoChecking } from './builders.ts';
import { commandOf, type Step } from './step.ts';

// A change of all peers leaves the observers out.

/** Whether the steps give the peers a setting that all must share. Those are written, and then all restart together. */
const cutsOff = (steps: readonly Step[]): boolean =>
  steps.some((step) => commandOf(step)?.file) && steps.some((step) => commandOf(step)?.weave === 'restarts');

const leavesOut = (observers: readonly HostAddress[]): Message =>
  msg`This change leaves out the observers: ${listHosts(observers)}.`;

/** Returns the line of a plan about the observers. */
export const describeLeftOutObservers = (observers: readonly HostAddress[]): readonly Message[] =>
  observers.length === 0 ? [] : [leavesOut(observers)];

/** Makes the pre-check block a change that would cut a running observer off. */
export function withObserverCheck(
  stepsOf: Procedure['steps'],
  observers: readonly HostAddress[],
): Procedure['steps'] {
  if (observers.length === 0) return stepsOf;
  const noneIsCutOff = check('observers', 'No observer is cut off', (context) => {
    const running = observers.filter((id) => lookUpHost(context, id).report !== null || isSeen(context, id));
    if (running.length === 0) return null;
    return msg`The new password or port would cut off the observers, whose files the console doesn't edit: ${listHosts(running)}. Stop weave there first. Afterwards, give them the same setting, and start them.`;
  });
  return memoize((saved: SavedState) => {
    const steps = stepsOf(saved);
    return cutsOff(steps)
      ? steps.map((step, at) => (at === 0 ? alsoChecking(step, [noneIsCutOff]) : step))
      : steps;
  });
}
