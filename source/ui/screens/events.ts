import { memoize } from '../../base/memoize.ts';
import { plural } from '../../base/text/formatting.ts';
import { changePage } from '../../change/describe/record.ts';
import { timelineGaps } from '../../findings/timeline/gaps.ts';
import type { EventLine } from '../../host/inventory.ts';
import { type Drawing, recordSubject } from '../drawing.ts';
import { changeRecords, type ScreenContext } from '../screen-context.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { blank, type Line, line, span, wrapWithLabel } from '../text/spans.ts';
import { timeline, timeOfDay } from '../timeline.ts';
import { drawPage } from './page.ts';

const minute = 60_000;
const hour = 3_600_000;

/** The columns before an event's text, which hold its time and severity. */
const textIndent = 12;

/** Draws one event with its whole text, on as many lines as that takes. */
const wrappedEvent = ({ wall, severity, text }: EventLine, columns: number): readonly Line[] =>
  wrapWithLabel('', text, Math.max(10, columns - textIndent - 1)).map((parts, index) => {
    if (index === 0)
      return [
        span(`   ${timeOfDay(wall)}  `, 'dim'),
        span(`${severityGlyph[severity]} `, severity),
        ...parts,
      ];
    return [span(' '.repeat(textIndent)), ...parts];
  });

/** Draws the events of the hour before the wall-clock time `wall`, and the earlier ones by day. */
const eventSections = memoize((events: readonly EventLine[], columns: number, wall: number) => {
  const draw = (some: readonly EventLine[]) => some.flatMap((event) => wrappedEvent(event, columns));
  const recent = events.filter((event) => event.wall >= wall - hour);
  const days = Map.groupBy(events.slice(recent.length), (event) => new Date(event.wall).toDateString());
  const today = new Date(wall).toDateString();
  return {
    lastHour: [
      line(' Last hour', 'strong'),
      ...(recent.length > 0 ? draw(recent) : [line('   Nothing is on record.')]),
    ],
    earlier: [...days].flatMap(([day, some]) => [
      blank,
      line(` ${day === today ? 'Earlier today' : day}`, 'strong'),
      ...draw(some),
    ]),
  };
});

const unrecorded =
  'Hosts keep no record of firewalls, files and containers. Their faults are dated only while a console watches.';

/** Draws the timeline, newest first. What is not known follows the last hour, so that both are on the first screen. */
export function eventsScreen(context: ScreenContext): Drawing {
  const { model, columns, wall } = context;
  const events = timeline(context);
  // The time is rounded to the minute, so that redraws can reuse the cached sections.
  const { lastHour, earlier } = eventSections(events, columns, wall - (wall % minute));
  const isSnapshot = model.inventory.copy?.kind === 'snapshot';
  const gaps = isSnapshot ? [] : timelineGaps(model.view);
  const gapLines = gaps.flatMap((text) => wrapWithLabel(span('   ? ', 'info'), text, columns - 1));
  const lines = [
    ...lastHour,
    ...(gaps.length === 0 ? [] : [blank, line(' Not known', 'strong'), ...gapLines]),
    ...earlier,
    blank,
    ...wrapWithLabel(' ', unrecorded, columns - 1, 'dim'),
  ];
  return drawPage(context, {
    title: 'Timeline',
    lines: isSnapshot && events.length === 0 ? [line(' This snapshot has no events.')] : lines,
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
  const drawn = drawPage(context, { title: 'LAST CHANGE', lines, name: 'the change' });
  return { ...drawn, subject: record ? recordSubject(record) : null };
}
