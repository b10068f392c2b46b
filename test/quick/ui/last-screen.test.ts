import { expect, it } from 'vitest';
import { summarizeDowntimes } from '../../../source/change/applications/downtimes.ts';
import type { LoggedDowntime } from '../../../source/journal/outage.ts';
import type { ChangeState } from '../../../source/session/change/model.ts';
import { draw } from '../../../source/ui/draw.ts';
import { host } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { screens } from '../../support/screens/samples.ts';
import { frame, plain, type Shown, screenContextFor } from '../../support/screens/scenes.ts';

function doneWith(amend: (state: ChangeState) => Partial<ChangeState>): Shown {
  const shown = screens.done?.();
  if (!shown?.change) throw new Error('There is no such sample.');
  const state = shown.change.snapshot();
  return { ...shown, change: { ...shown.change, snapshot: () => ({ ...state, ...amend(state) }) } };
}

const textOn = (shown: Shown) => frame(shown, 80, 24).map(plain).join('\n');

it.each<[string, ChangeState['lockExit'], RegExp]>([
  ['is being released', 'releasing', /^(?!.*done).*Keep this terminal open/s],
  ['has stayed on a peer', { leftOn: [host('h2')] }, /done.*The lock could not be removed from h2/s],
])('says that the lock %s', (_, lockExit, expected) => {
  expect(textOn(doneWith(() => ({ lockExit })))).toMatch(expected);
});

it('counts a warning of the plan, and copies its text', () => {
  const warning = {
    kind: 'acknowledged',
    at: '',
    run: '',
    step: 'preflight',
    check: '',
    reason: 'It will hurt.',
  } as const;
  const shown = doneWith(({ log }) => ({ log: log.toSpliced(1, 0, warning) }));
  expect(textOn(shown)).toMatch(/^(?!.*will hurt).*Accepted +1 warning of the plan/s);
  expect(draw(screenContextFor(shown, 80, 24)).subject?.text()).toContain('It will hurt.');
});

const down = (name: string, seconds: number | null, more = {}): LoggedDowntime => ({
  host: 'a',
  name,
  seconds,
  ...more,
});

it.each<[string, LoggedDowntime[], string]>([
  ['a unit and its container', [down('db.service', 12), down('db', 25, { unit: 'db.service' })], 'db 25 s'],
  ['two outages', [down('db', 24), down('db', 25)], 'db 25 s'],
  ['one that is not back', [down('db', 24), down('db', null)], 'db not seen back'],
  ['one name on two hosts', [down('db', 5), down('db', 6, { host: 'b' })], 'db on b 6 s, db on a 5 s'],
  [
    'many',
    [1, 2, 3, 4, 5, 6].map((n) => down(`c${n}`, n)),
    '6 applications; longest: c6 6 s, c5 5 s, c4 4 s',
  ],
])('has one downtime for each application: %s', (_, downtimes, expected) => {
  expect(summarizeDowntimes(downtimes).map((summary) => textOf(summary(5)))).toEqual([expected]);
});
