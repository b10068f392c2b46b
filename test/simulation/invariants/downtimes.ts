import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { LoggedDowntime } from '../../../source/journal/outage.ts';
import type { Log } from '../log.ts';
import type { Replica } from '../services/replica.ts';
import type { Workloads } from '../services/workloads.ts';
import { hookState } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';

/** The record's times are from just before a command is sent, rounded up, and containers change once a second. */
const TOLERANCE = 5_000;

type Span = { readonly from: number; until: number };

const lengthOf = ({ from, until }: Span): number => until - from;

/** Collects the times in which a condition holds. A break shorter than `gap` doesn't end one. */
function createSpans(gap = 0) {
  const spans: Span[] = [];
  let isOpen = false;
  const note = (isSo: boolean, now: number): void => {
    const last = spans.at(-1);
    if (last && (isOpen || (isSo && now - last.until <= gap))) last.until = now;
    else if (isSo) spans.push({ from: now, until: now });
    isOpen = isSo;
  };
  return { spans, note, isOpen: () => isOpen };
}

/** Whether a drain has begun, and neither has it failed nor has after-start passed since. */
function isWithdrawn({ machine }: Host): boolean {
  const { calls } = hookState(machine);
  const drain = calls.findLastIndex(({ name }) => name === 'before-stop');
  const isPutBack = calls.slice(drain).some(({ name, code }) => name === 'after-start' && code === 0);
  return drain >= 0 && !calls[drain]?.code && !isPutBack;
}

/** An application that fails again so soon has not been back. The record knows each end of that time only to a second. */
const RELAPSE = 10_000 + 2_000;

/**
 * Demands that each downtime in the record of a finished change is one that its replica has had, and that the record doesn't
 * shorten the time for which a stop of weave has had its container down or cut off.
 */
export function watchDowntimes({ replicas }: Workloads, log: Log) {
  const newHistory = () => ({
    away: createSpans(RELAPSE),
    downByStop: createSpans(),
    wasDown: false,
    lastStart: null as { readonly name: string; readonly at: number } | null,
    /** A new version is also away until it takes over, though the old one serves. */
    versions: new Map<string, ReturnType<typeof createSpans>>(),
  });
  const histories = new Map<Replica, ReturnType<typeof newHistory>>();

  function judgeReplica(
    replica: Replica,
    { away, downByStop, versions }: ReturnType<typeof newHistory>,
    recorded: readonly LoggedDowntime[],
  ) {
    const where = `${replica.spec.name} on ${replica.host.id}`;
    const seconds = (time: number) => `${Math.round(time / 1000)} s`;
    for (const { name, seconds: length, isUpperBound } of recorded) {
      if (length === null) continue;
      const longest = Math.max(0, ...(versions.get(name) ?? away).spans.map(lengthOf));
      log.say(
        `the record has ${isUpperBound ? 'at most ' : ''}${length} s for ${name} on ${replica.host.id}`,
      );
      log.count('downtimes', isUpperBound ? 'upper bounds' : 'compared');
      if (!isUpperBound && length * 1000 > longest + TOLERANCE)
        log.violate(
          'true-downtime',
          `The record has ${length} s for ${name}, but ${where} was never away for more than ${seconds(longest)}.`,
        );
    }
    const least = Math.max(0, ...downByStop.spans.map(lengthOf));
    const most = Math.max(
      ...recorded.map(({ seconds: length }) => (length ?? Number.POSITIVE_INFINITY) * 1000),
    );
    if (recorded.length > 0 && most < least - TOLERANCE)
      log.violate(
        'true-downtime',
        `The record has ${seconds(most)} for ${where}, which was down or cut off for ${seconds(least)}.`,
      );
  }

  /** When a stop began on each host whose weave has not been back since. */
  const stops = new Map<Host, number>();
  return {
    /** Is told when a console's stop of weave begins. */
    stops: (_: unknown, host: Host): void => void stops.set(host, host.machine.world.now),
    follow: (): void => {
      for (const [host, at] of stops)
        if (host.weaver !== null && host.machine.world.now - at > TOLERANCE) stops.delete(host);
      for (const replica of replicas) {
        const history = histories.get(replica) ?? newHistory();
        histories.set(replica, history);
        const { host, now, container } = replica;
        const isCutOff = host.weaver === null && !replica.has('host');
        const isDown = !host.machine.host.up || container.status !== 'running' || isCutOff;
        // What was down before the stop is no downtime of the change.
        const isByStop = history.wasDown ? history.downByStop.isOpen() : stops.has(host);
        history.downByStop.note(isDown && isByStop, now);
        history.wasDown = isDown;
        const start = { name: container.options.name, at: container.startedAt };
        // A restart may fit between two looks.
        const hasRestarted = history.lastStart?.name === start.name && history.lastStart.at !== start.at;
        history.lastStart = start;
        const isAway =
          isDown || hasRestarted || !replica.serves() || replica.showsTrouble() || isWithdrawn(host);
        history.away.note(isAway, now);
        const { nextName } = replica;
        if (nextName && !history.versions.has(nextName)) history.versions.set(nextName, createSpans(RELAPSE));
        for (const [name, spans] of history.versions) spans.note(isAway || name === nextName, now);
      }
    },
    judge: (_: unknown, entry: JournalEntry): void => {
      if (entry.kind !== 'closed' || entry.how !== 'finished') return;
      for (const [replica, history] of histories) {
        const { host, names } = replica;
        const recorded = (entry.downtimes ?? []).filter(
          (one) => host.words.includes(one.host) && names.has(one.name),
        );
        judgeReplica(replica, history, recorded);
      }
    },
  };
}
