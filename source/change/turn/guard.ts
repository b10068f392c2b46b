import { replicaGuard } from '../applications/watch.ts';
import { drainGuard } from '../hooks/before-stop.ts';
import { readyGuard } from '../hooks/ready.ts';
import { hostsToDrain } from '../hooks/state.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { type Turn, takesPeerOut } from '../steps/turn.ts';
import { lastTurnGuard } from './proof.ts';
import type { Scope } from './scope.ts';

// The guard of a turn: nothing is out on another host, and the hook `ready` passes. Both must hold after the question.

function waitsForReady(turn: Turn, { beside }: Scope): boolean {
  // A lockstep has already stopped the hosts before this one.
  const followsOtherStop = beside !== undefined && beside[0]?.stop?.id !== turn.stop?.id;
  return takesPeerOut(turn) && !turn.isRepair && !followsOtherStop;
}

/** Guards the stop of a turn, or the step that disables its unit. That one takes nothing away unless it needs the drain. */
export function guardOf(
  at: 'disable' | 'stop',
  turn: Turn,
  scope: Scope,
): readonly (Safeguard | undefined)[] {
  if (!takesPeerOut(turn)) return [];
  const takesAway = at === 'stop' || hostsToDrain(turn, scope.saved).length > 0;
  const isFirst = at === 'disable' || !turn.disable;
  return [
    drainGuard(turn, scope),
    takesAway ? { rechecksAfterWait: true } : undefined,
    at === 'stop' ? lastTurnGuard(turn, scope) : undefined,
    takesAway ? replicaGuard(turn, scope.site) : undefined,
    waitsForReady(turn, scope) ? readyGuard(turn, scope, isFirst) : undefined,
  ];
}

/** The first edit waits for `ready`, too, so that no file is left ahead of the running weave. */
export const guardOfEdits = (turn: Turn, scope: Scope): Safeguard | undefined =>
  waitsForReady(turn, scope) ? readyGuard(turn, scope, false) : undefined;
