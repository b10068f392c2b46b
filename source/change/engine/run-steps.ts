import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext, CheckRecord } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { hostsToRead } from '../steps/reads.ts';
import { type Step, whyOptional } from '../steps/step.ts';
import type { Run, RunEffect, RunNote, StepPhase } from './run.ts';

/** The next state of a run, and what has to be done. */
export type Next = readonly [Run, readonly RunEffect[]];

/** A step can't start if the context is older, in ms. */
export const freshness: Millis = 10_000;

/** The same for the readings of its hosts. They are renewed well before that. */
export const readingFreshness: Millis = 60_000;

/** How old readings get before they are renewed, in ms. */
export const readEvery = {
  verifying: 5_000,
  uncertain: 5_000,
  checking: 10_000,
  blocked: 10_000,
  ready: 30_000,
};

export const next = (run: Run, ...effects: readonly RunEffect[]): Next => [run, effects];
export const readHosts = (step: Step): RunEffect => ({ kind: 'inspect', hosts: hostsToRead(step) });
export const log = (entry: RunNote): RunEffect => ({ kind: 'journal', entry });

export const withPhase = (run: Run, phase: StepPhase): Run => ({
  ...run,
  phases: run.phases.map((before, index) => (index === run.at ? phase : before)),
});

export const stepsOf = ({ procedure, notes }: Run): readonly Step[] => procedure.steps(notes);

export const stepAt = (run: Run): Step | undefined => stepsOf(run)[run.at];

/** Whether all hosts of this step were read since then. A failed reading counts. */
export const areRead = (step: Step, { readings }: CheckContext, since: Millis): boolean =>
  hostsToRead(step).every((host) => (readings.get(host)?.at ?? Number.NEGATIVE_INFINITY) >= since);

/** The steps that can be confirmed together with this one: the rest of its group whose command was never sent. */
export const restOfGroup = (run: Run, step: Step): readonly Step[] =>
  stepsOf(run)
    .slice(run.at + 1)
    .filter((one) => one.group !== undefined && one.group.id === step.group?.id && !run.sent.has(one.id));

/** What a skip leaves out: all hosts of the question, if each of them may be skipped; otherwise this step. */
export const skippedTogether = (run: Run, step: Step): readonly Step[] => {
  const phase = run.phases[run.at];
  const asked = stepsOf(run).filter(({ id }) => phase?.phase === 'ready' && phase.shown.has(id));
  return asked.length > 0 && asked.every((one) => whyOptional(one, run.context) !== null) ? asked : [step];
};

/** After a resume the hosts of the group are unread, and one question needs them all. */
export const unreadOfGroup = (run: Run, step: Step): readonly HostAddress[] => [
  ...new Set(
    restOfGroup(run, step)
      .flatMap((one) => hostsToRead(one))
      .filter((host) => !run.context?.readings.has(host) && !hostsToRead(step).includes(host)),
  ),
];

/** Asks for new readings of the hosts whose reading is older than `every`, counted from `since` at the earliest. */
export const renewReadings = (
  step: Step,
  { readings, now }: CheckContext,
  since: Millis,
  every: Millis,
): readonly RunEffect[] => {
  const hosts = hostsToRead(step).filter(
    (host) => now - Math.max(readings.get(host)?.at ?? since, since) >= every,
  );
  return hosts.length > 0 ? [{ kind: 'inspect', hosts, renews: true }] : [];
};

export const end = (run: Run, now: Millis, how: NonNullable<Run['ended']>['how']): Next =>
  next({ ...run, ended: { at: now, how } }, { kind: 'close', how });

/**
 * The notes for the journal and the lock record. With the steps that had nothing to do or were skipped, so that whoever resumes
 * sees the same steps.
 */
export const notesToRecord = ({ procedure, phases, notes }: Run): SavedState => {
  const before = changeState.read(notes);
  const idsWhere = (is: (phase: StepPhase | undefined) => boolean, old: readonly string[] | undefined) => {
    const ids = procedure.steps(notes).flatMap(({ id }, index) => (is(phases[index]) ? [id] : []));
    // A change that started again may have saved old ids, which must be replaced.
    return ids.length === 0 && old === undefined ? undefined : ids;
  };
  return {
    ...notes,
    ...changeState.write({
      unchangedSteps: idsWhere((phase) => phase?.phase === 'done' && phase.already, before.unchangedSteps),
      skippedSteps: idsWhere((phase) => phase?.phase === 'skipped', before.skippedSteps),
    }),
  };
};

