import { describe, expect, it } from 'vitest';
import { planPage, planScripts } from '../../../../source/change/describe/plan.ts';
import type { ChangeKind } from '../../../../source/change/procedures/index.ts';
import { host, worldOf } from '../../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../../support/plans/played-change.ts';
import { addFixture } from '../../../support/plans/recorded-changes.ts';

const seen = (kind: ChangeKind, name: string) => {
  const procedure = procedureFor(kind, host(name));
  const plan = playChange(procedure, { plan: true });
  plan.pass(3);
  const { context } = plan.snapshot().run;
  if (context === null) throw new Error('nobody looked');
  return { procedure, context };
};
const pageOf = (kind: ChangeKind, name: string): string => {
  const { procedure, context } = seen(kind, name);
  return planPage(procedure, context).join('\n');
};

describe('a plan', () => {
  it('fits on a screen, and says each thing once', async () => {
    const page = pageOf('add-peer', 'h6');
    expect(page.split('\n').length).toBeLessThan(50);
    await expect(`${page}\n`).toMatchFileSnapshot('../../../golden/plan-add.txt');
  });

  it('names what is in the way, the word to type, and leaves out what needs no change', async () => {
    await expect(`${pageOf('remove-peer', 'h3')}\n`).toMatchFileSnapshot('../../../golden/plan-remove.txt');
    const { procedure, context } = seen('add-peer', 'h6');
    const alone = worldOf({
      looks: Object.fromEntries(context.view.peers.map(({ id }) => [id, null])),
      outside: { [host('h6')]: null },
      readings: [...addFixture().readings.values()],
    });
    expect(planPage(procedure, alone).join('\n')).toMatch(/^(✖ blocked|\? not known): /m);
  });

  it('numbers the steps that a person confirms, as the console does', () => {
    const { procedure, context } = seen('add-peer', 'h6');
    expect(pageOf('add-peer', 'h6').match(/^\d+/gm)).toEqual(['1', '2', '3', '4']);
    const numbers = planScripts(procedure, context)
      .join('\n')
      .match(/(?<=^# )\d+\/\d+/gm);
    expect([...new Set(numbers)]).toEqual(['1/4', '2/4', '3/4', '4/4']);
  });

  it('has the scripts of all steps exactly as they are sent', () => {
    const { procedure, context } = seen('remove-peer', 'h3');
    const scripts = planScripts(procedure, context).join('\n');
    expect(scripts).toMatch(/^# 1\/\d+ .* \[on 10\.77\.0\.13\]\nsh -c /m);
    expect(scripts.match(/^# /gm)).toHaveLength(procedure.steps({}).length);
  });
});
