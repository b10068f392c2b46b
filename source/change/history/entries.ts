import { clean, cleanLines } from '../../base/text/clean.ts';
import { hostsWithVerb } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../base/text/message.ts';
import { formatLine, render, renderLines } from '../../base/text/render.ts';
import { storedParts } from '../../base/text/stored-message.ts';
import { describeOutputLine } from '../../host/reasons.ts';
import type { Confirmation, JournalEntry } from '../../journal/entry.ts';
import { entryParts } from '../../journal/parts.ts';
import { commandLine, type Outcome, sudoModeFor } from '../../remote/command.ts';
import { describeLostAdditions } from '../applications/additions/describe.ts';
import { describeEnded } from '../applications/ended.ts';
import { describeMissingApplications } from '../applications/problems.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { EffectOf, Run, RunJournalEntry } from '../engine/run.ts';
import { allSteps, currentStep } from '../engine/run-update.ts';
import { hasChangedNothing, needsNoResume } from '../engine/stop-rules.ts';
import { hookOfDetour } from '../hooks/describe.ts';
import { findProcedure } from '../procedures/index.ts';
import { endState, isRollingBack } from '../saved-state.ts';
import { savedWork } from '../steps/host-work.ts';
import { managedLines } from '../steps/managed-files.ts';
import { hostAddresses, resetHostsOf, stepUndo } from '../steps/step.ts';
import { currentTask, taskOfStep } from '../tasks/tasks.ts';
import {
  currentTaskTitle,
  fullTitle,
  hostNamePairs,
  renderForRun,
  runNames,
  withFullNames,
} from '../tasks/titles.ts';
import { addressChangesOf } from './address-changes.ts';
import { describeDebts } from './debts.ts';
import { changedNotes, downtimeFields } from './deltas.ts';
import { buildHandover } from './handover.ts';
import { loggedHostNames, loggedOutages } from './log-reader.ts';
import { describeNextSteps, describePausedDebts, leftOutSubjects } from './next-steps.ts';
import { currentOutages, loggedJointOutagesOf } from './outages.ts';
import { wholeUndo } from './outcome.ts';

// Builds the entries of a change's log. An entry has each message twice: as text, and as structured data in `parts`.

/**
 * An effect is an action that the engine of a change asks for. These four are logged: recording the current step in the
 * cluster's lock, writing a journal entry, running a command, and closing the change.
 */
export type LoggedEffect = EffectOf<'record' | 'journal' | 'said' | 'run' | 'close'>;

/** What a new log entry needs: the log so far, the time as ISO, and the command that resumes the change. */
type EntryContext = {
  readonly log: readonly JournalEntry[];
  readonly at: string;
  readonly resume: string;
  /** What a person has confirmed with the effect, in the words of the screen. */
  readonly confirmed?: Confirmation;
};

/** Renders a message for the log: hosts keep their addresses, and a command has a line of its own. */
const loggedText = (run: Run, message: Message | null | undefined): string | undefined => {
  const { path, clusterOptions } = runNames(run);
  if (!message) return message ?? undefined;
  return renderLines(message, { path, clusterOptions }).map(formatLine).join('\n');
};

/** Returns what is still wrong after the final check; undefined if nothing is. */
export const remainingProblems = (run: Run) => {
  const {
    trafficFaults = [],
    lostContainers = [],
    untested = [],
    undoneEdits = [],
  } = endState.read(run.saved);
  const debts = describeDebts(run).flatMap((text) => loggedText(run, text)?.split('\n') ?? []);
  const lines = [...trafficFaults, ...undoneEdits, ...untested, ...lostContainers, ...debts];
  const lost = leftOutSubjects(run);
  if (lost.length > 0) {
    const text = render(msg`${hostsWithVerb(lost, 'has', 'have')} stopped answering during the change.`);
    return { kind: 'incomplete' as const, lines: [text, ...lines] };
  }
  if (trafficFaults.length > 0) return { kind: 'traffic', lines } as const;
  if (undoneEdits.length > 0) return { kind: 'undone', lines } as const;
  if (lostContainers.length + debts.length > 0) return { kind: 'containers', lines } as const;
  return untested.length > 0 ? ({ kind: 'untested', lines } as const) : undefined;
};

