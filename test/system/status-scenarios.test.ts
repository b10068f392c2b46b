import { describe, expect, it } from 'vitest';
import { startDemo } from '../../source/demo/cluster.ts';
import { type ScenarioName, scenarioNames } from '../../source/demo/scenario-names.ts';
import type { Testbed } from '../../source/demo/testbed.ts';
import type { StatusDocument } from '../../source/findings/json/status-schema.ts';
import { replaceProgram } from '../support/change/change-site.ts';
import { runCli } from '../support/program/cli.ts';
import { byPeer, fixes, found, readStatus } from '../support/program/status.ts';
import { sampleEvery } from '../support/runner/depth.ts';

type Expected = {
  readonly code: number;
  readonly ipam: StatusDocument['quorum']['ipam'];
  /** Peers of the largest group. */
  readonly connected: number;
  /** By the last numbers of the addresses; null where the dice decide who is on which side. */
  readonly groups: readonly string[] | null;
  /** State and IPAM phase of each peer from .11 on. */
  readonly states: readonly string[];
  readonly findings: readonly string[];
  /** The procedures that fix them, in their order, with the last number of the target's address. */
  readonly fixes?: readonly string[];
  /** Words that the titles of the findings have to hold. */
  readonly named?: readonly string[];
};

const phase = (name: Expected['ipam']['phase']): Expected['ipam'] => ({
  phase: name,
  quorum: null,
  known: null,
});
const five = (state: string) => Array<string>(5).fill(state);
const twoApart = [...five('ready ready').slice(2), 'degraded ready', 'degraded ready'];
const all = ['11 12 13 14 15'];
const ready = phase('ready');
const missed = ['11 12 13 14'];

/** What facts about Weave Net imply for each scenario of the demo with five peers. */
const table: Readonly<Record<Exclude<ScenarioName, 'big'>, Expected>> = {
  healthy: { code: 0, ipam: ready, connected: 5, groups: all, states: five('ready ready'), findings: [] },
  'old-weave': { code: 0, ipam: ready, connected: 5, groups: all, states: five('ready ready'), findings: [] },
  applications: {
    code: 0,
    ipam: ready,
    connected: 5,
    groups: all,
    states: five('ready ready'),
    findings: [],
  },
  'patch-day': { code: 0, ipam: ready, connected: 5, groups: all, states: five('ready ready'), findings: [] },
  containers: { code: 0, ipam: ready, connected: 5, groups: all, states: five('ready ready'), findings: [] },
  'cut-off': {
    code: 3,
    ipam: ready,
    connected: 5,
    groups: all,
    states: five('ready ready'),
    findings: ['critical forward-blocked: 12'],
    fixes: ['restart-peer 12'],
    named: ['Containers on h2 can’t reach other hosts'],
  },
  'slow-links': {
    code: 0,
    ipam: ready,
    connected: 5,
    groups: all,
    states: five('ready ready'),
    findings: [],
  },
  idle: {
    code: 3,
    ipam: phase('idle'),
    connected: 5,
    groups: all,
    states: five('idle idle'),
    findings: ['warning not-primed: 11 12 13 14 15'],
    fixes: ['prime 11'],
  },
  'waiting-for-quorum': {
    code: 4,
    ipam: { phase: 'awaiting-consensus', quorum: 3, known: 2 },
    connected: 2,
    groups: ['11 12'],
    states: ['waiting awaiting-consensus', 'idle idle', ...five('stopped unknown').slice(2)],
    findings: ['warning tcp-refused: 13 14 15', 'warning awaiting-consensus: 11 12'],
    fixes: ['restart-peer 13', 'restart-peer 13'],
    named: ['Prime is waiting: 2 of 3 needed peers up'],
  },
  partition: {
    code: 3,
    ipam: ready,
    connected: 3,
    groups: ['11 12 13', '14 15'],
    states: twoApart,
    findings: ['critical owner-unreachable: 14 15'],
    fixes: [],
    named: ['SPLIT: h1 h2 h3 | h4 h5'],
  },
  'dead-peer': {
    code: 3,
    ipam: ready,
    connected: 4,
    groups: missed,
    states: [...five('ready ready').slice(1), 'silent unknown'],
    findings: ['warning owner-unreachable: 15'],
    fixes: ['reclaim-peer 15'],
    named: ['h5 is down'],
  },
  'two-dead-peers': {
    code: 3,
    ipam: ready,
    connected: 3,
    groups: ['11 12 13'],
    states: [...five('ready ready').slice(2), 'silent unknown', 'silent unknown'],
    findings: ['warning owner-unreachable: 14 15'],
    fixes: ['reclaim-peer 14'],
    named: ['h4 h5 are down'],
  },
  'moved-host': {
    code: 3,
    ipam: ready,
    connected: 5,
    groups: all,
    states: [...five('ready ready').slice(1), 'silent unknown'],
    findings: ['warning unseen: 15'],
    fixes: ['move-peer'],
    named: ['h5 is now at 127.78.0.15'],
  },
  'stopped-peer': {
    code: 3,
    ipam: ready,
    connected: 4,
    groups: missed,
    states: [...five('ready ready').slice(1), 'stopped unknown'],
    findings: ['warning tcp-refused: 15'],
    fixes: ['restart-peer 15'],
    named: ['Weave is stopped on h5'],
  },
  'not-uniform': {
    code: 0,
    ipam: ready,
    connected: 5,
    groups: all,
    states: five('ready ready'),
    findings: ['info not-uniform: 11 12 13 14 15'],
    fixes: ['adopt'],
  },
  drift: {
    code: 3,
    ipam: ready,
    connected: 5,
    groups: all,
    states: five('ready ready'),
    findings: ['warning list-drift: 13', 'warning unit-not-enabled: 12', 'info list-drift: 14'],
    fixes: ['align', 'align', 'align'],
    named: ['PEERS differs on h3', 'Weave doesn’t start at boot on h2', 'Unit file differs on h4'],
  },
  'seeded-apart': {
    code: 3,
    ipam: phase('split'),
    connected: 3,
    groups: ['11 12 13', '14 15'],
    states: twoApart,
    findings: ['critical seeded-apart: 11 12 13 14 15'],
    fixes: ['heal-split'],
    named: ['2 clusters: h1 h2 h3 | h4 h5'],
  },
  clones: {
    code: 3,
    ipam: ready,
    connected: expect.any(Number) as number,
    groups: null,
    // Weave keeps a link to one of the two clones at a time.
    states: expect.arrayContaining(['degraded ready']) as string[],
    findings: expect.arrayContaining(['critical name-collision: 14 15']) as string[],
    named: ['Same peer name: h4 h5'],
  },
  'fresh-hosts': {
    code: 4,
    ipam: phase('unknown'),
    connected: 0,
    groups: [],
    states: five('stopped unknown'),
    findings: ['warning not-primed: 11 12 13 14 15'],
    fixes: ['bootstrap'],
    named: ['There is no cluster yet'],
  },
  'returned-peer': {
    code: 3,
    ipam: ready,
    connected: expect.any(Number) as number,
    groups: null,
    states: expect.any(Array) as string[],
    findings: expect.arrayContaining([
      expect.stringMatching(/^critical removed-came-back: 15\b/),
    ]) as string[],
    fixes: expect.arrayContaining(['wipe-peer 15']) as string[],
    named: ['h5 is back with stale data'],
  },
};

