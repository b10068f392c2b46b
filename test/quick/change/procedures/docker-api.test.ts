import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { toRuleContext } from '../../../../source/change/checks/host-lookup.ts';
import { planPage } from '../../../../source/change/describe/plan.ts';
import { plannedState } from '../../../../source/change/engine/open-run.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import { commandOf, stepDiff } from '../../../../source/change/steps/step.ts';
import { settingsRule } from '../../../../source/cluster/rules/consistency-rules.ts';
import { assignVariables } from '../../../../source/host/startup/settings-edit.ts';
import { known, startFacts } from '../../../support/cluster/host-facts.ts';
import { factsOf, fileOf, host, noFile, peersLine, spareOf, stepOf } from '../../../support/cluster/world.ts';
import { changeOf, five, issues, worldAt } from '../../../support/plans/steps.ts';

const dockers = {
  24: { version: '24.0.7', oldestApi: '1.12', newestApi: '1.43' },
  28: { version: '28.5.2', oldestApi: '1.24', newestApi: '1.51' },
  29.1: { version: '29.1.3', oldestApi: '1.44', newestApi: '1.52' },
  29.7: { version: '29.7.2', oldestApi: '1.40', newestApi: '1.55' },
};
const api = (version: string, options = '') => [
  `DOCKER_API_VERSION="${version}"`,
  `WEAVE_DOCKER_ARGS="${options}-e DOCKER_API_VERSION=${version}"`,
];
const added = (lines: string[]) => lines.map((line) => `+ ${line}`);
type Setup = ReturnType<typeof on>;
const on = (docker: keyof typeof dockers, lines: string[] | null = []) => ({
  scriptVersion: known('2.9.0'),
  ...startFacts({ docker: dockers[docker], images: null, isApiPassed: /-e DOCKER_API/.test(`${lines}`) }),
  file: lines === null ? noFile : fileOf([peersLine(...five), ...lines]),
});
const healthy = worldAt('18-golden-add/0-before');
const cluster = (peers: Setup, more = {}) =>
  healthy({ hosts: { ...Object.fromEntries(five.map((name) => [name, peers])), ...more } });
const diffOf = (change: Procedure, step: string, world: CheckContext) => {
  const context = { ...world, saved: plannedState(change, world) };
  return stepDiff(stepOf(change, step, context.saved), context)?.lines.filter(
    (line) => !line.includes('PEERS'),
  );
};

describe('a new host', () => {
  const add = changeOf('add-peer', five, 'h6');
  const joining = (peers: Setup, { scriptVersion, ...spare }: Setup) => {
    const reading = spareOf('h6', spare);
    return cluster(peers, { h6: { ...reading, facts: { ...reading.facts, scriptVersion } } });
  };

  it.each([
    ['gets the version that its Docker needs', on(24), on(29.1, null), added(api('1.44'))],
    ['gets another version than the peers have', on(29.7, api('1.40')), on(29.1, null), added(api('1.44'))],
    ['does not get a version that its Docker refuses', on(29.1, api('1.44')), on(24, null), []],
    ['keeps a version of its own that works', on(24), on(29.7, api('1.45')), []],
  ])('%s', (_, peers, spare, lines) => {
    const world = joining(peers, spare);
    expect(diffOf(add, 'write-file', world)).toEqual(lines);
    expect(issues(add, 'preflight', world)).not.toMatch(/docker-fits|later|hidden|same-launch/);
  });

  it("keeps the peers' other options for Docker", () => {
    const world = joining(on(28, ['WEAVE_DOCKER_ARGS="-e GOGC=50"']), on(29.7, null));
    const context = { ...world, saved: plannedState(add, world) };
    const input = commandOf(stepOf(add, 'write-file', context.saved))
      ?.command(context)
      ?.input?.reveal();
    expect(input).toContain(api('1.40', '-e GOGC=50 ')[1]);
  });

  it('is named in the plan', () => {
    expect(planPage(add, joining(on(24), on(29.1, null))).join(' ')).toMatch(/get DOCKER_API_VERSION=1\.44/);
  });
});

it.each([
  ['does not bring it to a Docker that needs none', on(29.1, api('1.44')), on(24), []],
  ['keeps it where it is needed', on(28), on(29.1, api('1.44')), []],
  [
    'keeps its place in the file',
    on(28, ['WEAVE_MTU=1300']),
    on(29.1, [...api('1.44').toReversed(), 'WEAVE_MTU=1300']),
    [],
  ],
  ['writes it after an update of Docker', on(28), on(29.7), added(api('1.40'))],
  ['removes a version that is too new', on(24), on(24, api('1.44')), api('1.44').map((line) => `- ${line}`)],
])('sync %s', (_, source, other, lines) => {
  expect(diffOf(changeOf('align', five, 'h1'), `file:${host('h2')}`, cluster(other, { h1: source }))).toEqual(
    lines,
  );
});

it.each([
  ['the API version is no drift', on(29.1, api('1.44')), 'ok'],
  ['another option for Docker is drift', on(24, ['WEAVE_DOCKER_ARGS="-e GOGC=50"']), 'problem'],
])('%s', (_, h2, state) => {
  const results = settingsRule.check(
    toRuleContext(cluster(on(24), { h1: on(29.7, api('1.40')), h2 })),
    five.map(host),
  );
  expect(results.map((result) => result.state)).toEqual(['ok', state, 'ok', 'ok', 'ok']);
});

it('set WEAVE_DOCKER_ARGS keeps the version where it is needed', () => {
  const facts = { ...factsOf('h1'), ...on(29.1, api('1.44')) };
  const edit = assignVariables(new Map([['WEAVE_DOCKER_ARGS', '-e GOGC=50']]));
  expect(edit(facts, facts.file)).toContain(api('1.44', '-e GOGC=50 ')[1]);
});
