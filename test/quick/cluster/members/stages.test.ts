import { describe, expect, it } from 'vitest';
import { problemKinds } from '../../../../source/change/history/endings.ts';
import { planChange, preCheckBlockReason } from '../../../../source/change/planning.ts';
import { changeKinds, procedures, runningChange } from '../../../../source/change/procedures/index.ts';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { allHosts, type ClusterView } from '../../../../source/cluster/cluster-view.ts';
import { renderForView } from '../../../../source/cluster/describe/names.ts';
import { syncSources } from '../../../../source/cluster/describe/sync-sources.ts';
import { readDecisions } from '../../../../source/cluster/members/decisions.ts';
import { isGone, lockMembers } from '../../../../source/cluster/members/queries.ts';
import { NO_HOST } from '../../../../source/cluster/members/removed-peers.ts';
import { stageOf, stageOnRecord } from '../../../../source/cluster/members/stages.ts';
import { collectFindings } from '../../../../source/findings/index.ts';
import type { HostFacts } from '../../../../source/host/host-facts.ts';
import { finishedOutcomes, readLoggedChange, targetEffects } from '../../../../source/host/logged-change.ts';
import { bareHost, file, known, unitFacts } from '../../../support/cluster/host-facts.ts';
import { down, hostState, silent, withLook } from '../../../support/cluster/host-state.ts';
import {
  address,
  all,
  entry,
  failed,
  hosts,
  live,
  name,
  others,
  ring,
} from '../../../support/cluster/mesh.ts';

const d = address(3);
const log = (...lines: string[]) => known(lines.flatMap((line) => readLoggedChange(line) ?? []));
const [added, adding] = [`a1 add-peer finished ${d} - -`, `a2 add-peer given-up ${d} - -`];
const [removed, removing] = [`r1 reclaim-peer finished ${d} - -`, `r2 remove-peer - ${d} - -`];
const mark = {
  name: name(3),
  address: d,
  nickname: 'd',
  at: null,
  run: 'r1',
  executor: address(0),
  begun: true,
};

type Site = {
  /** What weave does on d. */
  readonly weave: 'linked' | 'alone' | 'refused' | 'dead' | 'reset' | 'reset, enabled';
  /** The hosts whose PEERS names d. */
  readonly listedOn?: string;
  readonly changes?: readonly string[];
  /** The hosts that have the changes and the mark. */
  readonly witnesses?: string;
  readonly isMarked?: true;
  readonly markedAddress?: string;
  readonly owns?: true;
};

/** The healthy peers a, b and c, and the host d. */
function hostsOf({
  weave,
  listedOn = 'd',
  changes = [],
  witnesses = 'abc',
  isMarked,
  markedAddress = d,
  owns,
}: Site) {
  const isReset = weave.startsWith('reset');
  const unit = known(unitFacts({ active: 'inactive', enabled: weave === 'reset' ? 'disabled' : 'enabled' }));
  const facts = [...'abcd'].map(
    (host): Partial<HostFacts> => ({
      ...(host === 'd' && isReset && { ...bareHost, unit }),
      file: file(all(listedOn.includes(host) ? 4 : 3)),
      ...(witnesses.includes(host) && {
        changes: log(...changes),
        reclaimed: known(isMarked ? [{ ...mark, address: markedAddress }] : []),
      }),
    }),
  );
  const count = weave === 'linked' ? 4 : 3;
  const entries = [...ring(3), entry('10.32.3.0', owns ? 3 : 0, 0, !owns)];
  const refusals =
    weave === 'refused' ? [failed(3, 'seeded-apart', 'IP allocation was seeded by different peers')] : [];
  const reports = facts.map((_, at) =>
    at < count
      ? {
          connections: [...others(at, count).map((to) => live(to)), ...refusals],
          sees: others(-1, count),
          ipam: { entries },
        }
      : { connections: [], sees: [3], ipam: { entries: [entry('10.32.0.0', 3, 0, true, 256)] } },
  );
  const given = hosts(4, facts, [], reports);
  return isReset || weave === 'dead' ? withLook(given, 3, isReset ? down : silent()) : given;
}

