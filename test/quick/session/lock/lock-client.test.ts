import { beforeEach, describe, expect, it, vi } from 'vitest';
import { parseLockRecord } from '../../../../source/lock/parse-record.ts';
import { leaseToken, serializeRecord } from '../../../../source/lock/record.ts';
import type { Command } from '../../../../source/remote/command.ts';
import { type HeldLock, suspendAwareClock } from '../../../../source/session/lock/held-lock.ts';
import {
  createLockClient,
  type LockClient,
  type LockRequest,
} from '../../../../source/session/lock/lock-client.ts';
import { aRecord } from '../../../support/lock/lock-record.ts';
import { names, request } from '../../../support/lock/lock-request.ts';
import { LockShell } from '../../../support/lock/lock-shell.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

const peers = ['p1', 'p2', 'p3'];
const step = { index: 1, of: 4, place: { index: 1, of: 4 }, id: 'write-list', sent: 'this' } as const;
const free = { lease: null, record: null };
/** Long enough to lock a peer that is back. */
const retry = 11_000;

let time: ReturnType<typeof fakeClock>;
let shells: Map<string, LockShell>;
let lockClient: LockClient;

const at = (peer: string): LockShell => {
  const shell = shells.get(peer);
  if (shell === undefined) throw new Error(peer);
  return shell;
};
const recordAt = (peer: string) => parseLockRecord(at(peer).peer.record);
const cut = (...gone: readonly string[]) => {
  for (const peer of gone) at(peer).cut();
};
/** The peer can be reached again. In between, another session left this record there, or is active. */
const back = async (peer: string, record?: string | null, isActive = false) => {
  at(peer).up = true;
  if (record !== undefined) at(peer).peer.record = record;
  if (isActive) at(peer).peer.open('thief', {}, 0);
  await time.advance(retry);
};
const clientOf = (of: ReadonlyMap<string, LockShell>, start?: string) =>
  createLockClient(new Map([...of].map(([peer, shell]) => [peer, shell.ports])), time.clock, names(start));
/** The connections of another console to the same peers. */
const othersShells = () =>
  new Map([...shells].map(([peer, shell]) => [peer, new LockShell(time.clock, shell.peer)]));

beforeEach(() => {
  time = fakeClock();
  shells = new Map(peers.map((peer) => [peer, new LockShell(time.clock)]));
  lockClient = clientOf(shells);
});

const take = async (more: Partial<LockRequest> = {}, by = lockClient): Promise<HeldLock> => {
  const taken = await by.acquire(request(peers, more));
  if (!taken.ok) throw new Error(JSON.stringify(taken.result));
  return taken.lock;
};

describe('a write of the record that hangs', () => {
  const stall = (...slow: string[]) =>
    slow.map((peer) => {
      at(peer).stalled = [];
      return at(peer).stalled ?? [];
    });

  it('keeps the lock, and its late answer does not count for a later write', async () => {
    const lock = await take();
    const waiting = stall('p1', 'p2');
    const first = lock.announce(step);
    await time.advance(16_000);
    expect([await first, lock.report().kind]).toEqual([false, 'held']);
    const second = vi.fn();
    void lock.announce({ ...step, id: 'later' }, 60_000).then(second);
    await time.advance(4_000 + retry);
    expect(waiting.map(({ length }) => length)).toEqual([2, 2]);
    for (const writes of waiting) writes[0]?.();
    await time.advance(1_000);
    expect(second).not.toHaveBeenCalled();
    for (const writes of waiting) writes[1]?.();
    await time.advance(1_000);
    expect(second).toHaveBeenCalledWith(true);
  });

  it('may have happened if its channel ends', async () => {
    stall('p3');
    const taking = take();
    await time.advance(1_000);
    cut('p3');
    expect(await (await taking).leave('release')).toEqual({ kind: 'released', leftOn: ['p3'] });
  });
});

