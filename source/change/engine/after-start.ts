import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { restOfJob } from '../steps/job.ts';
import { receivingHosts, type Step } from '../steps/step.ts';
import { findJobPart } from '../turn/job-record.ts';
import type { Run, RunEffect } from './run.ts';
import { allSteps, currentStep } from './run-update.ts';
import { renewReadingsEffects } from './step-readings.ts';

// The hook after-start usually waits for the applications of its host. So while it runs, the change watches them, too.

/** Most commands have ended by then, and cost no reading. */
const WATCH_INTERVAL: Millis = 10_000;

const hookOfJob = (run: Run, first: Step): Step | undefined =>
  restOfJob(allSteps(run), first).find(({ isAfterStart }) => isAfterStart);

/** Returns the hosts whose running command is after-start, or a job that ends with it. */
export function watchedHosts(run: Run): readonly HostAddress[] {
  const [step, phase] = [currentStep(run), run.phases[run.at]];
  if (step === undefined || phase?.phase !== 'running') return [];
  if (phase.hook) return phase.hook.name === 'after-start' ? phase.hook.hosts : [];
  return step.isAfterStart || hookOfJob(run, step) ? receivingHosts(step, run.context) : [];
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

/** Returns the hosts that were seen at their hook after-start since the current command began. */
export function hostsAtAfterStart(run: Run): readonly HostAddress[] {
  const [step, phase, { context }] = [currentStep(run), run.phases[run.at], run];
  if (!step || !context || phase?.phase !== 'running') return [];
  const hook = phase.hook || step.isAfterStart ? undefined : hookOfJob(run, step);
  return watchedHosts(run).filter((id) => {
    const reading = context.readings.get(id);
    if (reading?.kind !== 'facts' || reading.at <= phase.since) return false;
    return hook?.job === undefined || findJobPart(context, id, hook.job, hook.id)?.end === null;
  });
}
