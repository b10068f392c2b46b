import type { Message } from '../../base/text/message.ts';
import { formatLine, renderLines } from '../../base/text/render.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { type ChangeEnding, MAX_NOTE_UNDO } from '../../lock/note.ts';
import { runNames } from '../describe/titles.ts';
import { isRollingBack } from '../engine/rollback.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { stepHosts, stepUndo } from '../steps/step.ts';
import { mergeUndos, nothingToUndo } from '../steps/undo.ts';
import { createLogReader } from './log-reader.ts';
import { ANY_CLUSTER_OPTIONS } from './logged-text.ts';
import { buildChangeRecord, type ChangeRecord, foreignHandovers } from './record.ts';

/**
 * Returns how to undo a finished change as a whole, or undefined if the undo texts of the commands in its log are
 * enough. For a change that began on another machine the log is incomplete, so the run's steps are used.
 */
export const wholeUndo = (run: Run, log: readonly JournalEntry[]): readonly Message[] | undefined => {
  if (isRollingBack(run)) return [nothingToUndo('the change was rolled back').text];
  if (run.procedure.undo !== undefined) return [run.procedure.undo];
  if (foreignHandovers(log).length === 0) return undefined;
  const intents = log.filter((entry) => entry.kind === 'intent');
  const undos = allSteps(run).flatMap((step, index) => {
    const phase = run.phases[index];
    if (!run.sent.has(step.id) || (phase?.phase === 'done' && phase.already)) return [];
    // An undo that depends on the host is best known from before the step.
    const logged =
      typeof step.undo === 'function'
        ? intents.find((intent) => intent.step === step.id && intent.undo)
        : undefined;
    const undo = logged ? createLogReader(log).undo(logged) : stepUndo(step, run.context);
    return stepHosts(step).map((on) => ({ ...undo, on }));
  });
  return undos.length === 0 ? [nothingToUndo().text] : mergeUndos(undos);
};

/** Returns the undo for the machine that began a change, as lines; undefined if this one did, or they are too long. */
const sharedUndo = (run: Run, log: readonly JournalEntry[]): readonly string[] | undefined => {
  if (foreignHandovers(log).length === 0) return undefined;
  const names = { path: runNames(run).path, clusterOptions: ANY_CLUSTER_OPTIONS };
  const lines = wholeUndo(run, log)?.flatMap((text) => renderLines(text, names).map(formatLine));
  return JSON.stringify(lines ?? []).length <= MAX_NOTE_UNDO ? lines : undefined;
};

/** Returns how a change ended by its log, as a key of `outcomeTexts`. */
export const recordedOutcome = ({ problems, end }: ChangeRecord): string => problems?.kind ?? end;

/** Returns what the audit log of the peers is told about a change that is over. `log` has its last entry. */
export const changeEnding = (run: Run, log: readonly JournalEntry[]): ChangeEnding => {
  const record = buildChangeRecord(log);
  if (record === null) return {};
  const { title, end } = record;
  if (run.isGivenUp) return { title, outcome: 'given-up' };
  if (end === 'finished' && isRollingBack(run)) return { outcome: 'rolled-back' };
  return {
    title,
    outcome: recordedOutcome(record),
    undo: end === 'finished' ? sharedUndo(run, log) : undefined,
  };
};
