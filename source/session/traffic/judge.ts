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

/**
 * Combines the raw results of a traffic test with the faults that the hosts' facts show in `view`. Packets that got
 * through overrule a fault that was only inferred from firewall rules. A stand-in is an endpoint with a link-local
 * address instead of one from weave's range: its packets neither fail a host nor overrule such a fault.
 */
export const judgeExchange = (
  view: ClusterView,
  exchange: Exchange,
): { readonly hosts: readonly TestedHost[]; readonly pairs: readonly TestedPair[] } => {
  const endpoints = new Map(exchange.hosts.map((host) => [host.id, host]));
  const hasStandIn = ({ from, to }: Pick<TestedPair, 'from' | 'to'>) =>
    [from, to].some((id) => endpoints.get(id)?.isStandIn);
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

  const viewWithoutTest = { ...view, traffic: undefined };
  const hosts = exchange.hosts.map(({ id, notTested, dns, isStandIn, search }): TestedHost => {
    const hostPairs = pairs.filter(({ from, to }) => from === id || to === id);
    const hasResult = (...results: readonly TestedPair['result'][]) =>
      hostPairs.some(({ result }) => results.includes(result));
    const isOverruled: Partial<Record<PathFault, boolean>> = {
      firewall: hostPairs.some(
        (pair) => !hasStandIn(pair) && pair.result !== 'none' && pair.result !== 'unknown',
      ),
      lookups: dns === 'ok' || dns === 'wrong',
    };
    // A rule that drops packets is reported only if the test has missed packets of that kind.
    const hasSymptom: Record<Drop['packets'], boolean> = {
      ping: hasResult('none', 'lossy', 'no-large') || hostPairs.some(({ isPingBlocked }) => isPingBlocked),
      tcp: hasResult('none', 'no-tcp'),
      lookup: dns === 'silent',
      link: hasResult('none', 'lossy', 'no-large'),
    };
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
          !isOverruled[fault] && hostsWithFault(viewWithoutTest, fault).some((path) => path.id === id),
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
