import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { renderForView } from '../../../source/cluster/describe/names.ts';
import { describeQuorum, describeRow } from '../../../source/cluster/describe/peer-status.ts';
import { fixCommand } from '../../../source/findings/finding.ts';
import {
  collectFindings,
  dangerDuringChange,
  describeHealth,
  trackFindingTimes,
} from '../../../source/findings/index.ts';
import type { DockerState } from '../../../source/host/facts/docker-state.ts';
import { UNREPORTED } from '../../../source/host/facts/known.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { changedKeyProblem, jumpProblem, problemFromError } from '../../../source/ssh/ssh-problems.ts';
import type { ConnectionFault } from '../../../source/weave/peer-report.ts';
import { readConnection } from '../../../source/weave/read-report.ts';
import { container, containersOf, failing, pathOf, trafficTestOf } from '../../support/cluster/containers.ts';
import { dropOf, FIREWALLD, NFTABLES, traced } from '../../support/cluster/drops.ts';
import { fastdpHosts } from '../../support/cluster/fastdp.ts';
import {
  bareHost,
  containerFacts,
  file,
  hostFacts,
  known,
  leftoverFacts,
  startFacts,
  stoppedHost,
  unitFacts,
} from '../../support/cluster/host-facts.ts';
import { down, facts, hostState, mute, problem, silent, withLook } from '../../support/cluster/host-state.ts';
import {
  address,
  all,
  entry,
  failed,
  hosts,
  live,
  mesh,
  name,
  nickname,
  type Over,
  others,
  ring,
} from '../../support/cluster/mesh.ts';
import { traceWatches } from '../../support/cluster/traces.ts';
import { contradictionIn } from '../../support/cluster/verdict.ts';
import { recordedWorld } from '../../support/setups/recordings.ts';

const dockerIs = (kind: DockerState['kind'], ...needs: string[]) => ({
  container: { known: false, because: 'docker is down', reason: 'docker-down' } as const,
  dockerState: known({ kind, unit: 'docker', needs }),
});
const noDocker = dockerIs('stopped');

type Peers = Readonly<Record<number, Over>>;

const view = (hosts: readonly HostState[], now = 1000, previous?: ClusterView): ClusterView =>
  buildView('c', hosts, { now, ...(previous && { previous }) });
/** The last of several views, one for each time. */
const series = (at: (time: number) => readonly HostState[], ...times: readonly number[]): ClusterView =>
  times.reduce<ClusterView | undefined>(
    (before, time) => view(at(time), time, before),
    undefined,
  ) as ClusterView;
const trace = (folder: string, count = 5): ClusterView =>
  view(traceWatches(folder, ['h1', 'h2', 'h3', 'h4', 'h5', 'h6', 'h7'].slice(0, count)));
const peers = (count: number, over: Peers = {}): ClusterView => view(mesh(count, over));
const files = (...given: readonly Partial<HostFacts>[]): ClusterView =>
  view(hosts(given.length, Object.fromEntries(given.entries())));
/** The third of three peers is down, and its host says this. */
const isDown = (host: Partial<HostFacts>): ClusterView => view(withLook(hosts(3, { 2: host }), 2, down));
const unitIs = (over: Parameters<typeof unitFacts>[0]) => ({ unit: known(unitFacts(over)) });
/** Reports of peers that only see and link these. */
const group = (ids: readonly number[], over: Over = {}): Peers =>
  Object.fromEntries(
    ids.map((id) => [
      id,
      { sees: ids, connections: ids.filter((to) => to !== id).map((to) => live(to)), ...over },
    ]),
  );

/** Two peers can't connect to the third, which doesn't answer here either. */
const noLink = (fault: ConnectionFault, info: string): ClusterView =>
  view([
    ...mesh(3, {
      0: { sees: [0, 1], connections: [live(1), failed(2, fault, info)] },
      1: { sees: [0, 1], connections: [live(0), failed(2, fault, info)] },
    }).slice(0, 2),
    hostState(address(2), silent()),
  ]);
/** Only the third peer reports that the others refuse it. */
const refused = (...errors: readonly (readonly [ConnectionFault, string])[]): ClusterView =>
  peers(3, {
    ...group([0, 1]),
    2: { sees: [2], connections: errors.map(([fault, info], to) => failed(to, fault, info)) },
  });
/** The other end only sees that the connection breaks. */
const weaveSays = (info: string): ClusterView =>
  peers(3, {
    0: { connections: [live(1), { ...live(2), ...readConnection('failed', info) }] },
    2: { connections: [live(1), failed(0, 'reset', 'read: connection reset by peer')] },
  });
/** `lost` don't answer, and no other peer reaches them or their addresses. */
const withDeadPeer = (poll: HostState['poll']): HostState[] => {
  const entries = [...ring(2), { ...entry('10.32.2.0', 2, 0, false), owner: 'aa:00:00:00:00:03' }];
  const left = (other: number) => ({ sees: [0, 1], connections: [live(other)], ipam: { entries } });
  return [...mesh(3, { 0: left(1), 1: left(0) }).slice(0, 2), hostState(address(2), poll)];
};

const lost = (count: number, ids: readonly number[], why = silent()): HostState[] => {
  const rest = others(-1, count).filter((id) => !ids.includes(id));
  const entries = ring(count).map((item, index) => ({ ...item, known: !ids.includes(index) }));
  const report = (id: number): Over => ({
    sees: rest,
    connections: [
      ...rest.filter((to) => to !== id).map((to) => live(to)),
      ...ids.map((to) => failed(to, 'no-route', 'connect: no route to host')),
    ],
    ipam: { entries },
  });
  const over = Object.fromEntries(rest.map((id) => [id, report(id)]));
  return mesh(count, over).map((host, id) => (ids.includes(id) ? hostState(address(id), why) : host));
};

const idle: Over = { ipam: { entries: [] } };
const waits = (known: number, quorum: number): Over => ({
  ipam: { entries: [], paxos: { elector: true, known, quorum } },
});
const spare = (over: Partial<HostFacts>): HostState => {
  const reading = facts({ hostname: 'i', ...bareHost, ...over });
  return hostState(address(8), null, { reading, lastReading: reading.kind === 'facts' ? reading : null });
};
const password = (digest: string | null, running = digest) => ({
  file: file(all(3), {
    settings: { WEAVE_PASSWORD: '(removed)' },
    passwordDigest: digest,
    runningPasswordDigest: running,
  }),
});
const unreadable = { file: file(null, { state: 'unreadable' }) };
const missing = { file: file(null, { state: 'missing' }) };

/** The link from the first peer to the third after some seconds. `p0 e20 -40`: pending, established, none. */
const link = (states: string): ClusterView => {
  const at = new Map(states.split(' ').map((state) => [Number(state.slice(1)) * 1000, state[0]]));
  const end = (to: number, time: number) => ({
    connections: [live(1), ...{ p: [live(to, 'pending')], e: [live(to)], '-': [] }[at.get(time) as 'p']],
  });
  return series((time) => mesh(3, { 0: end(2, time), 2: end(0, time) }, time), ...at.keys());
};

/** The range of one peer belongs to another one in this version of the ring. */
const taken = (count: number, from: number, by: number, version = 103) =>
  ring(count).map((item, index) => (index === from ? entry(item.token, by, version) : item));