/** Starts the step at `run.at`, or ends the run after the last one. */
export const arrive = (run: Run, now: Millis): Next => {
  const step = stepAt(run);
  if (step === undefined) return end(run, now, 'finished');
  const confirmedGroup = run.confirmedGroup?.has(step.id) ? run.confirmedGroup : null;
  return next(
    { ...withPhase(run, { phase: 'checking', since: now }), confirmedGroup },
    { kind: 'record', step: step.id, notes: notesToRecord(run) },
    { kind: 'inspect', hosts: [...hostsToRead(step), ...unreadOfGroup(run, step)] },
  );
};

/** Ends the current step with this phase and takes its notes. Then goes on, or pauses if a person asked for that. */
export const complete = (
  run: Run,
  step: Step,
  context: CheckContext,
  phase: StepPhase,
  entry: RunNote,
): Next => {
  const notes = step.saveState === undefined ? run.notes : { ...run.notes, ...step.saveState(context) };
  const [later, effects] = arrive({ ...withPhase(run, phase), notes, at: run.at + 1 }, context.now);
  if (!run.pausing || later.ended !== null) return next(later, log(entry), ...effects);
  const [paused, last] = end(later, context.now, 'paused');
  return next(paused, log(entry), ...effects.filter(({ kind }) => kind !== 'inspect'), ...last);
};

export const verified = (
  run: Run,
  step: Step,
  context: CheckContext,
  already: boolean,
  checks: readonly CheckRecord[],
): Next => {
  const phase = run.phases[run.at];
  const took =
    phase?.phase === 'verifying' && phase.began !== undefined ? context.now - phase.began : undefined;
  const entry: RunNote = {
    kind: 'verified',
    step: step.id,
    already,
    because: checks.map((one) => one.because),
  };
  return complete(run, step, context, { phase: 'done', already, took }, entry);
};

type Trouble = { readonly why: string; readonly checks?: readonly CheckRecord[] };

/** Also cancels the confirmation of the rest of its group. */
const withTrouble = (run: Run, phase: StepPhase): Run =>
  withPhase({ ...run, confirmedGroup: null, pausing: false }, phase);

export const failed = (
  run: Run,
  step: Step,
  now: Millis,
  { why, checks = [], changed }: Trouble & { readonly changed: 'no' | 'maybe' },
): Next => {
  const because = checks.filter(({ level }) => level !== 'pass').map((one) => one.because);
  return next(
    withTrouble(run, { phase: 'failed', since: now, why, checks, changed }),
    log({ kind: 'not-verified', step: step.id, why, because }),
  );
};

/** Its hosts are read until somebody sees the result. */
export const becomeUncertain = (run: Run, step: Step, now: Millis, { why, checks = [] }: Trouble): Next =>
  next(
    withTrouble(run, { phase: 'uncertain', since: now, why, checks }),
    log({ kind: 'uncertain', step: step.id, why }),
    readHosts(step),
  );

const notStarted: readonly StepPhase['phase'][] = ['waiting', 'checking', 'blocked', 'ready', 'skipped'];

/** Whether no command was sent, and no manual step done, in this session or before. */
export const changedNothing = (run: Run): boolean =>
  run.sent.size === 0 &&
  stepsOf(run).every(({ action }, index) => {
    const phase = run.phases[index] ?? { phase: 'waiting' };
    return (
      action.kind === 'check-only' ||
      notStarted.includes(phase.phase) ||
      (phase.phase === 'done' && phase.already)
    );
  });

export const isAtRest = (run: Run): boolean => {
  const step = stepAt(run);
  return (
    step?.safeToAbandon === 'always' ||
    (step?.safeToAbandon === 'before' && !run.sent.has(step.id) && run.phases[run.at]?.phase !== 'running')
  );
};

/** Once its host has been touched, and while no command is on its way. */
export const canRollBack = (run: Run): boolean => {
  const step = stepAt(run);
  if (!step?.rollsBack || run.lock.kind !== 'held' || run.phases[run.at]?.phase === 'running') return false;
  return step.safeToAbandon !== 'before' || run.sent.has(step.id);
};

/** Whether a pause leaves nothing half done. Then the lock is released, and there is nothing to resume. */
export const needsNoResume = (run: Run): boolean =>
  run.procedure.needsNoResume === true || run.isGivenUp === true || isAtRest(run) || changedNothing(run);

/** Whether it only watches what goes on by itself. Another change may take its place. */
export const isOnlyWatching = (run: Run): boolean =>
  run.ended === null && run.procedure.needsNoResume === true && run.phases[run.at]?.phase === 'verifying';
