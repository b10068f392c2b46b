import { memoize } from '../base/memoize.ts';
import { formatDuration } from '../base/text/formatting.ts';
import type { Finding } from '../findings/finding.ts';
import type { EventLine } from '../host/inventory.ts';
import { severityGlyph } from './canvas/glyphs.ts';
import { type Line, span } from './canvas/spans.ts';
import type { ScreenContext } from './screen-context.ts';

const newestFirst = memoize((seen: readonly EventLine[], stored: readonly EventLine[] | undefined) =>
  [...seen, ...(stored ?? [])].sort((a, b) => b.wall - a.wall),
);

/** Returns what happened in the cluster, newest first. */
export function timeline({ model: { events, inventory } }: ScreenContext): readonly EventLine[] {
  return newestFirst(events, inventory.copy?.kind === 'snapshot' ? inventory.copy.events : undefined);
}

/** Draws one event in one line: its time, or its date if it is not of the day of `wall`, then its sign and its text. */
export function eventLine({ wall: at, severity, text }: EventLine, wall: number): Line {
  const date = new Date(at);
  const isToday = date.toDateString() === new Date(wall).toDateString();
  const when = isToday ? date.toTimeString().slice(0, 5) : date.toDateString().slice(4, 10);
  return [span(`${when.padEnd(6)} `), span(`${severityGlyph[severity]} `, severity), span(text)];
}

/** Formats how long a finding has lasted; empty if it has just appeared. */
export function findingAge(
  { id, peers, title }: Finding,
  { model: { view, now, found } }: ScreenContext,
): string {
  const host = view.peers.find((peer) => peer.id === peers[0])?.host;
  const isDown = id === 'owner-unreachable' && host?.poll?.kind === 'silent';
  const since = (isDown ? host.since : found.get(title)) ?? now;
  return since < now ? `seen for ${formatDuration(now - since)}` : '';
}
