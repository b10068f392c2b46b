import { expect, it } from 'vitest';
import { formatLine } from '../../../../source/base/text/render.ts';
import { changeMarkdown, recordFacts } from '../../../../source/change/describe/record.ts';
import { type ChangeEvidence, reconcileRecord } from '../../../../source/change/history/reconcile.ts';
import { buildChangeRecord } from '../../../../source/change/history/record.ts';
import { type LockNote, noteOfRecord } from '../../../../source/lock/note.ts';
import { host } from '../../../support/cluster/world.ts';
import { lockRecord, playChange, procedureFor } from '../../../support/plans/played-change.ts';

/** Returns the result and the undo of an add whose log ends before this step. */
const reconciled = (step: string, evidence: ChangeEvidence) => {
  const change = playChange(procedureFor('add-peer', host('h6')));
  const record = buildChangeRecord(change.until(step, step === 'end' ? 'done' : 'ready').snapshot().log);
  if (record === null) throw new Error('The change has no log.');
  const { result, undo } = reconcileRecord(record, evidence);
  return [result, undo.map(formatLine).join('\n')];
};

const free = { kind: 'free' };
const taken = noteOfRecord('taken', lockRecord);
const byBen = { ...lockRecord, epoch: 2, who: 'ben@desk' };
const released = (more: Partial<LockNote>): LockNote => ({ ...noteOfRecord('released', byBen), ...more });
const finished = released({ outcome: 'finished', undo: ['weave-console remove h6 {cluster}'] });
const later = (procedure: string, outcome = 'finished') => released({ id: 'later', procedure, outcome });
const after = (...notes: readonly LockNote[]) => ({ lock: free, audits: [[taken, ...notes]] });
const withheld = /^Not offered: [^\n]*$/;

it.each<readonly [string, ChangeEvidence, string, RegExp]>([
  ['the peers were not asked', { lock: null }, 'not finished', withheld],
  ['it is left behind', { lock: { kind: 'left-behind', record: lockRecord } }, 'not finished', /rm \/etc/],
  [
    'ben has it',
    { lock: { kind: 'held', record: byBen } },
    'interrupted, then resumed by ben@desk',
    withheld,
  ],
  ['only the lock is gone', { lock: free }, 'interrupted, then finished or unlocked', withheld],
  ['ben finished it', after(finished), 'done', /^weave-console remove h6( --cluster \w+)?$/],
  ['an earlier release finished it', after(released({ outcome: 'finished' })), 'done', /^Not known here/],
  ['traffic fails', after({ ...finished, outcome: 'traffic' }), 'finished, but traffic fails', /remove h6/],
  ['ben rolled it back', after(released({ outcome: 'rolled-back' })), 'rolled back', /^Nothing to undo/],
  [
    'ben unlocked it',
    after(released({ procedure: 'break-lock' })),
    'not finished, force-unlocked by ben@desk',
    withheld,
  ],
  ['another change followed', after(finished, later('remove-peer')), 'done', withheld],
  [
    'one peer has another undo',
    { lock: free, audits: [[finished], [{ ...finished, undo: ['  reboot'] }]] },
    'done',
    /^Not known here/,
  ],
  [
    'only one of three peers has the undo',
    { lock: free, audits: [[taken], [taken], [taken, finished, finished]] },
    'done',
    /^Not known here/,
  ],
  [
    'two of three peers have the undo',
    { lock: free, audits: [[taken], [taken, finished], [taken, finished]] },
    'done',
    /^weave-console remove h6/,
  ],
])('the record of an interrupted change: %s', (_, evidence, result, undo) => {
  expect(reconciled('launch', evidence)).toEqual([result, expect.stringMatching(undo)]);
});

it.each<readonly [string, ChangeEvidence, RegExp]>([
  ['nothing followed', after(), /^Remove h6 again/],
  ['a restart followed', after(later('restart-peer')), /^Remove h6 again/],
  ['a change was rolled back', after(later('set', 'rolled-back')), /^Remove h6 again/],
  ['a removal followed', after(later('remove-peer')), withheld],
  ['another change is running', { lock: { kind: 'held', record: { ...byBen, id: 'later' } } }, withheld],
  ['the peers were not asked', { lock: null }, /^It is not known whether .*\nRemove h6 again/],
])('the undo of a finished change: %s', (_, evidence, undo) => {
  expect(reconciled('end', evidence)).toEqual(['done', expect.stringMatching(undo)]);
});

/** Returns some rows of the ticket of a restart whose console was killed while weave was stopped. */
function ticket(evidence: ChangeEvidence): readonly string[] {
  const change = playChange(procedureFor('restart-peer', host('h2')));
  const log = change.until('stop', 'running').snapshot().log;
  const outages = [{ host: host('h2'), announced: 5, since: null, seconds: null, startCommand: 'start' }];
  const record = buildChangeRecord([...log.slice(0, -1), { ...log[log.length - 1], outages }] as typeof log);
  if (record === null) throw new Error('The change has no log.');
  return recordFacts(reconcileRecord(record, evidence))
    .filter(([name]) => /^(Warning|Outage|Last steps)/.test(name))
    .map((row) => row.join(': '));
}

const summary = {
  people: ['ben@desk'],
  accepted: ['Overridden: "X"'],
  work: [],
  outages: ['h2 416 s'],
  downtimes: [],
};
const handover = { ...summary, done: [], skipped: [], mayHaveRun: [], notDone: [] };
const step = { index: 1, of: 2, id: 'stop', place: { index: 1, of: 2 }, sent: 'this', handover } as const;

it.each<readonly [string, ChangeEvidence, readonly string[]]>([
  [
    'nobody has gone on',
    { lock: { kind: 'left-behind', record: lockRecord } },
    ['Warnings: none accepted', 'Outage: h2 not seen back (announced: about 5 s)'],
  ],
  [
    'ben has finished it',
    after({ ...finished, summary }),
    ['Warnings: Overridden: "X"', 'Outage: h2 416 s', 'Last steps: in the log of ben@desk'],
  ],
  [
    'the note of its end has no summary',
    after(finished),
    [
      'Warnings: none on record here',
      'Last steps: in the log of ben@desk, which may have further warnings and outages',
    ],
  ],
  [
    'ben is at work on it',
    { lock: { kind: 'held', record: { ...byBen, step } } },
    ['Warnings: Overridden: "X"', 'Last steps: in another log, which may have further warnings and outages'],
  ],
  [
    'it was unlocked at once',
    after(released({ procedure: 'break-lock' })),
    ['Warnings: none accepted', 'Outage: h2 not seen back (announced: about 5 s)'],
  ],
])('the ticket of whoever began a change claims only what is known: %s', (_, evidence, rows) => {
  expect(ticket(evidence)).toEqual(rows);
});

it.each<readonly [string, ChangeEvidence, RegExp]>([
  [
    'nobody has gone on',
    { lock: { kind: 'left-behind', record: lockRecord } },
    /Start weave on h6 \| not started \|$/,
  ],
  ['ben has finished it', after(finished), /Configure h6.*\n.*This log ends here \| \|$/],
  ['ben is at work on it', { lock: { kind: 'held', record: byBen } }, /Configure h6.*\n.*This log ends here/],
])('a ticket calls a step not started only if that still holds: %s', (_, evidence, lastRows) => {
  const change = playChange(procedureFor('add-peer', host('h6'))).until('launch', 'ready');
  const record = buildChangeRecord(change.snapshot().log);
  const lines = record ? changeMarkdown(reconcileRecord(record, evidence)) : [];
  expect(lines.filter((line) => line.startsWith('|')).join('\n')).toMatch(lastRows);
});
