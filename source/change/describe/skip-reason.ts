import { type Message, messageKey, replaceHost } from '../../base/text/message.ts';
import type { Run } from '../engine/run.ts';
import { stepsSkippedTogether } from '../engine/run-steps.ts';
import { commandOf, optionalReason, type Step } from '../steps/step.ts';

/** Returns why the operator may skip this step and those that go with it, or null if it is required. */
export const skipReason = (run: Run, step: Step): Message | null => {
  if (optionalReason(step, run.context) === null) return null;
  const last = commandOf(step)?.weave ? step : (stepsSkippedTogether(run, step).at(-1) ?? step);
  const reason = optionalReason(last, run.context);
  if (reason === null || step.on === null || last.on === null || last.on === step.on) return reason;
  const isSameOnEach = messageKey(reason, last.on) === messageKey(optionalReason(step, run.context), step.on);
  return isSameOnEach ? replaceHost(reason, last.on, 'each host') : reason;
};
