import { formatDuration } from '../../base/text/formatting.ts';
import type { Millis } from '../../base/time.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import type { HostHistory } from '../../host/history.ts';
import type { UnitEvent } from '../../host/unit-events.ts';
import { type Entry, splitIntoRuns } from './entry.ts';
import { isTouchedBy } from './view-change.ts';

// Makes timeline entries, such as `h2: weave restarted`, from a host's boots and the events of weave's systemd unit.
// A field named `wall` is a time in ms since 1970.

/** A stop and a start within this time are one restart. */
const RESTART_TIME: Millis = 60_000;
/** Failures that follow each other within this time are one crash loop, if there are enough of them. */
const LOOP_TIME: Millis = 300_000;
const MIN_LOOP_FAILURES = 3;

type HostEvent = UnitEvent | { readonly wall: number; readonly kind: 'booted' };
type Start = Extract<UnitEvent, { kind: 'started' }>;
type Failure = Extract<UnitEvent, { cause: string }>;

const isFailure = (event: HostEvent): event is Failure => 'cause' in event;

/** Returns the boots of a host and the events of its weave, oldest first. */
function hostEvents({ past, unit }: HostHistory = {}): readonly HostEvent[] {
  const boots = [past?.earlierBoots ?? [], unit?.bootedAt ?? []].flat();
  return [...boots.map((wall) => ({ wall, kind: 'booted' }) as const), ...(unit?.events ?? [])].sort(
    (a, b) => a.wall - b.wall,
  );
}

/** A time in which weave didn't run on a host. `to` is null if it has not started since. */
export type Outage = { readonly from: number; readonly to: number | null };

/** Returns the times in which weave didn't run on a host. After a crash, only the time since the boot is known. */
export function findOutages(history: HostHistory | undefined): readonly Outage[] {
  // Cut the events after each start. Each run, such as [stopped, booted, started], is then one outage.
  return splitIntoRuns(hostEvents(history), (_, previous) => previous.kind !== 'started').map((run) => {
    const last = run.at(-1);
    return { from: run[0].wall, to: last?.kind === 'started' ? last.wall : null };
  });
}

/** Replaces each loop of failures and starts by its last failure, whose cause then says how often it happened. */
function withoutLoops(events: readonly HostEvent[]): readonly HostEvent[] {
  const loops = splitIntoRuns(
    events.filter(isFailure),
    (failure, previous) => failure.wall - previous.wall < LOOP_TIME,
  );
  let collapsed = events;
  for (const loop of loops) {
    if (loop.length < MIN_LOOP_FAILURES) continue;
    const first = loop[0];
    const last = loop.at(-1) as Failure;
    const count = `${loop.length} failures in ${formatDuration(last.wall - first.wall)}`;
    const from = collapsed.indexOf(first);
    const to = collapsed.indexOf(last);
    const boots = collapsed.slice(from, to).filter(({ kind }) => kind === 'booted');
    const cause = [last.cause, count].filter(Boolean).join('; ');
    collapsed = collapsed.toSpliced(from, to - from + 1, ...boots, { ...last, cause });
  }
  return collapsed;
}

const isRestart = (stop: HostEvent | undefined, start: HostEvent | undefined): boolean =>
  stop?.kind === 'stopped' && start?.kind === 'started' && start.wall - stop.wall <= RESTART_TIME;

type Description = { readonly what: string; readonly severity: Entry['severity'] };

/** Says what has started: weave, or only its unit. */
function describeStart(start: Start, previous: HostEvent | undefined, next: HostEvent | undefined): string {
  if (start.isUnitOnly) return 'unit started, weave kept running';
  // A unit that follows a launcher may have only attached to weave. Once that run is over, Docker can't tell.
  const mayHaveAttached = start.isOfUnit && previous?.kind === 'started' && !previous.isOfUnit && next;
  return mayHaveAttached ? "weave's unit started" : 'weave started';
}

/** Describes an event that is no part of a restart. `isChanging`: a running change touches the host. */
function describeEvent(
  event: HostEvent,
  previous: HostEvent | undefined,
  next: HostEvent | undefined,
  isChanging: boolean,
): Description {
  switch (event.kind) {
    case 'booted': {
      // A unit that stays active (`isOfUnit`) logs a stop at a clean shutdown.
      const lacksLoggedStop = previous?.kind === 'started' && previous.isOfUnit;
      if (lacksLoggedStop) return { what: 'booted after a crash or power cut', severity: 'warning' };
      return { what: 'booted', severity: 'info' };
    }
    case 'started':
      return {
        what: describeStart(event, previous, next),
        severity: previous && isFailure(previous) ? 'good' : 'info',
      };
    case 'stopped':
      return { what: 'weave stopped', severity: next || isChanging ? 'info' : 'warning' };
    default: {
      const what = event.kind === 'failed' ? 'weave failed' : 'weave could not start';
      return { what: event.cause === '' ? what : `${what} (${event.cause})`, severity: 'critical' };
    }
  }
}

/** Returns the entries for the boots of a peer's host, and for the starts, stops and failures of its weave. */
export function hostEntries(view: ClusterView, { id, host: { history } }: PeerView): readonly Entry[] {
  const isChanging = view.change ? isTouchedBy(view.change, id) : false;
  return withoutLoops(hostEvents(history)).flatMap((event, index, all): Entry | [] => {
    const previous = all[index - 1];
    const next = all[index + 1];
    const entry = ({ what, severity }: Description): Entry => {
      return { wall: event.wall, severity, peer: id, what, text: `${displayName(view, id)}: ${what}` };
    };
    // A restart has one entry, at the time of its start.
    if (isRestart(event, next)) return [];
    if (isRestart(previous, event))
      return { ...entry({ what: 'weave restarted', severity: 'info' }), isRestart: true };
    return entry(describeEvent(event, previous, next, isChanging));
  });
}
