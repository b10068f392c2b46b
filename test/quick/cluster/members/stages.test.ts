import { describe, expect, it } from 'vitest';
import { warnOfUndecidedPeers } from '../../../../source/change/checks/membership/peer-lists.ts';
import { problemKinds } from '../../../../source/change/history/endings.ts';
import { preCheckBlockReason } from '../../../../source/change/planning.ts';
import { changeKinds, procedures, runningChange } from '../../../../source/change/procedures/index.ts';
import { buildView } from '../../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../../source/cluster/cluster-view.ts';
import { renderForView } from '../../../../source/cluster/describe/names.ts';
import { currentNaming } from '../../../../source/cluster/describe/naming.ts';
import { syncSources } from '../../../../source/cluster/describe/sync-sources.ts';
import { isGone, lockMembers, undecidedPeers } from '../../../../source/cluster/members/queries.ts';
import { NO_HOST } from '../../../../source/cluster/members/removed-peers.ts';
import { stageOf } from '../../../../source/cluster/members/stages.ts';
import { collectFindings } from '../../../../source/findings/index.ts';
import { findingChanges } from '../../../../source/findings/timeline/finding-events.ts';
import type { HostFacts } from '../../../../source/host/host-facts.ts';
import { finishedOutcomes, readLoggedChange, targetEffects } from '../../../../source/host/logged-change.ts';
import { offersIn } from '../../../simulation/bad-day/advice.ts';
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
const givenUp = `r3 remove-peer given-up ${d} - -`;
const sync = 's1 align finished 10.0.0.1 - -';
/** The peer name of an earlier installation at the address of d. */
const oldName = name(8);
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
  readonly markedName?: string;
  /** The log of each host that is no witness. */
  readonly otherChanges?: readonly string[];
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
  markedName = mark.name,
  otherChanges = [],
  owns,
}: Site) {
  const isReset = weave.startsWith('reset');
  const unit = known(unitFacts({ active: 'inactive', enabled: weave === 'reset' ? 'disabled' : 'enabled' }));
  const facts = [...'abcd'].map(
    (host): Partial<HostFacts> => ({
      ...(host === 'd' && isReset && { ...bareHost, unit }),
      file: file(all(listedOn.includes(host) ? 4 : 3)),
      changes: log(...otherChanges),
      ...(witnesses.includes(host) && {
        changes: log(...changes),
        reclaimed: known(isMarked ? [{ ...mark, address: markedAddress, name: markedName }] : []),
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
    { weave: 'linked', listedOn: 'abd', changes: [adding] },
  ],
  ['a removal has only reset', 'leaving reset', { weave: 'reset', listedOn, changes: [removing] }],
  ['a removal has not touched', 'member listed', { weave: 'linked', listedOn, changes: [removing] }],
  ['is reset and disabled with its addresses', 'leaving reset', { weave: 'reset', listedOn, owns: true }],
  ['is marked, and still listed', 'leaving only-marked', { weave: 'dead', listedOn, isMarked: true }],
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
    { weave: 'linked', listedOn: 'abd', changes: [removed, added] },
  ],
  ['was added, and removed by hand', 'spare not-listed', { weave: 'reset', changes: [added] }],
  [
    'is marked by a removal on record',
    'leaving marked',
    { weave: 'dead', listedOn, isMarked: true, changes: [removing] },
  ],
  ['was added by hand, and is only in its own PEERS', 'unclear minority-listed', { weave: 'linked' }],
  [
    'was added, removed by hand, and rebooted',
    'unclear minority-listed',
    { weave: 'linked', changes: [added] },
  ],
  [
    'an add has listed on one peer',
    'joining minority-listed',
    { weave: 'linked', listedOn: 'ad', changes: [adding] },
  ],
  [
    'lost its data after a removal was given up and undone',
    'member data-lost',
    { weave: 'reset, enabled', listedOn, owns: true, changes: [givenUp, sync] },
  ],
  [
    'lost its data after a removal was given up and undone by hand',
    'member data-lost',
    { weave: 'reset, enabled', listedOn, changes: [givenUp] },
  ],
  [
    'a removal has reset before a sync',
    'leaving reset',
    { weave: 'reset', listedOn, changes: [givenUp, sync] },
  ],
  [
    'worked as a member after an add was given up',
    'unclear no-data',
    { weave: 'reset', listedOn, changes: [adding, sync], witnesses: 'abcd' },
  ],
  [
    'dials the peers from the address of a removed one',
    'member observer',
    { weave: 'linked', listedOn: '', changes: [`${removed} ${oldName}`] },
  ],
  [
    'dials the peers under the name that was removed',
    'removed on-record',
    { weave: 'linked', listedOn: '', changes: [`${removed} ${name(3)}`] },
  ],
  [
    'was removed after the logs were rotated',
    'unclear unordered-records',
    { weave: 'linked', listedOn: 'ad', changes: [removed], witnesses: 'bc', otherChanges: [added] },
  ],
  [
    'was removed as dead, added by hand, and has died again',
    'member listed',
    { weave: 'dead', listedOn, isMarked: true, changes: [removed] },
  ],
  [
    'has the log of another cluster',
    'spare not-listed',
    { weave: 'reset', changes: [removed], witnesses: 'd' },
  ],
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

it.each([
  ['is undecided if no change runs', null, [d]],
  ['is not undecided while a change adds it', runningChange('add-peer', d), []],
])('a host without a row that has joined, and that one peer lists, %s', (_, change, expected) => {
  const view = buildView('c', hostsOf({ weave: 'linked', changes: [removed], listedOn: 'ad' }), {
    now: 1000,
    previous: viewOf({ weave: 'reset', changes: [removed] }),
    change,
  });
  expect(view.outside.map(({ peer }) => peer.address)).toEqual([d]);
  expect(undecidedPeers(view)).toEqual(expected);
});

describe('a host that the config lacks', () => {
  const withoutD = (site: Site) => buildView('c', hostsOf(site).slice(0, 3), { now: 1000 });

  it.each([
    ['spare', []],
    ['joining', [removed, adding]],
    ['member', [added]],
    ['removed', [added, removing]],
    ['removed', [added, removed]],
    ['removed', [`r1 remove-peer finished 192.168.0.9 - ${d}`]],
  ])('is %s after %j', (stage, changes) => {
    expect(stageOf(withoutD({ weave: 'dead', changes }), d).stage).toBe(stage);
  });

  it.each([
    ['member', [removed]],
    ['leaving', [givenUp]],
    ['member', [givenUp, sync]],
  ])('and that all peers list is %s after %j', (stage, changes) => {
    expect(stageOf(withoutD({ weave: 'dead', listedOn, changes }), d).stage).toBe(stage);
  });

  it('is an unknown peer if another one was removed at its address', () => {
    const view = withoutD({ weave: 'linked', changes: [`${removed} ${oldName}`] });
    expect(collectFindings(view)).toMatchObject([{ severity: 'critical', title: 'Unknown peer: d' }]);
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

  it('has the later stage at an address that a removed and an added host have had', () => {
    const changes = [`r1 remove-peer finished old - ${d}`, `a1 add-peer finished new - ${d}`];
    expect(stageOf(withoutD({ weave: 'dead', changes }), d).stage).toBe('member');
  });

  it.each([
    ['a removed host', [removed], `weave-console reset ${d}`],
    ['a member', [added], 'Find its machine'],
    ['a gateway', [], 'Find its machine'],
  ])('links under a removed peer name from the address of %s', (_, changes, advice) => {
    const view = withoutD({ weave: 'linked', isMarked: true, markedAddress: NO_HOST, changes });
    expect(said(view).find((text) => text.includes('removed as dead'))).toContain(advice);
  });
});

const [cancelled, torn] = [`a3 add-peer untouched ${d} - -`, `a3 add-peer - ${d} - -`];
it.each([
  ['one log has both', [[removed, added]], 'member'],
  ['a peer has missed the later one', [[added], [added, removed]], 'removed'],
  [
    'only a third change connects them',
    [
      [sync, added],
      [removed, sync],
    ],
    'member',
  ],
  ['the later one has changed nothing', [[removed, cancelled]], 'removed'],
  [
    'only one log says that it has changed nothing',
    [
      [removed, torn],
      [removed, cancelled],
    ],
    'removed',
  ],
  [
    'only one log says that it was rolled back',
    [[removed, torn], [`a3 add-peer rolled-back ${d} - -`]],
    'removed',
  ],
  [
    'one log has lost the address',
    [['r1 remove-peer finished old - -'], [added, `r1 remove-peer finished old - ${d}`]],
    'removed',
  ],
  ['no log connects them', [[added], [removed]], 'unclear'],
  [
    'the logs contradict each other',
    [
      [added, removed],
      [removed, added],
    ],
    'unclear',
  ],
])('the stage after an add and a removal, if %s', (_, logs, stage) => {
  const given = hosts(
    logs.length,
    logs.map((lines) => ({ changes: log(...lines) })),
  );
  expect(stageOf(buildView('c', given, { now: 1000 }), d).stage).toBe(stage);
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

it.each<readonly [string, string, Site]>([
  [
    'missed the last change',
    'Sync the config. Compare the files first: no peer with the right PEERS took part in the last change.',
    { weave: 'linked', listedOn: 'ab', changes: [sync], witnesses: 'cd' },
  ],
  [
    'lack a change that only one host has logged',
    'Sync the config from a.',
    { weave: 'linked', listedOn: 'ab', changes: [sync], witnesses: 'c' },
  ],
])('the source of a sync, if the hosts with a full PEERS %s', (_, advice, site) => {
  const [wrong] = hosts(4, {
    3: { file: file(all(2)), changes: hostsOf(site)[3]?.lastReading?.facts.changes },
  }).slice(3);
  const given = hostsOf(site).map((host, at) =>
    at === 3 && wrong ? { ...host, reading: wrong.reading, lastReading: wrong.lastReading } : host,
  );
  expect(said(buildView('c', given, { now: 1000 }))[0]).toBe(`PEERS differs on c d: ${advice}`);
});

it('the advised sync allows for an add by hand, if some PEERS list a removed host that is clean', () => {
  expect(said(viewOf({ weave: 'reset', listedOn: 'a', changes: [removed] }))).toContain(
    'PEERS differs on a: Sync the config from b. If somebody is adding d again by hand, let them finish instead.',
  );
});

describe('after work by hand', () => {
  const removedAsDead = { weave: 'linked', isMarked: true, owns: true, changes: [removed] } as const;
  const problemsOf = (site: Site) =>
    collectFindings(viewOf(site))
      .filter(({ id }) => id !== 'owner-unreachable')
      .map(({ severity, title, fix, finish, remedy }) => [
        `${severity}: ${title}`,
        (fix ?? finish)?.kind ??
          offersIn(remedy)
            .map(({ kind }) => kind)
            .sort()
            .join(' or '),
      ]);
  const both = 'add-peer or remove-peer';

  it.each<readonly [string, Site, string[] | null]>([
    [
      'a new installation in every PEERS is healthy',
      { ...removedAsDead, markedName: oldName, listedOn },
      null,
    ],
    [
      'a new installation in no other PEERS has both ways',
      { ...removedAsDead, markedName: oldName },
      ['warning: Weave runs on d, which PEERS lacks', both],
    ],
    [
      'the old name with new data has both ways',
      removedAsDead,
      ['warning: d was removed, and runs weave again', both],
    ],
    [
      'the old name in every PEERS has a note',
      { ...removedAsDead, listedOn },
      ['info: d is marked as removed', 'align'],
    ],
    [
      'the old name with a ring of its own is stale',
      { weave: 'alone', isMarked: true, changes: [removed] },
      ['critical: d is back with stale data', 'wipe-peer'],
    ],
    [
      'a host that a reboot has brought back has both ways',
      { weave: 'linked', changes: [added] },
      ['warning: d is in PEERS on only some hosts', both],
    ],
    [
      'a host that a reboot would bring back has a note',
      { weave: 'reset, enabled' },
      ['info: d will join at its next boot', both],
    ],
    [
      'the old name without new addresses stays critical',
      { ...removedAsDead, owns: undefined },
      ['critical: d was removed, and runs weave again', 'add-peer or wipe-peer'],
    ],
  ])('%s', (_, site, expected) => {
    expect(problemsOf(site).filter(([title]) => !title?.includes('Old peer list'))).toEqual(
      expected ? [expected] : [],
    );
  });

  it.each<[string, Partial<Site>, readonly string[]]>([
    ['has missed the removal', { witnesses: 'bc', otherChanges: [sync] }, ['align']],
    ['took part in the removal', {}, []],
    [
      'has logged only its start',
      { witnesses: 'bc', otherChanges: [sync, `r1 reclaim-peer - ${d} - -`] },
      [],
    ],
    ['has no log from before the removal', { witnesses: 'bc' }, []],
  ])('a removed host has joined again, and the one peer that lists it %s: sync asks', (_, logs, fixes) => {
    const view = viewOf({ weave: 'linked', changes: [sync, removed], listedOn: 'ad', ...logs });
    expect(collectFindings(view).flatMap(({ fix }) => fix?.kind ?? [])).toEqual(fixes);
    const { because } = warnOfUndecidedPeers().run({ view, now: 1000, readings: new Map(), saved: {} });
    expect(renderForView(view, because)).toMatch(/^This takes d out of PEERS.*weave-console add d/);
  });

  it('a reset does not stop a removed host that works with the peers', () => {
    const view = viewOf(removedAsDead);
    expect(renderForView(view, preCheckBlockReason(view, 'wipe-peer', d) ?? '')).toBe(
      'd agrees with the other peers, so its data is not stale. To remove it: weave-console remove d',
    );
  });

  it('a removed host that the config lacks is not called solved when its links drop', () => {
    const [before, after] = (['linked', 'dead'] as const).map((weave) =>
      buildView('c', hostsOf({ weave, isMarked: true }).slice(0, 3), { now: 1000 }),
    );
    expect(before && after && findingChanges(before, after)).toEqual([]);
  });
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
  const view = buildView('c', [...dialling, ...(a ? [a] : [])], { now: 1000 });
  const entry = { host: d, naming: (host: string) => `--peers ${host}` };
  const naming = currentNaming({ naming: entry.naming(d), entry }, view);
  expect(said({ ...view, naming })[0]).toMatch(/^d made a cluster of its own: .* add d --peers 10.0.0.1$/);
});
