import { EXIT_JOB_NOT_BEGUN } from '../../remote/job.ts';
import { readsOn } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { type Job, type Step, stepHosts } from '../steps/step.ts';
import { finishesAlone, isMaintenance, startOf, type Turn } from '../steps/turn.ts';
import { describeJobFailure, jobHasEnded, stoppedByJob } from './job-record.ts';
import type { Scope } from './scope.ts';

// What one confirmation takes down, the host brings back by itself, as a job. Its steps stay steps of their own, each
// with its command and its checks. `engine/send.ts` sends them.

/** The steps that complete a start, and the group in which they are confirmed with it. */
type Completion = Pick<Step, 'group'> & { readonly restore?: Step; readonly afterStart?: Step };

/** Returns the job of a turn: from its stop if that is confirmed with the start, and otherwise from the start. */
export function jobOf(
  turn: Turn,
  { group, restore, afterStart }: Completion,
  { id, beside = [] }: Scope,
): Job | null {
  const start = startOf(turn);
  if (start === undefined) return null;
  // In a lockstep, no hook may delay the start of another host. After a maintenance, it follows a traffic test.
  const needsConsole = beside.length > 1 || isMaintenance(turn);
  const later = group ? [restore, needsConsole ? undefined : afterStart] : [];
  const earlier = finishesAlone(turn) && turn.start ? [turn.stop, ...(turn.work ?? [])] : [];
  const steps = [...earlier, start, ...later].flatMap((step) => step?.id ?? []);
  return finishesAlone(turn) || steps.length > 1 ? { change: id, steps, start: start.id } : null;
}

/** The first step of a job is done only once the whole job has ended. */
function endOfJob(first: Step, job: Job): Safeguard {
  const { id, on, postconditions, wait } = first;
  if (on === null || job.start === id)
    return { postconditions: [...postconditions, jobHasEnded(stepHosts(first), job)] };
  const failFastReason: Step['wait']['failFastReason'] = (context, since) =>
    areRead(context, [on], since) ? describeJobFailure(context, on, job) : null;
  return { postconditions: [stoppedByJob(on, job, postconditions)], wait: { ...wait, failFastReason } };
}

/** Returns what a step needs as a part of the job; undefined if it is none. */
export function partOfJob(step: Step, job: Job | null): Safeguard | undefined {
  if (!job?.steps.includes(step.id)) return undefined;
  const member = { job, reads: readsOn(stepHosts(step), 'job') };
  return job.steps[0] === step.id
    ? { ...member, ...endOfJob(step, job), unchanged: [EXIT_JOB_NOT_BEGUN] }
    : member;
}
