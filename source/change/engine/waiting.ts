import {
  type AwaitedApplication,
  type CheckContext,
  type CheckRecord,
  isBlocking,
  partsOfResult,
} from '../checks/check.ts';
import type { Run } from './run.ts';
import { currentStep } from './run-update.ts';

// A step that only applications block is waiting: it goes on by itself, and a confirmation of later turns stays valid.

/** Returns the results of these checks that are about an application; none if anything else blocks, too. */
export function waitingResults(checks: readonly CheckRecord[]) {
  const parts = checks.filter(isBlocking).flatMap(partsOfResult);
  const waiting = parts.flatMap(({ awaited, ...result }) => (awaited ? { ...result, awaited } : []));
  return waiting.length === parts.length ? waiting : [];
}

/** Returns what is left of a confirmation of later steps: nothing, unless these checks only need time. */
export function confirmationWhileBlocked(
  { confirmedGroup }: Run,
  unresolved: readonly CheckRecord[],
): Run['confirmedGroup'] {
  const waiting = waitingResults(unresolved);
  const needsOnlyTime =
    waiting.length > 0 && unresolved.every(isBlocking) && !waiting.some(({ awaited }) => awaited.hasFailed);
  return needsOnlyTime ? confirmedGroup : null;
}

export const isSameApplication = (a: AwaitedApplication, b: AwaitedApplication): boolean =>
  a.host === b.host && a.name === b.name;

/** Returns the run with what its current step observes in this context. It is the same run if nothing is new. */
export function withObservations(run: Run, context: CheckContext): Run {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'checking' && phase?.phase !== 'blocked' && phase?.phase !== 'ready') return run;
  const observed = currentStep(run)?.observe?.({ ...context, saved: run.saved }, phase.since) ?? {};
  const isNew = Object.entries(observed).some(
    ([key, lines]) => run.saved[key]?.join('\n') !== lines.join('\n'),
  );
  return isNew ? { ...run, saved: { ...run.saved, ...observed } } : run;
}
