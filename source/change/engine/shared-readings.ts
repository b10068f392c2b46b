import type { Millis } from '../../base/time.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { CheckContext } from '../checks/check.ts';
import { hostsToRead, probeOptionsFor, readsAllOf } from '../steps/reads.ts';
import { type Step, trafficOf } from '../steps/step.ts';
import type { Run } from './run.ts';
import { allSteps } from './run-update.ts';
import { readIntervals } from './step-readings.ts';

// Between the start of a change and its first question no command is sent. So one look at the cluster, taken under the
// lock, serves the pre-check, the traffic test that follows it, and the first step. Each still runs all its checks.

const isAtLockedPreCheck = (run: Run): boolean =>
  run.at === 0 && run.lock.kind === 'held' && allSteps(run)[0]?.action.kind === 'check-only';

/** Returns the step whose traffic test runs while the pre-check reads the hosts, if the run is at its pre-check. */
export function stepTestedInPreCheck(run: Run): Step | undefined {
  const [, next] = allSteps(run);
  return isAtLockedPreCheck(run) && next && trafficOf(next) ? next : undefined;
}

/** Returns what a run notes as it enters a step and reads its hosts: the pre-check's look, or the end of that. */
export const newSharedLook = (run: Run, now: Millis): Run['sharedLook'] =>
  isAtLockedPreCheck(run)
    ? { since: now, steps: allSteps(run), testedStep: stepTestedInPreCheck(run)?.id }
    : undefined;

/**
 * Whether the pre-check has asked for all that this step needs, and its readings are no older than those that a question
 * may show anyway.
 */
export function isCoveredBySharedLook(run: Run, step: Step, { now, view }: CheckContext): boolean {
  const look = run.sharedLook;
  if (look === undefined || now - look.since >= readIntervals.ready * waitFactor(view)) return false;
  if (trafficOf(step) && step.id !== look.testedStep) return false;
  const hostsRead = look.steps.slice(0, 1).flatMap(hostsToRead);
  return hostsToRead(step).every(
    (host) =>
      hostsRead.includes(host) &&
      readsAllOf(
        probeOptionsFor(look.steps, host, 0, { view }),
        probeOptionsFor(allSteps(run), host, run.at, { view }),
      ),
  );
}
