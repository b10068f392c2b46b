import { expect, it } from 'vitest';
import { frameHeight } from '../../../source/ui/pane-content.ts';
import type { ScreenContext } from '../../../source/ui/screen-context.ts';
import { progressBelow } from '../../../source/ui/screens/checklist.ts';
import { plainText } from '../../../source/ui/text/spans.ts';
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
  const withStep = checklists.filter((text) => text.includes('Connect'));
  expect(withStep).not.toEqual([]);
  for (const text of withStep) expect(text).toMatch(/Connect 5 peers to +optional\n +h6/);
});
