import { endSentence } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { render, renderLines } from '../../base/text/render.ts';
import { describeLeftDrain } from '../../change/describe/drain.ts';
import { managedFilesAdvice } from '../../change/describe/record.ts';
import type { Run } from '../../change/engine/run.ts';
import { runsOwnCommand } from '../../change/engine/run-update.ts';
import { hasChangedNothing, needsNoResume } from '../../change/engine/stop-rules.ts';
import { summarizeProgress } from '../../change/history/handover.ts';
import { currentOutages } from '../../change/history/outages.ts';
import { type ChangeEvidence, type ObservedLock, reconcileRecord } from '../../change/history/reconcile.ts';
import { buildChangeRecord, type ChangeRecord } from '../../change/history/record.ts';
import { describeOpenOutages } from '../../change/outages/describe.ts';
import type { Step } from '../../change/steps/step.ts';
import { buildTasks, currentTask, hostCount, taskPosition } from '../../change/tasks/tasks.ts';
import { fullTitle, renderForRun, runNames } from '../../change/tasks/titles.ts';
import { formatStepPosition } from '../../lock/record.ts';
import type { ActiveChange, ChangeService, ChangeState } from '../../session/change/model.ts';
import { STALE_PLAN } from '../../session/change/reviewed-plan.ts';
import { exitCode } from '../exit-code.ts';
import type { OutputLine } from './terminal.ts';

/** The state of the last change and of the lock when a console exits. */
type ExitState = {
  /** The console's last change; null if it started none, or broke a lock afterwards. */
  readonly model: ChangeState | null;
  /** Whether the lock was still being taken or released. */
  readonly isLocking: boolean;
  /** The lock as it was last read since that change began. */
  readonly lock?: ObservedLock;
  /** How the last change that was asked for differed from its reviewed plan. */
  readonly differences?: readonly string[];
  /** The peers' audit logs, which tell if somebody else has ended the change. The caller of `left` adds them. */
  readonly audits?: ChangeEvidence['audits'];
};

/**
 * Wraps a change service to track its last change and the lock. Returns the wrapped `service`, and `left`, which
 * returns the current state of both for `buildExitSummary`.
 */
export const trackLastChange = (service: ChangeService) => {
  let lastChange: ActiveChange | null = null;
  let lock: ObservedLock | undefined;
  let pendingOperations = 0;
  let differences: ExitState['differences'];
  const countAsPending = async <T>(work: Promise<T>): Promise<T> => {
    pendingOperations += 1;
    return work.finally(() => {
      pendingOperations -= 1;
    });
  };
  const trackStart = async (answer: ReturnType<ChangeService['begin']>) => {
    const started = await countAsPending(answer);
    differences = started.ok ? undefined : started.differences;
    if (started.ok) {
      lastChange = started.maintenance;
      lock = undefined;
      // The change stays pending until it has ended, and its lock is released or kept for a resume.
      void countAsPending(lastChange.ended);
    }
    return started;
  };
  return {
    service: {
      ...service,
      lock: async () => {
        const changeAtStart = lastChange;
        const view = await service.lock();
        // If another change has begun during the read, this answer is out of date.
        if (lastChange === changeAtStart) lock = view;
        return view;
      },
      begin: (...args) => trackStart(service.begin(...args)),
      resume: (...args) => trackStart(service.resume(...args)),
      breakLock: async (...args) => {
        const answer = await countAsPending(service.breakLock(...args));
        // Without a lock there is nothing to resume.
        if (answer.ok) {
          lastChange = null;
          lock = undefined;
        }
        return answer;
      },
    } satisfies ChangeService,
    left: (): ExitState => {
      const model = lastChange?.snapshot() ?? null;
      const isRunning = model !== null && model.run.ended === null;
      // A running change counts as one pending operation. Any further one takes or releases the lock.
      const isLocking = pendingOperations > (isRunning ? 1 : 0);
      return { model, lock, differences, isLocking };
    },
  };
};