const newsOf = (lock: HeldLock): string[] => {
  const news: string[] = [];
  lock.subscribe(({ kind }) => news.push(kind));
  return news;
};

describe('taking the lock', () => {
  it('leases the first peer alone, then takes the others', async () => {
    const order: string[] = [];
    for (const [peer, shell] of shells) shell.onRun = (name) => order.push(`${name} ${peer}`);
    const lock = await take();
    expect(order.slice(0, 6)).toEqual([
      'lock-look p1',
      'lock-lease p1',
      'lock-look p2',
      'lock-look p3',
      'lock-lease p2',
      'lock-lease p3',
    ]);
    expect(lock.report()).toMatchObject({ kind: 'held', have: 3, need: 2 });
    for (const peer of peers) {
      expect(recordAt(peer)).toMatchObject({
        record: { id: 'lock-000001', epoch: 1, who: 'anna@laptop', peers, step: null },
      });
      expect(JSON.parse(at(peer).peer.log[0] ?? '')).toMatchObject({ did: 'taken', reason: 'OPS-7' });
    }
  });

  it('is refused if somebody holds it, and leaves nothing behind', async () => {
    await take();
    expect(await lockClient.acquire(request(peers, { who: 'ben@desk' }))).toMatchObject({
      result: { why: { kind: 'held', by: { who: 'anna@laptop' }, peers: ['p1'] }, leftOn: [] },
    });
    expect(recordAt('p3')).toMatchObject({ record: { who: 'anna@laptop' } });
  });

  it.each([
    ['without a majority', () => cut('p2', 'p3'), { kind: 'too-few', have: 1, need: 2 }],
    [
      'while another session takes a peer',
      () => at('p3').peer.open('x', {}, 0),
      { kind: 'held', by: null, peers: ['p3'] },
    ],
    [
      'while commands of an earlier holder run on too many peers',
      () => {
        for (const peer of ['p2', 'p3']) at(peer).peer.running = 'prime';
      },
      { kind: 'too-few', missing: { size: 2 } },
    ],
  ])('frees all peers %s', async (_, happens, why) => {
    happens();
    expect(await lockClient.acquire(request(peers))).toMatchObject({ result: { why } });
    expect(at('p1').peer).toMatchObject(free);
  });
});

it('is not taken with a new host and half of the members', async () => {
  const members = [...peers, 'p4'];
  const all = new Map([...members, 'new'].map((peer) => [peer, new LockShell(time.clock)]));
  // Their records can't be written.
  for (const peer of ['p3', 'p4']) Object.assign(all.get(peer)?.peer ?? {}, { running: 'prime' });
  const taken = await clientOf(all).acquire(request([...all.keys()], { members }));
  expect(taken).toMatchObject({ result: { why: { kind: 'too-few', have: 3, need: 3 } } });
});

