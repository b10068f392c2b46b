import { type Group, groupsBy } from '../../base/majority.ts';
import { endSentence } from '../../base/text/formatting.ts';
import { allHostRefs, type Message, messageKey, msg, pathRef } from '../../base/text/message.ts';
import type { FileDiff } from '../../host/files/file-diff.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { stepCommand } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import {
  commandOf,
  isAlreadyDone,
  preparationOf,
  receivingHosts,
  type Step,
  stepCommands,
  stepDiff,
} from '../steps/step.ts';
import { hostCount } from '../tasks/tasks.ts';
import { formatStepHosts, renderForRun } from '../tasks/titles.ts';
import {
  type DraftLine,
  indentedLine,
  line,
  type PanelLine,
  pastedLine,
  renderPanelLines,
  verbatimLine,
} from './panel.ts';

/** Builds the panel lines for the details of a check's result. */
export const detailLines = (details: readonly Message[] = []): readonly DraftLine[] =>
  details.map((text) => indentedLine(text));

/** Builds the panel line for a line of a diff, which begins with its sign. */
const diffLine = (text: string): PanelLine => verbatimLine(text, text.startsWith('+') ? 'good' : 'warning');

/** Builds the panel lines of a diff. Where a list of peers doesn't fit, they name only the peers that come and go. */
export const diffLines = ({ lines, peerLists }: FileDiff): readonly PanelLine[] =>
  lines.map((text, index) => {
    const list = peerLists.find(({ first, count }) => index >= first && index < first + count);
    if (!list) return diffLine(text);
    const { variable, removed, added, first, count } = list;
    const summary = [
      ...removed.map((peer) => `- ${variable}: remove ${peer}`),
      ...added.map((peer) => `+ ${variable}: add ${peer}`),
    ];
    const columns = Math.max(...lines.slice(first, first + count).map(({ length }) => length));
    // On a narrow screen, the summary replaces the list's first line, and its other lines are dropped.
    return { ...diffLine(text), narrow: { columns, lines: index === first ? summary.map(diffLine) : [] } };
  });

/** Returns the path of the file that a step changes, as its host sees it. */
export const shownPath = (run: Run, step: Step): string | undefined => {
  const file = commandOf(step)?.file;
  return file && renderForRun(run, pathRef(step.on ?? '', file.path));
};

/** Returns the diff of the file that a step writes; empty if there is none, or it isn't known yet. */
const stepDiffLines = ({ context }: Run, step: Step): readonly string[] =>
  (context && stepDiff(step, context)?.lines) ?? [];

const MAX_UNCOLLAPSED_LINES = 8;

/** Whether a step writes a long, new, well-known file. Only its line count is shown; the command page has its lines. */
const isCollapsedFile = (run: Run, step: Step, diff: readonly string[]): boolean =>
  wellKnownFileName(run, step) !== null &&
  diff.length > MAX_UNCOLLAPSED_LINES &&
  diff.every((text) => text.startsWith('+'));

/** Returns the familiar name of the file that a step writes, such as `the standard unit`; null if it has none. */
const wellKnownFileName = ({ context }: Run, step: Step): string | null =>
  (context && commandOf(step)?.file?.knownAs?.(context)) ?? null;

/** Where effects are shown. A question names a hook without its line, and only a printed plan collapses no file. */
type Place = 'question' | 'command-page' | 'printed-plan';

/** Returns the preparation that is shown with a step: the first one that needs it, and has work. */
function preparationShownWith(run: Run, step: Step): Step | undefined {
  const { context } = run;
  const preparation = preparationOf(allSteps(run), step);
  const served = preparation
    ? allSteps(run).filter(({ id }) => preparation.prepares?.steps.includes(id))
    : [];
  const first = served.find((one) => context && !isAlreadyDone(one, context)) ?? served.at(-1);
  return first?.id === step.id ? preparation : undefined;
}

/** Returns the texts of a step's commands. That of its preparation goes in front, as a person would paste it. */
export function commandTexts(run: Run, step: Step, place: Place) {
  const { context } = run;
  if (context === null) return [];
  const preparation = preparationShownWith(run, step);
  const before = preparation ? stepCommands(preparation, context) : [];
  return stepCommands(step, context).map(({ on, command }) => {
    const first = before.find((one) => one.on === on)?.command;
    if (place === 'question') {
      const { says, does } = command.brief ?? command;
      return { on, lead: first?.brief?.does, says, does };
    }
    const says = [first?.says, command.says].filter(Boolean).join(' && ') || undefined;
    const does =
      first?.does && command.does ? msg`${command.does} ${first.does}` : (command.does ?? first?.does);
    return { on, lead: undefined, says, does };
  });
}

