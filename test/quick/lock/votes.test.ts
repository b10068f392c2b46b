import { describe, expect, it } from 'vitest';
import type { PeerLock } from '../../../source/lock/answers.ts';
import {
  collectEvidence,
  consentToSurvivors,
  minorityRecordWarning,
  takeoverOffer,
  validateTakeover,
} from '../../../source/lock/consent.ts';
import { areEnoughVoters, decideLock, mergeVoters, requiredVoterCount } from '../../../source/lock/votes.ts';
import { readLockStatus } from '../../../source/session/lock/lock-client.ts';
import { aRecord, shows } from '../../support/lock/lock-record.ts';

type Consent = Parameters<typeof decideLock>[2];
const peersOf = (count: number) => Array.from({ length: count }, (_, at) => `p${at + 1}`);
const named = (peerLocks: readonly PeerLock[]) =>
  new Map(peerLocks.map((one, at) => [`p${at + 1}`, one] as const));
const decideOn = (peerLocks: readonly PeerLock[], more: Partial<Consent> = {}) =>
  decideLock(peersOf(peerLocks.length), named(peerLocks), {
    takeover: null,
    survivors: null,
    leaseTimeout: 10_000,
    silentFor: 0,
    members: peersOf(peerLocks.length),
    ...more,
  });
const shownOn = (peerLocks: readonly PeerLock[]) => takeoverOffer(decideOn(peerLocks), named(peerLocks));

const at = (id: string, sent: 'nothing' | 'earlier' | 'this', index = 1) => ({
  index,
  of: 5,
  place: { index, of: 5 },
  id,
  sent,
});
const record = aRecord({ peers: peersOf(3) });
const begun = { ...record, step: at('write-list', 'this') };
const invented = { ...begun, peers: ['p1'] };
const { free, gone, unknown, left, held, broken } = shows;
const all = (one: PeerLock): readonly PeerLock[] => [one, one, one];

it('gives two consoles that each add a host never both enough votes', () => {
  expect(mergeVoters(['p3', 'p1'], ['p2', 'p3'])).toEqual(['p1', 'p2', 'p3']);
  const members = peersOf(4);
  const enough = (peers: readonly string[]) => areEnoughVoters(peers, 3, { members, survivors: null });
  expect([enough(['p1', 'p2', 'new']), enough(['p3', 'p4', 'other'])]).toEqual([false, false]);
  expect(enough(['p1', 'p2', 'p3'])).toBe(true);
});

describe('the record from which a change is resumed', () => {
  const sent = { ...record, step: at('rmpeer', 'this', 3) };
  const rollback = { step: { ...at('restore', 'this', 2), notes: { 'rolling-back': ['yes'] } } };
  it.each([
    ['a rollback', rollback],
    ['a later step', { step: at('forget', 'earlier', 4) }],
    ['that the command was not sent', { epoch: 2, step: at('rmpeer', 'earlier', 3) }],
    ['other notes', { beat: 99, step: { ...sent.step, notes: { executor: ['p1'] } } }],
    ['another target', { epoch: 9, target: 'p2' }],
  ])('is not that of a single peer that says %s', (_, forged) => {
    expect(decideOn([left({ ...sent, ...forged }), left(sent), left(sent)])).toMatchObject({ record: sent });
  });

  it('is the newest one if a majority may have it', () => {
    expect(decideOn([left(begun), left(sent), gone])).toMatchObject({ record: sent });
  });

  it('is that of a rollback, although the change had come to a later step', () => {
    const rolledBack = { ...sent, ...rollback };
    expect(decideOn([left(sent), left(rolledBack), gone])).toMatchObject({ record: rolledBack });
  });
});

