import type { Run, StepPhase } from '../run.ts';
import { hostCount, titleOf } from '../stages.ts';
import type { Step } from '../step.ts';
import { hostName, lower, shortTitle } from '../titles.ts';
import { effects } from './effects.ts';
import type { Panel } from './panel.ts';
import { act, inside, leaving, panel, skipAction } from './panel.ts';

export const questionPanel = (
  run: Run,
  steps: readonly Step[],
  step: Step,
  { shown }: Extract<StepPhase, { phase: 'ready' }>,
): Panel => {
  const isTyped = step.confirm.kind === 'type';
  const group = isTyped ? [step] : steps.filter(({ id }) => shown.has(id));
  const many = hostCount(group) > 1;
  const host = hostName(run, step.on ?? '');
  const title = titleOf(group, steps);
  const undo =
    many && step.file !== undefined
      ? 'Undo: the old file is kept next to the new one.'
      : `Undo: ${step.undo}${many && !step.undo.startsWith('Nothing') ? ' The same on the others.' : ''}`;
  return panel(
    'decision',
    isTyped ? "your decision: can't be undone" : 'your decision',
    [`${title}?`, '', ...effects(run, group), inside(step.why)],
    [
      step.action.kind === 'human'
        ? act('yes', step.action.when, step.action.when.replace(/:.*$/, ''))
        : act('yes', `${lower(title)}${many ? ', one after the other' : ''}`, shortTitle(title)),
      ...(many ? [act('first', `only ${host}, then ask again`, `only ${host}`)] : []),
      ...skipAction(run, step, many),
      { ...leaving(run), does: '' },
    ],
    isTyped ? [] : [undo],
  );
};
