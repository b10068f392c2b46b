import { describe, expect, it } from 'vitest';
import { collectFindings } from '../../../source/findings/index.ts';
import type { HostReading, PollResult } from '../../../source/host/host-state.ts';
import type { HostAddress, HostConfig } from '../../../source/host/inventory.ts';
import { pollOnce } from '../../../source/session/polling/poll-once.ts';
import type { HostPoller } from '../../../source/session/polling/polling.ts';
import { openSession, type SessionParts } from '../../../source/session/session.ts';
import { trafficTestOf } from '../../support/cluster/containers.ts';
import { bareHost, file, known, unitFacts } from '../../support/cluster/host-facts.ts';
import { facts, silent, told } from '../../support/cluster/host-state.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { address, meshReport } from '../../support/cluster/mesh.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

const [first, second, spare] = [0, 1, 2].map((index) => inventoryPeer({ address: address(index) })) as [
  HostConfig,
  HostConfig,
  HostConfig,
];
const inventory = {
  cluster: 'test',
  color: null,
  readOnly: true,
  interval: 2000,
  quiet: 0,
  hosts: [first, second],
};
const report = told(meshReport(0, 2));
const unreachable = silent();
const refused = silent({ layer: 'weave', kind: 'refused' });
const hangs = silent({ layer: 'weave', kind: 'timeout' });

/** A host that answers only when the test says so. */
const manualHost = () => {
  const polls: ((result: PollResult) => void)[] = [];
  const readings: ((reading: HostReading) => void)[] = [];
  const watching: unknown[] = [];
  const poller: HostPoller = {
    poll: (onlyWatching) => {
      watching.push(onlyWatching);
      return new Promise((answer) => polls.push(answer));
    },
    read: () => new Promise((answer) => readings.push(answer)),
    log: async () => ({ kind: 'there', lines: ['one', 'two'] }),
  };
  return { poller, polls, readings, watching };
};

const open = (interval = inventory.interval, loadTraffic?: SessionParts['loadTraffic']) => {
  const time = fakeClock();
  const [one, two] = [manualHost(), manualHost()];
  const retried: unknown[] = [];
  let closed = 0;
  const session = openSession({
    inventory: { ...inventory, interval },
    loadTraffic,
    clock: time.clock,
    pollerOf: (peer) => (peer === first ? one : two).poller,
    retryNow: (ids, options) => retried.push([ids, options]),
    close: async () => {
      closed += 1;
    },
  });
  const hostNow = (index: number) => session.snapshot().view.peers[index]?.host;
  return { ...time, session, one, two, hostNow, retried, closed: () => closed };
};

describe('polling', () => {
  it('takes no summary from any host during a change', async () => {
    const { one, session, advance } = open();
    const end = session.pollForChange([second.address]);
    one.polls[0]?.(report);
    await advance(2000);
    end();
    one.polls[1]?.(report);
    await advance(2000);
    expect(one.watching).toEqual([true, false, true]);
  });

  it('shows a quick host while a slow one hangs, and keeps each at its own pace', async () => {
    const { one, two, hostNow, advance } = open();
    one.polls[0]?.(report);
    await advance(150);
    expect([hostNow(0)?.poll?.kind, hostNow(1)?.poll]).toEqual(['report', null]);
    for (let round = 1; round < 5; round += 1) {
      await advance(2000);
      one.polls[round]?.(report);
    }
    expect([one.polls.length, two.polls.length]).toEqual([5, 1]);
  });

  it.each([
    ['the same report waits for the next second', report, false, false],
    ['the same report is shown at once to who asked for it', report, true, true],
    ['another report is shown at once', told(meshReport(0, 1)), false, true],
    ['a lost peer is shown at once', unreachable, false, true],
  ])('%s', async (_, answer, isAsked, isAtOnce) => {
    const { one, two, session, hostNow, advance } = open();
    one.polls[0]?.(report);
    two.polls[0]?.(told(meshReport(1, 2)));
    await advance(2100);
    if (isAsked) session.pollNow();
    const next = { ...answer };
    one.polls[1]?.(next);
    await advance(50);
    expect(hostNow(0)?.poll === next).toBe(isAtOnce);
    await advance(900);
    expect(hostNow(0)?.poll).toBe(next);
  });

  it.each([200, 1500])(
    'makes a view for each interval of %i ms, also of the same report',
    async (interval) => {
      const { one, hostNow, advance } = open(interval);
      one.polls[0]?.(report);
      await advance(interval + 50);
      const next = { ...report };
      one.polls[1]?.(next);
      await advance(50);
      expect(hostNow(0)?.poll).toBe(next);
    },
  );

  it('is faster while somebody waits', async () => {
    const { session, one, advance } = open();
    const pollsIn = async (ms: number) => {
      const before = one.polls.length;
      for (let passed = 0; passed < ms; passed += 100) {
        one.polls.at(-1)?.(report);
        await advance(100);
      }
      return one.polls.length - before;
    };
    await pollsIn(2000);
    expect(await pollsIn(4000)).toBe(2);
    const end = session.pollFast();
    expect(await pollsIn(4000)).toBe(6);
    end();
    await pollsIn(2000);
    expect(await pollsIn(4000)).toBe(2);
  });

  it('polls at once on request, and again if a poll is already running', async () => {
    const { session, one, two, advance, retried } = open(60_000);
    two.polls[0]?.(report);
    await advance(100);
    session.pollNow();
    await advance(10);
    expect([one.polls.length, two.polls.length]).toEqual([1, 2]);
    one.polls[0]?.(report);
    await advance(10);
    expect(one.polls.length).toBe(2);
    session.pollNow([first.address], { isManual: true });
    expect(retried).toEqual([
      [undefined, undefined],
      [[first.address], { isManual: true }],
    ]);
  });
});

