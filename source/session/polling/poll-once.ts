import type { Clock, Millis } from '../../base/time.ts';
import { buildView } from '../../cluster/build-view.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { createEntryResolver } from '../../cluster/members/entry-resolver.ts';
import { hostsForChange } from '../../cluster/members/members.ts';
import { isIp } from '../../host/address.ts';
import { type HostState, newHostState, updateHost } from '../../host/host-state.ts';
import type { HostConfig, Inventory } from '../../host/inventory.ts';
import type { HostPoller } from './polling.ts';

/** Fetches weave's report and the facts of one host, once and in parallel. */
export const pollHostOnce = async (host: HostConfig, poller: HostPoller): Promise<HostState> => {
  const id = host.address;
  const [result, reading] = await Promise.all([poller.poll(), poller.read()]);
  const polled = updateHost(newHostState(host), { kind: 'polled', id, result });
  return updateHost(polled, { kind: 'read', id, reading });
};

/** How often to check whether only spares are missing. Nobody waits for a spare that is switched off. */
const spareCheckInterval: Millis = 1_500;

/**
 * Polls and reads all hosts once, in parallel, and returns the view. It waits for each member, and each host that is linked
 * with one, until its own timeout. It waits for a spare only if it may be one of `wanted`, which are addresses or names. A
 * name that no host has reported yet may be that of any spare.
 */
export const pollOnce = async (
  { cluster, hosts, naming }: Inventory,
  pollerOf: (host: HostConfig) => HostPoller,
  clock: Clock,
  wanted: readonly string[] = [],
): Promise<ClusterView> => {
  const states = new Map(hosts.map((host) => [host.address, newHostState(host)]));
  const view = () => buildView(cluster, [...states.values()], { now: clock.now(), naming });
  let cancel = () => {};
  const enough = new Promise<void>((resolve) => {
    const wait = (): void => {
      cancel = clock.after(spareCheckInterval, () => {
        const found = wanted.map(createEntryResolver([...states.values()]));
        const hasUnknownName = wanted.some((word, at) => found[at] === null && !isIp(word));
        const linked = hostsForChange('linked', { hosts }, view()).map(({ address }) => address);
        const needed = [...states].filter(
          ([id]) => hasUnknownName || found.includes(id) || linked.includes(id),
        );
        if (needed.every(([, { reading }]) => reading !== null)) resolve();
        else wait();
      });
    };
    wait();
  });
  const all = hosts.map(async (host) => states.set(host.address, await pollHostOnce(host, pollerOf(host))));
  await Promise.race([Promise.all(all), enough]);
  cancel();
  return view();
};
