import { groupsBy } from '../../base/majority.ts';
import { clean } from '../../base/text/clean.ts';
import { msg } from '../../base/text/message.ts';
import { type Command, commandLine, describeInput, sudoModeFor } from '../../remote/command.ts';
import { closeBackupsScript } from '../../remote/edit-file.ts';
import { fence } from '../../remote/lock/fence.ts';
import { scripts } from '../../remote/scripts.ts';
import { withPlannedState } from '../engine/open-run.ts';
import type { Run } from '../engine/run.ts';
import { allSteps, askedRun } from '../engine/run-update.ts';
import { beginsJob } from '../steps/job.ts';
import { type Step, shareQuestion, stepCommands } from '../steps/step.ts';
import { buildTasks, stepsTitle, tasksToConfirm } from '../tasks/tasks.ts';
import { formatStepHosts } from '../tasks/titles.ts';
import { collapsedFileLines, effectLines, withPreparations } from './effects.ts';
import {
  type DraftLine,
  indentedLine,
  line,
  type PanelLine,
  renderPanelLines,
  verbatimLine,
} from './panel.ts';

// Builds the page on which the operator sees exactly what a change sends to the hosts. A command is a shell script
// (SCRIPT) with arguments. `fence` wraps it in a second script (LOCK_CHECK), which runs it only while we hold the
// cluster's lock. `run.at` is the index of the current step.

/** A part of the page that shows what is sent. */
type Section<Line = DraftLine> = { readonly title: string; readonly lines: readonly Line[] };

/** Splits a script into panel lines that are never wrapped. */
const scriptLines = (text: string): readonly PanelLine[] =>
  text.split('\n').map((scriptLine) => verbatimLine(clean(scriptLine)));

/** Returns the variables that a script line assigns arguments to, in their order: `id=$2 file=$1` gives file, id. */
function assignedNames(scriptLine: string): readonly (string | undefined)[] {
  // The lookahead skips values that only begin with an argument, such as `file=$1/name`.
  const matches = [...scriptLine.matchAll(/(\w+)=\$(\d)(?![\w/])/g)];
  const assignments = matches.map(([, name, position]) => ({ name, position: Number(position) }));
  return assignments.sort((a, b) => a.position - b.position).map(({ name }) => name);
}

/**
 * Returns the name of each argument of a command, taken from script lines such as `file=$1 id=$2`. The name
 * is undefined for the remaining arguments, which the script takes as a list.
 */
export const argumentNames = ({ script, args }: Command): readonly (string | undefined)[] => {
  const assignmentLines = script.match(/^\w+=\$\d.*/gm) ?? [];
  const names = assignmentLines.flatMap(assignedNames);
  return args.map((_, index) => names[index]);
};

const argumentLines = (command: Command): readonly PanelLine[] =>
  argumentNames(command).map((name = 'in "$@"', index) =>
    verbatimLine(clean(`  $${index + 1}  ${name}: ${command.args[index]}`)),
  );

/**
 * Returns the command lines of a step, with the placeholders SCRIPT and LOCK_CHECK for its two scripts. The
 * list is empty if the step has no known command.
 */
const describeInvocation = (run: Run, step: Step) =>
  (run.context ? stepCommands(step, run.context) : []).flatMap(({ on, command }) => {
    const host = run.procedure.hosts.find(({ address }) => address === on);
    if (host === undefined) return [];
    // The lock's token and prefix are sent on standard input, so empty ones give the same command line.
    const fenced = fence({ ...command, script: 'SCRIPT' }, host, { token: '', prefix: '' });
    const sent = commandLine({ ...fenced, script: 'LOCK_CHECK' }, { sudo: sudoModeFor(host) });
    return [{ on, command, sent, bySudo: sudoModeFor(host) !== false, lockCheck: fenced.script, host }];
  });

const SUDO_NOTE = 'sudo gets this command on standard input, so its log names only the change and the step.';

