import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg, shellRef } from '../../base/text/message.ts';
import { findMissingLink } from '../../cluster/missing-links.ts';
import { diagnoseDrops } from '../../cluster/traffic/diagnosis.ts';
import { type Drop, describeDrops, describeSearch } from '../../cluster/traffic/drop.ts';
import {
  dnsFailureTitle,
  type FailureGroup,
  failureTitle,
  groupFailures,
} from '../../cluster/traffic/failures.ts';
import { hasNewRules, hostsWithFault, trafficPaths } from '../../cluster/traffic/path-faults.ts';
import {
  failedHosts,
  isDnsFailure,
  pathFaults,
  type TestedHost,
  type TestedPair,
  type TrafficFailure,
  type TrafficTest,
} from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { TEST_PORT } from '../../remote/traffic.ts';
import {
  type FindingContext,
  findingAbout,
  inConfigOrder,
  type RawFinding,
  repairOn,
  suggestRestart,
} from '../finding.ts';
import { describeUdpPorts } from './blocked-udp.ts';

// Makes findings of the last traffic test, which sent packets between pairs of hosts and looked for `drops`: the
// firewall rules that stopped them. A `FailureGroup` has `hosts` that fail in the same way with the same `partners`.

const TEST_AGAIN = msg`Then test again: ${consoleCommand('traffic')}`;

/** The id of the finding for each way in which traffic fails. `none` means that no packet came back. */
const FAILURE_IDS = {
  none: 'traffic-blocked',
  lossy: 'traffic-lossy',
  'no-large': 'traffic-large-packets',
  'no-tcp': 'traffic-tcp-blocked',
} as const satisfies Record<TrafficFailure, string>;

type MissingLinks = Pick<FindingContext, 'missingLinks'>;

/** Whether a pair lost all test packets, and weave now has no link between its two hosts. */
const isDueToMissingLink = ({ missingLinks }: MissingLinks, { from, to, result }: TestedPair): boolean =>
  result === 'none' && findMissingLink(missingLinks, from, to) !== undefined;

/** Whether a missing weave link explains any failure of the test. The link has its own finding. */
export const lacksLink = (context: MissingLinks, test: TrafficTest): boolean =>
  test.pairs.some((pair) => isDueToMissingLink(context, pair));

/** A group of failures, which is marked if its only known cause is a missing weave link. */
type MarkedGroup = FailureGroup & { readonly isLinkMissing?: true };

/** Removes the flag `isUnlinked`, which would make `groupFailures` skip the pair. */
const withoutUnlinkedFlag = ({ isUnlinked: _, ...pair }: TestedPair): TestedPair => pair;

/** Groups the failures between hosts that have no weave link. */
const groupUnlinkedFailures = (context: FindingContext, test: TrafficTest): readonly MarkedGroup[] => {
  // `groupFailures` needs the working pairs, too, to tell whether a host fails with all others.
  const pairs = test.pairs
    .filter((pair) => isDueToMissingLink(context, pair) || pair.result === 'ok')
    .map(withoutUnlinkedFlag);
  return groupFailures({ ...test, pairs }).map((group): MarkedGroup => {
    // If a firewall rule was found, it is the real cause, and the missing link only a symptom.
    if (group.drops) return group;
    return { ...group, isLinkMissing: true };
  });
};

/** Groups all failures of a test. Hosts without a weave link get separate groups, since they need different advice. */
const groupAllFailures = (context: FindingContext, test: TrafficTest): readonly MarkedGroup[] => {
  if (!lacksLink(context, test)) return groupFailures(test);
  const otherPairs = test.pairs.filter((pair) => !isDueToMissingLink(context, pair));
  return [...groupFailures({ ...test, pairs: otherPairs }), ...groupUnlinkedFailures(context, test)];
};

/** Keeps the peers whose firewall is unchanged since the test. On the others, a rule that it found may be gone. */
const withUnchangedFirewall = (
  context: FindingContext,
  ids: readonly HostAddress[],
): readonly HostAddress[] =>
  inConfigOrder(context, ids).filter(
    (id) => !trafficPaths(context).some((path) => path.id === id && hasNewRules(context, path)),
  );

/** Explains how to repair the firewall rules `drops` on these hosts. Hosts that need the same repair are grouped. */
const adviseOnDrops = (context: FindingContext, hosts: readonly HostAddress[], drops: readonly Drop[]) =>
  groupsBy(hosts, (id) => JSON.stringify(diagnoseDrops(context, id, drops))).map((hostGroup) => {
    const diagnosis = diagnoseDrops(context, hostGroup[0], drops);
    const afterwards = msg`${diagnosis.afterwards} ${TEST_AGAIN}`;
    return {
      hostGroup,
      advice: { because: diagnosis.because, ...repairOn(hostGroup, { ...diagnosis, afterwards }) },
    };
  });

