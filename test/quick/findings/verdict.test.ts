import { describe, expect, it } from 'vitest';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { compareUntilSettled } from '../../../source/cli/snapshot/differences.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView, RunningChange } from '../../../source/cluster/cluster-view.ts';
import { describeJoining } from '../../../source/cluster/members/joining.ts';
import { allocate } from '../../../source/demo/world/ipam.ts';
import { collectFindings, describeHealth } from '../../../source/findings/index.ts';
import { viewChanges } from '../../../source/findings/timeline/events.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { Connection } from '../../../source/weave/peer-report.ts';
import { file, known, stoppedHost, unitFacts } from '../../support/cluster/host-facts.ts';
import { down, hostState, mute, silent, withLook } from '../../support/cluster/host-state.ts';
import {
  address,
  all,
  entry,
  failed,
  hosts,
  live,
  mesh,
  name,
  type Over,
  others,
  ring,
} from '../../support/cluster/mesh.ts';
import { contradictionIn } from '../../support/cluster/verdict.ts';
import { unitFileOf } from '../../support/cluster/world.ts';
import { clusterOf } from '../../support/demo/watched-bench.ts';
import { shownFindings } from '../../support/plans/messages.ts';

const view = (given: readonly HostState[], previous?: ClusterView, change: RunningChange | null = null) =>
  buildView('c', given, { now: 1000, change, ...(previous && { previous }) });

/** The degraded peers, then each finding. */
const verdict = (built: ClusterView): readonly string[] => [
  built.peers.flatMap(({ state, nickname }) => (state === 'degraded' ? (nickname ?? '') : [])).join(' '),
  ...collectFindings(built).map(({ severity, title }) => `${severity}: ${title}`),
];

/** Reports whose links are established, except where `rowOf` has another row; null is no row. */
const linked = (
  count: number,
  rowOf: (from: number, to: number) => Connection | null | undefined,
  more: (from: number) => Over = () => ({}),
): Record<number, Over> =>
  Object.fromEntries(
    all(count).map((_, from) => {
      const rows = others(from, count).map((to) => [to, rowOf(from, to)] as const);
      const connections = rows.flatMap(([to, row]) => (row === undefined ? live(to) : (row ?? [])));
      return [from, { connections, ...more(from) }];
    }),
  );

/** Five peers, of which these are apart from the others. */
const apart = (part: readonly number[], rowTo: (to: number, from: number) => Connection | null) => {
  const isAcross = (a: number, b: number) => part.includes(a) !== part.includes(b);
  return linked(
    5,
    (from, to) => (isAcross(from, to) ? rowTo(to, from) : undefined),
    (from) => ({
      sees: [0, 1, 2, 3, 4].filter((to) => !isAcross(from, to)),
      ipam: { entries: ring(5).map((item, to) => ({ ...item, known: !isAcross(from, to) })) },
    }),
  );
};

const noRoute = (to: number) => failed(to, 'no-route', 'connect: no route to host');
const wrongPassword = (to: number) => failed(to, 'password', 'Unable to decrypt TCP msg');
const retrying = (row: Connection): Connection => ({ ...row, state: 'retrying' });
const pendingIf = (is: (from: number, to: number) => boolean) =>
  mesh(
    5,
    linked(5, (from, to) => (is(from, to) ? live(to, 'pending') : undefined)),
  );
const password = (digest: string, peers = all(5)): Partial<HostFacts> => ({
  file: file(peers, {
    settings: { WEAVE_PASSWORD: '(removed)' },
    passwordDigest: digest,
    runningPasswordDigest: digest,
  }),
});
const twoPasswords = Object.fromEntries(all(5).map((_, id) => [id, password(id < 2 ? 'new' : 'old')]));

/** e has moved to 10.0.0.8 and dials from there. The others still dial its old address. */
const moved = (): HostState[] =>
  hosts(5).map((host, id) => {
    if (id === 4 || host.poll?.kind !== 'report') return host;
    const inbound = { ...live(4), address: '10.0.0.8:40000', outbound: false };
    const connections = [...others(id, 4).map((to) => live(to)), inbound, retrying(wrongPassword(4))];
    return { ...host, poll: { ...host.poll, report: { ...host.poll.report, connections } } };
  });

