import { type Message, messageKey, replaceHost } from '../../base/text/message.ts';
import { commandOf, optionalReason, type Step } from '../steps/step.ts';
import type { Run } from './run.ts';
import { allSteps, pastPreparations } from './run-update.ts';

// A group is several steps that the operator confirms, or skips, at once.

/**
 * Returns the steps that can be confirmed together with this one: the later steps of its group whose command was never
 * sent.
 */
export const restOfGroup = (run: Run, step: Step): readonly Step[] =>
  allSteps(run)
    .slice(run.at + 1)
    .filter(
      (later) => later.group !== undefined && later.group.id === step.group?.id && !run.sent.has(later.id),
    );

/**
 * Returns the steps that a skip applies to: all that are offered for one confirmation if each is optional,
 * otherwise only `step`.
 */
export const stepsSkippedTogether = (run: Run, step: Step): readonly Step[] => {
  // A peer that is not stopped needs no preparation, no reboot and no start.
  const isStopToCome = (one?: Step) =>
    one?.on === step.on && commandOf(one)?.weave === 'stops' && !run.sent.has(one.id);
  if (isStopToCome(step) || isStopToCome(allSteps(run)[pastPreparations(allSteps(run), run.at + 1)]))
    return allSteps(run)
      .slice(run.at)
      .filter(({ on }) => on === step.on);
  const phase = run.phases[run.at];
  const offered = allSteps(run).filter(({ id }) => phase?.phase === 'ready' && phase.shown.has(id));
  if (offered.length === 0) return [step];
  const areAllOptional = offered.every((member) => optionalReason(member, run.context) !== null);
  return areAllOptional ? offered : [step];
};

/** Returns why the operator may skip this step and those that go with it, or null if it is required. */
export const skipReason = (run: Run, step: Step): Message | null => {
  const last = commandOf(step)?.weave ? step : (stepsSkippedTogether(run, step).at(-1) ?? step);
  const reason = optionalReason(last, run.context);
  if (reason === null || step.on === null || last.on === null || last.on === step.on) return reason;
  const isSameOnEach = messageKey(reason, last.on) === messageKey(optionalReason(step, run.context), step.on);
  return isSameOnEach ? replaceHost(reason, last.on, 'each host') : reason;
};
