import { lateRestoreSteps } from '../applications/steps.ts';
import type { Step } from '../steps/step.ts';
import type { Lockstep, Turn } from '../steps/turn.ts';
import { proofOf } from './proof.ts';
import type { Scope } from './scope.ts';
import { stagesOf } from './stages.ts';

/** What happens to a host in its turn, in order. In a lockstep, all hosts finish a row before any begins the next. */
const ORDER = [
  // The guard is a precondition of the stop, which is checked on both sides of the drain.
  ['pull', 'edits', 'drain', 'disable', 'stop'],
  // A new script, the deletion of weave's data, or a person's patches and reboot.
  ['work'],
  ['start', 'restore'],
  // After a maintenance, the traffic test is a precondition of after-start.
  ['containers', 'afterStart', 'prime'],
] as const;

function inOrder(turns: readonly Turn[], scope: Scope): readonly Step[] {
  const all = turns.map((turn) => stagesOf(turn, scope));
  return ORDER.flatMap((row) => all.flatMap((stages) => row.flatMap((name) => stages[name])));
}

/** Returns the steps of a turn, and then its proof. `later` are all steps of the change that follow. */
export function stepsOfTurn(turn: Turn, scope: Scope, later: readonly Step[]): readonly Step[] {
  const lateRestores = lateRestoreSteps(turn, scope);
  const proof = proofOf(turn, scope, [...lateRestores, ...later]);
  return [...inOrder([turn], scope), ...(proof ? [proof] : []), ...lateRestores];
}

/** Returns the steps of turns in lockstep, stage by stage. The final check is their proof. */
export const stepsInLockstep = ({ lockstep }: Lockstep, scope: Scope): readonly Step[] =>
  inOrder(lockstep, { ...scope, beside: lockstep });
