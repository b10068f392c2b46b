import { plural } from '../../base/text/words.ts';
import type { Panel } from '../../change/describe/panel.ts';
import { fullTitle, withNames } from '../../change/describe/titles.ts';
import { withPlannedNotes } from '../../change/engine/open-run.ts';
import type { Run } from '../../change/engine/run.ts';
import { confirmedStages, numberOf, placeIn, type Stage, stagesOf } from '../../change/engine/stages.ts';
import { dangerDuringChange } from '../../findings/index.ts';
import { placeWords } from '../../lock/record.ts';
import type { ChangeState } from '../../session/change/model.ts';
import { boxWidth, drawBox, labelled, sideBySide, spread, wideColumns } from '../canvas/box.ts';
import type { Tone } from '../canvas/palette.ts';
import { panelBox } from '../canvas/panel-box.ts';
import { blank, type Line, line, span } from '../canvas/spans.ts';
import { type Drawing, fullScreen, roomFor } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import { dialogOf, type ScreenContext } from '../screen-context.ts';
import type { ScreenOf } from '../ui-state.ts';

const signs: Readonly<Record<Stage['phase'], readonly [sign: string, tone: Tone]>> = {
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

/** The steps in a column of their own. */
function stageColumn({ run: given, reason }: ChangeState): readonly Line[] {
  const run = withPlannedNotes(given);
  const stages = stagesOf(run);
  return [
    spread([span(fullTitle(run), 'strong')], reason, 42),
    ...stages.map((stage): Line => {
      const { phase, title, note } = stage;
      const [sign, tone] = signs[phase];
      return spread(
        [span(`${sign} `, tone), span(`${numberOf(stages, stage) ?? ' '} ${withNames(run, title)}`)],
        note,
        42,
      );
    }),
  ];
}

/** The same in one line, where there is no room for a column. */
function stageLine(model: ChangeState): Line {
  const run = withPlannedNotes(model.run);
  const stages = stagesOf(run);
  const where = run.ended?.how === 'finished' ? '' : placeWords(placeIn(stages, run.at));
  return [
    span(` ${fullTitle(run)}`, 'strong'),
    span(`${where && '   '}${where}   `),
    ...confirmedStages(stages).map(({ phase }) => span(`${signs[phase][0]} `, signs[phase][1])),
  ];
}

/** All checks of the step at hand; what doesn't pass comes first. */
function checkLines(model: ChangeState, columns: number): readonly Line[] {
  const phase = model.run.phases[model.run.at];
  const checks = phase !== undefined && 'checks' in phase ? phase.checks : [];
  const open = checks.filter(({ level }) => level !== 'pass');
  const tones = { pass: 'good', warn: 'warning', block: 'critical', unknown: 'info' } as const;
  const marks = { pass: ' ✔ ', warn: ' ▲ ', block: ' ✖ ', unknown: ' ? ' };
  return [
    line(' CHECKS', 'strong'),
    ...[...open, ...checks.filter((one) => !open.includes(one))].flatMap(({ level, title, because }) => {
      const text = withNames(model.run, level === 'pass' ? title : because);
      return labelled(span(marks[level], tones[level]), text, columns - 2);
    }),
    ...(checks.length === 0 ? [line('   none now')] : []),
  ];
}

/** Under the box: what is dangerous now, the checks that passed, and how to undo the step. */
function factLines({ model: { view }, columns }: ScreenContext, run: Run, panel: Panel): readonly Line[] {
  const danger = dangerDuringChange(view);
  const isResetLockedOut = danger?.id === 'removed-came-back' && danger.cure && run.ended?.how !== 'finished';
  const remedy = isResetLockedOut ? 'Stop weave there now, and reset it after this change.' : danger?.remedy;
  const phase = run.phases[run.at];
  const isAsked = run.ended === null && (phase?.phase === 'ready' || phase?.phase === 'blocked');
  const passed = isAsked ? phase.checks.filter(({ level }) => level === 'pass').length : 0;
  const say = (text: string, tone?: Tone) => labelled(' ', text, boxWidth(columns) + 1, tone);
  return [
    ...(danger ? say(`✖ ${danger.title}. ${danger.because} ${remedy}`, 'critical') : []),
    ...(passed > 0 ? [line(` ✔ ${plural(passed, 'check')} passed just now (v)`, 'good')] : []),
    ...panel.below.flatMap((text) => say(text)),
  ];
}

/** The change: what to decide or to wait for, the steps beside it, and below it what was opened. `field`: a question about it. */
export function changeScreen(
  scene: ScreenContext,
  at: ScreenOf<'change'>,
  field: readonly Line[] | null = null,
): Drawing {
  const { change: model, panel, columns } = scene;
  if (model === null || panel === null)
    return fullScreen(scene, [blank, line(' Checking the hosts…')], keyBar(scene, 'change'));
  const planning = model.run.lock.kind === 'none';
  const room = roomFor(scene) - 1;
  const asked = dialogOf(scene)?.about[0] ?? '';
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
    ...(planning ? [] : factLines(scene, model.run, panel)),
    ...(opened.length === 0 ? [] : [blank, ...opened]),
  ];
  let cut = false;
  if (field !== null) {
    // The question is at the end of the box.
    fixed = fixed.slice(-room);
    cut = field.length + 1 > room;
  } else if (opened.length > 0 && room - box.length < 6) {
    // What was opened takes the place of a box that leaves it no room.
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
  const bar = keyBar({ ...scene, panel: { ...panel, actions: offered } }, field ? 'dialog' : 'change');
  const top = columns >= wideColumns || planning ? blank : stageLine(model);
  return fullScreen(scene, [top, ...fixed, ...shown], bar, {
    page: Math.max(1, space),
    maxScroll,
    cut,
    subject: {
      name: 'the change',
      text: [fullTitle(model.run), ...panel.lines.map(({ text }) => text.trimEnd())].join('\n'),
    },
  });
}
