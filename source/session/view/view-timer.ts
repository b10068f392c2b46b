import type { Clock, Millis } from '../../base/time.ts';
import type { HostEvent, HostState } from '../../host/host-state.ts';
import { differsOnlyInUsage } from '../../weave/report-summary.ts';
import type { Model } from '../model.ts';
import type { HostStates } from './host-states.ts';

// Each host sends two kinds of answers: a poll brings weave's report, and a reading brings the host's own facts, such
// as its files. The view of the cluster is rebuilt from them on every tick, and sooner if an answer may have news.

/** How often a view is built in any case, since some rules depend on how long something lasts. */
const tick: Millis = 1000;
/** The time within which answers are collected into one new view. */
const groupTime: Millis = 50;
/** How long a rebuild is put off after a host's first answer, to leave the processor to the other SSH logins. */
const loginPause: Millis = 150;
/** The pause before the next view, as a multiple of the time that the last one took. Keys are handled in between. */
const restFactor = 3;
/** A reading counts as on schedule if more than this share of the interval has passed since the previous one. */
const onScheduleShare = 0.8;

type Answer = Exclude<HostEvent, { kind: 'polling' }>;

type ViewTimerParts = {
  readonly clock: Clock;
  readonly hosts: HostStates;
  /** The time between two scheduled readings of a host. */
  readonly readInterval: Millis;
  readonly idleInterval?: Millis;
  readonly model: () => Model;
  /** Whether the first polls are still under way. */
  readonly isOpening: () => boolean;
  readonly rebuild: () => void;
};

/**
 * Whether an answer can wait for the next tick. A poll can if its report changed at most in the usage of addresses.
 * A reading can if it came on schedule, not early, and succeeded or failed just as the previous one did.
 */
const isRoutine = ({ poll, reading }: HostState, answer: Answer, readInterval: Millis): boolean => {
  if (poll?.kind !== 'report') return false;
  if (answer.kind === 'polled')
    return answer.result.kind === 'report' && differsOnlyInUsage(answer.result.report, poll.report);
  if (!reading || reading.kind !== answer.reading.kind) return false;
  const sincePreviousReading = answer.reading.at - reading.at;
  return sincePreviousReading > readInterval * onScheduleShare;
};

/** Decides when a session builds its next view, which is costly in a large cluster. */
export const startViewTimer = (parts: ViewTimerParts) => {
  const { clock, hosts, readInterval, idleInterval = tick, model, isOpening, rebuild } = parts;
  let cancelRebuild: (() => void) | null = null;
  let noRebuildBefore: Millis = 0;
  let answersRequestedAt = Number.NEGATIVE_INFINITY;

  const rebuildNow = (): void => {
    cancelRebuild?.();
    cancelRebuild = null;
    const started = clock.now();
    rebuild();
    const ended = clock.now();
    noRebuildBefore = ended + Math.min(restFactor * (ended - started), tick);
  };

  const rebuildIn = (delay: Millis): void => {
    cancelRebuild?.();
    cancelRebuild = clock.after(Math.max(delay, noRebuildBefore - clock.now()), rebuildNow);
  };

  const rebuildSoon = (): void => {
    if (cancelRebuild === null) rebuildIn(groupTime);
  };

  const onTick = (): void => {
    if (cancelRebuild === null || isOpening()) rebuildNow();
    cancelTick = clock.after(isOpening() ? tick : idleInterval, onTick);
  };
  let cancelTick = clock.after(tick, onTick);

  /** Whether even routine answers must be shown before the next tick. */
  const isAnyoneWaiting = (): boolean => {
    const { inventory, view } = model();
    // `status --watch --json` prints a line for each polling interval, also one that doesn't end on a tick.
    const pollsBetweenTicks = inventory.interval % tick !== 0;
    if (pollsBetweenTicks) return true;
    return view.change !== null || clock.now() - answersRequestedAt < tick;
  };

  return {
    rebuildNow,
    rebuildSoon,
    /** Notes that somebody has asked for the next answers, so that even routine ones are shown at once. */
    expectAnswers: (): void => {
      answersRequestedAt = clock.now();
    },
    /** Schedules the view that shows an answer. `before` is the state of its host without it. */
    onAnswer: (before: HostState, answer: Answer): void => {
      if (!isAnyoneWaiting() && isRoutine(before, answer, readInterval)) return;
      const isLastOfRound = answer.kind === 'polled' && !hosts.isAnyBeingPolled();
      const isLogin = answer.kind === 'polled' && isOpening() && before.poll === null;
      if (isLastOfRound && isOpening()) noRebuildBefore = 0;
      // The header's verdict and a plan wait for the first reading of every host.
      const isLastToBeRead =
        answer.kind === 'read' && !before.reading && hosts.all().every(({ reading }) => reading);
      if (isLastOfRound || isLastToBeRead) rebuildIn(0);
      else if (isLogin) rebuildIn(loginPause);
      else rebuildSoon();
    },
    stop: (): void => {
      cancelTick();
      cancelRebuild?.();
    },
  };
};
