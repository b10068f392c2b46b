import type { ClusterView } from '../../cluster/cluster-view.ts';
import { findMissingLink } from '../../cluster/missing-links.ts';
import type { Drop, DropSearch } from '../../cluster/traffic/drop.ts';
import { hostsWithFault, trafficPaths } from '../../cluster/traffic/path-faults.ts';
import {
  isFailure,
  NOT_TESTED,
  type PathFault,
  pathFaults,
  type TestedHost,
  type TestedPair,
} from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Exchange } from './exchange.ts';

// Interprets the raw results (`Exchange`) of a traffic test, which sends packets between endpoints on the hosts.
// If weave has no address to spare, an endpoint gets a link-local one and is called a stand-in. Its packets are not
// those of a real container, so they neither prove a failure nor disprove a firewall fault.

type Endpoint = Exchange['hosts'][number];
type Endpoints = ReadonlyMap<HostAddress, Endpoint>;
type RawPair = Exchange['pairs'][number];

const hasStandIn = ({ from, to }: TestedPair, endpoints: Endpoints): boolean =>
  [from, to].some((id) => endpoints.get(id)?.isStandIn);

/** Whether the search of either host's firewall found a rule that drops pings. */
const hasRuleAgainstPings = ({ from, to }: TestedPair, endpoints: Endpoints): boolean =>
  [from, to].some((id) => endpoints.get(id)?.search?.drops.some(({ packets }) => packets === 'ping'));

/** Decides whether a failure between two hosts is real. `isPingOnly` means that pings failed while TCP passed. */
function judgePair({ isPingOnly, ...pair }: RawPair, endpoints: Endpoints, view: ClusterView): TestedPair {
  const { from, to, result } = pair;
  if (!isFailure(result)) return pair;
  // Blocked pings are no fault. Too small an MTU is one, although it also lets TCP pass.
  const areLargePingsLost = result === 'no-large';
  const suggestsMtuFault = areLargePingsLost && !hasRuleAgainstPings(pair, endpoints);
  if (isPingOnly && !suggestsMtuFault) return { ...pair, result: 'ok', isPingBlocked: true };
  if (hasStandIn(pair, endpoints)) return { ...pair, result: 'unknown', rttMs: null };
  const isTotalLoss = result === 'none';
  if (isTotalLoss && findMissingLink(view.missingLinks, from, to)) return { ...pair, isUnlinked: true };
  return pair;
}

/** Returns the faults that a host's setup shows, except a suspected firewall block that the test's packets passed. */
function remainingFaults(
  { id, dns }: Endpoint,
  hostPairs: readonly TestedPair[],
  endpoints: Endpoints,
  view: ClusterView,
): readonly PathFault[] {
  const didRealPacketsPass = (pair: TestedPair) =>
    !hasStandIn(pair, endpoints) && pair.result !== 'none' && pair.result !== 'unknown';
  const isDisproved: Partial<Record<PathFault, boolean>> = {
    firewall: hostPairs.some(didRealPacketsPass),
    // Even a wrong answer shows that DNS lookups get through.
    lookups: dns === 'ok' || dns === 'wrong',
  };
  return pathFaults.filter(
    (fault) => !isDisproved[fault] && hostsWithFault(view, fault).some((host) => host.id === id),
  );
}

/** Keeps a firewall rule that drops packets only if the test lost packets of that kind. */
function keepRelevantDrops(
  search: DropSearch,
  dns: Endpoint['dns'],
  hostPairs: readonly TestedPair[],
): DropSearch {
  const hasResult = (...results: readonly TestedPair['result'][]) =>
    hostPairs.some(({ result }) => results.includes(result));
  const werePingsLost = hasResult('none', 'lossy', 'no-large');
  const hasSymptom: Record<Drop['packets'], boolean> = {
    ping: werePingsLost || hostPairs.some(({ isPingBlocked }) => isPingBlocked),
    tcp: hasResult('none', 'no-tcp'),
    lookup: dns === 'silent',
    link: werePingsLost,
  };
  return { ...search, drops: search.drops.filter(({ packets }) => hasSymptom[packets]) };
}

/** Returns the verdict for each pair of hosts, and for each host. */
export const judgeExchange = (
  view: ClusterView,
  exchange: Exchange,
): { readonly hosts: readonly TestedHost[]; readonly pairs: readonly TestedPair[] } => {
  const endpoints = new Map(exchange.hosts.map((host) => [host.id, host]));
  const pairs: TestedPair[] = [];
  const hostsWithUnprovenFailure = new Set<HostAddress>();
  for (const raw of exchange.pairs) {
    const judged = judgePair(raw, endpoints, view);
    pairs.push(judged);
    if (isFailure(raw.result) && judged.result === 'unknown')
      hostsWithUnprovenFailure.add(raw.from).add(raw.to);
  }

  // The previous test is removed from the view, so that its results don't affect this verdict.
  const viewWithoutTest = { ...view, traffic: undefined };
  const hosts = exchange.hosts.map((endpoint): TestedHost => {
    const { id, notTested, dns, isStandIn, search } = endpoint;
    const hostPairs = pairs.filter(({ from, to }) => from === id || to === id);
    const firewallChecksum = trafficPaths(view).find((host) => host.id === id)?.rulesDigest;
    return {
      id,
      notTested: isStandIn && hostsWithUnprovenFailure.has(id) ? NOT_TESTED.standIn : notTested,
      dns,
      faults: remainingFaults(endpoint, hostPairs, endpoints, viewWithoutTest),
      ...(isStandIn && { isStandIn }),
      ...(firewallChecksum !== undefined && { rulesDigest: firewallChecksum }),
      ...(search && { search: keepRelevantDrops(search, dns, hostPairs) }),
    };
  });
  return { hosts, pairs };
};
