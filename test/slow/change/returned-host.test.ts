import { describe, expect, it } from 'vitest';
import { lookUpHost } from '../../../source/change/checks/host-lookup.ts';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { hostsInTheWay, indispensableHosts } from '../../../source/change/engine/absence.ts';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import { currentStep } from '../../../source/change/engine/run-update.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { changeState } from '../../../source/change/saved-state.ts';
import { FINAL_CHECK_ID } from '../../../source/change/steps/step.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { Route } from '../../simulation/world/connection.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { anyWarning, request, restarts } from '../../support/change/settings.ts';

const { openSite, openConsole, drive } = memoryTest();

class BreakableRoute extends Route {
  isBroken = false;

  override get works(): boolean {
    return !this.isBroken && super.works;
  }
}

const [, h2 = '', h3 = ''] = addresses(3);

const changes = {
  restart: { ...request('restart-peer'), target: h2 },
  'restart --all': request('restart-all'),
  'restart --together': request('restart-together'),
  remove: { ...request('remove-peer'), target: h2 },
  password: request('password'),
  set: request('set', { settings: ['WEAVE_MTU=1300'] }),
} satisfies Record<string, ChangeRequest>;

type Moment = (run: Run) => boolean;
const isAtFinalCheck: Moment = (run) => currentStep(run)?.id === FINAL_CHECK_ID;
const isLeftOut: Moment = ({ saved }) => changeState.read(saved).leftOutHosts !== undefined;

const moments = {
  'before the change': () => true,
  'at the first question': ({ phases, at }) => phases[at]?.phase === 'ready',
  'when it is left out': isLeftOut,
  'when the restart is sent': ({ sent }) => sent.has('restart'),
  'when the last test begins': isAtFinalCheck,
  'when the last test has ended': (run) => run.context?.traffic?.step === FINAL_CHECK_ID,
  never: () => false,
} satisfies Record<string, Moment>;

type Absence = {
  readonly change: keyof typeof changes;
  readonly loses: 'power' | 'SSH';
  readonly from?: keyof typeof moments;
  readonly until: keyof typeof moments;
};

/** Makes a change of five peers while h3 is away. The person goes on without it wherever that is offered. */
async function changeWithout({ change: name, loses, from = 'at the first question', until }: Absence) {
  const site = await openSite();
  const routes = site.hosts.map((host) => new BreakableRoute(host));
  const toH3 = routes[2] as BreakableRoute;
  const setAway = (isAway: boolean) => {
    if (loses === 'power') return void site.demo.faults.run(isAway ? 'off h3' : 'boot h3');
    toH3.isBroken = isAway;
    if (isAway) toH3.cut(0);
  };
  const events = [from, until];
  if (from === 'before the change') {
    events.shift();
    setAway(true);
  }
  const change = await begin(openConsole('anna', { routes }), changes[name]);
  const [tests, screens] = [new Set<number>(), new Set<string>()];
  change.subscribe(() => {
    const { run, steps, now, log } = change.snapshot();
    const [next] = events;
    if (next && moments[next](run)) setAway(events.shift() === from);
    if (hostsInTheWay(run).includes(h3))
      setImmediate(() => change.send({ kind: 'go-on-without', hosts: [h3] }));
    if (run.context?.traffic?.step === FINAL_CHECK_ID) tests.add(run.context.traffic.at);
    if (isAtFinalCheck(run)) screens.add(describeChange(run, steps, now, { log }).lines[0]?.text ?? '');
  });
  // A warning is accepted as soon as the console has noticed the return, and so before the next periodic test.
  const onBlocked = async () => {
    const { run } = change.snapshot();
    const isNoticed = run.context !== null && lookUpHost(run.context, h3).report !== null;
    const isOnItsWay = loses === 'SSH' && events.length === 0 && !isNoticed;
    const warning = currentUnresolvedChecks(run).find(({ level }) => level === 'warn');
    if (warning && !isOnItsWay) change.send({ kind: 'acknowledged', check: warning.check });
  };
  const { last } = await drive(change, { ...anyWarning, onBlocked });
  const closed = last.log.findLast((entry) => entry.kind === 'closed');
  return {
    result: buildChangeRecord(last.log)?.result,
    isProved: closed?.proved === true,
    isTested: last.run.context?.traffic?.test.hosts.some(({ id }) => id === h3),
    wasLeftOut: isLeftOut(last.run),
    says: [...(closed?.problems?.lines ?? []), ...(closed?.notChecked ?? [])].join('\n'),
    tests: tests.size,
    screens: [...screens],
  };
}

