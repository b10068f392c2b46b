import { containersStep, withContainersStepPlanned } from '../applications/left-behind.ts';
import { lateRestoreSteps, restoreAfter, withRestoreData } from '../applications/steps.ts';
import { restoresUnits } from '../applications/stopped-units.ts';
import { withApplicationBaseline } from '../applications/watch.ts';
import { afterStartOfTurn } from '../hooks/after-start.ts';
import { withAfterStartDebt, withDrain } from '../hooks/before-stop.ts';
import { alsoChecking } from '../steps/builders.ts';
import type { Step } from '../steps/step.ts';
import type { Lockstep, Turn } from '../steps/turn.ts';
import { confirmedWithStart, coveredByStop } from './confirmation.ts';
import { editsWithGuard, withGuard } from './guard.ts';
import { asJob } from './job.ts';
import { proofOf } from './proof.ts';
import { pullTrialSteps, untriedFetchChecks } from './pull.ts';
import type { Scope } from './scope.ts';
import { withSshPathCheck } from './ssh-path.ts';

// What happens to a host in its turn, in order. A part that a turn lacks or doesn't need is undefined.

function stagesOf(declared: Turn, scope: Scope): readonly (readonly Step[])[] {
  const turn = confirmedWithStart(declared, scope);

  // Guard, drain, guard again, stop. The guard is a precondition, which the engine checks on both sides of the drain.
  const afterGuardAndDrain = (step: Step) => withGuard(withDrain(step, turn, scope), turn, scope);
  const edits = editsWithGuard(turn, scope);
  const disable = turn.disable && afterGuardAndDrain(turn.disable);
  let stop = turn.stop;
  if (stop) {
    stop = alsoChecking(stop, untriedFetchChecks(turn, scope));
    stop = withRestoreData(stop, turn, scope);
    stop = withAfterStartDebt(stop, turn, scope);
    stop = withSshPathCheck(stop, turn, scope);
    stop = withApplicationBaseline(afterGuardAndDrain(stop), turn, scope.site);
  }

  // Work: a new script, the deletion of weave's data, or a person's patches and reboot.
  const work = turn.work?.map((step) => withSshPathCheck(step, turn, scope)) ?? [];

  // Start, restore, containers, after-start.
  const start =
    turn.start && withContainersStepPlanned(withAfterStartDebt(turn.start, turn, scope), turn, scope);
  const restore = restoreAfter(turn, scope);
  const containers = containersStep(turn, scope);
  const afterStart = afterStartOfTurn(
    turn,
    scope,
    (id) => restoresUnits(scope.saved, id),
    scope.traffic.after,
  );

  const covered = coveredByStop(turn, [restore, containers]);
  const stages = [
    [...pullTrialSteps(turn, scope), ...edits, disable, stop],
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
