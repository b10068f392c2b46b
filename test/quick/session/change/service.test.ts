import { describe, expect, it } from 'vitest';
import { impossibleReason } from '../../../../source/change/planning.ts';
import type { ChangeKind } from '../../../../source/change/procedures/index.ts';
import { preparePlan } from '../../../../source/cli/change/prepare-plan.ts';
import type { RunningChange } from '../../../../source/cluster/cluster-view.ts';
import type { LockDecision } from '../../../../source/lock/votes.ts';
import type { ChangeServiceParts } from '../../../../source/session/change/model.ts';
import { openChangeService } from '../../../../source/session/change/service.ts';
import { bareHost, file } from '../../../support/cluster/host-facts.ts';
import { down, facts, hostState, problem, silent } from '../../../support/cluster/host-state.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import { all, hosts, ring } from '../../../support/cluster/mesh.ts';
import { aRecord } from '../../../support/lock/lock-record.ts';
import { exampleParams } from '../../../support/plans/steps.ts';
import { modelOf, sampleSession } from '../../../support/screens/models.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

const never = (): never => {
  throw new Error('nothing is changed here');
};
const [h1 = '', h2 = '', removed = ''] = all(3);
const listed = { file: file([h1, h2]) };
/** Two peers. The config also has a removed one, which no PEERS file names. */
const model = modelOf([...hosts(2, { 0: listed, 1: listed }), hostState(removed, silent())]);
const { clock } = fakeClock(model.now);
const read = () => ({ read: async () => ({ kind: 'unsent', why: problem() }) as const });

const open = (lock: () => LockDecision = never, more: Partial<ChangeServiceParts> = {}) =>
  openChangeService({
    session: sampleSession(model),
    clock,
    lockClient: () => ({
      status: async () => ({ decision: lock(), evidence: [], takeover: { locks: [], broken: [] } }),
      acquire: never,
    }),
    read,
    change: () => ({ change: never, open: never }),
    openJournal: never,
    who: 'anna',
    host: 'laptop',
    version: '1',
    resolveParams: () => expect.unreachable(),
    hostAt: never,
    onAdded: never,
    ...more,
  });

it('changes the peers in the PEERS files, whatever the config has', async () => {
  const plan = open().plan({ kind: 'restart-all', target: null, reason: '' });
  if (!plan.ok) throw new Error(plan.why);
  const printed = await preparePlan(model.inventory, model.view, {
    kind: 'restart-all',
    words: [],
    read,
    clock,
  });
  for (const { hosts: changed } of [plan.maintenance.snapshot().run.procedure, printed.procedure])
    expect(changed.map(({ address }) => address)).toEqual([h1, h2]);
});

it('adds a host that isn’t in the config, once it is known who is a peer', async () => {
  const host = inventoryPeer({ address: '10.9.9.9' });
  const early = { ...model, inventory: { ...model.inventory, hosts: [] } };
  const session = sampleSession(early);
  let filesRead = false;
  const service = open(never, {
    session: {
      ...session,
      setInventory: (inventory) => session.set({ ...early, inventory }),
      filesRead: () => filesRead,
    },
    hostAt: async () => host,
  });
  let isReady = false;
  const ready = service.prepare(host.address).then(() => {
    isReady = true;
  });
  await Promise.resolve();
  await Promise.resolve();
  expect(isReady).toBe(false);
  filesRead = true;
  session.set(session.snapshot());
  await ready;
  expect(session.snapshot().inventory.hosts).toEqual([host]);
  expect(service.plan({ kind: 'add-peer', target: host.address, reason: '' }).ok).toBe(true);
  service.forget(host.address);
  expect(session.snapshot().inventory.hosts).toEqual([]);
});

