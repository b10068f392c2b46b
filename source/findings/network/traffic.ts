import { groupsBy } from '../../base/majority.ts';
import { consoleCommand, msg } from '../../base/text/message.ts';
import { findMissingLink } from '../../cluster/missing-links.ts';
import {
  dnsFailureTitle,
  type FailureGroup,
  failureTitle,
  groupFailures,
} from '../../cluster/traffic/failures.ts';
import { isDnsFailure, type TrafficFailure, type TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import { type FindingContext, findingAbout, inConfigOrder, suggestRestart } from '../finding.ts';
import { describeUdpPorts } from './blocked-udp.ts';

const TEST_AGAIN = msg`Then test again: ${consoleCommand('traffic')}`;

/** The id of the finding for each way in which traffic fails. */
const FAILURE_IDS = {
  none: 'traffic-blocked',
  lossy: 'traffic-lossy',
  'no-large': 'traffic-large-packets',
  'no-tcp': 'traffic-tcp-blocked',
} as const satisfies Record<TrafficFailure, string>;

/** Whether no packet came back because weave has no link between the hosts. */
const lacksLink = (context: FindingContext, { failure, hosts, partners }: FailureGroup): boolean =>
  failure === 'none' &&
  hosts.some((id) =>
    (partners ?? context.directory.ids).some((other) => findMissingLink(context.missingLinks, id, other)),
  );

/** Returns the evidence and the advice for failed pairs whose hosts show no fault themselves. */
const diagnose = (context: FindingContext, group: FailureGroup): [because: string, remedy: string] => {
  const udp = describeUdpPorts(context, group.hosts);
  switch (group.failure) {
    case 'none':
      return lacksLink(context, group)
        ? [
            'No test packet came back, and weave has no working link between these hosts.',
            'Repair that link first. Another finding names the cause.',
          ]
        : [
            'No test packet came back, although weave says that its links are up. Either a filter on a host drops the packets, or UDP between the hosts is lost, which weave notices only after a minute.',
            `Look for the filter with iptables-save, nft list ruleset and ebtables -L. If there is none, open ${udp}.`,
          ];
    case 'lossy':
      return [
        'At least 2 of 10 test packets were lost, twice in a row.',
        'Look for packet loss between the hosts (ip -s link, tc qdisc), and for high load on them.',
      ];
    case 'no-large':
      return [
        'Small packets pass and large ones vanish, so connections open and then hang. The MTU of the network is smaller than weave has measured.',
        'Correct the MTU of the network between the hosts, or the filter that drops large UDP packets. If you cannot, restart weave on one side, so that it measures the path again.',
      ];
    case 'no-tcp':
      return [
        'Pings pass, but TCP gets no answer.',
        'Look for rules that match TCP in the chains FORWARD and DOCKER-USER (iptables -S), and in nft list ruleset.',
      ];
  }
};

/** Reports hosts where weaveDNS doesn't work. A full conntrack table and a firewall that drops lookups have their own findings. */
const reportDnsFailures = ({ hosts }: TrafficTest) =>
  groupsBy(
    hosts.filter(
      ({ dns, faults }) => isDnsFailure(dns) && !faults.includes('conntrack') && !faults.includes('lookups'),
    ),
    ({ dns }) => dns,
  ).flatMap((same) =>
    findingAbout(same, {
      id: 'dns-fails',
      severity: 'critical',
      symptom: 'no-dns',
      title: dnsFailureTitle(same),
      because:
        same[0].dns === 'silent'
          ? 'weaveDNS does not answer a lookup there.'
          : 'weaveDNS denies a name that weave has.',
      remedy: msg`Restart weave there, which also adds its firewall rules again. ${TEST_AGAIN}`,
      suggestedChange: suggestRestart(same[0].id),
    }),
  );

/** Reports what the last traffic test found, apart from the faults that hosts show at every reading. */
export const reportTrafficFailures = (context: FindingContext) => {
  const { traffic } = context;
  if (!traffic) return [];

  return [
    ...groupFailures(traffic).flatMap((found) => {
      const partners = found.partners && inConfigOrder(context, found.partners);
      const group = { ...found, hosts: inConfigOrder(context, found.hosts), partners };
      if (group.hosts.length === 0 || group.partners?.length === 0) return [];
      const [because, remedy] = diagnose(context, group);
      return findingAbout([...group.hosts, ...(group.partners ?? [])], {
        id: FAILURE_IDS[group.failure],
        severity: 'critical',
        subject: [`${group.hosts} to ${group.partners ?? 'all'}`],
        symptom: group.failure === 'none' && !group.partners ? 'cut-off' : undefined,
        title: failureTitle(group),
        because,
        remedy: msg`${remedy} ${TEST_AGAIN}`,
        ...(lacksLink(context, group) && { isEffect: true }),
      });
    }),
    ...reportDnsFailures(traffic),
  ];
};
