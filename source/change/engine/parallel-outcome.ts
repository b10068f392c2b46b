import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Outcome, succeeded } from '../../remote/command.ts';
import { fenceRefusal } from '../../remote/lock/fence.ts';
import type { HostOutcome } from '../steps/action.ts';

// A parallel step sends a command to several hosts at once, but the engine judges one outcome per step. This file
// merges the hosts' outcomes. One is `unsent` if the command was not sent, and `lost` if it is not known how it ended.

/** The outcome of a command that has not run to its end on some of several hosts. */
type PartialOutcome = Extract<Outcome, { kind: 'lost' }> & {
  /** Says on which hosts it did not run, or may not have. */
  readonly doubts: Message;
  /** The hosts that it certainly did not run on, although it has run on others. */
  readonly missedBy: readonly HostAddress[];
};

/** The outcome of a step's command. */
export type StepOutcome = Outcome | PartialOutcome;

export const didNotRun = ({ outcome }: Pick<HostOutcome, 'outcome'>): boolean =>
  outcome.kind === 'unsent' || fenceRefusal(outcome) !== null;

/** Says that the command did not run on a host, or that its result is unknown. Null if it ran to an end. */
const describeDoubt = (result: HostOutcome): Message | null => {
  const { on, outcome } = result;
  const why = 'why' in outcome ? outcome.why.text : 'the lock there refused it.';
  if (didNotRun(result)) return msg`It did not run on ${hostRef(on)}: ${why}`;
  return outcome.kind === 'lost' ? msg`Its result on ${hostRef(on)} is not known: ${why}` : null;
};

/** Returns the output of a command, with its host in front of each line. */
export const outputWithHost = ({ on, outcome }: HostOutcome): string => {
  if (!('stderr' in outcome)) return '';
  const lines = `${outcome.stdout}${outcome.stderr}`.split('\n').filter((line) => line.trim() !== '');
  return lines.map((line) => `${on}: ${line}\n`).join('');
};

/**
 * Merges the outcomes of a parallel step into one. If no host ran the command, it is the first host's. If some ran
 * it and others did not, or may not have, the outcome is `lost`: then the step is uncertain, and only a person
 * repeats it.
 */
export const mergeOutcomes = (all: readonly HostOutcome[]): StepOutcome => {
  const [first] = all;
  if (first === undefined) throw new RangeError('A step that was sent has at least one outcome.');
  if (all.length === 1 || all.every(didNotRun)) return first.outcome;
  const failed = all.filter(({ outcome }) => !succeeded(outcome));
  const stdout = failed.map(outputWithHost).join('');
  const doubts = joinMessages(all.map(describeDoubt).filter((doubt) => doubt !== null));
  if (doubts !== '') {
    const hasRunSomewhere = all.some((result) => describeDoubt(result) === null);
    const missedBy = hasRunSomewhere ? all.filter(didNotRun).map(({ on }) => on) : [];
    const why = { kind: 'closed', layer: 'ssh', text: render(doubts) } as const;
    return { kind: 'lost', stdout, doubts, missedBy, why };
  }
  const took = Math.max(...all.map(({ outcome }) => ('took' in outcome ? outcome.took : 0)));
  // No single exit code may stand for "nothing was changed" here, since other hosts have run the command.
  return { kind: 'exited', code: failed.length > 0 ? 1 : 0, stdout, stderr: '', took };
};
