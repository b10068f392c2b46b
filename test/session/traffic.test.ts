import { expect, it } from 'vitest';
import { buildView } from '../../source/cluster/build-view.ts';
import { trafficVerdict } from '../../source/cluster/traffic/traffic-test.ts';
import type { HostState } from '../../source/host/host-state.ts';
import type { ChangingShell } from '../../source/ports.ts';
import type { Outcome } from '../../source/remote/command.ts';
import { type TrafficRequest, testTraffic } from '../../source/session/traffic/test-traffic.ts';
import { pathOf } from '../support/containers.ts';
import { fakeClock } from '../support/fake-clock.ts';
import { down, hosts, known, withLook } from '../support/host-mesh.ts';
import { address } from '../support/mesh.ts';

const [A, B, C] = [address(0), address(1), address(2)];

/** How the endpoint of a host behaves. By default it comes up at once, and every path works. */
type Behaviour = {
  readonly first?: (attempt: number) => string | { readonly stderr: string } | null;
  readonly delay?: number;
  readonly result?: (round: number) => string;
  /** It dies when it has answered so many requests to test. */
  readonly diesAfter?: number;
};

const run = async (
  behaviours: Record<string, Behaviour> = {},
  {
    states = hosts(3),
    later = states,
    request,
  }: { states?: HostState[]; later?: HostState[]; request?: TrafficRequest } = {},
) => {
  const { clock, advance, pending } = fakeClock();
  const events: string[] = [];
  const attempts = new Map<string, number>();
  const change = (id: string): ChangingShell => ({
    change: () => expect.unreachable(),
    open: (_, say) => {
      const { first = () => 'up tcp', delay = 0, result = () => 'ok 0.4', diesAfter } = behaviours[id] ?? {};
      const { promise: ended, resolve } = Promise.withResolvers<Outcome>();
      const exit = (stderr = '') =>
        resolve({ kind: 'exited', code: stderr ? 1 : 0, stdout: '', stderr, took: 0 });
      attempts.set(id, (attempts.get(id) ?? 0) + 1);
      clock.after(delay, () => {
        const said = first(attempts.get(id) ?? 0);
        events.push(`${id} started`);
        if (typeof said === 'string') say(said);
        else if (said) exit(said.stderr);
      });
      let round = 0;
      const answer = ([word, ...others]: string[]) => {
        if (word) events.push(`${id} ${word}`);
        if (word === 'dns') say('dns ok');
        if (word !== 'test') return;
        if (round === diesAfter) return exit();
        round += 1;
        for (const other of others) say(`to ${other} ${result(round)}`);
        say('tested');
      };
      return {
        ended,
        write: (text) => text.split('\n').map((line) => answer(line.split(' '))),
        end: () => {
          events.push(`${id} closed`);
          exit();
        },
      };
    },
  });
  const read = (id: string) => ({
    read: async (): Promise<Outcome> => {
      events.push(`${id} asked for root`);
      return { kind: 'exited', code: 0, stdout: '', stderr: '', took: 0 };
    },
  });
  const view = (some: HostState[]) => buildView('c', some, { now: 1000 });
  const testing = testTraffic(
    { view: view(states), readAgain: async () => view(later) },
    { clock, change, read },
    request,
  );
  await advance(60_000);
  const test = await testing;
  expect(pending()).toBe(0);
  const results = test.pairs.map(({ result }) => result).join(' ');
  return {
    test,
    events,
    results,
    verdict: trafficVerdict(test),
    whyNot: test.hosts.map(({ notTested }) => notTested),
  };
};

it('sends no packet before the slowest end is up, and closes no end before all have tested', async () => {
  const { events, verdict } = await run({ [C]: { delay: 3000 } });
  const kinds = events.map((event) => event.split(' ')[1]).filter((kind) => kind !== 'dns');
  expect([
    verdict,
    ...new Set(kinds),
    kinds.join() === kinds.toSorted((a = '', b = '') => kinds.indexOf(a) - kinds.indexOf(b)).join(),
  ]).toEqual(['ok', 'started', 'test', 'closed', true]);
});

