import { containersStep, planContainersStep } from '../applications/left-behind.ts';
import { keepForRestore, restoreAfter } from '../applications/steps.ts';
import { restoresUnits } from '../applications/stopped-units.ts';
import { baselinesAtStop, baselinesBeforeDrain } from '../applications/watch.ts';
import { afterStartOfTurn } from '../hooks/after-start.ts';
import { drainStep, noUnplannedHooks } from '../hooks/before-stop.ts';
import { announceAfterStart, oweAfterStart } from '../hooks/owing.ts';
import { assembleStep, type Safeguard } from '../steps/safeguard.ts';
import { commandOf, type Step } from '../steps/step.ts';
import { startOf, type Turn } from '../steps/turn.ts';
import { coveredByStop, groupOfStart } from './confirmation.ts';
import { guardOf, guardOfEdits } from './guard.ts';
import { jobOf, partOfJob } from './job.ts';
import { trafficBeforeReturn } from './proof.ts';
import { noUntriedFetch, pullTrialSteps } from './pull.ts';
import type { Scope } from './scope.ts';
import { sshPathGuard } from './ssh-path.ts';

/** Builds the steps of each stage of a turn: none if the turn lacks it, or doesn't need it. `order.ts` puts them in order. */
export function stagesOf(turn: Turn, scope: Scope) {
  const { site, saved } = scope;
  const group = groupOfStart(turn, scope);
  const restore = restoreAfter(turn, scope);
  const containers = containersStep(turn, scope);
  const awaitsUnits = (id: string) => restoresUnits(saved, id);
  const afterStart = afterStartOfTurn(turn, scope, awaitsUnits, trafficBeforeReturn(turn, scope));
  const job = jobOf(turn, { group, restore, afterStart }, scope);

  const stage = (
    declared: Step | undefined,
    safeguards: () => readonly (Safeguard | undefined)[] = () => [],
  ) => (declared ? [assembleStep(declared, [...safeguards(), partOfJob(declared, job)])] : []);
  return {
    pull: pullTrialSteps(turn, scope),
    edits: (turn.edits ?? []).flatMap((edit, at) =>
      stage(edit, () => (at === 0 ? [guardOfEdits(turn, scope)] : [])),
    ),
    drain: stage(drainStep(turn, scope), () => [baselinesBeforeDrain(turn, site)]),
    disable: stage(turn.disable, () => guardOf('disable', turn, scope)),
    stop: stage(turn.stop, () => [
      noUntriedFetch(turn, scope),
      keepForRestore(turn, scope),
      oweAfterStart('stop', turn, scope),
      announceAfterStart(turn, scope),
      sshPathGuard(turn, scope),
      noUnplannedHooks(turn),
      ...guardOf('stop', turn, scope),
      baselinesAtStop(turn, site),
      startOf(turn) === turn.stop ? { group } : undefined,
    ]),
    work: (turn.work ?? []).flatMap((work) =>
      stage(work, () => (commandOf(work)?.weave ? [sshPathGuard(turn, scope)] : [])),
    ),
    start: stage(turn.start, () => [
      { group },
      oweAfterStart('start', turn, scope),
      planContainersStep(turn, scope),
    ]),
    restore: stage(restore, () => [{ group }, coveredByStop('restore', turn, [restore, containers])]),
    containers: stage(containers, () => [coveredByStop('containers', turn, [restore])]),
    afterStart: stage(afterStart, () => [
      { group },
      coveredByStop('after-start', turn, [restore, containers]),
    ]),
    prime: stage(turn.prime),
  };
}