/** Returns what a person must restore by hand, because the change ends early and nobody will resume it. */
const describeUnrestored = (run: Run): Message | undefined => {
  const { context, saved, procedure } = run;
  if (context === null || !needsNoResume(run)) return undefined;
  const host = currentStep(run)?.on;
  // While weave may be stopped, its outage has the command for the units.
  const withWeave = hostAddresses(procedure.hosts).filter((id) => lookUpHost(context, id).report !== null);
  const lines = [
    ...withWeave.flatMap((id) =>
      describeMissingApplications({ ...context, saved }, id, resetHostsOf(allSteps(run).slice(0, run.at))),
    ),
    ...(run.isGivenUp && host ? describeLostAdditions(context, host) : []),
    // A change that is given up has them among its next steps.
    ...(run.isGivenUp ? [] : describeDebts(run)),
  ];
  return lines.length > 0 ? joinMessages(lines) : undefined;
};

/** Returns the fields of the `closed` entry of a finished change: what is left to do, and how to undo it. */
const finishedDetails = (run: Run, { log }: EntryContext) => {
  const { procedure, context } = run;
  const isRolledBack = isRollingBack(run);
  const problems = remainingProblems(run);
  const effect = findProcedure(procedure.kind)?.effect;
  const changesOnlyPeerList = effect === 'adds' || effect === 'removes';
  const afterwards = isRolledBack ? undefined : procedure.afterwards;
  const remember = typeof afterwards === 'function' ? afterwards(run.saved) : afterwards;
  const undo = wholeUndo(run, log);
  const ended = describeEnded(run.saved, hostAddresses(procedure.hosts));
  const { unproved, unreadEdits = [], gaps = [] } = endState.read(run.saved);
  // A problem with the traffic already says why there is no proof.
  const isExplained = problems?.kind === 'traffic' || problems?.kind === 'untested';
  const notChecked = [...(isExplained ? [] : (unproved ?? [])), ...unreadEdits, ...gaps];
  return {
    parts: entryParts({ remember, undo, ended }),
    ended: loggedText(run, ended),
    remember: loggedText(run, remember),
    addressChanges: addressChangesOf(run),
    problems,
    proved: unproved?.length === 0 && !problems ? true : undefined,
    notChecked: notChecked.length > 0 ? notChecked : undefined,
    undo: undo?.map((text) => loggedText(run, text)).join('\n'),
    managed: context ? managedLines(context, run.saved, changesOnlyPeerList) : undefined,
  };
};

/** Returns a sentence about the work that goes on by itself on a host after this console exits, if there is any. */
const describeBackgroundWork = (run: Run) => {
  if (!run.context || hasChangedNothing(run)) return undefined;
  return currentStep(run)?.wait.progress?.(run.context).stillRuns;
};

/** Returns the fields of the `closed` entry of a paused change. The handover sums it up for whoever resumes. */
const pausedDetails = (run: Run, { log, resume }: EntryContext) => {
  const remember = describeBackgroundWork(run) ?? describeUnrestored(run);
  const reminder = { remember: loggedText(run, remember), parts: entryParts({ remember }) };
  if (run.isGivenUp && !hasChangedNothing(run))
    return { released: true, givenUp: true, handover: buildHandover(run, log), ...reminder };
  if (needsNoResume(run)) return { released: true, ...reminder };
  return { handover: buildHandover(run, log), resume, ...reminder };
};

/** Returns the fields of a `closed` entry that depend on how the change ended. */
const closingDetails = (run: Run, entryContext: EntryContext) => {
  if (run.ended?.how === 'finished') return finishedDetails(run, entryContext);
  if (run.ended?.how === 'lost-lock') return { handover: buildHandover(run, entryContext.log) };
  return pausedDetails(run, entryContext);
};

const titleParts = (run: Run) => entryParts({ title: (currentTask(run) ?? currentStep(run))?.title });

/** Completes an entry from the engine with details that the log needs from the run. */
const withDetails = (entry: RunJournalEntry, run: Run): RunJournalEntry => {
  // The phase of the step that the entry is about, which need not be the current step.
  const phase = run.phases[allSteps(run).findIndex(({ id }) => 'step' in entry && id === entry.step)];
  if (entry.kind === 'not-verified' && phase?.phase === 'failed') return { ...entry, changed: phase.changed };
  // This entry needs a title, since it may be the first of a resumed change.
  // The current task's title also fits a later step that was sent in the same batch.
  if (entry.kind === 'uncertain' && phase?.phase === 'uncertain')
    return { ...entry, title: currentTaskTitle(run), parts: { ...entry.parts, ...titleParts(run) } };
  if (entry.kind !== 'override') return entry;
  const { because: problem, title } = run.overridden.get(`${entry.step}/${entry.check}`) ?? {};
  return {
    ...entry,
    problem: loggedText(run, problem),
    title: loggedText(run, title),
    parts: entryParts({ problem, title }),
  };
};