/** Both sides of a partition gave the range of a dead peer to one of their own. */
const takenTwice = (isHealed: boolean, versions: readonly [number, number] = [103, 103], at = 1000) => {
  const sides = isHealed ? [[0, 1, 2, 3]] : [[0, 1, 2], [3]];
  const over = Object.assign({}, ...sides.map((ids) => group(ids)));
  for (const id of [0, 1, 2, 3])
    over[id].ipam = { entries: id < 3 ? taken(5, 4, 0, versions[0]) : taken(5, 4, 3, versions[1]) };
  return mesh(5, over, at).slice(0, 4);
};
/** A peer was removed by rmpeer although it runs. */
const removedAlive = (at: number) =>
  mesh(3, { 0: { ipam: { entries: taken(3, 2, 0) } }, 1: { ipam: { entries: taken(3, 2, 0) } } }, at);
const lagging = (at: number) =>
  mesh(
    3,
    {
      0: { ipam: { entries: ring(3).map((item, index) => (index === 0 ? { ...item, version: 1 } : item)) } },
    },
    at,
  );

const firstOf = (owner: number) => ({ entries: [entry('10.32.0.0', owner, 1, true, 256)] });
const ghost = { ipam: { entries: [entry('10.32.0.0', 8, 0, false)] } };
const oldData = { ...leftoverFacts({ container: false, volume: true, bridge: true }) };
/** Four linked peers, of which the config has three. */
const withUnknown = (host: Partial<HostFacts> = {}, report: (id: number) => Over = () => ({})) =>
  hosts(4, { 0: host, 1: host, 2: host }, [], {
    0: { targets: all(3), ...report(0) },
    1: { targets: all(3), ...report(1) },
    2: { targets: all(3), ...report(2) },
  }).slice(0, 3);
const three = { file: file(all(3)) };

/** Of four peers, the first two say the same of themselves. */
const sameHost = (change: (host: HostState, index: number) => HostState): ClusterView =>
  view(
    mesh(4, { 0: { name: name(1), nickname: nickname(1) } }).map((host, index) =>
      index < 2 ? change(host, index) : host,
    ),
  );

/** Errors that two peers report for their link to a third. */
const errors: readonly (readonly [id: string, fault: ConnectionFault, info: string])[] = [
  [
    'ring-divergence',
    'ring-conflict',
    'Inconsistent entries for 10.32.0.0: owned by A but incoming message says B',
  ],
  [
    'range-mismatch',
    'range-mismatch',
    'Incompatible IP allocation ranges (received: 10.0.0.0/8, ours: 10.32.0.0/16)',
  ],
  ['name-collision', 'name-collision', 'local "A(a)" and remote "A(c)" peer names collision'],
  ['name-collision', 'duplicate', 'Multiple connections to B(b) added to A(a)'],
  ['version-skew', 'version', 'remote version range [3,4] is incompatible with ours [1,2]'],
  ['password-mismatch', 'password', 'password specified, but peer requested an unencrypted connection'],
  ['tcp-refused', 'refused', 'connect: connection refused'],
  ['tcp-refused', 'reset', 'read: connection reset by peer'],
  ['tcp-timeout', 'timeout', 'i/o timeout'],
  ['tcp-no-route', 'no-route', 'connect: no route to host'],
  ['clock-skew', 'clock', 'host clock skew of 1200s exceeds 900s limit'],
  ['list-unresolvable', 'unresolvable', 'lookup host9: no such host'],
];

/** The fourth host is being added, and runs weave already. The files of the peers don't name it yet. */
const adding = (over: Over): ClusterView => {
  const lists = Object.fromEntries([0, 1, 2, 3].map((id) => [id, { file: file(id < 3 ? all(3) : []) }]));
  const known = group([0, 1, 2], { ipam: { entries: ring(3) } });
  return buildView('c', hosts(4, lists, [], { ...known, 3: over }), {
    now: 1000,
    change: { kind: 'add-peer', effect: 'adds' as const, target: address(3) },
  });
};

/** Problems, by the id that they must give. */
/** Three peers whose path is fine, but for what is given of the second. */
const onPath = (path: Parameters<typeof pathOf>[0], more: Partial<HostFacts> = {}): ClusterView =>
  files({ ...pathOf() }, { ...pathOf(path), ...more }, { ...pathOf() });
const afterTest = (
  ...given: [Parameters<typeof trafficTestOf>[1], Parameters<typeof trafficTestOf>[2]?]
): ClusterView => buildView('c', hosts(3), { now: 1000, traffic: trafficTestOf(all(3), ...given) });
const asksForMtu = (mtu: number) => ({
  ...pathOf({ bridge: known({ state: 'up', mtu }) }),
  file: file(all(3), { settings: { WEAVE_MTU: '1300' } }),
});

