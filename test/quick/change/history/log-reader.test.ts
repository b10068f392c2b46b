import { expect, it } from 'vitest';
import { consoleCommand, hostRef, type Message, msg } from '../../../../source/base/text/message.ts';
import { render } from '../../../../source/base/text/render.ts';
import { createLogReader } from '../../../../source/change/history/log-reader.ts';
import { formatJournalLine, type JournalEntry } from '../../../../source/journal/entry.ts';
import { parseJournal } from '../../../../source/journal/parse.ts';
import { entryParts } from '../../../../source/journal/parts.ts';

const [OLD, NEW] = ['10.0.0.1', '10.0.0.6'];
const stamp = { at: '2026-11-22T12:00:00.000Z', run: 'r1' };

/** Writes a log that ends with this undo, and returns the undo as its record shows it. */
const shownUndo = (undo: Message, parts: JournalEntry['parts']) => {
  const log: JournalEntry[] = [
    { ...stamp, kind: 'arrived', step: 'a', notes: {}, names: { [OLD]: 'h1', [NEW]: 'new h1' } },
    { ...stamp, kind: 'closed', how: 'finished', title: `Add new h1 (${NEW})`, undo: render(undo), parts },
  ];
  const { entries } = parseJournal(log.map(formatJournalLine).join(''));
  return createLogReader(entries).text(entries[1] as JournalEntry, 'undo');
};

it.each([
  ['a whole name with a blank', msg`Remove ${hostRef(NEW)} again.`, 'Remove new h1 again.'],
  [
    'the address in a command, for such a name',
    consoleCommand('remove', hostRef(NEW)),
    `weave-console remove ${NEW}`,
  ],
  ['a plain name in a command', consoleCommand('remove', hostRef(OLD)), 'weave-console remove h1'],
])('a record has %s, with or without stored parts', (_, undo, expected) => {
  expect([shownUndo(undo, entryParts({ undo })), shownUndo(undo, undefined)]).toEqual([expected, expected]);
});

it('keeps an address that is meant as one, in any sentence', () => {
  const undo = msg`Put ${NEW} back into PEERS on ${hostRef(OLD)}.`;
  expect(shownUndo(undo, entryParts({ undo }))).toBe(`Put ${NEW} back into PEERS on h1.`);
});
