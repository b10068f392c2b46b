import { memoize } from '../../base/memoize.ts';
import { formatDuration, formatTimeAgo } from '../../base/text/formatting.ts';
import type { Message } from '../../base/text/message.ts';
import { describeUncheckedPaths } from '../../cluster/describe/gaps.ts';
import { proseForView } from '../../cluster/describe/names.ts';
import { hostDisplayName, type StyledText } from '../../cluster/describe/peer-status.ts';
import {
  describeStandIns,
  describeTraffic,
  describeUntested,
  summarizeTraffic,
} from '../../cluster/traffic/describe.ts';
import { describeStaleness, testAge } from '../../cluster/traffic/describe-last-test.ts';
import { trafficTable } from '../../cluster/traffic/table.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import { trafficFindings } from '../../findings/json/traffic-document.ts';
import type { Drawing } from '../drawing.ts';
import { whyNoTrafficTest } from '../keys/traffic.ts';
import type { ScreenContext } from '../screen-context.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { blank, type Line, line, span, wrapWithLabel } from '../text/spans.ts';
import { type Column, drawRows } from '../text/table.ts';
import { findingBlocks, firstFixTarget } from './findings.ts';
import { drawPage } from './page.ts';

/** Draws the matrix of a test and its legend. The host `names` are joined by newlines, to serve as a cache key. */
const matrixLines = memoize((test: TrafficTest, names: string, columns: number): readonly Line[] => {
  const nameOf = new Map(names.split('\n').map((name, index) => [test.hosts[index]?.id, name]));
  const { rows, headings = 1, legend } = trafficTable(test, (id) => nameOf.get(id) ?? id, columns - 1);
  // The first `headings` rows of the table are its titles.
  const tableColumns = (rows[0] ?? []).map(
    (_, index): Column<readonly StyledText[]> => ({
      cell: (row) => span(row[index]?.text ?? '', rows.indexOf(row) < headings ? 'strong' : row[index]?.tone),
      padding: [index === 0 ? 1 : 2, 0],
    }),
  );
  return [...drawRows(tableColumns, rows), ...wrapWithLabel(' ', legend, columns)];
});

/**
 * Draws the screen with the last traffic test: its verdict, the findings with their remedies, the matrix, and
 * what is not known.
 */
export function trafficScreen(context: ScreenContext): Drawing {
  const { model, columns, wall: now } = context;
  const { view } = model;
  const lastTest = view.traffic;
  const { traffic } = model;
  const sentences = (texts: readonly Message[]) =>
    texts.flatMap((text) => [blank, ...wrapWithLabel(' ', proseForView(view, text), columns - 1)]);
  const progressLines = traffic.isRunning
    ? [
        line(
          ` ${severityGlyph.info} Sending test packets between the hosts, for ${formatDuration(Math.max(0, model.now - traffic.since))} so far.`,
          'info',
        ),
      ]
    : [];
  const page = { title: 'TRAFFIC', name: 'the traffic test' };
  if (lastTest === undefined) {
    const untestedText = `Traffic was not tested yet. ${whyNoTrafficTest(context) ?? 't tests it.'}`;
    const first = traffic.isRunning ? progressLines : wrapWithLabel(' ', untestedText, columns - 1);
    return drawPage(context, { ...page, lines: [...first, ...sentences(describeUncheckedPaths(view))] });
  }
  const findings = trafficFindings(view, lastTest);
  const stalenessNotes = describeStaleness(view);
  const verdict: StyledText =
    stalenessNotes.length > 0
      ? { tone: 'warning', text: 'hosts have changed since the last test' }
      : describeTraffic(lastTest);
  const target = firstFixTarget(context, findings);
  const names = lastTest.hosts.map(({ id }) => hostDisplayName(view, id)).join('\n');
  const matrix = [blank, ...matrixLines(lastTest, names, columns)];
  const advice = [
    ...findingBlocks(context, findings, target).flatMap((lines) => [blank, ...lines]),
    ...sentences([
      ...stalenessNotes,
      ...describeUntested(lastTest),
      ...describeStandIns(lastTest),
      ...describeUncheckedPaths(view),
    ]),
  ];
  // A long matrix must not push the remedy off the screen.
  const isMatrixFirst = matrix.length <= context.height / 2;
  return drawPage(context, {
    ...page,
    lines: [
      ...progressLines,
      [
        span(` ${severityGlyph[verdict.tone]} ${verdict.text}`, verdict.tone),
        span(`, tested ${formatTimeAgo(testAge(lastTest, now))}`),
      ],
      ...wrapWithLabel(' ', summarizeTraffic(lastTest), columns - 1),
      ...(isMatrixFirst ? [...matrix, ...advice] : [...advice, ...matrix]),
    ],
    target,
  });
}
