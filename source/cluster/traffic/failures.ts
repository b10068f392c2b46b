import { groupsBy, largestFirst, mostCommon } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { listHosts, listNames } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Drop } from './drop.ts';
import {
  isFailure,
  type PathFault,
  pairResults,
  type TestedHost,
  type TestedPair,
  type TrafficFailure,
  type TrafficTest,
} from './traffic-test.ts';

/**
 * Failed pairs that probably have one cause: between `hosts` and `partners`, or all tested hosts if `partners` is null.
 */
export type FailureGroup = {
  readonly failure: TrafficFailure;
  readonly hosts: readonly HostAddress[];
  readonly partners: readonly HostAddress[] | null;
  /** The rules that drop these packets on each of `hosts`, if they were found. */
  readonly drops?: readonly Drop[];
};

/** Two hosts, and the worse result of the two directions between them. */
type Edge = { readonly ends: readonly [HostAddress, HostAddress]; readonly result: TestedPair['result'] };

const toEdges = (pairs: readonly TestedPair[]): readonly Edge[] =>
  groupsBy(
    pairs.filter(({ result, isUnlinked }) => result !== 'unknown' && !isUnlinked),
    ({ from, to }) => [from, to].sort().join(' '),
  ).map((both) => ({
    ends: [both[0].from, both[0].to],
    result: pairResults.find((result) => both.some((one) => one.result === result)) ?? 'ok',
  }));

/** Returns the edges of each host. */
const edgesByHost = (edges: readonly Edge[]) => {
  const rows = edges.flatMap((edge) => edge.ends.map((id) => ({ id, edge })));
  return groupsBy(rows, ({ id }) => id).map((own) => ({ id: own[0].id, edges: own.map(({ edge }) => edge) }));
};

const otherEnd = ({ ends: [a, b] }: Edge, id: HostAddress): HostAddress => (a === id ? b : a);

/**
 * Groups the pairs with this failure around the hosts that most of them involve.
 * Hosts that fail with the same partners form one group.
 */
const groupAroundHubs = (failure: TrafficFailure, edges: readonly Edge[]): readonly FailureGroup[] => {
  const hubs: { id: HostAddress; partners: readonly HostAddress[] }[] = [];
  for (let remaining = edges.filter(({ result }) => result === failure); remaining.length > 0; ) {
    const [busiest] = edgesByHost(remaining).sort((a, b) => largestFirst(a.edges, b.edges));
    if (busiest === undefined) break;
    hubs.push({ id: busiest.id, partners: busiest.edges.map((edge) => otherEnd(edge, busiest.id)) });
    remaining = remaining.filter(({ ends }) => !ends.includes(busiest.id));
  }
  return groupsBy(hubs, ({ partners }) => partners.toSorted().join(' ')).map((same) => ({
    failure,
    hosts: same.map(({ id }) => id),
    partners: same[0].partners,
  }));
};

/** Whether a fault of a host can be the cause of this failure. */
const explains = (fault: PathFault, failure: TrafficFailure): boolean =>
  fault === 'mtu' ? failure === 'no-large' : ['bridge', 'firewall', 'conntrack'].includes(fault);

/**
 * Returns the rules on a host that keep its containers from others.
 * A rule that drops only pings while TCP works is none.
 */
export const blockingDrops = ({ id, search }: TestedHost, { pairs }: TrafficTest): readonly Drop[] => {
  const drops = search?.drops.filter(({ packets }) => packets !== 'lookup') ?? [];
  if (!drops.some(({ packets }) => packets === 'ping')) return drops;
  const blocksPingsOnPurpose = pairs.some(
    ({ from, to, isPingBlocked }) => isPingBlocked && (from === id || to === id),
  );
  return blocksPingsOnPurpose ? drops.filter(({ packets }) => packets !== 'ping') : drops;
};

/** Returns the most common failure among the edges of a host. */
const failureOf = ({ edges }: { readonly edges: readonly Edge[] }) =>
  mostCommon(edges.map(({ result }) => result).filter(isFailure)) as TrafficFailure;

type HostEdges = { readonly id: HostAddress; readonly edges: readonly Edge[] };

