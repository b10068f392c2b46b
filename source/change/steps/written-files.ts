import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { commandLines, consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { formatLine, renderLines } from '../../base/text/render.ts';
import { isReadAsRoot } from '../../host/facts/account.ts';
import { NEEDS_ROOT } from '../../host/facts/fact-gaps.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { environmentFiles } from '../../host/startup/effective-unit.ts';
import { type Check, type CheckContext, checkOn, onlyInPlan } from '../checks/check.ts';
import { protectedFileIssue } from '../checks/config/protected-files.ts';
import { hostsWhere, lookUpHost } from '../checks/host-lookup.ts';
import { mergeIssues, uncheckedFor } from '../checks/merge-results.ts';
import type { CheckIssue } from '../checks/result.ts';
import { endState } from '../saved-state.ts';
import { alsoSaving } from './builders.ts';
import type { StepPlanner } from './look-ahead.ts';
import { commandOf, FINAL_CHECK_ID, type Step } from './step.ts';

// What all changes do about the files that their steps write: try a write beforehand, and read them again at the end.

const fileSteps = (steps: readonly Step[]) =>
  steps.flatMap((step) => {
    const file = commandOf(step)?.file;
    return file && step.on !== null ? { step, on: step.on, file } : [];
  });

/** Returns why the trial write beside a file has failed; null if none has. */
export function writeError(facts: HostFacts | null, file: string): string | null {
  const failure = facts?.start.writeErrors?.find(({ path }) => path === file);
  return failure ? failure.error || 'it ran out of time' : null;
}

/** Says what keeps root from replacing a file. Other checks tell of a host that was not read as root. */
function writeIssue(context: CheckContext, id: HostAddress, path: string): CheckIssue {
  const { facts } = lookUpHost(context, id);
  if (facts === null || !isReadAsRoot(facts)) return null;
  const error = writeError(facts, path);
  return mergeIssues([
    protectedFileIssue(context, id, path),
    error &&
      msg`${displayPath(path)} on ${hostRef(id)} can't be replaced. A trial write beside it failed: “${error}”. Fix that first.`,
  ]);
}

/** Checks by a trial that the files which these steps will replace can be written. */
export function filesCanBeWritten(steps: readonly Step[], planSteps: StepPlanner): Check {
  const reads = fileSteps(steps).flatMap(({ on, file }) =>
    file.diff ? { host: on, writes: file.path } : [],
  );
  return onlyInPlan(
    checkOn(reads, 'write-trial', 'The files that change can be written', (now) => {
      const withoutRoot = hostsWhere(
        now,
        reads.map(({ host }) => host),
        (facts) => !isReadAsRoot(facts),
      );
      const untried = uncheckedFor(withoutRoot.map((host) => ({ host, subject: 'writes', ...NEEDS_ROOT })));
      if (reads.every(({ host, writes }) => writeIssue(now, host, writes) === null)) return untried;
      const { steps: planned, context } = planSteps(now);
      const issues = fileSteps(planned).map(({ on, file }) => {
        const issue = file.diff ? writeIssue(now, on, file.path) : null;
        return issue && file.diff?.(context)?.lines.length !== 0 ? issue : null;
      });
      return mergeIssues([...issues, untried]);
    }),
  );
}

type FileStep = ReturnType<typeof fileSteps>[number];

const fileChecks = ({ step }: FileStep): readonly Check[] =>
  step.postconditions.filter(({ predictable }) => predictable);

/** Whether the file of an edit can't be read, so that nobody knows whether the edit is still there. */
function isUnreadable(edit: FileStep, context: CheckContext): boolean {
  const { facts } = lookUpHost(context, edit.on);
  if (facts === null || fileChecks(edit).some(({ run }) => run(context).level === 'unknown')) return true;
  return environmentFiles(facts).some(
    ({ name, path, state }) => state === 'unreadable' && [name, path].includes(edit.file.path),
  );
}

const describeUnreadableEdits = (edits: readonly FileStep[]): readonly Message[] =>
  groupsBy(edits, ({ file }) => displayPath(file.path)).map(
    (same) =>
      msg`Not checked on ${listHosts(same.map(({ on }) => on))}: whether ${displayPath(same[0].file.path)} still has its edit, because it can't be read.`,
  );

/** Says which of these edits somebody has undone, and how to make them last. */
function describeUndoneEdits(made: readonly FileStep[], context: CheckContext): readonly Message[] {
  const undone = made.filter((edit) => fileChecks(edit).some(({ run }) => run(context).level === 'block'));
  if (undone.length === 0) return [];
  // New hosts get their files first, and an old peer is the better source.
  const intact = made.findLast(({ on }) => undone.every((edit) => edit.on !== on));
  return [
    ...groupsBy(undone, ({ file }) => file.path).map((same) => {
      const lines = same[0].file.diff?.(context)?.added ?? [];
      const hosts = listHosts(same.map(({ on }) => on));
      const fact = msg`Somebody has undone the edit of ${displayPath(same[0].file.path)} on ${hosts}.`;
      return lines.length === 0
        ? msg`${fact} If a config manager writes that file, it must get the same edit.`
        : msg`${fact} If a config manager writes that file, it must get this:${commandLines(lines)}`;
    }),
    intact
      ? msg`Then copy the file again: ${consoleCommand('sync', hostRef(intact.on))}`
      : 'Then run this change again.',
  ];
}

/** Makes the final check read every file that the steps have written, and save which were put back or can't be read. */
export function withFinalReadOfFiles(steps: readonly Step[]): readonly Step[] {
  const lastByFile = new Map(fileSteps(steps).map((edit) => [`${edit.on} ${edit.file.path}`, edit]));
  const edits = [...lastByFile.values()].filter(({ file }) => file.diff && !file.isRetired);
  if (edits.length === 0) return steps;
  const reads = edits.flatMap(fileChecks).flatMap((check) => check.reads ?? []);
  const save = (context: CheckContext) => {
    const toLines = (texts: readonly Message[]) =>
      texts.flatMap((text) => renderLines(text, { clusterOptions: context.view.naming }).map(formatLine));
    const made = edits.filter(({ step }) => !context.skipped?.includes(step.id));
    const unreadable = made.filter((edit) => isUnreadable(edit, context));
    const readable = made.filter((edit) => !unreadable.includes(edit));
    const undoneEdits = toLines(describeUndoneEdits(readable, context));
    return endState.write({
      ...(undoneEdits.length > 0 && { undoneEdits }),
      ...(unreadable.length > 0 && { unreadEdits: toLines(describeUnreadableEdits(unreadable)) }),
    });
  };
  return steps.map((step) =>
    step.id === FINAL_CHECK_ID
      ? alsoSaving({ ...step, reads: [...(step.reads ?? []), ...reads] }, save)
      : step,
  );
}
