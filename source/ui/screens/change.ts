import { plural } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { type Prose, renderProse } from '../../base/text/render.ts';
import { listAffected } from '../../change/affected/describe.ts';
import type { Panel } from '../../change/describe/panel.ts';
import { affectedBy, paddedLabel, planRows } from '../../change/describe/plan-rows.ts';
import { withPlannedState } from '../../change/engine/open-run.ts';
import type { Run } from '../../change/engine/run.ts';
import { planWarnings } from '../../change/history/acceptances.ts';
import { fullTitle, runNames } from '../../change/tasks/titles.ts';
import { proseForView } from '../../cluster/describe/names.ts';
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
import { blank, type Line, line, span, wrapCommand, wrapWithLabel } from '../text/spans.ts';
import type { ScreenOf } from '../ui-state.ts';
import { progressBelow, progressBeside, taskLine, titleBeside } from './checklist.ts';
import { placeholderBody, scrollPane, showQuestion } from './focus.ts';
import { panelPane } from './panel-pane.ts';

// A `Panel` says in words what the change asks or reports now. The pane is the framed box in which it is drawn.

const checkSigns = {
  pass: span(' ✔ ', 'good'),
  unchecked: span(' · ', 'info'),
  warn: span(' ▲ ', 'warning'),
  block: span(' ✖ ', 'critical'),
  unknown: span(' ? ', 'unknown'),
};

/** Draws all checks of the current step. Those that don't pass come first. */
function checkLines(change: ChangeState, columns: number): readonly Line[] {
  const phase = change.run.phases[change.run.at];
  const checks = phase !== undefined && 'checks' in phase ? phase.checks : [];
  const unresolved = checks.filter(({ level }) => level !== 'pass');
  const passed = checks.filter(({ level }) => level === 'pass');
  const lines = [line(' CHECKS', 'strong')];
  for (const { level, title, because } of [...unresolved, ...passed]) {
    const text = renderProse(level === 'pass' ? title : because, runNames(change.run));
    lines.push(...wrapWithLabel(checkSigns[level], text, columns));
  }
  if (checks.length === 0) lines.push(line('   none now'));
  return lines;
}

/** The most names in a list of a plan's details. */
const maxDetailedNames = 500;

/** Draws those rows of a plan that have an explanation, with their whole lists. */
function explainedRowLines({ run }: ChangeState, columns: number): readonly Line[] {
  const rows = run.at === 0 ? planRows(withPlannedState(run)).filter(({ explanation }) => explanation) : [];
  const lines = rows.flatMap((row) => {
    const text = renderProse(msg`${row.text(maxDetailedNames)}. ${row.explanation}`, runNames(run));
    return wrapWithLabel(` ${paddedLabel(row)}`, text, columns);
  });
  return lines.length === 0 ? [] : [line(' WHAT WILL HAPPEN', 'strong'), ...lines, blank];
}

/** Draws all whom a plan affects. Later steps don't read that again. */
function affectedLines({ run }: ChangeState, columns: number): readonly Line[] {
  const affected = run.at === 0 ? affectedBy(withPlannedState(run)) : null;
  const texts = affected ? listAffected(affected) : [];
  if (texts.length === 0) return [];
  const lines = texts.flatMap((text) => wrapWithLabel(' • ', renderProse(text, runNames(run)), columns));
  return [line(' WHO IS AFFECTED', 'strong'), ...lines, blank];
}

/** Describes the finding that endangers the change, with its remedy; null if there is none. */
function describeDanger({ model: { view } }: ScreenContext, run: Run): Prose | null {
  const danger = dangerDuringChange(view);
  if (!danger) return null;
  const isLockInTheWay = danger.firstAid && run.ended?.how !== 'finished';
  const remedy = isLockInTheWay ? msg`${danger.firstAid} Reset it after this change.` : danger.remedy;
  return proseForView(view, msg`✖ ${danger.title}. ${danger.because} ${remedy}`);
}

/** Counts the checks that have just passed for the step that waits for a decision. */
function countPassedChecks(run: Run): number {
  // Checks don't run again while the lock is suspended.
  if (run.ended !== null || run.lock.kind === 'suspended') return 0;
  const phase = run.phases[run.at];
  if (phase?.phase !== 'ready' && phase?.phase !== 'blocked') return 0;
  return phase.checks.filter(({ level }) => level === 'pass').length;
}

