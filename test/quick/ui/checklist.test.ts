import { expect, it } from 'vitest';
import { runningChange } from '../../../source/change/procedures/index.ts';
import { frameHeight } from '../../../source/ui/pane-content.ts';
import type { ScreenContext } from '../../../source/ui/screen-context.ts';
import { progressBelow } from '../../../source/ui/screens/checklist.ts';
import { plainText } from '../../../source/ui/text/spans.ts';
import { hostState, silent } from '../../support/cluster/host-state.ts';
import { host } from '../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../support/plans/played-change.ts';
import { modelOf } from '../../support/screens/models.ts';

it('shows a wrapped step with its host or not at all, at any height', () => {
  const change = playChange(procedureFor('add-peer', host('h6')));
  change.toQuestion();
  const narrow = { model: modelOf([]), columns: 37 } as ScreenContext;
  const checklistOf = (lineCount: number): string => {
    const [checklist] = progressBelow(narrow, change.snapshot(), frameHeight + lineCount);
    return checklist?.lines.map(plainText).join('\n') ?? '';
  };
  const checklists = Array.from({ length: 15 }, (_, lineCount) => checklistOf(lineCount));
  const withStep = checklists.filter((text) => text.includes('Test traffic of'));
  expect(withStep).not.toEqual([]);
  for (const text of withStep) expect(text).toMatch(/Test traffic of +automatic\n +h6/);
});

it.each([
  ['whose weave does not run yet', 'weave', 'joining'],
  ['that has died', 'ssh', 'no answer'],
] as const)('shows the state of a new host %s', (_, layer, state) => {
  const change = playChange(procedureFor('add-peer', host('h6')));
  const model = modelOf([]);
  const outside = [hostState(host('h6'), silent({ layer }))];
  const view = { ...model.view, outside, change: runningChange('add-peer', host('h6')) };
  const screen = { model: { ...model, view }, columns: 100 } as unknown as ScreenContext;
  const [, peers] = progressBelow(screen, change.snapshot(), 20);
  expect(peers?.lines.map(plainText).join()).toContain(state);
});
