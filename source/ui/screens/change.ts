import { plural } from '../../base/text/formatting.ts';
import type { Panel } from '../../change/describe/panel.ts';
import { formatForDisplay, fullTitle } from '../../change/describe/titles.ts';
import { withPlannedState } from '../../change/engine/open-run.ts';
import type { Run } from '../../change/engine/run.ts';
import {
  buildStages,
  type Stage,
  stageNumber,
  stagePosition,
  stagesToConfirm,
} from '../../change/engine/stages.ts';
import { dangerDuringChange } from '../../findings/index.ts';
import { formatStepPosition } from '../../lock/record.ts';
import type { ChangeState } from '../../session/change/model.ts';
import { alignLeftRight, boxWidth, drawBox, sideBySide, wideColumns, wrapWithLabel } from '../canvas/box.ts';
import type { Tone } from '../canvas/palette.ts';
import { panelBox } from '../canvas/panel-box.ts';
import { blank, exactWrap, type Line, line, span } from '../canvas/spans.ts';
import { bodyHeight, type Drawing, fullScreen } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import { currentDialog, type ScreenContext } from '../screen-context.ts';
import type { ScreenOf } from '../ui-state.ts';

const phaseSigns: Readonly<Record<Stage['phase'], readonly [sign: string, tone: Tone]>> = {
  waiting: ['·', 'plain'],
  checking: ['▸', 'strong'],
  blocked: ['▲', 'warning'],
  ready: ['▸', 'strong'],
  running: ['▸', 'strong'],
  verifying: ['▸', 'strong'],
  uncertain: ['?', 'warning'],
  failed: ['✖', 'critical'],
  done: ['✔', 'good'],
  skipped: ['–', 'plain'],
};

/** Draws the checklist of a change as a column, with one line for each stage. */
function stageColumn({ run: given, reason }: ChangeState): readonly Line[] {
  const run = withPlannedState(given);
  const stages = buildStages(run);
  return [
    alignLeftRight([span(fullTitle(run), 'strong')], reason, 42),
    ...stages.map((stage): Line => {
      const { phase, title, note } = stage;
      const [sign, tone] = phaseSigns[phase];
      return alignLeftRight(
        [
          span(`${sign} `, tone),
          span(`${stageNumber(stages, stage) ?? ' '} ${formatForDisplay(run, title)}`),
        ],
        note,
        42,
      );
    }),
  ];
}

/** Draws the progress of a change in one line, for a terminal without room for the column. */
function stageLine(model: ChangeState): Line {
  const run = withPlannedState(model.run);
  const stages = buildStages(run);
  const where = run.ended?.how === 'finished' ? '' : formatStepPosition(stagePosition(stages, run.at));
  return [
    span(` ${fullTitle(run)}`, 'strong'),
    span(`${where && '   '}${where}   `),
    ...stagesToConfirm(stages).map(({ phase }) => span(`${phaseSigns[phase][0]} `, phaseSigns[phase][1])),
  ];
}

/** Draws all checks of the current step. Those that don't pass come first. */
function checkLines(model: ChangeState, columns: number): readonly Line[] {
  const phase = model.run.phases[model.run.at];
  const checks = phase !== undefined && 'checks' in phase ? phase.checks : [];
  const open = checks.filter(({ level }) => level !== 'pass');
  const tones = { pass: 'good', warn: 'warning', block: 'critical', unknown: 'info' } as const;
  const marks = { pass: ' ✔ ', warn: ' ▲ ', block: ' ✖ ', unknown: ' ? ' };
  return [
    line(' CHECKS', 'strong'),
    ...[...open, ...checks.filter((one) => !open.includes(one))].flatMap(({ level, title, because }) => {
      const text = formatForDisplay(model.run, level === 'pass' ? title : because);
      return wrapWithLabel(span(marks[level], tones[level]), text, columns - 2);
    }),
    ...(checks.length === 0 ? [line('   none now')] : []),
  ];
}

