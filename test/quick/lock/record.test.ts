import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { clean } from '../../../source/base/text/clean.ts';
import { parseLockRecord } from '../../../source/lock/parse-record.ts';
import {
  boundedNotes,
  formatStepPosition,
  type LockRecord,
  NOTES_LIMIT,
  recordPrefix,
  serializeRecord,
} from '../../../source/lock/record.ts';
import { aRecord } from '../../support/lock/lock-record.ts';

const cleaned = (max: number) =>
  fc.string({ unit: 'grapheme', maxLength: max }).map((text) => clean(text, max));
const name = fc.stringMatching(/^[A-Za-z0-9][A-Za-z0-9-]{5,63}$/);
const list = (max: number) => fc.array(cleaned(20), { minLength: 1, maxLength: max });
const place = fc.record({ index: fc.nat(), of: fc.nat() });
const records = fc.record<LockRecord>({
  id: name,
  epoch: fc.integer({ min: 1 }),
  session: name,
  cluster: cleaned(50),
  who: cleaned(50),
  user: cleaned(30),
  version: cleaned(20),
  procedure: cleaned(30),
  target: fc.option(cleaned(40)),
  step: fc.option(
    fc.record(
      {
        index: fc.nat(),
        of: fc.nat(),
        id: cleaned(20),
        sent: fc.constantFrom('nothing', 'earlier', 'this'),
        place,
        notes: fc.record({ list: list(3), away: fc.constant([]) }),
      },
      { requiredKeys: ['index', 'of', 'id', 'place', 'sent'] },
    ),
  ),
  reason: cleaned(80),
  startedAt: cleaned(30),
  beat: fc.nat(),
  peers: list(9),
  survivors: fc.option(list(3)),
});

const withNotes = (notes: object) =>
  serializeRecord(
    aRecord({
      step: {
        index: 1,
        of: 2,
        place: { index: 1, of: 2 },
        id: 'launch',
        sent: 'this',
        notes: notes as never,
      },
    }),
  );

describe('the lock record', () => {
  // Scripts on the peers recognize our own record by its start, and other consoles read the rest.
  it('has fixed keys in a fixed order', () => {
    const record = aRecord({
      step: { index: 2, of: 5, place: { index: 2, of: 5 }, id: 'launch', sent: 'this' },
      survivors: ['10.0.0.11'],
    });
    expect(serializeRecord(record)).toBe(
      '{"schema":4,"id":"ab12cd-lock","epoch":1,"session":"session-1","cluster":"prod","who":"anna@laptop",' +
        '"user":"ops","version":"1.0.0","procedure":"add-peer","target":"10.0.0.16","step":{"index":2,"of":5,"place":{"index":2,"of":5},"id":"launch","sent":"this"},' +
        '"reason":"OPS-7","startedAt":"2026-11-23T12:00:00Z","beat":0,"peers":["10.0.0.11","10.0.0.12","10.0.0.13"],' +
        '"survivors":["10.0.0.11"]}',
    );
    const prefix = recordPrefix(record);
    expect(prefix).toBe('{"schema":4,"id":"ab12cd-lock","epoch":1,"session":"session-1",');
    for (const other of [{ id: 'ab12cd-lock2' }, { epoch: 11 }, { session: 'session-12' }])
      expect(serializeRecord(aRecord(other)).startsWith(prefix)).toBe(false);
  });

  it('is one line that reads back as the same record', () => {
    fc.assert(
      fc.property(records, (record) => {
        const text = serializeRecord(record);
        expect(text).not.toContain('\n');
        expect(text.startsWith(recordPrefix(record))).toBe(true);
        expect(parseLockRecord(`${text}\n`)).toEqual({ kind: 'record', record });
      }),
    );
  });

  it('has no more notes than a command line can take', () => {
    const owned = Array.from({ length: 500 }, (_, token) => `10.32.${token}.0 256 v1`);
    expect(boundedNotes({ owned, 'na\u001b[31mme': ['a\u001b[31mb'] })).toEqual({ owned, name: ['ab'] });
    const long = owned.map((one) => one.repeat(10));
    expect(boundedNotes({ owned: long, list: ['10.0.0.11'] })).toEqual({ list: ['10.0.0.11'] });
    expect(JSON.stringify(boundedNotes({ owned, more: owned })).length).toBeLessThan(NOTES_LIMIT);
  });

  it('has no number for the first and the last step', () => {
    expect([0, 6].map((index) => formatStepPosition({ index, of: 5 }))).toEqual(['', 'final check']);
  });

  it.each([
    [' \n', 'the file is empty'],
    ['{"schema":1,"id":"ab12', 'it is not JSON'],
    ['null', 'it is not a record of weave-console'],
    ['{"schema":"1"}', 'it is not a record of weave-console'],
    [
      '{"schema":5,"id":"x"}',
      'it has format 5 (field schema), written by a newer weave-console. Use that one to resume or unlock it',
    ],
    ['{"schema":1,"id":"x"}', 'its field id does not fit'],
    [serializeRecord(aRecord({ id: "it's; reboot" })), 'its field id does not fit'],
    [serializeRecord(aRecord({ peers: [] })), 'its field peers does not fit'],
    [withNotes({ 'x\u001b[31m': 5 }), 'its field step.notes.x does not fit'],
  ])('is broken: %j', (raw, why) => {
    expect(parseLockRecord(raw)).toMatchObject({ kind: 'broken', why });
  });

  it('is cleaned, and nothing in it throws', () => {
    const raw = serializeRecord(aRecord({ who: '\x1b[2Janna', reason: 'a\r\nb' }));
    expect(parseLockRecord(raw)).toMatchObject({ record: { who: 'anna', reason: 'a b' } });
    fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
        expect(['record', 'broken']).toContain(parseLockRecord(text).kind);
      }),
    );
  });
});

it.each([
  ['format 3 makes the edit of a removed host anew', 3, { id: 'retire-lines-2', sent: 'earlier' }],
  ['format 4 is not converted', 4, { id: 'retire-lines-1', sent: 'this' }],
])('%s', (_, schema, expected) => {
  const step = { index: 1, of: 2, place: { index: 1, of: 2 }, id: 'retire-lines-1', sent: 'this' };
  const read = parseLockRecord(JSON.stringify({ schema, ...aRecord(), step }));
  expect(read).toMatchObject({ record: { step: expected } });
});

it('keeps the hooks of 250 peers in a full record, in little room', () => {
  const peers = Array.from({ length: 250 }, (_, at) => `host-${at}.dc1.example.org`);
  const hooks = {
    'hook-ready': peers,
    'hook-before-stop': peers.slice(1),
    'hook-patch': peers.slice(2),
    'hook-after-start': [...peers, 'new-host'],
    'hook-owed': peers.filter((_, at) => at % 2 === 0),
  };
  const filler = Object.fromEntries(peers.map((peer) => [`name:${peer}`, ['x'.repeat(100)]]));
  const notes = boundedNotes({ ...filler, ...hooks });
  const step = { index: 1, of: 2, place: { index: 1, of: 2 }, id: 'stop', sent: 'this', notes } as const;
  const record = { ...aRecord(), procedure: 'restart-all', peers, step };
  const text = serializeRecord(record);
  expect(notes).toMatchObject(hooks);
  expect(parseLockRecord(text)).toEqual({ kind: 'record', record });
  expect(text.length - serializeRecord({ ...record, step: null }).length).toBeLessThan(NOTES_LIMIT);
});
