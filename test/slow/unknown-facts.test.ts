import { describe, expect, it, onTestFinished } from 'vitest';
import { render } from '../../source/base/text/render.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import { allFacts, type FactName } from '../../source/host/facts/table.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import { failureOf, type Hiding, partFailures } from '../support/cluster/hidden-facts.ts';
import { byDepth } from '../support/runner/depth.ts';
import { openPlan, type Plan, runPlan } from '../system/advice/changes.ts';
import { veil } from '../system/advice/defects.ts';
import { openSite, type Site } from '../system/advice/site.ts';

// Not known never counts as none: a plan names each fact that it lacks, and no change loses a unit over one.

type Name = FactName | `applications.${keyof typeof partFailures}`;

const failures = Object.entries({
  ...Object.fromEntries(allFacts.map(([name, fact]) => [name, failureOf(fact)])),
  ...Object.fromEntries(Object.entries(partFailures).map(([name, hide]) => [`applications.${name}`, hide])),
}) as [Name, Hiding][];

type Request = Pick<ChangeRequest, 'kind' | 'args'> & { readonly target: string | null };

const RESTART: Request = { kind: 'restart-peer', target: 'h2' };
const ADD: Request = { kind: 'add-peer', target: 'h4' };
const UPGRADE: Request = { kind: 'upgrade', target: null, args: { download: '2.9.0' } };

async function open(scenario: ScenarioName): Promise<Site> {
  const site = await openSite(scenario, 3);
  onTestFinished(() => site.close());
  // They only use weave's proxy, so systemd doesn't tell that they end with it.
  for (const service of site.testbed.peers.flatMap(({ services }) => services)) service.requiresWeave = false;
  await site.pass(60_000);
  return site;
}

async function plan(site: Site, { target, ...request }: Request): Promise<Plan> {
  await site.findings();
  const address = target && site.testbed.machine(target).host.address;
  const opened = await site.complete(openPlan(site, { ...request, target: address, reason: '' }));
  if (typeof opened === 'string') throw new Error(opened);
  return opened;
}

/** Returns the warnings, blocks and gaps of a plan, each with its level. */
async function remarks(site: Site, request: Request): Promise<readonly string[]> {
  const { change, lines } = await plan(site, request);
  const [phase] = change.snapshot().run.phases;
  const failed = (phase && 'checks' in phase ? phase.checks : []).filter(({ level }) => level !== 'pass');
  change.send({ kind: 'pause' });
  return [
    ...failed.map(({ level, because }) => `${level}: ${render(because)}`),
    ...lines.filter((line) => line.includes('Not checked')).map((line) => `unchecked: ${line}`),
  ];
}

/** The facts on which none of the plans below rests, each with the reason. */
const notInThesePlans: Partial<Record<Name, string>> = {
  running: 'It tells whether a sent command has ended.',
  job: 'It tells what a sent restart has done.',
  ready: 'No plan runs a hook.',
  userspace: 'Without it, the wait for a reboot goes on.',
  systemd: 'It matters only for a flawed file, or a unit with RefuseManualStart.',
  ipv6OnlyPorts: 'It matters only beside a socket on a port of weave, as below.',
  ipsec: 'A start of weave writes these rules anew.',
  missingIpsecModules: 'It matters only with a password.',
  passwordCopies: 'It matters only with a password.',
  kernel: 'Only the record of a maintenance has it.',
  'applications.keptLists': 'Only a resumed change reads them.',
};

/** Without these, a change could leave something down, so naming them is not enough. */
const needAnAnswer: readonly Name[] = [
  'container',
  'containers',
  'routes',
  'openvswitch',
  'keptAdditions',
  'hooks',
  'debt',
  'applications',
  'applications.graph',
  'applications.proxyClients',
  'applications.containers',
  'applications.kept',
];