/** Groups the failing hosts on which rules were seen to drop packets, by these rules. */
const groupByRules = (hosts: readonly HostEdges[], test: TrafficTest): readonly FailureGroup[] => {
  const dropsByHost = new Map(test.hosts.map((host) => [host.id, blockingDrops(host, test)]));
  const causes = hosts.flatMap(({ id, edges }) => {
    const drops = dropsByHost.get(id) ?? [];
    const failing = edges.filter(({ result }) => isFailure(result));
    if (drops.length === 0 || failing.length === 0) return [];
    const partners = failing.length < edges.length ? failing.map((edge) => otherEnd(edge, id)) : null;
    return { id, cause: { drops, partners, failure: failureOf({ edges }) } };
  });
  const groups = groupsBy(causes, ({ cause }) => JSON.stringify(cause));
  return groups.map((group) => ({ ...group[0].cause, hosts: group.map(({ id }) => id) }));
};

/** Groups the hosts that fail with all of their partners, by the kind of failure. */
const groupIsolated = (hosts: readonly HostEdges[]): readonly FailureGroup[] => {
  const isolated = hosts.filter(
    ({ edges }) => edges.length > 1 && edges.every(({ result }) => isFailure(result)),
  );
  return groupsBy(isolated, failureOf).map((group) => ({
    failure: failureOf(group[0]),
    hosts: group.map(({ id }) => id),
    partners: null,
  }));
};

/** Returns the edges that touch no host of these groups. */
const edgesOutside = (groups: readonly FailureGroup[], edges: readonly Edge[]): readonly Edge[] => {
  const grouped = new Set(groups.flatMap(({ hosts }) => hosts));
  return edges.filter(({ ends }) => !ends.some((id) => grouped.has(id)));
};

/**
 * Groups the failed pairs of a test by their cause: first the hosts whose rules drop them, then hosts that fail
 * with all others, then single paths.
 * Failures that a fault of a host or a missing link explains are left out, because these have their own findings.
 */
export const groupFailures = memoize((test: TrafficTest): readonly FailureGroup[] => {
  const hosts = new Map(test.hosts.map((host) => [host.id, host]));
  const isDueTo = (id: HostAddress, { result }: Edge) =>
    isFailure(result) && hosts.get(id)?.faults.some((fault) => explains(fault, result));
  const all = toEdges(test.pairs);
  const unexplained = all.filter((edge) => !edge.ends.some((id) => isDueTo(id, edge)));
  // A rule that was seen to drop packets is named even if every other end has a fault of its own.
  const withFaultyPartners = edgesByHost(all).filter(({ id, edges }) =>
    edges.every((edge) => isDueTo(otherEnd(edge, id), edge) && !isDueTo(id, edge)),
  );

  const byRules = groupByRules([...edgesByHost(unexplained), ...withFaultyPartners], test);
  const withoutRules = edgesOutside(byRules, unexplained);
  const isolated = groupIsolated(edgesByHost(withoutRules));
  const rest = edgesOutside(isolated, withoutRules);
  const singlePaths = pairResults.filter(isFailure).flatMap((failure) => groupAroundHubs(failure, rest));
  return [...byRules, ...isolated, ...singlePaths];
});

/** Returns the headline for containers that are cut off on these hosts. */
export const cutOffTitle = (hosts: readonly (HostAddress | { readonly id: HostAddress })[]): Message =>
  msg`Containers on ${listHosts(hosts)} can't reach other hosts`;

/** Returns the headline of a group of failures, which names its hosts. */
export const failureTitle = ({ failure, hosts, partners }: FailureGroup): Message => {
  const between = msg`between ${listHosts(hosts)} and ${partners ? listHosts(partners) : 'other hosts'}`;
  switch (failure) {
    case 'none':
      if (!partners) return cutOffTitle(hosts);
      return msg`Containers on ${listHosts(hosts)} can't reach ${listHosts(partners)}`;
    case 'lossy':
      return msg`Packets are lost ${between}`;
    case 'no-large':
      return msg`Large packets are lost ${between}`;
    case 'no-tcp':
      return msg`TCP is blocked ${between}`;
  }
};

/** Returns the headline for hosts whose weaveDNS doesn't work. */
export const dnsFailureTitle = (hosts: Parameters<typeof cutOffTitle>[0]): Message =>
  msg`Containers on ${listHosts(hosts)} can't look up names`;

/** Returns the headline for single containers of a host that are cut off. `names` is empty if they are not known. */
export const cutOffContainersTitle = (names: readonly string[], host: HostAddress): Message => {
  const containers = listNames(names) || 'Some containers';
  return msg`${containers} on ${hostRef(host)} ${names.length === 1 ? 'is' : 'are'} cut off from weave`;
};
