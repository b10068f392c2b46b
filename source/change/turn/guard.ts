import { withReplicaGuard } from '../applications/watch.ts';
import { withReadyHookBefore } from '../hooks/ready.ts';
import { hostsToDrain } from '../hooks/state.ts';
import { changeState } from '../saved-state.ts';
import type { Step } from '../steps/step.ts';
import { type Turn, takesPeerOut } from '../steps/turn.ts';
import type { Scope } from './scope.ts';

// The guard of a turn: nothing is out on another host, and the hook `ready` passes.

function waitsForReady(turn: Turn, { saved, beside }: Scope): boolean {
  // A rollback may be what makes the hosts ready again, and a lockstep has already stopped the hosts before this one.
  const followsOtherStop = beside !== undefined && beside[0]?.stop?.id !== turn.stop?.id;
  return takesPeerOut(turn) && !changeState.read(saved).rollingBack && !followsOtherStop;
}

/** Guards the stop of a turn, or the step that disables its unit. That one takes nothing away unless it drains the host. */
export function withGuard(step: Step, turn: Turn, scope: Scope): Step {
  if (!takesPeerOut(turn)) return step;
  const takesAway = step.id === turn.stop?.id || hostsToDrain(turn, scope.saved).length > 0;
  const watched = takesAway ? withReplicaGuard(step, scope.site) : step;
  return waitsForReady(turn, scope) ? withReadyHookBefore(watched, turn, scope) : watched;
}

/** Makes the first edit wait for `ready`, too, so that no file is left ahead of the running weave. */
export const editsWithGuard = (turn: Turn, scope: Scope): readonly Step[] =>
  (turn.edits ?? []).map((edit, index) =>
    index === 0 && waitsForReady(turn, scope) ? withReadyHookBefore(edit, turn, scope) : edit,
  );