describe('holding the lock', () => {
  let lock: HeldLock;
  let news: string[];
  beforeEach(async () => {
    lock = await take();
    news = newsOf(lock);
  });

  it('allows no command before a majority has its step', async () => {
    expect(lock.fenceOf('p1')).toEqual({ ok: false, why: 'the command was not announced to the peers' });
    expect(await lock.announce(step)).toBe(true);
    const command: Command<'changes'> = {
      name: 'touch',
      script: 'touch "$1"',
      args: ['x'],
      effect: 'changes',
      timeout: 1_000,
      privileged: true,
    };
    const fence = lock.fenceOf('p1');
    expect(fence.ok && fence.wrap(command).name).toBe('fenced-touch');
    expect(lock.fenceOf('p9').ok).toBe(false);
    for (const peer of peers) expect(recordAt(peer)).toMatchObject({ record: { step } });
  });

  it('lasts while heartbeats are answered', async () => {
    await time.advance(600_000);
    expect([lock.report().have, news]).toEqual([3, []]);
    expect(Number(at('p1').peer.file?.beat)).toBeGreaterThan(200);
  });

  it('goes on without a minority. A peer that is back gets the current step before any command', async () => {
    await lock.announce(step);
    cut('p3');
    at('p3').reboot();
    await time.advance(300_000);
    const later = { ...step, index: 2, id: 'start' };
    expect(await lock.announce(later)).toBe(true);
    expect(lock.fenceOf('p1').ok).toBe(true);
    expect(lock.fenceOf('p3')).toMatchObject({ ok: false, why: expect.stringContaining('p3 is not locked') });
    expect([...lock.report().unlocked.keys()]).toEqual(['p3']);
    await back('p3');
    expect(at('p3').peer.isMine(leaseToken(lock.report().record))).toBe(true);
    expect(recordAt('p3')).toMatchObject({ record: { step: later } });
    expect(lock.fenceOf('p3').ok).toBe(true);
    expect(news).toEqual([]);
  });

  it('is suspended without a majority, and overwrites no other record meanwhile', async () => {
    await lock.announce(step);
    cut('p2', 'p3');
    const why = 'only 1 of the 2 peers needed hold it';
    await time.advance(0);
    expect(lock.report()).toMatchObject({ kind: 'suspended', why });
    expect(lock.fenceOf('p1')).toEqual({ ok: false, why });
    expect(await lock.announce({ ...step, index: 2 })).toBe(false);
    const other = serializeRecord(aRecord({ who: 'ben@desk', peers }));
    await back('p2', other);
    expect([lock.report().kind, at('p2').peer.record]).toEqual(['suspended', other]);
    await back('p3');
    expect(lock.report()).toMatchObject({ kind: 'held', have: 3 });
    expect(recordAt('p2')).toMatchObject({ record: { who: 'anna@laptop' } });
    expect(news).toEqual(['suspended', 'held']);
  });

  it('is suspended while another live session holds one peer', async () => {
    await lock.announce(step);
    cut('p3');
    await back('p3', serializeRecord(aRecord({ who: 'ben@desk' })), true);
    const why = 'ben@desk holds the lock on some peers, too';
    expect(lock.report()).toMatchObject({ kind: 'suspended', have: 2, why });
    expect(lock.fenceOf('p1')).toEqual({ ok: false, why });
    at('p3').peer.lease = null;
    await time.advance(retry);
    expect(lock.report()).toMatchObject({ kind: 'held', have: 3 });
    expect(news).toEqual(['suspended', 'held']);
  });

  it('is lost if somebody else has a majority', async () => {
    await lock.announce(step);
    cut('p2', 'p3');
    const thief = aRecord({ id: 'lock-000001', epoch: 2, session: 'thief-1', who: 'ben@desk', peers });
    for (const peer of ['p2', 'p3']) at(peer).peer.record = serializeRecord(thief);
    at('p2').up = true;
    await back('p3');
    expect(lock.report()).toMatchObject({ kind: 'over', result: { kind: 'lost', to: { who: 'ben@desk' } } });
    expect(news).toEqual(['suspended', 'over']);
    expect(at('p1').peer.lease).toBeNull();
    expect(recordAt('p2')).toMatchObject({ record: thief });
    expect(lock.fenceOf('p1')).toEqual({ ok: false, why: 'the lock is no longer held' });
  });

  it.each([
    ['overwrites no unreadable record', 'garbage', null, 'its lock file is broken: it is not JSON'],
    [
      'waits for a command of an earlier holder',
      null,
      'prime',
      'a command of an earlier holder still runs there',
    ],
  ])('%s', async (_, record, running, why) => {
    cut('p3');
    at('p3').peer.running = running;
    await back('p3', record);
    expect(at('p3').peer.record).toBe(record);
    expect([...lock.report().unlocked]).toEqual([['p3', why]]);
    Object.assign(at('p3').peer, { record: null, running: null });
    await time.advance(retry);
    expect(lock.report()).toMatchObject({ kind: 'held', have: 3 });
  });

  it('needs a fresh heartbeat before a command, because a paused VM can’t trust its clock', async () => {
    await lock.announce(step);
    expect(await lock.prove(['p1'])).toEqual({ hasMajority: true, silent: [] });
    // Our clocks stopped. Meanwhile the leases expired and somebody else took them.
    const steal = (peer: string) => {
      at(peer).peer.lease = null;
      at(peer).peer.open('thief', {}, 0);
    };
    const prove = async (...on: readonly string[]) => {
      for (const peer of on) expect(lock.fenceOf(peer).ok).toBe(true);
      const proven = Promise.all(on.map((peer) => lock.prove([peer])));
      await time.advance(7_000);
      return proven;
    };
    steal('p3');
    expect(await prove('p1', 'p3')).toEqual([
      { hasMajority: true, silent: [] },
      { hasMajority: true, silent: ['p3'] },
    ]);
    steal('p2');
    expect(await prove('p1')).toMatchObject([{ hasMajority: false }]);
  });
});

