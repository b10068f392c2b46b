import { withRecord } from '../../../source/change/history/record.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { LockEvidence } from '../../../source/lock/consent.ts';
import type { LockView } from '../../../source/session/change/lock-view.ts';
import type { Screen } from '../../../source/ui/ui-state.ts';
import { bareHost, file, stoppedHost } from '../cluster/host-facts.ts';
import { down, facts, hostState, withLook } from '../cluster/host-state.ts';
import { all, hosts, live } from '../cluster/mesh.ts';
import { factsOf, host, inspectionOf, tracedAll, unitOf } from '../cluster/world.ts';
import { lockRecord, type PlayedChange, playChange, procedureFor } from '../plans/played-change.ts';
import { addFixture, type Fixture, five, six } from '../plans/recorded-changes.ts';
import { event, modelOf, NOW, recorded } from './models.ts';
import type { Shown } from './scenes.ts';
import { cutOff, lastTest, withContainers } from './traffic-samples.ts';

const spares = ['h6', 'h7'].map((name) => {
  const read = facts({ hostname: name, ...bareHost }, NOW - 1000);
  return hostState(host(name), null, { reading: read });
});
/** Generated peers `a`, `b`, `c`, of which one second ago is known. */
const generated = (hosts: readonly HostState[]) => modelOf(hosts, { now: 2000 });
const unknown = { poll: null, lastReport: null, reading: null, lastReading: null } as const;

/** h1 and h2 of a recorded cluster, and three hosts on which weave is stopped. */
const twoOfFive = (trace: string): readonly HostState[] =>
  recorded(trace, five).map((one, at) =>
    at < 2
      ? one
      : {
          ...one,
          poll: { ...down, at: NOW - 1000 },
          reading: facts({ hostname: five[at] ?? '', ...stoppedHost }, NOW - 1000),
        },
  );

/** The first of these hosts needs what ssh2 lacks. */
const viaSystemSsh = ([first, ...rest]: readonly HostState[]): HostState[] =>
  first?.poll
    ? [{ ...first, poll: { ...first.poll, bySystemSsh: 'it wants a Kerberos ticket' } }, ...rest]
    : [];

export const models = {
  healthy: () => modelOf([...recorded('18-golden-add/0-before', five), ...spares]),
  six: () => modelOf(recorded('19-golden-remove/1-before', six)),
  dead: () =>
    modelOf(viaSystemSsh(recorded('04-partition/b-85s-after', five, { dead: ['h4'] })), {
      events: [event(240, 'critical', 'h4 went down; h1 h2 h3 h5 lost their link to it')],
    }),
  /** h4 was dead before the console was opened, so it never said its name. */
  'dead-before': () =>
    modelOf(
      recorded('04-partition/b-85s-after', five, { dead: ['h4'] }).map((one) =>
        one.poll?.kind === 'silent' ? { ...one, lastReport: null, lastReading: null, reading: null } : one,
      ),
    ),
  partition: () => modelOf(recorded('04-partition/b-85s-after', five)),
  priming: () => modelOf(twoOfFive('02-prime-2of5/b-blocked')),
  unprimed: () => modelOf(twoOfFive('02-prime-2of5/a-before-prime')),
  one: () => modelOf(recorded('23-one-peer/c-primed', ['h7'])),
  hundred: () => generated(withLook(hosts(100), 41, down)),
  differs: () => generated(hosts(5, { 1: { file: file(all(2)) } })),
  fresh: () =>
    generated(
      hosts(3, { 0: bareHost, 1: bareHost, 2: bareHost }).map((one) => ({
        ...one,
        poll: down,
        lastReport: null,
      })),
    ),
  stopped: () => {
    const rest = [0, 1, 3, 4];
    const seen = rest.map((index) => [
      index,
      { sees: rest, connections: rest.filter((to) => to !== index).map((to) => live(to)) },
    ]);
    return generated(withLook(hosts(5, { 2: stoppedHost }, [], Object.fromEntries(seen)), 2, down));
  },
  unseen: () => generated(hosts(5).map((one) => ({ ...one, ...unknown }))),
} as const;

const evidence = (peer: string, over: Partial<LockEvidence> = {}): LockEvidence => ({
  peer,
  problem: null,
  lease: { kind: 'free', beatAge: 720 },
  record: lockRecord,
  recordAge: 720,
  running: null,
  ...over,
});
const busy = { kind: 'busy', token: 't', beat: 812, beatAge: 1 } as const;

export const locks: Readonly<Record<'held' | 'left' | 'broken' | 'tooFew', LockView>> = {
  held: {
    kind: 'held',
    whose: 'other',
    record: lockRecord,
    evidence: five.map((name) => evidence(host(name), { lease: busy })),
  },
  left: {
    kind: 'left-behind',
    whose: 'other',
    record: lockRecord,
    evidence: five.map((name) => evidence(host(name))),
  },
  broken: {
    kind: 'broken',
    why: 'The lock file on h1 is empty.',
    evidence: five.map((name) => evidence(host(name), { record: 'broken' })),
  },
  tooFew: {
    kind: 'too-few',
    why: '2 of the 3 peers needed can be locked.',
    evidence: five.map((name, at) =>
      evidence(
        host(name),
        at < 2 ? { record: 'none' } : { record: null, lease: null, problem: 'no route to host' },
      ),
    ),
  },
};