const problems: Readonly<Record<string, ClusterView>> = {
  'bridge-broken: down': onPath({ bridge: known({ state: 'down', mtu: 65_535 }) }),
  'bridge-broken: gone': onPath({ bridge: known({ state: 'missing' }) }),
  'bridge-broken: without the router': onPath({
    routerLinkFaults: [{ link: 'vethwe-bridge', fault: 'off-bridge' }],
  }),
  'bridge-broken: the link to the router is down': onPath({
    routerLinkFaults: [{ link: 'vethwe-pcap', fault: 'down' }],
  }),
  'bridge-broken: the link to the router is gone': onPath({
    routerLinkFaults: [{ link: 'vethwe-bridge', fault: 'missing' }],
  }),
  'forward-blocked: flushed': onPath({ firewall: known({ kind: 'policy' }) }),
  'forward-blocked: by a rule': onPath({
    firewall: known({ kind: 'rule', chain: 'DOCKER-USER', position: 1, target: 'DROP' }),
  }),
  'dns-blocked': onPath({ droppedLookups: { link: 'docker0', port: 53, verdict: { kind: 'policy' } } }),
  'conntrack-full: nearly': onPath({ conntrack: known({ count: 240_000, max: 262_144 }) }),
  'conntrack-full: wholly': onPath({ conntrack: known({ count: 262_144, max: 262_144 }) }),
  'mtu-differs: by itself': onPath({ bridge: known({ state: 'up', mtu: 1376 }) }),
  'mtu-differs: after one reboot': files(asksForMtu(1300), asksForMtu(65_535), asksForMtu(65_535)),
  'mtu-pending': files(asksForMtu(65_535), asksForMtu(65_535), asksForMtu(65_535)),
  'container-off-bridge': onPath(
    {},
    {
      containers: containersOf([
        container('web', { brokenLink: { name: 'vethwepl895', fault: 'off-bridge' } }),
      ]),
    },
  ),
  'container-detached': onPath({}, { containers: containersOf([], { detached: [container('web')] }) }),
  'container-name-lost': onPath(
    {},
    { containers: containersOf([container('web', { dnsNames: [], removedDnsNames: ['web.weave.local'] })]) },
  ),
  'traffic-blocked': afterTest(failing('none', address(1))),
  'traffic-lossy': afterTest(failing('lossy', address(1))),
  'traffic-large-packets': afterTest(failing('no-large', address(1), address(2))),
  'traffic-tcp-blocked': afterTest(failing('no-tcp', address(1))),
  'dns-fails': afterTest(undefined, { [address(1)]: { dns: 'silent' } }),
  'forward-blocked: by firewalld': afterTest(failing('none', address(1)), {
    [address(1)]: { search: traced(dropOf(FIREWALLD), dropOf({ ...FIREWALLD, packets: 'tcp' })) },
  }),
  'traffic-blocked: by a rule against weave’s ports': afterTest(failing('none', address(1)), {
    [address(1)]: {
      search: traced(
        dropOf({ packets: 'link', hook: 'input', chain: 'INPUT', entry: 'INPUT', rule: null, owner: 'ufw' }),
      ),
    },
  }),
  'traffic-blocked: no rule was found': afterTest(failing('none', address(1)), {
    [address(0)]: { search: { method: 'counters', drops: [] } },
    [address(1)]: { search: traced() },
    [address(2)]: { search: { method: null, drops: [] } },
  }),
  'traffic-tcp-blocked: by a rule, towards one host': afterTest(failing('no-tcp', address(1), address(2)), {
    [address(1)]: {
      search: traced(dropOf({ packets: 'tcp', seenBy: 'busy-counter', tool: 'iptables-legacy' })),
    },
  }),
  'dns-blocked: by nftables': afterTest(undefined, {
    [address(1)]: {
      dns: 'silent',
      search: traced(
        dropOf({ ...NFTABLES, packets: 'lookup', hook: 'input', chain: 'input', entry: 'input' }),
      ),
    },
  }),
  'flows-stale': view(fastdpHosts('udp6784-both-ways')),
  'link-fallback: at one end': view(fastdpHosts('udp6784-one-way', { h3: { containerMacs: new Map() } })),
  'vxlan-down': view(fastdpHosts('healthy', { h3: { downVxlan: 'vxlan-6784' } })),
  'traffic-unproved': afterTest(undefined, { [address(1)]: { faults: ['bridge'] } }),
  'dns-name-dead': view(
    hosts(1, {
      0: {
        ...pathOf(),
        containers: containersOf([], {
          foreignNames: [
            { owner: 'weave:extern', address: '10.32.9.9', name: 'db.weave.local' },
            { owner: 'a'.repeat(64), address: '10.32.9.10', name: 'web.weave.local' },
          ],
        }),
      },
    }),
  ),
  'other-cluster: two hosts of the config': view(
    hosts(
      5,
      Object.fromEntries(all(5).map((_, at) => [at, { file: file(at < 3 ? all(3) : all(5).slice(3)) }])),
      [],
      {
        ...group([0, 1, 2], { targets: all(3), ipam: { entries: ring(3) } }),
        ...group([3, 4], { ipam: { entries: ring(5).slice(3) } }),
      },
    ),
  ),
  'password-mismatch: one has none': weaveSays(
    'no password specificed, but peer requested an encrypted connection',
  ),
  'link-refused: the limit': weaveSays('Connection limit reached (100)'),
  'link-refused: another program': weaveSays('remote protocol header not recognised: [72 84 84 80 47]'),
  'link-refused: another build': weaveSays("Peer name flavour mismatch (ours: 'mac', theirs: 'hash')"),
  'link-refused: a large message': weaveSays('incoming message exceeds maximum size: 1213486160 > 10485760'),
  'link-refused: words of a later weave': weaveSays('quota of handshakes used up'),
  ...Object.fromEntries(
    errors.map(([id, fault, info]) => [`${id}: ${fault} instead of a link`, noLink(fault, info)]),
  ),
  'not-primed: all peers': trace('01-launched-idle'),
  'not-primed: weave never ran': view(
    hosts(2, { 0: bareHost, 1: bareHost }).map((host) => ({ ...host, poll: down, lastReport: null })),
  ),
  'awaiting-consensus: no SSH to the missing peers': trace('02-prime-2of5/b-blocked'),
  'awaiting-consensus: a missing peer is stopped': view(
    withLook(
      hosts(3, { 2: stoppedHost }, [], {
        0: { ...waits(1, 2), sees: [0], connections: [failed(2, 'refused', 'connection refused')] },
        1: { ...idle, sees: [1], connections: [] },
      }),
      2,
      down,
    ),
  ),
  'quorum-too-big: of 3 peers': peers(3, { 0: waits(3, 3), 1: idle, 2: idle }),
  'quorum-too-small: of 3 peers': peers(3, { 0: waits(1, 1), 1: idle, 2: idle }),
  'seeded-apart: with refused links': trace('07-stale/a', 7),
  'seeded-apart: only one side answers': view(
    traceWatches('07-stale/a', ['h1', 'h2', 'h3', 'h4', 'h5', 'h6', 'h7']).map((host, index) =>
      index < 6 ? { ...host, poll: null, lastReport: null } : host,
    ),
  ),
  'seeded-apart: different owners': peers(4, {
    ...group([0, 1, 2], { ipam: { entries: ring(3) } }),
    3: { sees: [3], connections: [], ipam: firstOf(3) },
  }),
  'seeded-apart: no majority': peers(2, {
    0: { sees: [0], connections: [], ipam: firstOf(0) },
    1: { sees: [1], connections: [], ipam: firstOf(1) },
  }),
  'seeded-apart: a silent peer that both sides see': view(
    withLook(
      mesh(4, {
        1: { sees: [], ipam: { entries: [entry('10.32.0.0', 0, 35)] } },
        2: { sees: [0, 3], ipam: { entries: [entry('10.32.0.0', 1)] } },
        3: { sees: [0, 2], ipam: { entries: [entry('10.32.0.0', 0)] } },
      }),
      0,
      mute,
    ),
  ),
  'ring-divergence: a live peer was removed': trace('11-rmpeer/b-after'),
  'ring-divergence: a live peer was removed, second poll': series(removedAlive, 0, 3000),
  'ring-divergence: old data for 45 s': series(lagging, 0, 45_000),
  'ring-divergence: two owners after a partition': view(takenTwice(true)),
  'ring-divergence: two owners in a partition': view(takenTwice(false)),
  'ring-divergence: two owners that can not be asked': view([
    ...withLook(withLook(takenTwice(true), 0, silent()), 3, silent()),
    ...mesh(5, { 4: { ipam: { entries: taken(5, 4, 3) } } }).slice(4),
  ]),
  'ring-divergence: two owners that went on allocating': view(takenTwice(true, [104, 106])),
  'ring-divergence: two owners that went on allocating, second poll': series(
    (at) => takenTwice(true, [104, 106], at),
    0,
    3000,
  ),
  'ring-divergence: one side of a partition removed the other': series(
    (at) =>
      mesh(
        2,
        {
          0: { sees: [0], connections: [], ipam: { entries: taken(2, 1, 0) } },
          1: { sees: [1], connections: [] },
        },
        at,
      ),
    0,
    3000,
  ),
  'ring-divergence: weave refuses an update': refused([
    'ring-conflict',
    'Received update for IP range I own at 10.32.0.0 v1: incoming message says owner B v2',
  ]),
  'owner-unreachable: a partition': trace('04-partition/b-85s-after'),
  'owner-unreachable: one dead host, and two without SSH': trace('11-rmpeer/a-h5-dead'),
  'owner-unreachable: one dead host': view(withDeadPeer(silent())),
  'owner-unreachable: one of two peers, dead or cut off': view(lost(2, [1])),
  'owner-unreachable: two of five peers, dead or cut off': view(lost(5, [3, 4])),
  'owner-unreachable: SSH refuses our key': view(withDeadPeer(silent({ kind: 'auth' }))),
  'owner-unreachable: no peer of the config': peers(2, {
    0: { ipam: { entries: [...ring(2), entry('10.32.9.0', 8, 0, false)] } },
    1: { ipam: { entries: [...ring(2), entry('10.32.9.0', 8, 0, false)] } },
  }),
  'all-owners-unreachable: both peers': peers(2, { 0: ghost, 1: ghost }),
  'range-mismatch: before prime': peers(3, {
    0: idle,
    1: idle,
    2: { ipam: { entries: [], range: '10.40.0.0/16' } },
  }),
  'range-mismatch: default subnet': peers(3, { 1: { ipam: { defaultSubnet: '10.32.1.0/24' } } }),
  'name-collision: two reports': peers(3, { 2: { name: name(0) } }),
  'name-collision: one machine, by its boot': sameHost((host) => ({
    ...host,
    reading: facts({ hostname: 'b', bootId: known('b') }),
  })),
  'name-collision: one machine, by the run of its weave': sameHost((host) => {
    const { poll } = host;
    if (poll?.kind !== 'report') return host;
    const known = poll.report.peers.map((peer) => ({ ...peer, uid: peer.name === name(1) ? '7' : null }));
    return { ...host, poll: { ...poll, report: { ...poll.report, peers: known } } };
  }),
  'name-collision: a clone with another boot': sameHost((host, index) => ({
    ...host,
    reading: facts({ hostname: 'b', bootId: known(`b${index}`) }),
  })),
  'version-skew: one peer': peers(3, { 2: { version: '2.9.0' } }),
  'password-mismatch: refused link, and resets': refused(
    ['password', 'Unable to decrypt TCP msg'],
    ['reset', 'connection reset by peer'],
  ),
  'password-mismatch: only one peer encrypts': peers(3, {
    0: { sees: [0, 1], connections: [live(1), failed(2, 'reset', 'connection reset by peer')] },
    1: { sees: [0, 1], connections: [live(0), failed(2, 'reset', 'connection reset by peer')] },
    2: { sees: [2], connections: [], encryption: true },
  }),
  'password-mismatch: missing in a file': files(password(null), password(null), three),
  'password-mismatch: another one in a file': files(password('d1'), password('d1'), password('d2')),
  'password-mismatch: changed in all files since the start': files(
    password('d2', 'd1'),
    password('d2', 'd1'),
    password('d2', 'd1'),
  ),
  'link-missing: one `Multiple connections` at the start': peers(3, {
    0: { connections: [failed(1, 'duplicate', 'Multiple connections to B(b) added to A(a)'), live(2)] },
  }),
  'link-missing: a link without an error yet': peers(3, {
    0: { connections: [{ ...live(1), state: 'connecting', info: '', peer: null }, live(2)] },
  }),
  'link-missing: an old error while weave dials again': peers(3, {
    0: {
      connections: [live(1), { ...failed(2, 'password', 'Unable to decrypt TCP msg'), state: 'retrying' }],
    },
  }),
  'link-missing: pending for 19 s': link('p0 p19'),
  'link-missing: a link that was up in between': link('p0 e20 p40 p50'),
  'link-missing: a link that was away in between': link('p0 -20 p40 p50'),
  'awaiting-consensus: the right quorum of 5': peers(5, {
    0: waits(5, 3),
    1: idle,
    2: idle,
    3: idle,
    4: idle,
  }),
  'not-primed: one peer has no address data yet': peers(3, { 2: idle }),
  'not-ready: weave is starting': peers(3, { 2: { ready: false } }),
  'being-changed: a stopped target': buildView('c', withLook(hosts(3, { 2: stoppedHost }), 2, down), {
    now: 1000,
    change: { kind: 'restart-peer', target: address(2) },
  }),
  'address-wait: the range is full': peers(2, {
    0: { ipam: { activeIps: 63 } },
    1: { ipam: { activeIps: 63, pendingAllocates: 1 } },
  }),
  'address-wait: the range has room': peers(2, { 1: { ipam: { activeIps: 3, pendingAllocates: 1 } } }),
  'range-full: 90% are in use': peers(2, { 0: { ipam: { activeIps: 60 } }, 1: { ipam: { activeIps: 54 } } }),
  'udp-blocked: in one direction': peers(3, { 0: { connections: [live(1), live(2, 'pending')] } }),
  'udp-blocked: pending for a minute': link('p0 p30 p60'),
  'udp-blocked: still pending after weave replaced the link': link('p0 p30 p60 p90'),
  'udp-blocked: while weave replaces the link': link('p0 p55 -57 p59 p61'),
  'udp-blocked: on one host': series(
    (at) =>
      mesh(
        4,
        Object.fromEntries(
          [0, 1, 2, 3].map((id) => [
            id,
            {
              connections: others(id, 4).map((to) =>
                live(to, id === 3 || to === 3 ? 'pending' : 'established'),
              ),
            },
          ]),
        ),
        at,
      ),
    0,
    80_000,
  ),
  'udp-blocked: no forwarders': peers(3, {
    0: { connections: [live(1), failed(2, 'no-forwarders', 'no working forwarders to C(c)')] },
  }),
  'tcp-refused: weave is stopped': isDown(stoppedHost),
  'tcp-refused: a stopped owner': view(
    lost(3, [2], down).map((host, id) =>
      id === 2 ? { ...host, reading: facts({ ...stoppedHost, file: file(all(3)) }) } : host,
    ),
  ),
  'tcp-refused: Docker has failed': isDown({ ...stoppedHost, ...dockerIs('failed') }),
  'tcp-refused: Docker is masked': isDown({ ...stoppedHost, ...dockerIs('masked') }),
  'tcp-refused: Docker is starting': isDown({ ...stoppedHost, ...dockerIs('starting', 'srv-bulk.mount') }),
  'tcp-refused: Docker is stopping': isDown({ ...stoppedHost, ...dockerIs('stopping') }),
  'tcp-refused: Docker lacks a mount': isDown({
    ...stoppedHost,
    ...dockerIs('lacks', 'srv-bulk\\x2d1.mount'),
  }),
  'docker-unusable: Docker hangs': files({}, dockerIs('hangs'), {}),
  'docker-unusable: Docker is out of reach': files({}, dockerIs('refuses'), {}),
  'tcp-refused: Docker is stopped': isDown({ ...stoppedHost, ...noDocker }),
  'tcp-refused: weave is not installed': isDown(bareHost),
  'tcp-refused: the host can not be read': view(
    withLook(
      mesh(3).map((host) => ({
        ...host,
        reading: { kind: 'none', at: 1, why: problem({ kind: 'no-shell' }) },
      })),
      1,
      down,
    ),
  ),
  'tcp-refused: each peer says it in other words': view([
    ...mesh(3, {
      0: { sees: [0, 1], connections: [live(1), failed(2, 'refused', 'connection refused')] },
      1: { sees: [0, 1], connections: [live(0), failed(2, 'no-route', 'no route to host')] },
    }).slice(0, 2),
    hostState(address(2), silent()),
  ]),
  'tcp-refused: some links of a healed network are missing': peers(4, {
    0: { connections: [live(1), live(2), failed(3, 'refused', 'connection refused')] },
    1: { connections: [live(0), failed(2, 'refused', 'connection refused'), live(3)] },
    2: { connections: [live(0), failed(1, 'refused', 'connection refused'), live(3)] },
    3: { connections: [failed(0, 'refused', 'connection refused'), live(1), live(2)] },
  }),
  'tcp-no-route: only to another peer': peers(3, {
    0: { connections: [live(1), failed(2, 'no-route', 'connect: no route to host')] },
  }),
  'clock-skew: 10 min': view(hosts(3, {}, [0, 600_000, 0])),
  'clock-skew: 2 min': view(hosts(3, {}, [0, 120_000, 0])),
  'list-drift: an extra peer': files({}, {}, {}, { file: file([...all(4), '10.0.0.9']) }),
  'list-drift: a peer is missing on most hosts': files({ file: file(all(2)) }, { file: file(all(2)) }, {}),
  'list-drift: missing file': files({}, {}, missing),
  'list-drift: no PEERS': files({}, {}, { file: file([]) }),
  'list-drift: old list in use': view(hosts(3, {}, [], { 0: { targets: all(2) }, 1: { targets: all(2) } })),
  'list-drift: old list in use before prime': peers(3, { 0: { ...idle, targets: all(2) }, 1: idle, 2: idle }),
  'list-drift: another unit': files({}, unitIs({ digest: 'bb' }), {}),
  'not-in-peers: the host that is added made a cluster of its own': adding({
    sees: [3],
    connections: [],
    ipam: { entries: ring(4).slice(3) },
  }),
  'list-drift: another port': files({}, { file: file(all(3), { settings: { WEAVE_PORT: '7000' } }) }, {}),
  'not-in-peers: weave runs there': files({ file: file(all(2)) }, { file: file(all(2)) }, { file: file([]) }),
  'unseen: a spare is linked, and has no SSH': view(
    hosts(3, { 0: { file: file(all(2)) }, 1: { file: file(all(2)) } }).with(
      2,
      hostState(address(2), silent()),
    ),
  ),
  'unseen: a spare that the config has by name is linked, and has no SSH': view(
    hosts(3, { 0: { file: file(all(2)) }, 1: { file: file(all(2)) } }).with(
      2,
      hostState(nickname(2), silent()),
    ),
  ),
  'unit-not-enabled: one unit': files({}, unitIs({ enabled: 'disabled' }), {}),
  'unit-failed: Docker is stopped': isDown({ ...unitIs({ active: 'failed' }), ...noDocker }),
  'unit-failed: weave died': isDown({
    ...unitIs({ active: 'failed', result: 'exit-code', mainStatus: 137 }),
    container: known(containerFacts({ status: 'exited', exitCode: 137 })),
    lastLine: 'fatal error: out of memory',
  }),
  'unit-failed: the launch failed, another peer is stopped': view(
    withLook(
      withLook(
        hosts(5, {
          3: { ...stoppedHost, ...unitIs({ active: 'failed', result: 'exit-code', mainStatus: 0 }) },
          4: stoppedHost,
        }),
        3,
        down,
      ),
      4,
      down,
    ),
  ),
  'launched-by-hand: one peer': files({}, unitIs({ active: 'inactive' }), {}),
  'launched-by-hand: units with different names': view(
    hosts(3, { 1: unitIs({ active: 'inactive' }), 2: unitIs({ active: 'inactive' }) }).map((host, index) =>
      index === 2 ? { ...host, peer: { ...host.peer, unit: 'overlay.service' } } : host,
    ),
  ),
  'launched-by-hand: no units': files(
    unitIs({ load: 'not-found', active: 'inactive', enabled: '' }),
    unitIs({ load: 'not-found', active: 'inactive', enabled: '' }),
  ),
  'restart-policy: one unit': files({}, unitIs({ restart: 'always', digest: 'bb' }), {}),
  'restart-policy: a container': files(
    {},
    { container: known(containerFacts({ restartPolicy: 'always' })) },
    {},
  ),
  'list-unresolvable: before the next start': files(
    {},
    { file: file(['10.0.0.1', 'h2'], { unresolved: ['h2'] }) },
    {},
  ),
  'list-unresolvable: weave died': isDown({
    ...stoppedHost,
    fatalLogLines: ['FATA: 2026/11/22 12:11:20.583074 lookup h9 on 10.0.0.53:53: no such host'],
  }),
  'range-overlap: weave died': isDown({
    ...stoppedHost,
    routes: { known: false, because: 'ip failed' },
    fatalLogLines: ['ERROR: Default --ipalloc-range 10.32.0.0/12 overlaps with existing route on host.'],
  }),
  'range-overlap: a member that is down': isDown({ ...stoppedHost, routes: known(['10.32.0.0/24']) }),
  'range-overlap: a spare': view([...hosts(3), spare({ routes: known(['10.0.0.0/8']) })]),
  'docker-mismatch: weave still runs': files(
    {},
    { ...startFacts({ docker: { version: '28.5.2', oldestApi: '1.24' } }) },
    {},
  ),
  'no-new-containers: a full /run': files(
    {},
    { ...startFacts({ shortages: [{ of: 'space', folder: '/run' }] }) },
    {},
  ),
  'no-new-containers: a read-only disk': files(
    {},
    { ...startFacts({ shortages: [{ of: 'writes', folder: '/var/lib/docker' }] }) },
    {},
  ),
  'no-new-containers: only root has room': files(
    {},
    { ...startFacts({ shortages: [{ of: 'user-space', folder: '/var/lib/docker' }] }) },
    {},
  ),
  "no-new-containers: Docker's rules are gone": files({}, { ...startFacts({ lacksDockerRules: true }) }, {}),
  'unit-failed: a damaged database': isDown({
    ...stoppedHost,
    unit: known(unitFacts({ active: 'failed', result: 'exit-code' })),
    lastLine:
      'FATA: 2026/11/22 12:11:20.583074 [boltDB] Unable to open /weavedb/weavedata.db: invalid database',
  }),
  'unit-failed: the unit waits for its next start': isDown({
    ...stoppedHost,
    ...unitIs({ active: 'activating', sub: 'auto-restart', result: 'exit-code', restart: 'on-failure' }),
  }),
  'unit-failed: the router runs on': files(
    {},
    { unit: known(unitFacts({ active: 'failed', result: 'timeout' })) },
    {},
  ),
  'file-misread: a byte order mark': files(
    {},
    {
      file: {
        ...hostFacts().file,
        peers: ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
        flaws: [{ kind: 'byte-order-mark', line: 1, variable: 'PEERS' }],
      },
    },
    {},
  ),
  'leftover: a spare': view([...hosts(3), spare(oldData)]),
  'leftover: a member without weave': isDown({ ...bareHost, ...oldData }),
  'weaver-hangs: docker says running': view(withLook(hosts(3), 2, mute)),
  'not-in-config: linked, in no file': view(withUnknown(three)),
  'not-in-config: linked, without addresses': view(
    withUnknown(three, () => ({ ipam: { entries: ring(3) } })),
  ),
  'not-in-config: owns addresses, not linked': view(
    withUnknown(three, (id) => ({ connections: others(id, 3).map((to) => live(to)) })),
  ),
  'not-in-config: the files are not known': view(withUnknown(unreadable)),
  'not-in-config: another peer was never seen': view([
    ...withUnknown({ file: file([...all(3), address(7)]) }),
    hostState(address(7), silent()),
  ]),
  'unseen: no SSH': view(withLook(hosts(3), 2, silent())),
  'unseen: a changed host key': view(
    withLook(
      hosts(3),
      2,
      silent(changedKeyProblem('c', 'ssh-ed25519 SHA256:abc', ['/home/me/.ssh/known_hosts'])),
    ),
  ),
  'unseen: a changed key of the jump host': view(
    all(2).map((id) => {
      const refusal = changedKeyProblem('bastion', 'ssh-ed25519 SHA256:abc', ['/home/me/.ssh/known_hosts']);
      return hostState(id, silent(jumpProblem(refusal, id)));
    }),
  ),
  'unseen: an unknown host key': view(
    withLook(
      hosts(3),
      2,
      silent({
        kind: 'host-key',
        hostKey: {
          is: 'unknown',
          name: 'c',
          evidence: 'SHA256:abc. There is no line for it in known_hosts.',
          commands: ['ssh c'],
        },
      }),
    ),
  ),
  'unseen: a revoked host key': view(
    withLook(
      hosts(3),
      2,
      silent({
        kind: 'host-key',
        hostKey: {
          is: 'revoked',
          name: 'c',
          evidence: 'SHA256:abc, which known_hosts:2 marks as revoked.',
          commands: [],
        },
      }),
    ),
  ),
  'unseen: no SSH to any host': view(all(2).map((id) => hostState(id, silent()))),
  'unseen: the peer that is the way to the other is down': view(
    all(2).map((id, at) => {
      const look = silent();
      if (at === 0 || look.kind !== 'silent') return hostState(id, look);
      const host = hostState(id, { ...look, why: { ...look.why, unasked: true } });
      return {
        ...host,
        peer: { ...host.peer, routes: [{ kind: 'jump', login: host.peer, through: address(0) }] },
      };
    }),
  ),
  'unseen: an unreadable answer': view(
    withLook(hosts(3), 1, { kind: 'garbled', at: 1, via: 'curl', why: 'not JSON' }),
  ),
};

