import { awaitingContainers, containersStep, notingContainers } from '../applications/left-behind.ts';
import { keepingForRestore, lateRestoreSteps, restoreAfter } from '../applications/steps.ts';
import { restoresUnits } from '../applications/stopped-units.ts';
import { capturing } from '../applications/watch.ts';
import { afterStartStep } from '../hooks/after-start.ts';
import { drainedFirst, owingAfterStart } from '../hooks/before-stop.ts';
import type { Step } from '../steps/step.ts';
import type { Lockstep, Turn } from '../steps/turn.ts';
import { confirmedWithStart, coveredByStop } from './confirmation.ts';
import { guarded, guardedEdits } from './guard.ts';
import { asJob } from './job.ts';
import { proofOf } from './proof.ts';
import type { Scope } from './scope.ts';
import { keepingWayIn } from './way-in.ts';

// What happens to a host in its turn, in order. A part that a turn lacks or doesn't need is undefined.

function stagesOf(declared: Turn, scope: Scope): readonly (readonly Step[])[] {
  const turn = confirmedWithStart(declared, scope);

  // Guard, drain, guard again, stop. The guard is a precondition, which the engine checks on both sides of the drain.
  const afterGuardAndDrain = (step: Step) => guarded(drainedFirst(step, turn, scope), turn, scope);
  const edits = guardedEdits(turn, scope);
  const disable = turn.disable && afterGuardAndDrain(turn.disable);
  let stop = turn.stop;
  if (stop) {
    stop = keepingForRestore(stop, turn, scope);
    stop = owingAfterStart(stop, turn, scope);
    stop = keepingWayIn(stop, turn, scope);
    stop = capturing(afterGuardAndDrain(stop), turn, scope.site);
  }

  // Work: a new script, the deletion of weave's data, or a person's patches and reboot.
  const work = turn.work?.map((step) => keepingWayIn(step, turn, scope)) ?? [];

  // Start, restore, containers, after-start.
  const start = turn.start && notingContainers(owingAfterStart(turn.start, turn, scope), turn, scope);
  const restore = restoreAfter(turn, scope);
  const containers = containersStep(turn, scope);
  const afterUnits = afterStartStep(turn, scope, (id) => restoresUnits(scope.saved, id));
  const afterStart = awaitingContainers(afterUnits, turn);

  const covered = coveredByStop(turn, [restore, containers]);
  const stages = [
    [...edits, disable, stop],
    work,
    [start, covered(restore)],
    [containers, covered(afterStart), turn.prime],
  ];
  const inJob = asJob(turn, { restore, afterStart }, scope);
  return stages.map((stage) => stage.flatMap((step) => (step ? inJob(step) : [])));
}

/** Returns the steps of a turn, and then its proof. `later` are all steps of the change that follow. */
export function stepsOfTurn(turn: Turn, scope: Scope, later: readonly Step[]): readonly Step[] {
  const lateRestores = lateRestoreSteps(turn, scope);
  const proof = proofOf(turn, scope, [...lateRestores, ...later]);
  return [...stagesOf(turn, scope).flat(), ...(proof ? [proof] : []), ...lateRestores];
}

/** Returns the steps of turns in lockstep, stage by stage. The final check is their proof. */
export function stepsInLockstep({ lockstep }: Lockstep, scope: Scope): readonly Step[] {
  const turns = lockstep.map((turn) => stagesOf(turn, { ...scope, beside: lockstep }));
  return (turns[0] ?? []).flatMap((_, stage) => turns.flatMap((stages) => stages[stage] ?? []));
}
