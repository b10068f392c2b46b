import { restoredHosts } from '../applications/steps.ts';
import { restoresUnits } from '../applications/stopped-units.ts';
import type { CheckContext } from '../checks/check.ts';
import { hostsWithAfterStart } from '../hooks/after-start.ts';
import { isConfirmedHook, wasReturnConfirmed } from '../hooks/before-stop.ts';
import type { Step } from '../steps/step.ts';
import { type ChangeScope, isMaintenance, startOf, type Turn, turnHosts } from '../steps/turn.ts';

// Which parts of a turn need no question of their own.

/**
 * Gives the start a group, if it has none and its host must complete it without a console. Its restore and after-start
 * join that group. Any other start stays separate, because a reboot may make it unnecessary.
 */
export function confirmedWithStart(turn: Turn, change: ChangeScope): Turn {
  const start = startOf(turn);
  if (start === undefined || start.group) return turn;
  const isTogether = start === turn.stop;
  const restoresAlone = restoredHosts(turn, change).some(
    ({ address }) => isTogether || restoresUnits(change.saved, address),
  );
  if (!restoresAlone && hostsWithAfterStart(turn, change).length === 0) return turn;
  const group = { id: start.id, title: () => start.title, label: () => start.label ?? start.title };
  return { ...turn, [isTogether ? 'stop' : 'start']: { ...start, group } };
}

/**
 * Lets the stop of a maintenance confirm a step that puts the host back into service, since a reboot skips the question
 * of the start. Whoever has skipped one of the steps `before` it is asked.
 */
export function coveredByStop(turn: Turn, before: readonly (Step | undefined)[]) {
  const covers = (step: Step, context: CheckContext) =>
    turnHosts(turn).every(
      (id) => wasReturnConfirmed(context, id) && (!step.isAfterStart || isConfirmedHook(context, id)),
    ) && !before.some((earlier) => earlier && context.wasSkipped?.(earlier.id));
  return (step: Step | undefined): Step | undefined =>
    step && isMaintenance(turn) ? { ...step, confirmedEarlier: (context) => covers(step, context) } : step;
}
