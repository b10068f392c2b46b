import { describe, expect, it } from 'vitest';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { takesNewHosts } from '../../../source/change/procedure.ts';
import { changeKinds, procedures } from '../../../source/change/procedures/index.ts';
import { findingLines } from '../../../source/cli/status/page.ts';
import { type ScenarioName, scenarioNames } from '../../../source/demo/scenario-names.ts';
import { collectFindings, type Finding, findingsInWorkOrder } from '../../../source/findings/index.ts';
import { findingTable } from '../../../source/findings/table.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { textOf } from '../../support/plans/messages.ts';
import { sampleEvery } from '../../support/runner/depth.ts';
import { openPlan, type Plan, readPlan, runPlan } from './changes.ts';
import { adviceOfFinding, adviceOfPlan, followAndWait, unblock } from './follow.ts';
import { mishaps } from './mishaps.ts';
import { openSite, type Site } from './site.ts';
import { faults, mistakes, type Row, scenarios } from './situations.ts';
import { changeByCommand, printedCommand } from './starts.ts';

// Advice is a promise: a person who does what a finding or a blocked plan says, and nothing else, gets rid of it.

const adviceName = (site: Site, finding: Finding): string =>
  finding.isEffect ? 'see the cause' : adviceOfFinding(site, finding).name;

/** Follows the advice of the worst finding until none is left. No advice may be needed twice in a row. */
const cureAll = async (site: Site): Promise<void> => {
  for (;;) {
    const findings = await site.findings();
    const worst = findings.find(({ isEffect }) => !isEffect);
    if (worst === undefined) return expect(findings).toEqual([]);
    const advice = adviceOfFinding(site, worst);
    expect(site.followed.at(-1), `${worst.title}. ${textOf(worst.remedy)}`).not.toBe(advice.name);
    expect(site.followed.length, site.followed.join(', ')).toBeLessThan(8);
    await followAndWait(site, advice);
  }
};

/** Every change, on the first and on the last peer. The last one is the odd one in most scenarios. */
const everyChange = ({ configured, testbed }: Site): readonly ChangeRequest[] => {
  const [addresses, spare] = [
    configured.slice(0, testbed.peers.length),
    configured.slice(testbed.peers.length),
  ];
  return changeKinds.flatMap((kind) => {
    const spec = procedures[kind];
    const peers = addresses.filter((_, at) => at === 0 || at === addresses.length - 1);
    const hosts = spec.scope === 'spare' ? spare : peers;
    const targets = spec.scope === 'cluster' ? [null] : hosts;
    const newHosts = takesNewHosts(spec, 0) ? [] : spare;
    return spec.isChosen
      ? []
      : targets.map((target) => ({ kind, target, newHosts, reason: '', args: spec.params?.example }));
  });
};

const blockedPlans = async (site: Site): Promise<readonly Plan[]> =>
  (await site.complete(Promise.all(everyChange(site).map((request) => readPlan(site, request))))).flatMap(
    (plan) => (typeof plan !== 'string' && plan.blocks.length > 0 ? plan : []),
  );

const isWrongChange = ({ blocks }: Plan): boolean => blocks.some((one) => one.isWrongChange);

/** The ids of the findings that a situation has shown at its start. None needs another cluster to prove that it occurs. */
const produced = new Set<string>();

/** Follows each different advice of a situation from its start, and then all that is left. */
const keepsPromises = async (open: () => Promise<Site>, row: Row, withPlans = false): Promise<void> => {
  const first = await open();
  const findings = await first.findings();
  for (const { id } of findings) produced.add(id);
  const names = findings.map((finding) => adviceName(first, finding));
  expect(findings.map(({ id }, at) => `${id}: ${names[at]}`)).toEqual(row);
  const plans = withPlans ? (await blockedPlans(first)).filter((plan) => !isWrongChange(plan)) : [];
  const byAdvice = Map.groupBy(plans, (plan) => adviceOfPlan(first, plan).name);
  const ways = [...new Set([...names, ...byAdvice.keys()])].filter((name) => name !== 'see the cause');
  for (const way of ways) {
    const site = way === ways[0] ? first : await open();
    const own = (await site.findings()).filter((finding) => adviceName(site, finding) === way);
    if (own[0]) await followAndWait(site, adviceOfFinding(site, own[0]));
    const isStillThere = ({ request: { target } }: Plan) =>
      !site.configured.slice(0, site.testbed.peers.length).includes(target ?? '') ||
      site.session.snapshot().view.peers.some(({ id }) => id === target);
    for (const plan of byAdvice.get(way) ?? []) if (isStillThere(plan)) await unblock(site, plan.request);
    await cureAll(site);
    site.close();
  }
  first.close();
};

/** Returns the changes that the commands in all findings and blocked plans start when they are pasted. */
const pastedChanges = async (site: Site) => {
  const { view } = await site.findings().then(site.session.snapshot);
  const lines = [
    ...collectFindings(view).flatMap((one) => findingLines(one, view, { kind: 'free' })),
    ...(await blockedPlans(site)).flatMap((plan) => plan.lines),
  ];
  const commands = lines.flatMap((line) => printedCommand([line])?.replace('HOST', 'h1') ?? []);
  const changes = commands.filter((one) => one !== 'sync').map((one) => changeByCommand(site, one));
  site.close();
  return changes;
};

