import {
  endSentence,
  formatDuration,
  formatTimeout,
  listHosts,
  lowerFirst,
} from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { succeeded } from '../../remote/command.ts';
import type { PullProgress } from '../../remote/pull-progress.ts';
import { serves } from '../checks/evidence.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { type CheckRecord, partsOfResult } from '../checks/result.ts';
import { hostsInTheWay } from '../engine/absence.ts';
import { batchCandidates } from '../engine/batch.ts';
import { waitingAnswer } from '../engine/consent.ts';
import { isTested, unreadGroupHosts } from '../engine/evidence.ts';
import { stepCommand } from '../engine/preconditions.ts';
import { canRollBack } from '../engine/rollback.ts';
import type { PhaseOf, Run, StepPhase } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { isOnlyWatching, needsNoResume } from '../engine/stop-rules.ts';
import { savedOutages } from '../outages/outages.ts';
import { beginsJob } from '../steps/job.ts';
import { hostsToRead } from '../steps/reads.ts';
import {
  commandOf,
  type Progress,
  receivingHosts,
  type Step,
  stableTime,
  startsWeave,
  stepHosts,
  trafficOf,
} from '../steps/step.ts';
import { currentTask, isHostByHost, type Task, taskOfStep } from '../tasks/tasks.ts';
import { hostName } from '../tasks/titles.ts';
import { distinctResults } from './blocked.ts';
import type { Obstacle } from './obstacles.ts';
import {
  criticalLine,
  type DraftLine,
  type DraftPanel,
  indentedLine,
  leaveAction,
  line,
  lockHintLines,
  onlyInKeyBar,
  type PanelAction,
  panel,
  panelAction,
  rollbackAction,
  skipAction,
} from './panel.ts';
import { withoutRepeatedReasons } from './reasons.ts';
import { USUAL_TIME, type Wait } from './wait.ts';

// The waits and panels of a step in progress: it is being checked, its command is running, its
// result is being verified or is unknown, or it has failed. `step.on` is its host, or null if it has no single one.

/** A shorter check gets no details, which would only flicker. */
const DETAILS_AFTER: Millis = 2_000;

/** Says what is being checked before a step. */
function checkingText(run: Run, step: Step, since: Millis): Message {
  if (run.lock.kind === 'none') return 'Checking whether this is possible. Nothing is changed.';
  if (run.at === 0) return 'Checking all hosts once more before the first step.';
  if (waitingAnswer(run)?.step === step.id)
    return 'Checking that nothing has failed since the question was shown. The step then begins.';
  if (run.prepared.length > 0)
    return 'Checking that nothing has failed during the drain. The step then goes on.';
  const retested = run.retests?.filter((retest) => retest.since === since).map(({ host }) => host) ?? [];
  if (retested.length > 0) return msg`Testing the traffic again, because ${listHosts(retested)} may be back.`;
  if (trafficOf(step) && !commandOf(step)?.weave)
    return 'Testing with real packets whether containers can reach other hosts.';
  const title = currentTask(run)?.title ?? step.title;
  if (step.job && !beginsJob(step)) return msg`Checking what the host has done: ${lowerFirst(title)}`;
  return msg`Checking before the next step: ${lowerFirst(title)}`;
}

/** Says which readings and which test the step has asked for at `since`, and has not got yet. */
function pendingWork(run: Run, step: Step, since: Millis): readonly Message[] {
  const { readings } = run.context ?? {};
  const needed = [step, ...batchCandidates(run, step)].flatMap(hostsToRead);
  const unread = needed.filter((id) => !serves(readings?.get(id), { since }));
  const hosts = [...new Set([...unread, ...unreadGroupHosts(run, step)])];
  const test = run.context && isTested(step, run.context, since) ? undefined : trafficOf(step);
  return [
    ...(hosts.length > 0 ? [msg`Reading the files, units and containers of ${listHosts(hosts)}`] : []),
    ...(test ? [msg`Testing the traffic of ${listHosts(test.only ? [test.only] : test.hosts)}`] : []),
  ];
}

/** Returns the wait of a step that is being checked since that time. */
export function checkingWait(run: Run, step: Step, since: Millis, now: Millis): Wait {
  const pending = now - since >= DETAILS_AFTER ? pendingWork(run, step, since) : [];
  return {
    title: 'checking',
    awaited: checkingText(run, step, since),
    since,
    // The checks themselves say what is wrong with a host, and a question may follow.
    hosts: [],
    needs: 'login',
    usualTime: 0,
    seen: pending.map((text) => indentedLine(text, 'plain', '◐ ')),
    actions: [leaveAction(run)],
  };
}