/** What is normal. */
const normal: Readonly<Record<string, ClusterView>> = {
  'a report from just before a peer came back': peers(3, {
    2: { sees: [0, 2], ipam: { entries: ring(3).map((item, at) => ({ ...item, known: at !== 1 })) } },
  }),
  'one peer': trace('23-one-peer/c-primed', 7),
  'Restart= in all units': files(...[0, 1, 2].map(() => unitIs({ restart: 'always' }))),
  'fifty peers': view(hosts(50)),
  'hosts that can not be read': files(unreadable, unreadable),
  'a host that is added, and knows the addresses of the others': adding({ ipam: { entries: ring(3) } }),
  'a clean spare': view([
    ...hosts(5),
    spare({
      ...leftoverFacts({ container: false, volume: false, bridge: false }),
      routes: known(['10.0.0.0/24']),
    }),
  ]),
  'a spare without SSH': view([...hosts(3), hostState(address(8), null)]),
  'unknown leftovers': view([...hosts(3), spare({})]),
  'a peer that can not connect to itself': peers(3, {
    0: { connections: [failed(0, 'ourself', 'cannot connect to ourself, retry: never'), live(1), live(2)] },
  }),
  'a peer without addresses': peers(4, group([0, 1, 2, 3], { ipam: { entries: ring(3) } })),
  'ring data that is 16 s old': series(lagging, 0, 16_000),
  'a new owner that the old one knows': series(
    (at) => (at === 0 ? mesh(3) : mesh(3, group([0, 1, 2], { ipam: { entries: taken(3, 2, 0) } }), at)),
    0,
    3000,
  ),
  'an old failure beside a live inbound link': peers(3, {
    0: {
      connections: [
        failed(1, 'refused', 'dial tcp :0->10.0.0.2:6783: connect: connection refused'),
        { ...live(1), address: '10.0.0.2:43210', outbound: false },
        { ...live(2), address: '10.0.0.3:43211', outbound: false },
      ],
    },
  }),
  'a link that is up after a minute': link('p0 e70'),
  'PEERS with ports, in any order, without the own address': files(
    { file: file([address(2), address(1)]) },
    { file: file(all(3).map((entry) => `${entry}:6783`)) },
    {},
  ),
  'PEERS with names': files({ file: file(['a', 'b', 'c']) }, { file: file(['a', address(1), 'c']) }, {}),
  'no file on any host': files(missing, missing),
  'targets that match no host': peers(2, { 0: { targets: ['x', 'y'] }, 1: { targets: ['x', 'y'] } }),
  'the same password': files(password('d1'), password('d1'), password('d1')),
  'one unreadable password': files(password('d1'), unreadable, password(null)),
  'our own clock is wrong': view(hosts(3, {}, [600_000, 600_100, 599_900])),
  'one clock alone': view(hosts(1, {}, [600_000])),
  'units that may start at boot': files(
    ...['enabled', 'static', 'alias', 'generated', 'indirect', ''].map((enabled) => unitIs({ enabled })),
  ),
  'a failed unit that is back since': view(
    hosts(3, { 1: { ...stoppedHost, ...unitIs({ active: 'failed' }) } }).map((host) => ({
      ...host,
      poll: host.poll && { ...host.poll, at: 2000 },
    })),
  ),
  'a closed port before the host was read': view(withLook(mesh(3), 1, down)),
  'a route on a host where weave runs': files({}, { routes: known(['10.32.0.0/16']) }, {}),
  'an unknown peer that is a spare': view([...withUnknown(three), hostState(address(3), null)]),
};

