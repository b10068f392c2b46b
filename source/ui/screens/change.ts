import { plural } from '../../base/text/formatting.ts';
import type { Panel } from '../../change/describe/panel.ts';
import { fullTitle, renderForRun } from '../../change/describe/titles.ts';
import type { Run } from '../../change/engine/run.ts';
import { renderForView } from '../../cluster/describe/names.ts';
import { dangerDuringChange } from '../../findings/index.ts';
import type { ChangeState } from '../../session/change/model.ts';
import type { FocusBody, KeyHint } from '../body.ts';
import { bodyHeight, createDrawing, type Drawing } from '../drawing.ts';
import { keyHints } from '../key-hints.ts';
import { keyLabelForAction } from '../keys/change.ts';
import {
  mainPaneWidth,
  minFramedHeight,
  type PaneContent,
  paneHeight,
  wideColumns,
} from '../pane-content.ts';
import { currentDialog, type ScreenContext } from '../screen-context.ts';
import type { Tone } from '../text/palette.ts';
import { blank, type Line, line, span, wrapCommand, wrapWithLabel } from '../text/spans.ts';
import type { ScreenOf } from '../ui-state.ts';
import { progressBelow, progressBeside, stageLine, titleBeside } from './checklist.ts';
import { placeholderBody, scrollPane, showQuestion } from './focus.ts';
import { panelPane } from './panel-pane.ts';

/** Draws all checks of the current step. Those that don't pass come first. */
function checkLines(model: ChangeState, columns: number): readonly Line[] {
  const phase = model.run.phases[model.run.at];
  const checks = phase !== undefined && 'checks' in phase ? phase.checks : [];
  const open = checks.filter(({ level }) => level !== 'pass');
  const tones = { pass: 'good', warn: 'warning', block: 'critical', unknown: 'unknown' } as const;
  const marks = { pass: ' ✔ ', warn: ' ▲ ', block: ' ✖ ', unknown: ' ? ' };
  return [
    line(' CHECKS', 'strong'),
    ...[...open, ...checks.filter((one) => !open.includes(one))].flatMap(({ level, title, because }) => {
      const text = renderForRun(model.run, level === 'pass' ? title : because);
      return wrapWithLabel(span(marks[level], tones[level]), text, columns);
    }),
    ...(checks.length === 0 ? [line('   none now')] : []),
  ];
}

/** Draws the lines under the pane: what is dangerous now, how many checks passed, and how to undo the step. */
function linesBelowPane(
  { model: { view }, columns }: ScreenContext,
  run: Run,
  panel: Panel,
): readonly Line[] {
  const danger = dangerDuringChange(view);
  const isResetLockedOut =
    danger?.id === 'removed-came-back' && danger.suggestedChange && run.ended?.how !== 'finished';
  const remedy = isResetLockedOut ? 'Stop weave there now, and reset it after this change.' : danger?.remedy;
  const phase = run.phases[run.at];
  const isAsked = run.ended === null && (phase?.phase === 'ready' || phase?.phase === 'blocked');
  // Checks don't run again while the lock is suspended.
  const passed =
    isAsked && run.lock.kind !== 'suspended'
      ? phase.checks.filter(({ level }) => level === 'pass').length
      : 0;
  const say = (text: string, tone?: Tone) => wrapWithLabel(' ', text, mainPaneWidth(columns), tone);
  return [
    ...(danger
      ? say(`✖ ${danger.title}. ${danger.because} ${renderForView(view, remedy ?? '')}`, 'critical')
      : []),
    ...(passed > 0 ? [[span(' ✔ ', 'good'), span(`${plural(passed, 'check')} passed just now (v)`)]] : []),
    ...panel.below.flatMap(({ text, keep }) =>
      keep ? wrapCommand(text, mainPaneWidth(columns) - 1).map((part) => line(` ${part}`)) : say(text),
    ),
  ];
}

/**
 * Returns a function that tells whether a panel is wholly on a screen of this size. It leaves room for the header, the line
 * above the pane, a notice and the key bar.
 */
export const fitsOnScreen =
  (columns: number, height: number) =>
  (panel: Panel): boolean =>
    paneHeight(panelPane(panel, columns)) <= height - 4;

/** The fewest lines below the pane in which the list of checks is of use. */
const roomForChecks = 6;

