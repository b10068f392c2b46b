import { expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { planPage } from '../../../source/change/describe/plan.ts';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import { describeOpenFindings } from '../../../source/findings/open-findings.ts';
import { failing, trafficTestOf } from '../../support/cluster/containers.ts';
import { host } from '../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../support/plans/played-change.ts';
import { changeOf, five, worldAt } from '../../support/plans/steps.ts';

const healthy = worldAt('18-golden-add/0-before');
const cutOff = { ...healthy().view, traffic: trafficTestOf(five.map(host), failing('none', host('h2'))) };
const hung = healthy({ reports: { h2: 'timeout' } }).view;

it.each<[string, typeof hung, ChangeKind, string, readonly string[]]>([
  ['nothing on a healthy cluster', healthy().view, 'add-peer', 'h6', []],
  [
    'that traffic fails',
    cutOff,
    'add-peer',
    'h6',
    ["Critical now: Containers on h2 can't reach other hosts."],
  ],
  ['that another peer hangs', hung, 'restart-peer', 'h1', ["Critical now: Weave on h2 doesn't respond."]],
  ['nothing that the change is the fix for', hung, 'restart-peer', 'h2', []],
  ['nothing about the peer that it removes', hung, 'remove-peer', 'h2', []],
])('a plan repeats %s', (_, view, kind, target, expected) => {
  expect(describeOpenFindings(view, { kind, target: host(target) }).map((text) => render(text))).toEqual(
    expected,
  );
});

it('stands first, on the screen and in print, and asks nothing', () => {
  const openFindings = ['Critical now: h2 is cut off.'];
  const plan = playChange(procedureFor('add-peer', host('h6')), { plan: true });
  plan.pass(3);
  const { run, steps, now } = plan.snapshot();
  const { kind, lines } = describeChange(run, steps, now, { openFindings: () => openFindings });
  const printed = planPage(changeOf('restart-peer', five, 'h1'), healthy(), { openFindings });
  expect(kind).toBe('plan');
  for (const page of [lines.map(({ text }) => text), printed])
    expect(page.join('\n')).toMatch(/^.*\?\n\n✖ Critical now: h2 is cut off\.\n/);
});