describe('a console whose links come back one by one', () => {
  const five = ['p1', 'p2', 'p3', 'p4', 'p5'];
  const setUp = async (away: readonly string[] = [], members = five) => {
    shells = new Map(five.map((peer) => [peer, new LockShell(time.clock)]));
    cut(...away);
    const lock = await take({ peers: five, members }, clientOf(shells));
    await lock.announce(step);
    return { lock, news: newsOf(lock) };
  };
  /** Ben takes the change over on these peers, and ends it. */
  const endElsewhere = async (reached: readonly string[], voters = five) => {
    const others = othersShells();
    for (const [peer, shell] of others) if (!reached.includes(peer)) shell.cut();
    const ben = clientOf(others, 'other');
    const { takeover: consent } = await ben.status(voters);
    if (consent === null) throw new Error('nothing was left');
    const lock = await take({ peers: voters, members: voters, takeover: { consent, step } }, ben);
    await lock.leave('release');
  };

  it.each([
    { name: 'on all peers', reached: five },
    { name: 'on the peers that answer first', reached: ['p1', 'p2', 'p3'] },
    { name: 'on the peers that answer last', reached: ['p3', 'p4', 'p5'] },
    { name: 'on peers that never had its record', away: ['p1', 'p2'], reached: ['p1', 'p2', 'p5'] },
    { name: 'by the members, without its new hosts', members: peers, reached: ['p2', 'p3'] },
  ])('has lost a change that was ended $name', async ({ away, members, reached }) => {
    const { lock, news } = await setUp(away, members);
    cut(...five);
    await time.advance(retry);
    await endElsewhere(reached, members);
    for (const peer of five) await back(peer);
    expect([lock.report().result, news]).toEqual([{ kind: 'lost', to: null }, ['suspended', 'over']]);
    for (const peer of reached) expect(at(peer).peer).toMatchObject(free);
  });

  it.each([
    { name: 'a loss of its network', happens: () => {} },
    { name: 'a reboot of all peers', happens: () => five.map((peer) => at(peer).reboot()) },
    {
      name: 'a reinstall of the two peers that answer first',
      happens: () => ['p1', 'p2'].map((peer) => Object.assign(at(peer).peer, free)),
    },
  ])('holds the lock again after $name', async ({ happens }) => {
    const { lock, news } = await setUp();
    cut(...five);
    happens();
    for (const peer of five) await back(peer);
    await time.advance(retry);
    expect([lock.report().have, news]).toEqual([5, ['suspended', 'held']]);
  });

  it('does not trust leases that only its clock calls alive, as after a pause of its VM', async () => {
    await setUp();
    // No time has passed for the console, and only the link to p1 tells it that its lease is gone.
    for (const peer of five) Object.assign(at(peer).peer, free);
    cut('p1');
    await back('p1');
    expect(at('p1').peer.record).toBeNull();
  });
});

