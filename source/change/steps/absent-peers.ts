import type { Message } from '../../base/text/message.ts';
import type { CheckContext } from '../checks/check.ts';
import { acceptedAbsentPeers, lookUpHost } from '../checks/host-lookup.ts';
import { optionalReason, type Step } from './step.ts';

// A change can go on without a peer that is away, once a person has accepted its absence in the pre-check. This file
// decides which steps are then left out, and what remains to be done on that host.

/**
 * Whether the host of a step can't take it now: it can't be read, or the step needs its weave, which doesn't
 * answer.
 */
const isHostAway = ({ on, needsWeave }: Step, context: CheckContext): boolean => {
  if (on === null) return false;
  const { problem, report } = lookUpHost(context, on);
  return problem !== null || (needsWeave === true && report === null);
};

/**
 * Whether an optional step is left out without a question, because a person has accepted the absence of its
 * host. A host that is back in time gets the step after all.
 */
export const isLeftOut = (step: Step, context: CheckContext): boolean =>
  step.on !== null &&
  isHostAway(step, context) &&
  acceptedAbsentPeers(context).includes(step.on) &&
  optionalReason(step, context) !== null;

/**
 * Returns what a host that is away still needs if it misses this step. Null if its next start of weave makes
 * up for the step.
 */
export const remainingWork = (step: Step, context: CheckContext): Message | null =>
  isHostAway(step, context) && !step.needsWeave ? optionalReason(step, context) : null;