const textOf = (worlds: Readonly<Record<string, ClusterView>>): string =>
  Object.entries(worlds)
    .flatMap(([title, built]) => [
      title,
      ...collectFindings(built).flatMap(({ id, severity, title, because, remedy, fix, blocked }) => [
        `  ${severity} ${id}: ${title}`,
        `    ${because}`,
        `    ${renderForView(built, remedy)}${fix ? ` [${render(fixCommand(fix, built))}]` : ''}`,
        ...(blocked ? [`    blocked: ${blocked}`] : []),
      ]),
    ])
    .join('\n');

describe('findings', () => {
  it('are these', async () => {
    await expect(`${textOf(problems)}\n`).toMatchFileSnapshot('../../golden/findings.txt');
  });

  it.each([
    ['10.0.0.1:7000', '10.0.0.1:7000'],
    [':7000', '127.0.0.1:7000'],
    ['(removed)', '127.0.0.1:6784'],
  ])('remove a dead name through the control address %s', (given, expected) => {
    const foreignNames = [{ owner: 'a'.repeat(64), address: '10.32.9.10', name: 'web.weave.local' }];
    const site = files({
      file: file(all(1), { settings: { WEAVE_HTTP_ADDR: given } }),
      ...pathOf(),
      containers: containersOf([], { foreignNames }),
    });
    expect(textOf({ site })).toContain(`curl -X DELETE 'http://${expected}/name/`);
  });

  it('are empty for what is normal', () => {
    expect(textOf(normal)).toBe(Object.keys(normal).join('\n'));
  });

  it.each(Object.entries({ ...problems, ...normal }))(
    'agree with header, rows and exit code: %s',
    (_, built) => {
      expect(contradictionIn(built)).toBeNull();
    },
  );

  it('that are dangerous are told during a change, but not the one that it fixes', () => {
    const apart = adding({ sees: [3], connections: [], ipam: { entries: ring(4).slice(3) } });
    expect(dangerDuringChange(apart)).toMatchObject({ id: 'not-in-peers', peers: [address(3)] });
    const conflict = series((at) => takenTwice(true, [104, 106], at), 0, 45_000);
    expect(dangerDuringChange(conflict)).toBeDefined();
    expect(
      dangerDuringChange({
        ...conflict,
        change: { kind: 'wipe-peer', effect: 'resets' as const, target: address(3) },
      }),
    ).toBeUndefined();
  });

  it('leave out an unknown peer only while somebody adds that one', () => {
    const whileAdding = (target: string) =>
      collectFindings({
        ...view(withUnknown(three)),
        change: { kind: 'add-peer', effect: 'adds' as const, target },
      }).map(({ id }) => id);
    expect(whileAdding(address(3))).toEqual([]);
    expect(whileAdding(address(4))).toEqual(['not-in-config']);
  });

  it.each(Object.entries(problems))('have the id of the case, and a key each: %s', (title, built) => {
    const findings = collectFindings(built);
    expect(findings.map(({ id }) => id)).toContain(title.replace(/:.*/, ''));
    expect(new Set(findings.map(({ key }) => key)).size).toBe(findings.length);
  });

  describe('keep their age', () => {
    /** Returns the title of each finding of the last view, with the time at which it was first seen. */
    const ages = (...views: readonly ClusterView[]) => {
      let before: Parameters<typeof trackFindingTimes>[1];
      for (const [at, one] of views.entries()) {
        const now = { ...one, at };
        before = { view: now, found: trackFindingTimes(now, before) };
      }
      return before && collectFindings(before.view).map(({ key, title }) => [title, before.found.get(key)]);
    };

    it('if a nickname changes', () => {
      const stopped = isDown(stoppedHost);
      const renamed = {
        ...stopped,
        peers: stopped.peers.map((peer) => ({ ...peer, nickname: `new-${peer.nickname}` })),
      };
      expect(ages(stopped, renamed)).toEqual([[expect.stringContaining('new-'), 0]]);
    });

    it('if another cause is found for the same symptom', () => {
      const [timeout, dead] = [noLink('timeout', 'i/o timeout'), view(withDeadPeer(silent()))];
      expect([timeout, dead].map((one) => collectFindings(one)[0]?.id)).toEqual([
        'tcp-timeout',
        'owner-unreachable',
      ]);
      expect(ages(timeout, dead)).toEqual([[collectFindings(dead)[0]?.title, 0]]);
    });

    it('and lend it to no other finding with the same id and peers', () => {
      expect(ages(isDown(stoppedHost), isDown(bareHost))).toContainEqual(['Weave is not installed on c', 1]);
    });
  });

  it('never offer to remove a peer that may only be cut off', () => {
    const offering = Object.entries(problems).filter(([, built]) =>
      collectFindings(built).some(({ fix }) => fix?.kind === 'reclaim-peer'),
    );
    expect(offering.map(([title]) => title)).toEqual(['owner-unreachable: one dead host']);
  });

  it('show an address conflict at the first poll, also to scripts', () => {
    const conflict = view(takenTwice(false));
    expect([statusExitCode(conflict, 'free'), describeHealth(conflict).text]).toEqual([
      3,
      'ADDRESS CONFLICT',
    ]);
  });

  it('wait for a report of the old owner before they call a new one a conflict', () => {
    const [, , owner] = mesh(3, {}, 1000);
    const [first, second] = removedAlive(2000);
    const during = view([first, second, owner] as HostState[], 2000, view(mesh(3), 1000));
    expect(collectFindings(during)).toEqual([]);
    const after = view(removedAlive(3000), 3000, during);
    expect(collectFindings(after).map(({ severity, id }) => `${severity} ${id}`)).toEqual([
      'critical ring-divergence',
    ]);
  });

  it('never offer to reset the owner whose newest data did not reach the others', () => {
    const findings = collectFindings(series(lagging, 0, 45_000));
    expect(findings.map(({ fix, peers }) => ({ fix, peers }))).toEqual([
      { fix: { kind: 'restart-peer', target: address(1) }, peers: [address(1), address(2)] },
    ]);
  });

  it('offer to reset the old owner of a range, not the new one that the others do not know yet', () => {
    const given = { ipam: { entries: taken(5, 4, 0) } };
    const known = (...ids: number[]) => Object.fromEntries(ids.map((id) => [id, given]));
    const fixes = [known(0), known(0, 1, 2, 3)].map(
      (over) => collectFindings(series((at) => mesh(5, over, at), 1000, 3000))[0]?.fix,
    );
    expect(fixes).toEqual([undefined, { kind: 'wipe-peer', target: address(4) }]);
    // Two sides that both removed a peer differ for good.
    const findings = collectFindings(series((at) => takenTwice(true, [104, 106], at), 0, 45_000));
    expect(findings[0]?.fix).toEqual({ kind: 'wipe-peer', target: address(3) });
  });

  it('do not add up short delays of the ring data', () => {
    let built = view(mesh(3), 0);
    for (let round = 0; round < 60; round += 1) {
      const at = round * 2000;
      const version = (own: number) => ({
        ipam: { entries: ring(3).map((item, index) => (index === 0 ? { ...item, version: own } : item)) },
      });
      const behind = version(Math.max(0, round - 1));
      built = view(mesh(3, { 0: version(round), 1: behind, 2: behind }, at), at, built);
      expect(collectFindings(built)).toEqual([]);
    }
  });
});