/**
 * Returns the keys of the bar. What isn't on the screen can't be confirmed, so the bar doesn't offer it then. Of the keys
 * that the pane shows, the bar repeats only those that go on.
 */
function changeKeyHints(
  context: ScreenContext,
  panel: Panel,
  cut: boolean,
  isScrolled: boolean,
): readonly KeyHint[] {
  const actions = panel.actions.filter(
    ({ action }) => !cut || !['yes', 'first', 'rest', 'accept'].includes(action),
  );
  const inPane = panel.actions.flatMap(({ action, does }) =>
    cut || isScrolled || does === '' || ['yes', 'accept', 'close'].includes(action)
      ? []
      : keyLabelForAction(action),
  );
  return keyHints({ ...context, panel: { ...panel, actions } }).filter(
    ({ key }) => !inPane.includes(key) || key === 'Esc',
  );
}

/** Returns the pane of a change. The question of an open dialog takes the place of a line that it quotes. */
function changePane(context: ScreenContext, panel: Panel, field: readonly Line[] | null): PaneContent {
  const quoted = currentDialog(context)?.quotes;
  const lines = panel.lines
    .filter(({ text, indent }) => !indent || text === '' || text !== quoted)
    .filter(({ text }, index, all) => text !== '' || all[index - 1]?.text !== '');
  return panelPane({ ...panel, lines }, context.columns, field);
}

/**
 * Draws the screen of a change or plan: a pane with what to decide or wait for, the checklist beside or below it, and the checks
 * below it if they were opened. `field`: the lines of an open dialog, which are drawn inside the pane.
 */
export function changeScreen(
  context: ScreenContext,
  at: ScreenOf<'change'>,
  field: readonly Line[] | null = null,
): Drawing {
  const { change: model, panel, columns } = context;
  if (model === null || panel === null)
    return createDrawing(placeholderBody('Checking the hosts…'), keyHints(context));
  const height = bodyHeight(context);
  const isPlan = model.run.lock.kind === 'none';
  const isWide = columns >= wideColumns && height >= minFramedHeight;
  const hasTitleBeside = isWide && titleBeside(model, columns) !== null;
  const above = isPlan || hasTitleBeside || height <= minFramedHeight ? null : stageLine(model, columns);
  const room = height - (above === null ? 0 : 1);
  const withProgress = (body: FocusBody): FocusBody => {
    if (isPlan) return body;
    if (isWide) return { ...body, above, aside: progressBeside(context, model, room) };
    const free = room - (body.pane ? paneHeight(body.pane) : 0) - body.below.length;
    return { ...body, above, bottom: progressBelow(context, model, free) };
  };
  const pane = changePane(context, panel, field);
  const below = isPlan ? [] : linesBelowPane(context, model.run, panel);
  const subject = {
    name: 'the change',
    text: () => [fullTitle(model.run), ...panel.lines.map(({ text }) => text.trimEnd())].join('\n'),
  };
  if (field !== null) {
    const { body, cut } = showQuestion(pane, field.length, room, below);
    return createDrawing(withProgress(body), keyHints(context), { cut, subject });
  }

  const checks = at.open === 'checks' ? checkLines(model, mainPaneWidth(columns)) : [];
  // The list of checks replaces a pane that leaves it no room.
  const isReplaced = checks.length > 0 && room - paneHeight(pane) < roomForChecks;
  const wayBack: PaneContent = {
    ...pane,
    frame: 'none',
    lines: [line(' v: back to the question ', 'inverse')],
  };
  const isOpen = model.run.ended === null;
  const { body, page, maxScroll, isUnread } = scrollPane(
    isReplaced ? wayBack : pane,
    isReplaced ? checks : [...below, ...(checks.length > 0 ? [blank, ...checks] : [])],
    room,
    at.scroll ?? 0,
    isOpen ? 'read to the end to decide' : 'more lines',
  );
  const cut = isReplaced || (isOpen && isUnread);
  const readOn = isUnread ? [{ key: 'Space', label: 'read on', isEssential: true }] : [];
  const keys = [...readOn, ...changeKeyHints(context, panel, cut, isUnread || body.pane === null)];
  return createDrawing(withProgress(body), keys, { page, maxScroll, cut, subject });
}