/** The config has a, one peer of a primed cluster, and the fresh hosts b and c with another password. */
const joiningInVain = (): HostState[] => {
  const fresh = (other: number): Over => ({
    sees: [1, 2],
    connections: [wrongPassword(0), live(other)],
    ipam: { entries: [] },
  });
  const own = [0, 6, 7].map(address);
  const entries = [0, 6, 7].map((id) => entry(`10.32.${id}.0`, id));
  return hosts(
    3,
    { 0: password('right', own), 1: password('wrong', all(3)), 2: password('wrong', all(3)) },
    [],
    {
      0: { sees: [0, 6, 7], targets: own, connections: [live(6), live(7)], ipam: { entries } },
      1: fresh(2),
      2: fresh(1),
    },
  );
};

describe('a single look', () => {
  it.each<readonly [string, readonly HostState[], readonly string[]]>([
    [
      'UDP is dropped to and from one host',
      pendingIf((from, to) => from === 3 || to === 3),
      ['d', 'warning: d has no link to a b c e'],
    ],
    ['UDP to one host is dropped', pendingIf((_, to) => to === 3), ['d', 'warning: UDP is blocked on d']],
    [
      'UDP is dropped one way on one link',
      pendingIf((from, to) => from === 1 && to === 2),
      ['b c', 'warning: UDP between b and c is blocked'],
    ],
    [
      'UDP is dropped on two links of a host',
      pendingIf((from, to) => from === 1 && to > 2),
      ['b', 'warning: UDP between b and d e is blocked'],
    ],
    [
      'a peer hangs',
      withLook(
        hosts(
          5,
          {},
          [],
          linked(5, (_, to) => (to === 1 ? null : undefined)),
        ),
        1,
        mute,
      ),
      ['', "critical: Weave on b doesn't respond"],
    ],
    ['the network is cut', mesh(5, apart([3, 4], noRoute)), ['d e', 'critical: SPLIT: a b c | d e']],
    [
      'the network is cut, and each dial shows an old error',
      mesh(
        5,
        apart([3, 4], (to) => retrying(wrongPassword(to))),
      ),
      ['d e', 'critical: SPLIT: a b c | d e'],
    ],
    [
      'a peer has just started',
      mesh(
        5,
        apart([4], (to, from) => (from === 4 ? { ...failed(to, null, ''), state: 'connecting' } : null)),
      ),
      ['e', 'warning: e has no link to a b c d'],
    ],
    [
      'two peers run with another password',
      hosts(5, twoPasswords, [], apart([0, 1], wrongPassword)),
      ['a b', 'critical: Encryption differs on a b'],
    ],
    [
      'two peers run with another password, and weave only reports resets',
      hosts(
        5,
        twoPasswords,
        [],
        apart([0, 1], (to) => failed(to, 'reset', 'connection reset by peer')),
      ),
      ['a b', 'critical: Encryption differs on a b'],
    ],
    [
      'a host has moved',
      [...moved().slice(0, 4), hostState(address(4), silent())],
      ['', 'warning: e is probably now at 10.0.0.8'],
    ],
    [
      'a host has moved since it last answered',
      withLook(moved(), 4, silent()),
      ['', 'warning: e is now at 10.0.0.8'],
    ],
    [
      'a host has moved, and only the config has its new address',
      moved().map((host, id) => (id === 4 ? { ...host, peer: hostState('10.0.0.8', null).peer } : host)),
      ['', 'warning: PEERS names 10.0.0.5, which is no peer, and lacks e'],
    ],
  ])('%s', (_, given, expected) => {
    const built = view(given);
    expect([verdict(built), contradictionIn(built), statusExitCode(built, 'free')]).toEqual([
      expected,
      null,
      3,
    ]);
  });

  it('blames fresh hosts with a wrong password, not the primed peer that they try to join', () => {
    const built = view(joiningInVain());
    const findings = collectFindings(built);
    expect(built.peers.map(({ drift }) => drift.includes('encryption'))).toEqual([false, true, true]);
    expect(findings[0]).toMatchObject({ id: 'password-mismatch', peers: [address(1), address(2)] });
    expect(
      findings.filter(
        ({ id, suggestedChange }) => id === 'other-cluster' || suggestedChange?.kind === 'align',
      ),
    ).toEqual([]);
  });

  it('sees no split in the old report of a peer that started before the others', () => {
    const early = apart([4], (to) => failed(to, 'refused', 'connection refused'))[4];
    expect(describeHealth(view(mesh(5, { 4: early ?? {} }))).tone).toBe('warning');
  });

  it('calls a split a split, however long the names are', () => {
    const reports = Object.entries(apart([3, 4], noRoute)).map(([id, over]) => [
      id,
      { ...over, nickname: `acme-payments-${id}` },
    ]);
    expect(describeHealth(view(mesh(5, Object.fromEntries(reports))))).toMatchObject({
      tone: 'critical',
      text: 'SPLIT',
    });
  });

  it('names the clone with fewer links, and gives each command a line', () => {
    const [finding] = shownFindings(view(mesh(3, { 0: { name: name(2), connections: [] } })));
    expect(finding?.remedy).toEqual([
      'Give a a new machine-id, and reset it. Its containers lose the weave network. Run there:',
      '  systemctl stop weave.service',
      '  weave stop',
      expect.stringMatching(/^ {2}rm -f [^;]*$/),
      expect.stringMatching(/^ {2}tr [^;]*$/),
      '  weave reset --force',
      '  systemctl start weave.service',
    ]);
  });
});

