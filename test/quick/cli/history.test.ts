import { expect, it } from 'vitest';
import { changeMarkdown, changePage } from '../../../source/change/describe/record.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import { migrateLog } from '../../../source/journal/migrate.ts';

type Untimed<Entry> = Entry extends unknown ? Omit<Entry, 'at' | 'run'> : never;
type Line = Untimed<JournalEntry>;

/** A log with one line for each second. */
const log = (...lines: readonly Line[]) =>
  lines.map((line, second) => ({
    ...line,
    run: 'fae146',
    at: `2026-11-23T03:02:${String(second).padStart(2, '0')}.000Z`,
  })) as readonly JournalEntry[];

const opened: Untimed<Extract<JournalEntry, { kind: 'opened' }>> = {
  kind: 'opened',
  how: 'new',
  cluster: 'prod',
  procedure: 'add-peer',
  target: '10.0.0.16',
  members: ['10.0.0.11', '10.0.0.12'],
  who: 'ops1',
  host: 'bastion',
  version: '0.3.0',
  reason: 'CHG-77',
  lock: 'fae146',
};
const arrived = (step: string, title: string): Line => ({ kind: 'arrived', step, title, notes: {} });
const intent = (step: string, says: string): Line => ({
  kind: 'intent',
  step,
  attempt: 1,
  on: '10.0.0.11',
  says,
  command: "sh -c 'x'",
});
const outcome = (step: string, output: string): Line => ({
  kind: 'outcome',
  step,
  attempt: 1,
  how: 'exited',
  code: 0,
  output,
  why: '',
});
const verified = (step: string, already = false): Line => ({ kind: 'verified', step, already, because: [] });

const pageOf = (entries: readonly JournalEntry[], write = changePage): string => {
  const record = buildChangeRecord(migrateLog(entries));
  if (record === null) throw new Error('no record');
  return write(record).join('\n');
};

it('prints who made a change, when and why, and each step with its result', () => {
  const done = log(
    opened,
    arrived('preflight', 'Pre-check'),
    {
      kind: 'acknowledged',
      step: 'preflight',
      check: 'x',
      reason: '10.0.0.16 refuses SSH. Accept only if it is off.',
    },
    verified('preflight'),
    arrived('write-file', 'Needless step'),
    verified('write-file', true),
    arrived('connect:a', 'Connect 2 peers to h6'),
    intent('connect:a', 'weave connect 10.0.0.16'),
    outcome('connect:a', 'not shown'),
    verified('connect:a'),
    arrived('connect:b', 'Connect 2 peers to h6'),
    verified('connect:b', true),
    { kind: 'closed', how: 'finished', title: 'Add h6 (10.0.0.16)' },
  );
  expect(pageOf(done)).toBe(
    [
      'Add h6 (10.0.0.16) in prod: done',
      '  Who           ops1@bastion',
      '  When          2026-11-23, 03:02:00 to 03:02:12 UTC',
      '  Reason        CHG-77',
      '  Warnings      h6 refuses SSH. Accept only if it is off.',
      '',
      '03:02:03  Pre-check: done',
      '03:02:11  Connect 2 peers to h6: done',
      '            $ weave connect 10.0.0.16',
      '            Sent to 10.0.0.11',
    ].join('\n'),
  );
  expect(pageOf(done, changeMarkdown)).toContain(
    '| 03:02:11 | Connect 2 peers to h6<br>`weave connect 10.0.0.16` | done<br>Sent to 10.0.0.11 |\n',
  );
  expect(buildChangeRecord(done.slice(1))).toBeNull();
});

it('escapes remote text in Markdown', () => {
  const hostile = log(
    { ...opened, reason: '<b>[x](y)\n# big' },
    arrived('s', 'a | b'),
    intent('s', 'echo `a` | b'),
  );
  const text = pageOf(hostile, changeMarkdown);
  expect(text).toContain('\\<b\\>\\[x\\](y) \\# big');
  expect(text).toContain('| a \\| b<br>``echo `a` \\| b`` |');
});

