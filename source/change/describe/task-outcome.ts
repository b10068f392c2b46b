import { failedAsBefore } from '../checks/network/traffic.ts';
import type { Run } from '../engine/run.ts';
import { remainingProblems } from '../history/entries.ts';
import { FINAL_CHECK_ID, provedHost } from '../steps/step.ts';
import type { Task } from '../tasks/tasks.ts';

/** Returns the note for a task that only checks, and is over without having passed. Null for any other task. */
export function unpassedNote(run: Run, { steps: [step], phase }: Task): string | null {
  if (phase !== 'done' || step?.action.kind !== 'check-only') return null;
  if (step.id === FINAL_CHECK_ID && remainingProblems(run)) return 'problems';
  const decisions = [...run.acknowledged.keys(), ...run.overridden.keys()];
  const wasDecided =
    run.waivedAt?.includes(step.id) || decisions.some((key) => key.startsWith(`${step.id}/`));
  if (wasDecided) return 'accepted';
  const tested = provedHost(step);
  return tested && failedAsBefore(run.saved, tested) ? 'still fails' : null;
}
