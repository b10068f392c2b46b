import { formatDuration } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { type DockerOutage, dockerOutageOf, isDockerIn } from '../../host/docker-outage.ts';
import { loginWaitsFor } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { StepPosition } from '../../lock/record.ts';
import { PATCH_TIME } from '../../remote/hooks.ts';
import type { CheckContext } from '../checks/check.ts';
import { isWeaveStopped, lookUpHost, silenceTexts } from '../checks/host-lookup.ts';
import { hostsReachedThrough } from '../checks/network/jump-host.ts';
import { savedDockerUpdateNotice } from '../checks/service/start.ts';
import { isUnreachable } from '../engine/absence.ts';
import { heldHosts } from '../engine/detour.ts';
import { canEndWork, rebootStage, WORK_IS_DONE } from '../engine/maintenance.ts';
import { currentUnresolvedChecks, waitingResults } from '../engine/preconditions.ts';
import type { Run, StepPhase } from '../engine/run.ts';
import { allSteps, currentStep } from '../engine/run-update.ts';
import { movesDuring } from '../history/next-steps.ts';
import { activeHosts } from '../hooks/state.ts';
import {
  isHostWork,
  maintenanceOf,
  provedHost,
  type Step,
  startsWeave,
  stepHosts,
  stopsWeave,
} from '../steps/step.ts';
import { buildTasks } from '../tasks/tasks.ts';
import {
  indentedLine,
  leaveAction,
  onlyInKeyBar,
  panel,
  panelAction,
  rollbackAction,
  skipAction,
} from './panel.ts';
import { unpassedNote } from './task-outcome.ts';
import type { StepState, Wait } from './wait.ts';

// What the screen says while a host is patched or rebooted.

/** A server with much memory and many disks may take this long to boot. */
const USUAL_REBOOT: Millis = 600_000;

/** The work on a host, and since when it has been at its stage. */
type HostWork = {
  readonly host: HostAddress;
  readonly stage: 'stopped' | 'away' | 'overdue' | 'booted';
  readonly since: Millis;
};

function hostToldToReboot(run: Run): HostAddress | null {
  const step = currentStep(run);
  return step?.stage === 'reboot' && run.phases[run.at]?.phase === 'verifying' ? step.on : null;
}

/** Returns the work that the current step waits for; null if it waits for none. */
export function currentWork(run: Run, now: Millis): HostWork | null {
  const { context, phases, at, skipping, saved, ended } = run;
  const [step, phase] = [currentStep(run), phases[at]];
  const rebooting = hostToldToReboot(run);
  const host = rebooting ?? maintenanceOf(step)?.host;
  if (!step || !host || !context || !phase || !('since' in phase) || ended) return null;
  if (skipping.has(step.id) || step.autoSkipReason?.(saved)) return null;
  const { state } = lookUpHost(context, host);
  const isLoggingIn = phase.phase === 'verifying' && loginWaitsFor(state?.poll ?? null) !== undefined;
  const stageWhileUp = rebooting ? 'away' : 'stopped';
  const stage = isLoggingIn ? 'away' : (rebootStage(context, host) ?? stageWhileUp);
  if (stage === 'stopped') return { host, stage, since: phase.since };
  if (stage === 'booted') return { host, stage, since: Math.max(phase.since, state?.since ?? 0) };
  const since = Math.max(phase.since, state?.lastReading?.at ?? 0);
  return { host, stage: now - since > USUAL_REBOOT ? 'overdue' : stage, since };
}

/** Says whether a host was taken out of service before its stop, which decides what a person may do there. */
function describeService({ saved }: Run, host: HostAddress, isStopped: boolean): Message {
  if (activeHosts(saved, 'before-stop').includes(host))
    return msg`${hostRef(host)} is drained${isStopped ? ', and weave is stopped there' : ''}.`;
  return msg`${isStopped ? 'Weave is stopped there. ' : ''}${hostRef(host)} is not drained: no hook before-stop has run.`;
}

/** Returns the warning about updates for a host. A general one is given only with the first host. */
function cautionOf(run: Run, step: Step, host: HostAddress): Message | null | undefined {
  const isFirst = allSteps(run).find(maintenanceOf)?.id === step.id;
  return isFirst || savedDockerUpdateNotice(run.saved, host) ? maintenanceOf(step)?.caution : null;
}