describe('the model', () => {
  it('changes once for a group of answers, and at least once a second', async () => {
    const { session, one, two, advance } = open();
    let changes = 0;
    session.subscribe(() => {
      changes += 1;
    });
    one.polls[0]?.(report);
    two.polls[0]?.(report);
    await advance(50);
    expect(changes).toBe(1);
    const before = session.snapshot().now;
    await advance(1000);
    expect(session.snapshot().now - before).toBeGreaterThanOrEqual(1000);
  });

  it.each([
    ['after a pause', 3, 350],
    ['with the tick if they keep coming', 15, 1000],
  ])('shows the first answers %s', async (_, answering, shownAt) => {
    const { clock, advance } = fakeClock();
    const hosts = Array.from({ length: 20 }, (_, index) => inventoryPeer({ address: address(index) }));
    const { poller, polls } = manualHost();
    const parts = { clock, pollerOf: () => poller, retryNow: () => {}, close: async () => {} };
    const session = openSession({ ...parts, inventory: { ...inventory, hosts } });
    const [began, shown] = [clock.now(), [] as number[]];
    session.subscribe(() => shown.push(clock.now() - began));
    for (const answer of polls.slice(0, answering)) {
      answer(unreachable);
      await advance(100);
    }
    await advance(100);
    expect(shown[0]).toBe(shownAt);
  });

  it('leaves time for keys if a change takes long', async () => {
    const { session, one, two, advance, skip } = open();
    let changes = 0;
    session.subscribe(() => {
      changes += 1;
      skip(100);
    });
    for (let round = 0; round < 40; round += 1) {
      session.pollNow();
      for (const { polls } of [one, two]) polls.at(-1)?.(report);
      await advance(50);
    }
    // No more than a quarter of the time.
    expect(changes).toBeGreaterThan(3);
    expect(changes).toBeLessThan(12);
  });

  it('has the log of a host on request', async () => {
    const { session, settle } = open();
    session.readLog(first.address);
    expect(session.snapshot().logs.get(first.address)?.kind).toBe('asking');
    await settle();
    expect(session.snapshot().logs.get(first.address)).toMatchObject({ lines: ['one', 'two'] });
  });

  it('has no events before all hosts were polled, or are late', async () => {
    const { session, one, two, advance } = open();
    one.polls[0]?.(report);
    await advance(50);
    two.polls[0]?.(unreachable);
    await advance(2000);
    expect(session.snapshot().events).toEqual([]);
    one.polls[1]?.(unreachable);
    await advance(50);
    expect(session.snapshot().events.map(({ peer }) => peer)).toContain(first.address);

    const late = open();
    late.one.polls[0]?.(report);
    await late.advance(6000);
    late.one.polls[1]?.(unreachable);
    await late.advance(50);
    expect(late.session.snapshot().events).not.toEqual([]);
  });

  it('stays as it is after the end, and no timer is left', async () => {
    const { session, one, pending, closed, advance } = open();
    await session.stop();
    one.polls[0]?.(report);
    await advance(10);
    expect([pending(), closed()]).toEqual([0, 1]);
  });
});

