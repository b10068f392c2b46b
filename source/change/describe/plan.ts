import { plural } from '../../base/text/formatting.ts';
import { allHostRefs, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { fillLines, wrapMessage } from '../../base/text/wrap-message.ts';
import { commandLine, describeInput, sudoModeFor } from '../../remote/command.ts';
import type { CheckContext } from '../checks/check.ts';
import { describeUncheckedResults } from '../checks/merge-results.ts';
import { type CheckRecord, isBlocking } from '../checks/result.ts';
import { isLeftOut, remainingWork } from '../engine/absence.ts';
import { wordAfter } from '../engine/consent.ts';
import { openPlan, withPlannedState } from '../engine/open-run.ts';
import { runPreconditions } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import type { Procedure } from '../procedure.ts';
import { commandOf, type Step, stepCommands, stepHosts } from '../steps/step.ts';
import { buildTasks, type Task, taskNumber, tasksToConfirm } from '../tasks/tasks.ts';
import { formatStepHosts, fullTitle, renderForRun, runNames } from '../tasks/titles.ts';
import { hasOwnAdvice, type LikelyCause } from './blocked.ts';
import { effectLines, hasKnownEffect, withPreparations } from './effects.ts';
import { describeRowGaps, LABEL_WIDTH, paddedLabel, planRows } from './plan-rows.ts';
import { distinctReasons } from './reasons.ts';
import { isIrreversible } from './risks.ts';
import { groupWarnings } from './warnings.ts';

// The plan of a change as `plan` prints it: what blocks, what is risky, what will happen, and the steps.

/** Returns the lines that a plan shows below its title. */
export const aboutLines = ({ procedure: { about = [], aboutHosts }, context }: Run): readonly Message[] => [
  ...about,
  ...((context && aboutHosts?.(context)) ?? []),
];

/** Returns the exact command of a step as its host would run it, or a line that says why there is none. */
const commandLines = ({ hosts }: Procedure, step: Step, context: CheckContext): readonly string[] => {
  const { action } = step;
  if (action.kind === 'check-only') return ['Nothing runs: this step only checks.'];
  if (action.kind === 'human')
    return [`By hand: ${render(action.instruction, { clusterOptions: context.view.naming })}`];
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
  const gaps = uniqueMessages([...describeUncheckedResults(checks), ...describeRowGaps(run)]);
  lines.push(...gaps.flatMap((text) => toLines(msg`· ${text}`)));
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

/** Says whether a task can be undone, and which word confirms it. */
const riskLines = (run: Run, { steps }: Task): readonly Message[] => {
  const earlier = allSteps(run).slice(
    0,
    allSteps(run).findIndex(({ id }) => id === steps[0]?.id),
  );
  const typedWord = earlier.findLast(({ action }) => action.kind === 'human')?.confirmWord;
  const word = steps.map((step) => wordAfter(typedWord, step)).find(Boolean);
  const cautions: string[] = [];
  if (isIrreversible(run, steps)) cautions.push("This can't be undone.");
  if (word) cautions.push(`You type ${word} to confirm.`);
  return cautions.length > 0 ? [cautions.join(' ')] : [];
};

/** Returns what `plan` prints of one task: its title, its diffs and commands, and its risks. */
function taskLines(run: Run, tasks: readonly Task[], task: Task, toLines: Printer): readonly string[] {
  const number = taskNumber(tasks, task) ?? ' ';
  const note = task.note === '' ? '' : ` (${task.note})`;
  const lines = [...toLines(msg`${number}  ${task.title}${note}`)];
  const knownSteps = task.steps.filter((step) => hasKnownEffect(run, step));
  for (const { text, keep: isVerbatim } of effectLines(run, knownSteps, 'printed-plan')) {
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

/** The most names in a list of a printed plan. */
const MAX_NAMED = 12;

/** Returns what will happen, with a blank line after it. */
function rowLines(run: Run, columns: number | undefined): readonly string[] {
  const lines = planRows(run).flatMap((row) => {
    const text = `  ${paddedLabel(row)}${renderForRun(run, row.text(MAX_NAMED))}`;
    return fillLines({ text }, columns || Infinity, ' '.repeat(2 + LABEL_WIDTH)).map((part) => part.text);
  });
  return lines.length > 0 ? [...lines, ''] : [];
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
    (step) =>
      step.on !== null && !commandOf(step)?.isRare && !shown.includes(step) && !leftOut.includes(step),
  ).length;
  return [
    ...toLines(`${fullTitle(run)}?`),
    ...aboutLines(run).flatMap((text) => toLines(text, '  ')),
    '',
    ...checkSummaryLines(run, runFirstPreconditions(procedure, context), findings, toLines),
    '',
    ...rowLines(run, columns),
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
    const taskIndex = tasks.findIndex(({ steps }) => withPreparations(run, steps).includes(step));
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
