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
