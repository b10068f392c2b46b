import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { currentUnresolvedChecks } from '../engine/preconditions.ts';
import type { Run, StepPhase } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { buildTasks } from '../engine/tasks.ts';
import { waitingResults } from '../engine/waiting.ts';
import { maintenanceOf, type Step, startsWeave, stopsWeave, trafficOf } from '../steps/step.ts';
import { currentWork } from './maintenance.ts';
import { unpassedNote } from './task-outcome.ts';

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
  if (maintenanceOf(step)) return 'checking';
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

/** Returns the turn of each host; none if the change is no patch day. */
export function hostTurns(run: Run, now: Millis): readonly HostTurn[] {
  if (!run.procedure.isPatchDay) return [];
  const steps = allSteps(run);
  const accepted = buildTasks(run).filter((task) => unpassedNote(run, task) !== null);
  return run.procedure.hosts.map(({ address: host }) => {
    const first = steps.findIndex((step) => step.on === host);
    const last = steps.findLastIndex((step) => trafficOf(step)?.only === host);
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