describe('the state of a peer', () => {
  it.each([
    ['stopped', down, stoppedHost],
    ['stopped', mute, stoppedHost],
    ['stopped', down, bareHost],
    ['hung', mute, {}],
    ['silent', silent(), stoppedHost],
  ] as const)('%s', (state, poll, host) => {
    expect(view(withLook(hosts(2, { 1: host }), 1, poll)).peers[1]?.state).toBe(state);
  });

  it('is stopped if its port is closed since the host was read', () => {
    const [first, second] = hosts(2) as [HostState, HostState];
    const lastReport = second.lastReport && { ...second.lastReport, at: 5000 };
    expect(view([first, { ...second, poll: { ...down, at: 6000 }, lastReport }]).peers[1]?.state).toBe(
      'stopped',
    );
  });

  it('does not trust a report from a host where weave is stopped', () => {
    const [first, second, third] = hosts(3, { 2: stoppedHost }) as [HostState, HostState, HostState];
    const built = view([first, second, third]);
    expect(built.peers[2]?.state).toBe('garbled');
    expect(statusExitCode(built, 'free')).not.toBe(0);
    // The host was read before weave started.
    const started = { ...third, poll: third.poll && { ...third.poll, at: 2000 }, since: 2000 };
    expect(view([first, second, started], 2000).peers[2]?.state).toBe('ready');
    // This account may not ask docker.
    const container = { known: false, because: 'no docker' } as const;
    const byUnit = (active: string) => view(hosts(3, { 2: { container, ...unitIs({ active }) } }));
    expect(['inactive', 'failed', 'active'].map((active) => byUnit(active).peers[2]?.state)).toEqual([
      'garbled',
      'garbled',
      'ready',
    ]);
  });

  it('has what differs from the other peers', () => {
    const built = view(
      hosts(5, { 1: unitIs({ enabled: 'disabled' }), 2: { file: file(all(2)) } }, [], {
        3: { version: '2.9.0' },
      }),
    );
    expect(built.peers.map(({ drift }) => drift.join())).toEqual(['', 'boot', 'peers', '', '']);
  });
});

