import { endSentence } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { lastErrorLine } from '../../host/reasons.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { succeeded } from '../../remote/command.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { DrainCommand, HookFailure, HostCommand, HostOutcome } from '../steps/action.ts';
import { commandOf, type Step } from '../steps/step.ts';
import { didNotRun, mergeOutcomes } from './parallel-outcome.ts';
import type { EffectOf, EventOf, Leaving, PhaseOf, Run, RunEvent, StepPhase } from './run.ts';
import { currentStep, endAfter, type RunUpdate, withEffects, withPhase } from './run-update.ts';
import { markStepFailed } from './step-problems.ts';
import { readHostsEffect } from './step-readings.ts';
import { onOutcome } from './verify.ts';

// A confirmed step with a drain sends that first. It then goes back to `checking`, and its own command follows only if
// new readings leave its question as it was, and the drain is fresh. Whoever decides against the stop meanwhile puts the hosts back. If the
// console can't, a watchdog on each host does.

/** A second guard that takes longer counts as a wait, in ms. */
const USUAL_GUARD: Millis = 30_000;

/** How often one confirmation lets a drain run again. A drain may itself cause the wait that follows it. */
const MAX_RENEWALS = 2;

/** Returns the hosts that this session has drained, and that show it. */
export function drainedHosts(run: Run): readonly HostAddress[] {
  const { context, drained } = run;
  const drain = commandOf(currentStep(run))?.drain;
  return drained.flatMap(({ on }) => (context && drain?.holds(context, on) ? on : []));
}

function pendingDrains(run: Run, step: Step): readonly DrainCommand[] {
  const done = drainedHosts(run).filter((id) => !run.drained.some(({ on, isStale }) => on === id && isStale));
  const all = run.context && commandOf(step)?.drain?.commands(run.context);
  return (all ?? []).filter(({ on }) => !done.includes(on));
}

/** Whether a drain needs a new confirmation: its host was put back behind this session's back, or it has run too often. */
export function hasDrainLapsed(run: Run, step: Step): boolean {
  const holding = drainedHosts(run);
  return pendingDrains(run, step).some((pending) =>
    run.drained.some(
      ({ on, renewals }) => on === pending.on && (!holding.includes(on) || renewals >= MAX_RENEWALS),
    ),
  );
}

/** Marks the drains as stale once their step waits or asks, since a load balancer may forget them meanwhile. */
export function withStaleDrains(run: Run, now: Millis): Run {
  const phase = run.phases[run.at];
  if (run.drained.every(({ isStale }) => isStale) || !phase || !('since' in phase)) return run;
  if (phase.phase === 'running' || phase.phase === 'verifying') return run;
  // Hosts that are always slow to read would be so again.
  const isSlow = now - phase.since > USUAL_GUARD && run.drained.every(({ renewals }) => renewals === 0);
  if (phase.phase === 'checking' && !isSlow) return run;
  return { ...run, drained: run.drained.map((one) => ({ ...one, isStale: true })) };
}

const putBackCommands = (drains: readonly DrainCommand[]): readonly HostCommand[] =>
  drains.map(({ on, putBack }) => ({ on, command: putBack }));

export function sendHook(
  run: Run,
  step: Step,
  now: Millis,
  commands: readonly HostCommand[],
  {
    leaving,
    returnTo,
    ...effect
  }: Required<Pick<EffectOf<'run'>, 'hook'>> & {
    readonly confirmed?: Confirmation;
    readonly leaving?: Leaving;
    readonly returnTo?: StepPhase;
  },
): RunUpdate | null {
  const [first, ...alongside] = commands.map(({ on, command }) => ({ on, command }));
  if (first === undefined) return null;
  const attempt = run.lastNumber + 1;
  const hook = { name: effect.hook.name, hosts: commands.map(({ on }) => on) };
  return withEffects(
    withPhase(
      { ...run, lastNumber: attempt },
      { phase: 'running', since: now, attempt, hook, leaving, returnTo },
    ),
    { kind: 'run', step: step.id, attempt, ...first, alongside, ...effect },
  );
}

/** Sends the drain of a confirmed step; null if none of its hosts needs one. `shown` is what was confirmed. */
export function startDrain(
  run: Run,
  step: Step,
  now: Millis,
  shown: PhaseOf<'ready'>['shown'],
  confirmed: Confirmation | undefined,
): RunUpdate | null {
  const pending = pendingDrains(run, step);
  if (pending.length === 0 || run.context === null) return null;
  const { context } = run;
  const drained = [
    ...run.drained.filter(({ on }) => !pending.some((again) => again.on === on)),
    ...pending.map((one) => {
      const last = run.drained.find(({ on }) => on === one.on);
      const renewals = last && !confirmed ? last.renewals + 1 : 0;
      const bootId = knownValue(lookUpHost(context, one.on).facts?.bootId);
      return { ...one, step: step.id, isRepeated: last !== undefined, renewals, bootId };
    }),
  ];
  const saved = { ...run.saved, ...commandOf(step)?.drain?.saveBefore?.(context) };
  const confirmedGroup = run.confirmedGroup ?? new Map([...shown].filter(([id]) => id === step.id));
  const hook = { name: 'before-stop', putBack: putBackCommands(drained) } as const;
  return sendHook({ ...run, drained, saved, confirmedGroup }, step, now, pending, { hook, confirmed });
}

