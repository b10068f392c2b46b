import type { Confirmation } from '../../journal/entry.ts';
import type { Step } from '../procedures/procedure.ts';
import type { Run, StepPhase } from '../run/run.ts';
import { hostCount, titleOf } from '../run/stages.ts';
import { effects, shownEffects } from './effects.ts';
import { act, backAction, inside, leaving, type Panel, panel, skipAction } from './panel.ts';
import { hostName, lower, shortTitle, withNames } from './titles.ts';
import { undoOf, undoSentences } from './undo.ts';

type Ready = Extract<StepPhase, { phase: 'ready' }>;

const askedSteps = (steps: readonly Step[], step: Step, { shown }: Ready): readonly Step[] =>
  step.confirm.kind === 'type' ? [step] : steps.filter(({ id }) => shown.has(id));

/** What a person confirms by an answer to the question. `isForAll`: not only for its first step. */
export const confirmationFor = (run: Run, step: Step, phase: Ready, isForAll: boolean): Confirmation => {
  const steps = run.procedure.steps(run.notes);
  const asked = askedSteps(steps, step, phase);
  return {
    question: withNames(run, `${titleOf(asked, steps)}?`),
    shown: shownEffects(run, isForAll ? asked : [step]),
    ...(step.confirm.kind === 'type' && { typed: step.confirm.word }),
    ...(!isForAll && hostCount(asked) > 1 && { only: step.on ?? '' }),
  };
};

export const questionPanel = (run: Run, steps: readonly Step[], step: Step, phase: Ready): Panel => {
  const isTyped = step.confirm.kind === 'type';
  const group = askedSteps(steps, step, phase);
  const many = hostCount(group) > 1;
  const host = hostName(run, step.on ?? '');
  const title = titleOf(group, steps);
  const undo = undoSentences(group.map((one) => ({ on: one.on ?? '', undo: undoOf(one, run.world) })));
  return panel(
    'decision',
    isTyped ? "your decision: can't be undone" : 'your decision',
    [`${title}?`, '', ...effects(run, group), inside(step.why)],
    [
      step.action.kind === 'human'
        ? act('yes', step.action.when, step.action.when.replace(/:.*$/, ''))
        : act('yes', `${lower(title)}${many ? ', one after the other' : ''}`, shortTitle(title)),
      ...(many ? [act('first', `only ${host}, then ask again`, `only ${host}`)] : []),
      ...backAction(run, step),
      ...skipAction(run, step, many),
      { ...leaving(run), does: '' },
    ],
    isTyped ? [] : [`Undo: ${undo.join(' ')}`],
  );
};