const onHost = (run: Run, { on }: Step): string => (on === null ? '' : ` on ${hostName(run, on)}`);

/** Returns the results without what only says that these hosts don't answer. */
const withoutSilenceOf = (hosts: readonly HostAddress[], checks: readonly CheckRecord[]) =>
  checks.flatMap((result) => {
    const parts = partsOfResult(result);
    const rest = parts.filter(({ missing }) => !missing?.every((id) => hosts.includes(id)));
    if (rest.length === parts.length) return result;
    const shortened = mergeIssues(rest);
    return shortened ? { ...result, ...shortened } : [];
  });

/**
 * Returns one line for each check that passes, and one for each reason why others don't yet, which begins with
 * `pendingSymbol`. The hosts that the step waits for have a line of their own: see `silenceOf`.
 */
function checkStatusLines(
  run: Run,
  checks: readonly CheckRecord[],
  pendingSymbol: string,
): readonly DraftLine[] {
  const shown = distinctResults(withoutSilenceOf(hostsInTheWay(run), checks));
  const pending = withoutRepeatedReasons(
    shown.filter(({ level }) => level !== 'pass'),
    run.context,
  );
  return shown.flatMap(({ check, title, level, because }) => {
    if (level === 'pass') return indentedLine(because, 'good', '✔ ');
    const reason = pending.find((result) => result.check === check && result.title === title);
    return reason
      ? indentedLine(reason.because, level === 'unknown' ? 'info' : 'plain', `${pendingSymbol} `)
      : [];
  });
}

const BAR_WIDTH = 30;

const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(1);

function describePull({ image, imageNumber, imageCount, completeLayers, layers, bytes }: PullProgress) {
  const title = `Image ${imageNumber} of ${imageCount}: ${image}`;
  if (layers === 0) return [title, 'Waiting for the registry.'];
  const rest = bytes > 0 && completeLayers < layers ? ` Downloading: ${megabytes(bytes)} MB so far.` : '';
  return [title, `Layers complete: ${Math.min(completeLayers, layers)} of ${layers}.${rest}`];
}

/** Shows the progress of a running command: that of a pull, or a bar for a transfer. */
const progressLines = (phase: StepPhase | undefined): readonly DraftLine[] => {
  const progress = phase?.phase === 'running' ? phase.progress : undefined;
  if (progress === undefined) return [];
  if ('image' in progress) return describePull(progress).map((text) => indentedLine(text));
  const { sent, total } = progress;
  const bar = '#'.repeat(Math.floor(BAR_WIDTH * Math.min(1, sent / total))).padEnd(BAR_WIDTH, '·');
  return [indentedLine(`[${bar}] ${megabytes(sent)} of ${megabytes(total)} MB`)];
};

const MARKS = { skipped: '–', done: '✔', waiting: '·', running: '◐' };

/** Returns the symbol for the progress of a host whose steps have these indexes. */
const hostMark = ({ phases, at: currentIndex }: Run, indexes: readonly number[]): string => {
  if (indexes.every((index) => phases[index]?.phase === 'skipped')) return MARKS.skipped;
  if (indexes.every((index) => index < currentIndex)) return MARKS.done;
  if (indexes.every((index) => phases[index]?.phase === 'waiting')) return MARKS.waiting;
  return MARKS.running;
};

/** Returns each host of a task that goes from host to host, with the symbol for its progress. */
function hostProgress(run: Run, step: Step, task: Task | undefined) {
  if (task === undefined || !isHostByHost(task.steps) || step.on === null) return [];
  const stepsByHost = Map.groupBy(task.steps, ({ on }) => on);
  return [...stepsByHost].flatMap(([on, steps]) => {
    if (on === null) return [];
    const indexes = steps.map((hostStep) => allSteps(run).indexOf(hostStep));
    return { on, mark: hostMark(run, indexes) };
  });
}

/** Returns the wait for a running command, with the state of each host of its task. */
export const runningWait = (run: Run, step: Step, task: Task | undefined, since: Millis): Wait => {
  const hostMarks = hostProgress(run, step, task);
  const hosts = hostMarks.map(({ on, mark }) => `${mark} ${hostName(run, on)}`);
  const done = hostMarks.filter(({ mark }) => mark === MARKS.done).length;
  const isJob = beginsJob(step);
  const ownTitle = isJob && task ? task.title : step.title;
  const title = hostMarks.length > 0 ? msg`${task?.title}: ${done} of ${hostMarks.length} done` : ownTitle;
  const haveLaterStepsBegun = run.phases.some(({ phase }, index) => index > run.at && phase !== 'waiting');
  // A pause takes effect after the current host if the hosts are handled one by one, otherwise after the whole step.
  const pausePoint =
    hostMarks.length > 0 && !haveLaterStepsBegun && step.on !== null ? hostName(run, step.on) : 'this step';
  return {
    title: 'running',
    awaited: title,
    since,
    hosts: receivingHosts(step, run.context),
    needs: 'login',
    seen: [
      ...(hosts.length > 0 ? [indentedLine(hosts.join('   '))] : []),
      ...progressLines(run.phases[run.at]),
    ],
    outlook: run.pausing ? `Pauses after ${isJob ? 'the start' : pausePoint}.` : '',
    actions: run.pausing ? [] : [panelAction('pause', `pause after ${pausePoint}`)],
  };
};