/** Returns the instruction for the work on a host, or the wait for its reboot once that was announced. */
function workState(run: Run, step: Step, { host, since }: HostWork): StepState {
  const { mustReboot } = maintenanceOf(step) ?? {};
  const caution = cautionOf(run, step, host);
  const isAsking = run.phases[run.at]?.phase === 'ready';
  // While the change waits, it doesn't ask Docker.
  const isStopped =
    run.context !== null &&
    (isWeaveStopped(run.context, host) ??
      run.context.view.peers.some(({ id, state }) => id === host && state === 'stopped'));
  const advice = 'After a reboot, the change goes on by itself.';
  const seen = [describeService(run, host, isStopped), advice, ...(caution ? [caution] : [])].map((text) =>
    indentedLine(text),
  );
  const actions = [
    ...(canEndWork(run, step)
      ? [panelAction('work-done', `${WORK_IS_DONE}, and no reboot is needed`, 'work is done')]
      : []),
    // The reboot needs no key, so none is shown. Whoever has answered each question by `y` may do so here, too.
    ...(isAsking ? [panelAction('yes', '', '')] : []),
    ...(isAsking ? rollbackAction(run, step) : []),
    ...skipAction(run, step).map((skip) => (mustReboot ? skip : onlyInKeyBar(skip))),
    onlyInKeyBar(leaveAction(run)),
  ];
  if (isAsking) return panel('decision', 'your work', [msg`${step.title} now.`, '', ...seen], actions);
  const awaited = msg`Waiting for ${hostRef(host)} to reboot.`;
  return { title: 'maintenance', awaited, since, hosts: [host], needs: 'login', usualTime: 0, seen, actions };
}

type Sighting = Required<Pick<Wait, 'awaited' | 'seen'>> & { readonly isBack: boolean };

/** Says what the last attempt to reach a rebooting host has shown. */
function sightingOfAbsent({ view }: CheckContext, host: HostAddress): Sighting {
  const peer = view.peers.find(({ id }) => id === host);
  const why = peer?.host.poll?.kind === 'silent' ? peer.host.poll.why : undefined;
  const isRefused = why !== undefined && !why.unasked && ['host-key', 'auth'].includes(why.kind);
  if (isRefused || peer?.seenBy.length)
    return { awaited: msg`${hostRef(host)} is back. Waiting for a login there.`, seen: [], isBack: true };
  const seen = why ? [indentedLine(`SSH: ${silenceTexts[why.kind]}.`, 'plain', '◐ ')] : [];
  return { awaited: msg`Waiting for ${hostRef(host)} to reboot.`, seen, isBack: false };
}

function sightingOfBooted(run: Run, host: HostAddress, docker: DockerOutage | undefined): Sighting {
  const isUnlinked = heldHosts(run).some(({ on }) => on === host);
  const event = docker ? 'Docker to start' : `weave to ${isUnlinked ? 'connect' : 'start'}`;
  const awaited = msg`${hostRef(host)} has rebooted. Waiting for ${event}.`;
  return { awaited, seen: docker ? [indentedLine(docker.detail)] : [], isBack: true };
}

/** Says why the reboot of a host suspends the lock. */
const describeLockNeed = (host: HostAddress, behind: readonly HostAddress[]): Message =>
  behind.length > 0
    ? msg`SSH reaches the other peers through ${hostRef(host)}, the jump host. Nothing runs until it is back.`
    : msg`The lock needs ${hostRef(host)} for its majority, so nothing runs until it is back.`;

function rebootWait(run: Run, step: Step, context: CheckContext, { host, stage, since }: HostWork): Wait {
  const facts = stage === 'booted' ? lookUpHost(context, host).facts : null;
  const docker = facts && isDockerIn(facts, 'starting') ? dockerOutageOf(facts) : undefined;
  const { awaited, seen, isBack } =
    stage === 'booted' ? sightingOfBooted(run, host, docker) : sightingOfAbsent(context, host);
  const behind = hostsReachedThrough(context, host);
  const hasMoved = movesDuring(run).some((move) => move.host === host);
  const isOverdue = stage === 'overdue';
  const overdue = `That has taken more than ${formatDuration(USUAL_REBOOT)}. Look at the host's console.`;
  return {
    title: 'rebooting',
    awaited,
    since,
    hosts: [host],
    needs: 'docker',
    expectedAway: isOverdue && !isBack ? behind : [host, ...behind],
    seen: run.lock.kind === 'suspended' ? [...seen, indentedLine(describeLockNeed(host, behind))] : seen,
    obstacles: isOverdue && !isBack ? [{ text: overdue }] : [],
    outlook: hasMoved ? '' : 'The change goes on by itself.',
    actions: [
      ...(run.lock.kind === 'held' && !docker && maintenanceOf(step) ? skipAction(run, step) : []),
      leaveAction(run),
    ],
  };
}

const updateWait = (run: Run, step: Step, since: Millis): Wait => ({
  title: 'patching',
  awaited: msg`The hook patch runs on ${hostRef(step.on)}.`,
  since,
  hosts: stepHosts(step),
  needs: 'login',
  usualTime: PATCH_TIME,
  outlook: `The change goes on when the hook has passed. The host ends it after ${formatDuration(PATCH_TIME)}.`,
  actions: [onlyInKeyBar(leaveAction(run))],
});

/** For so long the lock may disagree with the polls on whether a jump host is up. */
const LOCK_LAG: Millis = 30_000;

