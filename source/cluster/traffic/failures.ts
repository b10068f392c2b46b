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

// A traffic test sends packets between pairs of hosts, and one broken host makes many pairs fail. This file groups
// the failed pairs by their likely cause, so that each cause is reported once. See `groupFailures` for the order.

/** Failures that probably have one cause, from a traffic test, which sends packets between pairs of hosts. */
export type FailureGroup = {
  readonly failure: TrafficFailure;
  readonly hosts: readonly HostAddress[];
  /** The hosts with which `hosts` fail; null if they fail with every host that they were tested against. */
  readonly partners: readonly HostAddress[] | null;
  /** The rules that drop these packets on each of `hosts`, if they were found. */
  readonly drops?: readonly Drop[];
};

/** An undirected edge in the graph of tested hosts: two hosts, and the worse result of their two directions. */
type Edge = { readonly ends: readonly [HostAddress, HostAddress]; readonly result: TestedPair['result'] };

type HostEdges = { readonly id: HostAddress; readonly edges: readonly Edge[] };

/** Returns the worst result of these directions. It relies on `pairResults` being ordered worst first. */
const worstResult = (directions: readonly TestedPair[]): Edge['result'] =>
  pairResults.find((result) => directions.some((direction) => direction.result === result)) ?? 'ok';

/** Merges the two directions between hosts into one edge. Directions without a result or a weave link are left out. */
const toEdges = (pairs: readonly TestedPair[]): readonly Edge[] => {
  const conclusive = pairs.filter(({ result, isUnlinked }) => result !== 'unknown' && !isUnlinked);
  const byEnds = groupsBy(conclusive, ({ from, to }) => [from, to].sort().join(' '));
  return byEnds.map((directions) => {
    const { from, to } = directions[0];
    return { ends: [from, to], result: worstResult(directions) };
  });
};

const edgesByHost = (edges: readonly Edge[]): HostEdges[] => {
  const rows = edges.flatMap((edge) => edge.ends.map((id) => ({ id, edge })));
  return groupsBy(rows, ({ id }) => id).map((hostRows) => ({
    id: hostRows[0].id,
    edges: hostRows.map(({ edge }) => edge),
  }));
};

const otherEnd = ({ ends: [a, b] }: Edge, id: HostAddress): HostAddress => (a === id ? b : a);

/**
 * Groups the edges with this failure greedily: the host with the most of them (a hub) takes all its edges, then the
 * next one, until no edge is left. Hubs that fail with the same partners form one group.
 */
const groupAroundHubs = (failure: TrafficFailure, edges: readonly Edge[]): readonly FailureGroup[] => {
  const hubs: { id: HostAddress; partners: readonly HostAddress[] }[] = [];
  let remaining = edges.filter(({ result }) => result === failure);
  while (remaining.length > 0) {
    const [busiest] = edgesByHost(remaining).sort((a, b) => largestFirst(a.edges, b.edges));
    if (busiest === undefined) break;
    hubs.push({ id: busiest.id, partners: busiest.edges.map((edge) => otherEnd(edge, busiest.id)) });
    remaining = remaining.filter(({ ends }) => !ends.includes(busiest.id));
  }
  return groupsBy(hubs, ({ partners }) => partners.toSorted().join(' ')).map((alikeHubs) => ({
    failure,
    hosts: alikeHubs.map(({ id }) => id),
    partners: alikeHubs[0].partners,
  }));
};

/**
 * Whether a fault in a host's setup can cause this failure. A wrong MTU loses only large packets. A broken bridge, a
 * blocking firewall or a full connection tracking table can cause any failure.
 */
const explains = (fault: PathFault, failure: TrafficFailure): boolean =>
  fault === 'mtu' ? failure === 'no-large' : ['bridge', 'firewall', 'conntrack'].includes(fault);

/**
 * Returns the firewall rules on a host that block traffic between containers. It leaves out rules against DNS lookups,
 * and rules against pings where TCP works, since a site may block pings on purpose.
 */
const blockingDrops = ({ id, search }: TestedHost, { pairs }: TrafficTest): readonly Drop[] => {
  const drops = search?.drops.filter(({ packets }) => packets !== 'lookup') ?? [];
  if (!drops.some(({ packets }) => packets === 'ping')) return drops;
  const blocksPingsOnPurpose = pairs.some(
    ({ from, to, isPingBlocked }) => isPingBlocked && (from === id || to === id),
  );
  return blocksPingsOnPurpose ? drops.filter(({ packets }) => packets !== 'ping') : drops;
};

