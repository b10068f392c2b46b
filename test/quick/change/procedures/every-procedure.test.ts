import { describe, expect, it } from 'vitest';
import { type ChangeKind, changeKinds, procedures } from '../../../../source/change/procedures/index.ts';
import type { SavedState } from '../../../../source/change/saved-state.ts';
import { hostsToRead } from '../../../../source/change/steps/reads.ts';
import {
  commandOf,
  type Step,
  stepCommands,
  stepHosts,
  stepUndo,
} from '../../../../source/change/steps/step.ts';
import { host } from '../../../support/cluster/world.ts';
import { plainLines } from '../../../support/plans/messages.ts';
import { changeOf, five, worldAt } from '../../../support/plans/steps.ts';

/** Words of weave's insides, and of earlier versions. */
const jargon = /\b(?:ring|survivor|wipe|align|bootstrap|mend|alike|tells|ipam)s?\b/i;
/** The checks that can pass only after a step that can't be undone. */
const resultsOfSteps = ['nothing-left', 'old-data-gone', 'unit-runs', 'joined'];
/** Besides the edits of files, these steps fail at the fence where the lock is missing, and don't wait for it. Add none. */
const onlyFenced = [
  /^\S+ (?:launch|prime|connect|forget|disable|mark|unmark|rmpeer)$/,
  /^bootstrap\S* start$/,
  /^(?:remove|replace)-peer reset$/,
  /^(?:align enable|adopt take-over)$/,
];
const isOnlyFenced = (kind: ChangeKind, step: Step): boolean =>
  commandOf(step)?.file !== undefined ||
  onlyFenced.some((pattern) => pattern.test(`${kind} ${step.id.replace(/:.*/, '')}`));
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
  targets[procedures[kind].scope],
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

  it('verifies each command, and only reads its own hosts', () => {
    const hosts = procedure.hosts.map(({ address }) => address);
    for (const [at, step] of steps.entries()) {
      const { action, on, postconditions: after, undo } = step;
      expect(undo).not.toBe('');
      if (action.kind === 'check-only') expect([on, after]).toEqual([null, []]);
      if (action.kind === 'command')
        expect([stepHosts(step).every((one) => hosts.includes(one)), after.length > 0]).toEqual([true, true]);
      for (const one of hostsToRead(step)) expect(procedure.readHost(one, { at }).effect).toBe('reads');
    }
    expect(() => procedure.readHost('10.9.9.9')).toThrow(RangeError);
  });

  it('judges the files that it leaves, if it edits any', () => {
    const context = worldAt('01-launched-idle')();
    const edits = steps.filter(
      (step) =>
        commandOf(step)?.file ||
        stepCommands(step, context).some(({ command }) => /^write-/.test(command.name)),
    );
    const isJudged = steps[0]?.preconditions.some(({ id }) => id === 'result-starts');
    const unjudged = edits.filter((step) => !(isJudged && commandOf(step)?.file && commandOf(step)?.predict));
    expect(unjudged.map(({ id }) => id)).toEqual([]);
  });

  it('waits for the lock on each host that gets a command', () => {
    const context = worldAt('01-launched-idle')();
    const waitsFor = ({ preconditions }: Step, id: string) =>
      preconditions.some(
        (check) =>
          check.id === 'locked' &&
          check.run({ ...context, unlocked: new Map([[id, 'rebooted']]) }).level === 'block',
      );
    const unguarded = steps.filter(
      (step) =>
        commandOf(step) && !isOnlyFenced(kind, step) && !stepHosts(step).every((id) => waitsFor(step, id)),
    );
    expect(
      unguarded.map(({ id }) => id),
      'these steps need lockHeldOn',
    ).toEqual([]);
  });

  it("checks, in a step that can't be undone, what the required steps after it need on that host or a new one", () => {
    const context = worldAt('01-launched-idle')();
    for (const [at, final] of steps.entries()) {
      if (stepUndo(final, context).kind !== 'impossible') continue;
      const checked = final.preconditions.map(({ id }) => id);
      const needed = steps
        .slice(at + 1)
        .filter(
          ({ on, optional }) =>
            !optional && on !== null && (on === final.on || procedure.newHosts?.includes(on)),
        )
        .flatMap(({ preconditions }) => preconditions.map(({ id }) => id));
      expect(needed.filter((id) => !checked.includes(id) && !resultsOfSteps.includes(id))).toEqual([]);
    }
  });

  it('speaks in short sentences and plain words', () => {
    const texts = steps.flatMap(
      ({ title, why, undo, optional, preconditions: before, postconditions: after }) => [
        title,
        why,
        (typeof undo === 'function' ? undo(worldAt('01-launched-idle')()) : undo).text,
        typeof optional === 'function' ? '' : (optional ?? ''),
        ...[...before, ...after].map((check) => check.title),
      ],
    );
    for (const sentence of [procedures[kind].description, ...texts].flatMap((text) =>
      plainLines(text)
        .join('\n')
        .split(/(?<=\.)\s+/),
    )) {
      expect(sentence).not.toMatch(jargon);
      expect(sentence.split(' ').length, sentence).toBeLessThanOrEqual(20);
    }
  });
});
