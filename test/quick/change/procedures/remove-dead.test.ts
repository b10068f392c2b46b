import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { notRemovedBefore } from '../../../../source/change/checks/membership/tombstones.ts';
import { runPreconditions, stepCommand } from '../../../../source/change/engine/preconditions.ts';
import type { SavedState } from '../../../../source/change/saved-state.ts';
import { UNREPORTED } from '../../../../source/host/facts/known.ts';
import type { Tombstone } from '../../../../source/host/tombstone.ts';
import { weaveRmpeer } from '../../../../source/remote/tombstones.ts';
import type { PeerReport } from '../../../../source/weave/peer-report.ts';
import {
  factsOf,
  fileOf,
  type Given,
  host,
  type Inspection,
  inspectionOf,
  noContainer,
  notInspected,
  peer,
  peersLine,
  stepOf,
  traced,
  unitOf,
} from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import {
  changeOf,
  including,
  issues,
  missing,
  withEntries,
  withFault,
  withIpam,
  worldAt,
} from '../../../support/plans/steps.ts';

const known = <T>(value: T) => ({ known: true, value }) as const;
const NAME = '82:93:65:46:db:ca';
const members = ['h1', 'h2', 'h5'];
const remove = changeOf('reclaim-peer', members, 'h5');

const markOf = (given: Partial<Tombstone> = {}): Tombstone => ({
  name: NAME,
  address: host('h5'),
  nickname: 'h5',
  at: 1_700_000_000_000,
  run: 'r1',
  executor: host('h1'),
  begun: false,
  ...given,
});
const file = fileOf([peersLine(...members)]);
const marking = (name: string, marks: readonly Tombstone[], given: Given = {}): Given => ({
  file,
  facts: factsOf(name, { reclaimed: known(marks) }),
  ...given,
});

/** Two peers of a real cluster in which h5 was dead. */
const before = worldAt('11-rmpeer/a-h5-dead', members);
type Changes = NonNullable<Parameters<typeof before>[0]>;
const logged = { source: 'log', name: NAME, nickname: 'h5', addresses: [host('h5')], wall: 1000 } as const;
const dead = ({ reports, hosts, ...given }: Changes = {}, world = before): CheckContext =>
  world({
    last: {},
    records: [logged],
    ...given,
    reports: { h5: 'timeout', ...reports },
    hosts: { h5: notInspected('h5'), ...hosts },
  });
const saved = stepOf(remove, 'preflight').saveState?.(dead()) ?? {};
const marked = { h1: marking('h1', [markOf()]), h2: marking('h2', [markOf()]) };
const returned = traced('11-rmpeer/c-removed-peer-returned', 'h5');
const unreachable = (why: object) =>
  ({ ...notInspected('h5'), why: { kind: 'auth', text: 'No.', layer: 'ssh', ...why } }) as Inspection;
const there = (given: Parameters<typeof factsOf>[1]) =>
  inspectionOf('h5', { facts: factsOf('h5', given), file });
const off = { container: noContainer, unit: unitOf({ active: 'failed', enabled: 'disabled' }) };
const ownedByDead = (given: object) => withEntries(({ owner }) => (owner === NAME ? given : {}));
const missingH4 = withEntries(({ nickname }) => (nickname === 'h4' ? { known: false } : {}));

it('notes what nobody can read later', () => {
  expect(saved).toEqual({
    away: [],
    refused: [],
    'dead-host-unread': ['yes'],
    list: [host('h1'), host('h2')],
    name: [NAME],
    nickname: ['h5'],
    'name-source': ['log'],
    'name-date': ['1000'],
    word: ['h5'],
    executor: [host('h1')],
    owned: ['10.43.0.0 65536 v2'],
    addresses: ['10.77.0.15:6783'],
    'targets:10.77.0.11': ['10.77.0.15'],
    'targets:10.77.0.12': ['10.77.0.15'],
  });
});