const adding = (plan = false): PlayedChange => playChange(procedureFor('add-peer', host('h6')), { plan });
const removing = (): PlayedChange => playChange(procedureFor('remove-peer', host('h3')));
const ended = (code: number, stderr = '') =>
  ({ kind: 'exited', code, stdout: '', stderr, took: 900 }) as const;
const then = (change: PlayedChange, ...does: readonly ((change: PlayedChange) => void)[]): PlayedChange => {
  for (const one of does) one(change);
  return change;
};
const list = `list:${host('h1')}`;
const yes = (change: PlayedChange): void => {
  const { run, steps } = change.snapshot();
  const phase = run.phases[run.at];
  const typed = steps[run.at]?.confirmWord;
  if (phase?.phase !== 'ready') throw new Error('nothing can be confirmed');
  change.send({
    kind: 'confirmed',
    confirmationId: phase.confirmationId,
    ...(typed !== undefined ? { typed } : { group: true }),
  });
  if (steps[run.at]?.rechecksAfterWait) change.pass();
};
const cut = {
  kind: 'lost',
  why: { kind: 'closed', text: 'the SSH connection broke while it ran', layer: 'ssh' },
  stdout: '',
} as const;

/** Hosts of which only h1 and h2 run weave, before anybody ran `weave prime`. */
export const unprimed = (): Fixture => {
  const fixture = addFixture();
  const stopped = { unit: unitOf({ active: 'inactive', sub: 'dead' }), container: stoppedHost.container };
  for (const name of five.slice(2)) {
    fixture.reports[host(name)] = 'refused';
    fixture.readings.set(host(name), inspectionOf(name, { facts: factsOf(name, stopped) }));
  }
  Object.assign(fixture.reports, tracedAll('02-prime-2of5/a-before-prime', 'h1', 'h2'));
  return fixture;
};
const priming = (plan = false): PlayedChange =>
  playChange(procedureFor('prime', host('h1')), { fixture: unprimed(), plan });

/** Hosts of which h4 is cut off from the others. */
export const partitioned = (): Fixture => ({
  ...addFixture(),
  reports: tracedAll('04-partition/b-85s-after', ...five),
});

/** A change in each state that a person can meet, by the program's own rules. */
export const changes = {
  plan: () => then(adding(true), (one) => one.pass(2)),
  blocked: () =>
    then(playChange(procedureFor('add-peer', host('h6')), { plan: true, fixture: partitioned() }), (one) =>
      one.pass(2),
    ),
  warning: () => then(priming(true), (one) => one.pass(2)),
  priming: () =>
    then(
      priming().until('prime', 'ready'),
      (one) => {
        Object.assign(one.fixture.reports, tracedAll('02-prime-2of5/b-blocked', 'h1', 'h2'));
      },
      yes,
      (one) => one.ends(),
      (one) => one.pass(12),
    ),
  group: () => adding().until(list, 'ready'),
  typed: () => removing().until('disable', 'ready'),
  running: () =>
    then(adding().until(list, 'ready'), yes, (one) => {
      one.ends();
      one.pass(2);
    }),
  verifying: () =>
    then(
      removing().until('reset', 'ready'),
      yes,
      (one) => one.ends(),
      (one) => one.pass(4),
      (one) => one.send({ kind: 'confirmed', confirmationId: one.snapshot().run.lastNumber, group: true }),
    ),
  'asked-ahead': () =>
    then(
      removing().until('reset', 'ready'),
      yes,
      (one) => one.ends(),
      (one) => one.pass(4),
    ),
  failed: () =>
    then(adding().until(list, 'ready'), yes, (one) => one.ends(ended(65, 'the file was changed meanwhile'))),
  'failed-maybe': () =>
    then(
      adding().until('launch', 'ready'),
      yes,
      (one) => one.ends(ended(1, 'no space left')),
      (one) => one.pass(200),
    ),
  unknown: () =>
    then(
      removing().until('reset', 'ready'),
      yes,
      (one) => one.ends(cut),
      (one) => one.pass(2),
    ),
  paused: () => then(adding().until(list, 'ready'), (one) => one.send({ kind: 'pause' })),
  lost: () =>
    then(removing().until('reset', 'ready'), yes, (one) =>
      one.ends({ ...ended(73), stdout: 'weave-console-fence record\n' }),
    ),
  done: () => adding().until('end', 'done'),
} as const satisfies Record<string, () => PlayedChange>;

const modelDuring = (name: keyof typeof changes) => {
  if (/typed|verifying|unknown|lost/.test(name)) return models.six();
  return /warning|priming/.test(name) ? models.priming() : models.healthy();
};