/** Returns the lines of a step's commands. Each part names its hosts, unless it is for all of the step, or of `among`. */
function commandLines(run: Run, step: Step, place: Place, among?: number): readonly DraftLine[] {
  const commands = commandTexts(run, step, place);
  type Shown = (typeof commands)[number];
  const linesBy = (
    keyOf: (one: Shown) => unknown,
    toLines: (one: Shown, hosts: string) => readonly DraftLine[],
  ) =>
    groupsBy(commands, keyOf).flatMap((group) =>
      toLines(group[0], group.length < (among ?? commands.length) ? formatStepHosts(run, group) : ''),
    );
  const sentence = (text: Message | undefined, hosts: string) =>
    text === undefined ? [] : [indentedLine(hosts ? msg`On ${hosts}: ${text}` : text)];
  return [
    ...linesBy(
      ({ lead = '' }) => messageKey(lead),
      ({ lead }, hosts) => sentence(lead, hosts),
    ),
    ...linesBy(
      ({ says, does = '' }) => `${says} ${messageKey(does)}`,
      ({ says, does }, hosts) => [
        ...(says === undefined ? [] : [pastedLine(`$ ${says}${hosts && `   # ${hosts}`}`)]),
        ...sentence(does, hosts),
      ],
    ),
  ];
}

/** Describes what a step does: a manual instruction, the changed lines of a file, or a command as people type it. */
const stepEffectLines = (run: Run, step: Step, place: Place, among?: number): readonly DraftLine[] => {
  if (step.action.kind === 'human') return [indentedLine(endSentence(step.action.instruction))];
  const diff = run.context && stepDiff(step, run.context);
  if (diff && place !== 'printed-plan' && isCollapsedFile(run, step, diff.lines))
    return [diffLine(`+ ${wellKnownFileName(run, step)}: ${diff.lines.length} lines`)];
  if (diff && diff.lines.length > 0) return diffLines(diff);
  const proviso = commandOf(step)?.proviso;
  return [...(proviso ? [indentedLine(proviso)] : []), ...commandLines(run, step, place, among)];
};

/** Whether a step has an instruction, a diff or a command to show. */
export const hasKnownEffect = (run: Run, step: Step): boolean =>
  stepEffectLines(run, step, 'question').length > 0;

const groupByEffect = (run: Run, steps: readonly Step[], place: Place): readonly Group<Step>[] =>
  groupsBy(steps, (step) => JSON.stringify([shownPath(run, step) ?? '', stepEffectLines(run, step, place)]));

/** Returns what `effectLines` shows for `steps`, in the form that the log stores with a confirmation. */
export const effectsForLog = (run: Run, steps: readonly Step[]): Confirmation['shown'] =>
  groupByEffect(run, steps, 'question').map(([step, ...same]) => ({
    hosts: [step, ...same].flatMap((member) => receivingHosts(member, run.context)),
    ...(commandOf(step)?.file && { file: shownPath(run, step) }),
    lines: renderPanelLines(run, stepEffectLines(run, step, 'question')).map(({ text }) => text),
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

/** Describes what `steps` do, as diffs and commands. The same effect on several hosts is shown once. */
export const effectLines = (run: Run, steps: readonly Step[], place: Place): readonly DraftLine[] =>
  groupByEffect(run, steps, place).flatMap((same) => {
    const [first] = same;
    const effect = stepEffectLines(run, first, place);
    const heading = effectHeading(run, same, steps);
    if (heading.length === 0) return effect.length === 0 ? [] : [...effect, line('')];
    // A heading with nothing below it is shown only while the command isn't known, so that its hosts are still named.
    const isCommandKnown = run.context !== null && stepCommand(first, run.context) !== null;
    if (effect.length === 0 && isCommandKnown) return [];
    return [...heading, ...effect, line('')];
  });

/**
 * Describes what a question confirms. The steps of one host, or of a restart of several together, read as one script,
 * since the title names their hosts.
 */
export function questionEffectLines(run: Run, steps: readonly Step[]): readonly DraftLine[] {
  const [first] = steps;
  const isRestartTogether = commandOf(first)?.weave === 'restarts' && steps.every(({ on }) => on === null);
  const isScript = hostCount(steps) <= 1 ? !steps.some((step) => commandOf(step)?.file) : isRestartTogether;
  if (first === undefined || !isScript) return effectLines(run, steps, 'question');
  const among = receivingHosts(first, run.context).length;
  const lines = groupByEffect(run, steps, 'question').flatMap(([step]) =>
    stepEffectLines(run, step, 'question', among),
  );
  return lines.length === 0 ? [] : [...lines, line('')];
}

/** Returns the full content of the new files for which the question shows only a line count. */
export const collapsedFileLines = (run: Run, steps: readonly Step[]): readonly DraftLine[] =>
  steps.flatMap((step) => {
    const diff = stepDiffLines(run, step);
    if (!isCollapsedFile(run, step, diff)) return [];
    return [line(`${shownPath(run, step) ?? ''} on ${formatStepHosts(run, [step])}:`), ...diff.map(diffLine)];
  });

/** Returns the steps with the preparations that they need, in the order in which they are sent. */
export const withPreparations = (run: Run, steps: readonly Step[]): readonly Step[] =>
  steps.flatMap((step) => {
    const preparation = preparationShownWith(run, step);
    const hasWork = preparation && run.context && stepCommands(preparation, run.context).length > 0;
    return hasWork ? [preparation, step] : step;
  });