describe('decide', () => {
  it.each([
    ['one peer', [free], 'take'],
    ['one peer that is gone', [gone], 'too-few'],
    ['two peers, one gone', [free, gone], 'too-few'],
    ['three peers, one gone', [free, free, gone], 'take'],
    ['four peers, two gone', [free, free, gone, gone], 'too-few'],
    ['five peers, two unknown', [free, free, free, unknown, unknown], 'take'],
    ['five peers, three unknown', [free, free, unknown, unknown, unknown], 'too-few'],
    ['a live holder, which outranks a broken record', [held(record), broken(), free], 'held'],
    ['another session that is just taking it', [held(null), free, free], 'held'],
    ['an unfinished change', all(left(begun)), 'left-behind'],
    ['an unfinished change on one peer, the others gone', [left(begun), gone, gone], 'left-behind'],
    [
      'an unfinished change, which outranks a broken record',
      [broken(), left(begun), left(begun)],
      'left-behind',
    ],
    ['a change that ended while one peer was down', [free, free, left(begun)], 'take'],
    ['a change that a majority replaced', [left({ ...record, id: 'other-lock' }), free, left(begun)], 'take'],
    ['a change that sent nothing, as a majority shows', [left(record), left(record), gone], 'take'],
    ['a change that may have sent something', [left(record), gone, gone], 'left-behind'],
    [
      'a step that only a minority knows, so no command ran',
      [left(record), left(record), left(begun)],
      'take',
    ],
    ['a pre-check that ended', all(left({ ...record, step: at('preflight', 'nothing') })), 'take'],
    [
      'a change paused after some commands',
      all(left({ ...record, step: at('launch', 'earlier', 4) })),
      'left-behind',
    ],
    ['a record that one peer made up', [left(invented), free, free], 'take'],
    [
      'a made-up record without a majority: a person must decide',
      [left({ ...invented, survivors: ['p1'] }), free, free],
      'left-behind',
    ],
    [
      'a change without a majority that its survivors still have',
      [...[1, 2].map(() => left({ ...begun, survivors: ['p1', 'p2'] })), free, free, free],
      'left-behind',
    ],
    ['a broken record', [free, free, broken()], 'broken'],
  ] as const)('%s', (_, peerLocks, kind) => expect(decideOn(peerLocks)).toMatchObject({ kind }));

  it('needs a majority of the members, and one of all that vote', () => {
    const withNewHost = decideOn([free, free, gone, gone, free], { members: peersOf(4) });
    expect(withNewHost).toMatchObject({ kind: 'too-few', ofMembers: { have: 2, need: 3, count: 4 } });
    const without = decideOn([free, free, gone, gone], { members: peersOf(3) });
    expect(without).toMatchObject({ kind: 'too-few', have: 2, need: 3 });
    expect(without).not.toHaveProperty('ofMembers');
  });

  it('replaces exactly the records that it saw', () => {
    const decision = decideOn([free, left(record), left(record)]);
    expect(decision.kind === 'take' && [...decision.from]).toEqual([
      ['p1', { kind: 'absent' }],
      ['p2', { kind: 'exact', sum: 'sum of session-1' }],
      ['p3', { kind: 'exact', sum: 'sum of session-1' }],
    ]);
  });

  it('says who is missing and why, and who may be alive', () => {
    expect(decideOn([free, gone, unknown])).toEqual({
      kind: 'too-few',
      have: 1,
      need: 2,
      missing: new Map([
        ['p2', 'no route to host'],
        ['p3', 'no sudo'],
      ]),
      unknown: ['p3'],
    });
  });
});

describe('a takeover', () => {
  const unfinished = [left({ ...begun, epoch: 2 }), left(begun), free];
  const shown = shownOn(unfinished);

  it('needs the first six characters of the id and a reason', () => {
    if (shown === null) throw new Error('nothing was shown');
    const say = (typed: string, reason: string) =>
      validateTakeover(shown, { typed, reason, cluster: 'prod' });
    expect(say('ab12c', 'why')).toContain('(ab12cd)');
    expect(say('ab12cd', ' ')).toContain('reason');
    const consent = { locks: [{ id: 'ab12cd-lock', epoch: 2 }], broken: [] };
    expect([say(' ab12cd ', 'she left'), shown]).toEqual([null, consent]);
  });

  it('covers only the epochs that were shown', () => {
    const takeover = { takeover: shown };
    expect(decideOn(unfinished, takeover)).toMatchObject({ kind: 'take' });
    const later = { ...begun, epoch: 3 };
    expect(decideOn([left(later), left(begun), free], takeover)).toMatchObject({ record: { epoch: 3 } });
    expect(decideOn([held(later), left(begun), free], takeover)).toMatchObject({ kind: 'held' });
  });

  it('waits until the last holder must know that it lost the lock', () => {
    const onAges = (ages: readonly (number | null)[], silentFor = 0) =>
      decideOn(
        ages.map((age) => left(begun, age)),
        { takeover: shown, silentFor },
      );
    expect(onAges([3, 7, null])).toEqual({ kind: 'too-soon', wait: 7_000, record: begun });
    expect(onAges([10, 3600, null])).toMatchObject({ kind: 'take' });
    // The second peer's clock was set back by an hour: only our own observation counts.
    expect(onAges([10, -3600, null])).toMatchObject({ kind: 'too-soon', wait: 10_000 });
    expect(onAges([10, -3600, null], 4_000)).toMatchObject({ wait: 6_000 });
    expect(onAges([10, -3600, null], 10_000)).toMatchObject({ kind: 'take' });
  });

  it('replaces two unfinished changes and continues the newer one', () => {
    const other = { ...begun, id: 'zz99zz-lock', epoch: 4 };
    const both = [left(begun), left(other), gone];
    const takeover = shownOn(both);
    expect(takeover?.locks).toEqual([
      { id: 'zz99zz-lock', epoch: 4 },
      { id: 'ab12cd-lock', epoch: 1 },
    ]);
    expect(decideOn(both, { takeover })).toMatchObject({ kind: 'take' });
  });

  it('replaces only the broken records that were shown, if the cluster’s name is typed', () => {
    const onSum = (sum?: string | null) => [broken(sum), free, free];
    const takeover = shownOn(onSum());
    if (takeover === null) throw new Error('nothing was shown');
    const say = (typed: string) =>
      validateTakeover(takeover, { typed, reason: 'disk', cluster: 'prod' }) === null;
    expect([say('ab12cd'), say('prod')]).toEqual([false, true]);
    expect(decideOn(onSum(), { takeover })).toMatchObject({ kind: 'take' });
    for (const sum of ['another sum', null])
      expect(decideOn(onSum(sum), { takeover })).toMatchObject({ kind: 'broken' });
  });

  it('isn’t offered without an unfinished change', () => {
    for (const one of [free, held(record), gone]) expect(shownOn([one])).toBeNull();
  });
});