/** Gives the entry that ends a step the title of its task, if that is no longer the logged one. */
const withFinalTitle = (entry: RunJournalEntry, run: Run, { log }: EntryContext): RunJournalEntry => {
  if (!((entry.kind === 'verified' && !entry.already) || (entry.kind === 'skipped' && entry.leftOut)))
    return entry;
  const step = allSteps(run).find(({ id }) => id === entry.step);
  const task = step && (step.group || step.titleFor) && taskOfStep(run, step);
  if (!task) return entry;
  const title = renderForRun(withFullNames(run), task.title);
  if (title === log.findLast((one) => one.kind === 'arrived' || one.kind === 'uncertain')?.title)
    return entry;
  return { ...entry, title, parts: { ...entry.parts, ...entryParts({ title: task.title }) } };
};

/** Builds the log entry for an effect, with `parts` not yet in their stored form. */
const draftEntry = (effect: LoggedEffect, run: Run, entryContext: EntryContext): JournalEntry => {
  // Each host's name is logged only once.
  const loggedNames = loggedHostNames(entryContext.log);
  const names = hostNamePairs(run).filter(([address]) => !loggedNames.has(address));
  const outages = currentOutages(run);
  const stamp = {
    at: entryContext.at,
    run: run.id,
    ...(names.length > 0 && { names: Object.fromEntries(names) }),
    ...(JSON.stringify(outages) !== JSON.stringify(loggedOutages(entryContext.log)) && { outages }),
    ...downtimeFields(run, entryContext.log, effect.kind === 'close'),
  };
  const { confirmed } = entryContext;
  switch (effect.kind) {
    // The run records each step in the cluster's lock when it arrives there.
    case 'record':
      return {
        kind: 'arrived',
        ...stamp,
        step: effect.step,
        title: currentTaskTitle(run),
        parts: titleParts(run),
        notes: changedNotes(effect.saved, entryContext.log),
      };
    case 'journal':
      return { ...stamp, ...withFinalTitle(withDetails(effect.entry, run), run, entryContext) };
    case 'said':
      return { kind: 'said', ...stamp, step: effect.step, words: effect.words, confirmed };
    // A command is logged as an intent before it is sent. Its outcome gets an entry of its own.
    case 'run': {
      const { step, attempt, on, command, detour } = effect;
      const host = run.procedure.hosts.find(({ address }) => address === on);
      const sentStep = allSteps(run).find(({ id }) => id === step);
      const undo = sentStep && !detour ? stepUndo(sentStep, run.context) : undefined;
      return {
        kind: 'intent',
        ...stamp,
        step,
        attempt,
        on,
        hook: detour && hookOfDetour(detour.stage),
        says: command.says,
        command: commandLine(command, { sudo: host !== undefined && sudoModeFor(host) }),
        confirmed,
        undo: loggedText(run, undo?.text),
        undoKind: undo?.kind,
        parts: entryParts({ undo: undo?.text }),
      };
    }
    case 'close': {
      const details = closingDetails(run, entryContext);
      const next =
        effect.how === 'finished' || run.isGivenUp ? describeNextSteps(run) : describePausedDebts(run);
      const leadsOn = next.length > 0 && {
        next: next.map((text) => loggedText(run, text)).join('\n'),
        parts: { ...('parts' in details && details.parts), ...entryParts({ next }) },
      };
      const drained = run.jointOutages && { jointOutages: loggedJointOutagesOf(run) };
      const hostWork = savedWork(run.saved);
      return {
        kind: 'closed',
        ...stamp,
        how: effect.how,
        title: fullTitle(run),
        ...details,
        ...leadsOn,
        ...drained,
        ...(hostWork.length > 0 && { hostWork }),
      };
    }
  }
};

/** Builds the log entry for an effect. `run`: the run after the transition that produced the effect. */
export const buildLogEntry = (effect: LoggedEffect, run: Run, entryContext: EntryContext): JournalEntry => {
  const { parts: messagesByField = {}, ...entry } = draftEntry(effect, run, entryContext);
  const fields = Object.entries(messagesByField).map(([field, messages]) => [
    field,
    messages.map((parts) => storedParts({ parts }, runNames(run))),
  ]);
  return fields.length === 0 ? entry : { ...entry, parts: Object.fromEntries(fields) };
};

const maxOutputLines = 40;
const maxOutputColumns = 400;

/**
 * Returns the output of a command as lines to show: cleaned, truncated, and with every word redacted that is not known
 * to be harmless, because it may be a secret.
 */
export const redactedOutput = (outcome: Outcome): readonly string[] => {
  if (outcome.kind === 'unsent') return [];
  const text = outcome.kind === 'lost' ? outcome.stdout : `${outcome.stdout}${outcome.stderr}`;
  return text.trim() === '' ? [] : cleanLines(text, maxOutputLines, maxOutputColumns).map(describeOutputLine);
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
