import type { Clock, Millis } from '../../base/time.ts';
import { buildView } from '../../cluster/build-view.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { hostsInDoubt } from '../../cluster/identity/sightings.ts';
import { hostsForChange } from '../../cluster/members/queries.ts';
import { isIp } from '../../host/address.ts';
import type { ConnectionProblem } from '../../host/connection-problem.ts';
import { type HostState, newHostState, type PollResult, updateHost } from '../../host/host-state.ts';
import type { ExpectedPeer, HostConfig, Inventory } from '../../host/inventory.ts';
import { awaitsFirstReading } from '../../host/peer-state.ts';
import { wrongHostProblem } from '../../host/routes.ts';
import type { IdentityStore } from '../../ports.ts';
import type { RawAnswers } from './host-poller.ts';
import { chooseWitnesses, readLinkLogs } from './link-logs.ts';
import type { HostPoller } from './polling.ts';

// To poll a host is to fetch weave's report, which is quick. To read it is to run the slower script that collects its
// facts. A spare is a host of the config that is no member of the cluster.

/**
 * Fetches weave's report and the facts of one host, once and in parallel. `onPolled` gets the state before the facts.
 */
export const pollHostOnce = async (
  host: HostConfig,
  poller: HostPoller,
  onPolled?: (state: HostState) => void,
): Promise<HostState> => {
  const id = host.address;
  const stateAfter = (result: PollResult) => updateHost(newHostState(host), { kind: 'polled', id, result });
  const pendingPoll = poller.poll();
  const pendingReading = poller.read();
  let result = await pendingPoll;
  onPolled?.(stateAfter(result));
  const reading = await pendingReading;
  // Slow hosts get longer timeouts. If the poll timed out before the reading showed the host to be slow, poll again.
  const hasTimedOut = result.kind === 'silent' && result.why.kind === 'timeout';
  if (hasTimedOut && reading.slowness && !result.slowness)
    result = { ...(await poller.poll()), at: reading.at };
  const state = updateHost(stateAfter(result), { kind: 'read', id, reading });
  // A late report is no start of weave, so it must not make the reading count as outdated.
  return result.kind === 'report' ? { ...state, since: Math.min(result.at, reading.at) } : state;
};

/**
 * Returns why a host is not the expected peer; null if it proves to be. The report is enough for a peer whose name is
 * known.
 */
export const verifyPeer = async (
  host: HostConfig,
  poller: HostPoller,
  expected: ExpectedPeer,
): Promise<ConnectionProblem | null> => {
  if (expected.name === null) return wrongHostProblem(await pollHostOnce(host, poller), expected);
  const result = await poller.poll();
  return wrongHostProblem(
    updateHost(newHostState(host), { kind: 'polled', id: host.address, result }),
    expected,
  );
};

/** What it takes to ask the hosts of a cluster. */
export type PollingParts = {
  readonly inventory: Inventory;
  readonly pollerOf: (peer: HostConfig, raw?: RawAnswers) => HostPoller;
  readonly clock: Clock;
  /** Missing where nothing is remembered, as in a rehearsal. */
  readonly identityStore?: IdentityStore;
};

/** Builds the view of hosts that were asked once. If one is missing, it first fetches the records of who that is. */
export const viewWithRecords = async (
  { inventory: { cluster, naming }, pollerOf, clock, identityStore }: PollingParts,
  hosts: readonly HostState[],
): Promise<ClusterView> => {
  let view = buildView(cluster, hosts, { now: clock.now(), naming });
  if (hostsInDoubt(view.identities).length > 0) {
    const logs = await readLinkLogs(chooseWitnesses(view), pollerOf);
    const records = [...logs.records, ...(identityStore?.load(view, clock.wall()) ?? [])];
    view = buildView(cluster, hosts, { now: view.at, naming, records });
  }
  identityStore?.save(view, clock.wall());
  return view;
};

/**
 * How often to check whether only spares have yet to answer. Nobody waits for a spare that is switched off.
 */
const spareCheckInterval: Millis = 1_500;

/**
 * Polls and reads all hosts once, in parallel, and returns the view. It waits for each member, and each host that is
 * linked with one, until its own timeout. It waits for a spare only if that has answered, or may be an entry of PEERS
 * or one of `wanted`, which are addresses or names.
 * While all members are polled but readings are still awaited, `onReports` periodically gets a view without facts.
 */
export const pollOnce = async (
  parts: PollingParts,
  wanted: readonly string[] = [],
  onReports?: (view: ClusterView) => void,
): Promise<ClusterView> => {
  const { inventory, pollerOf, clock } = parts;
  const { cluster, hosts, naming } = inventory;
  const states = new Map(hosts.map((host) => [host.address, newHostState(host)]));
  const view = () => buildView(cluster, [...states.values()], { now: clock.now(), naming });
  const statesWithoutFacts = new Map(states);

  const areNeededHostsRead = (): boolean => {
    const current = view();
    const wantedHosts = wanted.map(current.identities.hostOf);
    // A name or an entry that no host has reported yet may be that of any spare, so all hosts are needed then.
    const hasUnknownName =
      current.missingInConfig.count > 0 ||
      wanted.some((word, index) => wantedHosts[index] === null && !isIp(word));
    // A removed host that a peer still lists may be back.
    const { listed, observers } = current.roster;
    const linked = [
      ...hostsForChange('linked', { hosts }, current).map(({ address }) => address),
      ...listed,
      ...observers,
    ];
    const needed = [...statesWithoutFacts].filter(
      ([id, polled]) =>
        hasUnknownName || wantedHosts.includes(id) || linked.includes(id) || awaitsFirstReading(polled),
    );
    return needed.every(([id]) => states.get(id)?.reading);
  };

  const passOnReports = (): void => {
    if (onReports === undefined) return;
    const earlyView = buildView(cluster, [...statesWithoutFacts.values()], { now: clock.now(), naming });
    if (earlyView.peers.every(({ host }) => host.poll !== null)) onReports(earlyView);
  };

  const neededHostsRead = Promise.withResolvers<void>();
  let cancelCheck = () => {};
  const scheduleCheck = (): void => {
    cancelCheck = clock.after(spareCheckInterval, () => {
      if (areNeededHostsRead()) return neededHostsRead.resolve();
      scheduleCheck();
      passOnReports();
    });
  };
  scheduleCheck();

  const polls = hosts.map(async (host) => {
    const onPolled = (state: HostState) => statesWithoutFacts.set(host.address, state);
    states.set(host.address, await pollHostOnce(host, pollerOf(host), onPolled));
  });
  await Promise.race([Promise.all(polls), neededHostsRead.promise]);
  cancelCheck();
  return viewWithRecords(parts, [...states.values()]);
};
