import fc from 'fast-check';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { statusDocument } from '../../../source/findings/json/status-document.ts';
import { statusSchema } from '../../../source/findings/json/status-schema.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { facts, hostState, problem, silent, told } from '../../support/cluster/host-state.ts';
import {
  reportOf,
  traceBytes,
  traceFolders,
  traceReports,
  traceWatches,
} from '../../support/cluster/traces.ts';
import { freeLock } from '../../support/lock/lock-record.ts';

const at = '2026-11-22T12:00:00.000Z';
const healthy = traceWatches('03-primed-5of5/a-primed', ['h1', 'h2', 'h3', 'h4', 'h5']);
const document = (hosts: readonly HostState[], now = 1000) =>
  statusDocument(buildView('prod', hosts, { now: 1000 }), { at, now, lock: freeLock });

it('has all that is known of a cluster', () => {
  const { peers, ...rest } = document(
    healthy.map((host, index) => (index === 0 ? { ...host, reading: facts() } : host)),
    1120,
  );
  const others = ['10.77.0.12', '10.77.0.13', '10.77.0.14', '10.77.0.15'];
  expect(rest).toMatchObject({
    schema: 1,
    cluster: 'prod',
    at,
    quorum: {
      ipam: { phase: 'ready', quorum: null, known: null },
      mesh: { configured: 5, connected: 5, majority: 3, cliques: [['10.77.0.11', ...others]] },
    },
    lock: { state: 'free' },
    findings: [],
  });
  expect(peers[0]).toEqual({
    address: '10.77.0.11',
    nickname: 'h1',
    name: '12:e0:96:5c:ff:26',
    state: 'ready',
    stage: 'member',
    observer: false,
    hostname: 'h1',
    reach: 'report',
    facts: 'read',
    trouble: null,
    via: 'status-port',
    ageMs: 120,
    version: '2.8.1',
    unit: { active: 'active', enabled: 'enabled' },
    container: 'running',
    containers: 0,
    addresses: { used: 0, free: 262143 },
    links: { established: 4, expected: 4 },
    transports: others.map((to) => ({ to, name: 'sleeve', encrypted: false, mtu: 1438 })),
    ipam: { phase: 'ready', quorum: null, known: null, owned: 262144, share: 0.25 },
    drift: [],
    seenBy: others,
  });
  expect(peers[1]).toMatchObject({ unit: null, container: null, hostname: null, facts: 'none' });
});

it('says why a peer is silent, and what others know of it', () => {
  const [first, second, ...others] = healthy as [HostState, HostState, ...HostState[]];
  const why = problem({ kind: 'no-shell' });
  const { peers } = document([
    { ...first, poll: silent({ kind: 'auth', text: 'no key fits' }, 900) },
    { ...second, poll: null, reading: { kind: 'none', at: 1, why } },
    ...others,
  ]);
  expect(peers.slice(0, 2)).toMatchObject([
    {
      reach: 'silent',
      trouble: { kind: 'auth', text: 'no key fits', layer: 'ssh' },
      via: 'none',
      ageMs: 100,
      nickname: 'h1',
      ipam: { phase: 'unknown', owned: 262144 },
    },
    { state: 'unseen', reach: 'silent', trouble: null, ageMs: null, facts: 'no-shell' },
  ]);
});

it('always fits the schema', () => {
  for (const folder of traceFolders.filter((name) => name !== '16-http'))
    statusSchema.parse(document(traceWatches(folder, [...traceReports(folder).keys(), 'h9'])));
  const report: unknown = JSON.parse(traceBytes('02-prime-2of5/b-blocked/h1.report.json'));
  const number = fc.oneof(
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.integer(),
    fc.constant(null),
  );
  fc.assert(
    fc.property(number, number, number, fc.boolean(), (first, second, third, hasRing) => {
      const copy = structuredClone(report) as { IPAM: Record<string, unknown> };
      copy.IPAM.RangeNumIPs = first;
      copy.IPAM.Paxos = { Elector: true, KnownNodes: second, Quorum: third };
      if (hasRing)
        copy.IPAM.Entries = [{ Token: 'x', Size: second, Peer: '12:e0:96:5c:ff:26', Version: third }];
      statusSchema.parse(document([hostState('10.77.0.11', told(reportOf(JSON.stringify(copy))))], 1));
    }),
  );
});

it('has a JSON Schema in the package', async () => {
  const schema = z.toJSONSchema(statusSchema, { target: 'draft-2020-12', io: 'input' });
  await expect(`${JSON.stringify(schema, null, 2)}\n`).toMatchFileSnapshot(
    '../../../schema/status.schema.json',
  );
});

const noWeave = silent({ layer: 'weave', kind: 'refused' });
const garbled = { kind: 'garbled', at: 1, via: 'curl', why: 'not JSON' } as const;

it.each<readonly [number, string, readonly HostState[]]>([
  [0, 'all is well', healthy],
  [5, 'no peer was polled', healthy.map((host) => ({ ...host, poll: null, lastReport: null }))],
  [5, 'SSH fails everywhere', healthy.map((host) => ({ ...host, poll: silent() }))],
  [4, 'weave answers nowhere', healthy.map((host) => ({ ...host, poll: noWeave }))],
  [4, 'only hosts can be read', healthy.map((host) => ({ ...host, poll: silent(), reading: facts() }))],
  [
    4,
    'a minority answers',
    healthy.map((host, index) => (index < 3 ? hostState(host.peer.address, noWeave) : host)),
  ],
  [3, 'one peer is silent', healthy.map((host, index) => (index === 0 ? { ...host, poll: silent() } : host))],
  [
    3,
    'one reply is bad',
    healthy.map((host, index) => (index === 0 ? hostState(host.peer.address, garbled) : host)),
  ],
])('the exit code of status is %i if %s', (code, _, hosts) => {
  expect(statusExitCode(buildView('c', hosts, { now: 1000 }), 'free')).toBe(code);
});

it('the exit code of status is 3 for an unfinished change, but not for a running one', () => {
  const view = buildView('c', healthy, { now: 1000 });
  const codes = (['held', 'unknown', 'left-behind', 'unreadable'] as const).map((lock) =>
    statusExitCode(view, lock),
  );
  expect(codes).toEqual([0, 0, 3, 3]);
});
