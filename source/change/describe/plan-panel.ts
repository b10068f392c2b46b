import { listHosts, plural } from '../../base/text/formatting.ts';
import { type Message, messageKey, msg, uniqueMessages } from '../../base/text/message.ts';
import { width } from '../../base/text/width.ts';
import { fillLines } from '../../base/text/wrap-message.ts';
import { describeUncheckedResults } from '../checks/merge-results.ts';
import { type CheckRecord, isBlocking } from '../checks/result.ts';
import type { Run } from '../engine/run.ts';
import { fitRow } from '../row.ts';
import { commandOf, hostAddresses, maintenanceOf, optionalReason, type Step } from '../steps/step.ts';
import { hostsOfTurns, isUnattended } from '../steps/turn.ts';
import { buildTasks, type Task, tasksToConfirm } from '../tasks/tasks.ts';
import { fullTitle, renderForRun } from '../tasks/titles.ts';
import { commandTexts, shownPath } from './effects.ts';
import {
  cancelAction,
  choiceAction,
  criticalLine,
  type DraftLine,
  type DraftPanel,
  indentedLine,
  line,
  panel,
  panelAction,
} from './panel.ts';
import { aboutLines } from './plan.ts';
import { describeRowGaps, LABEL_WIDTH, paddedLabel, planRows } from './plan-rows.ts';
import { isIrreversible } from './risks.ts';
import { groupWarnings } from './warnings.ts';

// The plan of a change on the screen: what is wrong, what will happen, and the steps.

/** The room for a title and its summary together, in a terminal of 80 columns. */
const MAX_ROW_TEXT_WIDTH = 64;

const IRREVERSIBLE = "can't be undone";

/** The room for the text of a row, and for all rows, in a terminal of 80x24. */
const ROW_COLUMNS = 72 - LABEL_WIDTH;
const ROW_LINES = 9;

/** Returns what will happen. The first rows get a second line for their names while there is room. */
function rowLines(run: Run): readonly DraftLine[] {
  const rows = planRows(run);
  const say = (text: Message) => renderForRun(run, text);
  const heightOf = (text: Message) => fillLines({ text: say(text) }, ROW_COLUMNS).length;
  let spare = ROW_LINES - rows.reduce((sum, { text }) => sum + heightOf(text(0)), 0);
  return rows.map((row) => {
    const least = heightOf(row.text(0));
    const needsMore = spare > 0 && heightOf(row.text(2)) > least;
    const text = fitRow(row.text, say, ROW_COLUMNS, needsMore ? least + 1 : least);
    spare -= heightOf(text) - least;
    const short = paddedLabel(row) + say(fitRow(row.text, say, ROW_COLUMNS, least));
    return { ...indentedLine(text, 'plain', paddedLabel(row)), short };
  });
}

const labelledLine = (label: string, text: Message) => indentedLine(text, 'plain', label.padEnd(LABEL_WIDTH));

const patchedHosts = (run: Run) => hostsOfTurns(run.procedure.turns(run.saved), isUnattended);

function patchDayLines(run: Run): readonly DraftLine[] {
  const [all, patched] = [hostAddresses(run.procedure.hosts), patchedHosts(run)];
  const others = all.filter((id) => !patched.includes(id));
  const byHand = 'wait while you patch or reboot';
  const work = patched.length > 0 ? 'run the hook patch, reboot if needed' : byHand;
  return [
    labelledLine('Hosts', msg`${listHosts(all)}, one after the other`),
    labelledLine('On each', `stop weave, ${work}, start weave`),
    ...(patched.length > 0 && others.length > 0
      ? [labelledLine('By hand', msg`${listHosts(others)}: no hook patch, so the change waits for you`)]
      : []),
  ];
}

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
  if (maintenanceOf(first)) return 'your work';
  if (first?.action.kind === 'human') return optionalReason(first, run.context) === null ? '' : 'optional';
  // Several commands on one host are too long for a line.
  const restarts =
    commandOf(first)?.weave === 'stops' && steps.some((step) => commandOf(step)?.weave === 'starts');
  if (first?.group?.isTurn || restarts) return '';
  return (first && commandTexts(run, first, 'printed-plan')[0]?.says) ?? '';
};

const isTurn = ({ steps }: Task): boolean => steps[0]?.group?.isTurn === true;

