import { describe, expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { type TrafficTest, trafficVerdict } from '../../../source/cluster/traffic/traffic-test.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { ChangingShell } from '../../../source/ports.ts';
import type { Outcome } from '../../../source/remote/command.ts';
import { type TrafficRequest, testTraffic } from '../../../source/session/traffic/test-traffic.ts';
import { pathOf } from '../../support/cluster/containers.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { down, withLook } from '../../support/cluster/host-state.ts';
import { address, hosts } from '../../support/cluster/mesh.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

const [A, B, C] = [address(0), address(1), address(2)];

/** How the endpoint of a host behaves. By default it comes up at once, and every path works. */
type Behaviour = {
  readonly first?: (attempt: number) => string | { readonly stderr: string } | null;
  readonly delay?: number;
  readonly result?: (round: number) => string;
  /** It dies when it has answered so many requests to test. */
  readonly diesAfter?: number;
  readonly dns?: string;
  /** What its trace says at its start, and in each report. */
  readonly method?: string;
  readonly reports?: readonly string[];
};

const SILENT = { result: () => 'none -' };

const run = async (
  behaviours: Record<string, Behaviour> = {},
  {
    states = hosts(3),
    later = states,
    request,
    last,
  }: { states?: HostState[]; later?: HostState[]; request?: TrafficRequest; last?: TrafficTest } = {},
) => {
  const { clock, advance, pending } = fakeClock();
  const events: string[] = [];
  const attempts = new Map<string, number>();
  const change = (id: string): ChangingShell => ({
    change: () => expect.unreachable(),
    open: ({ name }, say) => {
      const {
        first = () => 'tcp\ndone',
        delay = 0,
        result = () => 'ok 0.4',
        diesAfter,
        ...more
      } = behaviours[id] ?? {};
      const { promise: ended, resolve } = Promise.withResolvers<Outcome>();
      const exit = (stderr = '') =>
        resolve({ kind: 'exited', code: stderr ? 1 : 0, stdout: '', stderr, took: 0 });
      const sayAll = (...lines: string[]) => lines.flatMap((text) => text.split('\n')).map(say);
      if (name === 'trace') {
        const { method = 'method trace', reports = [] } = more;
        let count = 0;
        clock.after(0, () => sayAll(method, 'done'));
        return { ended, write: (text) => text.trim() && sayAll(reports[count++] ?? '', 'done'), end: exit };
      }
      attempts.set(id, (attempts.get(id) ?? 0) + 1);
      clock.after(delay, () => {
        const said = first(attempts.get(id) ?? 0);
        events.push(`${id} started`);
        if (typeof said === 'string') sayAll(said);
        if (said && !`${said}`.endsWith('done')) exit(typeof said === 'string' ? '' : said.stderr);
      });
      let round = 0;
      const answer = ([word, ...others]: string[]) => {
        if (!word) return;
        events.push([id, word, ...(word === 'join' ? others : [])].join(' '));
        if (word !== 'test') return say('done');
        if (round === diesAfter) return exit();
        round += 1;
        sayAll(
          ...others.map((to) => (to === 'dns' ? `lookup ${more.dns ?? 'ok'}` : `to ${to} ${result(round)}`)),
          'done',
        );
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
  const view = (some: HostState[]) => buildView('c', some, { now: 1000, traffic: last });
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
    findings: collectFindings({ ...view(later), traffic: test })
      .filter(({ id }) => /^(traffic|forward|dns)-/.test(id))
      .map(({ id, severity }) => `${severity} ${id}`),
    events,
    results,
    verdict: trafficVerdict(test),
    whyNot: test.hosts.map(({ notTested }) => notTested),
  };
};

it('sends no packet before the slowest end is up, and closes no end before all have tested', async () => {
  const { events, verdict } = await run({ [C]: { delay: 3000 } });
  const kinds = events.map((event) => event.split(' ')[1]);
  expect([
    verdict,
    ...new Set(kinds),
    kinds.join() === kinds.toSorted((a = '', b = '') => kinds.indexOf(a) - kinds.indexOf(b)).join(),
  ]).toEqual(['ok', 'started', 'join', 'test', 'closed', true]);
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
    [B]: { first: (attempt) => (attempt === 1 ? 'taken' : 'tcp\ndone') },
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
  const { test, events } = await run({ [B]: { first: () => 'done' } });
  expect([test.withTcp, events.filter((event) => event.includes('join icmp')).length]).toEqual([false, 3]);
});

it('asks for the password that sudo wants, and then tests', async () => {
  const first = (attempt: number) =>
    attempt === 1 ? { stderr: 'sudo: a password is required\n' } : 'tcp\ndone';
  const { events, verdict } = await run({ [B]: { first } });
  expect([verdict, events.includes(`${B} asked for root`)]).toEqual(['ok', true]);
});

it('takes the cause of a failure from a new reading', async () => {
  const later = hosts(3, { 0: { ...pathOf({ firewall: known({ kind: 'policy' }) }) } });
  const { test } = await run({ [A]: SILENT, [B]: SILENT, [C]: SILENT }, { later });
  expect(test.hosts.map(({ faults }) => faults)).toEqual([['firewall'], [], []]);
});

it('does not report a fault that was mended since the last reading', async () => {
  const states = hosts(3, { 0: { ...pathOf({ firewall: known({ kind: 'policy' }) }) } });
  expect((await run({}, { states, later: hosts(3) })).verdict).toBe('ok');
});

it('lets packets that arrive overrule a reading of the rules, for as long as these stay', async () => {
  const dropping = (rulesDigest: string) => pathOf({ firewall: known({ kind: 'policy' }), rulesDigest });
  const { test, verdict, findings } = await run({}, { states: hosts(3, { 0: dropping('1') }) });
  expect([verdict, findings]).toEqual(['ok', []]);
  const changed = buildView('c', hosts(3, { 0: dropping('2') }), {
    now: 1000,
    traffic: test,
  });
  expect(collectFindings(changed).map(({ id }) => id)).toEqual(['forward-blocked']);
});

describe('where weave has no address to spare', () => {
  const withoutIpam = (states: HostState[]) =>
    states.map(
      (host): HostState =>
        host.poll?.kind === 'report'
          ? { ...host, poll: { ...host.poll, report: { ...host.poll.report, ipam: null } } }
          : host,
    );

  it('stand-ins pass, and the result says so', async () => {
    const { test, verdict } = await run({}, { states: withoutIpam(hosts(2)) });
    expect([verdict, test.hosts.map(({ isStandIn }) => isStandIn)]).toEqual(['ok', [true, true]]);
  });

  it('stand-ins fail no host', async () => {
    expect(await run({ [A]: SILENT }, { states: withoutIpam(hosts(2)) })).toMatchObject({
      verdict: 'unknown',
      results: 'unknown ok',
    });
  });

  it('stand-ins overrule no reading of the rules', async () => {
    const states = withoutIpam(hosts(2, { 0: { ...pathOf({ firewall: known({ kind: 'policy' }) }) } }));
    expect((await run({}, { states })).verdict).toBe('failed');
  });
});

const PING_RULE = 'drop ping 1 iptables ip filter FORWARD FORWARD forward - - -A FORWARD -p icmp -j DROP';
it.each([
  ['all pings', 'none - ping-only', [], 'ok', ['info traffic-ping-blocked']],
  ['large pings by a rule', 'no-large 1 ping-only', [PING_RULE], 'ok', ['info traffic-ping-blocked']],
  ['large pings without a rule', 'no-large 1 ping-only', [], 'failed', ['critical traffic-large-packets']],
  ['pings by a rule, and TCP', 'none -', [PING_RULE], 'failed', ['critical forward-blocked']],
])('judges a path that loses %s', async (_, result, reports, verdict, findings) => {
  expect(await run({ [A]: { result: () => result, reports } }, { states: hosts(2) })).toMatchObject({
    verdict,
    findings,
  });
});

const counter = (count: number, chain = 'FORWARD', rule = 'policy') =>
  `drop ? ${count} iptables ip filter ${chain} ${chain} ${chain.toLowerCase()} - - ${rule}`;
it.each([
  ['that rises only with the test', '', counter(10), ['counter']],
  ['that rises far more with the test', counter(1), counter(11), ['counter']],
  ['that is the only one to rise, on a busy host', counter(50), counter(58), ['busy-counter']],
  [
    'among others that always rise',
    `${counter(50)}\n${counter(40, 'FORWARD', 'x')}`,
    `${counter(58)}\n${counter(45, 'FORWARD', 'x')}`,
    [],
  ],
  ['that a scanner raises', '', counter(2, 'INPUT'), []],
])('judges a counter %s', async (_, noise, report, seenBy) => {
  const host = { ...SILENT, method: 'method counters\ncounts', reports: ['', noise, report] };
  const { test } = await run({ [A]: host }, { states: hosts(2) });
  expect(test.hosts[0]?.search?.drops.map((drop) => drop.seenBy)).toEqual(seenBy);
});

it('sends the packets again if no counter has risen enough', async () => {
  const reports = ['', '', '', counter(10)];
  const host = { ...SILENT, method: 'method counters\ncounts', reports };
  const { test } = await run({ [A]: host }, { states: hosts(2) });
  expect(test.hosts[0]?.search?.drops.map(({ packets }) => packets)).toEqual(['ping']);
});

it('remembers a failure until a test has reached the hosts that failed', async () => {
  const { test: failed } = await run({ [C]: { dns: 'wrong' } });
  const unknown = await run({ [C]: { first: () => null } }, { last: failed });
  const again = await run({ [C]: { first: () => null } }, { last: unknown.test });
  const other = await run({ [A]: { first: () => null } }, { last: again.test });
  expect([unknown, again, other].map(({ findings }) => findings)).toEqual([
    ['warning traffic-unproved'],
    ['warning traffic-unproved'],
    [],
  ]);
});

it('has the pairs that failed in the next sample', async () => {
  const { test: last } = await run({ [A]: SILENT }, { states: hosts(40) });
  const { test } = await run(
    {},
    { states: hosts(40), last: { ...last, pairs: [{ from: A, to: C, result: 'none', rttMs: null }] } },
  );
  expect(test.pairs.filter(({ from, to }) => from === A && to === C)).toHaveLength(1);
});

it('involves only 17 of 100 hosts in the test of one', async () => {
  const { test } = await run({}, { states: hosts(100), request: { only: address(50) } });
  expect([test.hosts.length, test.pairs.length]).toEqual([17, 16]);
});