it('does not take silence for a lost quorum, nor unread files for the same files', () => {
  const quiet = view(mesh(5).map((host) => ({ ...host, poll: silent() })));
  expect(describeQuorum(quiet).text).toBe('quorum not known: 0 of 5 answer');
  const noShell = { kind: 'none', at: 1, why: problem({ kind: 'no-shell' }) } as const;
  const unread = view(mesh(2).map((host, index) => (index === 0 ? { ...host, reading: noShell } : host)));
  expect(unread.peers.map((peer) => describeRow(unread, peer).files.text)).toEqual(['no shell', 'not known']);
});

it('builds a view from any reports, with findings about known peers only', () => {
  const report = fc.record({
    poll: fc.constantFrom('report', 'ssh', 'weave', 'none'),
    sees: fc.subarray([0, 1, 2, 3]),
    links: fc.array(fc.constantFrom('established', 'pending', 'failed', 'none'), {
      minLength: 4,
      maxLength: 4,
    }),
    name: fc.integer({ min: 0, max: 3 }),
    versions: fc.array(fc.integer({ min: 0, max: 150 }), { maxLength: 4 }),
    owner: fc.integer({ min: 0, max: 5 }),
  });
  const rounds = fc.array(fc.array(report, { minLength: 4, maxLength: 4 }), { minLength: 1, maxLength: 4 });
  fc.assert(
    fc.property(rounds, (given) => {
      let before: ClusterView | undefined;
      for (const [round, reports] of given.entries()) {
        const at = round * 25_000;
        const over = reports.map(
          ({ name: id, sees, links, versions, owner }): Over => ({
            name: name(id),
            sees,
            connections: links.flatMap((state, to) => {
              if (state === 'failed') return failed(to, 'refused', 'refused');
              return state === 'none' ? [] : live(to, state as 'pending');
            }),
            ipam: {
              entries: versions.map((version, token) =>
                entry(`10.32.${token}.0`, owner, version, version % 2 === 0),
              ),
            },
          }),
        );
        const hosts = mesh(4, Object.fromEntries(over.entries()), at).map((host, id) => {
          const poll = reports[id]?.poll;
          if (poll === 'report') return host;
          return {
            ...host,
            poll: poll === 'none' ? null : silent({ layer: poll === 'ssh' ? 'ssh' : 'weave' }, at),
          };
        });
        const built = view(hosts, at, before);
        const asData = (one: ClusterView) => ({ ...one, memory: null, identities: one.identities.rows() });
        expect(asData(view(hosts, at, before))).toEqual(asData(built));
        for (const { peers } of collectFindings(built)) {
          for (const peer of peers) expect(all(4)).toContain(peer);
          expect(new Set(peers).size).toBe(peers.length);
        }
        expect(contradictionIn(built)).toBeNull();
        const grouped = built.quorum.mesh.cliques.flat();
        expect(new Set(grouped).size).toBe(grouped.length);
        before = built;
      }
    }),
  );
});

