import type { Millis } from '../../base/time.ts';
import { slownessOf } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { hostsToRead } from '../steps/reads.ts';
import { type Step, trafficOf } from '../steps/step.ts';
import type { EffectOf, Run, RunEffect } from './run.ts';
import { restOfGroup } from './step-groups.ts';

// Decides when the hosts of a step are read, and for how long a reading is valid.

/** The maximum age of the check context with which a step may start, in ms. */
export const maxContextAge: Millis = 10_000;

/** The maximum age of the readings with which a step may be confirmed, in ms. They are renewed well before that. */
export const maxReadingAge: Millis = 60_000;

/** The age at which the host readings of a step are renewed, in ms, by the step's phase. */
export const readIntervals = {
  verifying: 5_000,
  uncertain: 5_000,
  checking: 10_000,
  blocked: 10_000,
  ready: 30_000,
};

/** Returns the effect that reads the hosts that the step needs, and runs its traffic test. */
export const readHostsEffect = (step: Step): EffectOf<'inspect'> => ({
  kind: 'inspect',
  hosts: hostsToRead(step),
  ...(trafficOf(step) && { testsFor: step }),
});

/**
 * Whether all hosts of the step were read, and its traffic was tested, at or after `since`. A failed reading
 * counts. With `only`, just these hosts matter.
 */
export const areHostsReadSince = (
  step: Step,
  { readings, traffic }: CheckContext,
  since: Millis,
  only?: readonly HostAddress[],
): boolean => {
  const isTrafficTested = traffic?.step === step.id && traffic.at >= since;
  if (!only && trafficOf(step) !== undefined && !isTrafficTested) return false;
  return (only ?? hostsToRead(step)).every(
    (host) => (readings.get(host)?.at ?? Number.NEGATIVE_INFINITY) >= since,
  );
};

/**
 * Returns the hosts that only the rest of the step's group needs and that have no reading yet, as after a resume. One
 * confirmation for the group needs them all.
 */
export const unreadGroupHosts = (run: Run, step: Step): readonly HostAddress[] => [
  ...new Set(
    restOfGroup(run, step)
      .flatMap((later) => hostsToRead(later))
      .filter((host) => !run.context?.readings.has(host) && !hostsToRead(step).includes(host)),
  ),
];

/**
 * Returns the hosts of the step without the slow ones whose reading, from `since` or later, still does for a question.
 * Such a reading may take longer than all `readIntervals`, so it lasts longer by the host's factor.
 */
export const hostsToRenew = (step: Step, context: CheckContext, since: Millis): readonly HostAddress[] =>
  hostsToRead(step).filter((host) => {
    const { state } = lookUpHost(context, host);
    const [slowness, reading] = [state && slownessOf(state), context.readings.get(host)];
    if (!slowness || !reading || reading.at < since) return true;
    return context.now - reading.at >= readIntervals.ready * slowness.factor;
  });

/**
 * Returns the effect that reads those hosts of the step again whose reading is at least `maxAge` ms old, or no
 * effect if there are none. A reading that is missing or older than `since` counts as taken at `since`. The step's
 * traffic test is renewed alike.
 */
export const renewReadingsEffects = (
  step: Step,
  { readings, traffic, now }: CheckContext,
  since: Millis,
  maxAge: Millis,
  { needed = hostsToRead(step), maxTestAge = maxAge } = {},
): readonly RunEffect[] => {
  const isStale = (takenAt = since, limit = maxAge) => now - Math.max(takenAt, since) >= limit;
  const hosts = needed.filter((host) => isStale(readings.get(host)?.at));
  const testEndedAt = traffic ? traffic.at + traffic.test.tookMs : since;
  const needsTest = trafficOf(step) !== undefined && isStale(testEndedAt, maxTestAge);
  if (hosts.length === 0 && !needsTest) return [];
  return [{ kind: 'inspect', hosts, ...(needsTest && { testsFor: step }), renews: true }];
};