/** Returns the most common failure among these edges. At least one of them must have failed. */
const commonestFailure = (edges: readonly Edge[]) =>
  mostCommon(edges.map(({ result }) => result).filter(isFailure)) as TrafficFailure;

/** Groups the failing hosts on which rules were seen to drop packets, by these rules. */
const groupByRules = (hosts: readonly HostEdges[], test: TrafficTest): readonly FailureGroup[] => {
  const dropsByHost = new Map(test.hosts.map((host) => [host.id, blockingDrops(host, test)]));
  const causes: { id: HostAddress; cause: Omit<FailureGroup, 'hosts'> }[] = [];
  for (const { id, edges } of hosts) {
    const drops = dropsByHost.get(id) ?? [];
    const failing = edges.filter(({ result }) => isFailure(result));
    if (drops.length === 0 || failing.length === 0) continue;
    const failsWithAll = failing.length === edges.length;
    const partners = failsWithAll ? null : failing.map((edge) => otherEnd(edge, id));
    causes.push({ id, cause: { drops, partners, failure: commonestFailure(edges) } });
  }
  const groups = groupsBy(causes, ({ cause }) => JSON.stringify(cause));
  return groups.map((group) => ({ ...group[0].cause, hosts: group.map(({ id }) => id) }));
};

/** Groups the hosts that fail with all of their partners, by the kind of failure. */
const groupIsolated = (hosts: readonly HostEdges[]): readonly FailureGroup[] => {
  // A single failed edge doesn't show which of its two hosts is at fault.
  const isolated = hosts.filter(
    ({ edges }) => edges.length > 1 && edges.every(({ result }) => isFailure(result)),
  );
  return groupsBy(isolated, ({ edges }) => commonestFailure(edges)).map((group) => ({
    failure: commonestFailure(group[0].edges),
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
  const isExplainedByHost = (id: HostAddress, { result }: Edge) =>
    isFailure(result) && hosts.get(id)?.faults.some((fault) => explains(fault, result));
  const isExplained = (edge: Edge) => edge.ends.some((id) => isExplainedByHost(id, edge));
  const isExplainedOnlyByPartners = ({ id, edges }: HostEdges) =>
    edges.every((edge) => isExplainedByHost(otherEnd(edge, id), edge) && !isExplainedByHost(id, edge));

  const allEdges = toEdges(test.pairs);
  // The working edges stay in: they show that a host doesn't fail with all of its partners.
  const unexplained = allEdges.filter((edge) => !isExplained(edge));
  // These hosts have no edge in `unexplained`, but a rule that was seen to drop packets there must still be reported.
  const hostsWithOnlyFaultyPartners = edgesByHost(allEdges).filter(isExplainedOnlyByPartners);

  const ruleGroups = groupByRules([...edgesByHost(unexplained), ...hostsWithOnlyFaultyPartners], test);
  const edgesAfterRules = edgesOutside(ruleGroups, unexplained);
  const isolated = groupIsolated(edgesByHost(edgesAfterRules));
  const remainingEdges = edgesOutside(isolated, edgesAfterRules);
  const singlePaths = pairResults
    .filter(isFailure)
    .flatMap((failure) => groupAroundHubs(failure, remainingEdges));
  return [...ruleGroups, ...isolated, ...singlePaths];
});

type HostList = readonly (HostAddress | { readonly id: HostAddress })[];

/** Returns the headline for containers that are cut off on these hosts. */
export const cutOffTitle = (hosts: HostList): Message =>
  msg`Containers on ${listHosts(hosts)} can't reach other hosts`;

/** Returns the headline of a group of failures, which names its hosts. */
export const failureTitle = ({ failure, hosts, partners }: FailureGroup): Message => {
  const between = msg`between ${listHosts(hosts)} and ${partners ? listHosts(partners) : 'other hosts'}`;
  switch (failure) {
    case 'none': // No packet came back.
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
export const dnsFailureTitle = (hosts: HostList): Message =>
  msg`Containers on ${listHosts(hosts)} can't look up names`;

/** Returns the headline for single containers of a host that are cut off. `names` is empty if they are not known. */
export const cutOffContainersTitle = (names: readonly string[], host: HostAddress): Message => {
  const containers = listNames(names) || 'Some containers';
  return msg`${containers} on ${hostRef(host)} ${names.length === 1 ? 'is' : 'are'} cut off from weave`;
};
