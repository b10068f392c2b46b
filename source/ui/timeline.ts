import { formatDuration } from '../base/text/formatting.ts';
import { withRecord } from '../change/history/record.ts';
import type { Finding } from '../findings/index.ts';
import { buildTimeline } from '../findings/timeline/index.ts';
import { provenOnset } from '../findings/timeline/onset.ts';
import type { EventLine, Inventory } from '../host/inventory.ts';
import type { ScreenContext } from './screen-context.ts';
import { severityGlyph } from './text/glyphs.ts';
import { type Line, span } from './text/spans.ts';

/**
 * Lists all that the timeline depends on. The view and the lock are new objects all the time, so only their
 * parts count.
 */
function timelineInputs({
  model: { view, events, found },
  earlier,
  change,
  lock,
}: ScreenContext): readonly unknown[] {
  const record = lock.view && 'record' in lock.view ? lock.view.record : null;
  return [
    view.labels,
    events,
    earlier,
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

function currentTimeline({ model, wall, earlier, change, lock }: ScreenContext): readonly EventLine[] {
  const { inventory, view, events, found, now } = model;
  if (inventory.copy?.kind === 'snapshot') return inventory.copy.events.toSorted((a, b) => b.wall - a.wall);
  const records = withRecord(earlier, change?.log ?? []);
  return buildTimeline({
    view,
    wall,
    seen: events,
    firstSeen: new Map([...found].map(([key, at]) => [key, wall - (now - at)])),
    records,
    lock: lock.view,
    runningHere: change?.run.ended === null ? change.run.id : undefined,
  });
}

const cache = new WeakMap<
  Inventory,
  { readonly inputs: readonly unknown[]; readonly events: readonly EventLine[] }
>();

/** Returns what happened in the cluster, newest first. It is the same list until something new is known. */
export function timeline(context: ScreenContext): readonly EventLine[] {
  const inputs = timelineInputs(context);
  const cached = cache.get(context.model.inventory);
  if (
    cached?.inputs.length === inputs.length &&
    cached.inputs.every((input, index) => input === inputs[index])
  )
    return cached.events;
  const events = currentTimeline(context);
  cache.set(context.model.inventory, { inputs, events });
  return events;
}

/** Formats a wall-clock time as `03:12`, in local time. */
export const timeOfDay = (wall: number): string => new Date(wall).toTimeString().slice(0, 5);

/** Draws one event in one line: its time, or its date if it is not of the day of `wall`, then its sign and its text. */
export function eventLine({ wall: at, severity, text }: EventLine, wall: number): Line {
  const day = new Date(at).toDateString();
  const monthAndDay = day.slice(4, 10);
  const when = day === new Date(wall).toDateString() ? timeOfDay(at) : monthAndDay;
  return [span(`${when.padEnd(6)} `, 'dim'), span(`${severityGlyph[severity]} `, severity), span(text)];
}

/**
 * Formats the age of a finding: `for 4 min` if the hosts prove when it began, otherwise `seen for 3s`, or
 * nothing if it has just appeared. A peer is seen as down since it fell silent, which is before weave
 * notices.
 */
export function findingAge(finding: Finding, { model: { view, now, found }, wall }: ScreenContext): string {
  const { id, peers, key } = finding;
  const host = view.peers.find((peer) => peer.id === peers[0])?.host;
  const isDown = id === 'owner-unreachable' && peers.length === 1 && host?.poll?.kind === 'silent';
  const firstSeen = isDown ? host.since : found.get(key);
  const seenFor = now - (firstSeen ?? now);
  const onset = provenOnset(view, finding, wall - seenFor);
  if (onset !== null) return `for ${formatDuration(wall - onset)}`;
  return seenFor > 0 ? `seen for ${formatDuration(seenFor)}` : '';
}
