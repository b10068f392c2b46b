import { hostsWithVerb } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { formatLine, renderLines } from '../../base/text/render.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { type ChangeSummary, shortenForHandover } from '../../journal/handover.ts';
import { type ChangeEnding, leftToDo, MAX_NOTE_UNDO } from '../../lock/note.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { isRollingBack } from '../saved-state.ts';
import { workOn } from '../steps/host-work.ts';
import { type Step, stepHosts, stepUndo } from '../steps/step.ts';
import { mergeUndos, nothingToUndo } from '../steps/undo.ts';
import { runNames } from '../tasks/titles.ts';
import { createLogReader } from './log-reader.ts';
import { ANY_CLUSTER_OPTIONS } from './logged-text.ts';
import { changeOf, leftOutSubjects } from './next-steps.ts';
import { buildChangeRecord, type ChangeRecord } from './record.ts';
import { foreignHandovers } from './sessions.ts';

// Sums up a change that is over: its outcome, and its "undo", the instructions by which a person can reverse it.
// A change can be paused on one operator's machine and resumed on another. Each machine logs only its own part.

/** Whether a part of the change ran on another machine, and so is missing from this log. */
const ranPartlyElsewhere = (log: readonly JournalEntry[]): boolean => foreignHandovers(log).length > 0;

/**
 * Returns the undo of one step. If it is computed from the host's state, which the step has changed since, the version
 * in the step's `intent` is preferred: that entry was logged just before the command was sent.
 */
const undoOfStep = (step: Step, run: Run, log: readonly JournalEntry[]) => {
  const isComputed = typeof step.undo === 'function';
  if (isComputed) {
    const intents = log.filter((entry) => entry.kind === 'intent');
    const logged = intents.find((intent) => intent.step === step.id && intent.undo);
    if (logged) return createLogReader(log).undo(logged);
  }
  return stepUndo(step, run.context);
};

/**
 * Returns how to undo the updates of a maintenance with the hook `patch`, which outlast its restarts. After a resume,
 * only the saved work tells of a hook that failed and was then skipped.
 */
const updateUndos = (run: Run): readonly Message[] =>
  mergeUndos(
    allSteps(run).flatMap((step) => {
      const { id, on, stage } = step;
      if (stage !== 'update' || on === null) return [];
      const mayBeUpdated = run.sent.has(id) || (workOn(run.saved, on)?.work ?? 'none') !== 'none';
      return mayBeUpdated ? { ...stepUndo(step, run.context), on } : [];
    }),
  );

/** Returns how to undo a finished change as a whole; undefined if the undos of the logged commands are enough. */
export const wholeUndo = (run: Run, log: readonly JournalEntry[]): readonly Message[] | undefined => {
  if (isRollingBack(run)) return [nothingToUndo('the change was rolled back').text];
  const updates = updateUndos(run);
  if (updates.length > 0) return updates;
  const { undo: ownUndo } = run.procedure;
  const lost = leftOutSubjects(run);
  if (ownUndo !== undefined)
    return [
      lost.length === 0 ? ownUndo : msg`Only once ${hostsWithVerb(lost, 'is', 'are')} back: ${ownUndo}`,
    ];
  if (!ranPartlyElsewhere(log)) return undefined;
  // The log is incomplete, so collect the undos from the run's steps.
  const undos = allSteps(run).flatMap((step, index) => {
    const phase = run.phases[index];
    const hadNothingToDo = phase?.phase === 'done' && phase.already;
    if (!run.sent.has(step.id) || hadNothingToDo) return [];
    const undo = undoOfStep(step, run, log);
    return stepHosts(step).map((host) => ({ ...undo, on: host }));
  });
  return undos.length === 0 ? [nothingToUndo().text] : mergeUndos(undos);
};

/**
 * Returns the undo as lines for the peers' audit log, where the other machines that worked on the change can read it.
 * Returns undefined if the whole change ran on this machine, or if the lines are too long for that log.
 */
const undoForAuditLog = (run: Run, log: readonly JournalEntry[]): readonly string[] | undefined => {
  if (!ranPartlyElsewhere(log)) return undefined;
  const names = { path: runNames(run).path, clusterOptions: ANY_CLUSTER_OPTIONS, isShown: true };
  const lines = wholeUndo(run, log)?.flatMap((text) => renderLines(text, names).map(formatLine));
  return JSON.stringify(lines ?? []).length <= MAX_NOTE_UNDO ? lines : undefined;
};

/** Returns how a change ended by its log, as a key of `outcomeTexts`. */
export const recordedOutcome = ({ problems, end }: ChangeRecord): string => problems?.kind ?? end;

const summarize = ({ people, accepted, work, outages, downtimes }: ChangeRecord): ChangeSummary => ({
  people: shortenForHandover(people),
  accepted: shortenForHandover(accepted),
  work: shortenForHandover(work),
  outages: shortenForHandover(outages),
  downtimes: shortenForHandover(downtimes),
});

/** Returns how a change ended, for the peers' audit log. `log` must already include the change's last entry. */
export function changeEnding(run: Run, log: readonly JournalEntry[]): ChangeEnding {
  const record = buildChangeRecord(log);
  if (record === null) return {};
  return {
    ...describeEnding(run, log, record),
    ...(ranPartlyElsewhere(log) && { summary: summarize(record) }),
  };
}

function describeEnding(run: Run, log: readonly JournalEntry[], record: ChangeRecord): ChangeEnding {
  const { title, end } = record;
  if (end === 'given-up') {
    const words = changeOf(run)?.words ?? [];
    const fits = JSON.stringify(words).length <= MAX_NOTE_UNDO;
    return { title, outcome: end, left: leftToDo(record.handover), ...(fits && { words }) };
  }
  if (end === 'finished' && isRollingBack(run)) return { outcome: 'rolled-back' };
  return {
    title,
    outcome: recordedOutcome(record),
    undo: end === 'finished' ? undoForAuditLog(run, log) : undefined,
  };
}
