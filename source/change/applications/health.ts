import { formatTimeout } from '../../base/text/formatting.ts';
import type { ContainerState } from '../../host/applications/container-states.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';

// Judges a unit or a container by its present state alone. Times are by the host's clock.

/** How long a process must run, or its checks pass, to count as well. Many fail a moment after their start. */
export const STEADY_TIME = 10_000;

/** A plan names a health check with a longer interval, and one passed check of it is proof enough. */
export const LONG_INTERVAL = 60_000;

/** How many results of a health check Docker keeps. */
const KEPT_CHECKS = 5;

/** Since when an application works without a break. With `isUpperBound` it may be longer. */
export type Uptime = { readonly since: number; readonly isUpperBound?: boolean };

/** What has become of an application. `says` is the rest of a sentence that begins with its name. */
export type Verdict =
  | { readonly state: 'back'; readonly uptime: Uptime }
  | { readonly state: 'ended' }
  | Absence;

export type Absence = {
  readonly state:
    | 'unproved' // It seems well, and only time can tell.
    | 'unknown'
    | 'recovering' // It may come back by itself.
    | 'failed' // It probably needs a person.
    | 'lost' // A reboot or a reset has left it behind, as the plan has announced.
    | 'deleted'; // Somebody else has deleted it.
  readonly says: string;
  readonly uptime?: Uptime;
  /** Set if it only waits for a health check: the time until that is due, in ms. */
  readonly dueIn?: number;
};

export const isAbsence = (verdict: Verdict): verdict is Absence => 'says' in verdict;

/** A reading may catch a process between two crashes. */
const keepsCrashing = (restarts: number, age: number): boolean =>
  (restarts > 0 && age < STEADY_TIME) || (restarts > 2 && age < 6 * STEADY_TIME);

export const isRestarting = ({ sub }: RelatedUnit): boolean => sub.startsWith('auto-restart');

/** Says what is wrong with a unit; null if it is well, or merely stopped. */
export function unitFault(unit: RelatedUnit, now: number): string | null {
  const { active, restartCount, activeAt } = unit;
  if (active === 'failed') return 'has failed';
  if (active === 'inactive' || active === 'deactivating') return null;
  const age = active === 'activating' ? 0 : now - (activeAt ?? 0);
  return isRestarting(unit) || keepsCrashing(restartCount, age) ? 'keeps failing' : null;
}

/** The same for a container. */
export function containerFault({ status, health, restartCount, startedAt }: ContainerState, now: number) {
  if (status === 'paused') return 'is paused';
  if (status === 'restarting') return 'keeps failing';
  if (status !== 'running') return null;
  if (health === 'unhealthy') return 'is unhealthy';
  return keepsCrashing(restartCount, now - startedAt) ? 'keeps failing' : null;
}

/** Judges a process without a health check, which has run since that time. */
export const judgeUptime = (since: number, now: number): Verdict =>
  now - since < STEADY_TIME
    ? { state: 'unproved', says: `has started, and must keep running for ${formatTimeout(STEADY_TIME)}` }
    : { state: 'back', uptime: { since } };

/** Judges the health checks of a running container around a stop of weave. */
export function judgeHealth(
  { health, checks, checkInterval, startPeriod, startInterval, startedAt }: ContainerState,
  { stoppedAt, backAt }: { readonly stoppedAt: number; readonly backAt: number | null },
  now: number,
): Verdict {
  // Docker keeps the results from before a restart of the container.
  const own = checks.filter(({ at }) => at >= startedAt);
  const lastFailure = own.findLast(({ hasPassed }) => !hasPassed);
  const passed = own.filter(({ at }) => at > (lastFailure?.at ?? 0));
  const [first, last] = [passed[0], passed.at(-1)];
  const checkedAt = own.at(-1)?.at ?? startedAt;
  const isInStartPeriod = health === 'starting' && checkedAt - startedAt < startPeriod;
  const dueIn = Math.max(0, checkedAt + (isInStartPeriod ? startInterval : checkInterval) - now);
  if (health === 'unhealthy') return { state: 'recovering', says: 'is unhealthy', dueIn };
  if (health !== 'healthy')
    return { state: 'recovering', says: 'has started, and is not healthy yet', dueIn };
  // Docker says `healthy` until several checks in a row have failed.
  if (lastFailure && !last) return { state: 'recovering', says: 'has failed its last health check', dueIn };
  if (!first || !last || backAt === null || last.at < backAt)
    return { state: 'unproved', says: 'has had no health check since weave is back', dueIn };

  const isUpperBound = passed.length >= KEPT_CHECKS;
  const awayUntil = Math.max(startedAt, lastFailure?.at ?? 0);
  const wasAway = awayUntil >= stoppedAt;
  const uptime = { since: wasAway || isUpperBound ? first.at : startedAt, isUpperBound };
  const isSteady = isUpperBound || last.at - first.at >= STEADY_TIME || checkInterval > LONG_INTERVAL;
  // A start or a failure just before the change counts like one during it.
  const needsProof = awayUntil >= Math.min(stoppedAt, now - STEADY_TIME);
  return needsProof && !isSteady
    ? { state: 'unproved', says: 'is healthy again, and must keep passing its checks', dueIn, uptime }
    : { state: 'back', uptime };
}