/** Says how the wait for a result ends. */
function verifyingOutlook(run: Run, step: Step, isInDoubt: boolean): string {
  if (run.pausing) return 'Pauses when this is true.';
  const slowHostFactor = run.context ? waitFactor(run.context.view) : 1;
  const longestWait = step.wait.timeout * slowHostFactor + step.wait.stableFor;
  const timeoutClause =
    longestWait === Number.POSITIVE_INFINITY ? '' : `, or asks you after ${formatTimeout(longestWait)}`;
  if (step.action.kind === 'human') return `When that is done, it continues by itself${timeoutClause}.`;
  return `${isInDoubt ? 'This takes long. It continues if the result comes' : 'It continues by itself'}${timeoutClause}.`;
}

/** Returns the action that ends the watching, and starts the stopped peer that the result waits for. */
const startAction = (id: string): PanelAction =>
  panelAction('start', msg`stop watching, and start ${hostRef(id)}`, msg`start ${hostRef(id)}`);

/** Says how long the postconditions have passed, and how long they must. */
function stabilityLine(run: Run, step: Step, heldFor: Millis): DraftLine {
  const required = formatTimeout(stableTime(step, run.context));
  return indentedLine(`true for ${formatDuration(heldFor)}, must stay true for ${required}`, 'info', '◐ ');
}

/** Says what the operator must do. If that is to start a peer, it also says how: by the key R, or by hand. */
function helpObstacle(help: NonNullable<Progress['help']>, canStartByKey: boolean): Obstacle {
  let howToStart = '';
  if (help.start) howToStart = canStartByKey ? ' (R)' : ' by hand, with systemctl';
  return { text: msg`${help.text}${howToStart}. Until then it waits.` };
}

/** Says what is being waited for. It names the command that has ended, unless the step reports its own progress. */
function verifyingHeadline(run: Run, step: Step, hasProgress: boolean): Message {
  const isManual = step.action.kind === 'human';
  const command = run.context === null || hasProgress ? null : stepCommand(step, run.context);
  const commandText = command?.does === undefined && !command?.brief ? command?.says : undefined;
  const doing = isManual ? 'Waiting until this is done' : 'Checking the result';
  if (commandText) return `${commandText} ended${onHost(run, step)}. ${doing}.`;
  return msg`${doing}: ${lowerFirst(step.title)}.`;
}

/** Returns the actions that the operator can take while a result is awaited. */
function verifyingActions(
  run: Run,
  step: Step,
  help: Progress['help'],
  peerToStart: string | undefined,
): readonly PanelAction[] {
  const actions: PanelAction[] = [];
  // Nothing was sent for a manual step, so it can still be skipped.
  if (step.action.kind === 'human') actions.push(...skipAction(run, step));
  const affectsWeave = Boolean(commandOf(step)?.weave);
  if (affectsWeave && canRollBack(run)) actions.push(...rollbackAction(run, step));
  if (peerToStart !== undefined) actions.push(startAction(peerToStart));
  actions.push(help === null ? onlyInKeyBar(leaveAction(run)) : leaveAction(run));
  return actions;
}

/** Whether the command has failed, and its result is missing. It may yet come, which only the checks tell. */
const hasCommandFailed = ({ heldSince, outcome }: PhaseOf<'verifying'>): boolean =>
  heldSince === null && outcome !== null && !succeeded(outcome);

function resultLines(run: Run, step: Step, phase: PhaseOf<'verifying'>, now: Millis): readonly DraftLine[] {
  const lines = [...checkStatusLines(run, phase.checks, '◐')];
  if (phase.heldSince !== null && stableTime(step, run.context) > 0)
    lines.push(stabilityLine(run, step, now - phase.heldSince));
  if (hasCommandFailed(phase)) lines.push(indentedLine('The command failed: x shows its output.'));
  return lines;
}

