import { EXIT_JOB_NOT_BEGUN } from '../../remote/job.ts';
import { readsOn } from '../checks/check.ts';
import { alsoReading } from '../steps/builders.ts';
import { commandOf, type Job, type Step, stepHosts } from '../steps/step.ts';
import { finishesAlone, isMaintenance, startOf, type Turn } from '../steps/turn.ts';
import { describeJobFailure, jobHasEnded, stoppedByJob } from './job-record.ts';
import type { Scope } from './scope.ts';

// What one confirmation takes down, the host brings back by itself, as a job. Its steps stay steps of their own, each
// with its command and its checks. `engine/job.ts` sends them.

type Completion = { readonly restore?: Step; readonly afterStart?: Step };

/** Returns the job of a turn: from its stop if that is confirmed with the start, and otherwise from the start. */
function jobOf(turn: Turn, { restore, afterStart }: Completion, { id, beside = [] }: Scope): Job | null {
  const start = startOf(turn);
  if (start === undefined) return null;
  // In a lockstep, no hook may delay the start of another host. After a maintenance, it follows a traffic test.
  const needsConsole = beside.length > 1 || isMaintenance(turn);
  const later = start.group ? [restore, needsConsole ? undefined : afterStart] : [];
  const earlier = finishesAlone(turn) && turn.start ? [turn.stop, ...(turn.work ?? [])] : [];
  const steps = [...earlier, start, ...later].flatMap((step) => step?.id ?? []);
  return finishesAlone(turn) || steps.length > 1 ? { change: id, steps, start: start.id } : null;
}

/** Returns the first step of a job, which is done only once the whole job has ended. */
function asFirstStep(given: Step, job: Job): Step {
  const { on, postconditions, wait } = given;
  const action = commandOf(given);
  if (action === undefined) return given;
  const step = {
    ...given,
    action: { ...action, unchanged: [...(action.unchanged ?? []), EXIT_JOB_NOT_BEGUN] },
  };
  if (on === null || job.start === step.id)
    return { ...step, postconditions: [...postconditions, jobHasEnded(stepHosts(step), job)] };
  const failFastReason: Step['wait']['failFastReason'] = (context, since) =>
    (context.readings.get(on)?.at ?? 0) < since ? null : describeJobFailure(context, on, job);
  return {
    ...step,
    postconditions: [stoppedByJob(on, job, postconditions)],
    wait: { ...wait, failFastReason },
  };
}

/** Returns the function that marks those steps of a turn that are its job. */
export function asJob(turn: Turn, completion: Completion, scope: Scope): (step: Step) => Step {
  const job = jobOf(turn, completion, scope);
  return (step) => {
    if (!job?.steps.includes(step.id)) return step;
    const member = alsoReading({ ...step, job }, readsOn(stepHosts(step), 'job'));
    return job.steps[0] === step.id ? asFirstStep(member, job) : member;
  };
}
