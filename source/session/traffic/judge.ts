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
 * Judges what the ends of a test have found, beside what their hosts show in `view`. Packets overrule a reading of rules, and
 * those of a stand-in neither fail a host nor overrule anything.
 */
export const judgeExchange = (
  view: ClusterView,
  found: Exchange,
): { readonly hosts: readonly TestedHost[]; readonly pairs: readonly TestedPair[] } => {
  const ends = new Map(found.hosts.map((host) => [host.id, host]));
  const hasStandIn = ({ from, to }: Pick<TestedPair, 'from' | 'to'>) =>
    [from, to].some((id) => ends.get(id)?.isStandIn);
  const dropsPings = (id: HostAddress) =>
    ends.get(id)?.search?.drops.some(({ packets }) => packets === 'ping');
  const pairs = found.pairs.map(({ isPingOnly, ...pair }): TestedPair => {
    const { from, to, result } = pair;
    if (!isFailure(result)) return pair;
    // TCP also gets past a smaller MTU, by smaller packets. That is a fault, unless a rule drops the large pings.
    if (isPingOnly && (result !== 'no-large' || [from, to].some(dropsPings)))
      return { ...pair, result: 'ok', isPingBlocked: true };
    if (hasStandIn(pair)) return { ...pair, result: 'unknown', rttMs: null };
    return result === 'none' && findMissingLink(view.missingLinks, from, to)
      ? { ...pair, isUnlinked: true }
      : pair;
  });

  const read = { ...view, traffic: undefined };
  const hosts = found.hosts.map(({ id, notTested, dns, isStandIn, search }): TestedHost => {
    const own = pairs.filter(({ from, to }) => from === id || to === id);
    const has = (...results: readonly TestedPair['result'][]) =>
      own.some(({ result }) => results.includes(result));
    const isOverruled: Partial<Record<PathFault, boolean>> = {
      firewall: own.some((pair) => !hasStandIn(pair) && pair.result !== 'none' && pair.result !== 'unknown'),
      lookups: dns === 'ok' || dns === 'wrong',
    };
    const isFelt: Record<Drop['packets'], boolean> = {
      ping: has('none', 'lossy', 'no-large') || own.some(({ isPingBlocked }) => isPingBlocked),
      tcp: has('none', 'no-tcp'),
      lookup: dns === 'silent',
      link: has('none', 'lossy', 'no-large'),
    };
    const hasLost = found.pairs.some(
      (pair, at) =>
        [pair.from, pair.to].includes(id) && pair.result !== 'unknown' && pairs[at]?.result === 'unknown',
    );
    const rules = trafficPaths(view).find((path) => path.id === id)?.rulesDigest;
    return {
      id,
      notTested: isStandIn && hasLost ? NOT_TESTED.standIn : notTested,
      dns,
      faults: pathFaults.filter(
        (fault) => !isOverruled[fault] && hostsWithFault(read, fault).some((path) => path.id === id),
      ),
      ...(isStandIn && { isStandIn }),
      ...(rules !== undefined && { rulesDigest: rules }),
      ...(search && { search: { ...search, drops: search.drops.filter(({ packets }) => isFelt[packets]) } }),
    };
  });
  return { hosts, pairs };
};
