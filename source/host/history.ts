import type { Millis } from '../base/time.ts';
import type { PeerName } from '../weave/peer-report.ts';
import { type Known, knownFact, unknownFact } from './facts/known.ts';
import type { HostFacts } from './host-facts.ts';
import { ProbeFields, parseInteger } from './probe-fields.ts';
import { describeReason } from './reasons.ts';
import { readUnitEvents, type UnitEvent, type UnitMessage } from './unit-events.ts';

// Parses what a host's logs say about its boots, weave's starts and stops, and past maintenance (changes).
// A field named `wall` is a wall-clock time in ms since 1970.

/** The first line of the output of `scripts/history.sh`. */
export const HISTORY_BEGIN = 'weave-console-history 1';

/** The last line of the output of `scripts/history.sh`. */
export const HISTORY_END = 'weave-console-history 1 end';

/** The parts of a host's history. Each is read by itself, since they change at different times. */
export const historyParts = ['past', 'unit', 'changes'] as const;
export type HistoryPart = (typeof historyParts)[number];

/** The moment at which weave could no longer reach another peer by any route, or was connected to it again. */
export type Contact = { readonly wall: number; readonly peer: PeerName; readonly isLost: boolean };

/** What a host tells of its own past. All lists are oldest first, and all times are by the console's clock. */
export type HostHistory = {
  /** When a session last read `changes`, in ms since 1970. */
  readonly auditReadAt?: number;
  /** Why the last attempt to read it failed. The parts are then those of an earlier attempt. */
  readonly problem?: string;
  /** What happened before the console connected. From then on it watches the links itself. */
  readonly past?: {
    readonly readAt: number;
    readonly earlierBoots: readonly number[];
    readonly contacts: readonly Contact[];
  };
  readonly unit?: {
    /** `runKey` of the facts when this was read. While they give the same, nothing was missed. */
    readonly runKey: string;
    readonly bootedAt: number | null;
    readonly events: readonly UnitEvent[];
    /** Why the journal can't be read. `events` then has only the last start and the last end. */
    readonly noJournal?: string;
  };
  /** The last lines of `lock.log`, the audit log of changes. They are raw text: `parseLockNote` makes them safe. */
  readonly changes?: Known<readonly string[]>;
};

/** Returns a text that changes whenever a host boots, and whenever its weave starts, stops or fails. */
export const runKey = ({ bootId, unit, container }: HostFacts): string =>
  [
    bootId.known && bootId.value,
    unit.known && `${unit.value.active} ${unit.value.sub}`,
    container.known && `${container.value.status} ${container.value.startedAt}`,
  ].join(' ');

/** The most lines of one field that are accepted. The script sends fewer. */
const MAX_LINES = 400;

/** Times before this come from a clock that was not set yet. Weave didn't exist then. */
const EARLIEST = Date.UTC(2014, 0);

/** A smaller difference between two clocks is only the delay of the network. */
const MIN_SKEW: Millis = 2000;

/** The moment at which a host's history was read, and its facts then. `skew`: the clock of the host minus ours. */
export type HistoryMoment = {
  readonly wall: number;
  readonly skew: Millis | null;
  readonly facts: HostFacts;
};

/**
 * Converts a time by the host's clock to ours; null if it is not a valid time.
 * A time in the future becomes now: the host's clock was set back since.
 */
export function toOurClock(iso: string | undefined, { wall: now, skew }: HistoryMoment): number | null {
  if (iso === undefined || !/^\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:?\d\d)$/.test(iso)) return null;
  const time = Date.parse(iso);
  const corrected = time - (skew !== null && Math.abs(skew) >= MIN_SKEW ? skew : 0);
  return corrected >= EARLIEST && time > 0 ? Math.min(corrected, now) : null;
}

/** Parses the host's earlier boots, and when its weave lost and found other peers. */
function readPast(fields: ProbeFields, moment: HistoryMoment): HostHistory['past'] {
  const lines = (name: string) => fields.all(name).slice(-MAX_LINES);
  return {
    readAt: moment.wall,
    earlierBoots: lines('boot').flatMap((time) => toOurClock(time, moment) ?? []),
    contacts: lines('contact').flatMap((line) => {
      const [, time, how, peer] = /^(\S+) (lost|found) ((?:[0-9a-f]{2}:){5}[0-9a-f]{2})/.exec(line) ?? [];
      const wall = toOurClock(time, moment);
      return wall === null || peer === undefined ? [] : { wall, peer, isLost: how === 'lost' };
    }),
  };
}

/**
 * Returns the last start and end of the unit, which systemd tells even a user who may not read the journal.
 * `timeOf` looks up one of its timestamps.
 */
