import { createSerialHandler } from '../../base/queue.ts';
import type { EffectOf, Run, RunEffect, RunEvent, RunLock } from '../../change/engine/run.ts';
import { allSteps, currentStep, type RunUpdate } from '../../change/engine/run-update.ts';
import { hasChangedNothing, needsNoResume } from '../../change/engine/stop-rules.ts';
import { transition } from '../../change/engine/transition.ts';
import { changeEnding } from '../../change/history/outcome.ts';
import { failedStepOf } from '../../change/tasks/current-turn.ts';
import { leavesTrafficAlone } from '../../change/turn/proof.ts';
import type { LockStep } from '../../lock/record.ts';
import type { LockReport } from '../../lock/report.ts';
import type { Progress } from '../../remote/command.ts';
import { createEmitter } from '../emitter.ts';
import { type ChangeLog, createChangeLog, type LogFile } from './change-log.ts';
import { type InspectorParts, startInspector } from './inspector.ts';
import type { ActiveChange, ChangeState } from './model.ts';
import type { HostAccess } from './send-commands.ts';
import { sendStepCommands } from './send-step.ts';
import { type AnnounceListener, createStepAnnouncer, type StepAnnouncer } from './step-announcer.ts';

// The engine of a change is a pure state machine: from its state, the `Run`, and an event it returns the next state and
// effects. This file performs those effects. A plan runs the same way, but only checks, and changes nothing.

/** The lock, shells and log that are needed to change hosts. */
type ChangingParts = HostAccess &
  AnnounceListener &
  LogFile & {
    /**
     * Updates the config, and returns what kept it from that. It runs before the lock is released, so that after a crash
     * the change can be resumed.
     */
    readonly onFinished: () => readonly string[];
  };

type EffectRunnerParts = InspectorParts & {
  readonly reason: string;
  /** Write access to the hosts. Null for a plan, which is a dry run. */
  readonly changing: ChangingParts | null;
  /** Called after the lock was released or kept. */
  readonly onEnded: () => void;
};

const toRunLock = ({ kind, why, result }: LockReport): RunLock => {
  if (kind === 'held') return { kind };
  if (kind === 'suspended') return { kind, why: why ?? '' };
  if (result?.kind === 'lost' && result.to !== null)
    return { kind: 'lost', why: `${result.to.who} has taken it` };
  return { kind: 'lost', why: 'it is gone from the peers' };
};

/** Returns which commands may have reached a host: that of `this` step, only `earlier` ones, or `nothing`. */
const sentSoFar = (run: Run, step: string): LockStep['sent'] => {
  if (run.sent.has(step)) return 'this';
  return hasChangedNothing(run) ? 'nothing' : 'earlier';
};

const releasesLock = (run: Run): boolean =>
  run.ended?.how === 'finished' || (run.ended?.how === 'paused' && needsNoResume(run));

/** Releases the lock of a run that has ended, or keeps it for whoever resumes. */
const leaveLock = async (
  run: Run,
  changing: ChangingParts | null,
  announcer: StepAnnouncer,
  log: ChangeLog,
): Promise<ChangeState['lockExit']> => {
  // Only a lock that stays on the peers needs the latest step.
  if (releasesLock(run) || run.ended?.how === 'lost-lock') announcer.cancel();
  else await announcer.flush();
  const result = await (releasesLock(run)
    ? changing?.lock.leave('release', changeEnding(run, log.entries()))
    : changing?.lock.leave('keep'));
  if (result?.kind !== 'released') return undefined;
  // It is no news that a host which was away has kept its record.
  return { leftOn: result.leftOn.filter((id) => !run.context?.unlocked?.has(id)) };
};

/**
 * Starts the effect runner of a change or plan. It turns the engine's effects into host readings, commands and log
 * entries, and feeds their results back as events.
 */