const viewOf = (site: Site) => buildView('c', hostsOf(site), { now: 1000 });
const said = (view: ClusterView) =>
  collectFindings(view).map(({ title, remedy }) => `${title}: ${renderForView(view, remedy)}`);
const listedOn = 'abcd';

it.each<readonly [string, string, Site]>([
  ['is listed and runs', 'member listed', { weave: 'linked', listedOn }],
  ['is listed and dead', 'member listed', { weave: 'dead', listedOn }],
  ['nobody lists', 'spare not-listed', { weave: 'reset' }],
  ['only dials the peers', 'member observer', { weave: 'linked', listedOn: '' }],
  [
    'is linked, and was unlisted by hand',
    'unclear not-listed',
    { weave: 'linked', listedOn: '', changes: [added] },
  ],
  ['was launched alone', 'unclear own-ring', { weave: 'alone', listedOn: '' }],
  ['a config manager has listed', 'unclear no-data', { weave: 'reset', listedOn }],
  ['has lost its data', 'member data-lost', { weave: 'reset, enabled', listedOn }],
  [
    'an add by another name has not started',
    'joining not-started',
    { weave: 'reset', listedOn, changes: [`a2 add-peer - 192.168.0.9 - ${d}`] },
  ],
  ['an add has not started', 'joining not-started', { weave: 'reset', listedOn, changes: [adding] }],
  ['an add has not listed', 'joining not-listed-yet', { weave: 'linked', listedOn: '', changes: [adding] }],
  [
    'an add has listed in part',
    'joining partly-listed',
    { weave: 'linked', listedOn: 'ad', changes: [adding] },
  ],
  ['a removal has only reset', 'leaving reset', { weave: 'reset', listedOn, changes: [removing] }],
  ['a removal has not touched', 'member listed', { weave: 'linked', listedOn, changes: [removing] }],
  ['is reset and disabled with its addresses', 'leaving reset', { weave: 'reset', listedOn, owns: true }],
  ['is marked, and still listed', 'leaving marked', { weave: 'dead', listedOn, isMarked: true }],
  ['was removed', 'removed on-record', { weave: 'reset', changes: [added, removed] }],
  ['was removed, and links again', 'removed on-record', { weave: 'linked', changes: [removed] }],
  [
    'was removed while most peers were away',
    'removed on-record',
    { weave: 'linked', listedOn: 'abd', changes: [removed], witnesses: 'c' },
  ],
  [
    'was removed, with one file written back',
    'removed on-record',
    { weave: 'linked', listedOn: 'ad', changes: [removed] },
  ],
  [
    'has only marks of its removal',
    'removed on-record',
    { weave: 'alone', listedOn: 'ad', isMarked: true, witnesses: 'bc' },
  ],
  [
    'was removed under another address',
    'removed on-record',
    { weave: 'linked', changes: [`r1 remove-peer finished 192.168.0.9 - ${d}`] },
  ],
  ['was removed, and listed again', 'unclear listed-again', { weave: 'reset', listedOn, changes: [removed] }],
  ['was removed, and added by hand', 'member listed', { weave: 'linked', listedOn, changes: [removed] }],
  [
    'was removed, and then added',
    'member listed',
    { weave: 'linked', listedOn: 'ad', changes: [removed, added] },
  ],
  ['was added, and removed by hand', 'spare not-listed', { weave: 'reset', changes: [added] }],
])('a host that %s is: %s', (_, expected, site) => {
  expect(Object.values(stageOf(viewOf(site), d)).join(' ')).toBe(expected);
});

it.each([
  ['add-peer', 'joining'],
  ['remove-peer', 'leaving'],
])('a running %s makes its host %s, whatever was decided before', (kind, stage) => {
  const view = buildView('c', hostsOf({ weave: 'linked', changes: [removed] }), {
    now: 1000,
    change: runningChange(kind, d),
  });
  expect(stageOf(view, d).stage).toBe(stage);
});