it('takes no member for an unknown peer while its first answer is on its way', () => {
  const opening = view([
    ...withUnknown({ file: file([...all(3), nickname(3)]) }),
    hostState(nickname(3), null),
  ]);
  expect(collectFindings(opening).map(({ id }) => id)).not.toContain('not-in-config');
});

it('counts the clusters of peers that were each started alone', () => {
  const alone = (index: number) => ({ sees: [index], connections: [], ipam: firstOf(index) });
  expect(describeHealth(peers(3, { 0: alone(0), 1: alone(1), 2: alone(2) })).text).toBe('SPLIT: 3 clusters');
});

it('gives the advice for a refused connection once', () => {
  const why = problemFromError(Object.assign(new Error(), { code: 'ECONNREFUSED' }), 'c:22', 'connect');
  const [finding] = collectFindings(view(withLook(hosts(3), 2, silent(why))));
  expect([finding?.because, finding?.remedy].map((text) => render(text ?? '').includes('sshd'))).toEqual([
    false,
    true,
  ]);
});

it.each([
  [
    'Docker has started weave first',
    "weave is already running; you can stop it with 'weave stop'.",
    ['warning restart-policy'],
  ],
  [
    'its launch ran out of time',
    'weave.service: start-pre operation timed out.',
    ['warning unit-failed', 'info restart-policy'],
  ],
])('names the cause of a failed unit without --no-restart: %s', (_, lastLine, expected) => {
  const states = recordedWorld('older-guide').view.peers.map(({ host }) => {
    const read = host.lastReading;
    if (!read?.facts.unit.known) return host;
    const unit = known({ ...read.facts.unit.value, active: 'failed' });
    const reading = { ...read, facts: { ...read.facts, unit, lastLine } };
    return { ...host, reading, lastReading: reading };
  });
  const found = collectFindings(view(states)).filter(({ id }) => /unit-failed|restart-policy/.test(id));
  expect(found.map(({ severity, id }) => `${severity} ${id}`)).toEqual(expected);
});

it.each([
  ['the first has no containers', [], ['db'], 'only on 10.0.0.1,'],
  ['the second has none', ['db'], [], 'only on 10.0.0.2,'],
  ['those of one are not known', ['db'], null, 'on the smaller side only'],
])('advises the cheaper reset of two equal owners: %s', (_, first, second, advice) => {
  const has = (names: readonly string[] | null) => ({
    containers: names ? containersOf(names.map((one) => container(one))) : UNREPORTED,
  });
  const owns = (id: number) => ({ ipam: { entries: taken(3, 2, id, 103) } });
  const states = hosts(2, { 0: has(first), 1: has(second) }, [], { 0: owns(0), 1: owns(1) });
  const finding = collectFindings(series(() => states, 1000, 45_000)).find(
    ({ id }) => id === 'ring-divergence',
  );
  expect(render(finding?.remedy ?? '')).toContain(advice);
});

it.each([
  ['that needs only the settings which add writes', '2.9.0', []],
  ['whose release of weave is too old', '2.8.1', ['info']],
])('notes the Docker of a spare only if it refuses weave for good: one %s', (_, release, expected) => {
  const docker = { version: '29.1.3', oldestApi: '1.44', newestApi: '1.52' };
  const host = spare({ ...startFacts({ docker }), scriptVersion: known(release) });
  const found = collectFindings(view([...hosts(3), host])).filter(({ id }) => id === 'docker-mismatch');
  expect(found.map(({ severity }) => severity)).toEqual(expected);
});