/**
 * Returns the rows of a plan, one per task. A rolling change ends with one task ("turn") for each peer. These
 * share a row, so that the plan fits 24 lines: `3-5  Restart weave on h1, then h2 h3`.
 */
const stepRows = (run: Run, tasks: readonly Task[]) => {
  // Without turns at the end, this index is past the last task.
  const firstTurn = tasks.findLastIndex((task) => !isTurn(task)) + 1;
  const hostsOfLaterTurns = tasks.slice(firstTurn + 1).flatMap(({ steps }) => steps[0]?.on ?? []);
  const isTooLong = width(renderForRun(run, listHosts(hostsOfLaterTurns))) > MAX_ROW_TEXT_WIDTH;
  const laterHosts = isTooLong ? plural(hostsOfLaterTurns.length, 'more host') : listHosts(hostsOfLaterTurns);
  const tasksWithRow = tasks.slice(0, firstTurn + 1);
  return tasksWithRow.map((task, index) => {
    const isRowOfTurns = index === firstTurn && hostsOfLaterTurns.length > 0;
    const title = isRowOfTurns ? msg`${task.title}, then ${laterHosts}` : task.title;
    return {
      number: isRowOfTurns ? `${index + 1}-${tasks.length}` : `${index + 1}`,
      title: renderForRun(run, title),
      summary: taskSummary(run, task),
      caution: isIrreversible(run, task.steps) ? ` (${IRREVERSIBLE})` : '',
    };
  });
};

/** Returns the numbered steps of a plan, each with its file or command beside it if there is room. */
function stepLines(run: Run, tasks: readonly Task[]) {
  const rows = stepRows(run, tasks);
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

/** Says what was not checked. What the list of checks has, too, can be cut down to a pointer there. */
function gapLines(run: Run): readonly DraftLine[] {
  const results = preCheckResults(run);
  const gaps = uniqueMessages([...describeUncheckedResults(results), ...describeRowGaps(run)]);
  const listed = describeUncheckedResults(results.filter(({ level }) => level === 'unchecked')).map((text) =>
    messageKey(text),
  );
  const first = gaps.find((text) => listed.includes(messageKey(text)));
  return gaps.map((text) => {
    const short = text === first ? '· Not everything could be checked. v says what, and why.' : '';
    return line(text, { label: '· ', ...(listed.includes(messageKey(text)) && { short }) });
  });
}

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
  if (run.procedure.isPatchDay)
    return patchedHosts(run).length > 0
      ? 'You confirm the first host, then the rest.'
      : 'You confirm each stop and each start.';
  return `You confirm each of the ${tasks.length} steps.`;
}

/** Whether a plan would change anything. Otherwise it can't be started. */
export const hasWork = (run: Run): boolean =>
  tasksToConfirm(buildTasks(run)).length > 0 || changesLocalConfig(run);

/**
 * Builds the panel that lists the steps of a plan and offers to start it. `ticket` is null while it is being typed.
 * `openFindings` are the lines about what is critical in the cluster now.
 */
export const planPanel = (run: Run, ticket: string | null, openFindings: readonly Message[]): DraftPanel => {
  const tasks = tasksToConfirm(buildTasks(run));
  const sections = [
    [line(`${fullTitle(run)}?`, { keep: true }), ...aboutLines(run).map((text) => line(text))],
    [...openFindings.map(criticalLine), ...gapLines(run)],
    rowLines(run),
    run.procedure.isPatchDay ? patchDayLines(run) : stepLines(run, tasks),
  ];
  const lines = [
    ...sections.flatMap((section) => (section.length > 0 ? [...section, ''] : [])),
    line(`${countResults(run)}. ${describeConfirmations(run, tasks)}`, { label: '✔ ' }),
  ];
  if (ticket !== null) lines.push(line(`Ticket or reason: ${ticket || 'none'}`, ticket ? {} : { short: '' }));

  const allActions = [
    panelAction('yes', 'start (locks out other changes)', 'start'),
    panelAction('ticket', 'enter a ticket', 'ticket'),
    cancelAction,
    ...choiceAction(run),
  ];
  return panel(
    'plan',
    ['plan', 'nothing has changed yet'],
    lines,
    hasWork(run) ? allActions : [cancelAction],
  );
};
