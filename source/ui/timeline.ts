import { formatDuration } from '../base/text/formatting.ts';
import { withRecord } from '../change/history/record.ts';
import type { Finding } from '../findings/index.ts';
import { buildTimeline } from '../findings/timeline/index.ts';
import { provenOnset } from '../findings/timeline/onset.ts';
import type { EventLine, Inventory } from '../host/inventory.ts';
import type { ScreenContext } from './screen-context.ts';
import { severityGlyph } from './text/glyphs.ts';
import { type Line, span } from './text/spans.ts';

// Provides the screens with the timeline of cluster events and the age of findings. Two clocks are in use: `wall` is
// the current date and time, while `model.now` and the times in `model.found` only serve to measure durations.

/** Builds the timeline from observed events, findings, changes and the lock. A snapshot has its timeline stored. */
function computeTimeline({
  model,
  wall,
  earlier: earlierChanges,
  change,
  lock,
}: ScreenContext): readonly EventLine[] {
  const { inventory, view, events, found, now } = model;
  if (inventory.copy?.kind === 'snapshot') return inventory.copy.events.toSorted((a, b) => b.wall - a.wall);
  const records = withRecord(earlierChanges, change?.log ?? []);
  const toWallTime = (at: number) => wall - (now - at);
  return buildTimeline({
    view,
    wall,
    seen: events,
    firstSeen: new Map([...found].map(([findingKey, at]) => [findingKey, toWallTime(at)])),
    records,
    lock: lock.view,
    runningHere: change?.run.ended === null ? change.run.id : undefined,
  });
}

/**
 * Returns the cache key of the timeline: the values it is built from, to be compared by identity. The view and the lock
 * are replaced all the time, so the key has only their relevant fields.
 */
function cacheKey({
  model: { view, events, found },
  earlier: earlierChanges,
  change,
  lock,
}: ScreenContext): readonly unknown[] {
  const record = lock.view && 'record' in lock.view ? lock.view.record : null;
  return [
    view.labels,
    events,
    earlierChanges,
    change?.log.length,
    view.change?.kind,
    lock.view?.kind,
    record?.id,
    record?.epoch,
    record?.step?.id,
    ...found.keys(),
    ...view.peers.flatMap(({ name, nickname, host }) => [name, nickname, host.history]),
    ...view.outside.map(({ lastReading }) => lastReading?.facts.hostname),
  ];
}

const cache = new WeakMap<
  Inventory,
  { readonly key: readonly unknown[]; readonly events: readonly EventLine[] }
>();

/** Returns what happened in the cluster, newest first. It is the same list until something new is known. */
export function timeline(context: ScreenContext): readonly EventLine[] {
  const key = cacheKey(context);
  const cached = cache.get(context.model.inventory);
  if (cached?.key.length === key.length && cached.key.every((part, index) => part === key[index]))
    return cached.events;
  const events = computeTimeline(context);
  cache.set(context.model.inventory, { key, events });
  return events;
}

/** Formats a wall-clock time as `03:12`, in local time. */
export const timeOfDay = (wall: number): string => new Date(wall).toTimeString().slice(0, 5);

/** Draws an event as one line: its time (or its date, if that is not today), its severity sign and its text. */
export function eventLine({ wall: at, severity, text }: EventLine, wallNow: number): Line {
  const day = new Date(at).toDateString();
  const monthAndDay = day.slice(4, 10);
  const when = day === new Date(wallNow).toDateString() ? timeOfDay(at) : monthAndDay;
  return [span(`${when.padEnd(6)} `, 'dim'), span(`${severityGlyph[severity]} `, severity), span(text)];
}

/**
 * Formats the age of a finding: `for 4 min` if the hosts prove when it began, otherwise `seen for 3s`, or
 * nothing if it has just appeared.
 */
export function findingAge(finding: Finding, { model: { view, now, found }, wall }: ScreenContext): string {
  const { id, peers, key } = finding;
  const host = view.peers.find((peer) => peer.id === peers[0])?.host;
  const isAboutSilentHost = id === 'owner-unreachable' && peers.length === 1 && host?.poll?.kind === 'silent';
  // The console notices a silent host before weave reports it as unreachable, so count from the start of the silence.
  const firstSeen = isAboutSilentHost ? host.since : found.get(key);
  const seenFor = now - (firstSeen ?? now);
  const onset = provenOnset(view, finding, wall - seenFor);
  if (onset !== null) return `for ${formatDuration(wall - onset)}`;
  return seenFor > 0 ? `seen for ${formatDuration(seenFor)}` : '';
}
