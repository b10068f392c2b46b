import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { type Outcome, succeeded } from '../../remote/command.ts';
import { jobCommand, outcomeOfPart } from '../../remote/job.ts';
import type { CheckContext } from '../checks/check.ts';
import type { HostCommand } from '../steps/action.ts';
import { beginsJob, restOfJob } from '../steps/job.ts';
import {
  commandOf,
  isAlreadyDone,
  preparationOf,
  requireHost,
  type Step,
  startsWeave,
  stepHosts,
} from '../steps/step.ts';
import { findJobPart, hasReachedStart, whyNoJobRecord } from '../turn/job-record.ts';
import { withOutagesOfStep } from './outages.ts';
import type { Answer, BatchCommand, Detour, Run } from './run.ts';
import { allSteps, currentStep, type RunUpdate, runsOwnCommand, withEffects } from './run-update.ts';

export type Sending = {
  readonly answer?: Answer;
  /** The commands of later steps that go along. */
  readonly batch?: readonly BatchCommand[];
  /** Set if it is not the current step that is sent. */
  readonly purpose?: Detour['purpose'];
};

/** Sends the commands of a step; null if there are none. No other function asks for a command to be sent. */
export function sendStep(
  run: Run,
  step: Step,
  given: readonly HostCommand[],
  now: Millis,
  { answer, batch = [], purpose }: Sending,
): RunUpdate | null {
  const { context } = run;
  const [action, current] = [commandOf(step), currentStep(run) ?? step];
  // Attempts and confirmation ids share one counter. An outcome counts only if it carries the current attempt.
  const attempt = run.lastNumber + 1;
  const withOutages = withOutagesOfStep(run, step, now);
  const saved =
    context && action?.saveBefore ? { ...withOutages, ...action.saveBefore(context) } : withOutages;
  const detour = purpose && { step, hosts: given.map(({ on }) => on), purpose };
  const running = { phase: 'running', since: now, attempt, ...(detour && { detour }) } as const;
  const starting = new Set([current.id, ...batch.map((later) => later.step)]);
  const steps = allSteps(run);
  const phases = run.phases.map((phase, index) => (starting.has(steps[index]?.id ?? '') ? running : phase));
  const next = { ...run, saved, phases, lastNumber: attempt };
  const saving = given.map(({ on, command }) => ({
    on,
    command: (context && action?.saveOnHost?.({ on, command }, context)) ?? command,
  }));
  const { commands, jobCommands } = withRestOfJob(next, step, saving);
  const [first, ...alongside] = commands;
  if (first === undefined) return null;
  // A resume must not pass over the current step, nor forget a command that has followed the preparation.
  const hasBegun = preparationOf(steps, current)?.prepares?.steps.some((id) => run.sent.has(id));
  const recordedAs = purpose?.kind === 'early' || hasBegun ? current.id : step.id;
  return withEffects(next, {
    kind: 'run',
    step: step.id,
    attempt,
    ...first,
    ...(alongside.length > 0 && { alongside }),
    ...(batch.length > 0 && { batch }),
    ...(jobCommands && { jobCommands }),
    ...(purpose && { detour: { stage: step.stage, recordedAs } }),
    ...(action?.interrupt && { interruptLine: action.interrupt.line }),
    ...((purpose?.kind === 'leave' || purpose?.kind === 'fail') && { isEachAlone: true }),
    answer,
  });
}

// Sends the steps of a job as one command, and tells afterwards which of them the host has carried out. The same
// reading of the host serves the console that sent the job, and one that resumes.

/**
 * Returns what the hosts get for these commands of the step `first`: the commands themselves, or the job that they
 * begin. `jobCommands` are those of the job's later steps.
 */
function withRestOfJob(
  run: Run,
  first: Step,
  commands: readonly HostCommand[],
): { readonly commands: readonly HostCommand[]; readonly jobCommands?: readonly BatchCommand[] } {
  const { context, procedure } = run;
  if (context === null || !beginsJob(first)) return { commands };
  const jobCommands = restOfJob(allSteps(run), first).flatMap((step) =>
    commands.flatMap(({ on }) => {
      const action = stepHosts(step).includes(on) ? commandOf(step) : undefined;
      const command = action?.inJob ? action.inJob(on, context) : action?.command(context);
      return command ? { step: step.id, on, command, startsWeave: startsWeave(step) } : [];
    }),
  );
  const asJob = ({ on, command }: HostCommand): HostCommand => {
    const parts = [
      { step: first.id, command, startsWeave: startsWeave(first) },
      ...jobCommands.filter((later) => later.on === on),
    ];
    const whole = jobCommand(
      requireHost(procedure.hosts, on),
      first.job.change,
      parts,
      waitFactor(context.view),
    );
    return { on, command: { ...whole, says: command.says } };
  };
  return { commands: commands.map(asJob), jobCommands };
}

/** The outcome of a command that may have run in a job. Its postconditions must tell. */
const lostWithRecord = (because: string): Outcome => ({
  kind: 'lost',
  why: {
    kind: 'protocol',
    layer: 'ssh',
    text: `The host's record of the restart can't be read: ${because}.`,
  },
  stdout: '',
});

/**
 * Returns how a job has ended the command of this later step. Null if the step is still to be sent: the job didn't get
 * to it, or this is a retry, or the job has left some names to the console, which knows the other hosts. The same
 * holds while a host waits for a link, for which the step's checks wait without a limit.
 */
export function outcomeFromJob(run: Run, step: Step, context: CheckContext): Outcome | null {
  const { id, job } = step;
  if (job === undefined || job.steps[0] === id || run.sent.has(id)) return null;
  const outcomes = stepHosts(step).flatMap((on) => {
    const noRecord = run.sent.has(job.steps[0] ?? '') && whyNoJobRecord(context, on);
    if (noRecord) return lostWithRecord(noRecord);
    const part = hasReachedStart(context, on, job) ? findJobPart(context, on, job, id) : undefined;
    return (part && outcomeOfPart(part)) ?? [];
  });
  const isLeft = (one: Outcome) => one.kind === 'exited' && one.code === commandOf(step)?.leftWaiting;
  const [outcome] = outcomes;
  if (outcomes.some(isLeft) && outcomes.every((one) => isLeft(one) || succeeded(one))) return null;
  return outcome && (!commandOf(step)?.varies || isAlreadyDone(step, context)) ? outcome : null;
}

/** Whether the step's command may have reached its host as a part of a job. */
export function mayHaveRunInJob(run: Run, step: Step): boolean {
  const first = step.job?.steps[0];
  if (first === undefined) return false;
  if (currentStep(run)?.id === first) return run.sent.has(first) || runsOwnCommand(run.phases[run.at]);
  return run.context !== null && outcomeFromJob(run, step, run.context) !== null;
}
