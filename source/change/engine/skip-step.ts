import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { entryParts } from '../../journal/parts.ts';
import type { CheckContext } from '../checks/check.ts';
import type { Step } from '../steps/step.ts';
import { isLeftOut, remainingWork } from './absence.ts';
import type { Run } from './run.ts';
import { completeStep } from './run-steps.ts';
import type { RunUpdate } from './run-update.ts';

/** Returns the log entry of a step that is not carried out, with what its host still needs. */
const skipEntry = (step: Step, context: CheckContext, reason: Message) => {
  const work = isLeftOut(step, context) ? remainingWork(step) : null;
  return {
    kind: 'skipped',
    step: step.id,
    check: '',
    reason: render(reason),
    parts: entryParts({ reason, remaining: work }),
    ...(work && { remaining: render(work, { clusterOptions: context.view.naming }) }),
  } as const;
};

/**
 * Marks the current step as skipped, logs the reason, and moves on.
 * `hasFailed`: its command failed, and a later step does the work in another way.
 */
export const skipStep = (
  run: Run,
  step: Step,
  context: CheckContext,
  reason: Message,
  hasFailed = false,
): RunUpdate => {
  const entry = { ...skipEntry(step, context, reason), ...(hasFailed && { fellBack: true }) };
  return completeStep(run, step, context, { phase: 'skipped', ...(hasFailed && { failure: reason }) }, entry);
};

/** Passes over the step of a peer that was accepted as absent, and logs that. */
export const leaveOutStep = (run: Run, step: Step, context: CheckContext): RunUpdate => {
  const away = step.on === null ? "its host doesn't answer" : msg`${hostRef(step.on)} doesn't answer`;
  const reason = run.sent.has(step.id) ? msg`${away}, and the result of its command is not known` : away;
  const entry = { ...skipEntry(step, context, reason), leftOut: true };
  return completeStep(run, step, context, { phase: 'skipped', isLeftOut: true }, entry);
};