const last = (address: string) => address.slice(address.lastIndexOf('.') + 1);

/** `status --once --json` on a demo of its own. */
const look = async (
  scenario: ScenarioName,
  peers?: number,
  before: (testbed: Testbed) => void = () => {},
): Promise<{ readonly code: number | null; readonly document: StatusDocument }> => {
  const demo = await startDemo({ scenario, seed: 1, peers });
  try {
    before(demo.testbed);
    const { code, stdout, stderr } = await runCli([
      'status',
      '--once',
      '--json',
      '--config',
      demo.configFile,
    ]);
    expect(stderr).toBe('');
    return { code, document: readStatus(stdout) };
  } finally {
    await demo.stop();
  }
};

describe('status --once --json', () => {
  it('is tried on every scenario', () => {
    expect([...Object.keys(table), 'big'].sort()).toEqual([...scenarioNames].sort());
  });

  it.each(sampleEvery(4, Object.entries(table)))('%s', async (scenario, expected) => {
    const { code, document } = await look(scenario as ScenarioName);
    const { quorum, findings } = document;
    expect({
      code,
      ipam: quorum.ipam,
      connected: quorum.mesh.connected,
      states: Object.values(byPeer(document, ({ state, ipam }) => `${state} ${ipam.phase}`)),
      findings: found(document),
    }).toEqual({
      code: expected.code,
      ipam: expected.ipam,
      connected: expected.connected,
      states: expected.states,
      findings: expected.findings,
    });
    expect(quorum.mesh).toMatchObject({ configured: 5, majority: 3 });
    if (expected.groups !== null)
      expect(quorum.mesh.cliques.map((group) => group.map(last).join(' '))).toEqual(expected.groups);
    expect(fixes(document)).toEqual(expected.fixes ?? []);
    const titles = findings.map(({ title }) => title.replaceAll("'", '’')).join('\n');
    for (const words of expected.named ?? []) expect(titles).toContain(words);
    for (const { because, remedy } of findings) expect(because && remedy).not.toBe('');
    expect(document.cluster).toBe(`demo-${scenario}`);
  });

  it('clones: says the name that both have', async () => {
    const { document } = await look('clones');
    const [fourth, fifth] = document.peers.slice(3);
    expect(fourth?.name).toMatch(/^[0-9a-f:]{17}$/);
    expect(fifth?.name).toBe(fourth?.name);
    const collision = document.findings.find(({ id }) => id === 'name-collision');
    expect(collision?.because).toContain(fourth?.name);
  });

  it('healthy: the range is shared out, and every figure of a peer is there', async () => {
    const { document } = await look('healthy');
    expect(document.peers.reduce((sum, { ipam }) => sum + (ipam.owned ?? 0), 0)).toBe(2 ** 20);
    expect(document.peers[0]).toMatchObject({
      address: '127.77.0.11',
      nickname: 'h1',
      hostname: 'h1',
      reach: 'report',
      trouble: null,
      via: 'status-port',
      version: '2.8.1',
      unit: { active: 'active', enabled: 'enabled' },
      container: 'running',
      links: { established: 4, expected: 4 },
      drift: [],
    });
  });

  it('healthy: a report does not count where the host says that weave is stopped, so another user sent it', async () => {
    const { document } = await look('healthy', 3, (testbed) =>
      replaceProgram(
        testbed.machine('h3'),
        'docker',
        `echo '{"Status":"exited","ExitCode":0} {"Name":"no"}'`,
      ),
    );
    expect(byPeer(document, ({ state }) => state)).toEqual({ 11: 'ready', 12: 'ready', 13: 'garbled' });
  });

  // A hundred simulated hosts share the CPU with the other tests, and some answer too late: the bench has that many.
  it('big: many peers, all ready', async () => {
    const { code, document } = await look('big', 30);
    expect(code).toBe(0);
    expect(document.quorum.mesh).toMatchObject({ configured: 30, connected: 30, majority: 16 });
    expect(new Set(Object.values(byPeer(document, ({ state }) => state)))).toEqual(new Set(['ready']));
    expect(document.findings).toEqual([]);
  });
});
