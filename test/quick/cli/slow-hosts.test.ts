import { expect, it } from 'vitest';
import { lookUpHost } from '../../../source/change/checks/host-lookup.ts';
import { preparePlan } from '../../../source/cli/change/prepare-plan.ts';
import { allHosts } from '../../../source/cluster/cluster-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { createFirstReadCheck } from '../../../source/session/first-read.ts';
import { pollOnce } from '../../../source/session/polling/poll-once.ts';
import type { HostPoller } from '../../../source/session/polling/polling.ts';
import { down, problem, silent, withLook } from '../../support/cluster/host-state.ts';
import { host } from '../../support/cluster/world.ts';
import { clusterOf } from '../../support/demo/watched-bench.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';
import { inventoryOf } from '../../support/session/fleet.ts';

const bench = clusterOf(3, 1);
const [view, inventory] = [bench.view(), inventoryOf(...bench.config.values())];

it('a printed plan keeps the reports that came before a slow host answered', async () => {
  const { clock } = fakeClock(bench.world.now + 60_000);
  const read = () => ({ read: async () => ({ kind: 'unsent', why: problem() }) as const });
  const { context } = await preparePlan(inventory, view, {
    kind: 'restart-all',
    words: [],
    read,
    clock,
  });
  expect(lookUpHost(context, host('h1')).report?.nickname).toBe('h1');
});

/** Polls hosts once. The reading of h4 takes 5 s, and its poll takes `pollTime`. */
function pollWithSlowH4(hosts: readonly HostState[], pollTime: number, wanted: readonly string[] = []) {
  const { clock, advance } = fakeClock(bench.world.now);
  const pollerOf = ({ address }: { address: string }): HostPoller => {
    const { poll, reading } = hosts.find(({ peer }) => peer.address === address) ?? {};
    if (!poll || !reading) throw new Error(`no host ${address}`);
    const after = <T>(time: number, answer: T) =>
      new Promise<T>((resolve) => clock.after(address === host('h4') ? time : 0, () => resolve(answer)));
    return {
      poll: () => after(pollTime, poll),
      read: () => after(5000, reading),
      log: () => Promise.reject(new Error('not asked')),
    };
  };
  const polled = pollOnce(
    { inventory: inventoryOf(...hosts.map(({ peer }) => peer)), pollerOf, clock },
    wanted,
  );
  return advance(6000).then(() => polled);
}

const hosts = allHosts(view);

it.each([
  ['is the target by its name', true, hosts, 5000, ['h4']],
  ['is the target by its address', true, hosts, 5000, [host('h4')]],
  ['is silent while a peer is the target', false, hosts, 5000, ['h2']],
  ['is silent while another address is the target', false, hosts, 5000, ['10.9.9.9']],
  ['is silent', false, hosts, 5000, []],
  ['has answered its poll', true, hosts, 0, []],
  ['has refused SSH', false, withLook(hosts, 3, silent()), 0, []],
  ['has another address than a peer that is yet to be found', false, hosts.slice(1), 5000, []],
])('a slow spare that %s is waited for: %s', async (_, isRead, given, pollTime, wanted) => {
  const { outside } = await pollWithSlowH4(given, pollTime, wanted);
  expect(outside.map(({ reading }) => reading !== null)).toEqual([isRead]);
});

it('status finds weave on a host outside of PEERS whose reading ends last', async () => {
  const site = clusterOf(3, 1);
  site.up(['h4'], []);
  site.pass(20_000);
  const polled = await pollWithSlowH4(allHosts(site.view()), 0);
  expect(collectFindings(polled).map(({ id }) => id)).toContain('not-in-peers');
});

it.each([
  ['has answered its poll', down, [false, true]],
  ['is silent', null, [true, true]],
])('whether a session is ready at once and after 6 s, with an unread spare that %s', (_, poll, expected) => {
  const unread = { ...view, outside: view.outside.map((one) => ({ ...one, poll, reading: null })) };
  const isReady = createFirstReadCheck();
  expect([isReady(unread, 0), isReady(unread, 6000)]).toEqual(expected);
});
