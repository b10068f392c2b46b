import { expect, it } from 'vitest';
import { lookUpHost } from '../../../source/change/checks/host-lookup.ts';
import { preparePlan } from '../../../source/cli/change/prepare-plan.ts';
import { pollOnce } from '../../../source/session/polling/poll-once.ts';
import type { HostPoller } from '../../../source/session/polling/polling.ts';
import { problem } from '../../support/cluster/host-state.ts';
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

it.each([
  ['h4', true],
  [host('h4'), true],
  ['h2', false],
  ['10.9.9.9', false],
  [null, false],
])('with the target %s, the slow spare h4 is waited for: %s', async (target, isRead) => {
  const { clock, advance } = fakeClock(bench.world.now);
  const states = [...view.peers.map((peer) => peer.host), ...view.outside];
  const pollerOf = ({ address }: { address: string }): HostPoller => {
    const { poll, reading } = states.find(({ peer }) => peer.address === address) ?? {};
    if (!poll || !reading) throw new Error(`no host ${address}`);
    return {
      poll: async () => poll,
      read: () =>
        new Promise((resolve) => clock.after(address === host('h4') ? 5000 : 0, () => resolve(reading))),
      log: () => Promise.reject(new Error('not asked')),
    };
  };
  const polled = pollOnce({ inventory, pollerOf, clock }, target === null ? [] : [target]);
  await advance(6000);
  expect((await polled).outside[0]?.reading !== null).toBe(isRead);
});
