import { endSentence } from '../../base/text/formatting.ts';
import type { Message } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { hostsInTheWay, isUnreachable } from '../engine/absence.ts';
import { hasConsent } from '../engine/consent.ts';
import { withPlannedState } from '../engine/open-run.ts';
import { currentUnresolvedChecks } from '../engine/preconditions.ts';
import type { Run, RunLock, StepPhase } from '../engine/run.ts';
import { currentOutages } from '../history/outages.ts';
import { type ChangeEvidence, reconcileRecord } from '../history/reconcile.ts';
import { buildChangeRecord } from '../history/record.ts';
import { describeOpenOutages, describeOpenState } from '../outages/describe.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import { currentTask, hostCount } from '../tasks/tasks.ts';
import { renderForRun } from '../tasks/titles.ts';
import { blockedState, type LikelyCause } from './blocked.ts';
import {
  drainWait,
  withDrainedHosts,
  withHostsLeftDrained,
  withOutageClock,
  withSlowDrains,
} from './drain.ts';
import { endedPanel, type LockExit, noteFacts, releasingPanel } from './ended.ts';
import { withHeldHosts } from './held-hosts.ts';
import { maintenanceState } from './maintenance.ts';
import type { FindObstacles } from './obstacles.ts';
import {
  type DraftPanel,
  indentedLine,
  isPlan,
  leaveAction,
  line,
  type Panel,
  panel,
  renderPanel,
  warningLine,
  withNotices,
} from './panel.ts';
import { planPanel } from './plan-panel.ts';
import { checkingWait, failedPanel, runningWait, uncertainPanel, verifyingWait } from './progress.ts';
import { aheadPanel, questionPanel, withWaitingAnswer } from './question.ts';
import { isWait, type StepState, type Wait, waitPanel } from './wait.ts';
import { withAfterStart } from './waiting.ts';
import { nextActions, withWaysOut } from './ways-out.ts';

// Chooses the panel of the change screen. A run is only a plan until it takes the cluster's lock. `run.at` is the index
// of its current step.

const RESTORE_MAJORITY =
  'Bring back a majority of the peers, or your connection to them. If they are dead for good, pause: the dashboard then says how to go on without a majority.';
const RESTORE_WAY = 'SSH fails on its way to the peers, as at a jump host. Bring that way back.';

/** Returns the wait for a lock that is suspended. */
function lockWait(
  run: Run,
  { why, since }: Extract<RunLock, { kind: 'suspended' }>,
  { phase }: StepPhase,
  now: Millis,
): Wait {
  const { context, procedure } = run;
  const hosts = hostAddresses(procedure.hosts);
  const isWayBroken = hosts.some((id) => {
    const poll = context && lookUpHost(context, id).state?.poll;
    return poll?.kind === 'silent' && poll.why.unasked && poll.why.waitsFor === undefined;
  });
  const mayRun = phase === 'running' || phase === 'uncertain';
  return {
    title: 'lock not confirmed',
    awaited: 'Waiting for a majority of the peers to confirm the lock.',
    since: since ?? now,
    hosts,
    needs: 'login',
    seen: [indentedLine(endSentence(why))],
    obstacles: [{ text: isWayBroken ? RESTORE_WAY : RESTORE_MAJORITY, explains: hosts }],
    outlook: `${mayRun ? 'The command that was sent may still run.' : 'Nothing runs meanwhile.'} The change goes on when the lock is confirmed.`,
    actions: [leaveAction(run)],
  };
}

/** Chooses the panel or the wait of a change that has not ended, by the state of its lock and the phase of its current step. */
const currentStepState = (
  given: Run,
  steps: readonly Step[],
  now: Millis,
  { ticket = '', openFindings = () => [], likelyCause }: PanelOptions,
): StepState => {
  // A plan has saved nothing yet, so its later steps are shown with the state that it is expected to save.
  const run = isPlan(given) ? withPlannedState(given) : given;
  const step = steps[run.at];
  const phase = run.phases[run.at];
  const leave = leaveAction(run);
  if (step === undefined || phase === undefined) return panel('busy', 'checking', ['Finishing.'], [leave]);
  const since = 'since' in phase ? phase.since : now;
  if (run.lock.kind === 'suspended') return lockWait(run, run.lock, phase, now);
  const task = currentTask(run);
  const isGroupConfirmed = hasConsent(run);
  const whileChecking = (): Wait => {
    // Steps that were confirmed together run host after host without a question. During the checks between two hosts,
    // keep showing their progress.
    if (
      isGroupConfirmed &&
      task &&
      run.at > task.first &&
      run.prepared.length === 0 &&
      hostCount(task.steps) > 1
    )
      return runningWait(run, step, task, since);
    return checkingWait(run, step, since, now);
  };
  switch (phase.phase) {
    case 'ready':
      return isPlan(run) ? planPanel(run, ticket, openFindings()) : questionPanel(run, step, phase);
    case 'blocked':
      return currentUnresolvedChecks(run).length === 0
        ? whileChecking()
        : blockedState(run, step, since, now, likelyCause);
    case 'running':
      return runningWait(run, step, task, since);
    case 'verifying':
      if (isGroupConfirmed && phase.checks.length === 0 && hostsInTheWay(run).length === 0)
        return runningWait(run, step, task, since);
      return verifyingWait(run, step, phase, now);
    case 'uncertain':
      return uncertainPanel(run, step, phase);
    case 'failed':
      return failedPanel(run, step, phase);
    default:
      return whileChecking();
  }
};

