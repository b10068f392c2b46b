import { expect, it } from 'vitest';
import { render } from '../../../../source/base/text/render.ts';
import type { LockDecision } from '../../../../source/lock/votes.ts';
import { adviceGivenLock, firstStepAdvice } from '../../../../source/session/change/lock-advice.ts';
import { buildLockView, lockDocument, lockLine } from '../../../../source/session/change/lock-view.ts';
import { aRecord } from '../../../support/lock/lock-record.ts';

const record = aRecord();
const { peers } = record;
const held: LockDecision = { kind: 'held', by: record, peers };
const left: LockDecision = { kind: 'left-behind', record, peers };
const free: LockDecision = { kind: 'take', from: new Map(), need: 2 };
type Me = Parameters<typeof buildLockView>[1];
const me: Me = { who: record.who, session: record.session };
const ben: Me = { who: 'ben@desk', session: null };
const viewOf = (decision: LockDecision, who = me) =>
  buildLockView({ decision, evidence: [], takeover: null }, who);

it.each([
  ['somebody else holds', held, ben, 'held', false, /^locked by anna@/],
  ['this console holds', held, me, 'held', true, /^locked by you \(anna@/],
  ['another console of this user holds', held, { ...me, session: '' }, 'held', true, /^locked by you/],
  ['a dead session left', left, ben, 'left-behind', false, /^UNFINISHED CHANGE by anna@/],
  ['is free', free, me, 'free', null, /^lock free$/],
] as const)('describes a lock that %s', (_, decision, who, state, own, line) => {
  const view = viewOf(decision, who);
  expect(lockDocument(view)).toMatchObject({ state, own });
  expect(lockLine(view, { host: (id) => id })).toMatch(line);
});

it('advises to wait for a change, or to resume it, before its effects are repaired by hand', () => {
  const finding = {
    id: 'not-ready',
    key: '',
    severity: 'warning',
    title: '',
    because: '',
    remedy: 'Fix it.',
  } as const;
  const advice = (more: object, decision: LockDecision = left) =>
    render(adviceGivenLock(viewOf(decision), { ...finding, peers: [], ...more }, { see: 'l', resume: 'u' }));
  expect(advice({ suggestedChange: { kind: 'align', target: null } })).toMatch(/unfinished. Resume it first/);
  expect(advice({ peers: [record.target] })).toMatch(/unfinished. Resume it first/);
  expect(advice({ peers: [record.target] }, held)).toMatch(/^anna@laptop is changing/);
  expect(advice({ suggestedChange: { kind: 'align', target: null } }, held)).toMatch(
    /^Fix it afterwards. anna@/,
  );
  expect(advice({ id: 'not-in-config', aliases: ['h6', `${record.target}`] })).toMatch(/Resume it first/);
  expect(advice({ peers: [record.target], firstAid: 'Stop it.' })).toMatch(/^Stop it\. .*Resume it first/);
  expect(advice({ firstAid: 'Stop it.' }, held)).toBe('Stop it. Fix it.');
  expect(advice({ firstAid: 'Stop it.' }, free)).toBe('Fix it.');
  const afterwards = expect.stringMatching(/Resume it first: u\. If that doesn't help: Fix it\.$/);
  expect(advice({ id: 'not-in-config', aliases: ['h7', `${record.target}1`] })).toEqual(afterwards);
  const notes = { 'arg:maintenance': [] };
  const step = { index: 2, of: 9, place: { index: 2, of: 9 }, id: 'swap:h1', sent: 'this', notes } as const;
  const upgrade: LockDecision = {
    ...left,
    record: { ...record, procedure: 'restart-all', target: null, step },
  };
  const stopped = (target: string) => ({
    peers: [target],
    suggestedChange: { kind: 'restart-peer', target },
  });
  expect(advice(stopped('h1'), upgrade)).toMatch(/Resume it first/);
  expect(advice(stopped('h2'), upgrade)).toEqual(afterwards);
  const together = { suggestedChange: { kind: 'restart-together', target: null } };
  expect(advice(together, upgrade)).toBe('A change is unfinished. Resume it first: u.');
  expect(advice({ peers: ['10.9.9.9'] })).toEqual(afterwards);
  expect(advice({ peers: ['10.9.9.9'] }, held)).toBe('Fix it.');
  expect(advice({ severity: 'info' })).toBe('Fix it.');
});

it.each([
  ['a change that can be resumed', {}, 0, /^Resume it first: u$/],
  [
    'a change of a later release',
    { procedure: 'defragment' },
    0,
    /^It can't be resumed from here, so force unlock/,
  ],
  [
    'a change whose arguments are lost',
    { procedure: 'set', target: null },
    0,
    /^It can't be resumed from here/,
  ],
  ['a change that needs the majority that is dead', {}, 2, /^It can't be resumed until a majority/],
  ['a change that runs without a majority', { procedure: 'reclaim-peer' }, 2, /^Resume it first: u$/],
])('says to resume only if that can help: %s', (_, more, deadCount, advice) => {
  const own = { ...record, ...more };
  const evidence = ['h1', 'h2', 'h3'].map((peer, at) => ({
    peer,
    problem: null,
    lease: null,
    record: at < deadCount ? null : own,
    recordAge: null,
    running: null,
  }));
  const lock = { kind: 'left-behind', record: own, whose: 'other', evidence } as const;
  expect(render(firstStepAdvice(lock, { see: 'l', resume: 'u' }))).toMatch(advice);
});