function lastRun(timeOf: (name: string) => number | null, { unit }: HostFacts): readonly UnitEvent[] {
  const started = timeOf('ActiveEnter');
  const ended = timeOf('InactiveEnter');
  const state = unit.known ? unit.value.active : null;
  const events: UnitEvent[] = started === null ? [] : [{ wall: started, kind: 'started' }];
  if (ended !== null && state === 'failed') events.push({ wall: ended, kind: 'failed', cause: '' });
  if (ended !== null && state === 'inactive') events.push({ wall: ended, kind: 'stopped' });
  return events;
}

/** Two starts that are closer than this are the same one, as Docker and as systemd saw it. */
const SAME_START: Millis = 60_000;

/**
 * Corrects the events of the unit by the running container. Weave may be launched by hand or by Docker, and some units
 * leave it running when they stop, or attach to it when they start.
 */
function withContainerStart(events: readonly UnitEvent[], moment: HistoryMoment): readonly UnitEvent[] {
  const { container, unit } = moment.facts;
  const isStarting = unit.known && unit.value.active === 'activating';
  if (!container.known || container.value.status !== 'running' || isStarting) return events;
  const wall = toOurClock(container.value.startedAt, moment);
  if (wall === null) return events;
  // A stop of the unit after the start of the container did not stop weave, since that container still runs.
  const kept = events.filter((event) => event.kind !== 'stopped' || event.wall < wall);
  // The unit that launched the container logs its start just before it, or just after it if it waits for the launch.
  const before = kept.findLast((event) => event.wall <= wall);
  const after = kept.find((event) => event.kind === 'started' && event.wall > wall);
  const isNear = (event?: UnitEvent) => event?.kind === 'started' && Math.abs(event.wall - wall) < SAME_START;
  const launch = [before, after].find(isNear);
  const marked = kept.map(
    (event): UnitEvent =>
      event.kind === 'started' && event.wall > wall && event !== launch
        ? { ...event, isUnitOnly: true }
        : event,
  );
  return launch ? marked : [...marked, { wall, kind: 'started' } as const].sort((a, b) => a.wall - b.wall);
}

/** Parses when the host booted, and when weave's unit started and stopped. */
function readUnit(fields: ProbeFields, moment: HistoryMoment): HostHistory['unit'] {
  const uptime = fields.first('uptime') ?? '';
  const hasUptime = /^\d{1,10}(?:\.\d+)?$/.test(uptime);
  const kernelStart = hasUptime ? moment.wall - Math.round(Number(uptime) * 1000) : null;
  /** Systemd counts microseconds since the kernel started, so a wrong clock doesn't matter. */
  const timeOf = (name: string): number | null => {
    const line = fields.all('systemd').find((property) => property.startsWith(`${name}TimestampMonotonic=`));
    const micros = parseInteger(line?.split('=')[1]) ?? 0;
    if (kernelStart === null || micros <= 0) return null;
    return Math.min(moment.wall, kernelStart + Math.round(micros / 1000));
  };
  const messages = fields
    .all('journal')
    .slice(-MAX_LINES)
    .flatMap((line): UnitMessage | [] => {
      // The line is `TIME HOST systemd[1]: TEXT`. Only the messages of process 1 count.
      const [, time, text] = /^(\S+) \S+ \w+\[1\]: (.*)/.exec(line) ?? [];
      const wall = toOurClock(time, moment);
      return wall === null || text === undefined ? [] : { wall, text };
    });
  const why = fields.why('journal');
  // The journal may have been rotated since the unit last started.
  const events = messages.length === 0 ? lastRun(timeOf, moment.facts) : readUnitEvents(messages);
  return {
    runKey: runKey(moment.facts),
    bootedAt: timeOf('Userspace') ?? kernelStart,
    events: withContainerStart(events, moment),
    ...(why !== undefined && { noJournal: describeReason('history', why) ?? 'the host did not say why' }),
  };
}

/** Parses the output of `scripts/history.sh` into the parts that were asked for. Returns null if it is not whole. */
export function readHistory(
  stdout: string,
  parts: readonly HistoryPart[],
  moment: HistoryMoment,
): HostHistory | null {
  const lines = stdout.split('\n');
  const begin = lines.indexOf(HISTORY_BEGIN);
  const end = lines.lastIndexOf(HISTORY_END);
  if (begin < 0 || end < begin) return null;
  const fields = new ProbeFields(lines.slice(begin + 1, end));
  const why = fields.why('change');
  const changes =
    why === undefined ? knownFact(fields.all('change')) : unknownFact(describeReason('history', why));
  return {
    ...(parts.includes('past') && { past: readPast(fields, moment) }),
    ...(parts.includes('unit') && { unit: readUnit(fields, moment) }),
    ...(parts.includes('changes') && { changes }),
  };
}