it.each<[string, Behaviour, string]>([
  ['never starts', { first: () => null }, 'its end of the test did not start within 11s'],
  ['lacks a program', { first: () => 'missing unshare' }, "weave's image lacks the program unshare"],
  [
    'is refused by Docker',
    { first: () => ({ stderr: 'Error: container is not running\n' }) },
    'its end of the test did not start (Error: container is not running)',
  ],
  ['dies in the middle', { diesAfter: 0 }, 'its end of the test broke off'],
  ['always meets another test', { first: () => 'taken' }, 'too many other tests run there'],
])('does not know the traffic of an end that %s', async (_, behaviour, because) => {
  expect(await run({ [C]: behaviour })).toMatchObject({
    verdict: 'unknown',
    results: 'ok unknown unknown ok unknown unknown',
    whyNot: [null, null, because],
  });
});

it('does not blame the path for an end that died after its own tests', async () => {
  const silent = { result: () => 'none' };
  expect(await run({ [A]: silent, [B]: { diesAfter: 1 } }, { states: hosts(2) })).toMatchObject({
    verdict: 'unknown',
    results: 'unknown unknown',
  });
});

it('starts no end where weave is stopped', async () => {
  const { events, whyNot, verdict } = await run({}, { states: withLook(hosts(3), 2, down) });
  expect([verdict, whyNot[2], events.filter((event) => event.startsWith(C))]).toEqual([
    'unknown',
    'weave is stopped there',
    [],
  ]);
});

it('starts all ends again if another test has the addresses on one host', async () => {
  const { events, verdict } = await run({
    [B]: { first: (attempt) => (attempt === 1 ? 'taken' : 'up tcp') },
  });
  expect([verdict, events.filter((event) => event === `${A} closed`).length]).toEqual(['ok', 2]);
});

it.each([
  ['once', (round: number) => (round === 1 ? 'lossy 1' : 'ok 1'), 'ok'],
  ['twice', () => 'lossy 1', 'failed'],
])('judges a path that loses packets %s', async (_, result, expected) => {
  expect((await run({ [A]: { result } })).verdict).toBe(expected);
});

it('leaves TCP out everywhere if one end cannot test it', async () => {
  const { test, events } = await run({ [B]: { first: () => 'up icmp' } });
  expect([test.withTcp, events.filter((event) => event.endsWith('skip-tcp')).length]).toEqual([false, 3]);
});

it('asks for the password that sudo wants, and then tests', async () => {
  const first = (attempt: number) =>
    attempt === 1 ? { stderr: 'sudo: a password is required\n' } : 'up tcp';
  const { events, verdict } = await run({ [B]: { first } });
  expect([verdict, events.includes(`${B} asked for root`)]).toEqual(['ok', true]);
});

it('takes the cause of a failure from a new reading', async () => {
  const later = hosts(3, { 0: { path: pathOf({ firewall: known({ kind: 'policy' }) }) } });
  const { test } = await run({ [A]: { result: () => 'none' } }, { later });
  expect(test.hosts.map(({ faults }) => faults)).toEqual([['firewall'], [], []]);
});

it('does not report a fault that was mended since the last reading', async () => {
  const states = hosts(3, { 0: { path: pathOf({ firewall: known({ kind: 'policy' }) }) } });
  expect((await run({}, { states, later: hosts(3) })).verdict).toBe('ok');
});

it('does not know the traffic of a host whose firewall drops only the test', async () => {
  const states = hosts(2, { 0: { path: pathOf({ firewallDropsTest: true }) } });
  expect(await run({ [A]: { result: () => 'none' } }, { states })).toMatchObject({
    verdict: 'unknown',
    results: 'unknown unknown',
  });
});

it('involves only 17 of 100 hosts in the test of one', async () => {
  const { test } = await run({}, { states: hosts(100), request: { only: address(50) } });
  expect([test.hosts.length, test.pairs.length]).toEqual([17, 16]);
});
