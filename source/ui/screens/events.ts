import type { ClusterEvent } from '../../session/model.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenInput } from '../screen-input.ts';
import { type Line, line, span } from '../spans.ts';
import { plural, severityGlyph, severityTone, timeOfDay } from '../words.ts';
import { page } from './page.ts';

/** One thing that changed: when, and what. */
export const eventLine = ({ wall, severity, text }: ClusterEvent): Line => [
  span(`   ${timeOfDay(wall)}   `),
  span(`${severityGlyph[severity]} `, severityTone[severity]),
  span(text),
];

export function eventsScreen(scene: ScreenInput, scroll?: number): Drawing {
  const { events } = scene.model;
  return page(scene, 'events', {
    title: 'RECENT, newest first',
    lines:
      events.length === 0 ? [line(' Nothing changed since this console was opened.')] : events.map(eventLine),
    scroll,
    name: plural(events.length, 'event'),
  });
}