describe('in a cluster of one peer', () => {
  it.each([
    ['is held again after a reboot', undefined, 'held'],
    [
      'is lost if somebody took over after the reboot',
      { epoch: 2, session: 'another', who: 'ben@desk' },
      'over',
    ],
  ])('the lock %s', async (_, taken, kind) => {
    const lock = await take({ peers: ['p1'] });
    const news = newsOf(lock);
    await lock.announce(step);
    cut('p1');
    at('p1').reboot();
    await time.advance(120_000);
    await back('p1', taken && serializeRecord({ ...lock.report().record, ...taken }));
    expect(lock.report().kind).toBe(kind);
    expect(lock.fenceOf('p1').ok).toBe(kind === 'held');
    expect(news).toEqual(['suspended', kind]);
  });
});

describe('without a majority', () => {
  const two = ['p1', 'p2'];
  const consent = { survivors: { missing: ['p2'] } };

  it('only one of two consoles gets the lock', async () => {
    cut('p2');
    const others = othersShells();
    others.get('p2')?.cut();
    const got = await Promise.all([
      lockClient.acquire(request(two, consent)),
      clientOf(others, 'other').acquire(request(two, { ...consent, who: 'ben@desk' })),
    ]);
    expect(got.filter(({ ok }) => ok)).toHaveLength(1);
    expect(got.find(({ ok }) => !ok)).toMatchObject({ result: { why: { kind: 'held' } } });
  });

  it('the record names the remaining peers, and a peer that is back is locked first', async () => {
    cut('p2');
    const lock = await take({ peers: two, ...consent });
    await lock.announce(step);
    expect(lock.report()).toMatchObject({ kind: 'held', have: 1, need: 1 });
    expect(JSON.parse(at('p1').peer.log[0] ?? '')).toMatchObject({ did: 'taken', survivors: ['p1'] });
    expect([lock.fenceOf('p1').ok, lock.fenceOf('p2').ok]).toEqual([true, false]);
    await back('p2');
    expect(recordAt('p2')).toMatchObject({ record: { step, survivors: ['p1'] } });
    expect(lock.fenceOf('p2').ok).toBe(true);
  });

  const unfinished = (more: Parameters<typeof aRecord>[0]) =>
    serializeRecord(
      aRecord({ who: 'ben@desk', procedure: 'remove-peer', target: '10.0.0.16', step, ...more }),
    );

  it.each([
    [
      'an unfinished change',
      unfinished({ peers }),
      'an unfinished change of ben@desk (remove-peer of 10.0.0.16, step 1 of 4)',
    ],
    [
      'an unfinished change without a majority',
      unfinished({ peers, survivors: ['p2', 'p3'] }),
      'an unfinished change of ben@desk',
    ],
    ['an unreadable record', '{ half', 'an unreadable lock file'],
  ])('the lock is suspended if a peer comes back with %s, until that is gone', async (_, record, why) => {
    cut('p2', 'p3');
    const lock = await take({ survivors: { missing: ['p2', 'p3'] } });
    await lock.announce(step);
    await back('p3', record);
    expect(lock.report()).toMatchObject({ kind: 'suspended', why: expect.stringContaining(why) });
    expect(lock.fenceOf('p1').ok).toBe(false);
    expect(at('p3').peer.record).toBe(record);
    await back('p3', null);
    expect(lock.report()).toMatchObject({ kind: 'held', have: 2 });
  });

  it('the lock goes on if the majority of an unfinished change shows that nothing was sent', async () => {
    cut('p2', 'p3');
    const lock = await take({ survivors: { missing: ['p2', 'p3'] } });
    await lock.announce(step);
    at('p2').up = true;
    at('p2').peer.record = unfinished({ peers, step: null });
    await back('p3', unfinished({ peers, step: null }));
    await time.advance(retry);
    expect(lock.report()).toMatchObject({ kind: 'held', have: 3 });
  });

  it('nobody gets the lock if a missing peer may be alive', async () => {
    const acquire = (voters: readonly string[], missing: string) =>
      lockClient.acquire(request(voters, { survivors: { missing: [missing] } }));
    // It isn't in the config.
    expect(await acquire([...two, 'p9'], 'p9')).toMatchObject({ result: { why: { unknown: ['p9'] } } });
    at('p2').peer.running = 'prime';
    expect(await acquire(two, 'p2')).toMatchObject({ result: { why: { unknown: ['p2'] } } });
    for (const peer of two) expect(at(peer).peer).toMatchObject(free);
  });
});

