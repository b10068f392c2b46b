import { plural } from '../../base/text/formatting.ts';
import { allHostRefs, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { width } from '../../base/text/width.ts';
import { wrapMessage } from '../../base/text/wrap-message.ts';
import { commandLine, describeInput, sudoModeFor } from '../../remote/command.ts';
import {
  type CheckContext,
  type CheckRecord,
  describeUncheckedResults,
  isBlocking,
} from '../checks/check.ts';
import { isLeftOut, remainingWork } from '../engine/absence.ts';
import { runPreconditions, stepCommand } from '../engine/evaluate-step.ts';
import { openPlan, withPlannedState } from '../engine/open-run.ts';
import type { Run } from '../engine/run.ts';
import { buildTasks, type Task, taskNumber, tasksToConfirm } from '../engine/tasks.ts';
import type { Procedure } from '../procedure.ts';
import { commandOf, optionalReason, type Step, stepCommands, stepHosts } from '../steps/step.ts';
import { hasOwnAdvice, type LikelyCause } from './blocked.ts';
import { effectLines, formatStepHosts, hasKnownEffect, shownPath } from './effects.ts';
import { expectedLines } from './expected.ts';
import { cancelAction, choiceAction, type DraftPanel, line, panel, panelAction } from './panel.ts';
import { distinctReasons } from './reasons.ts';
import { describeOutage, isIrreversible } from './risks.ts';
import { fullTitle, renderForRun, runNames } from './titles.ts';
import { groupWarnings } from './warnings.ts';

// Shows the plan of a change, as a panel on the screen or as the output of `plan`.

/** The room for a title and its summary together, in a terminal of 80 columns. */
const MAX_ROW_TEXT_WIDTH = 64;

const IRREVERSIBLE = "can't be undone";

const EXPECTED_SIGN = '• ';

/** Lists the files that the steps write, the first with its full path and the others by name. Null if none. */
function listFiles(run: Run, steps: readonly Step[]): string | null {
  const [firstPath, ...otherPaths] = new Set(steps.flatMap((step) => shownPath(run, step) ?? []));
  if (firstPath === undefined) return null;
  const otherNames = otherPaths.map((path) => path.replace(/^.*\//, ''));
  return [firstPath, ...otherNames].join(', ');
}

/** Returns the note beside a task's title: that it is irreversible or optional, its files, its command, or nothing. */
const taskSummary = (run: Run, { steps }: Task): string => {
  const [first] = steps;
  if (isIrreversible(run, steps)) return IRREVERSIBLE;
  const isOptionalGroup = Boolean(first?.group?.why);
  if (isOptionalGroup) return 'optional';
  const files = listFiles(run, steps);
  if (files !== null) return files;
  if (first?.action.kind === 'human') return optionalReason(first, run.context) === null ? '' : 'optional';
  // Several commands on one host are too long for a line.
  const restarts =
    commandOf(first)?.weave === 'stops' && steps.some((step) => commandOf(step)?.weave === 'starts');
  if (first?.group?.isTurn || restarts) return '';
  if (!first || !run.context) return '';
  return stepCommand(first, run.context)?.says ?? '';
};

const isTurn = ({ steps }: Task): boolean => steps[0]?.group?.isTurn === true;

/**
 * Returns the rows of a plan, one per task. A rolling change ends with one task ("turn") for each peer. These
 * share a row, so that the plan fits 24 lines: `3-5  Restart weave on h1, then h2 h3`.
 */
const planRows = (run: Run, tasks: readonly Task[]) => {
  // Without turns at the end, this index is past the last task.
  const firstTurn = tasks.findLastIndex((task) => !isTurn(task)) + 1;
  const hostsOfLaterTurns = tasks.slice(firstTurn + 1).flatMap(({ steps }) => steps[0]?.on ?? []);
  const tasksWithRow = tasks.slice(0, firstTurn + 1);
  return tasksWithRow.map((task, index) => {
    const isRowOfTurns = index === firstTurn && hostsOfLaterTurns.length > 0;
    const title = isRowOfTurns ? msg`${task.title}, then ${allHostRefs(hostsOfLaterTurns)}` : task.title;
    return {
      number: isRowOfTurns ? `${index + 1}-${tasks.length}` : `${index + 1}`,
      title: renderForRun(run, title),
      summary: taskSummary(run, task),
      caution: isIrreversible(run, task.steps) ? ` (${IRREVERSIBLE})` : '',
    };
  });
};

/** Returns the lines that a plan shows below its title. */
export const aboutLines = ({ procedure: { about = [], aboutHosts }, context }: Run): readonly Message[] => [
  ...about,
  ...((context && aboutHosts?.(context)) ?? []),
];

/** Returns the numbered steps of a plan, each with its file or command beside it if there is room. */
function stepLines(run: Run, tasks: readonly Task[]) {
  const rows = planRows(run, tasks);
  const titleWidth = Math.max(...rows.map(({ title }) => width(title)));
  const hasRoomForSummaries =
    titleWidth + Math.max(...rows.map(({ summary }) => width(summary))) <= MAX_ROW_TEXT_WIDTH;
  const numberWidth = rows.at(-1)?.number.length ?? 0;
  return rows.map(({ number, title, summary, caution }) => {
    const padding = ' '.repeat(titleWidth - width(title));
    const suffix = hasRoomForSummaries ? `${padding}   ${summary}` : caution;
    return line(`${number.padStart(numberWidth)}  ${title}${suffix}`.trimEnd(), { indent: 2, keep: true });
  });
}

const preCheckResults = ({ phases: [preCheck] }: Run): readonly CheckRecord[] =>
  preCheck?.phase === 'ready' ? preCheck.checks : [];

/** Counts the results of the pre-check: `40 checks passed, 1 warning accepted`. */
function countResults(run: Run): string {
  const checks = preCheckResults(run);
  const passed = checks.filter(({ level }) => level === 'pass').length;
  const accepted = groupWarnings(checks).length;
  // The step is ready, so any check that still blocks was overridden, and every warning was accepted.
  const overridden = checks.filter(isBlocking).length;
  const counts = [`${passed} checks passed`];
  if (accepted > 0) counts.push(`${plural(accepted, 'warning')} accepted`);
  if (overridden > 0) counts.push(`${overridden} overridden`);
  return counts.join(', ');
}

/** Whether a change edits the config on this machine. It is then worth starting even if no peer needs a step. */
const changesLocalConfig = (run: Run): boolean => run.procedure.addressChange !== undefined;

/** Says how often a person will be asked. */
function describeConfirmations(run: Run, tasks: readonly Task[]): string {
  if (tasks.length === 0) return changesLocalConfig(run) ? 'No peer needs a change.' : 'No change is needed.';
  if (tasks.length === 1) return 'You confirm this step.';
  const turns = tasks.filter(isTurn).length;
  const rest = turns > 1 ? ', or all the rest at once after the first peer' : '';
  return `You confirm each of the ${tasks.length} steps${rest}.`;
}

/**
 * Builds the panel that lists the steps of a plan and offers to start it. `ticket` is null while it is being typed.
 * `openFindings` are the lines about what is critical in the cluster now.
 */
export const planPanel = (run: Run, ticket: string | null, openFindings: readonly Message[]): DraftPanel => {
  const tasks = tasksToConfirm(buildTasks(run));
  const lines = [
    line(`${fullTitle(run)}?`, { keep: true }),
    ...aboutLines(run).map((text) => line(text)),
    ...expectedLines(run, 'The key v').map((text) => line(text, { label: EXPECTED_SIGN })),
    '',
    ...stepLines(run, tasks),
    '',
    ...openFindings.map((text) => line(text, { tone: 'critical', label: '✖ ' })),
    ...describeUncheckedResults(preCheckResults(run)).map((text) => line(text, { label: '· ' })),
    line(`${countResults(run)}. ${describeConfirmations(run, tasks)}`, { label: '✔ ' }),
  ];
  if (ticket !== null) lines.push(`Ticket or reason: ${ticket || 'none'}`);

  const hasWork = tasks.length > 0 || changesLocalConfig(run);
  const allActions = [
    panelAction('yes', 'start (locks out other changes)', 'start'),
    ...choiceAction(run),
    panelAction('ticket', 'enter a ticket', 'ticket'),
    cancelAction,
  ];
  return panel('plan', ['plan', 'nothing has changed yet'], lines, hasWork ? allActions : [cancelAction]);
};

/** Returns the exact command of a step as its host would run it, or a line that says why there is none. */
const commandLines = ({ hosts }: Procedure, step: Step, context: CheckContext): readonly string[] => {
  const { action } = step;
  if (action.kind === 'check-only') return ['Nothing runs: this step only checks.'];
  if (action.kind === 'human') return [`By hand: ${render(action.instruction)}`];
  const commands = stepCommands(step, context);
  if (commands.length === 0)
    return [`Not known yet: it depends on what ${stepHosts(step).join(' ')} says then.`];
  const texts = commands.map(({ on, command }) => {
    const host = hosts.find(({ address }) => address === on);
    return [
      commandLine(command, { sudo: host !== undefined && sudoModeFor(host) }),
      ...describeInput(command),
    ].join('\n');
  });
  return [...new Set(texts)].flatMap((text) => text.split('\n'));
};

/** A function that returns the lines to print for a message. */
type Printer = (text: Message, indent?: string) => readonly string[];

/** What a printed plan says of the cluster's findings: the cause of a block, or else what is critical. */
type PlanFindings = { readonly likelyCause?: LikelyCause; readonly openFindings?: readonly Message[] };

/** Lists the checks that block, warn or could not look, and counts those that passed. */
const checkSummaryLines = (
  run: Run,
  checks: readonly CheckRecord[],
  { likelyCause = () => [], openFindings = [] }: PlanFindings,
  toLines: Printer,
): readonly string[] => {
  const failed = checks.filter(isBlocking);
  const shown = distinctReasons(failed, run.context);
  const below = (texts: readonly Message[] = []) => texts.flatMap((text) => toLines(text, '  '));
  const resultLines = (sign: string, { because, details }: CheckRecord) => [
    ...toLines(msg`${sign} ${because}`),
    ...below(details),
  ];
  const sentences = (level: CheckRecord['level'], sign: string): readonly string[] =>
    shown.filter((result) => result.level === level).flatMap((result) => resultLines(sign, result));

  const lines = [...sentences('block', '✖ blocked:'), ...sentences('unknown', '? not known:')];
  if (failed.length > 0 && !hasOwnAdvice(shown)) lines.push(...below(likelyCause(shown)));
  if (failed.length === 0) lines.push(...openFindings.flatMap((text) => toLines(msg`✖ ${text}`)));
  for (const { shown: warning, alsoOf } of groupWarnings(checks)) {
    lines.push(...resultLines('▲ warning:', warning));
    if (alsoOf.length > 0) lines.push(...below([msg`The same is true of ${allHostRefs(alsoOf)}.`]));
  }
  lines.push(...describeUncheckedResults(checks).flatMap((text) => toLines(msg`· ${text}`)));
  const passed = checks.filter(({ level }) => level === 'pass').length;
  const count = passed === checks.length ? `${passed}` : `${passed} of ${checks.length}`;
  return [...lines, `✔ ${count} checks passed`];
};

/** Runs the preconditions of the first step, without the state that this step saves: nobody has accepted that yet. */
export const runFirstPreconditions = (procedure: Procedure, context: CheckContext): readonly CheckRecord[] =>
  procedure
    .steps(procedure.initialState)
    .slice(0, 1)
    .flatMap((first) => runPreconditions(first, context));

/** Builds the run of a plan, with the saved state that its steps are expected to have. */
export const plannedRun = (procedure: Procedure, context: CheckContext): Run => {
  const [opened] = openPlan(procedure, context.now);
  return withPlannedState({ ...opened, context });
};

/** Says whom a task cuts off by a reset, whether it can be undone, and which word confirms it. */
const riskLines = (run: Run, { steps }: Task): readonly Message[] => {
  const word = steps.find(({ confirmWord }) => confirmWord !== undefined)?.confirmWord;
  const cautions: string[] = [];
  if (isIrreversible(run, steps)) cautions.push("This can't be undone.");
  if (word) cautions.push(`You type ${word} to confirm.`);
  return [describeOutage(run, steps, { isOnlyLasting: true }) ?? '', cautions.join(' ')].filter(
    (text) => text !== '',
  );
};

/** Returns what `plan` prints of one task: its title, its diffs and commands, and its risks. */
function taskLines(run: Run, tasks: readonly Task[], task: Task, toLines: Printer): readonly string[] {
  const number = taskNumber(tasks, task) ?? ' ';
  const note = task.note === '' ? '' : ` (${task.note})`;
  const lines = [...toLines(msg`${number}  ${task.title}${note}`)];
  const knownSteps = task.steps.filter((step) => hasKnownEffect(run, step));
  for (const { text, keep: isVerbatim } of effectLines(run, knownSteps, true)) {
    if (text === '') continue;
    if (isVerbatim) lines.push(`       ${renderForRun(run, text)}`.trimEnd());
    else lines.push(...toLines(text, '     '));
  }
  const { context } = run;
  const isUnknown = (step: Step) =>
    step.action.kind === 'command' && (!context || stepCommands(step, context).length === 0);
  const unknown = task.steps.filter(isUnknown);
  if (unknown.length > 0)
    lines.push(...toLines(`What runs on ${formatStepHosts(run, unknown)} can't be worked out yet.`, '     '));
  for (const text of riskLines(run, task)) lines.push(...toLines(text, '     '));
  return lines;
}

/**
 * Returns the lines that `plan` prints: what blocks the change now, and what each step does. With `columns`,
 * sentences are wrapped.
 */
export const planPage = (
  procedure: Procedure,
  context: CheckContext,
  findings: PlanFindings = {},
  columns?: number,
): readonly string[] => {
  const run = plannedRun(procedure, context);
  const toLines: Printer = (text, indent) => wrapMessage(text, runNames(run), columns, indent);
  const steps = procedure.steps(run.saved);
  const tasks = buildTasks(run);
  const shown = tasks.flatMap((task) => task.steps);
  const planned = run.context ?? context;
  // The steps of absent peers are left out. `remaining` says what these peers will still need.
  const leftOut = steps.filter((step) => isLeftOut(step, planned));
  const remaining = uniqueMessages(leftOut.flatMap((step) => remainingWork(step) ?? []));
  const unneededCount = steps.filter(
    (step) => step.on !== null && !shown.includes(step) && !leftOut.includes(step),
  ).length;
  return [
    ...toLines(`${fullTitle(run)}?`),
    ...aboutLines(run).flatMap((text) => toLines(text, '  ')),
    ...expectedLines(run).flatMap((text) => toLines(msg`${EXPECTED_SIGN}${text}`, '  ')),
    '',
    ...checkSummaryLines(run, runFirstPreconditions(procedure, context), findings, toLines),
    '',
    ...tasks.flatMap((task) => taskLines(run, tasks, task, toLines)),
    ...remaining.flatMap((text) => ['', ...toLines(msg`Left out: ${text}`)]),
    ...(unneededCount === 0 ? [] : ['', `No change needed for ${plural(unneededCount, 'more step')}.`]),
  ];
};

/** Returns the lines that `plan --commands` prints: the scripts of all steps, exactly as they would be sent now. */
export const planScripts = (procedure: Procedure, context: CheckContext): readonly string[] => {
  const run = plannedRun(procedure, context);
  const { saved } = run;
  const tasks = tasksToConfirm(buildTasks(run));
  return procedure.steps(saved).flatMap((step) => {
    if (isLeftOut(step, run.context ?? context)) return [`# (left out) ${render(step.title)}`, ''];
    const taskIndex = tasks.findIndex(({ steps }) => steps.includes(step));
    const isCheck = step.action.kind === 'check-only';
    const unnumbered = isCheck ? '(automatic)' : '(no change needed)';
    const position = taskIndex >= 0 ? `${taskIndex + 1}/${tasks.length}` : unnumbered;
    const hosts = isCheck ? '' : ` [on ${stepHosts(step).join(' ')}]`;
    return [
      `# ${position} ${render(step.title)}${hosts}`,
      ...commandLines(procedure, step, { ...context, saved }),
      '',
    ];
  });
};

/** Whether a failed or unknown check keeps the first step from starting now. */
export const isPlanBlocked = (procedure: Procedure, context: CheckContext): boolean =>
  runFirstPreconditions(procedure, context).some(isBlocking);
