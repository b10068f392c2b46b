import { describe, expect, it } from 'vitest';
import type { SavedState } from '../../../source/change/checks/check.ts';
import { type ChangeKind, changeKinds, procedures } from '../../../source/change/procedures/index.ts';
import { changeOf, five, worldAt } from '../../support/steps.ts';
import { host } from '../../support/world.ts';

/** Words of weave's insides, and of earlier versions. */
const jargon = /\b(?:ring|survivor|wipe|align|bootstrap|mend|alike|tells|ipam)s?\b/i;
const noted: SavedState = {
  away: [host('h2')],
  list: [],
  name: ['x'],
  nickname: ['y'],
  template: [host('h1')],
  [`targets:${host('h1')}`]: ['a', 'b'],
};

const targets = { cluster: null, spare: 'h6', member: 'h3', host: 'h3' } as const;
const all = changeKinds.map((kind): readonly [ChangeKind, string | null] => [
  kind,
  targets[procedures[kind].of],
]);

describe.each([...all, ['wipe-peer', 'h6'] as const])('%s %s', (kind, target) => {
  const procedure = changeOf(kind, five, target);
  const steps = procedure.steps({});

  it('has the same steps whatever was noted, and no id twice', () => {
    const ids = steps.map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
    expect(procedure.steps(noted).map(({ id }) => id)).toEqual(ids);
    for (const { preconditions: before } of steps)
      expect(new Set(before.map(({ id }) => id)).size).toBe(before.length);
  });

  it('changes one host at a time, verifies that, and only reads its own hosts', () => {
    const hosts = procedure.hosts.map(({ address }) => address);
    for (const { id, action, on, postconditions: after, undo, needsReadingOf } of steps) {
      expect(undo).not.toBe('');
      if (action.kind === 'look') expect([on, after]).toEqual([null, []]);
      if (action.kind === 'command')
        expect([hosts.includes(on ?? ''), after.length > 0]).toEqual([true, true]);
      for (const one of needsReadingOf) expect(procedure.readHost(one, id).effect).toBe('reads');
    }
    expect(() => procedure.readHost('10.9.9.9')).toThrow(RangeError);
  });

  it('speaks in short sentences and plain words', () => {
    const texts = steps.flatMap(
      ({ title, why, undo, optional, preconditions: before, postconditions: after }) => [
        title,
        why,
        typeof undo === 'string' ? undo : undo(worldAt('01-launched-idle')()),
        typeof optional === 'string' ? optional : '',
        ...[...before, ...after].map((check) => check.title),
      ],
    );
    for (const sentence of [procedures[kind].does, ...texts].flatMap((text) => text.split(/(?<=\.)\s+/))) {
      expect(sentence).not.toMatch(jargon);
      expect(sentence.split(' ').length, sentence).toBeLessThanOrEqual(20);
    }
  });
});
