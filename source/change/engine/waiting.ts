import type { CheckContext } from '../checks/check.ts';
import { type AwaitedApplication, type CheckRecord, isBlocking, partsOfResult } from '../checks/result.ts';
import type { SavedState } from '../saved-state.ts';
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

/** Steps are cached by the saved state, so it is the same run if nothing is new. */
function withSaved(run: Run, more: SavedState): Run {
  const isNew = Object.entries(more).some(([key, lines]) => run.saved[key]?.join('\n') !== lines.join('\n'));
  return isNew ? { ...run, saved: { ...run.saved, ...more } } : run;
}

/** Returns the run with what its procedure and its current step observe. */
export function withObservations(before: Run, context: CheckContext): Run {
  const current = { ...context, saved: before.saved };
  const run = withSaved(before, before.procedure.observe?.(current) ?? {});
  const phase = run.phases[run.at];
  if (phase?.phase !== 'checking' && phase?.phase !== 'blocked' && phase?.phase !== 'ready') return run;
  return withSaved(run, currentStep(run)?.observe?.({ ...context, saved: run.saved }, phase.since) ?? {});
}