describe('leaving the lock', () => {
  it('removes records and leases, and names peers that didn’t answer', async () => {
    const lock = await take();
    await lock.announce(step);
    cut('p3');
    expect(await lock.leave('release')).toEqual({ kind: 'released', leftOn: ['p3'] });
    for (const peer of ['p1', 'p2']) expect(at(peer).peer).toMatchObject(free);
    expect(JSON.parse(at('p1').peer.log.at(-1) ?? '')).toMatchObject({ did: 'released' });
    // The leftover record of a released lock is ignored.
    at('p3').up = true;
    await take();
    expect(recordAt('p3')).toMatchObject({ record: { id: 'lock-000003' } });
  });

  it('keeps the record for a resume, but only if something was sent', async () => {
    const idle = await take();
    await idle.announce({ ...step, sent: 'nothing' });
    expect(await idle.leave('keep')).toEqual({ kind: 'released', leftOn: [] });
    const lock = await take();
    await lock.announce(step);
    expect(await lock.leave('keep')).toEqual({ kind: 'left' });
    expect((await lockClient.status(peers)).decision).toMatchObject({
      kind: 'left-behind',
      record: { step },
    });
  });

  it('keeps the unfinished change on a peer that a refused takeover wrote to', async () => {
    const lock = await take();
    await lock.announce(step);
    await lock.leave('keep');
    await time.advance(retry);
    const { takeover: consent } = await lockClient.status(peers);
    if (consent === null) throw new Error('nothing was left');
    at('p1').onRun = (name) => name === 'lock-record' && cut('p2', 'p3');
    await expect(take({ takeover: { consent, step } })).rejects.toThrow('too-few');
    expect(recordAt('p1')).toMatchObject({ record: { id: 'lock-000001', epoch: 2, step } });
  });

  it('lets another console take over a dead session, once', async () => {
    await (await take()).announce(step);
    expect((await lockClient.status(peers)).takeover).toBeNull();
    const other = clientOf(othersShells(), 'other');
    cut(...peers);
    await time.advance(retry);
    const { takeover: consent } = await other.status(peers);
    if (consent === null) throw new Error('nothing was left');
    const takeover = { consent, step };
    const lock = await take({ who: 'ben@desk', takeover }, other);
    expect(lock.report().record).toMatchObject({ id: 'lock-000001', epoch: 2, step, who: 'ben@desk' });
    expect(JSON.parse(at('p2').peer.log.at(-1) ?? '')).toMatchObject({ did: 'taken over', epoch: 2 });
    expect(lock.fenceOf('p2').ok).toBe(true);
    expect(await lock.leave('release')).toEqual({ kind: 'released', leftOn: [] });
    await expect(take({ takeover }, other)).rejects.toThrow('raced');
    expect(at('p1').peer).toMatchObject(free);
  });
});

it('counts suspend time, and never goes back with the wall clock', () => {
  let [monotonic, wall] = [100, 5_000];
  const now = suspendAwareClock({ now: () => monotonic, wall: () => wall });
  const pass = (ms: number, wallMs = ms) => {
    monotonic += ms;
    wall += wallMs;
    return now();
  };
  expect([pass(50), pass(10, 3_600_000), pass(5, -7_200_000)]).toEqual([50, 3_600_050, 3_600_055]);
});
