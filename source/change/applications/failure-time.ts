import type { ContainerState } from '../../host/applications/container-states.ts';
import { isContainer } from './baseline.ts';
import type { Comparison } from './compare.ts';
import type { Workload } from './workload.ts';

// Finds when an application failed that no stop of weave has taken down. Times are by the host's clock.

/** With `isUpperBound`, the application may have failed later. */
export type FailureTime = { readonly since: number; readonly isUpperBound?: boolean };

export type Evidence = {
  readonly workload: Workload;
  readonly weaveStartedAt: number;
  /** When weave last answered before it fell silent. A reboot leaves no other trace of when it began. */
  readonly lastAnswerAt: number;
};

function exitTime({ application, current }: Comparison, { exits, units }: Workload): number | undefined {
  if (!isContainer(application)) return units?.get(application.name)?.inactiveAt ?? undefined;
  const unit = application.unit === null ? undefined : units?.get(application.unit);
  return exits.get(application.id)?.at || current?.exit.at || (unit?.inactiveAt ?? undefined);
}

/** Returns the first of the last failed checks in a row; undefined if Docker has forgotten the pass before it. */
function firstFailedCheck({ checks }: ContainerState): number | undefined {
  const lastFailure = checks.findLastIndex(({ hasPassed }) => !hasPassed);
  const lastPass = checks.findLastIndex(({ hasPassed }, at) => hasPassed && at < lastFailure);
  return lastPass < 0 ? undefined : checks[lastPass + 1]?.at;
}

/** Returns when an application failed that was well at `wellAt`. Without a trace, that time is all there is. */
export function failureTime(one: Comparison, wellAt: number, evidence: Evidence): FailureTime {
  const { workload, weaveStartedAt, lastAnswerAt } = evidence;
  const endedAt = exitTime(one, workload);
  // After a power cut, Docker dates the exit to its own start, which comes before that of weave.
  const mayHaveRebooted = wellAt < weaveStartedAt && (endedAt ?? 0) <= weaveStartedAt;
  if (mayHaveRebooted) {
    const sawHostGo = wellAt <= lastAnswerAt && lastAnswerAt < weaveStartedAt;
    const endedEarlier = sawHostGo && endedAt !== undefined && wellAt <= endedAt && endedAt < lastAnswerAt;
    return endedEarlier
      ? { since: endedAt }
      : { since: sawHostGo ? lastAnswerAt : wellAt, isUpperBound: true };
  }
  const traces = [endedAt, one.current && firstFailedCheck(one.current)];
  const times = traces.flatMap((time) => (time && time >= wellAt ? time : []));
  return times.length > 0 ? { since: Math.min(...times) } : { since: wellAt, isUpperBound: true };
}