/** Draws the lines under the box: what is dangerous now, how many checks passed, and how to undo the step. */
function linesBelowBox({ model: { view }, columns }: ScreenContext, run: Run, panel: Panel): readonly Line[] {
  const danger = dangerDuringChange(view);
  const isResetLockedOut =
    danger?.id === 'removed-came-back' && danger.suggestedChange && run.ended?.how !== 'finished';
  const remedy = isResetLockedOut ? 'Stop weave there now, and reset it after this change.' : danger?.remedy;
  const phase = run.phases[run.at];
  const isAsked = run.ended === null && (phase?.phase === 'ready' || phase?.phase === 'blocked');
  const passed = isAsked ? phase.checks.filter(({ level }) => level === 'pass').length : 0;
  const say = (text: string, tone?: Tone) => wrapWithLabel(' ', text, boxWidth(columns) + 1, tone);
  return [
    ...(danger ? say(`✖ ${danger.title}. ${danger.because} ${remedy}`, 'critical') : []),
    ...(passed > 0 ? [line(` ✔ ${plural(passed, 'check')} passed just now (v)`, 'good')] : []),
    ...panel.below.flatMap((text) =>
      text.startsWith(' ') ? exactWrap(text, columns - 1).map((part) => line(` ${part}`)) : say(text),
    ),
  ];
}

/**
 * Returns a function that tells whether a panel is wholly on a screen of this size. It leaves room for the header, the line
 * above the box, a notice and the key bar.
 */
export const fitsOnScreen =
  (columns: number, height: number) =>
  (panel: Panel): boolean =>
    drawBox(panelBox(panel, columns), columns).length <= height - 4;

/**
 * Draws the screen of a change or plan: a box with what to decide or wait for, the checklist beside it, and the checks
 * below it if they were opened. `field`: the lines of an open dialog, which are drawn inside the box.
 */
export function changeScreen(
  context: ScreenContext,
  at: ScreenOf<'change'>,
  field: readonly Line[] | null = null,
): Drawing {
  const { change: model, panel, columns } = context;
  if (model === null || panel === null)
    return fullScreen(context, [blank, line(' Checking the hosts…')], keyBar(context, 'change'));
  const planning = model.run.lock.kind === 'none';
  const room = bodyHeight(context) - 1;
  const asked = currentDialog(context)?.about[0] ?? '';
  // A question that quotes a line of the box takes its place.
  const lines = panel.lines
    .filter(({ text, indent }) => !indent || text === '' || !asked.endsWith(`? ${text}`))
    .filter(({ text }, index, all) => text !== '' || all[index - 1]?.text !== '');
  const box = drawBox(panelBox({ ...panel, lines }, columns, field), columns);
  const opened = at.open === 'checks' ? checkLines(model, columns) : [];

  // The box stays, and what is below it scrolls.
  const beside = sideBySide(box, planning ? [] : stageColumn(model), columns);
  let fixed: readonly Line[] = beside.slice(0, box.length);
  let scrolling: readonly Line[] = [
    ...beside.slice(box.length),
    ...(planning ? [] : linesBelowBox(context, model.run, panel)),
    ...(opened.length === 0 ? [] : [blank, ...opened]),
  ];
  let cut = false;
  if (field !== null) {
    // The question is at the end of the box.
    fixed = fixed.slice(-room);
    cut = field.length + 1 > room;
  } else if (opened.length > 0 && room - box.length < 6) {
    // The list of checks replaces a box that leaves it no room.
    fixed = [line(' v: back to the question', 'inverse'), blank];
    scrolling = opened;
    cut = true;
  } else if (box.length > room || (box.length < room && room - box.length < Math.min(6, scrolling.length))) {
    // Where little room is left below the box, all scrolls together.
    scrolling = [...fixed, ...scrolling];
    fixed = [];
  }

  const space = Math.max(0, room - fixed.length);
  const maxScroll = Math.max(0, scrolling.length - space);
  const scroll = Math.min(at.scroll ?? 0, maxScroll);
  const shown = scrolling.slice(scroll, scroll + space);
  const unread = model.run.ended === null && fixed.length === 0 && scroll + space < box.length;
  if (unread || (scroll < maxScroll && space > 0))
    shown[shown.length - 1] = line(
      unread ? ' read to the end to decide (Space)' : ` ${maxScroll - scroll + 1} more lines (Space)`,
      'inverse',
    );
  cut ||= unread;

  // What isn't on the screen can't be confirmed, so the key bar doesn't offer it.
  const offered = panel.actions.filter(({ action }) => !cut || !['yes', 'first', 'accept'].includes(action));
  const bar = keyBar({ ...context, panel: { ...panel, actions: offered } }, field ? 'dialog' : 'change');
  const top = columns >= wideColumns || planning ? blank : stageLine(model);
  return fullScreen(context, [top, ...fixed, ...shown], bar, {
    page: Math.max(1, space),
    maxScroll,
    cut,
    subject: {
      name: 'the change',
      text: [fullTitle(model.run), ...panel.lines.map(({ text }) => text.trimEnd())].join('\n'),
    },
  });
}
