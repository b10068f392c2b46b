import { clean, cleanLines } from '../../base/text/clean.ts';
import type { Message } from '../../base/text/message.ts';
import { joinMessages } from '../../base/text/message.ts';
import { formatLine, renderLines } from '../../base/text/render.ts';
import { storedParts } from '../../base/text/stored-message.ts';
import { describeOutputLine } from '../../host/reasons.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { entryParts } from '../../journal/parts.ts';
import { commandLine, type Outcome, sudoModeFor } from '../../remote/command.ts';
import { describeLostAdditions } from '../additions/describe.ts';
import { currentStageTitle, fullTitle, hostNamePairs, runNames } from '../describe/titles.ts';
import { isRollingBack } from '../engine/rollback.ts';
import type { EffectOf, Run, RunJournalEntry } from '../engine/run.ts';
import { allSteps, currentStep, hasChangedNothing, needsNoResume } from '../engine/run-steps.ts';
import { currentStage } from '../engine/stages.ts';
import { findProcedure } from '../procedures/index.ts';
import { endState } from '../saved-state.ts';
import { managedLines } from '../steps/managed-files.ts';
import { stepUndo } from '../steps/step.ts';
import { buildHandover } from './handover.ts';
import { loggedHostNames } from './log-reader.ts';
import { wholeUndo } from './outcome.ts';

/** An effect that has an entry in the log. */
export type LoggedEffect = EffectOf<'record' | 'journal' | 'run' | 'close'>;

/** What a new log entry needs: the log so far, the time as ISO, and the command that resumes the change. */
type EntryContext = { readonly log: readonly JournalEntry[]; readonly at: string; readonly resume: string };

/** Renders a message for the log: hosts keep their addresses, and a command has a line of its own. */
const loggedText = (run: Run, message: Message | null | undefined): string | undefined => {
  const { path, clusterOptions } = runNames(run);
  if (!message) return message ?? undefined;
  return renderLines(message, { path, clusterOptions }).map(formatLine).join('\n');
};

/** Returns what the final check has left to a person; undefined if containers can talk, and all are back. */
const remainingProblems = ({ saved }: Run) => {
  const { trafficFaults = [], lostContainers = [], untested = [] } = endState.read(saved);
  const lines = [...trafficFaults, ...untested, ...lostContainers];
  if (trafficFaults.length > 0) return { kind: 'traffic', lines } as const;
  if (lostContainers.length > 0) return { kind: 'containers', lines } as const;
  return untested.length > 0 ? ({ kind: 'untested', lines } as const) : undefined;
};

/** Returns what a person must restore by hand, because the change is given up while weave is stopped on a host. */
const unrestoredAdditions = (run: Run): Message | undefined => {
  const host = currentStep(run)?.on;
  const lines = run.isGivenUp && run.context && host ? describeLostAdditions(run.context, host) : [];
  return lines.length > 0 ? joinMessages(lines) : undefined;
};

/**
 * Returns the fields of a `closed` entry that depend on how the change ended, such as the handover or how to undo
 * it.
 */
const closingDetails = (run: Run, { log, resume }: EntryContext) => {
  const { procedure, context, ended } = run;
  if (ended?.how === 'finished') {
    const isRolledBack = isRollingBack(run);
    const problems = remainingProblems(run);
    const isListOnly = ['adds', 'removes'].includes(findProcedure(procedure.kind)?.effect ?? '');
    const remember = isRolledBack ? undefined : procedure.afterwards;
    const undo = wholeUndo(run, log);
    const wasTrafficTested = endState.read(run.saved).trafficFaults !== undefined;
    return {
      parts: entryParts({ remember, undo }),
      remember: loggedText(run, remember),
      problems,
      proved: wasTrafficTested && !problems ? true : undefined,
      undo: undo?.map((text) => loggedText(run, text)).join('\n'),
      managed: context ? managedLines(context, run.saved, isListOnly) : undefined,
    };
  }
  if (ended?.how === 'lost-lock') return { handover: buildHandover(run, log) };
  const stillRuns =
    context && !hasChangedNothing(run) ? currentStep(run)?.wait.progress?.(context).stillRuns : undefined;
  const remember = stillRuns ?? unrestoredAdditions(run);
  const reminder = { remember: loggedText(run, remember), parts: entryParts({ remember }) };
  return needsNoResume(run)
    ? { released: true, ...reminder }
    : { handover: buildHandover(run, log), resume, ...reminder };
};

