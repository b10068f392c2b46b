import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { currentStep } from '../../../source/change/engine/run-update.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import type { ActiveChange, ChangeRequest } from '../../../source/session/change/model.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive, asked } = memoryTest();

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

/** Notes the runs and lists of steps that are published while `isWanted`. The result counts those that are still reachable. */
function track(change: ActiveChange, isWanted: () => boolean) {
  const seen = { runs: [] as WeakRef<object>[], stepLists: [] as WeakRef<object>[] };
  change.subscribe(() => {
    if (!isWanted()) return;
    seen.runs.push(new WeakRef(change.snapshot().run));
    seen.stepLists.push(new WeakRef(change.snapshot().steps));
  });
  const count = (all: readonly WeakRef<object>[]) => new Set(all.flatMap((one) => one.deref() ?? [])).size;
  return () => {
    expect(seen.runs.length).toBeGreaterThan(5);
    collectGarbage();
    return { runs: count(seen.runs), stepLists: count(seen.stepLists) };
  };
}

it.each<[string, Omit<ChangeRequest, 'reason'>, ScenarioName]>([
  ['restart --all', { kind: 'restart-all', target: null }, 'applications'],
  ['set', { kind: 'set', target: null, args: { settings: ['WEAVE_DEBUG=1'] } }, 'healthy'],
  ['upgrade', { kind: 'upgrade', target: null, args: { download: '2.9.0' } }, 'old-weave'],
])('%s forgets the states of a finished turn', async (_, request, scenario) => {
  await openSite({ scenario, peers: 5 });
  const change = await begin(openConsole(), { ...request, reason: '' });
  const [, second, , , last] = addresses(5);
  const turn = () => currentStep(change.snapshot().run)?.group?.id;
  const reachable = track(change, () => turn() === `turn:${second}`);
  let found: object | undefined;
  const onRunning = () => {
    if (turn() === `turn:${last}`) found ??= reachable();
  };
  const { how } = await drive(change, { expects: ['*'], confirmsGroups: true, onRunning });
  expect({ how, ...found }).toEqual({ how: 'finished', runs: 0, stepLists: 0 });
});

it('a question that stays open forgets its earlier states', async () => {
  await openSite({ peers: 3 });
  const { personClock, service } = openConsole();
  const change = await begin({ service }, { kind: 'restart-all', target: null, reason: '' });
  await asked(change, `stop:${addresses(1)[0]}`);
  const start = personClock.now();
  const reachable = track(change, () => personClock.now() < start + 20_000);
  await new Promise<void>((resolve) => personClock.after(60_000, resolve));
  expect(reachable().runs).toBe(0);
});

it('steps are built again only for a state that differs', async () => {
  await openSite({ peers: 2 });
  const change = await begin(openConsole(), { kind: 'restart-all', target: null, reason: '' });
  await asked(change, `stop:${addresses(1)[0]}`);
  const { procedure, saved } = change.snapshot().run;
  const steps = procedure.steps({ ...saved, note: ['a'] });
  expect(procedure.steps({ ...saved, note: ['a'] })).toBe(steps);
  expect(procedure.steps({ ...saved, note: ['b'] })).not.toBe(steps);
});
