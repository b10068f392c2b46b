import type { HostAddress } from '../../host/inventory.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import type { Run } from '../engine/run.ts';
import { allSteps, currentStep } from '../engine/run-update.ts';
import { commandOf, type Step, stepHosts } from '../steps/step.ts';
import { hostsOfTurns, isRestart, ownSteps, type Turn, turnHosts } from '../steps/turn.ts';

// Tells what a change is doing to the cluster at its current step, so that nobody takes that for a fault.

/** Returns the hosts of the turn that has begun last, and of those that go beside it, until the change turns to others. */
function restartingHosts(run: Run, turns: readonly Turn[], isSent: boolean): readonly HostAddress[] {
  const steps = allSteps(run);
  const indexes = new Map(steps.map(({ id }, index) => [id, index]));
  // An open question takes no host out of service.
  const hasBegun = (index: number) =>
    index < run.at
      ? run.phases[index]?.phase !== 'skipped'
      : index === run.at && (isSent || run.prepared.length > 0);
  const begun = turns.flatMap((turn) => {
    const own = ownSteps({ ...turn, edits: [] }).flatMap(({ id }) => indexes.get(id) ?? []);
    return own.some(hasBegun) ? { turn, first: Math.min(...own), last: Math.max(...own) } : [];
  });
  const latestStop = Math.max(...begun.map(({ first }) => first));
  const current = begun.filter(({ last }) => last >= latestStop);
  const hosts = current.flatMap(({ turn }) => turnHosts(turn));
  const hasMovedOn = steps
    .slice(Math.max(0, ...current.map(({ last }) => last + 1)), run.at + 1)
    .some((step) => stepHosts(step).some((id) => !hosts.includes(id)));
  return hasMovedOn ? [] : hosts;
}

/**
 * Returns the hosts that are in their turn. One that joins or leaves is so throughout, since the other peers learn of
 * that one by one. `isSent`: the command of the current step goes out, or has.
 */
export function hostsInTurn(run: Run, isSent: boolean): readonly HostAddress[] {
  const turns = run.procedure.turns(run.saved);
  const hosts = [
    ...hostsOfTurns(turns, (turn) => !isRestart(turn)),
    ...restartingHosts(run, turns.filter(isRestart), isSent),
  ];
  return withoutLeftOutHosts(run, [...new Set(hosts)]);
}

/** Whether a change has come to a step that writes a file, so that the hosts' settings may differ until its end. */
export const hasBegunToEdit = (run: Run): boolean =>
  allSteps(run)
    .slice(0, run.at + 1)
    .some((step) => commandOf(step)?.file !== undefined);

/** Returns the current step if it has failed. */
export const failedStepOf = (run: Run): Step | undefined =>
  run.phases[run.at]?.phase === 'failed' ? currentStep(run) : undefined;