/** Says what the search for dropping firewall rules covered on these hosts, with a leading space; empty if none ran. */
const describeSearchOn = ({ hosts }: TrafficTest, ids: readonly HostAddress[]): Message => {
  const searched = hosts.flatMap(({ id, search }) => (search && ids.includes(id) ? { id, ...search } : []));
  return searched.length > 0 ? msg` ${describeSearch(searched)}` : '';
};

/** Returns the evidence and the advice for failed pairs on whose hosts no cause was found. */
const generalAdvice = (context: FindingContext, group: FailureGroup): [because: string, remedy: Message] => {
  switch (group.failure) {
    case 'none':
      return [
        'No test packet came back, although weave said at that time that its links were up. It takes a minute to notice lost UDP.',
        `Check that the network passes ${describeUdpPorts(context, group.hosts)}.`,
      ];
    case 'lossy':
      return [
        'At least 2 of 10 test packets were lost, twice in a row.',
        'Look for packet loss between the hosts (ip -s link, tc qdisc), and for high load on them.',
      ];
    case 'no-large':
      return [
        'Small packets pass and large ones vanish, so connections open and then hang. The MTU of the network is probably smaller than weave has measured.',
        'Correct the MTU of the network between the hosts, or the filter that drops large UDP packets. If you cannot, restart weave on one side, so that it measures the path again.',
      ];
    case 'no-tcp':
      return [
        `Pings pass, but TCP to port ${TEST_PORT} gets no answer.`,
        msg`Look for rules that redirect TCP or match it elsewhere: ${shellRef('iptables -t nat -S')}, ${shellRef('nft list ruleset')}, ${shellRef('tc filter show')}.`,
      ];
  }
};

/** The cause of a failure on some hosts, and what to do about it. */
type Explanation = {
  readonly hosts: readonly HostAddress[];
  readonly advice: Pick<RawFinding, 'because' | 'remedy' | 'repair' | 'isEffect'>;
};

/**
 * Explains a group of failures by the firewall rules that drop its packets, else by a missing link, else in general
 * terms. `partners` are the group's partners that are still in the cluster; null if it fails with all hosts.
 */
const explainFailures = (
  context: FindingContext,
  test: TrafficTest,
  group: MarkedGroup,
  partners: readonly HostAddress[] | null,
): readonly Explanation[] => {
  if (group.drops)
    return adviseOnDrops(context, withUnchangedFirewall(context, group.hosts), group.drops).map(
      ({ hostGroup, advice }) => {
        const because = partners ? msg`On ${listHosts(hostGroup)}: ${advice.because}` : advice.because;
        return { hosts: hostGroup, advice: { ...advice, because } };
      },
    );

  const hosts = inConfigOrder(context, group.hosts);
  if (group.isLinkMissing) {
    const because = 'No test packet came back, and weave has no working link between these hosts.';
    const remedy = msg`Repair that link first. Another finding names the cause. ${TEST_AGAIN}`;
    return [{ hosts, advice: { because, remedy, isEffect: true } }];
  }
  const [because, remedy] = generalAdvice(context, group);
  const search = describeSearchOn(test, [...group.hosts, ...(partners ?? [])]);
  return [{ hosts, advice: { because: msg`${because}${search}`, remedy: msg`${remedy} ${TEST_AGAIN}` } }];
};

/** Whether a rule drops the packets of containers, and not those between weave's routers (`link`). */
const hitsContainerTraffic = ({ packets: trafficKind }: Drop): boolean => trafficKind !== 'link';

const reportFailedPairs = (context: FindingContext, test: TrafficTest) =>
  groupAllFailures(context, test).flatMap((group) => {
    const { failure, drops } = group;
    const partners = group.partners && inConfigOrder(context, group.partners);
    const isTotalLoss = failure === 'none';
    const isForwardingBlocked = isTotalLoss && drops?.some(hitsContainerTraffic);
    return explainFailures(context, test, group, partners).flatMap(({ hosts, advice }) => {
      // Hosts may have left the cluster since the test.
      if (hosts.length === 0 || partners?.length === 0) return [];
      return findingAbout([...hosts, ...(partners ?? [])], {
        id: isForwardingBlocked ? 'forward-blocked' : FAILURE_IDS[failure],
        severity: 'critical',
        subject: [`${hosts} to ${partners ?? 'all'}`],
        symptom: isTotalLoss && !partners ? 'cut-off' : undefined,
        title: failureTitle({ failure, hosts, partners }),
        ...advice,
      });
    });
  });

