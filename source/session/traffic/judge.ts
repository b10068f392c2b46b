import type { ClusterView } from '../../cluster/cluster-view.ts';
import { findMissingLink } from '../../cluster/missing-links.ts';
import type { Drop } from '../../cluster/traffic/drop.ts';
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

/**
 * Returns the verdict for each pair of hosts, and then for each host. A host's faults are those that its setup shows in
 * `view`, except those that the test disproved, as when packets passed a firewall that seemed to block them.
 */
export const judgeExchange = (
  view: ClusterView,
  exchange: Exchange,
): { readonly hosts: readonly TestedHost[]; readonly pairs: readonly TestedPair[] } => {
  const endpoints = new Map(exchange.hosts.map((host) => [host.id, host]));
  const hasStandIn = ({ from, to }: Pick<TestedPair, 'from' | 'to'>) =>
    [from, to].some((id) => endpoints.get(id)?.isStandIn);
  // `search.drops` lists the firewall rules that were seen to drop the test's packets on a host.
  const dropsPings = (id: HostAddress) =>
    endpoints.get(id)?.search?.drops.some(({ packets }) => packets === 'ping');
  const pairs = exchange.pairs.map(({ isPingOnly, ...pair }): TestedPair => {
    const { from, to, result } = pair;
    if (!isFailure(result)) return pair;
    // If only pings failed and TCP passed, pings are merely blocked. But TCP also gets past too small an MTU, so lost
    // large pings remain a fault unless a rule drops them.
    const suggestsMtuFault = result === 'no-large' && ![from, to].some(dropsPings);
    if (isPingOnly && !suggestsMtuFault) return { ...pair, result: 'ok', isPingBlocked: true };
    if (hasStandIn(pair)) return { ...pair, result: 'unknown', rttMs: null };
    const isTotalLoss = result === 'none';
    if (isTotalLoss && findMissingLink(view.missingLinks, from, to)) return { ...pair, isUnlinked: true };
    return pair;
  });

  // The previous test is removed from the view, so that its results don't affect this verdict.
  const viewWithoutTest = { ...view, traffic: undefined };
  const hosts = exchange.hosts.map(({ id, notTested, dns, isStandIn, search }): TestedHost => {
    const hostPairs = pairs.filter(({ from, to }) => from === id || to === id);
    const hasResult = (...results: readonly TestedPair['result'][]) =>
      hostPairs.some(({ result }) => results.includes(result));
    const isDisproved: Partial<Record<PathFault, boolean>> = {
      firewall: hostPairs.some(
        (pair) => !hasStandIn(pair) && pair.result !== 'none' && pair.result !== 'unknown',
      ),
      lookups: dns === 'ok' || dns === 'wrong',
    };
    // A rule that drops packets is reported only if the test lost packets of that kind.
    const hasSymptom: Record<Drop['packets'], boolean> = {
      ping: hasResult('none', 'lossy', 'no-large') || hostPairs.some(({ isPingBlocked }) => isPingBlocked),
      tcp: hasResult('none', 'no-tcp'),
      lookup: dns === 'silent',
      link: hasResult('none', 'lossy', 'no-large'),
    };
    // Whether a failure of this host became `unknown` above, because one end was a stand-in.
    const hasDiscardedFailure = exchange.pairs.some((raw, index) => {
      const wasDiscarded = raw.result !== 'unknown' && pairs[index]?.result === 'unknown';
      return wasDiscarded && [raw.from, raw.to].includes(id);
    });
    const rules = trafficPaths(view).find((path) => path.id === id)?.rulesDigest;
    return {
      id,
      notTested: isStandIn && hasDiscardedFailure ? NOT_TESTED.standIn : notTested,
      dns,
      faults: pathFaults.filter(
        (fault) =>
          !isDisproved[fault] && hostsWithFault(viewWithoutTest, fault).some((path) => path.id === id),
      ),
      ...(isStandIn && { isStandIn }),
      ...(rules !== undefined && { rulesDigest: rules }),
      ...(search && {
        search: { ...search, drops: search.drops.filter(({ packets }) => hasSymptom[packets]) },
      }),
    };
  });
  return { hosts, pairs };
};