describe('a host that the config lacks', () => {
  const withoutD = (site: Site) => buildView('c', hostsOf(site).slice(0, 3), { now: 1000 });

  it.each([
    ['spare', []],
    ['joining', [removed, adding]],
    ['member', [added]],
    ['leaving', [added, removing]],
    ['removed', [added, removed]],
    ['removed', [`r1 remove-peer finished 192.168.0.9 - ${d}`]],
  ])('is %s after %j', (stage, changes) => {
    expect(stageOf(withoutD({ weave: 'dead', changes }), d).stage).toBe(stage);
  });

  it.each<readonly [string, boolean, Site]>([
    ['was removed', true, { weave: 'dead', changes: [removed] }],
    ['has only a mark', true, { weave: 'dead', isMarked: true }],
    ['is only dead', false, { weave: 'dead', changes: [added] }],
    ['was removed, and links again', false, { weave: 'linked', changes: [removed] }],
    ['was removed, and has its links refused', false, { weave: 'refused', changes: [removed] }],
    ['has a mark, and links again', false, { weave: 'linked', isMarked: true }],
  ])('and that %s is gone: %s, as is one without SSH', (_, expected, site) => {
    const withoutSsh = buildView('c', hostsOf(site).with(3, hostState(d, silent())), { now: 1000 });
    expect([isGone(withoutD(site), d), isGone(withoutSsh, d)]).toEqual([expected, expected]);
  });

  it.each<readonly [Site['weave'], string, string]>([
    ['linked', removed, 'd was removed, and runs weave again'],
    ['linked', removing, 'd runs weave, and its removal is unfinished'],
    ['refused', removed, `${d} was removed, and runs weave again`],
    ['refused', removing, `${d} runs weave, and its removal is unfinished`],
  ])('and that is %s after "%s" has the finding: %s', (weave, change, title) => {
    const findings = collectFindings(withoutD({ weave, changes: [change] }));
    expect(findings.map((finding) => finding.title)).toEqual([title]);
  });

  it('is unclear at an address that a removed and an added host have had', () => {
    const changes = log(`r1 remove-peer finished old - ${d}`, `a1 add-peer finished new - ${d}`);
    const decisions = readDecisions(hosts(1, [{ changes }]), (word) => word);
    expect(stageOnRecord(decisions, d)).toBe('unclear');
  });

  it.each([
    ['a removed host', [removed], `weave-console reset ${d}`],
    ['a member', [added], 'Find its machine'],
    ['a gateway', [], 'Find its machine'],
  ])('links under a removed peer name from the address of %s', (_, changes, advice) => {
    const view = withoutD({ weave: 'linked', isMarked: true, markedAddress: NO_HOST, changes });
    expect(said(view).find((text) => text.includes('stale data'))).toContain(advice);
  });
});

const sync = 's1 align finished 10.0.0.1 - -';
it.each([
  ['one log has both', [[removed, added]], 'join'],
  ['a peer has missed the later one', [[added], [added, removed]], 'leave'],
  [
    'only a third change connects them',
    [
      [sync, added],
      [removed, sync],
    ],
    'join',
  ],
  ['the later one has changed nothing', [[removed, `a3 add-peer untouched ${d} - -`]], 'leave'],
  ['no log connects them', [[added], [removed]], undefined],
  [
    'the logs contradict each other',
    [
      [added, removed],
      [removed, added],
    ],
    undefined,
  ],
])('the later decision, if %s', (_, logs, intent) => {
  const given = hosts(
    logs.length,
    logs.map((lines) => ({ changes: log(...lines) })),
  );
  expect(readDecisions(given, (word) => word).byHost.get(d)?.intent).toBe(intent);
});