const titleParts = (run: Run) => entryParts({ title: (currentStage(run) ?? currentStep(run))?.title });

/** Completes an entry from the engine with details that the log needs from the run. */
const withDetails = (note: RunJournalEntry, run: Run): RunJournalEntry => {
  const phase = run.phases[allSteps(run).findIndex(({ id }) => 'step' in note && id === note.step)];
  if (note.kind === 'not-verified' && phase?.phase === 'failed') return { ...note, changed: phase.changed };
  // A resumed change may begin with this line. A later step of a batch belongs to the current stage, too.
  if (note.kind === 'uncertain' && phase?.phase === 'uncertain')
    return { ...note, title: currentStageTitle(run), parts: { ...note.parts, ...titleParts(run) } };
  if (note.kind !== 'override') return note;
  const problem = run.overridden.get(`${note.step}/${note.check}`)?.because;
  return { ...note, problem: loggedText(run, problem), parts: entryParts({ problem }) };
};

const draftEntry = (effect: LoggedEffect, run: Run, moment: EntryContext): JournalEntry => {
  const loggedNames = loggedHostNames(moment.log);
  const names = hostNamePairs(run).filter(([address]) => !loggedNames.has(address));
  const stamp = { at: moment.at, run: run.id, ...(names.length > 0 && { names: Object.fromEntries(names) }) };
  switch (effect.kind) {
    case 'record':
      return {
        kind: 'arrived',
        ...stamp,
        step: effect.step,
        title: currentStageTitle(run),
        parts: titleParts(run),
        notes: effect.saved,
      };
    case 'journal':
      return { ...stamp, ...withDetails(effect.entry, run) };
    case 'run': {
      const { step, attempt, on, command, confirmed } = effect;
      const host = run.procedure.hosts.find(({ address }) => address === on);
      const sentStep = allSteps(run).find(({ id }) => id === step);
      const undo = sentStep && stepUndo(sentStep, run.context);
      return {
        kind: 'intent',
        ...stamp,
        step,
        attempt,
        on,
        says: command.says,
        command: commandLine(command, { sudo: host !== undefined && sudoModeFor(host) }),
        confirmed,
        undo: loggedText(run, undo?.text),
        undoKind: undo?.kind,
        parts: entryParts({ undo: undo?.text }),
      };
    }
    case 'close':
      return {
        kind: 'closed',
        ...stamp,
        how: effect.how,
        title: fullTitle(run),
        ...closingDetails(run, moment),
      };
  }
};

/** Builds the log entry for an effect. `run`: the run after the transition that produced the effect. */
export const buildLogEntry: typeof draftEntry = (effect, run, moment) => {
  const { parts: given = {}, ...entry } = draftEntry(effect, run, moment);
  const fields = Object.entries(given).map(([field, messages]) => [
    field,
    messages.map((parts) => storedParts({ parts }, runNames(run))),
  ]);
  return fields.length === 0 ? entry : { ...entry, parts: Object.fromEntries(fields) };
};

const maxLines = 40;
const maxColumns = 400;

/**
 * Returns the output of a command as lines to show: cleaned, truncated, and with every word redacted that is not known
 * to be harmless, because it may be a secret.
 */
export const redactedOutput = (outcome: Outcome): readonly string[] => {
  if (outcome.kind === 'unsent') return [];
  const text = outcome.kind === 'lost' ? outcome.stdout : `${outcome.stdout}${outcome.stderr}`;
  return text.trim() === '' ? [] : cleanLines(text, maxLines, maxColumns).map(describeOutputLine);
};

/** Says why a command has no exit code; empty if it has one. */
const abnormalEndReason = (outcome: Outcome): string => {
  if (outcome.kind === 'exited') return '';
  return outcome.kind === 'killed' ? `signal ${clean(outcome.signal, 40)}` : clean(outcome.why.text, 1000);
};

/** Returns the fields that the log keeps of a command's outcome. */
export const loggedOutcome = (outcome: Outcome) => ({
  how: outcome.kind,
  code: outcome.kind === 'exited' ? outcome.code : null,
  output: redactedOutput(outcome).join('\n'),
  why: abnormalEndReason(outcome),
});
