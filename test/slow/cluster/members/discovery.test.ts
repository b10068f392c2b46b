import { describe, expect, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { allHosts, type ClusterView } from '../../../../source/cluster/cluster-view.ts';
import { collectFindings } from '../../../../source/findings/index.ts';
import type { HostConfig } from '../../../../source/host/inventory.ts';
import { pollOnce } from '../../../../source/session/polling/poll-once.ts';
import type { HostPoller } from '../../../../source/session/polling/polling.ts';
import { hostState, silent } from '../../../support/cluster/host-state.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import { host } from '../../../support/cluster/world.ts';
import { ids } from '../../../support/demo/build.ts';
import { clusterOf, WatchedBench } from '../../../support/demo/watched-bench.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';
import { inventoryOf } from '../../../support/session/fleet.ts';
import { recordedWorld, setupNames } from '../../../support/setups/recordings.ts';

const peersOf = ({ peers }: ClusterView) => peers.map(({ id }) => id);
const findingsOf = (view: ClusterView) => collectFindings(view).map(({ id, peers }) => [id, ...peers]);

/** Every choice of some of these, but not of none or all. */
const subsetsOf = <T>(items: readonly T[]): T[][] =>
  Array.from({ length: 2 ** items.length - 2 }, (_, at) => items.filter((_, bit) => ((at + 1) >> bit) & 1));

/** Polls the hosts of a view once, as `status` and `plan` do. The slow ones take longer than anybody waits for a spare. */
const pollWithSlowHosts = async (view: ClusterView, slow: readonly string[]) => {
  const { clock, advance } = fakeClock(view.at);
  const hosts = allHosts(view);
  const pollerOf = ({ address }: HostConfig): HostPoller => {
    const { poll, reading } = hosts.find(({ peer }) => peer.address === address) ?? {};
    if (!poll || !reading) throw new Error(`no host ${address}`);
    const later = <T>(answer: T) =>
      new Promise<T>((resolve) => clock.after(slow.includes(address) ? 2000 : 0, () => resolve(answer)));
    return {
      poll: () => later(poll),
      read: () => later(reading),
      log: () => Promise.reject(new Error('not asked')),
    };
  };
  const polled = pollOnce({ inventory: inventoryOf(...hosts.map(({ peer }) => peer)), pollerOf, clock });
  await advance(4000);
  return polled;
};

describe.each(setupNames())('the peers of the real setup %s', (name) => {
  const { view } = recordedWorld(name);

  it('are all waited for, whichever are slow', async () => {
    for (const slow of subsetsOf(peersOf(view))) {
      const polled = await pollWithSlowHosts(view, slow);
      expect([peersOf(polled), findingsOf(polled)], `${slow}`).toEqual([peersOf(view), findingsOf(view)]);
    }
  });

  it('all stay peers, whichever have no SSH', () => {
    for (const away of subsetsOf(peersOf(view))) {
      const hosts = view.peers.map(({ id, host }) => (away.includes(id) ? hostState(id, silent()) : host));
      expect(peersOf(buildView(name, hosts, { now: view.at })), `${away}`).toEqual(peersOf(view));
    }
  });
});

it('waits for a slow host that is linked, but in no list', async () => {
  const bench = clusterOf(3, 1);
  bench.up(['h4'], [host('h1')]);
  bench.pass(20_000);
  expect(findingsOf(await pollWithSlowHosts(bench.view(), [host('h4')]))).toEqual([
    ['not-in-peers', host('h4')],
  ]);
});

describe('where each host names only the first', () => {
  const without = (off: string) => {
    const bench = new WatchedBench(6).create(ids(5), host('h1'));
    bench.world.powerOff(off);
    bench.pass(200_000);
    return bench;
  };
  const leftOut = "warning: h3 owns addresses and can't be reached. The list leaves out such a peer";

  it('all stay peers while the first is down', () => {
    const bench = without('h1');
    expect(peersOf(bench.view())).toEqual(ids(5).map(host));
    expect(findingsOf(bench.view())).toEqual([['owner-unreachable', host('h1')]]);
    expect(bench.plan('adopt')).not.toContain('The list leaves out');
  });

  it('another host that is down stays a peer, if the config has its name', () => {
    const bench = without('h3');
    bench.config.set('h3', inventoryPeer({ address: host('h3'), host: 'h3' }));
    expect(peersOf(bench.view())).toEqual(ids(5).map(host));
    expect(bench.plan('adopt')).toContain(`+ PEERS="${ids(5).map(host).join(' ')}"`);
  });

  it('adopt warns that it leaves out a peer that is down and has no known address', () => {
    expect(without('h3').plan('adopt')).toContain(leftOut);
  });
});