describe('rmpeer', () => {
  const named = (change: (report: PeerReport) => PeerReport): Changes => ({
    reports: { h1: change, h2: change },
  });
  const earlier = (given: Partial<Tombstone> = {}) => markOf({ run: 'r0', ...given });
  const alsoOn = (h1: Tombstone[], h2: Tombstone[]): Changes => ({
    hosts: { h1: marking('h1', [markOf(), ...h1]), h2: marking('h2', [markOf(), ...h2]) },
  });

  const begun = alsoOn([earlier({ begun: true })], [earlier()]);
  const stillRuns = {
    file,
    facts: factsOf('h1', { reclaimed: known([earlier({ begun: true })]), running: known(true) }),
  };

  it.each<[string, boolean, Changes]>([
    ['it has ended, and all agree on what is left', true, begun],
    ['it may still run', false, { hosts: { ...begun.hosts, h1: stillRuns } }],
    [
      'a mark names another executor',
      false,
      alsoOn([earlier({ begun: true })], [earlier({ executor: host('h2') })]),
    ],
    ['a peer is silent', false, { ...begun, reports: { h2: 'timeout' } }],
    ['another owner is missing', false, { ...begun, ...named(missingH4) }],
    ['the rings differ', false, { ...begun, reports: { h2: ownedByDead({ owner: 'x', known: true }) } }],
    ['the removed peer answers', false, { ...begun, reports: { h5: returned } }],
  ])('after an earlier one, if %s, is advised by hand on the same host: %s', (_, isAdvised, changes) => {
    const result = notRemovedBefore(host('h5'), [host('h1'), host('h2')], 'r1').run({
      ...dead(changes),
      saved,
    });
    expect(result.level).toBe('block');
    expect(JSON.stringify(result).includes(`weave rmpeer ${NAME}`)).toBe(isAdvised);
  });

  it.each<[string, string, Changes]>([
    ['the host is dead and every peer has marked it', '', {}],
    // A peer that lives, or may live.
    ['the dead peer answers again', 'block dead !', { reports: { h5: returned } }],
    ['weave still runs on the host', 'block dead !', { hosts: { h5: there({}) } }],
    [
      'the unit is starting on the host',
      'block dead !',
      { hosts: { h5: there({ ...off, unit: unitOf({ active: 'activating' }) }) } },
    ],
    ['SSH authentication to the host fails', 'unknown dead !', { hosts: { h5: unreachable({}) } }],
    [
      'the host answers, then SSH times out',
      'unknown dead !',
      { hosts: { h5: unreachable({ kind: 'timeout', answered: true }) } },
    ],
    ['the host name does not resolve', 'unknown dead !', { hosts: { h5: unreachable({ kind: 'dns' }) } }],
    [
      'the host refuses SSH connections',
      'warn turned-on',
      { hosts: { h5: unreachable({ kind: 'refused' }) } },
    ],
    [
      'weave is down but its unit is still enabled',
      'block disabled',
      { hosts: { h5: there({ ...off, unit: unitOf({ active: 'failed' }) }) } },
    ],
    ['weave is down and its unit is disabled', '', { hosts: { h5: there(off) } }],
    [
      'another peer still sees the dead host',
      'block unseen !',
      {
        reports: {
          h2: (report) => ({
            ...report,
            peers: [...report.peers, { name: NAME, nickname: 'h5', uid: null, links: null }],
          }),
        },
      },
    ],
    [
      'a connection to the dead peer is pending',
      'block unseen !',
      {
        reports: {
          h1: (report) => ({
            ...report,
            connections: report.connections.map((row) =>
              row.address === '10.77.0.15:6783'
                ? { ...row, state: 'pending', fault: null, peer: { name: NAME, nickname: 'h5' } }
                : row,
            ),
          }),
        },
      },
    ],
    [
      'a live peer has the name of the dead one',
      'block unseen !',
      { reports: { h2: (report) => ({ ...report, name: NAME }) } },
    ],
    // Others that are missing: they may be cut off together with it.
    ['another peer times out', 'block told:h2 !', { reports: { h2: 'timeout' } }],
    ['another address owner is missing too', 'warn strangers !', named(missingH4)],
    // It may have run before.
    [
      'an earlier run began with no recorded executor',
      'block not-before !',
      alsoOn([], [earlier({ begun: true, executor: null })]),
    ],
    [
      'an earlier run began on the same executor',
      'block not-before !',
      alsoOn([earlier({ begun: true })], [earlier()]),
    ],
    [
      'an earlier run chose an executor outside the cluster',
      'block not-before !',
      alsoOn([], [earlier({ executor: host('h4') })]),
    ],
    [
      'peers disagree on the executor of an earlier run',
      'block not-before !',
      alsoOn([earlier()], [earlier({ executor: host('h2') })]),
    ],
    [
      'the tombstones of a peer cannot be read',
      'unknown not-before !',
      { hosts: { h2: { file, facts: factsOf('h2', { reclaimed: { known: false, because: '' } }) } } },
    ],
    ['an earlier run marked the peers but never began', '', alsoOn([earlier()], [earlier()])],
    [
      'no peer has the tombstone',
      'block marked:h1, block marked:h2',
      { hosts: { h1: { file }, h2: { file } } },
    ],
    [
      'one tombstone names a different executor',
      'block marked:h2',
      { hosts: { h2: marking('h2', [markOf({ executor: host('h2') })]) } },
    ],
    // The one that runs it, and its data.
    ['the executor times out', 'block executor !', { reports: { h1: 'timeout' } }],
    [
      'the executor disagrees on who owns a range',
      'block same-ring !, block tokens !, block executor !',
      { reports: { h1: withEntries(({ token }) => (token === '10.44.0.0' ? { owner: 'x' } : {})) } },
    ],
    [
      'peers disagree on the version of the dead ranges',
      'block tokens !',
      { reports: { h2: ownedByDead({ version: 4 }) } },
    ],
    ['a peer reports a ring conflict', 'block tokens !', { reports: { h2: withFault('ring-conflict') } }],
    [
      'another peer cannot see the executor',
      'block no-partition !',
      {
        reports: {
          h2: (report) => ({ ...report, peers: report.peers.filter(({ nickname }) => nickname !== 'h1') }),
        },
      },
    ],
    ['a peer has an empty ring', 'block in-ring !', { reports: { h2: withIpam({ entries: [] }) } }],
    // Whoever resumed this may know fewer peers.
    [
      'a peer list names an extra host',
      'block same-lists',
      { hosts: { h1: { ...marked.h1, file: fileOf([peersLine(...members, 'h4')]) } } },
    ],
  ])('%s', (_, expected, { hosts, ...given }) => {
    const context = dead({ ...given, saved, hosts: { ...marked, ...hosts } });
    expect(issues(remove, 'rmpeer', context)).toEqual(including(expected));
  });

  it('asks about a host that refuses SSH only once, before anything is changed', () => {
    const context = dead({ hosts: { ...marked, h5: unreachable({ kind: 'refused' }) } });
    expect(issues(remove, 'preflight', context)).toContain('warn refused');
    const noted = stepOf(remove, 'preflight').saveState?.(context) ?? {};
    for (const id of ['evidence', 'rmpeer'])
      expect(issues(remove, id, { ...context, saved: noted }, noted)).not.toMatch(/refused|turned-on/);
  });

  it('is sent to the noted peer, by peer name, and confirmed by a word', () => {
    const context = dead({ saved });
    const step = stepOf(remove, 'rmpeer', saved);
    expect(step).toMatchObject({ on: host('h1'), confirmWord: 'h5' });
    expect(stepCommand(step, context)).toEqual(weaveRmpeer(peer('h1'), { name: NAME, run: 'r1' }));
    expect(stepOf(remove, 'rmpeer', { ...saved, executor: [host('h2')] }).on).toBe(host('h2'));
    const mark = stepCommand(stepOf(remove, `mark:${host('h2')}`, saved), context);
    expect(mark?.args).toEqual(['/var/lib/weave-console', NAME, host('h5'), 'h5', 'r1', host('h1')]);
  });

  it('never gets a name that is none of a peer', () => {
    const strange = { ...saved, name: ['$(reboot)'] };
    const context = dead({ saved: strange, hosts: marked });
    expect(issues(remove, 'rmpeer', context)).toContain('block name !');
    expect(stepCommand(stepOf(remove, 'rmpeer', strange), context)).toBeNull();
  });

  it('needs a recent word of a person, unless SSH shows that weave is stopped', () => {
    const now = 10_000_000;
    const said = (minutes: number | null, hosts: Changes['hosts'] = {}) =>
      issues(remove, 'rmpeer', {
        ...dead({ now, saved, hosts: { ...marked, ...hosts } }),
        doneByHand: new Map(minutes === null ? [] : [['evidence', now - minutes * 60_000]]),
      });
    expect([said(1), said(31), said(null), said(null, { h5: there(off) })]).toEqual([
      '',
      'warn said !',
      'warn said !',
      '',
    ]);
  });

  it.each<[string, string, readonly Tombstone[], boolean]>([
    ['needs no mark on a peer that was away and is back', 'h2', [], false],
    ['needs it on the peer that runs rmpeer', 'h1', [], true],
    [
      'is blocked if the mark of such a peer names another executor',
      'h2',
      [markOf({ executor: host('h2') })],
      true,
    ],
  ])('%s', (_, name, marks, isBlocked) => {
    const noted = { ...saved, away: [host(name)] };
    const context = dead({ saved: noted, hosts: { ...marked, [name]: marking(name, marks) } });
    expect(issues(remove, 'rmpeer', context, noted).includes(`block marked:${name}`)).toBe(isBlocked);
  });

  it('is not sent while an earlier one may be on its way', () => {
    const four = changeOf('reclaim-peer', [...members, 'h4'], 'h5');
    const given = earlier({ executor: host('h4') });
    const noted = { ...saved, away: [host('h4')] };
    const run = (...h4: Tombstone[]) =>
      issues(
        four,
        'rmpeer',
        dead({ saved: noted, hosts: { h1: marking('h1', [given, markOf()]), h4: marking('h4', h4) } }),
      );
    expect([run(given), run(given, markOf())].map((one) => one.includes('earlier-ended'))).toEqual([
      true,
      false,
    ]);
  });

  it.each<[string, string, SavedState]>([
    ['failed', '0 IPs taken over from X\n', saved],
    ['fine', '65536 IPs taken over from X\n', saved],
    ['fine', '0 IPs taken over from X\n', { ...saved, owned: [] }],
  ])('is %s if it says %j', (expected, stdout, noted) => {
    const { action } = stepOf(remove, 'rmpeer', noted);
    const text = action.kind === 'command' ? action.didNothing?.(stdout) : undefined;
    expect(text === null ? 'fine' : 'failed').toBe(expected);
  });

  it.each<[string, string, Changes]>([
    ['the ring is unchanged', '', {}],
    [
      'the first rmpeer is still running',
      'block did-nothing !',
      { hosts: { h1: { ...marked.h1, running: known(true) } } },
    ],
    [
      'it is unknown whether the first rmpeer still runs',
      'unknown did-nothing !',
      { hosts: { h1: { ...marked.h1, running: UNREPORTED } } },
    ],
    ['the executor times out', 'unknown did-nothing !', { reports: { h1: 'timeout' } }],
    [
      'a peer sees a new owner of the dead ranges',
      'block did-nothing !',
      { reports: { h2: ownedByDead({ owner: 'x', version: 103 }) } },
    ],
  ])('is sent again only if the first one did nothing: %s', (_, expected, { hosts, ...given }) => {
    const context = dead({ ...given, saved, hosts: { ...marked, ...hosts } });
    expect(issues(remove, 'rmpeer', context, saved, true)).toEqual(including(expected));
  });
});