/**
 * Begins a panel with each weave that may be stopped where the console can't see or start it, and with the hosts that
 * are cut off. A command is given only for those out of reach: for the others, the panel has the next step.
 */
function withOpenOutages(run: Run, shown: DraftPanel, expectedAway: readonly HostAddress[] = []): DraftPanel {
  const { context, lock } = run;
  const outages = currentOutages(run).filter(({ host }) => !expectedAway.includes(host));
  const outOfReach = outages.filter(
    ({ host }) => lock.kind !== 'held' || (context !== null && isUnreachable(context, host)),
  );
  const [cutOff, ...moreCutOff] = outages.filter((outage) => outage.isCutOff && !outOfReach.includes(outage));
  const notices = [
    ...describeOpenOutages(outOfReach),
    ...(cutOff ? [describeOpenState([cutOff, ...moreCutOff])] : []),
  ].map(warningLine);
  return withNotices(shown, notices);
}

/** What a panel shows besides the state of the run. */
export type PanelOptions = {
  findObstacles?: FindObstacles;
  likelyCause?: LikelyCause;
  /** Returns the lines of a plan about what is critical in the cluster now. */
  openFindings?: () => readonly Message[];
  /** The ticket of a plan; null while it is being typed. */
  ticket?: string | null;
  /** What is being done to start a plan, such as taking the lock. */
  starting?: string | null;
  lockExit?: LockExit;
  /** Why the config lacks the result of a finished change, and what to edit by hand. */
  configAdvice?: readonly string[];
  log?: readonly JournalEntry[];
  /** False for a copy of a cluster, as in a rehearsal, whose log is discarded. */
  keepsLog?: boolean;
  /** Returns what the peers say, for a change that has ended. */
  evidence?: () => ChangeEvidence;
};

/**
 * Builds the panel that shows the state of a change or plan: its question, its progress, what blocks it, or
 * its result.
 */
export const describeChange = (
  run: Run,
  steps: readonly Step[],
  now: Millis,
  options: PanelOptions = {},
): Panel => {
  const {
    starting = null,
    log = [],
    lockExit,
    keepsLog = true,
    findObstacles = () => [],
    evidence = () => ({ lock: null, isWatched: true }),
  } = options;
  if (lockExit === 'releasing') return renderPanel(run, releasingPanel);
  const record = run.ended && buildChangeRecord(log);
  if (record !== null) {
    const current = reconcileRecord(record, evidence());
    const facts = noteFacts(current, log, (text) => renderForRun(run, text));
    return renderPanel(
      run,
      endedPanel(current, facts, keepsLog, nextActions(run), lockExit?.leftOn, options.configAdvice),
    );
  }
  const state =
    aheadPanel(run) ??
    drainWait(run) ??
    maintenanceState(run, now) ??
    currentStepState(run, steps, now, options);
  const ofStep = isWait(state)
    ? withWaitingAnswer(
        run,
        waitPanel(run, withAfterStart(run, withSlowDrains(run, state, now), now), now, findObstacles),
      )
    : withWaysOut(run, state, findObstacles);
  const shown = withOpenOutages(
    run,
    withOutageClock(run, withHeldHosts(run, withDrainedHosts(run, withHostsLeftDrained(run, ofStep))), now),
    isWait(state) ? state.expectedAway : [],
  );
  if (starting === null) return renderPanel(run, shown);
  // While a plan is being started, the progress replaces its last line. It offers no actions, so that it can't be
  // confirmed twice.
  const lines = [...shown.lines.slice(0, -1), line(`${starting}…`)];
  return renderPanel(run, { ...shown, kind: 'busy', lines, actions: [] });
};
