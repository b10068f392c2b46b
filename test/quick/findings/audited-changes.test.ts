import { expect, it } from 'vitest';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { auditedChanges } from '../../../source/findings/timeline/audited-changes.ts';
import { FORCE_UNLOCK, type LockNote } from '../../../source/lock/note.ts';

const view = { cluster: 'prod', peers: [] } as unknown as ClusterView;
const START = '2027-01-04T10:00:00.000Z';
const END = '2027-01-04T11:00:00.000Z';

const taken: LockNote = {
  did: 'taken',
  id: 'abc',
  epoch: 1,
  who: 'anna@desk',
  procedure: 'restart-all',
  target: null,
  reason: 'CHG-1',
  startedAt: START,
  at: START,
};
const released = (more: Partial<LockNote>): LockNote => ({ ...taken, did: 'released', at: END, ...more });
const byBen = { epoch: 2, who: 'ben@laptop' };

it.each<[string, readonly LockNote[], object]>([
  ['done', [released({ outcome: 'finished' })], { end: 'finished', result: 'done', lastNoteAt: END }],
  [
    'finished with a problem',
    [released({ outcome: 'traffic' })],
    { end: 'finished', problem: 'traffic', result: 'finished, but traffic fails' },
  ],
  ['rolled back', [released({ outcome: 'rolled-back' })], { end: 'moved-on', result: 'rolled back' }],
  ['never called done without a note', [], { end: 'open', result: 'result not known' }],
  [
    'finished by a colleague',
    [released({ ...byBen, outcome: 'finished' })],
    { result: 'done', people: ['anna@desk', 'ben@laptop'] },
  ],
  [
    'force-unlocked',
    [released({ ...byBen, procedure: FORCE_UNLOCK, reason: 'stuck' })],
    { end: 'moved-on', result: 'force-unlocked by ben@laptop', people: ['anna@desk'] },
  ],
])('a change in the audit log is %s, although one peer has missed its end', (_, later, expected) =>
  expect(
    auditedChanges(view, { lock: { kind: 'free' }, audits: [[taken], [taken, ...later]] }),
  ).toMatchObject([{ id: 'abc', cluster: 'prod', reason: 'CHG-1', startedAt: START, ...expected }]),
);