function startPutBack(run: Run, event: Leaving['event'], now: Millis): RunUpdate | null {
  const step = currentStep(run);
  if (step === undefined || run.lock.kind !== 'held') return null;
  const leaving = { hosts: run.drained.map(({ on }) => on), event };
  const hook = { name: 'after-start', putBack: [] } as const;
  const asking = { ...run, confirmedGroup: null, pausing: false };
  return sendHook(asking, step, now, putBackCommands(run.drained), { hook, leaving });
}

/** Holds back an `update` that would leave hosts drained for no stop, and puts these back first. */
export function withPutBackFirst(before: Run, event: RunEvent, update: RunUpdate, now: Millis): RunUpdate {
  const [after, effects] = update;
  if (before.drained.length === 0 || after === before) return update;
  if (event.kind === 'skip' || event.kind === 'roll-back') return startPutBack(before, event, now) ?? update;
  if (after.ended?.how !== 'paused') return update;
  const kind = after.isGivenUp ? 'give-up' : 'pause';
  const started = startPutBack({ ...after, ended: null, isGivenUp: undefined }, { kind }, now);
  if (started === null) return update;
  return withEffects(started[0], ...effects.filter((effect) => effect.kind !== 'close'), ...started[1]);
}

/** Describes a drain that has ended without a result of its hook. */
function describeUndrained({ on, outcome }: HostOutcome): HookFailure {
  const cause = 'why' in outcome ? outcome.why.text : lastErrorLine(`${outcome.stdout}\n${outcome.stderr}`);
  return {
    why: msg`The hook before-stop was not seen to pass on ${hostRef(on)}: ${endSentence(cause)} Weave was not stopped.`,
    leavesDebt: outcome.kind === 'lost' || outcome.kind === 'killed',
    waivable: [],
  };
}

function failByHook(
  run: Run,
  step: Step,
  { why, waivable, leavesDebt }: HookFailure,
  now: Millis,
): RunUpdate {
  const [failed, effects] = markStepFailed(run, step, now, {
    why,
    waivable,
    changed: leavesDebt ? 'maybe' : 'no',
  });
  return withEffects(failed, ...effects, readHostsEffect(step));
}

function applyHookOutcome(
  before: Run,
  step: Step,
  { leaving }: PhaseOf<'running'>,
  { attempt, outcomes, putBack }: EventOf<'hook-outcome'>,
  now: Millis,
): RunUpdate {
  const without = (ended: readonly HostOutcome[]): Run => ({
    ...before,
    drained: before.drained.filter(({ on }) => !ended.some((one) => one.on === on)),
  });
  const checkAgain = (run: Run) =>
    withEffects(withPhase(run, { phase: 'checking', since: now, leaving }), readHostsEffect(step));
  const failure = commandOf(step)?.drain?.failure([...outcomes, ...putBack]);
  // Where the result of after-start is not known, the watchdog takes over, and the host's file keeps the debt.
  if (leaving)
    return failure ? failByHook(without(outcomes), step, failure, now) : checkAgain(without(outcomes));

  const failed = outcomes.find(({ outcome }) => !succeeded(outcome));
  if (failed === undefined)
    return (before.pausing && startPutBack(before, { kind: 'pause' }, now)) || checkAgain(before);
  // A host refuses a second drain while the first, whose result was lost, still runs.
  const mayStillDrain = (one: HostOutcome) =>
    one.outcome.kind === 'lost' ||
    (didNotRun(one) && before.drained.some(({ on, isRepeated }) => on === one.on && isRepeated));
  const run = without([
    ...outcomes.filter((one) => !mayStillDrain(one) && !succeeded(one.outcome)),
    ...putBack.filter((one) => one.outcome.kind === 'exited' && !didNotRun(one)),
  ]);
  if (!failure && outcomes.every(didNotRun))
    return onOutcome(run, step, { kind: 'outcome', attempt, outcome: mergeOutcomes(outcomes) }, now);
  return failByHook(run, step, failure ?? describeUndrained(failed), now);
}

/** Handles the end of a drain, or of the hook that takes it back. Outcomes of other attempts are ignored. */
export function onHookOutcome(run: Run, step: Step, event: EventOf<'hook-outcome'>, now: Millis): RunUpdate {
  const phase = run.phases[run.at];
  if (phase?.phase !== 'running' || phase.attempt !== event.attempt) return withEffects(run);
  const update = applyHookOutcome(run, step, phase, event, now);
  const [{ lock, ended }] = update;
  return lock.kind === 'lost' && ended === null ? endAfter(update, now, 'lost-lock') : update;
}
