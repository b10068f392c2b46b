import { createSerialHandler } from '../../base/queue.ts';
import { cleanLines } from '../../base/text/clean.ts';
import { errorMessage } from '../../base/text/formatting.ts';
import type { Clock, Millis } from '../../base/time.ts';
import type { CheckContext } from '../../change/checks/check.ts';
import { mergeOutcomes } from '../../change/engine/parallel-outcome.ts';
import type { EffectOf, RunEffect, RunEvent } from '../../change/engine/run.ts';
import { allSteps, hasChangedNothing, needsNoResume, type RunUpdate } from '../../change/engine/run-steps.ts';
import { transition } from '../../change/engine/transition.ts';
import {
  buildLogEntry,
  type LoggedEffect,
  loggedOutcome,
  redactedOutput,
} from '../../change/history/entries.ts';
import { changeEnding } from '../../change/history/outcome.ts';
import type { ReadPosition } from '../../change/procedure.ts';
import { allHosts, type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { isRefusedLogin } from '../../host/connection-problem.ts';
import type { HostReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import type { LockReport } from '../../lock/report.ts';
import type { ChangingShell, RemoteShell } from '../../ports.ts';
import { createEmitter } from '../emitter.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import type { Session } from '../model.ts';
import type { TrafficTester } from '../traffic/test-traffic.ts';
import { createHostReadings } from './host-readings.ts';
import type { ActiveChange, ChangeState } from './model.ts';
import { noneSent, sendCommands } from './send-commands.ts';
import { createStepAnnouncer } from './step-announcer.ts';
import { createStepTraffic } from './step-traffic.ts';

type EffectRunnerParts = {
  readonly session: Pick<Session, 'snapshot' | 'subscribe' | 'pollNow'>;
  readonly clock: Clock;
  readonly reason: string;
  /** Reads the facts of a host. It never rejects: a failure is a reading, too. */
  readonly readHost: (host: HostAddress, position: ReadPosition) => Promise<HostReading>;
  /** The lock, shells and log that are needed to change hosts. Null for a plan. */
  readonly changing: {
    readonly lock: HeldLock;
    readonly shellOf: (host: HostAddress) => ChangingShell;
    readonly read: (host: HostAddress) => RemoteShell;
    readonly testTraffic: TrafficTester;
    /** The entries that the log already has. */
    readonly entries: readonly JournalEntry[];
    /** The command that resumes the change. */
    readonly resume: string;
    /** Appends an entry to the log. It is on disk when this returns; throws if that fails. */
    readonly append: (entry: JournalEntry) => void;
    /** Called before the lock is released, so that a crash in between leaves a change that can be resumed. */
    readonly onFinished: () => void;
  } | null;
  /** Called after the lock was released or kept. */
  readonly onEnded: () => void;
};

/** The time between two checks of a changed view, unless a step's own poll is answered, and between two progress events. */
const viewInterval: Millis = 500;
/** Readings that arrive within this time are checked together. */
const groupTime: Millis = 20;
/** How often all peers are polled while readings are only renewed. */
const renewalInterval: Millis = 5_000;
const maxOutputLines = 200;

/** Says why the lock was lost. */
const describeLockLoss = ({ result }: LockReport): string =>
  result?.kind === 'lost' && result.to !== null
    ? `${result.to.who} has taken it`
    : 'it is gone from the peers';

/** Whether all peers, and the other hosts of the change, have answered a poll that began at `since` or later. */
const arePolledSince = ({ peers, outside, change }: ClusterView, since: Millis): boolean =>
  [
    ...peers.map(({ host }) => host),
    ...outside.filter(({ peer }) => changedHosts(change).includes(peer.address)),
  ].every(({ poll }) => poll?.kind === 'report' && poll.at - poll.took >= since);

/**
 * Starts the effect runner of a change or plan. It turns the engine's effects into host readings, commands and log
 * entries, and feeds their results back as events.
 */
export const runEffects = ([firstRun, firstEffects]: RunUpdate, parts: EffectRunnerParts): ActiveChange => {
  const { session, clock, changing } = parts;
  let run = firstRun;
  let output: readonly string[] = [];
  let entries = changing?.entries ?? [];
  let model: ChangeState;
  const emitter = createEmitter();
  const { promise: ended, resolve: finish } = Promise.withResolvers<void>();

  const stamp = () => ({ at: new Date(clock.wall()).toISOString(), run: run.id });
  const toLogEntry = (effect: LoggedEffect) =>
    buildLogEntry(effect, run, { log: entries, at: stamp().at, resume: changing?.resume ?? '' });

  const publish = () => {
    model = { run, steps: allSteps(run), log: entries, output, reason: parts.reason, now: clock.now() };
    emitter.emit();
  };

  const print = (lines: readonly string[]) => {
    output = [...output, ...lines].slice(-maxOutputLines);
  };

  /** Writes to the log. Returns why that failed, or null. */
  const log = (entry: JournalEntry): string | null => {
    if (changing === null) return null;
    entries = [...entries, entry];
    try {
      changing.append(entry);
      return null;
    } catch (error) {
      return `The log could not be written (${errorMessage(error)}).`;
    }
  };
  const logOrPrint = (entry: JournalEntry) => {
    const problem = log(entry);
    if (problem !== null) print([problem]);
  };

  let cancelView: (() => void) | null = null;
  let cancelReadings: (() => void) | null = null;

  const runChecksNow = () => {
    if (run.ended !== null) return;
    const context: CheckContext = {
      now: clock.now(),
      view: session.snapshot().view,
      readings: readings.latest(),
      traffic: stepTraffic.last(),
      saved: run.saved,
      unlocked: changing?.lock.report().unlocked,
    };
    dispatch({ kind: 'context', context });
  };

  const stepTraffic = createStepTraffic(changing?.testTraffic, session, clock, runChecksNow);

  const readings = createHostReadings(
    (host) => parts.readHost(host, { at: run.at, saved: run.saved, view: session.snapshot().view }),
    () => run.ended !== null,
    () => {
      cancelReadings ??= clock.after(groupTime, () => {
        cancelReadings = null;
        runChecksNow();
      });
    },
  );

  const announcer = createStepAnnouncer(changing?.lock, clock, () => ({ run, entries }));

  /** Sends a step's commands, once the step is announced. */
  const send = async (effect: EffectOf<'run'>) => {
    const { step, attempt, alongside = [], batch = [] } = effect;
    const others = [...alongside, ...batch].map((one) => ({ ...effect, ...one, confirmed: undefined }));
    const commands = [effect, ...others];
    const intents = commands.map(toLogEntry);
    if (changing === null) return noneSent(commands, 'this is only a plan.');
    let reportedAt = Number.NEGATIVE_INFINITY;
    return sendCommands(commands, {
      ...changing,
      isAnnounced: await announcer.announce(step, 'this'),
      logIntents: () => intents.reduce<string | null>((problem, one) => problem ?? log(one), null),
      onProgress: (progress) => {
        if ('sent' in progress && progress.sent !== progress.total && clock.now() - reportedAt < viewInterval)
          return;
        reportedAt = clock.now();
        dispatch({ kind: 'progress', attempt, progress });
      },
    });
  };

  let polledAt: Millis = Number.NEGATIVE_INFINITY;
  /** Whether a step still waits for the answers to the poll at `polledAt`. */
  let awaitsPoll = false;

  /** Polls the hosts now, except those that refused the login: polling logs in again, and only a person may retry so soon. */
  const pollUnlessRefused = (): void => {
    const hosts = allHosts(session.snapshot().view);
    const open = hosts.filter(({ poll }) => poll?.kind !== 'silent' || !isRefusedLogin(poll.why));
    session.pollNow(open.length === hosts.length ? undefined : open.map(({ peer }) => peer.address));
  };

  const perform = (effect: RunEffect, isRetry = false) => {
    switch (effect.kind) {
      case 'inspect':
        readings.read(effect.hosts, effect.renews);
        if (effect.testsFor) stepTraffic.test(effect.testsFor, effect.renews);
        if (effect.renews && clock.now() - polledAt < renewalInterval) return;
        polledAt = clock.now();
        awaitsPoll = true;
        if (isRetry) session.pollNow();
        else pollUnlessRefused();
        return;
      case 'evaluate':
        runChecksNow();
        return;
      case 'record': {
        const { step } = effect;
        logOrPrint(toLogEntry(effect));
        const before = hasChangedNothing(run) ? 'nothing' : 'earlier';
        announcer.announceLater(step, run.sent.has(step) ? 'this' : before);
        return;
      }
      case 'journal':
        logOrPrint(toLogEntry(effect));
        // What a person did by hand counts as a command.
        if (effect.entry.kind === 'said') void announcer.announce(effect.entry.step, 'this');
        return;
      case 'run':
        void send(effect).then((outcomes) => {
          const { step, attempt, alongside = [] } = effect;
          const ownCount = 1 + alongside.length;
          const outcome = mergeOutcomes(outcomes.slice(0, ownCount));
          const batch = (effect.batch ?? []).map((later) => ({
            step: later.step,
            outcome: mergeOutcomes(outcomes.slice(ownCount).filter(({ on }) => on === later.on)),
          }));
          for (const one of [{ step, outcome }, ...batch]) {
            print(redactedOutput(one.outcome));
            logOrPrint({
              kind: 'outcome',
              ...stamp(),
              step: one.step,
              attempt,
              ...loggedOutcome(one.outcome),
            });
          }
          dispatch({ kind: 'outcome', attempt, outcome, batch });
          // The command certainly did not run. The lock records say so, for whoever resumes.
          if (run.ended === null && !run.sent.has(step)) announcer.announceLater(step, 'earlier');
        });
        return;
      case 'close':
        void close(effect.how);
    }
  };

  const dispatch = createSerialHandler((event: RunEvent) => {
    const [after, effects] = transition(run, event, clock.now());
    run = after;
    for (const effect of effects) perform(effect, event.kind === 'retry');
  }, publish);

  const stopView = session.subscribe(() => {
    // Once all have answered, waiting longer would bring no newer report.
    const isAnswered = awaitsPoll && arePolledSince(session.snapshot().view, polledAt);
    if (isAnswered) {
      awaitsPoll = false;
      cancelView?.();
      cancelView = null;
    }
    cancelView ??= clock.after(isAnswered ? groupTime : viewInterval, () => {
      cancelView = null;
      runChecksNow();
    });
  });

  const stopLock = changing?.lock.subscribe((report) => {
    if (report.kind === 'held') dispatch({ kind: 'lock', lock: { kind: 'held' } });
    else if (report.kind === 'suspended')
      dispatch({ kind: 'lock', lock: { kind: 'suspended', why: report.why ?? '' } });
    else if (run.ended === null)
      dispatch({ kind: 'lock', lock: { kind: 'lost', why: describeLockLoss(report) } });
  });

  /** Ends the change: logs its end, then releases the lock or keeps it for whoever resumes. */
  const close = async (how: 'finished' | 'paused' | 'lost-lock') => {
    stopView();
    cancelView?.();
    cancelReadings?.();
    if (how === 'finished') {
      try {
        changing?.onFinished();
      } catch (error) {
        print(
          cleanLines(`The change is done, but the config was not updated: ${errorMessage(error)}`, 10, 400),
        );
      }
    }
    logOrPrint(toLogEntry({ kind: 'close', how }));
    const isDone = how === 'finished' || (how === 'paused' && needsNoResume(run));
    if (isDone || how === 'lost-lock') announcer.cancel();
    else await announcer.flush();
    await changing?.lock.leave(isDone ? 'release' : 'keep', isDone ? changeEnding(run, entries) : undefined);
    stopLock?.();
    parts.onEnded();
    publish();
    finish();
  };

  for (const effect of firstEffects) perform(effect);
  publish();

  return { snapshot: () => model, subscribe: emitter.subscribe, send: dispatch, ended };
};