it('reads the stored kinds and outcomes as the procedures mean them', () => {
  const effects = changeKinds.map((kind) => [kind, procedures[kind].effect] as const);
  expect(targetEffects).toEqual(
    new Map(effects.filter(([, effect]) => effect === 'adds' || effect === 'removes')),
  );
  expect(finishedOutcomes).toEqual(['finished', ...problemKinds]);
});

describe('a removed host that runs, and is listed by a peer that was away', () => {
  const site: Site = { weave: 'alone', listedOn: 'ad', changes: [removed], witnesses: 'bc', isMarked: true };
  const view = viewOf(site);

  it('keeps the vote that earlier releases give it', () => {
    expect([view.peers.map(({ id }) => id), lockMembers(view)]).toEqual([all(3), all(4)]);
  });

  it('is not put back by the advised sync', () => {
    expect(said(view)).toContain('PEERS differs on a: Sync the config from b.');
    expect(syncSources(view).at(-1)).toMatchObject({ id: address(0), hasMissedChange: true });
  });

  it('can be stopped while too few peers answer for its reset', () => {
    const given = withLook(withLook(hostsOf(site), 0, silent()), 1, silent());
    expect(preCheckBlockReason(buildView('c', given, { now: 1000 }), 'wipe-peer', d)).toBeNull();
  });
});

it('advises no source for a sync if the only full PEERS is on a host that missed the last change', () => {
  expect(said(viewOf({ weave: 'linked', changes: [sync] }))).toEqual([
    expect.stringContaining('Sync the config. Compare the files first'),
  ]);
});

it('offers both ways for an unclear host, and a key for neither', () => {
  const view = viewOf({ weave: 'reset', listedOn });
  expect(said(view)).toEqual([expect.stringMatching(/^d is listed, but runs no weave: .* add d.* remove d/)]);
  expect(collectFindings(view).flatMap(({ fix, finish }) => fix ?? finish ?? [])).toEqual([]);
});

it('takes the peers for the cluster, and not a lone host that dials one of them', () => {
  const [a, , , lone] = hostsOf({ weave: 'alone' });
  const dialling = hosts(4, { 3: { file: file([]) } }, [], {
    3: { ...lone?.lastReport?.report, sees: [3], targets: all(1), ipam: lone?.lastReport?.report.ipam ?? {} },
  }).slice(3);
  const view = buildView('c', [...dialling, ...(a ? [a] : [])], { now: 1000, naming: `--peers ${d}` });
  expect(said(view)[0]).toMatch(/^d made a cluster of its own: .* add 10.0.0.4 --peers 10.0.0.1$/);
});

describe('an observer', () => {
  const view = viewOf({ weave: 'linked', listedOn: '' });

  it('has a row and no vote, and is no problem', () => {
    expect([view.peers.length, lockMembers(view)]).toEqual([4, all(3)]);
    expect(view.quorum.mesh).toMatchObject({ configured: 3, connected: 3 });
    expect(said(view)).toEqual([]);
  });

  it('is left out of a change of all peers, with a warning', () => {
    const inventory = { cluster: 'c', hosts: allHosts(view).map(({ peer }) => peer) };
    const plan = planChange('restart-together', null, { inventory, view });
    if (typeof plan === 'string') throw new Error(plan);
    expect(plan.hosts.map((host) => host.address)).toEqual(all(3));
    expect(plan.steps({})[0]?.preconditions.map(({ id }) => id)).toContain('observers');
  });

  it.each([
    [1, false],
    [2, true],
    [3, true],
  ])('has no vote in prime: %d of 3 block it: %s', (count, isBlocked) => {
    const paxos = { elector: false, known: 0, quorum: 0 };
    const reports = all(3).map((_, at) => ({ ipam: { entries: [], paxos: at < count ? paxos : null } }));
    const texts = said(buildView('c', hosts(3, {}, [], reports), { now: 1000 }));
    expect(texts.some((text) => text.startsWith('Too few peers can vote'))).toBe(isBlocked);
  });
});
