import { describe, expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { findingsInWorkOrder } from '../../../source/findings/index.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { offersIn } from '../../simulation/bad-day/advice.ts';
import { bareHost, file, known, unitFacts } from '../../support/cluster/host-facts.ts';
import { down, hostState, silent, withLook } from '../../support/cluster/host-state.ts';
import { address, entry, hosts, live, name } from '../../support/cluster/mesh.ts';

const NOW = Date.UTC(2026, 10, 23);
const DAY = 86_400_000;

const first = (given: readonly HostState[]) => findingsInWorkOrder(buildView('c', given, { now: 1000 }))[0];

/** Three hosts, of which the first two are linked. The third owns addresses only if `owns` is set. */
const withThirdGone = (facts: Record<number, Partial<HostFacts>>, owns: boolean) => {
  const entries = [
    entry('10.32.0.0', 0),
    entry('10.32.0.64', 1),
    entry('10.32.0.128', owns ? 2 : 0, 1, !owns),
  ];
  const survivor = (other: number) => ({ connections: [live(other)], sees: [0, 1], ipam: { entries } });
  return hosts(3, facts, [], { 0: survivor(1), 1: survivor(0) });
};

const reset = (enabled: string) => ({ ...bareHost, unit: known(unitFacts({ active: 'inactive', enabled })) });

describe('a peer that a change has left half done', () => {
  const findingOf = (enabled: string, owns: boolean) =>
    first(withLook(withThirdGone({ 2: reset(enabled) }, owns), 2, down));

  it('is reset and disabled, and has lost its addresses', () => {
    expect(findingOf('disabled', true)).toMatchObject({
      title: 'c is half removed',
      finish: { kind: 'reclaim-peer', target: address(2) },
    });
  });

  it.each([
    ['is reset and still enabled', false, ['wipe-peer', 'remove-peer']],
    ['is reset, still enabled, and owns addresses', true, ['replace-peer', 'reclaim-peer']],
  ])('%s, and has both ways without a key', (_, owns, kinds) => {
    const { title, fix, finish, remedy = '' } = findingOf('enabled', owns) ?? {};
    expect([title, fix, finish]).toEqual(['Weave is reset on c', undefined, undefined]);
    expect(offersIn(remedy).map(({ kind }) => kind)).toEqual(kinds);
  });

  it('is not one that has never run, as the last peer of a new cluster', () => {
    const given = withLook(withThirdGone({ 2: reset('enabled') }, false), 2, down);
    const finding = first(given.map((host, at) => (at === 2 ? { ...host, lastReport: null } : host)));
    expect(finding).toMatchObject({ id: 'tcp-refused', suggestedChange: { kind: 'restart-peer' } });
  });

  it('is not to be enabled again by a sync', () => {
    const changes = known([
      {
        id: 'abc123',
        ending: 'given-up' as const,
        joining: [],
        leaving: [{ word: address(2), address: address(2) }],
      },
    ]);
    const given = withLook(withThirdGone({ 0: { changes }, 2: reset('disabled') }, false), 2, down);
    const findings = findingsInWorkOrder(buildView('c', given, { now: 1000 }));
    expect(findings.map(({ title }) => title)).toEqual(['c is half removed']);
    expect(findings[0]?.finish).toEqual({ kind: 'remove-peer', target: address(2) });
  });

  const mark = { name: name(2), address: address(2), nickname: 'c', at: null, run: 'r1' };
  const marked = { reclaimed: known([{ ...mark, executor: address(0), begun: true }]) };

  it('is not to be listed again by a sync, if its removal has updated only some PEERS', () => {
    const updated = { ...marked, file: file([address(0), address(1)]) };
    const survivors = withThirdGone({ 0: updated, 1: marked }, false).slice(0, 2);
    const view = buildView('c', [...survivors, hostState(address(2), silent())], { now: 1000 });
    const findings = findingsInWorkOrder(view);
    expect(findings[0]?.title).toBe('10.0.0.3 is half removed');
    expect(findings.map(({ suggestedChange }) => suggestedChange?.kind)).not.toContain('align');
  });

  it('is marked as removed, and still in PEERS', () => {
    const survivors = withThirdGone({ 0: marked, 1: marked }, false).slice(0, 2);
    expect(first([...survivors, hostState(address(2), silent())])).toMatchObject({
      title: '10.0.0.3 is half removed',
      finish: { kind: 'reclaim-peer', target: address(2) },
    });
  });
});

describe('a change in the audit logs', () => {
  const note = (id: string, procedure: string, daysAgo: number, more: object) => ({
    did: 'released',
    id,
    epoch: 1,
    who: 'anna@desk',
    procedure,
    target: null,
    reason: '',
    startedAt: '',
    at: new Date(NOW - daysAgo * DAY).toISOString(),
    ...more,
  });
  const givenUp = (daysAgo: number) =>
    note('a', 'restart-all', daysAgo, { outcome: 'given-up', left: 'Restart weave on c' });
  const findingFor = (notes: readonly object[]) => {
    const history = {
      past: { readAt: NOW, earlierBoots: [], contacts: [] },
      changes: known(notes.map((one) => JSON.stringify(one))),
    };
    return first(hosts(3).map((host) => ({ ...host, history })));
  };

  it.each([
    ['was given up', [givenUp(1)], 'anna@desk gave up the change. Not finished: Restart weave on c.'],
    [
      'was force-unlocked',
      [
        note('a', 'restart-all', 2, { did: 'taken' }),
        note('a', 'break-lock', 1, { epoch: 2, who: 'ben@desk' }),
      ],
      'ben@desk force-unlocked the change.',
    ],
    ['was run again since', [givenUp(2), note('b', 'restart-all', 1, { outcome: 'finished' })], undefined],
    [
      'was run again, and its end is not read yet',
      [givenUp(2), note('b', 'restart-all', 1, { did: 'taken' })],
      undefined,
    ],
    [
      'was opened again, and left untouched',
      [
        givenUp(2),
        note('b', 'restart-all', 1, { did: 'taken' }),
        note('b', 'restart-all', 1, { outcome: 'untouched' }),
      ],
      'anna@desk gave up the change. Not finished: Restart weave on c.',
    ],
    ['was given up more than a week ago', [givenUp(8)], undefined],
    [
      'has left its host as it was',
      [note('a', 'remove-peer', 1, { outcome: 'given-up', target: address(1) })],
      undefined,
    ],
  ])('%s', (_, notes, because) => {
    const finding = findingFor(notes);
    expect(finding?.because).toBe(because);
    // The cluster is healthy, so it is only a note.
    expect(finding?.severity).toBe(because && 'info');
  });
});