describe('a host that is back before the end has its traffic proved', () => {
  it.each<Absence>([
    { change: 'restart', loses: 'power', until: 'when it is left out' },
    { change: 'restart', loses: 'power', until: 'when the last test begins' },
    { change: 'restart', loses: 'SSH', until: 'when the last test begins' },
    { change: 'restart', loses: 'SSH', until: 'when the last test has ended' },
    { change: 'restart --all', loses: 'power', until: 'when it is left out' },
    { change: 'restart --together', loses: 'power', until: 'when the restart is sent' },
    { change: 'remove', loses: 'power', until: 'when it is left out' },
    { change: 'remove', loses: 'SSH', until: 'when the last test has ended' },
  ])('in $change, if it has lost $loses and returns $until', async (absence) => {
    expect(await changeWithout(absence)).toMatchObject({
      ...{ wasLeftOut: true, isTested: true },
      ...{ result: 'done', isProved: true, says: '' },
    });
  });

  it.each<Absence>([
    { change: 'restart', loses: 'power', until: 'at the first question' },
    { change: 'restart', loses: 'SSH', until: 'when the last test begins' },
  ])('if it has had no $loses from the start, and returns $until', async (absence) => {
    expect(await changeWithout({ ...absence, from: 'before the change' })).toMatchObject({
      ...{ wasLeftOut: false, isTested: true },
      ...{ result: 'done', isProved: true, says: '' },
    });
  });
});

describe('a change ends by itself, and claims no proof, if the host', () => {
  it('stays linked but out of reach', async () => {
    expect(await changeWithout({ change: 'restart', loses: 'SSH', until: 'never' })).toMatchObject({
      ...{ result: 'finished, but traffic is not proved', isProved: false, isTested: false, tests: 3 },
      says: `The traffic of ${h3} is not known: weave there is linked to other peers, but was left out of the test.`,
      screens: expect.arrayContaining(['Testing the traffic again, because h3 may be back.']),
    });
  });

  it.each<[string, Absence['change'], string, RegExp]>([
    [
      'password',
      'password',
      'finished, but traffic is not proved',
      /^No test packet got through to 127\.77\.0\.13/,
    ],
    ['MTU', 'set', 'finished, but traffic fails', /127\.77\.0\.13/],
  ])('is back without the new %s', async (_, change, result, sentence) => {
    const ended = await changeWithout({ change, loses: 'power', until: 'when the restart is sent' });
    expect(ended).toMatchObject({ result, isProved: false, isTested: true });
    expect(ended.says).toMatch(sentence);
    expect(ended.tests).toBeLessThanOrEqual(5);
  });
});

it.each(['password', 'restart --together'] as const)(
  '%s waits for a peer that the others still see',
  async (name) => {
    const site = await openSite();
    const routes = site.hosts.map((host) => new BreakableRoute(host));
    const toH3 = routes[2] as BreakableRoute;
    const change = await begin(openConsole('anna', { routes }), changes[name]);
    const { how, last } = await drive(change, {
      ...anyWarning,
      onReady: () => {
        toH3.isBroken = true;
        toH3.cut(0);
      },
      onBlocked: async () => {
        const { run } = change.snapshot();
        change.send({ kind: 'go-on-without', hosts: [h3] });
        if (indispensableHosts(run).includes(h3)) change.send({ kind: 'pause' });
      },
    });
    expect([how, isLeftOut(last.run), restarts(site)]).toEqual(['paused', false, []]);
  },
);