/** Draws the lines under the pane: what is dangerous now, how many checks passed, and how to undo the step. */
function linesBelowPane(context: ScreenContext, run: Run, panel: Panel): readonly Line[] {
  const width = mainPaneWidth(context.columns);
  const lines: Line[] = [];
  const danger = describeDanger(context, run);
  if (danger !== null) lines.push(...wrapWithLabel(' ', danger, width, 'critical'));
  const passed = countPassedChecks(run);
  if (passed > 0) lines.push([checkSigns.pass, span(`${plural(passed, 'check')} passed just now (v)`)]);
  for (const { text, commands, keep: isCommand } of panel.below) {
    if (isCommand) lines.push(...wrapCommand(text, width - 1).map((part) => line(` ${part}`)));
    else lines.push(...wrapWithLabel(' ', { text, commands }, width));
  }
  return lines;
}

/** The fewest lines below the pane in which the list of checks is of use. */
const roomForChecks = 6;

const confirmingActions = ['yes', 'first', 'rest', 'accept'];
/** The actions that the key bar shows even if the pane does. */
const repeatedActions = ['yes', 'accept', 'work-done', 'close'];

/** Returns the keys of the bar. A question that is `cut` off can't be confirmed, so the bar doesn't offer that. */
function changeKeyHints(
  context: ScreenContext,
  panel: Panel,
  { cut, isPaneEndHidden }: { readonly cut: boolean; readonly isPaneEndHidden: boolean },
): readonly KeyHint[] {
  const actions = cut
    ? panel.actions.filter(({ action }) => !confirmingActions.includes(action))
    : panel.actions;
  const hints = keyHints({ ...context, panel: { ...panel, actions } });
  if (cut || isPaneEndHidden) return hints;

  // The pane lists each action that has a description in `does`, so the bar needn't repeat it.
  const onlyInPane = panel.actions
    .filter(({ action, does }) => does !== '' && !repeatedActions.includes(action))
    .map(({ action }) => keyLabelForAction(action));
  return hints.filter(({ key }) => !onlyInPane.includes(key) || key === 'Esc');
}

/** Returns the pane of a change. If an open dialog repeats the text of a check, the panel's own copy is hidden. */
function changePane(context: ScreenContext, panel: Panel, dialogLines: readonly Line[] | null): PaneContent {
  const quoted = currentDialog(context)?.quotes;
  const unquoted = panel.lines.filter(({ text, indent }) => {
    const isQuotedByDialog = indent && text !== '' && text === quoted;
    return !isQuotedByDialog;
  });
  // That may leave two blank lines in a row.
  const lines = unquoted.filter(({ text }, index) => text !== '' || unquoted[index - 1]?.text !== '');
  return panelPane({ ...panel, lines }, context.columns, dialogLines);
}

/** The actions whose label on the key bar says enough. */
const obviousActions = ['ticket', 'cancel', 'copy', 'close', 'pause', 'check'];

/** Returns the lines as they are, and then with ever fewer of their last blank lines. */
const tighterForms = (lines: Panel['lines']): readonly Panel['lines'][] => {
  const blanks = lines.flatMap(({ text }, at) => (text === '' ? at : []));
  return [
    lines,
    ...blanks.toReversed().map((from) => lines.filter(({ text }, at) => text !== '' || at < from)),
  ];
};

const shortened = (lines: Panel['lines']): Panel['lines'] =>
  lines.flatMap((source) => {
    if (source.short === undefined) return source;
    return source.short === '' ? [] : { ...source, text: source.short, commands: undefined };
  });

/**
 * Returns a panel without its obvious keys, then without blank lines, and at last with its short texts, if that spares
 * the scrolling. The first two also make room for the `below` lines under it.
 */
function fitPanel(context: ScreenContext, panel: Panel, room: number, below: number): Panel {
  const actions = panel.actions.map((offer) =>
    obviousActions.includes(offer.action) ? { ...offer, does: '' } : offer,
  );
  const formsOf = (given: Panel['lines']) =>
    tighterForms(given).map((lines) => ({ ...panel, actions, lines }));
  const fits = (height: number) => (form: Panel) => paneHeight(changePane(context, form, null)) <= height;
  const whole = [panel, ...formsOf(panel.lines)];
  return (
    whole.find(fits(room - below)) ??
    whole.find(fits(room)) ??
    formsOf(shortened(panel.lines)).find(fits(room)) ??
    panel
  );
}

