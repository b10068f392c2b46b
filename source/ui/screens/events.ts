import { plural } from '../../base/text/words.ts';
import { eventsOf } from '../../change/describe/events.ts';
import { changeMarkdown, changePage } from '../../change/describe/record.ts';
import type { Happening } from '../../host/inventory.ts';
import { labelled } from '../canvas/box.ts';
import { severityGlyph } from '../canvas/glyphs.ts';
import { type Line, line, span } from '../canvas/spans.ts';
import type { Drawing } from '../drawing.ts';
import { recordsOf, type ScreenContext } from '../screen-context.ts';
import { page } from './page.ts';

/** HH:MM of a wall clock, in local time. */
const timeOfDay = (wall: number): string => new Date(wall).toTimeString().slice(0, 5);

/** One thing that changed: when, and what. */
export const eventLine = ({ wall, severity, text }: Happening): Line => [
  span(`   ${timeOfDay(wall)}   `),
  span(`${severityGlyph[severity]} `, severity),
  span(text),
];

export function eventsScreen(scene: ScreenContext): Drawing {
  const { copy } = scene.model.inventory;
  const stored = copy?.kind === 'snapshot' ? copy.events : null;
  const earlier = stored ?? recordsOf(scene).flatMap(eventsOf);
  const events = [...scene.model.events, ...earlier].sort((a, b) => b.wall - a.wall);
  const days = Map.groupBy(events, ({ wall }) => new Date(wall).toDateString());
  return page(scene, 'events', {
    title: 'RECENT, newest first',
    lines:
      events.length === 0
        ? [line(stored ? ' This snapshot has no events.' : ' Nothing changed since this console was opened.')]
        : [...days].flatMap(([day, some]) => [line(` ${day}`), ...some.map(eventLine)]),
    name: plural(events.length, 'event'),
  });
}

/** The last change, as `history show` prints it. */
export function recordScreen(scene: ScreenContext): Drawing {
  const record = recordsOf(scene).at(-1);
  const lines = (record === undefined ? [] : changePage(record)).flatMap((text) => {
    const indent = ' '.repeat(1 + text.length - text.trimStart().length);
    return labelled(indent, text, scene.columns);
  });
  const drawn = page(scene, 'record', { title: 'LAST CHANGE', lines, name: 'the change' });
  return {
    ...drawn,
    subject: record ? { name: 'the change', text: changeMarkdown(record).join('\n') } : null,
  };
}