describe('its result, by the reports of a real cluster', () => {
  const four = changeOf('reclaim-peer', ['h1', 'h2', 'h4', 'h5'], 'h5');
  const after = worldAt('11-rmpeer/b-after', ['h1', 'h2', 'h4']);
  it.each<[string, string, Changes, SavedState]>([
    ['every peer sees the takeover', '', {}, saved],
    [
      'one peer reports a diverged ring',
      'block taken-over',
      { reports: { h4: traced('11-rmpeer/b-after', 'h3') } },
      saved,
    ],
    [
      'the ranges went to a peer other than the executor',
      'block taken-over',
      {},
      { ...saved, executor: [host('h2')] },
    ],
    ['a peer times out', 'unknown taken-over', { reports: { h2: 'timeout' } }, saved],
    [
      'the range sizes do not add up on the executor',
      'block taken-over',
      { reports: { h1: withEntries(({ nickname }) => (nickname === 'h2' ? { size: 1 } : {})) } },
      saved,
    ],
    ['no state was saved', 'unknown taken-over', {}, {}],
  ])('%s', (_, expected, given, noted) => {
    expect(missing(four, 'rmpeer', after(given), noted)).toBe(expected);
  });
});

it('does not end while weave runs on the host again, with its old addresses', () => {
  const back = { reports: { h5: returned }, hosts: { h5: there({}) } };
  expect(issues(remove, 'summary', dead(back), saved)).toContain('block not-back');
  expect(issues(remove, 'summary', dead({ hosts: { h5: there(off) } }), saved)).not.toContain('not-back');
});

