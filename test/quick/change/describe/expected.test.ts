import { describe, expect, it } from 'vitest';
import { planPage } from '../../../../source/change/describe/plan.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import { planContent } from '../../../../source/change/review/plan-content.ts';
import { planDifferences } from '../../../../source/change/review/plan-differences.ts';
import { container, containersOf } from '../../../support/cluster/containers.ts';
import { known, unitFacts } from '../../../support/cluster/host-facts.ts';
import { changeOf, five, maintenanceOf, worldAt } from '../../../support/plans/steps.ts';

const healthy = worldAt('18-golden-add/0-before');
const running = (...names: string[]) => ({ containers: containersOf(names.map((name) => container(name))) });
const occupied = healthy({ hosts: { h2: running('db', 'api'), h4: running('web') } });
const restart = changeOf('restart-peer', five, 'h2');

const linesAbout = (change: Procedure, pattern: RegExp) =>
  planPage(change, occupied)
    .filter((line) => pattern.test(line))
    .map((line) => line.trim().replaceAll(/10\.77\.0\.1(\d)/g, 'h$1'));

describe('a plan says the outage once, and without a warning', () => {
  it.each<[string, Procedure, string, string]>([
    [
      'a restart',
      restart,
      '2 containers on h2 lose the weave network for about 10 s: db api.',
      'for about 10 s: db and api',
    ],
    [
      'a restart of a host without containers',
      changeOf('restart-peer', five, 'h1'),
      'Weave is down for about 10 s. No container uses it.',
      'for about 10 s; no container uses weave',
    ],
    [
      'a maintenance',
      maintenanceOf(five, 'h4'),
      '1 container on h4 loses the weave network until weave is started again: web.',
      'until your work is done: web',
    ],
    [
      'a restart of all',
      changeOf('restart-all', five),
      '3 containers on h2 h4 lose the weave network for about 10 s, one host at a time: db api web.',
      'for about 10 s, one host at a time: db, api and web',
    ],
    [
      'a restart together',
      changeOf('restart-together', five),
      '3 containers on h2 h4 lose the weave network for about 6 s, all at the same time: db api web.',
      'for about 6 s, all at the same time: db, api and web',
    ],
    [
      'a new password',
      changeOf('password', five),
      '3 containers on h2 h4 lose the weave network for about 6 s, all at the same time: db api web.',
      'for about 6 s, all at the same time: db, api and web',
    ],
  ])('of %s', (_, change, inJson, row) => {
    expect(linesAbout(change, /weave network|Outage|^▲.*container/)).toEqual([`Outage      ${row}`]);
    expect(planContent(change, occupied).about.map((line) => line.replaceAll('10.77.0.1', 'h'))).toContain(
      inJson,
    );
  });
});

it('puts what is risky before what will happen, and that before the steps', () => {
  expect(linesAbout(changeOf('remove-peer', five, 'h2'), / lose|Outage|^1 /)).toEqual([
    expect.stringMatching(/^▲ warning: When weave is reset, 2 containers on h2 will lose/),
    'Outage      for good: db and api',
    '1  Disable and reset weave on h2',
  ]);
});

it('gives a name its host only where another has it, too', () => {
  const twins = healthy({ hosts: { h2: running('db', 'api'), h4: running('db') } });
  expect(planPage(changeOf('restart-all', five), twins).join()).toContain('db on h2, api and db on h4');
});

describe('a saved plan', () => {
  const plan = planContent(restart, occupied);

  it('has the outage among its lines, and no warning of it', () => {
    expect([plan.about.slice(0, 1), plan.warnings]).toEqual([
      [expect.stringContaining('about 10 s: db api.')],
      [],
    ]);
  });

  it('still has the parts of the check about containers, which passes', () => {
    expect(plan.checks.find(({ id }) => id === 'containers')).toMatchObject({
      level: 'pass',
      parts: expect.arrayContaining([{ kind: 'host', address: '10.77.0.12' }]),
    });
  });

  it('holds although other containers run now', () => {
    expect(planDifferences(plan, planContent(restart, healthy()))).toEqual([]);
  });
});

describe('the announced outage follows the last start of weave', () => {
  const startedIn = (startTook?: number) => ({ unit: known(unitFacts({ startTook })) });
  const world = healthy({
    hosts: { h1: startedIn(1_500), h2: startedIn(61_000), h3: startedIn(20_000), h4: startedIn() },
  });

  it.each<[string, Procedure, string]>([
    ['on a quick host', changeOf('restart-peer', five, 'h1'), 'about 10 s;'],
    ['on a slow host', restart, 'about 95 s;'],
    ['on a host that does not tell', changeOf('restart-peer', five, 'h4'), 'about 10 s;'],
    ['on the slowest of all in turn', changeOf('restart-all', five), 'about 95 s, one host at a time'],
    ['on the slowest of all at once', changeOf('password', five), 'about 95 s, all at the same time'],
  ])('%s', (_, change, text) => {
    expect(planPage(change, world).filter((line) => line.includes('Outage'))).toEqual([
      expect.stringContaining(text),
    ]);
  });

  it('but does not void a reviewed plan', () => {
    expect(planDifferences(planContent(restart, healthy()), planContent(restart, world))).toEqual([]);
  });
});
