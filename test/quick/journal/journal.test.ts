import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { journalFolder, listJournals, loadJournal, openJournal } from '../../../source/disk/journal.ts';
import { formatJournalLine, type JournalEntry } from '../../../source/journal/entry.ts';
import { parseJournal } from '../../../source/journal/parse.ts';

const run = '20261123T120000-abc';
const stamp = { at: '2026-11-23T12:00:00.000Z', run };
const opened: JournalEntry = {
  ...stamp,
  kind: 'opened',
  how: 'new',
  cluster: 'prod',
  procedure: 'add-peer',
  target: '10.0.0.16',
  members: ['10.0.0.11'],
  who: 'ops',
  host: 'desk',
  version: '0.1.0',
  reason: 'TICKET-1',
  lock: 'abcdef',
};
const intent = (step: string, attempt = 1): JournalEntry => ({
  ...stamp,
  kind: 'intent',
  step,
  attempt,
  on: '10.0.0.16',
  command: "sh -c 'x'",
});
const verified: JournalEntry = {
  ...stamp,
  kind: 'verified',
  step: 's',
  already: false,
  because: ['h1 sees it'],
};

it.each([
  ['CR LF, a byte order mark and empty lines', `\uFEFF${formatJournalLine(opened).trim()}\r\n\r\n`, []],
  ['no line end', formatJournalLine(opened).trim(), []],
  ['a cut line', `${formatJournalLine(opened)}{"kind":"inte`, ['2: this line is cut off, or not JSON']],
  [
    'a wrong field',
    `${formatJournalLine(opened)}${JSON.stringify({ ...verified, already: 1 })}`,
    ['2: the field already does not fit'],
  ],
  [
    'a later format',
    `${formatJournalLine(opened)}${JSON.stringify({ ...verified, schema: 3 })}`,
    ['2: it has format 3 (field schema), written by a newer weave-console'],
  ],
])('reads a log with %s', (_, text, problems) => {
  expect(parseJournal(text)).toEqual({ entries: [opened], problems });
});

const GIVEN_UP = 'from here on it was not read, since too much of it is no log';

it.each([
  ['plain text', 'a line\n'.repeat(1e5), ['1: this line is cut off, or not JSON', `1001: ${GIVEN_UP}`]],
  ['other JSON', '{"a":1}\n'.repeat(1e5), ['1: the field kind does not fit', `1001: ${GIVEN_UP}`]],
  ['empty lines', '\n'.repeat(1e6), [`1001: ${GIVEN_UP}`]],
  ['deep nesting', '{"a":'.repeat(101), ['1: it is nested too deeply: the limit is 100 levels']],
  ['a line without end', `{${' '.repeat(16e6)}}`, ['1: this line is too long: the limit is 16 MB']],
])('gives up early on %s', (_, text, problems) =>
  expect(parseJournal(text)).toEqual({ entries: [], problems }),
);

it('counts no brackets within the texts of a log', () => {
  const entry = { ...opened, reason: '\\"[{'.repeat(200) };
  expect(parseJournal(formatJournalLine(entry)).entries).toEqual([entry]);
});

it('reads all complete lines of a truncated file', () => {
  const text = [opened, intent('s'), verified].map(formatJournalLine).join('');
  fc.assert(
    fc.property(fc.nat(text.length), (cut) => {
      const { entries, problems } = parseJournal(text.slice(0, cut));
      expect(entries.length).toBe(text.slice(0, cut + 1).split('\n').length - 1);
      expect(entries.length + problems.length).toBe(text.slice(0, cut).split('\n').filter(Boolean).length);
    }),
  );
});

describe('the journal file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'weave-console-journal-'));
  afterAll(() => rmSync(folder, { recursive: true }));

  it('can be read by its owner only', () => {
    const journal = openJournal(join(folder, 'a'), run);
    for (const entry of [opened, intent('s')]) journal.append(entry);
    journal.close();
    expect(loadJournal(join(folder, 'a'), run)).toEqual({ entries: [opened, intent('s')], problems: [] });
    expect(statSync(journal.path).mode & 0o777).toBe(0o600);
    expect(statSync(join(folder, 'a')).mode & 0o777).toBe(0o700);
    mkdirSync(join(folder, 'a', `${run}d.jsonl`));
    expect(listJournals(join(folder, 'a'))).toEqual([run]);
  });

  it('continues after a half-written line', () => {
    writeFileSync(join(folder, `${run}.jsonl`), `${formatJournalLine(opened)}{"kind":"inte`);
    const journal = openJournal(folder, run);
    journal.append(intent('s'));
    journal.close();
    expect(loadJournal(folder, run)).toEqual({
      entries: [opened, intent('s')],
      problems: [`${journal.path}:2: this line is cut off, or not JSON`],
    });
  });

  it('leaves no partial line on a full disk', () => {
    const long = { ...intent('rmpeer'), command: 'x'.repeat(900) };
    const script = `
      import { openJournal } from ${JSON.stringify(new URL('../../../source/disk/journal.ts', import.meta.url).href)};
      const journal = openJournal(${JSON.stringify(folder)}, 'full');
      journal.append(${JSON.stringify(opened)});
      let refused = 'nothing';
      try { journal.append(${JSON.stringify(long)}); } catch (error) { refused = error.code; }
      journal.append(${JSON.stringify(intent('stop'))});
      console.log(refused);
    `;
    // File size limit 1024 bytes: the first write is partial, the next one fails.
    const shell = ['-c', 'ulimit -f 1; exec "$0" --input-type=module -e "$1"', process.execPath, script];
    expect(spawnSync('bash', shell, { encoding: 'utf8' }).stdout.trim()).toBe('EFBIG');
    expect(loadJournal(folder, 'full')).toEqual({ entries: [opened, intent('stop')], problems: [] });
  });

  it.each(['../x', '', '.', 'a/b', 'a\0'])('can not have the id %j, which leads out of the folder', (id) => {
    expect(() => openJournal(folder, id)).toThrow(/not the id/);
    expect(loadJournal(folder, id)).toBeNull();
  });

  it('ignores a relative XDG_STATE_HOME', () => {
    expect(journalFolder({ XDG_STATE_HOME: '/x' })).toBe('/x/weave-console/journal');
    expect(journalFolder({ XDG_STATE_HOME: 'x' })).toMatch(/\/\.local\/state\/weave-console\/journal$/);
  });
});
