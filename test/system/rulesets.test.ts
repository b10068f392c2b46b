import { availableParallelism } from 'node:os';
import { afterAll, describe, expect, inject, it } from 'vitest';
import { createQueue } from '../../source/base/queue.ts';
import { render } from '../../source/base/text/render.ts';
import type { ClusterView } from '../../source/cluster/cluster-view.ts';
import { predictedDrop } from '../../source/cluster/traffic/drop.ts';
import { hostsWithFault, trafficPaths, untestedFilters } from '../../source/cluster/traffic/path-faults.ts';
import { repairFor } from '../../source/cluster/traffic/repair.ts';
import { trafficVerdict } from '../../source/cluster/traffic/traffic-test.ts';
import type { Finding } from '../../source/findings/index.ts';
import { trafficFindings } from '../../source/findings/json/traffic-document.ts';
import { quote } from '../../source/remote/quote.ts';
import { readView, runConnectionTest, runTrafficTest } from '../support/namespaces/console.ts';
import { withHosts } from '../support/namespaces/hosts.ts';
import {
  askPlainClients,
  type Experience,
  policyId,
  readCounters,
  type Site,
  type Trial,
} from '../support/namespaces/plain-client.ts';
import { drawFirewalls, firewalldId, firewallScript } from '../support/namespaces/rulesets.ts';
import { describeWay, findRefusedWays, type Way } from '../support/namespaces/sample.ts';
import { byDepth } from '../support/runner/depth.ts';
import { needs } from '../support/runner/requirements.ts';

// RULESET_SEEDS=7,300-400 tries other rulesets, and so does PROPERTY_SEED.
const offset = Math.abs(inject('propertySeed') - 1) * 1000;
const { RULESET_SEEDS = `${offset + 1}-${offset + byDepth({ sample: 8, full: 200 })}` } = process.env;
const seeds = RULESET_SEEDS.split(',').flatMap((range) => {
  const [first = 1, last = first] = range.split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
});

/** How many rulesets are tried at once. Each starts many programs, so more would starve the tests in other files. */
const AT_ONCE = Math.min(10, 2 * availableParallelism());
/** Each repair may uncover another rule that drops the same packets. */
const MOST_ROUNDS = 10;

/** A rule as a finding names it: its place, the packets, and its text. */
const NAMED =
  /(?:The policy of|(A rule|Rule \d+) in) chain (\S+) of (\S+) table (?:(ip|inet|bridge) )?(\S+) (?:probably )?drops ([^.:]+)(?:: “(.*?)”)?\./g;
const TRIALS: Readonly<Record<string, readonly Trial[]>> = {
  'pings between containers': ['ping'],
  'TCP between containers': ['tcp'],
  'the packets between containers': ['ping', 'tcp'],
  'the lookups of containers in weaveDNS': ['lookup'],
};

const loses = (seen: Experience, trial: Trial): boolean => seen[trial].some(({ isLost }) => isLost);

/** Returns the rules that a finding names for a host, by the names that their counters have. */
const namedRules = ({ because }: Finding, site: Site) =>
  Promise.all(
    [...render(because).matchAll(NAMED)].map(
      async ([, rule, chain = '', program = '', family = 'ip', table = '', packets = '', quoted]) => {
        const tool = { nftables: 'nft', iptables: `iptables-${site.firewall.iptables}` }[program] ?? program;
        const trials = TRIALS[packets] ?? [];
        if (!rule) return { trials, id: policyId(tool, family, table, chain) };
        const text =
          quoted ?? (await site.run(`${tool} -t ${table} -S ${quote(chain)} ${rule.slice('Rule '.length)}`));
        if (text.includes(firewalldId(chain))) return { trials, id: firewalldId(chain) };
        const id = /comment "?(r\d+)/.exec(text)?.[1] ?? text;
        const filter = site.firewall.filters.find(({ rules }) => rules.some((one) => one.id === id));
        expect(filter, `the place of ${id}`).toMatchObject({ tool, family, table });
        return { trials, id };
      },
    ),
  );

