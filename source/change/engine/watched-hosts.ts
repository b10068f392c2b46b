import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { restOfJob } from '../steps/job.ts';
import { commandOf, receivingHosts, type Step } from '../steps/step.ts';
import type { Run, RunEffect } from './run.ts';
import { allSteps, currentDetour, currentStep } from './run-update.ts';
import { renewReadingsEffects } from './step-readings.ts';

// A command may wait for something that doesn't come. So while such a one runs, the change watches its hosts.

/** Most commands have ended by then, and cost no reading. */
const WATCH_INTERVAL: Millis = 10_000;

/** Returns the watched step whose command runs: by itself, in a detour, or at the end of the current job. */
export function watchedStep(run: Run): Step | undefined {
  const [step, phase] = [currentStep(run), run.phases[run.at]];
  if (step === undefined || phase?.phase !== 'running') return undefined;
  const sent = phase.detour ? [phase.detour.step] : [step, ...restOfJob(allSteps(run), step)];
  return sent.find((one) => commandOf(one)?.isWatched);
}

export function watchedHosts(run: Run): readonly HostAddress[] {
  const step = currentStep(run);
  return step && watchedStep(run) ? (currentDetour(run)?.hosts ?? receivingHosts(step, run.context)) : [];
}

/** Returns the effects that read those hosts again. */
export const watchEffects = (
  run: Run,
  step: Step,
  context: CheckContext,
  since: Millis,
): readonly RunEffect[] =>
  renewReadingsEffects(step, context, since, WATCH_INTERVAL, {
    needed: watchedHosts(run),
    maxTestAge: Number.POSITIVE_INFINITY,
  });
