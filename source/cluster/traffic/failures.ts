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

/** Failed pairs that probably have one cause: between `hosts` and `partners`, or all tested hosts if `partners` is null. */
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

/** Groups the pairs with this failure around the hosts that most of them involve. Hosts that fail with the same partners form one group. */
const coverEdges = (failure: TrafficFailure, edges: readonly Edge[]): readonly FailureGroup[] => {
  const stars: { id: HostAddress; partners: readonly HostAddress[] }[] = [];
  for (let left = edges.filter(({ result }) => result === failure); left.length > 0; ) {
    const [busiest] = edgesByHost(left).sort((a, b) => largestFirst(a.edges, b.edges));
    if (busiest === undefined) break;
    stars.push({ id: busiest.id, partners: busiest.edges.map((edge) => otherEnd(edge, busiest.id)) });
    left = left.filter(({ ends }) => !ends.includes(busiest.id));
  }
  return groupsBy(stars, ({ partners }) => partners.toSorted().join(' ')).map((same) => ({
    failure,
    hosts: same.map(({ id }) => id),
    partners: same[0].partners,
  }));
};

/** Whether a fault of a host can be the cause of this failure. */
const explains = (fault: PathFault, failure: TrafficFailure): boolean =>
  fault === 'mtu' ? failure === 'no-large' : ['bridge', 'firewall', 'conntrack'].includes(fault);

/** Returns the rules on a host that keep its containers from others. A rule that drops only pings while TCP works is none. */
export const blockingDrops = ({ id, search }: TestedHost, { pairs }: TrafficTest): readonly Drop[] => {
  const drops = search?.drops.filter(({ packets }) => packets !== 'lookup') ?? [];
  const isOnPurpose = () =>
    pairs.some(({ from, to, isPingBlocked }) => isPingBlocked && [from, to].includes(id));
  return drops.some(({ packets }) => packets === 'ping') && isOnPurpose()
    ? drops.filter(({ packets }) => packets !== 'ping')
    : drops;
};

const failureOf = ({ edges }: { readonly edges: readonly Edge[] }) =>
  mostCommon(edges.map(({ result }) => result).filter(isFailure)) as TrafficFailure;

/**
 * Groups the failed pairs of a test by their cause: first the hosts whose rules drop them, then hosts that fail with all others,
 * then single paths. Failures that a fault of a host or a missing link explains are left out, because these have their own findings.
 */
export const groupFailures = memoize((test: TrafficTest): readonly FailureGroup[] => {
  const hosts = new Map(test.hosts.map((host) => [host.id, { ...host, drops: blockingDrops(host, test) }]));
  const isDueTo = (id: HostAddress, { result }: Edge) =>
    isFailure(result) && hosts.get(id)?.faults.some((fault) => explains(fault, result));
  const all = toEdges(test.pairs);
  const open = all.filter((edge) => !edge.ends.some((id) => isDueTo(id, edge)));
  // A rule that was seen to drop packets is named even if every other end has a fault of its own.
  const overshadowed = edgesByHost(all).filter(({ id, edges }) =>
    edges.every((edge) => isDueTo(otherEnd(edge, id), edge) && !isDueTo(id, edge)),
  );
  const filtering = [...edgesByHost(open), ...overshadowed].flatMap(({ id, edges }) => {
    const [drops = [], failing] = [hosts.get(id)?.drops, edges.filter(({ result }) => isFailure(result))];
    const partners = failing.length < edges.length ? failing.map((edge) => otherEnd(edge, id)) : null;
    return drops.length > 0 && failing.length > 0
      ? { id, drops, partners, failure: failureOf({ edges }) }
      : [];
  });
  const edges = open.filter(({ ends }) => !filtering.some(({ id }) => ends.includes(id)));
  const isolated = edgesByHost(edges).filter(
    ({ edges }) => edges.length > 1 && edges.every(({ result }) => isFailure(result)),
  );
  const rest = edges.filter(({ ends }) => !isolated.some(({ id }) => ends.includes(id)));
  return [
    ...groupsBy(filtering, ({ id: _, ...cause }) => JSON.stringify(cause)).map(
      ([{ id, ...cause }, ...more]) => ({
        ...cause,
        hosts: [id, ...more.map((one) => one.id)],
      }),
    ),
    ...groupsBy(isolated, failureOf).map((same) => ({
      failure: failureOf(same[0]),
      hosts: same.map(({ id }) => id),
      partners: null,
    })),
    ...pairResults.filter(isFailure).flatMap((failure) => coverEdges(failure, rest)),
  ];
});

/** Returns the headline for containers that are cut off on these hosts. */
export const cutOffTitle = (hosts: readonly (HostAddress | { readonly id: HostAddress })[]): Message =>
  msg`Containers on ${listHosts(hosts)} can't reach other hosts`;

/** Returns the headline of a group of failures, which names its hosts. */
export const failureTitle = ({ failure, hosts, partners }: FailureGroup): Message => {
  const between = msg`between ${listHosts(hosts)} and ${partners ? listHosts(partners) : 'other hosts'}`;
  return {
    none: partners
      ? msg`Containers on ${listHosts(hosts)} can't reach ${listHosts(partners)}`
      : cutOffTitle(hosts),
    lossy: msg`Packets are lost ${between}`,
    'no-large': msg`Large packets are lost ${between}`,
    'no-tcp': msg`TCP is blocked ${between}`,
  }[failure];
};

/** Returns the headline for hosts whose weaveDNS doesn't work. */
export const dnsFailureTitle = (hosts: Parameters<typeof cutOffTitle>[0]): Message =>
  msg`Containers on ${listHosts(hosts)} can't look up names`;

/** Returns the headline for single containers of a host that are cut off. `names` is empty if they are not known. */
export const cutOffContainersTitle = (names: readonly string[], host: HostAddress): Message =>
  msg`${listNames(names) || 'Some containers'} on ${hostRef(host)} ${names.length === 1 ? 'is' : 'are'} cut off from weave`;