/** Builds the sections with the command lines and scripts of `steps`. Identical ones are shown once. */
const scriptSections = (run: Run, steps: readonly Step[]): readonly Section[] => {
  const calls = steps.flatMap((step) => describeInvocation(run, step));
  const sections: Section[] = [];
  for (const sameScript of groupsBy(calls, ({ command }) => command.script)) {
    for (const sameLine of groupsBy(sameScript, ({ sent }) => sent)) {
      const [{ command, sent, bySudo }] = sameLine;
      const input = describeInput(command).map((text) => indentedLine(text));
      sections.push({
        title: `COMMAND LINE ON ${formatStepHosts(run, sameLine)}`,
        lines: [
          verbatimLine(clean(sent)),
          indentedLine('Arguments of SCRIPT:'),
          ...argumentLines(command),
          ...input,
          ...(bySudo ? [indentedLine(SUDO_NOTE)] : []),
        ],
      });
    }
    sections.push({ title: 'SCRIPT', lines: scriptLines(sameScript[0].command.script) });
  }
  if (steps.some(beginsJob))
    sections.push({
      title: 'JOB: runs the stop, the start and all between on the host',
      lines: [
        indentedLine(
          'These commands are sent at once, as the arguments of this script, behind one LOCK_CHECK.',
        ),
        ...scriptLines(scripts.jobLaunch),
      ],
    });
  const [first] = calls;
  if (first)
    sections.push(
      {
        title: 'EACH SCRIPT BEGINS WITH: closes older backups',
        lines: scriptLines(closeBackupsScript(first.host)),
      },
      { title: 'LOCK_CHECK: runs SCRIPT only while you hold the lock', lines: scriptLines(first.lockCheck) },
    );
  return sections;
};

/** Describes a group of steps for people: its title, its purpose and its effects. */
const summaryLines = (run: Run, steps: readonly Step[]): readonly DraftLine[] => [
  line(msg`${stepsTitle(run, steps)}. ${steps[0]?.why ?? ''}`),
  ...effectLines(run, steps, 'command-page').filter(({ text }) => text !== ''),
  ...steps
    .filter((step) => step.action.kind === 'command' && describeInvocation(run, step).length === 0)
    .map((step) => indentedLine(`The command for ${formatStepHosts(run, [step])} is not known yet.`)),
];

/** Returns the steps that the page covers, grouped by task. */
function coveredSteps(run: Run): readonly (readonly Step[])[] {
  const tasks = buildTasks(run);
  if (run.at === 0) return tasksToConfirm(tasks).map(({ steps }) => steps);
  const current = tasks.find(({ last: lastStepIndex }) => lastStepIndex >= run.at);
  if (current === undefined) return [];
  const all = allSteps(run);
  const rest = current.steps.filter((step) => all.indexOf(step) >= run.at);
  const askedAlong = tasks.filter(
    ({ first, steps: [later] }) => first > current.last && later && rest[0] && shareQuestion(rest[0], later),
  );
  return [rest, ...askedAlong.map(({ steps }) => steps)];
}

/**
 * Builds the page that shows what the rest of the current question does, first for people and then exactly as it
 * is sent. While the run is at its first step, the page covers all tasks that the operator confirms.
 * `output`: what the change's commands have printed so far.
 */
export const commandSections = (
  given: Run,
  output: readonly string[] = [],
): readonly Section<PanelLine>[] => {
  const run = withPlannedState(askedRun(given));
  const stepsByTask = coveredSteps(run);
  const printed = { title: 'OUTPUT SO FAR', lines: output.map((text) => verbatimLine(text)) };
  const hasRun = ['verifying', 'failed', 'uncertain'].includes(run.phases[run.at]?.phase ?? '');
  const summaries = stepsByTask.flatMap((steps) => summaryLines(run, steps));
  const summary = {
    title: '',
    lines: stepsByTask.length === 0 ? [line('Nothing more is sent.')] : summaries,
  };
  const details = [
    { title: 'NEW FILES', lines: collapsedFileLines(run, stepsByTask.flat()) },
    ...scriptSections(run, withPreparations(run, stepsByTask.flat())),
  ];
  // Once the command has run, its output matters more than its script.
  const sections = hasRun ? [summary, printed, ...details] : [summary, ...details, printed];
  return sections
    .filter(({ lines }) => lines.length > 0)
    .map(({ title, lines }) => ({ title, lines: renderPanelLines(run, lines) }));
};
