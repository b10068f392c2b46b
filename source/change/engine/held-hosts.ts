import type { Millis } from '../../base/time.ts';
import type { HeldHost } from '../steps/action.ts';
import { commandOf, type Step } from '../steps/step.ts';
import type { Run, StepPhase } from './run.ts';
import { allSteps, type RunUpdate } from './run-update.ts';
import { sendStep } from './send.ts';

// A host without a link keeps the step of its start from ending, and so the run from coming to the step that puts it
// back into service. A person can therefore bring that step forward at any step that waits.

const WAITING_PHASES: readonly StepPhase['phase'][] = [
  'blocked',
  'ready',
  'verifying',
  'failed',
  'uncertain',
];

type Held = HeldHost & { readonly step: Step };

/** Returns the hosts that stay out of service because they can't serve yet. */
export function heldHosts(run: Run): readonly Held[] {
  const { context, saved, lock, phases, at } = run;
  if (!context || lock.kind !== 'held' || !WAITING_PHASES.includes(phases[at]?.phase ?? 'waiting')) return [];
  const all = allSteps(run)
    .slice(at)
    .flatMap(
      (step) =>
        commandOf(step)
          ?.held?.({ ...context, saved })
          .map((host) => ({ ...host, step })) ?? [],
    );
  return all.filter(({ on }, index) => all.findIndex((other) => other.on === on) === index);
}

/** Sends these hosts their later step now. The current one then goes on where it was. */
export function bringForward(run: Run, held: readonly Held[], now: Millis): RunUpdate | null {
  const [[first], phase] = [held, run.phases[run.at]];
  return first && phase ? sendStep(run, first.step, held, now, { purpose: { kind: 'early', phase } }) : null;
}