describe('reading a host', () => {
  it('happens when weave first answers and when that changes, not with each poll', async () => {
    const { one, advance } = open();
    one.polls[0]?.(report);
    await advance(2000);
    expect(one.readings.length).toBe(1);
    one.readings[0]?.(facts());
    one.polls[1]?.(report);
    await advance(2000);
    expect(one.readings.length).toBe(1);
    one.polls[2]?.(hangs);
    await advance(2000);
    expect(one.readings.length).toBe(2);
    // It changes while the host is being read, so read it once more.
    one.polls[3]?.(refused);
    await advance(50);
    one.readings[1]?.(facts());
    await advance(50);
    expect(one.readings.length).toBe(3);
  });

  it.each([
    ['waits until a postponement is ended, while polls go on', true, 100],
    ['waits for 15 s at most, so that a restart that hangs is seen', false, 13_000],
  ])('%s', async (_, isEnded, later) => {
    const { session, one, advance } = open();
    const end = session.postponeReadings();
    one.polls[0]?.(refused);
    await advance(2500);
    expect([one.polls.length, one.readings.length]).toEqual([2, 0]);
    if (isEnded) end();
    await advance(later);
    expect(one.readings.length).toBe(1);
  });

  it('is repeated soon while the unit starts or stops, but not for ever', async () => {
    const { one, two, advance } = open();
    const unit = (active: string) => facts({ unit: known(unitFacts({ active })) });
    for (const { polls } of [one, two]) polls[0]?.(report);
    await advance(100);
    one.readings[0]?.(unit('deactivating'));
    two.readings[0]?.(facts());
    await advance(3000);
    expect([one.readings.length, two.readings.length]).toEqual([2, 1]);
    for (let turn = 1; turn < 8; turn += 1) {
      one.readings[turn]?.(unit('activating'));
      await advance(3000);
    }
    expect(one.readings.length).toBe(6);
  });
});

describe('a spare', () => {
  /** Hosts that answer everything. No weave runs on the spare, until somebody starts one by hand. */
  const answering = ({ clock }: ReturnType<typeof fakeClock>) => {
    const state = { runs: false, polls: 0 };
    const fileOf = (id: HostAddress) => file(id === spare.address ? null : [first.address, second.address]);
    const pollerOf = ({ address: id }: HostConfig): HostPoller => ({
      poll: async () => {
        if (id === spare.address) state.polls += 1;
        const runs = id !== spare.address || state.runs;
        return { ...(runs ? report : refused), at: clock.now() };
      },
      read: async () =>
        facts(
          {
            ...(id === spare.address && !state.runs ? bareHost : {}),
            hostname: id,
            bootId: known('b'),
            file: fileOf(id),
          },
          clock.now(),
        ),
      log: async () => ({ kind: 'failed', why: '' }),
    });
    return { state, pollerOf };
  };
  const all = { ...inventory, hosts: [first, second, spare] };

  it('is polled slowly unless a change needs it, and is a finding if weave runs there', async () => {
    const time = fakeClock();
    const { state, pollerOf } = answering(time);
    const session = openSession({
      inventory: all,
      clock: time.clock,
      pollerOf,
      retryNow: () => {},
      close: async () => {},
    });
    const pollsIn = async (ms: number) => {
      const before = state.polls;
      await time.advance(ms);
      return state.polls - before;
    };
    await time.advance(5000);
    expect(session.snapshot().view.outside.map(({ peer }) => peer.address)).toEqual([spare.address]);
    expect(await pollsIn(60_000)).toBe(2);
    const end = session.pollForChange([spare.address]);
    expect(await pollsIn(20_000)).toBeGreaterThan(8);
    end();
    state.runs = true;
    await time.advance(32_000);
    expect(collectFindings(session.snapshot().view).map(({ id }) => id)).toContain('not-in-peers');
    await session.stop();
  });

  it('delays `status` only for a moment if it is switched off', async () => {
    const time = fakeClock();
    const { pollerOf } = answering(time);
    const never = () => new Promise<never>(() => {});
    const polled = pollOnce({
      inventory: all,
      pollerOf: (host) => (host === spare ? { ...pollerOf(host), poll: never, read: never } : pollerOf(host)),
      clock: time.clock,
    });
    await time.advance(1600);
    const { peers, outside } = await polled;
    expect([peers.length, outside[0]?.reading]).toEqual([2, null]);
    expect(time.pending()).toBe(0);
  });
});

it.each([
  ['takes a newer', 3000, 3000],
  ['ignores an older', 1000, 2000],
])('%s traffic test that another console saves', async (_, wall, shown) => {
  let saved = { ...trafficTestOf([first.address]), wall: 2000 };
  const { session, advance } = open(inventory.interval, () => saved);
  saved = { ...saved, wall };
  await advance(10_000);
  expect(session.snapshot().view.traffic?.wall).toBe(shown);
});
