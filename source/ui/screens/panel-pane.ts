import { dropStart } from '../../base/text/render.ts';
import { width } from '../../base/text/width.ts';
import type { Panel, PanelLine } from '../../change/describe/panel.ts';
import { keyLabelForAction } from '../keys/change.ts';
import { mainPane, mainTextWidth, type PaneContent, separated } from '../pane-content.ts';
import type { FrameTone, Tone } from '../text/palette.ts';
import {
  blank,
  exactWrap,
  type Line,
  line,
  lineWidth,
  span,
  withRight,
  wrapCommand,
  wrapWithLabel,
} from '../text/spans.ts';

// A `Panel` says in words what a change to the cluster asks or reports now, and which actions it offers. This file
// wraps it to the terminal's width, and draws it as a pane: a framed box.

const frameTones: Readonly<Record<Panel['kind'], FrameTone>> = {
  plan: 'plain',
  decision: 'plain',
  busy: 'info',
  warning: 'warning',
  unknown: 'unknown',
  bad: 'critical',
  good: 'good',
};

/** Wraps a command or a line of a file. A command to paste gives up its indent before it is broken. */
function wrapVerbatim({ text, isPasted }: PanelLine, indent: string, room: number): readonly string[] {
  if (isPasted) return width(indent + text) <= room ? [indent + text] : wrapCommand(text.trimStart(), room);
  const [first = '', ...rest] = exactWrap(text, room - indent.length - 2);
  return [indent + first, ...rest.map((part) => `${indent}  ${part}`)];
}

/**
 * Draws one line of a panel in lines of at most `room` columns. Nothing is cut: a person must see all that
 * they confirm.
 */
function panelLines(source: PanelLine, index: number, room: number): readonly Line[] {
  if (source.text === '') return [blank];
  const isHeadline = index === 0 && (source.tone === 'plain' || source.tone === 'warning');
  const tone: Tone = isHeadline ? 'strong' : source.tone;
  const indent = ' '.repeat(source.indent ?? 0);
  if (source.keep) {
    const isRemovedInDiff = source.text.startsWith('-') && tone !== 'plain';
    return wrapVerbatim(source, indent, room).map((text) => line(text, isRemovedInDiff ? 'removed' : tone));
  }

  // Text after a label or a symbol wraps with a hanging indent. In a narrow pane a long label would leave it no room.
  const label = source.label && source.label.length <= room / 2 ? source.label : '';
  const head = span(indent + label, source.tone === 'warning' ? 'warning' : tone);
  const textAfterLabel = dropStart(source, label.length);
  const right = source.right ?? '';
  const hasRoomBeside = right.length < room / 2;
  const roomForText = right && hasRoomBeside ? room - right.length - 1 : room;
  const lines = wrapWithLabel(head, textAfterLabel, roomForText, tone);
  if (!hasRoomBeside) return [...lines, ...wrapWithLabel(indent, right, room)];
  return lines.with(0, withRight(lines[0] ?? blank, right));
}

/** Draws the keys of a panel, as many in a line as fit. Those without a description are only on the key bar. */
function actionLines({ actions }: Panel, room: number): readonly Line[] {
  const lines: Line[] = [];
  for (const { action, does } of actions.filter((offer) => offer.does !== '')) {
    const [first = blank, ...rest] = wrapWithLabel(span(`${keyLabelForAction(action)}  `, 'key'), does, room);
    const last = lines.at(-1);
    const gap = '      ';
    const fitsOnLastLine =
      last !== undefined && rest.length === 0 && lineWidth(last) + gap.length + lineWidth(first) <= room;
    if (fitsOnLastLine) lines[lines.length - 1] = [...last, span(gap), ...first];
    else lines.push(first, ...rest);
  }
  return lines;
}

/**
 * Returns the pane for the panel of a change, which ends with its keys. `dialogLines`, the lines of an open dialog,
 * replaces the keys.
 */
export function panelPane(
  panel: Panel,
  columns: number,
  dialogLines: readonly Line[] | null = null,
): PaneContent {
  const room = mainTextWidth(columns);
  // A line that is too wide may have a form for narrow panes.
  const fitting = panel.lines.flatMap((source) =>
    source.narrow && source.narrow.columns > room - 2 ? source.narrow.lines : source,
  );
  const drawn = fitting.flatMap((source, index) => panelLines(source, index, room));
  const lines = separated(drawn, dialogLines ?? actionLines(panel, room));
  return mainPane(columns, panel.title, frameTones[panel.kind], lines);
}