describe('the advice for d and e, which a password has cut off,', () => {
  const edit =
    'The console cannot repair this. Edit the unit or the environment file on d e by hand, so that it has the password of the other peers.';
  const restart = (unit: string) => [
    '  systemctl daemon-reload',
    `  systemctl stop ${unit}`,
    `  systemctl start ${unit}`,
  ];
  const sameFiles = () => password('right');
  const listsInUnits = (id: number): Partial<HostFacts> => ({
    ...password(id < 3 ? 'right' : 'wrong'),
    unitFile: unitFileOf({
      lines: [
        '[Service]',
        'EnvironmentFile=/etc/sysconfig/weave',
        `ExecStart=/usr/local/bin/weave launch ${all(5).join(' ')}`,
      ],
    }),
  });

  it.each([
    [
      'restarts all peers if the files are right',
      sameFiles,
      'weave',
      ['All files have the same password. Restart all peers together.'],
    ],
    [
      'restarts the unit that both have',
      listsInUnits,
      'weave',
      [`${edit} Then run there:`, ...restart('weave.service')],
    ],
    [
      'restarts the unit of each',
      listsInUnits,
      'overlay',
      [
        `${edit} Then run on d:`,
        ...restart('weave.service'),
        'Then run on e:',
        ...restart('overlay.service'),
      ],
    ],
  ])('%s', (_, factsOf, unitOfE, expected) => {
    const facts = Object.fromEntries(all(5).map((_, id) => [id, factsOf(id)]));
    const given = hosts(5, facts, [], apart([3, 4], wrongPassword)).map((host, id) =>
      id === 4 ? { ...host, peer: { ...host.peer, unit: `${unitOfE}.service` } } : host,
    );
    const finding = shownFindings(view(given)).find(({ id }) => id === 'password-mismatch');
    expect(finding?.remedy).toEqual(expected);
  });
});

describe('second by second', () => {
  const follow = (bench: ReturnType<typeof clusterOf>, seconds: number) =>
    Array.from({ length: seconds }, () => {
      bench.pass(1);
      const built = bench.view();
      expect(contradictionIn(built)).toBeNull();
      return built;
    });

  it('blocked UDP is a symptom first, and then put down to its host', () => {
    const bench = clusterOf(5);
    bench.world.blockUdp('h4', true);
    const views = follow(bench, 150);
    expect(views.flatMap(collectFindings).filter(({ title }) => !title.includes('h4'))).toEqual([]);
    expect(views.map(verdict).at(-1)).toEqual(['h4', 'warning: UDP is blocked on h4']);
  });

  it('a cut link makes no new event each time that weave dials again', () => {
    const withRow = (row: Connection) =>
      view(
        mesh(
          3,
          linked(3, (from, to) => {
            if (from + to !== 2) return undefined;
            return from === 0 ? row : null;
          }),
        ),
      );
    const [waiting, dialling] = [withRow(noRoute(2)), withRow(retrying(noRoute(2)))];
    expect([...viewChanges(waiting, dialling), ...viewChanges(dialling, waiting)]).toEqual([]);
  });

  it('a silent partition raises no other red alarm than the split', () => {
    const bench = clusterOf(5);
    bench.world.cut(['h1', 'h2', 'h3'], ['h4', 'h5']);
    allocate(bench.world, bench.weaver('h5'));
    const red = follow(bench, 90)
      .map((view) => describeHealth(view))
      .filter(({ tone }) => tone === 'critical');
    expect([...new Set(red.map(({ text }) => text))]).toEqual(['SPLIT: h1 h2 h3 | h4 h5']);
  });
});

