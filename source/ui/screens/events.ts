import { plural } from '../../base/text/formatting.ts';
import { changeEvents } from '../../change/describe/events.ts';
import { changeMarkdown, changePage } from '../../change/describe/record.ts';
import type { EventLine } from '../../host/inventory.ts';
import { severityGlyph } from '../canvas/glyphs.ts';
import { type Line, line, span, wrapWithLabel } from '../canvas/spans.ts';
import type { Drawing } from '../drawing.ts';
import { changeRecords, type ScreenContext } from '../screen-context.ts';
import { drawPage } from './page.ts';

/** Formats a wall-clock time as HH:MM, in local time. */
const timeOfDay = (wall: number): string => new Date(wall).toTimeString().slice(0, 5);

/** Draws one event: its time, its severity and its text. */
export const eventLine = ({ wall, severity, text }: EventLine): Line => [
  span(`   ${timeOfDay(wall)}   `),
  span(`${severityGlyph[severity]} `, severity),
  span(text),
];

/** Draws the screen of recent events and of the steps of known changes, newest first and grouped by day. */
export function eventsScreen(context: ScreenContext): Drawing {
  const { copy } = context.model.inventory;
  const stored = copy?.kind === 'snapshot' ? copy.events : null;
  const earlier = stored ?? changeRecords(context).flatMap(changeEvents);
  const events = [...context.model.events, ...earlier].sort((a, b) => b.wall - a.wall);
  const days = Map.groupBy(events, ({ wall }) => new Date(wall).toDateString());
  return drawPage(context, 'events', {
    title: 'RECENT, newest first',
    lines:
      events.length === 0
        ? [line(stored ? ' This snapshot has no events.' : ' Nothing changed since this console was opened.')]
        : [...days].flatMap(([day, some]) => [line(` ${day}`), ...some.map(eventLine)]),
    name: plural(events.length, 'event'),
  });
}

/** Draws the screen with the record of the last change, as `history show` prints it. */
export function recordScreen(context: ScreenContext): Drawing {
  const record = changeRecords(context).at(-1);
  const lines = (record === undefined ? [] : changePage(record)).flatMap((text) => {
    const indent = ' '.repeat(1 + text.length - text.trimStart().length);
    return wrapWithLabel(indent, text, context.columns);
  });
  const drawn = drawPage(context, 'record', { title: 'LAST CHANGE', lines, name: 'the change' });
  return {
    ...drawn,
    subject: record ? { name: 'the change', text: () => changeMarkdown(record).join('\n') } : null,
  };
}