/** Says how far the current step got. `isUnknown`: its command may have taken effect, but that wasn't verified. */
const describeInterruptedStep = (
  run: Run,
  step: Step,
): { readonly text: Message; readonly isUnknown?: boolean } => {
  const phase = run.phases[run.at];
  const unknown = (text: Message) => ({ text: msg`Result unknown: ${text}`, isUnknown: true });
  if (runsOwnCommand(phase))
    return unknown(msg`its command may still run on ${step.on ? hostRef(step.on) : 'the host'}.`);
  if (phase?.phase === 'uncertain') return unknown(endSentence(phase.why));
  if (phase?.phase === 'failed') return { text: msg`Failed: ${endSentence(phase.why)}` };
  if (phase?.phase !== 'verifying')
    return {
      text: run.sent.has(step.id) ? 'It ran before, and was not started again.' : 'It was not started.',
    };
  // A step with `progress` only begins work that goes on by itself, so it is normal to leave it unverified.
  if (step.action.kind === 'command' && step.wait.progress === undefined)
    return unknown(
      `its command ended, and its result was not fully checked.${run.isGivenUp ? '' : ' Resuming checks it.'}`,
    );
  return { text: 'It was started, and is not done yet.' };
};

/** The lines that the console prints when it exits, and its exit code. */
export type ExitSummary = { readonly lines: readonly OutputLine[]; readonly code: number };

/** The options that select the cluster in printed commands; null on a demo cluster. */
type ClusterOptions = string | null;

const commandText = (name: string, clusterOptions: ClusterOptions) =>
  render(consoleCommand(name), { clusterOptions: clusterOptions ?? '' });

const lockAdvice = (clusterOptions: ClusterOptions) =>
  `To see whether the lock is free: ${commandText('lock', clusterOptions)}`;

const resumeAdvice = (clusterOptions: ClusterOptions): readonly OutputLine[] => [
  'Nobody can start another change before this one is resumed:',
  { text: commandText('resume', clusterOptions), isCommand: true },
];

const logAdvice = (run: Run) => `The log: weave-console history show ${run.id}`;

/** Returns the lines about an unfinished change that the lock shows, if there is one. */
function unfinishedLines({ lock }: ExitState, clusterOptions: ClusterOptions): readonly OutputLine[] {
  if (lock?.kind !== 'left-behind' || clusterOptions === null) return [];
  return [`A change of ${lock.record?.who} is unfinished.`, ...resumeAdvice(clusterOptions)];
}

function summarizeFinished(run: Run, record: ChangeRecord | null, advice: readonly string[]): ExitSummary {
  const problems = record?.problems;
  const result = problems ? record.result : 'done';
  const lines: OutputLine[] = [`${fullTitle(run)}: ${result}.`];
  if (problems) lines.push(...problems.lines);
  lines.push(...(record?.notChecked ?? []));
  if (record?.remember) lines.push(`Remember: ${record.remember}`);
  lines.push(...(record?.remaining ?? []).map((text) => `Left out: ${text}`), ...(record?.next ?? []));
  lines.push(...(record?.stillStopped ?? []), logAdvice(run), ...advice);
  if (record) lines.push(...managedFilesAdvice(record));
  if (!problems) return { lines, code: exitCode.done };
  return { lines, code: problems.kind === 'untested' ? exitCode.resultUnknown : exitCode.degraded };
}

/**
 * Names the current step, as `step 3 of 5, TITLE`. The numbers count tasks, the groups of steps that people see.
 * The title is that of the task if it is on one host, and else the step's own.
 */
function stepHeading(run: Run, step: Step): Message {
  const position = formatStepPosition(taskPosition(buildTasks(run), run.at));
  const task = currentTask(run);
  const title = task && hostCount(task.steps) === 1 ? task.title : step.title;
  return position === '' ? title : msg`${position}, ${title}`;
}

