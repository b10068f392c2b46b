import { allSteps, askedRun, currentStep } from '../../../source/change/engine/run-update.ts';
import { commandOf, type Step, stepHosts } from '../../../source/change/steps/step.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';

const endsWeave = (step: Step) => ['stops', 'restarts', 'resets'].includes(commandOf(step)?.weave ?? '');

/** Calls `onQuestion` with the host, when a question that stops or resets weave is first shown. */
export function watchQuestions(change: ActiveChange, onQuestion: (host: string) => void): void {
  const seen = new Set<string>();
  change.subscribe(() => {
    const run = askedRun(change.snapshot().run);
    const step = currentStep(run);
    if (!step || run.phases[run.at]?.phase !== 'ready') return;
    const stop = allSteps(run)
      .slice(run.at)
      .find((one) => endsWeave(one) && (one === step || (step.group && one.group?.id === step.group.id)));
    const [host] = stop ? stepHosts(stop) : [];
    if (!stop || host === undefined || seen.has(stop.id)) return;
    seen.add(stop.id);
    onQuestion(host);
  });
}