/** Returns the text for a ticket. It has the warnings that the last screen only counts. */
function copiedText({ run, log }: ChangeState, { lines }: Panel): string {
  const warnings =
    run.ended?.how === 'finished' ? planWarnings(log).map((text) => `Accepted in the plan: ${text}`) : [];
  return [fullTitle(run), ...lines.map(({ text }) => text.trimEnd()), ...warnings].join('\n');
}

/**
 * Lays out the progress of a change: a one-line summary above the pane, and the checklist beside the pane (on a wide
 * screen) or below it. A plan has neither. Returns the height left for the pane, and a function that adds both.
 */
function layOutProgress(context: ScreenContext, change: ChangeState) {
  const { columns } = context;
  const height = bodyHeight(context);
  const isPlan = change.run.lock.kind === 'none';
  const isWide = columns >= wideColumns && height >= minFramedHeight;
  const checklistShowsTitle = isWide && titleBeside(change, columns) !== null;
  const omitsSummary = isPlan || checklistShowsTitle || height <= minFramedHeight;
  const lineAbove = omitsSummary ? null : taskLine(change, columns);
  const room = height - (lineAbove === null ? 0 : 1);
  const withProgress = (body: FocusBody): FocusBody => {
    if (isPlan) return body;
    if (isWide) return { ...body, above: lineAbove, aside: progressBeside(context, change, room) };
    const free = room - (body.pane ? paneHeight(body.pane) : 0) - body.below.length;
    return { ...body, above: lineAbove, bottom: progressBelow(context, change, free) };
  };
  return { room, withProgress };
}

/**
 * Draws the screen of a change or plan: a pane with what to decide or wait for, the checklist beside or below
 * it, and the checks below it if they were opened. `dialogLines`: the lines of an open dialog, which are drawn
 * inside the pane.
 */
export function changeScreen(
  context: ScreenContext,
  at: ScreenOf<'change'>,
  dialogLines: readonly Line[] | null = null,
): Drawing {
  const { change, columns } = context;
  if (change === null || context.panel === null)
    return createDrawing(placeholderBody('Checking the hosts…'), keyHints(context));

  const { room, withProgress } = layOutProgress(context, change);
  const isPlan = change.run.lock.kind === 'none';
  const below = isPlan ? [] : linesBelowPane(context, change.run, context.panel);
  const whole = context.panel;
  const panel = dialogLines === null ? fitPanel(context, whole, room, below.length) : whole;
  const pane = changePane(context, panel, dialogLines);
  // What the copy key copies.
  const subject = {
    name: 'the change',
    text: () => copiedText(change, whole),
  };
  if (dialogLines !== null) {
    const { body, cut } = showQuestion(pane, dialogLines.length, room, below);
    return createDrawing(withProgress(body), keyHints(context), { cut, subject });
  }

  const checks =
    at.open === 'checks'
      ? [explainedRowLines, affectedLines, checkLines].flatMap((draw) => draw(change, mainPaneWidth(columns)))
      : [];
  // The list of checks replaces a pane that leaves it no room.
  const showsOnlyChecks = checks.length > 0 && room - paneHeight(pane) < roomForChecks;
  const collapsedPane: PaneContent = {
    ...pane,
    frame: 'none',
    lines: [line(' v: back to the question ', 'inverse')],
  };
  const isInProgress = change.run.ended === null;
  const belowWithChecks = checks.length > 0 ? [...below, blank, ...checks] : below;
  const content = showsOnlyChecks ? { pane: collapsedPane, below: checks } : { pane, below: belowWithChecks };
  const { body, page, maxScroll, isUnread } = scrollPane(
    content.pane,
    content.below,
    room,
    at.scroll ?? 0,
    isInProgress ? 'read to the end to decide' : 'more lines',
  );

  // The question is `cut` off, and can't be confirmed, while the checks hide it or it isn't scrolled to its end.
  const cut = showsOnlyChecks || (isInProgress && isUnread);
  const readOn = isUnread ? [{ key: 'Space', label: 'read on', isEssential: true }] : [];
  const isPaneEndHidden = isUnread || body.pane === null;
  const keys = [...readOn, ...changeKeyHints(context, panel, { cut, isPaneEndHidden })];
  return createDrawing(withProgress(body), keys, { page, maxScroll, cut, subject });
}
