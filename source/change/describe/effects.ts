import { type Group, groupsBy } from '../../base/majority.ts';
import { endSentence } from '../../base/text/formatting.ts';
import { allHostRefs, type Message, messageKey, msg, pathRef } from '../../base/text/message.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { stepCommand } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { hostCount } from '../engine/tasks.ts';
import { formatStepHosts, renderForRun } from '../engine/titles.ts';
import { commandOf, receivingHosts, type Step, stepCommands, stepDiff } from '../steps/step.ts';
import { diffLine, diffLines } from './diff-lines.ts';
import { type DraftLine, indentedLine, line, pastedLine, renderPanelLines } from './panel.ts';

/** Builds the panel lines for the details of a check's result. */
export const detailLines = (details: readonly Message[] = []): readonly DraftLine[] =>
  details.map((text) => indentedLine(text));

/** Returns the path of the file that a step changes, as its host sees it. */
export const shownPath = (run: Run, step: Step): string | undefined => {
  const file = commandOf(step)?.file;
  return file && renderForRun(run, pathRef(step.on ?? '', file.path));
};

/** Returns the diff of the file that a step writes; empty if there is none, or it isn't known yet. */
const stepDiffLines = (run: Run, step: Step): readonly string[] => {
  if (run.context === null) return [];
  return stepDiff(step, run.context)?.lines ?? [];
};

const MAX_UNCOLLAPSED_LINES = 8;

/** Whether a step writes a long, new, well-known file. Only its line count is shown; the command page has its lines. */
const isCollapsedFile = (run: Run, step: Step, diff: readonly string[]): boolean =>
  wellKnownFileName(run, step) !== null &&
  diff.length > MAX_UNCOLLAPSED_LINES &&
  diff.every((text) => text.startsWith('+'));

/** Returns the familiar name of the file that a step writes, such as `the standard unit`; null if it has none. */
const wellKnownFileName = ({ context }: Run, step: Step): string | null => {
  if (context === null) return null;
  return commandOf(step)?.file?.knownAs?.(context) ?? null;
};

/** Describes what a step does: a manual instruction, the changed lines of a file, or a command as people type it. */
const stepEffectLines = (run: Run, step: Step, isInFull = false): readonly DraftLine[] => {
  if (step.action.kind === 'human') return [indentedLine(endSentence(step.action.instruction))];
  const diff = run.context && stepDiff(step, run.context);
  if (diff && !isInFull && isCollapsedFile(run, step, diff.lines))
    return [diffLine(`+ ${wellKnownFileName(run, step)}: ${diff.lines.length} lines`)];
  if (diff && diff.lines.length > 0) return diffLines(diff);
  const commands = run.context === null ? [] : stepCommands(step, run.context);
  const groups = groupsBy(commands, ({ command }) => `${command.says} ${messageKey(command.does ?? '')}`);
  const commandLines = groups.flatMap((group) => {
    const { says, does } = group[0].command;
    const hosts = groups.length > 1 ? formatStepHosts(run, group) : '';
    return [
      ...(says === undefined ? [] : [pastedLine(`$ ${says}${hosts && `   # ${hosts}`}`)]),
      ...(does === undefined ? [] : [indentedLine(hosts ? msg`On ${hosts}: ${does}` : does)]),
    ];
  });
  const proviso = commandOf(step)?.proviso;
  return proviso ? [indentedLine(proviso), ...commandLines] : commandLines;
};

/** Whether a step has an instruction, a diff or a command to show. */
export const hasKnownEffect = (run: Run, step: Step): boolean => stepEffectLines(run, step).length > 0;

/** Groups the steps that have the same effect on the same file. */
const groupByEffect = (run: Run, steps: readonly Step[]): readonly Group<Step>[] =>
  groupsBy(steps, (step) => JSON.stringify([shownPath(run, step) ?? '', stepEffectLines(run, step)]));

/** Returns what `effectLines` shows for `steps`, in the form that the log stores with a confirmation. */
export const effectsForLog = (run: Run, steps: readonly Step[]): Confirmation['shown'] =>
  groupByEffect(run, steps).map(([step, ...same]) => ({
    hosts: [step, ...same].flatMap((member) => receivingHosts(member, run.context)),
    ...(commandOf(step)?.file && { file: shownPath(run, step) }),
    lines: renderPanelLines(run, stepEffectLines(run, step)).map(({ text }) => text),
    // If the operator saw only a line count, the log also keeps the lines that were counted.
    ...(isCollapsedFile(run, step, stepDiffLines(run, step)) && { counted: stepDiffLines(run, step) }),
  }));

/**
 * Returns the heading above the effect of `group`, such as `on h1 h2, at the same time:`. A single command gets no
 * heading if `all`, the steps that are shown together, involve only one host.
 */
function effectHeading(run: Run, group: Group<Step>, all: readonly Step[]): readonly DraftLine[] {
  const [first] = group;
  const receivers = new Set(group.flatMap((step) => receivingHosts(step, run.context)));
  const hosts = renderForRun(run, allHostRefs(receivers));
  if (commandOf(first)?.file?.diff) {
    const each = group.length > 1 ? ', the same change on each' : '';
    return [indentedLine(`${shownPath(run, first)} on ${hosts}${each}:`), line('')];
  }
  if (group.length === 1 && hostCount(all) <= 1) return [];
  const isParallelStep = first.on === null && receivers.size > 1;
  const together = isParallelStep ? ', at the same time' : '';
  return [indentedLine(`on ${hosts}${together}:`)];
}

/** Describes what `steps` do, as diffs and commands. The same effect on several hosts is shown once. `isInFull` collapses no file. */
export const effectLines = (run: Run, steps: readonly Step[], isInFull = false): readonly DraftLine[] =>
  groupByEffect(run, steps).flatMap((same) => {
    const [first] = same;
    const effect = stepEffectLines(run, first, isInFull);
    const heading = effectHeading(run, same, steps);
    if (heading.length === 0) return effect.length === 0 ? [] : [...effect, line('')];
    // A heading with nothing below it is shown only while the command isn't known, so that its hosts are still named.
    const isCommandKnown = run.context !== null && stepCommand(first, run.context) !== null;
    if (effect.length === 0 && isCommandKnown) return [];
    return [...heading, ...effect, line('')];
  });

/** Returns the full content of the new files for which the question shows only a line count. */
export const collapsedFileLines = (run: Run, steps: readonly Step[]): readonly DraftLine[] =>
  steps.flatMap((step) => {
    const diff = stepDiffLines(run, step);
    if (!isCollapsedFile(run, step, diff)) return [];
    return [line(`${shownPath(run, step) ?? ''} on ${formatStepHosts(run, [step])}:`), ...diff.map(diffLine)];
  });