it.each<[string, CheckContext['unlocked'], Tombstone, RegExp]>([
  ['in a plan', undefined, markOf(), /weave-console remove 10.77.0.15\.$/],
  [
    'before rmpeer',
    new Map(),
    markOf(),
    /is alive\. To go on, .* --now weave\S* To keep it, give this change up/,
  ],
  ['once rmpeer has begun', new Map(), markOf({ begun: true }), /is alive\. To go on, .* --now weave\S*$/],
])('advises what can be done about a peer that is back %s', (_, unlocked, mark, advice) => {
  const context = dead({ saved, reports: { h5: returned }, hosts: { h1: marking('h1', [mark]) } });
  const checks = runPreconditions(stepOf(remove, 'rmpeer', saved), { ...context, unlocked });
  expect(textOf(checks.find(({ check }) => check === 'dead')?.because)).toMatch(advice);
});

describe('the name of a peer that never answered here', () => {
  const both = (change: (report: PeerReport) => PeerReport, records: Changes['records'] = []) =>
    dead({ reports: { h1: change, h2: change }, records });

  it('is taken from a record, and never from a guess', () => {
    expect(issues(remove, 'preflight', dead())).toBe('');
    expect(issues(remove, 'preflight', both(missingH4, [logged]))).not.toContain(' name ');
    expect(issues(remove, 'preflight', dead({ records: [], last: { [host('h5')]: returned } }))).toBe('');
    expect(issues(remove, 'preflight', dead({ records: [] }))).toContain('unknown name !');
    expect(issues(remove, 'preflight', both(missingH4))).toContain('unknown name !');
  });

  it('is not needed if it owns nothing: then only PEERS changes', () => {
    const context = both(ownedByDead({ owner: 'x', known: true }));
    expect(issues(remove, 'preflight', context)).toContain('warn name !');
    const none = stepOf(remove, 'preflight').saveState?.(context) ?? {};
    expect(none).toMatchObject({ name: [], owned: [] });
    for (const id of [`mark:${host('h1')}`, 'rmpeer']) expect(missing(remove, id, context, none)).toBe('');
  });

  it('is typed to confirm, or the address if two share the name', () => {
    const word = (context: CheckContext) =>
      stepOf(remove, 'evidence', stepOf(remove, 'preflight').saveState?.(context)).confirmWord;
    expect(word(dead())).toBe('h5');
    expect(word(dead({ records: [{ ...logged, nickname: 'h2' }] }))).toBe(host('h5'));
  });
});

