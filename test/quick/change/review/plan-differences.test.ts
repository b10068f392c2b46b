import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  allHostRefs,
  consoleCommand,
  type Message,
  msg,
  partsOf,
} from '../../../../source/base/text/message.ts';
import { render } from '../../../../source/base/text/render.ts';
import { plannedRun } from '../../../../source/change/describe/plan.ts';
import { allSteps } from '../../../../source/change/engine/run-update.ts';
import { planContent } from '../../../../source/change/review/plan-content.ts';
import { planDifferences } from '../../../../source/change/review/plan-differences.ts';
import { stepCommands } from '../../../../source/change/steps/step.ts';
import { parseVariables } from '../../../../source/host/startup/read-setup.ts';
import { revealInput } from '../../../../source/remote/command.ts';
import { fileOf, host, spareOf } from '../../../support/cluster/world.ts';
import { changeOf, five, worldAt } from '../../../support/plans/steps.ts';

const healthy = worldAt('18-golden-add/0-before');
const PEERS = `PEERS="${five.map(host).join(' ')}"`;
const changes = [
  changeOf('add-peer', five, 'h6'),
  changeOf('remove-peer', five, 'h5'),
  changeOf('restart-peer', five, 'h1'),
] as const;

/** Plans a change of five peers with these files. `effect` has what it would send, and the settings with which weave would start. */
const planWith = (change: (typeof changes)[number], linesOf: (name: string) => readonly string[]) => {
  const peers = Object.fromEntries(five.map((name) => [name, { file: fileOf(linesOf(name)) }]));
  const context = healthy({ hosts: { ...peers, h6: spareOf('h6') } });
  const run = plannedRun(change, context);
  const sent = allSteps(run)
    .flatMap((step) => stepCommands(step, run.context ?? context))
    .map(({ on, command }) => [on, command.args, revealInput(command)]);
  const settings = five.map((name) => parseVariables(linesOf(name).join('\n')));
  return { plan: planContent(change, context), effect: JSON.stringify([sent, settings]) };
};

it('an edit of files that changes what a plan would do is a difference', () => {
  const SETTINGS = [
    'WEAVE_MTU=1300',
    'WEAVE_MTU=1376',
    'WEAVE_MTU=',
    '#WEAVE_MTU=1300',
    'WEAVE_NO_FASTDP=1',
    'WEAVE_PORT=7000',
    `PEERS="${host('h1')}"`,
    PEERS,
  ];
  const file = fc
    .array(fc.constantFrom(...SETTINGS), { minLength: 1, maxLength: 5 })
    .map((lines) => [PEERS, ...lines]);
  const edit = file.chain((before) =>
    fc.record({
      before: fc.constant(before),
      after: fc.oneof(fc.shuffledSubarray(before, { minLength: before.length }), fc.subarray(before), file),
      edited: fc.oneof(fc.constant(five), fc.subarray([...five], { minLength: 1 })),
      change: fc.constantFrom(...changes),
    }),
  );
  fc.assert(
    fc.property(edit, ({ before, after, edited, change }) => {
      const reviewed = planWith(change, () => before);
      const now = planWith(change, (name) => (edited.includes(name) ? after : before));
      const differences = planDifferences(JSON.parse(JSON.stringify(reviewed.plan)), now.plan);
      if (now.effect !== reviewed.effect) expect(differences).not.toEqual([]);
      if (before.join() === after.join()) expect(differences).toEqual([]);
    }),
    { numRuns: 60 },
  );
});

const { plan } = planWith(changes[2], () => [PEERS]);

describe('the step that restores applications', () => {
  const restoring = (says: string | null) => ({
    ...plan,
    steps: plan.steps.flatMap((step) => {
      if (step.id !== 'start' || says === null) return step;
      return [
        step,
        { ...step, id: 'restore', varies: true, commands: step.commands.map((one) => ({ ...one, says })) },
      ];
    }),
  });
  const [names, units] = ['weave dns-add web', 'systemctl start shop.service'];

  it.each([
    ['may change within one release', undefined, names, units, true],
    ['holds in another release that does the same', '0.6.0', names, names, true],
    ['differs in a release that runs other commands', '0.6.0', names, units, false],
    ['differs in a release that adds it', '0.6.0', null, units, false],
    ['differs in a release that lacks it', '9.0.0', units, null, false],
  ])('%s', (_, version, before, now, holds) => {
    expect(planDifferences({ ...restoring(before), version }, restoring(now)).length === 0).toBe(holds);
  });
});

it('gives the advice of a check with the options of the cluster', () => {
  const parts = partsOf(msg`Run ${consoleCommand('sync')}`);
  const check = {
    id: 'a',
    level: 'block' as const,
    text: render({ parts }),
    parts,
    details: [],
    varies: false,
  };
  expect(planDifferences(plan, { ...plan, checks: [check] }, '--config a.json')).toContain(
    '  blocked: Run weave-console sync --config a.json',
  );
});

it('shows only the first of very many differences', () => {
  const files = [{ path: '/etc/other', lines: Array.from({ length: 150_000 }, (_, at) => `A=${at}`) }];
  const hosts = plan.hosts.map((one, at) => (at === 0 ? { ...one, files } : one));
  expect(planDifferences({ ...plan, hosts }, plan)).toHaveLength(501);
});

describe('a warning', () => {
  const hosts = (...names: string[]) => allHostRefs(names.map(host));
  const withWarning = (message: Message) => {
    const parts = partsOf(message);
    return {
      ...plan,
      checks: [{ id: 'a', level: 'warn' as const, text: render(message), parts, details: [], varies: false }],
    };
  };
  const reviewed = withWarning(msg`${hosts('h1', 'h2')} dial ${hosts('h3')} at 10.0.1.2.`);

  it.each([
    ['holds with a list in another order', msg`${hosts('h2', 'h1')} dial ${hosts('h3')} at 10.0.1.2.`, true],
    ['differs if two hosts swap roles', msg`${hosts('h1', 'h3')} dial ${hosts('h2')} at 10.0.1.2.`, false],
    ['differs with another address', msg`${hosts('h1', 'h2')} dial ${hosts('h3')} at 10.0.2.1.`, false],
    ['differs in other words', msg`${hosts('h1', 'h2')} call ${hosts('h3')} (10.0.1.2).`, false],
  ])('%s', (_, now, holds) => {
    expect(planDifferences(reviewed, withWarning(now)).length === 0).toBe(holds);
  });
});