describe('continuing without a majority', () => {
  const agree = (peerLocks: readonly PeerLock[], typed = 'prod') =>
    consentToSurvivors(decideOn(peerLocks), typed, 'prod');

  it('needs the cluster’s name and covers only the peers shown as missing', () => {
    for (const typed of ['Prod', 'pro', '']) expect(agree([free, gone], typed)).toContain('(prod)');
    const survivors = { missing: ['p2'] };
    expect(agree([free, gone])).toEqual(survivors);
    expect(decideOn([free, gone], { survivors })).toMatchObject({ kind: 'take', need: 1 });
    expect(decideOn([gone, gone], { survivors })).toMatchObject({ kind: 'too-few' });
    expect(requiredVoterCount(peersOf(5), { missing: ['p4', 'p5'] })).toBe(3);
  });

  it.each([
    ['is locked, too', free, { kind: 'take', need: 2 }],
    ['stops it if its lock is unknown', unknown, { kind: 'too-few', unknown: ['p2'] }],
    ['stops it if its record is broken', broken(), { kind: 'broken' }],
    ['stops it if it has an unfinished change', left(begun), { kind: 'left-behind' }],
    ['stops it if somebody holds it', held(record), { kind: 'held' }],
  ])('a missing peer that is back %s', (_, second, decision) => {
    expect(decideOn([free, second], { survivors: { missing: ['p2'] } })).toMatchObject(decision);
  });

  it.each([
    ['a missing peer may be alive', [free, unknown]],
    ['no peer is left', [gone, gone]],
    ['there is a majority', [free]],
    ['there is an unfinished change', [left(begun)]],
  ])('is refused if %s', (_, peerLocks) => expect(agree(peerLocks)).toBeTypeOf('string'));
});

it('lets the record be resumed that one of two peers has kept from the removal of a third', async () => {
  const peerLocks: ReadonlyMap<string, PeerLock> = named([free, left(begun), free]);
  const status = await readLockStatus(peersOf(3), peersOf(2), (peer) => peerLocks.get(peer) ?? gone);
  expect(status.decision.kind).toBe('left-behind');
  expect(minorityRecordWarning(begun, status.evidence)).toBeNull();
});

it('shows lease, record, age and running command of each peer as evidence', () => {
  const none = { problem: null, lease: null, record: null, recordAge: null, running: null };
  const running = { ...left(begun), running: 'prime' } as PeerLock;
  expect(collectEvidence(peersOf(4), named([running, held(null), broken(), gone]))).toEqual([
    {
      ...none,
      peer: 'p1',
      lease: { kind: 'free', beatAge: 3600 },
      record: begun,
      recordAge: 3600,
      running: 'prime',
    },
    { ...none, peer: 'p2', lease: expect.objectContaining({ kind: 'busy', beat: 4 }), record: 'none' },
    {
      ...none,
      peer: 'p3',
      problem: 'the file is empty',
      lease: { kind: 'free', beatAge: null },
      record: 'broken',
      recordAge: 5,
    },
    { ...none, peer: 'p4', problem: 'no route to host' },
  ]);
});

const sawEnd = (epoch: number) => ({ ...free, ended: new Map([[begun.id, epoch]]) });
it.each([
  ['is void beside a peer that saw its change end', [left(begun), sawEnd(begun.epoch), gone], 'take'],
  ['holds beside a peer that knows nothing of it', [left(begun), free, gone], 'left-behind'],
  ['holds if it was resumed after that end', [left(begun), sawEnd(begun.epoch - 1), gone], 'left-behind'],
  [
    'holds on a majority, whatever one peer says',
    [left(begun), left(begun), sawEnd(begun.epoch)],
    'left-behind',
  ],
])('an old record %s', (_, peerLocks, kind) => {
  expect(decideOn(peerLocks).kind).toBe(kind);
});
