import type { Job, Step } from './step.ts';

/** Whether this step is sent as a job. */
export const beginsJob = (step: Step): step is Step & { readonly job: Job } => step.job?.steps[0] === step.id;

/** Returns the steps whose commands are sent with that of `first`: none unless it begins a job. */
export const restOfJob = (steps: readonly Step[], first: Step): readonly Step[] =>
  beginsJob(first) ? steps.filter(({ id }) => id !== first.id && first.job.steps.includes(id)) : [];