/** Returns the firewall rules that were found to drop this kind of packets on a host. */
const dropsOf = ({ search }: TestedHost, kind: Drop['packets']) =>
  search?.drops.filter(({ packets }) => packets === kind) ?? [];

const dnsFinding = (
  id: 'dns-blocked' | 'dns-fails',
  hosts: readonly HostAddress[],
  advice: Pick<RawFinding, 'because' | 'remedy' | 'suggestedChange'>,
) =>
  findingAbout(hosts, {
    id,
    severity: 'critical',
    symptom: 'no-dns',
    title: dnsFailureTitle(hosts),
    ...advice,
  });

/**
 * Reports hosts where lookups fail.
 * Faults that show without a test have their own findings: a full conntrack table, and rules that plainly drop lookups.
 */
const reportDnsFailures = (context: FindingContext, test: TrafficTest) => {
  const failing = test.hosts.filter(
    ({ dns, faults }) => isDnsFailure(dns) && !faults.includes('conntrack') && !faults.includes('lookups'),
  );
  const withSameFailure = groupsBy(failing, (host) => JSON.stringify([host.dns, dropsOf(host, 'lookup')]));
  return withSameFailure.flatMap((group) => {
    const [first] = group;
    const drops = dropsOf(first, 'lookup');
    const ids = group.map(({ id }) => id);
    if (drops.length > 0)
      return adviseOnDrops(context, withUnchangedFirewall(context, ids), drops).flatMap(
        ({ hostGroup, advice }) => dnsFinding('dns-blocked', hostGroup, advice),
      );
    return dnsFinding('dns-fails', inConfigOrder(context, ids), {
      because:
        first.dns === 'silent'
          ? msg`weaveDNS does not answer a lookup there.${describeSearchOn(test, ids)}`
          : 'weaveDNS denies a name that weave has.',
      remedy: msg`Restart weave there, which also adds its firewall rules again. ${TEST_AGAIN}`,
      suggestedChange: suggestRestart(first.id),
    });
  });
};

/** Notes that pings are dropped while TCP works. */
const reportBlockedPings = (context: FindingContext, { hosts, pairs }: TrafficTest) => {
  const ends = new Set(pairs.flatMap(({ from, to, isPingBlocked }) => (isPingBlocked ? [from, to] : [])));
  const filtering = hosts.filter((host) => ends.has(host.id) && dropsOf(host, 'ping').length > 0);
  const [first] = filtering;
  // Name the hosts with a rule that drops pings. If none was found, name both ends of each blocked pair.
  const ids = withUnchangedFirewall(context, first ? filtering.map(({ id }) => id) : [...ends]);
  return findingAbout(ids, {
    id: 'traffic-ping-blocked',
    severity: 'info',
    title: msg`Pings of containers are dropped on ${listHosts(ids)}, but TCP works`,
    because: first ? describeDrops(dropsOf(first, 'ping')) : 'No rule was found for it.',
    remedy:
      'If that is meant, only check that ICMP "fragmentation needed" passes: weave sends it to make containers use smaller packets.',
  });
};

/** Returns the warning about a failed test whose cause is no longer seen. Only a new test can prove the repair. */
const unprovedRepair = (traffic: TrafficTest): RawFinding<'traffic-unproved'> => ({
  id: 'traffic-unproved',
  severity: 'warning',
  peers: [],
  title: `${traffic.failedBefore ? 'An earlier' : 'The last'} traffic test failed`,
  because: traffic.failedBefore
    ? msg`The last test could not test ${listHosts(traffic.failedBefore)}, where an earlier one failed.`
    : 'The hosts have changed since, and only a new test can tell whether that has helped.',
  remedy: msg`Test again: ${consoleCommand('traffic')}`,
});

/** Reports what the last traffic test found, apart from the faults that hosts show at every reading. */
export const reportTrafficFailures = (context: FindingContext) => {
  const { traffic } = context;
  if (!traffic) return [];
  const found = [...reportFailedPairs(context, traffic), ...reportDnsFailures(context, traffic)];
  const failed = failedHosts(traffic);
  const isExplained = () =>
    found.length > 0 ||
    lacksLink(context, traffic) ||
    pathFaults.some((fault) => hostsWithFault(context, fault).length > 0);
  const unproved = unprovedRepair(traffic);
  return [
    ...found,
    ...(failed.length > 0 && !isExplained() ? [unproved] : []),
    ...reportBlockedPings(context, traffic),
  ];
};