describe('other peers that are silent', () => {
  const four = changeOf('reclaim-peer', [...members, 'h6'], 'h5');
  const alone = (report: PeerReport): PeerReport => ({
    ...report,
    peers: report.peers.filter(({ nickname }) => /^h[12]$/.test(nickname)),
  });
  const world = (h6: Inspection, change = alone): CheckContext =>
    dead(
      {
        last: { [host('h5')]: { ...returned, name: NAME } },
        reports: { h1: change, h2: change, h6: 'timeout' },
        hosts: { h6 },
      },
      worldAt('11-rmpeer/a-h5-dead', [...members, 'h6']),
    );

  it('may be skipped by a person only if nothing shows that they live', () => {
    const told = (given: CheckContext) => /(\w+) told:h6/.exec(issues(four, 'preflight', given))?.[1];
    expect(told(world(notInspected('h6')))).toBe('warn');
    expect(told(world(notInspected('h6'), (report) => report))).toBe('block');
    expect(told(world(inspectionOf('h6')))).toBe('block');
    expect(told(world({ ...unreachable({}), host: host('h6') } as Inspection))).toBe('unknown');
    const { action } = stepOf(four, 'evidence', { ...saved, away: [host('h6')] });
    expect(action.kind === 'human' && textOf(action.instruction)).toContain('10.77.0.15 and 10.77.0.16');
  });

  it('are not taken for dead by the decision to go on without them', () => {
    const told = (noted: SavedState) =>
      /(\w+) told:h6/.exec(issues(four, 'rmpeer', world(notInspected('h6')), noted))?.[1];
    const accepted = { ...saved, away: [host('h6')] };
    expect([told(accepted), told({ ...accepted, 'left-out': [host('h6')] })]).toEqual([undefined, 'warn']);
  });
});

it('can still disable a host that comes back, once the lock is held there', () => {
  const back = dead({
    saved,
    hosts: { ...marked, h5: there({ ...off, unit: unitOf({ active: 'failed' }) }) },
  });
  expect([missing(remove, 'disable-again', dead({ saved })), missing(remove, 'disable-again', back)]).toEqual(
    ['', 'block disabled'],
  );
  expect(issues(remove, 'disable-again', back)).toBe('');
  expect(issues(remove, 'disable-again', { ...back, unlocked: new Map([[host('h5'), 'it was away']]) })).toBe(
    'block locked !',
  );
});
