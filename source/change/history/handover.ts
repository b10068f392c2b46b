import { hostRef, msg } from '../../base/text/message.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { type Handover, shortenForHandover } from '../../journal/handover.ts';
import { type LockRecord, mayHaveChanged } from '../../lock/record.ts';
import type { Run, StepPhase } from '../engine/run.ts';
import { allSteps, runsOwnCommand } from '../engine/run-update.ts';
import { mayHaveRunInJob } from '../engine/send.ts';
import { FINAL_CHECK_ID, type Step, trafficOf } from '../steps/step.ts';
import { buildTasks, hostCount, stepsTitle } from '../tasks/tasks.ts';
import { formatStepHosts, renderForRun, withFullNames } from '../tasks/titles.ts';
import { loggedAcceptances } from './acceptances.ts';
import { debtorsOf } from './debts.ts';
import { loggedOperators } from './sessions.ts';

// A change can be interrupted and then resumed by another operator, on another machine. The "handover" is the summary
// that the cluster's lock record keeps for them: what is done, what may have run, and what is left.

type Progress = Pick<Handover, 'done' | 'skipped' | 'mayHaveRun' | 'notDone'>;

/** Classifies a step as done, skipped, not done, or one that may have run. */
const stepProgress = (run: Run, step: Step, phase: StepPhase | undefined): keyof Progress => {
  if (phase?.phase === 'skipped' && phase.isLeftOut && run.sent.has(step.id)) return 'mayHaveRun';
  if (phase?.phase === 'done' || phase?.phase === 'skipped') return phase.phase;
  if (runsOwnCommand(phase) || run.sent.has(step.id) || run.doneByHand.has(step.id)) return 'mayHaveRun';
  return mayHaveRunInJob(run, step) ? 'mayHaveRun' : 'notDone';
};

/**
 * Lists the titles of a change's tasks by their state. A task whose steps differ in state is split, and
 * names its hosts.
 */
export const summarizeProgress = (run: Run): Progress => {
  const all = allSteps(run);
  const phases = new Map(all.map((step, index) => [step, run.phases[index]]));
  // Traffic tests are left out, except for the final check: they are no work that somebody could take over.
  const tasks = buildTasks(run).filter(
    ({ steps: [first] }) =>
      first?.action.kind !== 'check-only' || !trafficOf(first) || first.id === FINAL_CHECK_ID,
  );

  const titles = (state: keyof Progress) => {
    const messages = tasks.flatMap(({ title, steps }) => {
      const part = steps.filter((step) => stepProgress(run, step, phases.get(step)) === state);
      if (part.length === steps.length) return title;
      if (hostCount(part) > 1 && steps.every(({ on }) => on !== null))
        return msg`${stepsTitle(run, part)} (${formatStepHosts(run, part)})`;
      // A title such as "Set the MTU and restart 5 peers" would claim too much for a part of its steps, so
      // these keep their own.
      return part.map((step) => step.title);
    });
    return shortenForHandover(messages.map((title) => renderForRun(withFullNames(run), title)));
  };
  return {
    done: titles('done'),
    skipped: titles('skipped'),
    mayHaveRun: titles('mayHaveRun'),
    notDone: titles('notDone'),
  };
};

/** Builds what whoever resumes a change must know: its progress, who worked on it, and the accepted warnings. */
export const buildHandover = (run: Run, log: readonly JournalEntry[]): Handover => {
  const inherited = log.findLast((entry) => entry.kind === 'opened')?.handover;
  const areHostsUnread = run.context === null;
  const owing = debtorsOf(run).map(({ address }) => renderForRun(withFullNames(run), hostRef(address)));
  return {
    // Until the hosts are read, the progress that the previous operator handed over is more accurate.
    ...(areHostsUnread && inherited !== undefined ? inherited : summarizeProgress(run)),
    ...(owing.length > 0 && { owing: shortenForHandover(owing) }),
    people: shortenForHandover(loggedOperators(log)),
    accepted: shortenForHandover(loggedAcceptances(log)),
  };
};

/** Returns the handover in a lock record. If that is missing or damaged, the number of the step stands in. */
export const handoverFromLock = ({ who, step }: LockRecord): Handover => {
  if (step?.handover !== undefined) {
    const { people } = step.handover;
    return {
      ...step.handover,
      people: people.at(-1) === who ? people : shortenForHandover([...people, who]),
    };
  }
  const { index, of } = step?.place ?? { index: 0, of: 0 };
  const steps = (first: number, last: number) => {
    if (first > last) return [];
    return [first === last ? `step ${first}` : `steps ${first} to ${last}`];
  };
  // A step for several hosts may be done on some of them.
  const isBegun = mayHaveChanged({ step }) && index >= 1 && index <= of;
  const firstNotDone = isBegun ? index + 1 : Math.max(1, index);
  const rest = index > of ? ['Final check'] : steps(firstNotDone, of);
  return {
    people: [who],
    done: steps(1, index - 1).map((text) => `${text}, unless skipped`),
    skipped: [],
    mayHaveRun: isBegun ? steps(index, index) : [],
    notDone: step === null ? ['all steps'] : rest,
    accepted: [],
  };
};
