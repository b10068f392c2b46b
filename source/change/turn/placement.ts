import { commandOf, type Step } from '../steps/step.ts';
import { type ChecklistItem, isStep, ownSteps, type Turn, turnsOf } from '../steps/turn.ts';

// `order.ts` gives a step its safeguards by its place in a turn. Anywhere else, it would silently run without them.

function isInItsPlace(step: Step, { stop, work = [], start }: Turn): boolean {
  switch (commandOf(step)?.weave) {
    case 'stops':
    case 'restarts':
      return step === stop;
    case 'resets':
      return step === stop || (stop !== undefined && work.includes(step));
    case 'starts':
      return step === start;
    case undefined:
      return true;
  }
}

/** Throws a RangeError if a step that stops, starts or resets weave would not get the safeguards of a turn. */
export function assertWeaveOnlyInTurns(
  items: readonly ChecklistItem[],
  { kind, skipsTurnSafeguards }: { readonly kind: string; readonly skipsTurnSafeguards?: true },
): void {
  for (const item of items) {
    const turns = isStep(item) || skipsTurnSafeguards ? [{}] : turnsOf(item);
    const misplaced = ownSteps(item).find((step) => !turns.some((turn) => isInItsPlace(step, turn)));
    if (misplaced === undefined) continue;
    const advice = skipsTurnSafeguards
      ? 'Remove skipsTurnSafeguards from the procedure.'
      : 'Put it in its place in a turn: { stop, work, start }.';
    throw new RangeError(
      `The step ${misplaced.id} of ${kind} ${commandOf(misplaced)?.weave} weave without the safeguards of a turn. ${advice}`,
    );
  }
}
