import { createSerialHandler } from '../../base/queue.ts';
import { cleanLines } from '../../base/text/clean.ts';
import { errorMessage } from '../../base/text/formatting.ts';
import type { Clock, Millis } from '../../base/time.ts';
import type { CheckContext } from '../../change/checks/check.ts';
import type { RunEffect, RunEvent } from '../../change/engine/run.ts';
import {
  allSteps,
  hasChangedNothing,
  needsNoResume,
  type RunUpdate,
  stateToRecord,
} from '../../change/engine/run-steps.ts';
import { buildStages, stagePosition } from '../../change/engine/stages.ts';
import { transition } from '../../change/engine/transition.ts';
import { buildLogEntry, loggedOutcome, redactedOutput } from '../../change/history/entries.ts';
import { buildHandover } from '../../change/history/handover.ts';
import { changeEnding } from '../../change/history/outcome.ts';
import type { ReadPosition } from '../../change/procedure.ts';
import { allHosts, type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { isRefusedLogin } from '../../host/connection-problem.ts';
import type { HostReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { boundedNotes, type LockStep } from '../../lock/record.ts';
import type { LockReport } from '../../lock/report.ts';
import type { ChangingShell, RemoteShell } from '../../ports.ts';
import type { Outcome } from '../../remote/command.ts';
import { createEmitter } from '../emitter.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import type { Session } from '../model.ts';
import type { TrafficTester } from '../traffic/test-traffic.ts';
import type { ActiveChange, ChangeState } from './model.ts';
import { sendCommands, unsent } from './send-commands.ts';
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
/** How long writing a new step to the lock records is put off. Most steps send a command sooner, which writes it anyway. */
const announceDelay: Millis = 1_000;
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
  const toLogEntry = (effect: Exclude<RunEffect, { kind: 'inspect' }>) =>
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

  const readings = new Map<HostAddress, HostReading>();
  /** The hosts that are being read, and whether to read them once more afterwards. */
  const reading = new Map<HostAddress, { again: boolean }>();
  let cancelView: (() => void) | null = null;
  let cancelReadings: (() => void) | null = null;

  const runChecksNow = () => {
    if (run.ended !== null) return;
    const context: CheckContext = {
      now: clock.now(),
      view: session.snapshot().view,
      readings: new Map(readings),
      traffic: stepTraffic.last(),
      saved: run.saved,
      unlocked: changing?.lock.report().unlocked,
    };
    dispatch({ kind: 'context', context });
  };

  const stepTraffic = createStepTraffic(changing?.testTraffic, session, clock, runChecksNow);

  /** Reads hosts, then runs the checks. `renews`: the readings are merely aging, so one that is under way is enough. */
  const readHosts = (hosts: readonly HostAddress[], renews = false) => {
    for (const host of hosts) {
      const current = reading.get(host);
      if (current !== undefined) {
        current.again ||= !renews;
        continue;
      }
      const own = { again: false };
      reading.set(host, own);
      void parts
        .readHost(host, { at: run.at, saved: run.saved, view: session.snapshot().view })
        .then((result) => {
          reading.delete(host);
          readings.set(host, result);
          if (run.ended !== null) return;
          if (own.again) readHosts([host]);
          cancelReadings ??= clock.after(groupTime, () => {
            cancelReadings = null;
            runChecksNow();
          });
        });
    }
  };

  let cancelDelayed: (() => void) | null = null;
  let announceAgain: (() => Promise<boolean>) | null = null;

  /** Writes the current step to the lock records. `sent`: whether its command may have been sent. */
  const announce = async (step: string, sent: LockStep['sent']): Promise<boolean> => {
    cancelDelayed?.();
    cancelDelayed = null;
    announceAgain = () => announce(step, sent);
    if (changing === null) return false;
    return changing.lock.announce({
      index: run.at + 1,
      of: run.phases.length,
      place: stagePosition(buildStages(run), run.at),
      id: step,
      sent,
      notes: boundedNotes(stateToRecord(run)),
      handover: buildHandover(run, entries),
    });
  };

  /** Announces a step after `announceDelay`, unless another announcement comes first. The first step doesn't wait. */
  const announceLater = (step: string, sent: LockStep['sent']) => {
    cancelDelayed?.();
    announceAgain = () => announce(step, sent);
    cancelDelayed = clock.after(run.at === 0 ? 0 : announceDelay, () => void announce(step, sent));
  };

  /** Sends a step's commands, once the step is announced. */
  const send = async (effect: Extract<RunEffect, { kind: 'run' }>): Promise<Outcome> => {
    const { step, on, command, attempt, alongside = [] } = effect;
    const intents = [effect, ...alongside.map((one) => ({ ...effect, ...one, confirmed: undefined }))].map(
      toLogEntry,
    );
    if (changing === null) return unsent('this is only a plan.');
    let reportedAt = Number.NEGATIVE_INFINITY;
    return sendCommands([{ on, command }, ...alongside], {
      ...changing,
      isAnnounced: await announce(step, 'this'),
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
        readHosts(effect.hosts, effect.renews);
        if (effect.testsFor) stepTraffic.test(effect.testsFor, effect.renews);
        if (effect.renews && clock.now() - polledAt < renewalInterval) return;
        polledAt = clock.now();
        awaitsPoll = true;
        if (isRetry) session.pollNow();
        else pollUnlessRefused();
        return;
      case 'record': {
        const { step } = effect;
        logOrPrint(toLogEntry(effect));
        const before = hasChangedNothing(run) ? 'nothing' : 'earlier';
        announceLater(step, run.sent.has(step) ? 'this' : before);
        return;
      }
      case 'journal':
        logOrPrint(toLogEntry(effect));
        // What a person did by hand counts as a command.
        if (effect.entry.kind === 'said') void announce(effect.entry.step, 'this');
        return;
      case 'run':
        void send(effect).then((outcome) => {
          const { step, attempt } = effect;
          print(redactedOutput(outcome));
          logOrPrint({ kind: 'outcome', ...stamp(), step, attempt, ...loggedOutcome(outcome) });
          dispatch({ kind: 'outcome', attempt, outcome });
          // The command certainly did not run. The lock records say so, for whoever resumes.
          if (run.ended === null && !run.sent.has(step)) announceLater(step, 'earlier');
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
    if (isDone || how === 'lost-lock') cancelDelayed?.();
    // Whoever resumes reads the hand-over as it is now.
    else if (cancelDelayed !== null || run.lock.kind === 'held') await announceAgain?.();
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