/** Returns the wait of a step for its postconditions, after its command or during a manual action. */
export const verifyingWait = (run: Run, step: Step, phase: PhaseOf<'verifying'>, now: Millis): Wait => {
  const { since, heldSince } = phase;
  const progress = run.context && step.wait.progress?.(run.context);
  // `help` is what the operator must do before the result can come.
  const { help = null, waitsFor = [] } = progress ?? {};
  const peerToStart = isOnlyWatching(run) ? help?.start : undefined;
  const isUnusual = hasCommandFailed(phase) || phase.checks.some((check) => check.isUnusual);
  const usualTime = heldSince === null ? USUAL_TIME : Number.POSITIVE_INFINITY;
  return {
    title: 'verifying',
    awaited: verifyingHeadline(run, step, Boolean(progress)),
    since,
    hosts: heldSince === null ? stepHosts(step) : [],
    needs: startsWeave(step) ? 'links' : 'login',
    seen: [...resultLines(run, step, phase, now), ...waitsFor.map((text) => indentedLine(text))],
    obstacles: help ? [helpObstacle(help, Boolean(peerToStart))] : [],
    outlook: help ? '' : verifyingOutlook(run, step, now - since >= usualTime),
    usualTime: isUnusual || step.action.kind === 'human' ? 0 : usualTime,
    actions: verifyingActions(run, step, help, peerToStart),
  };
};

/** Builds the panel of a step whose result is unknown: its command may or may not have run. */
export const uncertainPanel = (run: Run, step: Step, phase: PhaseOf<'uncertain'>): DraftPanel => {
  const checks = checkStatusLines(run, phase.checks, '?');
  const isPartial = savedOutages(run.saved).some(({ open }) => open?.step === step.id && open.isMissed);
  return panel(
    'unknown',
    ['result unknown', isPartial ? 'it ran on only some hosts' : 'it may have run'],
    [
      line(msg`${step.title}: ${phase.why}`, { label: '? ' }),
      '',
      ...checks,
      ...(checks.length > 0 ? [''] : []),
      phase.checks.some(({ level }) => level === 'block')
        ? "Don't run it by hand. If its result doesn't come, r checks again and asks you."
        : `Don't run it by hand. This continues as soon as the result can be checked.`,
    ],
    [
      panelAction('check', 'check now'),
      ...rollbackAction(run, step),
      needsNoResume(run) ? leaveAction(run) : panelAction('pause', 'pause and hand over', 'pause'),
    ],
  );
};

/**
 * Returns the action that shows the log of weave's unit, for a step that watches for an early failure, such as a start
 * of weave. Only peers have a page with their log, and it says nothing of a hook.
 */
const logAction = ({ context }: Run, { on, wait, stage }: Step): readonly PanelAction[] => {
  if (wait.failFastReason && stage === undefined && context?.view.peers.some(({ id }) => id === on))
    return [panelAction('log', "show the unit's log", 'log')];
  return [];
};

/** Returns the title of an earlier step, or that of its whole task if `step` is about several hosts. */
const earlierTitle = (run: Run, step: Step, earlier: Step): Message =>
  (step.on === null && taskOfStep(run, earlier)?.title) || earlier.title;

/** Builds the panel of a failed step: why it failed, whether it changed anything, and the ways to continue. */
export const failedPanel = (run: Run, step: Step, phase: PhaseOf<'failed'>): DraftPanel => {
  // If an earlier command went to one of its hosts, the panel must not claim that nothing was changed there.
  const earlierOnHost = allSteps(run).findLast(
    (earlier, index) =>
      index < run.at &&
      run.sent.has(earlier.id) &&
      stepHosts(earlier).some((id) => stepHosts(step).includes(id)),
  );
  const [waivable] = phase.waivable ?? [];
  const hasRunBefore = earlierOnHost !== undefined || run.sent.has(step.id);
  const noEffectText = hasRunBefore ? 'this command changed nothing' : 'nothing was changed';
  const effect = phase.changed === 'no' ? noEffectText : 'something may have changed';
  return panel(
    'bad',
    ['failed', `${effect}${onHost(run, step)}`],
    [
      criticalLine(step.title),
      '',
      indentedLine(endSentence(phase.why)),
      ...(earlierOnHost && phase.changed === 'no'
        ? [indentedLine(msg`Before it: ${earlierTitle(run, step, earlierOnHost)}. That is not undone.`)]
        : []),
      ...lockHintLines(run, [phase.why]),
    ],
    [
      panelAction('check', 'check again, then ask', 'check again'),
      ...rollbackAction(run, step),
      ...(waivable
        ? [panelAction('waive', `go on without ${waivable.name}`, 'go on without')]
        : [...logAction(run, step), ...skipAction(run, step)]),
      leaveAction(run),
    ],
  );
};
