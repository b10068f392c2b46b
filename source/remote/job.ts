import { Secret } from '../base/text/secret.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type JobPart, parseJobRecord } from '../host/job.ts';
import { type Command, changes, type Outcome, revealInput } from './command.ts';
import { scripts } from './scripts.ts';

/** The name of a job's command. The lock's fence leaves its flock to a command of this name. */
export const JOB_NAME = 'restart-job';
/** The word that marks the lines of a job's record in its output. */
export const JOB_WORD = 'weave-console-job';
/** The exit code of a job, or of its first command, if weave was left alone. */
export const EXIT_JOB_NOT_BEGUN = 78;

/** The time that a job may need besides that of its commands: for its scope and its input. */
const SETUP_TIME = 90_000;

/** The command of a step within a job. With `startsWeave` it also runs after a failure. */
export type JobCommand = {
  readonly step: string;
  readonly command: Command<'changes'>;
  readonly startsWeave: boolean;
};

/** Builds the command by which a host runs these commands on its own. `slowness` multiplies their time limits. */
export function jobCommand(
  { stateDir }: HostConfig,
  change: string,
  commands: readonly JobCommand[],
  slowness = 1,
): Command<'changes'> {
  const args = commands.flatMap(({ step, command: { name, script, args, timeout }, startsWeave }) => [
    step,
    startsWeave ? 'always' : 'on-success',
    String(Math.ceil((timeout * slowness) / 1000)),
    String(args.length),
    name,
    script,
    ...args,
  ]);
  const lines = commands.flatMap(({ command }, index) =>
    revealInput(command)
      .split('\n')
      .slice(0, -1)
      .map((line) => `${index + 1} ${line}\n`),
  );
  const timeout = commands.reduce((sum, { command }) => sum + command.timeout, SETUP_TIME);
  return changes(JOB_NAME, scripts.jobLaunch, [stateDir, change, ...args], timeout, {
    input: new Secret(`${lines.join('')}end\n`),
  });
}

/** Returns how a command of a job has ended, as if it had been sent alone. Null if it has not. */
export const outcomeOfPart = ({ beganAt, end, output }: JobPart): Outcome | null =>
  end && {
    kind: 'exited',
    code: end.code,
    stdout: output,
    stderr: '',
    took: beganAt === null || end.at === null ? 0 : end.at - beganAt,
  };

/** Returns what the outcome of a whole job says of one of its steps. */
export function outcomeInJob(outcome: Outcome, step: string): Outcome {
  if (outcome.kind !== 'exited') return outcome;
  const lines = outcome.stdout.split('\n').filter((line) => line.startsWith(`${JOB_WORD} `));
  const record = parseJobRecord(lines.map((line) => line.slice(JOB_WORD.length + 1)));
  if (record === null) return outcome;
  const because = (text: string) => ({ kind: 'closed', layer: 'ssh', text }) as const;
  const part = record.parts.find((candidate) => candidate.step === step);
  if (part === undefined && record.parts.some(({ end }) => end !== null && end.code !== 0))
    return { kind: 'unsent', why: because('The host left it out, because an earlier command had failed.') };
  const why = because('The host could not write down how the command ended. Check its disk.');
  return (part && outcomeOfPart(part)) ?? { kind: 'lost', why, stdout: '' };
}