/** Checks what `status` reads from the rules, before any test. */
const checkReading = (view: ClusterView, sites: readonly Site[], seen: Experience): void => {
  for (const [at, { address }] of sites.entries()) {
    const [blocks, blocksLookups, isUnjudged] = [
      hostsWithFault(view, 'firewall'),
      hostsWithFault(view, 'lookups'),
      untestedFilters(view),
    ].map((paths) => paths.some(({ id }) => id === address));
    if (blocks) expect(loses(seen, 'tcp'), `status says that ${address} cuts containers off`).toBe(true);
    if (blocksLookups)
      expect(seen.lookup[at]?.isLost, `status says that ${address} drops lookups`).toBe(true);
    const hasDropped = (trial: Trial) => loses(seen, trial) && seen[trial][at]?.drops.length !== 0;
    if (hasDropped('tcp') || hasDropped('lookup'))
      expect(blocks || blocksLookups || isUnjudged, `status says something about ${address}`).toBe(true);
  }
};

/** Holds one traffic test against the plain clients, and runs the repairs that it advises. Resolves with whether it has passed. */
const testAndRepair = async (sites: readonly Site[], log: string[]): Promise<boolean> => {
  const [seen, view] = await Promise.all([askPlainClients(sites), readView(sites)]);
  log.push(`The containers: ${JSON.stringify(seen)}`);
  checkReading(view, sites, seen);

  const test = await runTrafficTest(sites, view);
  const findings = trafficFindings(view, test);
  log.push(
    `The test: ${JSON.stringify(test)}`,
    ...findings.map(({ id, because }) => `${id}: ${render(because)}`),
  );
  const isBroken = loses(seen, 'tcp') || loses(seen, 'lookup');
  expect(trafficVerdict(test)).toBe(isBroken ? 'failed' : 'ok');
  if (!loses(seen, 'tcp'))
    expect(
      findings.some(({ id }) => id === 'traffic-ping-blocked'),
      'the note on pings',
    ).toBe(loses(seen, 'ping'));

  const repairs: (readonly [Site, string])[] = [];
  for (const finding of findings) {
    const hosts = finding.repair?.map(({ address }) => address) ?? finding.peers.slice(0, 1);
    for (const [at, site] of [...sites.entries()].filter(([, { address }]) => hosts.includes(address))) {
      const named = await namedRules(finding, site);
      expect(named, `the rules that ${finding.id} names`).not.toEqual([]);
      const wrong = named.filter(
        ({ id, trials }) =>
          trials.length === 0 || trials.some((trial) => !seen[trial][at]?.drops.includes(id)),
      );
      // A reading can foresee a drop while another rule takes the packets first. It has to come true in a later round.
      const { faults = [], search } = test.hosts[at] ?? {};
      if (
        wrong.length > 0 &&
        faults.includes('firewall') &&
        search?.drops.every(({ packets }) => packets === 'lookup') &&
        finding.id === 'forward-blocked'
      )
        continue;
      expect(wrong, `rules of ${site.address} that are named wrongly`).toEqual([]);
      for (const { address, command } of finding.repair ?? [])
        if (address === site.address) repairs.push([site, command]);
    }
  }
  expect(repairs.length > 0, 'whether there is a repair').toBe(isBroken);
  for (const [site, command] of repairs) {
    log.push(`On ${site.address}: ${command}`);
    await site.run(command);
  }
  return !isBroken;
};

type Sites = readonly [Site, Site];

/** Checks that the ways which were refused still are, except those that a repair was asked for. */
const expectStillRefused = async (
  sites: Sites,
  before: readonly Way[],
  isAskedFor: (way: Way) => boolean,
) => {
  const refused = (await findRefusedWays(sites)).map(describeWay);
  const others = before.filter((way) => !isAskedFor(way)).map(describeWay);
  expect(
    others.filter((way) => !refused.includes(way)),
    'what the repair has opened besides',
  ).toEqual([]);
  return refused;
};

/** Tests and repairs until containers can talk. That may open the way across weave's bridge, and nothing else of the sample. */
const repairTraffic = async (sites: Sites, refused: readonly Way[], log: string[]) => {
  const listRules = () =>
    Promise.all(sites.map(async (site) => [...(await readCounters(site)).keys()].sort()));
  const drawn = await listRules();
  for (let round = 1; !(await testAndRepair(sites, log)); round += 1)
    expect(round, 'the rounds of repairs').toBeLessThan(MOST_ROUNDS);
  expect(await listRules()).toEqual(drawn);
  await expectStillRefused(sites, refused, ({ kind }) => kind === 'bridged');
};