const during = (name: keyof typeof changes, open?: 'checks') => (): Shown => ({
  model: modelDuring(name),
  at: { screen: 'change', open },
  change: changes[name](),
});

const afterAdd = (at: Screen) => (): Shown => ({
  model: models.six(),
  at,
  earlier: withRecord([], changes.done().snapshot().log),
});

const onLock = (view: LockView) => (): Shown => ({
  model: models.healthy(),
  at: { screen: 'lock' },
  lock: { view },
});

/** Every screen, by the name of its golden file. */
export const screens: Readonly<Record<string, () => Shown>> = {
  dashboard: () => ({ model: models.healthy() }),
  'dashboard-dead-peer': () => ({ model: models.dead() }),
  'dashboard-dead-before': () => ({ model: models['dead-before']() }),
  'dashboard-stopped': () => ({ model: models.stopped() }),
  'dashboard-partition': () => ({ model: models.partition() }),
  'dashboard-one-peer': () => ({ model: models.one() }),
  'dashboard-100-peers': () => ({ model: models.hundred() }),
  'dashboard-checking': () => ({ model: models.unseen() }),
  'dashboard-no-cluster': () => ({ model: models.fresh() }),
  'dashboard-locked': () => ({ model: models.healthy(), lock: { view: locks.held } }),
  'dashboard-unfinished': () => ({
    model: models.stopped(),
    lock: {
      view: { ...locks.left, record: { ...lockRecord, procedure: 'remove-peer', target: '10.0.0.3' } },
    },
  }),
  'dashboard-read-only': () => ({ model: models.healthy(), readOnly: true }),
  'dashboard-read-only-locked': () => ({
    model: models.healthy(),
    readOnly: true,
    lock: { view: locks.held },
  }),
  'dashboard-last-change': afterAdd({ screen: 'dashboard' }),
  'events-change': afterAdd({ screen: 'events' }),
  record: afterAdd({ screen: 'record' }),
  plan: during('plan'),
  'plan-checks': during('plan', 'checks'),
  'plan-blocked': during('blocked'),
  warning: during('warning'),
  priming: during('priming'),
  group: during('group'),
  'group-command': () => ({
    ...during('group')(),
    at: { screen: 'command' },
    back: [start, { screen: 'change' }],
  }),
  'plan-command': () => ({
    ...during('plan')(),
    at: { screen: 'command' },
    back: [start, { screen: 'change' }],
  }),
  typed: during('typed'),
  'typed-field': () => ({
    ...during('typed')(),
    back: [start, { screen: 'change' }],
    at: {
      screen: 'dialog',
      dialog: { about: [], prompt: 'Type h3 to confirm', word: 'h3', decides: true, onAnswer: () => {} },
      text: 'h',
    },
  }),
  running: during('running'),
  verifying: during('verifying'),
  'asked-ahead': during('asked-ahead'),
  failed: during('failed'),
  'failed-maybe': during('failed-maybe'),
  unknown: during('unknown'),
  paused: during('paused'),
  'lock-lost': during('lost'),
  done: during('done'),
  prime: () => ({ model: models.priming(), at: { screen: 'prime' } }),
  'lock-held': onLock(locks.held),
  'lock-unfinished': onLock(locks.left),
  'lock-broken': onLock(locks.broken),
  'lock-newer': onLock({ kind: 'broken', isNewer: true, why: 'h1: it has format 3.', evidence: [] }),
  'lock-too-few': onLock(locks.tooFew),
  links: () => ({ model: models.partition(), at: { screen: 'links' } }),
  'links-100-peers': () => ({ model: models.hundred(), at: { screen: 'links' } }),
  addresses: () => ({ model: models.healthy(), at: { screen: 'addresses' } }),
  config: () => ({ model: models.differs(), at: { screen: 'config' } }),
  findings: () => ({ model: models.partition(), at: { screen: 'findings' } }),
  peer: () => ({ model: models.dead(), at: { screen: 'peer', id: host('h1') } }),
  'peer-down': () => ({ model: models.dead(), at: { screen: 'peer', id: host('h4') } }),
  'dashboard-containers': () => ({ model: withContainers(lastTest()) }),
  'dashboard-find': () => ({ model: withContainers(), at: { screen: 'filter', former: '' }, filter: 'api' }),
  'dashboard-find-unused': () => ({ model: withContainers(), filter: '10.40.0.99' }),
  'peer-containers': () => ({ model: withContainers(), at: { screen: 'peer', id: host('h1'), scroll: 99 } }),
  traffic: () => ({ model: withContainers(lastTest()), at: { screen: 'traffic' } }),
  'traffic-failed': () => ({ model: cutOff(), at: { screen: 'traffic' } }),
  'traffic-read-only': () => ({ model: withContainers(), at: { screen: 'traffic' }, readOnly: true }),
  events: () => ({ model: models.dead(), at: { screen: 'events' } }),
  help: () => ({ model: models.healthy(), at: { screen: 'help' } }),
};

const start: Screen = { screen: 'dashboard' };
