import { endSentence } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import { parseHookRuns } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JobPart } from '../../host/job.ts';
import { lastErrorLine } from '../../host/reasons.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../checks/check.ts';
import { checkHostFacts, lookUpHost } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { inconclusive } from '../checks/result.ts';
import { describeFailure } from '../hooks/failure.ts';
import { hasEndedOldWeave, runsOldWeave } from '../outages/outages.ts';
import type { Job } from '../steps/step.ts';

// What the record of a job on a host says of the job's steps.

/** Returns the command of this step in the host's last job; undefined if it has not begun, or that is not known. */
export function findJobPart(
  context: CheckContext,
  id: HostAddress,
  { change }: Pick<Job, 'change'>,
  step: string | undefined,
): JobPart | undefined {
  const record = knownValue(lookUpHost(context, id).facts?.job);
  return record?.change === change ? record.parts.find((part) => part.step === step) : undefined;
}

/** Whether the job has done all between stop and start. If not, its start has only brought back what was there before. */
export const hasReachedStart = (context: CheckContext, id: HostAddress, job: Job): boolean =>
  findJobPart(context, id, job, job.start) !== undefined &&
  job.steps
    .slice(1, job.steps.indexOf(job.start))
    .every((step) => findJobPart(context, id, job, step)?.end?.code === 0);

/** Says why the record of a host that answers can't be read; null if it can. */
export function whyNoJobRecord(context: CheckContext, id: HostAddress): string | null {
  const record = lookUpHost(context, id).facts?.job;
  return record?.known === false ? record.because : null;
}

/** Says that the job still runs on the host; null if it doesn't. */
function stillRuns(context: CheckContext, id: HostAddress, job: Job): Message | null {
  const mayHaveBegun = findJobPart(context, id, job, job.steps[0]) || whyNoJobRecord(context, id);
  return mayHaveBegun && knownValue(lookUpHost(context, id).facts?.running)
    ? msg`${hostRef(id)} is still at its restart, which it finishes by itself.`
    : null;
}

/** Says how a job that has ended failed before its start; null if it didn't. */
export function describeJobFailure(context: CheckContext, id: HostAddress, job: Job): Message | null {
  const failed = job.steps
    .slice(0, job.steps.indexOf(job.start))
    .map((step) => findJobPart(context, id, job, step))
    .find((part) => part?.end && part.end.code !== 0);
  if (failed === undefined || stillRuns(context, id, job)) return null;
  const hooks = parseHookRuns(failed.output.split('\n')).filter(({ hasPassed }) => !hasPassed);
  if (hooks.length > 0)
    return msg`${joinMessages(hooks.map((run) => describeFailure(id, run)))} Weave was not stopped.`;
  const error = endSentence(lastErrorLine(failed.output) || `exit code ${failed.end?.code}`);
  const sequel =
    findJobPart(context, id, job, job.start)?.end?.code === 0
      ? 'The host has started weave as it was before.'
      : 'Weave may be stopped there.';
  return msg`A command of the restart failed on ${hostRef(id)}: ${error} ${sequel}`;
}

/**
 * Checks the result of a job's stop. The host starts weave again before anybody can look, so the proof is that the old
 * weave is gone. Where the job didn't get that far, or the stop was sent alone, `whileStopped` decide.
 */
export const stoppedByJob = (id: HostAddress, job: Job, whileStopped: readonly Check[]): Check =>
  checkOn(
    [...readsOn([id], 'job'), ...whileStopped.flatMap(({ reads = [] }) => reads)],
    'stopped',
    msg`Weave was stopped on ${hostRef(id)}`,
    (context) => {
      const unfinished = stillRuns(context, id, job);
      if (unfinished) return unfinished;
      if (hasReachedStart(context, id, job) && runsOldWeave(context, id) === false) return null;
      const issue = mergeIssues(whileStopped.map((check) => check.run(context)));
      const noRecord = whyNoJobRecord(context, id);
      if (issue === null || noRecord === null)
        return issue && (describeJobFailure(context, id, job) ?? issue);
      if (hasEndedOldWeave(context, id, job.steps[0] ?? '')) return null;
      return inconclusive(
        msg`Whether weave was stopped on ${hostRef(id)} is not known. The record of its restart can't be read: ${noRecord}.`,
      );
    },
  );

/** Checks that the job runs on none of these hosts any more. */
export const jobHasEnded = (ids: readonly HostAddress[], job: Job): Check =>
  checkOn(readsOn(ids, 'job'), 'job-ended', 'No host is still at its restart', (context) =>
    mergeIssues(ids.map((id) => checkHostFacts(context, id, () => stillRuns(context, id, job)))),
  );