describe('a running change', () => {
  const eventsOf = (...views: readonly (readonly [readonly HostState[], RunningChange | null])[]) => {
    let previous: ClusterView | undefined;
    return views.map(([given, change]) => {
      const before = previous;
      previous = view(given, before, change);
      return before ? viewChanges(before, previous).map(({ text }) => text) : [];
    });
  };
  const byHand = hosts(3, { 0: { unit: known(unitFacts({ active: 'inactive' })) } });
  const differing = hosts(3, {
    0: password('new', all(3)),
    1: password('old', all(3)),
    2: password('old', all(3)),
  });

  it.each([
    ['a sync', 'align', differing, 'WEAVE_PASSWORD differs on a'],
    ['a restart', 'restart-peer', byHand, 'Weave was started by hand on a'],
  ])('neither hides nor solves a finding before it has done anything: %s', (_, kind, given, title) => {
    const change = { kind, target: address(0) };
    expect(collectFindings(view(given, undefined, change)).map((one) => one.title)).toEqual([title]);
    expect(eventsOf([given, null], [given, change]).flat()).toEqual([]);
  });

  it('has solved what it hid only when it ends', () => {
    const stopped = withLook(hosts(3, { 0: stoppedHost }), 0, down);
    const change = { kind: 'restart-peer', target: address(0) };
    expect(eventsOf([stopped, null], [stopped, change], [hosts(3), change], [hosts(3), null])).toEqual([
      [],
      [],
      [],
      ['a: ready', 'Solved: Weave is stopped on a'],
    ]);
  });

  it('is not healthy while any of the hosts that it has added is not ready', () => {
    const change = { kind: 'add-peer', effect: 'adds' as const, target: address(2), newHosts: [address(3)] };
    const built = view(withLook(hosts(4), 3, silent()), undefined, change);
    expect(describeHealth(built)).toEqual({ tone: 'warning', text: 'd: no SSH' });
    expect(contradictionIn(built)).toBeNull();
  });

  it('shows the host that it adds as joining', () => {
    const lists = Object.fromEntries(all(4).map((_, id) => [id, { file: file(all(id < 3 ? 3 : 4)) }]));
    const before = view(hosts(3));
    const built = view(hosts(4, lists), before, {
      kind: 'add-peer',
      effect: 'adds' as const,
      target: address(3),
    });
    expect(describeJoining(built)).toBe('joining: d (10.0.0.4), linked with 3 of 3 peers');
  });
});

it.each([
  ['waits a moment for the cause', 2000, []],
  ['is reported without it', 2500, ['c: stopped']],
])('a stopped weave on a host that was not read yet %s', (_, now, titles) => {
  const given = [...hosts(3).slice(0, 2), hostState(address(2), down, { since: 1000 })];
  expect(collectFindings(buildView('c', given, { now })).map(({ title }) => title)).toEqual(titles);
});

it.each([
  ['is the same at once', [[]], []],
  ['settles', [['down'], ['down'], []], []],
  ['stays different', [['a'], ['b'], ['c'], ['d']], ['d']],
])('compares a rehearsal copy that %s', async (_, answers: string[][], expected) => {
  const left = [...answers];
  const compare = async () => left.shift() ?? ['asked too often'];
  expect([await compareUntilSettled(compare, async () => {}), left]).toEqual([expected, []]);
});