describe('if two peers are called web, each printed command starts the same change', () => {
  it.each(sampleEvery(4, ['dead-peer', 'stopped-peer', 'returned-peer', 'seeded-apart'] as const))(
    'in the scenario %s',
    async (name) => {
      const usual = await pastedChanges(await openSite(name));
      expect(usual).not.toEqual([]);
      expect(await pastedChanges(await openSite(name, 5, { h4: 'web', h5: 'web' }))).toEqual(usual);
    },
  );
});

describe('if two peers are called web, a person accepts that in the plan, and the change runs to its end:', () => {
  const commands = [
    ['add h6', 'healthy'],
    ['remove h1', 'healthy'],
    ['reset 10.0.0.5', 'returned-peer'],
    ['replace h1 h6', 'healthy'],
    ['restart 10.0.0.4', 'healthy'],
    ['restart --all', 'healthy'],
    ['set WEAVE_MTU=1300', 'healthy'],
    ['set CHECKPOINT_DISABLE=1', 'healthy'],
    ['upgrade --download 2.9.0', 'healthy'],
  ] as const;
  it.each(sampleEvery(3, commands))('%s', async (command, scenario) => {
    const site = await openSite(scenario, 5, { h4: 'web', h5: 'web' });
    await site.findings();
    const plan = (await site.complete(openPlan(site, changeByCommand(site, command)))) as Plan;
    expect(plan.blocks).toEqual([]);
    const warnings = currentUnresolvedChecks(plan.change.snapshot().run);
    expect(warnings.map(({ check }) => check)).toContain('names-unique');
    expect(await site.complete(runPlan(site, plan))).toEqual([]);
    site.close();
  });
});

const openScenario = async (name: ScenarioName): Promise<Site> => {
  const site = await openSite(name);
  await site.pass(60_000);
  await site.testTraffic();
  return site;
};

describe('the advice of all findings and blocked plans helps in the scenario', () => {
  it.each(sampleEvery(4, scenarioNames))('%s', (name) =>
    keepsPromises(() => openScenario(name), scenarios[name], true),
  );
});

it('a plan of the wrong change names the right one, and that runs', async () => {
  const first = await openSite('healthy', 3);
  const plans = await blockedPlans(first);
  const byAdvice = Map.groupBy(plans, (plan) => adviceOfPlan(first, plan).name);
  first.close();
  expect([...byAdvice.keys()].sort()).toEqual(['add h4', 'remove h1', 'remove h3']);
  for (const [plan] of byAdvice.values()) {
    const site = await openSite('healthy', 3);
    const again = plan && (await site.complete(readPlan(site, plan.request)));
    await followAndWait(site, adviceOfPlan(site, again as Plan));
    expect(await site.findings()).toEqual([]);
    site.close();
  }
});

const openFault = async (verb: string): Promise<Site> => {
  const site = await openSite('containers', 3);
  await site.complete(site.faults.run(verb === 'cut' ? verb : `${verb} h2`));
  await site.pass(120_000);
  await site.testTraffic();
  return site;
};

describe('the advice of all findings helps after the fault', () => {
  it.each(sampleEvery(2, Object.entries(faults)))('%s', (verb, row) =>
    keepsPromises(() => openFault(verb), row),
  );
});

it('lists a cause before its effect, although the effect is worse', async () => {
  const site = await openSite('containers', 3);
  await site.complete(site.faults.run('udp h2'));
  await site.pass(120_000);
  await site.testTraffic();
  const listed = findingsInWorkOrder(site.session.snapshot().view);
  site.close();
  expect(listed.map(({ id, severity }) => `${severity} ${id}`)).toEqual([
    'warning udp-blocked',
    'critical traffic-blocked',
  ]);
});

const incidents = { ...mistakes, ...mishaps };

const openIncident = async ({
  on = 'healthy',
  peers = 3,
  make,
  after = 120_000,
  tests,
}: (typeof incidents)[string]): Promise<Site> => {
  const site = await openSite(on, peers);
  await site.complete(Promise.resolve(make(site.testbed, site)));
  await site.pass(after);
  if (tests === 'traffic') await site.testTraffic();
  else site.connection = tests ?? null;
  return site;
};

describe('the advice of all findings helps after', () => {
  it.each(sampleEvery(3, Object.entries(incidents)))('%s', (_, incident) =>
    keepsPromises(() => openIncident(incident), incident.row),
  );
});

it("there is a row for each fault in the demo's menu", async () => {
  const site = await openSite('containers', 3);
  site.close();
  const verbs = site.faults.items().map(({ id }) => id.replace(/ .*/, ''));
  expect([...new Set(verbs)].sort()).toEqual(Object.keys(faults).sort());
});

describe('a cluster produces the finding', () => {
  const situations = [
    ...Object.values(incidents).map((one) => ({ row: one.row, open: () => openIncident(one) })),
    ...Object.entries(faults).map(([verb, row]) => ({ row, open: () => openFault(verb) })),
    ...scenarioNames.map((name) => ({ row: scenarios[name], open: () => openScenario(name) })),
  ];

  // No simulated host runs Kubernetes. test/quick/remote/platform.test.ts produces that finding.
  it.each(Object.keys(findingTable).filter((id) => id !== 'unsupported-setup'))('%s', async (id) => {
    const situation = situations.find(({ row }) => row.some((one) => one.startsWith(`${id}:`)));
    if (situation === undefined) throw new Error(`No row of situations.ts or mishaps.ts has ${id}.`);
    if (!produced.has(id)) {
      const site = await situation.open();
      for (const finding of await site.findings()) produced.add(finding.id);
      site.close();
    }
    expect(produced).toContain(id);
  });
});
