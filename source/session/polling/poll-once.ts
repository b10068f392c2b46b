import type { Clock, Millis } from '../../base/time.ts';
import { buildView } from '../../cluster/build-view.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentNaming } from '../../cluster/describe/naming.ts';
import { hostsInDoubt } from '../../cluster/identity/sightings.ts';
import { awaitsIdentities } from '../../cluster/members/find-hosts.ts';
import { hostsForChange } from '../../cluster/members/queries.ts';
import { isIp } from '../../host/address.ts';
import type { ConnectionProblem } from '../../host/connection-problem.ts';
import { type HostState, newHostState, type PollResult, updateHost } from '../../host/host-state.ts';
import {
  type ExpectedPeer,
  type HostAddress,
  type HostConfig,
  type Inventory,
  withHostConfig,
} from '../../host/inventory.ts';
import { awaitsFirstReading } from '../../host/peer-state.ts';
import { wrongHostProblem } from '../../host/routes.ts';
import type { IdentityStore } from '../../ports.ts';
import type { RawAnswers } from './host-poller.ts';
import { searchHosts } from './host-search.ts';
import { chooseWitnesses, readLinkLogs } from './link-logs.ts';
import type { HostPoller } from './polling.ts';

// To poll a host is to fetch weave's report, which is quick. To read it is to run the slower script that collects its
// facts. A spare is a host that is no member of the cluster.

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
const viewWithRecords = async (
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
 * Builds the view of a cluster from what `ask` says of its hosts. If they name further members, `ask` is called again,
 * with those added.
 */
export async function viewOfAllMembers(
  parts: PollingParts,
  ask: (hosts: readonly HostConfig[]) => Promise<readonly HostState[]>,
): Promise<ClusterView> {
  let { inventory } = parts;
  while (true) {
    const view = await viewWithRecords(parts, await ask(inventory.hosts));
    const update = searchHosts(inventory, view);
    if (update === null) return { ...view, naming: currentNaming(inventory, view) };
    const logins = await Promise.all(update.logins);
    inventory = { ...update.inventory, hosts: logins.reduce(withHostConfig, update.inventory.hosts) };
  }
}

/**
 * How often to check whether only spares have yet to answer. Nobody waits for a spare that is switched off.
 */
const spareCheckInterval: Millis = 1_500;

/**
 * Polls and reads all hosts and further members once, and returns the view. It waits for each member, and each host that is
 * linked with one, until its own timeout. It waits for a spare only if that has answered, or may be an entry of PEERS
 * or one of `wanted`, which are addresses or names.
 * While all members are polled but readings are still awaited, `onReports` periodically gets a view without facts.
 */
export const pollOnce = (
  parts: PollingParts,
  wanted: readonly string[] = [],
  onReports?: (view: ClusterView) => void,
): Promise<ClusterView> => {
  const { inventory, pollerOf, clock } = parts;
  const { cluster, naming } = inventory;
  const states = new Map<HostAddress, HostState>();
  const statesWithoutFacts = new Map(states);
  const polls = new Map<HostAddress, Promise<unknown>>();
  const statesOf = (hosts: readonly HostConfig[], known = states) =>
    hosts.map((host) => known.get(host.address) ?? newHostState(host));
  const viewOf = (hosts: readonly HostState[]) => buildView(cluster, hosts, { now: clock.now(), naming });

  const areNeededHostsRead = (hosts: readonly HostConfig[]): boolean => {
    const current = viewOf(statesOf(hosts));
    const wantedHosts = wanted.map(current.identities.hostOf);
    // A name or an entry that no host has reported yet may be that of any spare, so all hosts are needed then.
    const hasUnknownName =
      awaitsIdentities(current) || wanted.some((word, index) => wantedHosts[index] === null && !isIp(word));
    // A removed host that a peer still lists may be back.
    const { listed, observers } = current.roster;
    const linked = [
      ...hostsForChange('linked', { hosts }, current).map(({ address }) => address),
      ...listed,
      ...observers,
    ];
    const isNeeded = (polled: HostState, id = polled.peer.address) =>
      hasUnknownName || wantedHosts.includes(id) || linked.includes(id) || awaitsFirstReading(polled);
    return statesOf(hosts, statesWithoutFacts).every(
      (polled) => !isNeeded(polled) || states.has(polled.peer.address),
    );
  };

  const passOnReports = (hosts: readonly HostConfig[]): void => {
    if (onReports === undefined) return;
    const earlyView = viewOf(statesOf(hosts, statesWithoutFacts));
    if (earlyView.peers.every(({ host }) => host.poll !== null)) onReports(earlyView);
  };

  const poll = async (host: HostConfig): Promise<void> => {
    const onPolled = (state: HostState) => statesWithoutFacts.set(host.address, state);
    states.set(host.address, await pollHostOnce(host, pollerOf(host), onPolled));
  };

  return viewOfAllMembers(parts, async (hosts) => {
    const neededHostsRead = Promise.withResolvers<void>();
    let cancelCheck = () => {};
    const scheduleCheck = (): void => {
      cancelCheck = clock.after(spareCheckInterval, () => {
        if (areNeededHostsRead(hosts)) return neededHostsRead.resolve();
        scheduleCheck();
        passOnReports(hosts);
      });
    };
    scheduleCheck();
    for (const host of hosts) if (!polls.has(host.address)) polls.set(host.address, poll(host));
    await Promise.race([Promise.all(polls.values()), neededHostsRead.promise]);
    cancelCheck();
    return statesOf(hosts);
  });
};
