import { lowerFirst } from '../../base/text/formatting.ts';
import type { Confirmation } from '../../journal/entry.ts';
import type { PhaseOf, Run } from '../engine/run.ts';
import { stepsOf } from '../engine/run-steps.ts';
import { hostCount, titleOf } from '../engine/stages.ts';
import type { Step } from '../steps/step.ts';
import { effects, shownEffects, undoOf, undoSentences } from './effects.ts';
import { act, backAction, inside, leaving, type Panel, panel, skipAction } from './panel.ts';
import { hostName, shortTitle, withNames } from './titles.ts';

type Ready = PhaseOf<'ready'>;

/** Returns the steps that one question covers. A step that needs a typed word is always asked alone. */
const askedSteps = (run: Run, step: Step, { shown }: Ready): readonly Step[] =>
  step.confirm.kind === 'type' ? [step] : stepsOf(run).filter(({ id }) => shown.has(id));

/**
 * Builds the log's record of a confirmation: the question and the effects that were confirmed. `isForAll`: the answer
 * covers all steps of the question, not only the first.
 */
export const confirmationFor = (run: Run, step: Step, phase: Ready, isForAll: boolean): Confirmation => {
  const asked = askedSteps(run, step, phase);
  return {
    question: withNames(run, `${titleOf(run, asked)}?`),
    shown: shownEffects(run, isForAll ? asked : [step]),
    ...(step.confirm.kind === 'type' && { typed: step.confirm.word }),
    ...(!isForAll && hostCount(asked) > 1 && { only: step.on ?? '' }),
  };
};

/** Builds the panel that asks to confirm a step or a group of steps, with their effects and how to undo them. */
export const questionPanel = (run: Run, step: Step, phase: Ready): Panel => {
  const isTyped = step.confirm.kind === 'type';
  const group = askedSteps(run, step, phase);
  const many = hostCount(group) > 1;
  const host = hostName(run, step.on ?? '');
  const title = titleOf(run, group);
  const undo = undoSentences(group.map((one) => ({ on: one.on ?? '', undo: undoOf(one, run.context) })));
  const weight = step.action.kind === 'human' ? 'only you can check this' : "can't be undone";
  return panel(
    'decision',
    isTyped ? `your decision: ${weight}` : 'your decision',
    [`${title}?`, '', ...effects(run, group), inside(step.why)],
    [
      step.action.kind === 'human'
        ? act('yes', step.action.when, step.action.when.replace(/:.*$/, ''))
        : act('yes', `${lowerFirst(title)}${many ? ', one after the other' : ''}`, shortTitle(title)),
      ...(many ? [act('first', `only ${host}, then ask again`, `only ${host}`)] : []),
      ...backAction(run, step),
      ...skipAction(run, step, many),
      { ...leaving(run), does: '' },
    ],
    isTyped ? [] : [`Undo: ${undo.join(' ')}`],
  );
};