/** Says what became of the lock of an interrupted change, or how to resume the change. */
function nextStepAdvice(run: Run, isLocking: boolean, clusterOptions: ClusterOptions): readonly OutputLine[] {
  if (run.ended?.how === 'lost-lock')
    return [renderForRun(run, 'Somebody else has the lock and may be changing the cluster. Check it first.')];
  if (run.ended?.how === 'paused' && needsNoResume(run))
    return [renderForRun(run, isLocking ? lockAdvice(clusterOptions) : 'The lock is free.')];
  if (clusterOptions === null) return [renderForRun(run, 'The demo is over, so there is nothing to resume.')];
  return resumeAdvice(clusterOptions);
}

/** Summarizes a change that was left before its end: how far it got, and what to do next. */
function summarizeInterrupted(
  { run, steps, log }: ChangeState,
  { isLocking }: ExitState,
  clusterOptions: ClusterOptions,
): ExitSummary {
  const step = steps[run.at];
  const interruption = step && describeInterruptedStep(run, step);
  const { done, notDone } = summarizeProgress(run);
  const progress = run.context && step?.wait.progress?.(run.context);
  const stillRuns =
    progress?.stillRuns ?? (runsOwnCommand(run.phases[run.at]) ? null : describeLeftDrain(run));

  const lines: OutputLine[] = [`${fullTitle(run)}: ${run.isGivenUp ? 'given up' : 'not finished'}.`];
  const add = (line: Message) => lines.push(renderForRun(run, line));
  if (done.length > 0) add(`  done: ${done.join(', ')}`);
  if (interruption) add(msg`  ${stepHeading(run, step)}: ${interruption.text}`);
  if (stillRuns !== null) add(msg`  ${stillRuns}`);
  if ((run.isGivenUp || !needsNoResume(run)) && notDone.length > 0) add(`  not done: ${notDone.join(', ')}`);
  lines.push(...describeOpenOutages(currentOutages(run)).flatMap((text) => renderLines(text, runNames(run))));
  add(hasChangedNothing(run) ? 'Nothing was changed.' : logAdvice(run));
  lines.push(...nextStepAdvice(run, isLocking, clusterOptions), ...(buildChangeRecord(log)?.next ?? []));

  const isLockLost = run.ended?.how === 'lost-lock';
  return {
    lines,
    code: isLockLost || interruption?.isUnknown ? exitCode.resultUnknown : exitCode.unfinished,
  };
}

/** Returns the lines to print when the console exits, and its exit code. */
export function buildExitSummary(state: ExitState, clusterOptions: ClusterOptions): ExitSummary {
  const { model, isLocking, lock = null, audits, differences } = state;
  const lockLines = isLocking ? [`The peers were still being asked. ${lockAdvice(clusterOptions)}`] : [];
  if (model === null) {
    if (differences)
      return {
        lines: [STALE_PLAN, ...differences, 'Nothing was changed.', ...lockLines],
        code: exitCode.degraded,
      };
    if (isLocking) return { lines: lockLines, code: exitCode.unfinished };
    return { lines: unfinishedLines(state, clusterOptions), code: exitCode.done };
  }

  const { run } = model;
  const logged = buildChangeRecord(model.log);
  if (run.ended?.how === 'finished')
    return summarizeFinished(run, logged, [...lockLines, ...(model.configAdvice ?? [])]);

  // The peers may know more than our log, as when a colleague has ended the change.
  const record = logged && reconcileRecord(logged, { lock, audits });
  if (record && record.end !== logged.end) {
    const by = record.endedBy === undefined ? '' : ` (ended by ${record.endedBy})`;
    return {
      lines: [
        `${record.title}: ${record.result}${by}.`,
        logAdvice(run),
        ...unfinishedLines(state, clusterOptions),
      ],
      code: exitCode.unfinished,
    };
  }
  return summarizeInterrupted(model, state, clusterOptions);
}