it('a plan names each fact that it lacks, and asks about those that guard a stop', async () => {
  const unnamed = new Map(failures.filter(([name]) => !notInThesePlans[name]));
  const plans: readonly (readonly [ScenarioName, Request])[] = [
    ['applications', RESTART],
    ['healthy', ADD],
    ['applications', { kind: 'remove-peer', target: 'h2' }],
    ['healthy', UPGRADE],
  ];
  for (const [scenario, request] of plans) {
    const site = await open(scenario);
    const usual = await remarks(site, request);
    for (const [name, hide] of unnamed) {
      veil(site.testbed.machine(request.target ?? 'h2'), hide);
      const said = (await remarks(site, request)).filter((remark) => !usual.includes(remark));
      if (said.some((remark) => !needAnAnswer.includes(name) || !remark.startsWith('unchecked')))
        unnamed.delete(name);
    }
  }
  expect([...unnamed.keys()]).toEqual([]);
});

const stateOn = (site: Site, id: string) => site.testbed.machine(id).services[0]?.state;
const loadedOn = (site: Site, id: string) => [...site.testbed.machine(id).kernel.loaded];

describe('a unit that only uses the proxy', () => {
  it.each<[string, Request]>([
    ['restart', RESTART],
    ['restart --maintenance', { ...RESTART, args: { maintenance: true } }],
    ['restart --all', { kind: 'restart-all', target: null }],
    ['password', { kind: 'password', target: null }],
    ['set', { kind: 'set', target: null, args: { settings: ['WEAVE_DEBUG=1'] } }],
    ['upgrade', UPGRADE],
  ])('is named by the plan of %s, which loads no module, and runs after the change', async (_, request) => {
    const site = await open('applications');
    const opened = await plan(site, request);
    expect(opened.lines.join('\n')).toMatch(/Disconnects +shop.service/);
    expect(loadedOn(site, 'h2')).toEqual([]);
    await site.complete(runPlan(site, opened));
    expect(stateOn(site, 'h2')).toBe('active');
  });

  it('gets a warning if /proc gives no sign of it, and runs after the change', async () => {
    const site = await open('applications');
    veil(site.testbed.machine('h2'), (output) => output.replace(/^= likely-proxy-client .*\n/gm, ''));
    expect((await remarks(site, RESTART)).join('\n')).toMatch(/^warn: Which programs use weave's proxy/m);
    await site.complete(runPlan(site, await plan(site, RESTART)));
    expect(stateOn(site, 'h2')).toBe('active');
  });

  it.each(
    byDepth({ sample: failures.filter(([name]) => /^applications(?:$|\.proxy)/.test(name)), full: failures }),
  )('is not lost if %s is unknown from the end of the pre-check to the stop', async (_, hide) => {
    const site = await open('applications');
    const h2 = site.testbed.machine('h2');
    const { weaver } = h2.host;
    const isHidden = () => (site.changes[0]?.snapshot().run.at ?? 0) > 0 && h2.host.weaver === weaver;
    veil(h2, (output) => (isHidden() ? hide(output) : output));
    // The stop of the first peer would use the readings of the pre-check.
    const opened = await plan(site, { kind: 'restart-all', target: null });
    const end = await site.complete(runPlan(site, opened).catch(String));
    // A change may also wait for the fact, before it stops weave there.
    expect(stateOn(site, 'h2'), String(end)).toBe('active');
  });
});

describe('a name server on [::]:53', () => {
  /** Opens a site whose spare has that socket. Its probe tells more only if it may run `ss`. */
  async function withNameServer(isIpv6Only: boolean): Promise<Site> {
    const site = await open('healthy');
    veil(site.testbed.machine('h4'), (output) =>
      output
        .replace('= ports-known yes\n', `$&= port-in-use udp 0035 ${'0'.repeat(32)}\n`)
        .replace('= single-stack 22/tcp\n', isIpv6Only ? '$&= single-stack 53/udp\n' : '$&'),
    );
    return site;
  }

  it('is a warning in the plan, and no obstacle if it takes no IPv4', async () => {
    const site = await withNameServer(true);
    expect((await remarks(site, ADD)).join('\n')).toMatch(
      /^warn: .*Whether it takes IPv4, too, is not known/m,
    );
    expect(await site.complete(runPlan(site, await plan(site, ADD)))).toEqual([]);
  });

  it('blocks the change before its first step if it does', async () => {
    const site = await withNameServer(false);
    await expect(site.complete(runPlan(site, await plan(site, ADD)))).rejects.toThrow(/has port 53\/udp/);
    expect(site.done).toEqual([]);
  });
});