export const runEffects = ([firstRun, firstEffects]: RunUpdate, parts: EffectRunnerParts): ActiveChange => {
  const { clock, changing, reason } = parts;
  let run = firstRun;
  let published: ChangeState;
  let lockExit: ChangeState['lockExit'];
  let configAdvice: ChangeState['configAdvice'];
  /** Interrupts the command that was sent last. */
  let interruption = Promise.withResolvers<void>();
  const currentRun = () => run;
  const emitter = createEmitter();
  const ending = Promise.withResolvers<void>();
  const log = createChangeLog(changing, clock, currentRun);
  // The announcer writes the current step into the lock records on the peers, so that anybody can resume there.
  const announcer = createStepAnnouncer(changing, parts, () => ({ run, entries: log.entries() }));
  // The inspector polls and reads the hosts, and hands the results to the engine's checks.
  const inspector = startInspector(parts, currentRun, (context) => dispatch({ kind: 'context', context }));

  const publish = (): void => {
    published = {
      run,
      steps: allSteps(run),
      log: log.entries(),
      output: log.output(),
      reason,
      lockExit,
      configAdvice,
      now: clock.now(),
    };
    emitter.emit();
  };

  const send = async (effect: EffectOf<'run'>): Promise<void> => {
    const step = currentStep(run);
    const onProgress = (progress: Progress) =>
      dispatch({ kind: 'progress', attempt: effect.attempt, progress });
    interruption = Promise.withResolvers();
    const outcome = await sendStepCommands(effect, {
      access: changing,
      log,
      announcer,
      clock,
      onProgress,
      interruption: interruption.promise,
      onHostEnded: (host) => dispatch({ kind: 'host-ended', attempt: effect.attempt, host }),
    });
    if (step && !leavesTrafficAlone(step)) inspector.invalidateTraffic();
    dispatch(outcome);
    // The engine takes a step out of `run.sent` if the outcome proves that its command never ran. The lock records
    // still say that it may have, so correct them for whoever resumes.
    const { id } = step ?? { id: effect.step };
    const isIdle = run.ended === null && run.phases[run.at]?.phase !== 'running';
    if (isIdle && !run.sent.has(id)) announcer.announceLater(id, 'earlier');
  };

  const close = async (effect: EffectOf<'close'>): Promise<void> => {
    inspector.stop();
    if (effect.how === 'finished') configAdvice = changing?.onFinished();
    log.writeEffect(effect);
    if (changing && releasesLock(run)) lockExit = 'releasing';
    lockExit = await leaveLock(run, changing, announcer, log);
    unsubscribeFromLock?.();
    parts.onEnded();
    publish();
    ending.resolve();
  };

  const perform = (effect: RunEffect, isRetry = false): void => {
    switch (effect.kind) {
      case 'inspect':
        inspector.inspect(effect, isRetry);
        return;
      case 'evaluate':
        // The engine evaluates its step whenever it is told the cluster's state: now, or by a poll in `after` ms.
        if (effect.after === undefined) inspector.report();
        else inspector.pollAfter(effect.after);
        return;
      case 'record':
        // Unlike a `journal` entry, the current step also goes into the lock records on the peers.
        log.writeEffect(effect);
        announcer.announceLater(effect.step, sentSoFar(run, effect.step));
        return;
      case 'journal':
        log.writeEffect(effect);
        return;
      case 'said':
        log.writeEffect(effect);
        // What a person did by hand counts as a command.
        inspector.invalidateTraffic();
        void announcer.announce(effect.step, 'this');
        return;
      case 'run':
        void send(effect);
        return;
      case 'interrupt':
        interruption.resolve();
        return;
      case 'close':
        void close(effect);
    }
  };

  /** Passes an event to the engine, a pure state machine, and performs the effects that it asks for. */
  const dispatch = createSerialHandler((event: RunEvent) => {
    const [after, effects] = transition(run, event, clock.now());
    const isFailureNews = failedStepOf(after)?.id !== failedStepOf(run)?.id;
    run = after;
    for (const effect of effects) perform(effect, event.kind === 'retry');
    if (isFailureNews && run.ended === null) announcer.refresh();
  }, publish);

  const unsubscribeFromLock = changing?.lock.subscribe((report) => {
    if (run.ended === null) dispatch({ kind: 'lock', lock: toRunLock(report) });
  });

  for (const effect of firstEffects) perform(effect);
  publish();

  return { snapshot: () => published, subscribe: emitter.subscribe, send: dispatch, ended: ending.promise };
};