/** Whether the lock is held, or lacks only the votes that the reboot takes: of one of two peers, or behind a jump host. */
function isLockAsExpected(
  { lock, procedure: { hosts } }: Run,
  context: CheckContext,
  { host, stage, since }: HostWork,
): boolean {
  if (lock.kind !== 'suspended') return lock.kind === 'held';
  if (stage === 'overdue') return false;
  if (hostsReachedThrough(context, host).length > 0)
    return stage === 'away' || context.now - Math.max(since, lock.since ?? 0) < LOCK_LAG;
  if (hosts.length > 2 || stage === 'stopped') return false;
  return hosts.every(({ address }) =>
    address === host
      ? context.unlocked?.has(host)
      : !isUnreachable(context, address) && !context.unlocked?.has(address),
  );
}

/** Says how far the work on a host has come; null if there is none, or something else needs a person first. */
export function maintenanceState(run: Run, now: Millis): StepState | null {
  const [step, work, { context }] = [currentStep(run), currentWork(run, now), run];
  const phase = run.phases[run.at];
  if (step?.stage === 'update' && phase?.phase === 'verifying' && run.lock.kind === 'held')
    return updateWait(run, step, phase.since);
  if (!step || !work || !context || !isLockAsExpected(run, context, work)) return null;
  if (work.stage !== 'stopped' || run.lock.kind === 'suspended') return rebootWait(run, step, context, work);
  const isOpen = ['ready', 'verifying'].includes(run.phases[run.at]?.phase ?? '');
  return isOpen ? workState(run, step, work) : null;
}

// The progress of a change in which a person patches one host after the other.

/** The turn of one host. `phase` chooses its sign. */
export type HostTurn = {
  readonly host: HostAddress;
  readonly state: string;
  readonly phase: StepPhase['phase'];
  readonly isCurrent: boolean;
};

type Status = Pick<HostTurn, 'state' | 'phase'>;

export const WORK_STATES = {
  stopped: { state: 'stopped for your work', phase: 'ready' },
  away: { state: 'rebooting', phase: 'verifying' },
  booted: { state: 'starting weave', phase: 'verifying' },
  overdue: { state: 'not back from its reboot', phase: 'blocked' },
} as const satisfies Record<string, Status>;

function describeDrain({ prepared, phases, at }: Run): string | null {
  const phase = phases[at];
  if (phase?.phase !== 'running') return prepared.length > 0 ? 'drained' : null;
  if (!phase.detour) return null;
  return phase.detour.step.stage === 'drain' ? 'draining' : 'putting back';
}

function describeStep({ sent }: Run, step: Step, phase: Status['phase']): string {
  if (phase === 'failed') return 'a step has failed';
  if (phase === 'uncertain') return 'result unknown';
  if (stopsWeave(step)) return phase === 'running' || sent.has(step.id) ? 'stopping weave' : 'next';
  if (step.stage === 'update' && (phase === 'running' || phase === 'verifying')) return 'patching';
  if (isHostWork(step)) return 'checking';
  if (startsWeave(step)) return phase === 'ready' ? 'ready to start weave' : 'starting weave';
  return 'waiting for applications';
}

function currentStatus(run: Run, now: Millis): Status {
  const work = currentWork(run, now);
  if (work) return WORK_STATES[work.stage];
  const step = allSteps(run)[run.at];
  const awaited = waitingResults(currentUnresolvedChecks(run));
  const isRoutineWait = awaited.length > 0 && awaited.every((result) => !result.awaited.hasFailed);
  const phase = isRoutineWait ? 'verifying' : (run.phases[run.at]?.phase ?? 'waiting');
  if (!step || run.ended) return { state: 'not finished', phase: 'blocked' };
  if (run.skipping.has(step.id)) return { state: 'skipped', phase: 'skipped' };
  return { state: describeDrain(run) ?? describeStep(run, step, phase), phase };
}

/** Returns the number of the current host, as in "host 2 of 5"; undefined if none has its turn. */
export function hostPosition(turns: readonly HostTurn[]): StepPosition | undefined {
  const index = turns.findIndex(({ isCurrent }) => isCurrent);
  return index < 0 ? undefined : { index: index + 1, of: turns.length };
}

/** Returns the turn of each host; none if the change is no patch day. */
export function hostTurns(run: Run, now: Millis): readonly HostTurn[] {
  if (!run.procedure.isPatchDay) return [];
  const steps = allSteps(run);
  const accepted = buildTasks(run).filter((task) => unpassedNote(run, task) !== null);
  return run.procedure.hosts.map(({ address: host }) => {
    const first = steps.findIndex((step) => step.on === host);
    const last = steps.findLastIndex((step) => provedHost(step) === host);
    const isCurrent = (first <= run.at && run.at <= last) || steps[run.at]?.on === host;
    const phases = run.phases.slice(first, last + 1);
    const status = (): Status => {
      if (run.at < first) return { state: 'to do', phase: 'waiting' };
      if (phases.some((one) => one.phase === 'skipped' && one.isLeftOut))
        return { state: 'left out', phase: 'blocked' };
      if (phases[0]?.phase === 'skipped') return { state: 'skipped', phase: 'skipped' };
      if (isCurrent) return currentStatus(run, now);
      return accepted.some((task) => task.last === last)
        ? { state: 'done, with a problem accepted', phase: 'blocked' }
        : { state: 'done', phase: 'done' };
    };
    return { host, isCurrent, ...status() };
  });
}