const started = [opened, arrived('s', 'S'), intent('s', 'x')] as const;
it.each<[string, readonly Line[], RegExp]>([
  [
    'was resumed',
    [opened, { ...opened, how: 'resumed', who: 'anna' }],
    /ops1@bastion, resumed by anna@bastion/,
  ],
  ['had no majority', [{ ...opened, missing: ['10.0.0.12'] }], /10\.0\.0\.12 did not answer/],
  ['broke off during a command', started, /S: started, result unknown/],
  [
    'failed',
    [...started, outcome('s', 'no disk'), { kind: 'not-verified', step: 's', why: 'no file', because: [] }],
    /S: failed: no file\n +\$ x\n +no disk\n/,
  ],
  [
    'skipped one host',
    [
      opened,
      arrived('a', 'S'),
      verified('a'),
      arrived('b', 'S'),
      { kind: 'skipped', step: 'b', check: '', reason: 'h2 is away' },
    ],
    /S: done; skipped: h2 is away/,
  ],
  [
    'was cut off between two hosts',
    [
      opened,
      arrived('a', 'S'),
      verified('a'),
      arrived('b', 'S'),
      { kind: 'uncertain', step: 'b', why: 'no answer' },
    ],
    /Now +This log has no end.*weave-console lock\n[\s\S]*S: partly done; result unknown: no answer/,
  ],
  [
    'was cut off in a cluster that options select',
    [{ ...opened, clusterOptions: '--cluster prod' }, arrived('a', 'S')],
    /Now .*weave-console lock --cluster prod\n/,
  ],
  ['was blocked in its final check', [opened, arrived('summary', 'Final check')], /Final check: not passed/],
  [
    'was made by an older version',
    [opened, { kind: 'arrived', step: 'launch', notes: {} }],
    /Add 10\.0\.0\.16 .*not finished[\s\S]*launch: not started/,
  ],
])('prints a change that %s', (_, lines, text) => {
  expect(pageOf(log(...lines))).toMatch(text);
});

const failed: Line = { kind: 'not-verified', step: 's', why: 'exit code 100', because: [] };
it.each<[string, readonly Line[], string]>([
  ['retried', [arrived('s', 'S'), intent('s', 'x'), verified('s')], 'done'],
  ['skipped', [{ kind: 'skipped', step: 's', check: '', reason: 'later' }], 'skipped: later'],
  ['done by hand', [verified('s', true)], 'no change needed'],
])('keeps the failure of a step that was then %s', (_, sequel, result) => {
  const entries = log(opened, arrived('s', 'S'), failed, ...sequel);
  expect(pageOf(entries)).toMatch(new RegExp(`\n03:02:02  S: failed: exit code 100\n\\S+  S: ${result}`));
  expect(pageOf(entries, changeMarkdown)).toContain('| 03:02:02 | S | failed: exit code 100 |\n');
});

it('tells each failure of a step once', () => {
  expect(pageOf(log(...started, failed, intent('s', 'x'), failed)).match(/\S+(?= {2}S: failed)/g)).toEqual([
    '03:02:03',
    '03:02:05',
  ]);
});

it('does not call a step not started that a colleague ran between two sessions of this log', () => {
  const back = log(opened, arrived('a', 'A'), { ...opened, how: 'resumed' }, arrived('b', 'B'));
  expect(pageOf(back).match(/\w+: not started/g)).toEqual(['B: not started']);
});

const ticket = 'https://corp.example/nav_to.do?uri=a.do?sys_id=9d3f#notes';
it.each([
  ['a link', ticket, `<${ticket}>`],
  ['a link in a sentence', `see (${ticket}).`, `see (<${ticket}>).`],
  ['a link that ends with a bracket', 'https://w.example/A_(b)', '<https://w.example/A_(b)>'],
  ['a link with an entity', 'https://w.example/?a_b&copy;c', '`https://w.example/?a_b&copy;c`'],
  ['a link without a scheme', 'www.corp.example/a_b', '`www.corp.example/a_b`'],
  ['an entity', 'R&D &copy;', 'R&D \\&copy;'],
])('keeps %s as it was typed, in Markdown', (_, reason, written) => {
  const override: Line = { kind: 'override', step: 's', check: 'x', reason };
  const text = pageOf(log({ ...opened, reason }, arrived('s', 'S'), override), changeMarkdown);
  expect(text).toContain(`- **Reason:** ${written}\n`);
  expect(text).toContain(`. Reason: ${written}`);
});

it('leaves a | in the command that continues a change', () => {
  const resume = "weave-console resume --cluster 'a|b'";
  const paused = log(opened, { kind: 'closed', how: 'paused', resume });
  expect(pageOf(paused, changeMarkdown)).toContain(`- **Continue:** \`${resume}\``);
});