/** Ends pending ARP lookups. One whose requests were all dropped before a repair would fail the next connection too. */
const flushNeighbours = ({ run }: Site) =>
  run('ip neigh flush all && nsenter --net=/run/container ip neigh flush all');

/** Tests and repairs one refused connection until it works. That may open nothing else. */
const repairConnection = async (
  sites: Sites,
  view: ClusterView,
  refused: readonly Way[],
  tested: Way,
  log: string[],
) => {
  for (let round = 1; ; round += 1) {
    const found = await runConnectionTest(sites, view, tested.on, tested.to.address, tested.port);
    if (found === null) break;
    log.push(`The connection ${describeWay(tested)}: ${render(found.title)}. ${render(found.because)}`);
    expect(found.repair, 'the repair of the connection').toBeDefined();
    expect(round, 'the rounds of repairs').toBeLessThan(MOST_ROUNDS);
    for (const { address, command } of found.repair ?? []) {
      log.push(`On ${address}: ${command}`);
      await sites.find((site) => site.address === address)?.run(command);
    }
    await Promise.all(sites.map(flushNeighbours));
  }
  expect(await expectStillRefused(sites, refused, (way) => way === tested)).not.toContain(
    describeWay(tested),
  );
};

/** Repairs the chains that are read to drop weave's links. That may open weave's ports to the peer, but not for unencrypted VXLAN. */
const repairLinks = async (sites: Sites, view: ClusterView, refused: readonly Way[], log: string[]) => {
  for (const [at, path] of trafficPaths(view).entries())
    for (const { verdict } of path.droppedLinks)
      for (const command of repairFor(view, path.id, predictedDrop('link', verdict, path)).commands) {
        log.push(`On ${path.id}: ${command}`);
        await sites[at]?.run(command);
      }
  expect(trafficPaths(await readView(sites)).flatMap(({ droppedLinks }) => droppedLinks)).toEqual([]);
  const ports = sites[0].firewall.isEncrypted ? [6783] : [6783, 6784];
  await expectStillRefused(sites, refused, ({ kind, port }) => kind === 'peer' && ports.includes(port));
};

/** Tries each kind of repair on the ruleset of a seed. `log` gets what is needed to understand a failure. */
const tryRuleset = (seed: number, log: string[]): Promise<void> => {
  const firewalls = drawFirewalls(seed);
  return withHosts(firewalls, async ([one, other]) => {
    const sites: Sites = [
      { ...one, firewall: firewalls[0] },
      { ...other, firewall: firewalls[1] },
    ];
    for (const { address, firewall } of sites)
      log.push(`${address} ${JSON.stringify({ ...firewall, filters: undefined })}`, firewallScript(firewall));
    const loadRules = () => Promise.all(sites.map(({ run, firewall }) => run(firewallScript(firewall))));
    await loadRules();
    const view = await readView(sites, firewalls[0].isEncrypted);
    const refused = await findRefusedWays(sites);
    await repairTraffic(sites, refused, log);

    const connections = refused.filter(({ kind, port }) => port === 80 && kind !== 'other');
    const tested = connections[seed % connections.length];
    if (tested) {
      await loadRules();
      await repairConnection(sites, view, refused, tested, log);
    }
    if (trafficPaths(view).some(({ droppedLinks }) => droppedLinks.length > 0)) {
      await loadRules();
      await repairLinks(sites, view, refused, log);
    }
  });
};

describe(
  'traffic agrees with plain containers',
  needs('Linux', 'root', 'filtered bridges', 'firewall tools', 'busybox', 'nslookup', 'curl', 'python3'),
  () => {
    // Vitest would run fewer at once, so each test also starts those that follow it.
    const queue = createQueue(AT_ONCE);
    const started = new Map<number, Promise<Error | undefined>>();
    const start = (seed: number) => {
      const log: string[] = [];
      const explain = (error: Error) => Object.assign(error, { message: [error.message, ...log].join('\n') });
      return queue(() => tryRuleset(seed, log)).then(() => undefined, explain);
    };
    afterAll(() => Promise.all(started.values()), 600_000);

    it.each(seeds)('under ruleset %i', async (seed) => {
      for (const next of seeds.slice(seeds.indexOf(seed)).slice(0, 4 * AT_ONCE))
        if (!started.has(next)) started.set(next, start(next));
      const error = await started.get(seed);
      if (error) throw error;
    });
  },
);
