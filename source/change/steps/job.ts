import { EXIT_JOB_NOT_BEGUN } from '../../remote/job.ts';
import { readsOn } from '../checks/check.ts';
import { describeJobFailure, type Job, jobHasEnded, stoppedByJob } from '../checks/service/job.ts';
import { commandOf, completesStart, type Step, startsWeave, stepHosts, stopsWeave } from './step.ts';

// What one confirmation takes down, the host brings back by itself. This file finds such steps in every procedure, and
// marks them as a job. They stay steps of their own, each with its command and its checks. `engine/job.ts` sends them.

/** Returns the steps that directly follow a start, complete it on its hosts, and are confirmed with it. */
function completionOf(steps: readonly Step[], start: Step): readonly Step[] {
  const rest = steps.slice(steps.indexOf(start) + 1);
  const belongs = (step: Step) =>
    completesStart(step) &&
    step.group !== undefined &&
    step.group.id === start.group?.id &&
    stepHosts(step).every((id) => stepHosts(start).includes(id));
  const end = rest.findIndex((step) => !belongs(step));
  return end < 0 ? rest : rest.slice(0, end);
}

/** Returns the job that begins at this step; null unless it stops weave, and its group starts weave there again. */
function findJob(steps: readonly Step[], first: Step, change: string): Job | null {
  if (!stopsWeave(first)) return null;
  const rest = steps.slice(steps.indexOf(first));
  const startAt = rest.findIndex(startsWeave);
  const start = rest[startAt];
  if (start === undefined) return null;
  const isInGroup = ({ group, action }: Step) =>
    group !== undefined && group.id === first.group?.id && action.kind === 'command';
  const later = rest.slice(1, startAt + 1);
  if (!later.every((step) => isInGroup(step) && step.on === first.on)) return null;
  return {
    change,
    steps: [first, ...later, ...completionOf(steps, start)].map(({ id }) => id),
    start: start.id,
  };
}

/** Returns the job of a start that is confirmed together with its completion, but not with its stop; otherwise null. */
function findStartJob(steps: readonly Step[], start: Step, change: string): Job | null {
  const later = startsWeave(start) ? completionOf(steps, start) : [];
  return later.length > 0 ? { change, steps: [start, ...later].map(({ id }) => id), start: start.id } : null;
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

/** Marks the jobs among the steps of a change. */
export function withJobs(steps: readonly Step[], change: string): readonly Step[] {
  const restarts = steps.flatMap((step) => findJob(steps, step, change) ?? []);
  const starts = steps.flatMap((step) =>
    restarts.some(({ start }) => start === step.id) ? [] : (findStartJob(steps, step, change) ?? []),
  );
  const jobs = [...restarts, ...starts];
  const jobByStep = new Map(jobs.flatMap((job) => job.steps.map((id) => [id, job] as const)));
  return steps.map((step) => {
    const job = jobByStep.get(step.id);
    if (job === undefined) return step;
    const member = { ...step, job, reads: [...(step.reads ?? []), ...readsOn(stepHosts(step), 'job')] };
    return job.steps[0] === step.id ? asFirstStep(member, job) : member;
  });
}

/** Whether this step is sent as a job. */
export const beginsJob = (step: Step): step is Step & { readonly job: Job } => step.job?.steps[0] === step.id;

/** Returns the steps whose commands are sent with that of `first`: none unless it begins a job. */
export const restOfJob = (steps: readonly Step[], first: Step): readonly Step[] =>
  beginsJob(first) ? steps.filter(({ id }) => id !== first.id && first.job.steps.includes(id)) : [];