it('tells the session which change another console makes', async () => {
  const record = aRecord({ procedure: 'remove-peer', target: removed });
  const changes: (RunningChange | null)[] = [];
  let decision: LockDecision = { kind: 'held', by: record, peers: record.peers };
  const service = open(() => decision, {
    session: { ...sampleSession(model), setChange: (change) => changes.push(change) },
  });
  await service.lock();
  // Without answers, the change may still be running.
  decision = { kind: 'too-few', have: 1, need: 2, missing: new Map(), unknown: [] };
  await service.lock();
  decision = { kind: 'take', from: new Map(), need: 2 };
  await service.lock();
  expect(changes).toEqual([{ kind: 'remove-peer', effect: 'removes', target: removed }, null]);
});

describe('an unfinished change', () => {
  const record = aRecord({ procedure: 'align', target: null, peers: all(3) });
  const service = open(() => ({ kind: 'left-behind', record, peers: record.peers }));
  const outdated = 'The lock has changed in the meantime: check it again.';

  it.each([{ id: 'another-lock' }, { epoch: 2 }])(
    'is neither resumed nor given up if the person saw another one: %j',
    async (more) => {
      const shown = { ...record, ...more };
      expect(await service.resume(shown)).toMatchObject({ ok: false, why: outdated });
      const view = { kind: 'left-behind', record: shown, whose: 'other', evidence: [] } as const;
      expect(await service.breakLock(view, 'ab12cd', 'why')).toMatchObject({ ok: false, why: outdated });
    },
  );

  it('of another version can’t be resumed if this version knows the change differently', async () => {
    expect(await service.resume(record)).toMatchObject({
      ok: false,
      why: "anna@laptop began this with another version, and this one can't resume it. Nothing was changed now. Force unlock, then start the change again.",
    });
  });
});

it.each<[ChangeKind, string | null, string | null]>([
  ['add-peer', removed, null],
  ['add-peer', h1, `a (${h1}) is already a peer of prod.`],
  ['restart-peer', '10.9.9.9', '10.9.9.9 is no host of prod.'],
  ['restart-peer', removed, `${removed} is not a peer of prod. To add it: weave-console add ${removed}`],
  ['restart-peer', null, 'restart: which host?'],
  ['restart-all', h2, 'restart is for all peers of prod, not for one.'],
  ['remove-peer', h2, null],
  // It can't be read, so it may have data.
  ['remove-peer', removed, null],
])('%s of %s: %s', (kind, target, why) => {
  expect(impossibleReason(kind, target, model)).toBe(why);
});

it.each([
  { owners: 2, why: 'is not a peer of prod and has no weave data. There is nothing to remove.' },
  { owners: 3, why: null },
])(
  'removes a host without weave only if addresses are left to take over: $owners owners',
  ({ owners, why }) => {
    const empty = facts({ ...bareHost, hostname: 'new' });
    const spare = hostState(removed, down, {
      reading: empty,
      lastReading: empty.kind === 'facts' ? empty : null,
    });
    const report = { ipam: { entries: ring(owners) } };
    const two = hosts(2, { 0: listed, 1: listed }, [], { 0: report, 1: report });
    const found = impossibleReason('reclaim-peer', removed, modelOf([...two, spare]));
    expect(found).toBe(why && `new (${removed}) ${why}`);
  },
);

it('takes the last peer by remove alone', () => {
  expect(impossibleReason('remove-peer', h1, modelOf(hosts(1)))).toBe(null);
  expect(impossibleReason('reclaim-peer', h1, modelOf(hosts(1)))).toContain('is the last peer');
});

it.each([
  ['opened', ['keep']],
  ['written', ['keep', 'close']],
])('leaves nothing open if the log can’t be %s', async (fails, expected) => {
  const left: string[] = [];
  const lock = { report: () => ({ record: aRecord() }), leave: async (how: string) => left.push(how) };
  const service = open(never, {
    lockClient: () => ({ status: never, acquire: async () => ({ ok: true, lock: lock as never }) }),
    openJournal: () =>
      fails === 'opened' ? never() : { earlier: [], append: never, close: () => left.push('close') },
  });
  const begun = await service.begin({
    kind: 'restart-all',
    target: null,
    reason: '',
    ...exampleParams('restart-all'),
  });
  expect(begun).toMatchObject({ ok: false, why: expect.stringContaining("The log can't be written") });
  expect(left).toEqual(expected);
});
