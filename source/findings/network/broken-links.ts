import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { hostsWithVerb, listHosts, plural } from '../../base/text/formatting.ts';
import {
  allHostRefs,
  hostRef,
  joinMessages,
  type Message,
  msg,
  shellRef,
  uniqueMessages,
} from '../../base/text/message.ts';
import type { MissingLink } from '../../cluster/missing-links.ts';
import { findWeavePort, firewallPorts } from '../../cluster/weave-port.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isAtConnectionLimit } from '../../host/startup/connection-limit.ts';
import { type ConnectionFault, OWN_FAULTS } from '../../weave/peer-report.ts';
import {
  type BrokenLink,
  type FindingContext,
  findingAbout,
  findMember,
  inConfigOrder,
  linkErrorText,
  type Member,
  peersAtFault,
  type RawFinding,
  suspectEnd,
  toMissingLink,
} from '../finding.ts';

// Findings about links between peers that weave can't make. A `BrokenLink` is one peer's error (`fault`) about its link
// to another. A `MissingLink` is a pair of peers without a working link, with or without an error, and names the ends
// that are probably at fault.

const FINDING_BY_TCP_FAULT = {
  refused: 'tcp-refused',
  reset: 'tcp-refused',
  timeout: 'tcp-timeout',
  'no-route': 'tcp-no-route',
} as const;
type TcpFindingId = (typeof FINDING_BY_TCP_FAULT)[keyof typeof FINDING_BY_TCP_FAULT];

/**
 * The errors with which weave itself refuses a link because the two peers don't match. Other files report these.
 * After one of them it also reports that the connection was reset.
 */
const MISMATCH_FAULTS: readonly ConnectionFault[] = [
  'seeded-apart',
  'range-mismatch',
  'ring-conflict',
  'name-collision',
  'password',
  'version',
  'clock',
];

/** The advice for each error that `reportRefusedLinks` reports. `other` is any error that is not recognized. */
const REMEDIES: Partial<Record<ConnectionFault, (link: BrokenLink) => Message>> = {
  'bad-ring': ({ from, to }) =>
    msg`${hostRef(from)} rejects the address data of ${hostRef(to)}. Compare weave status ipam on both, and reset the one that differs from the other peers.`,
  'no-overlay': () => 'They share no way to carry packets. Launch both with --awsvpc, or neither.',
  'no-files': ({ from }) =>
    msg`Weave on ${hostRef(from)} has run out of file descriptors. Raise Docker's default ulimit nofile, then restart weave there.`,
  'no-source': ({ from }) =>
    msg`Weave on ${hostRef(from)} dials from an address that the host doesn't have. Correct --host, then restart weave there.`,
  'not-weave': ({ to }) =>
    msg`Another program answers on weave's port of ${hostRef(to)}. Find it there: ${shellRef('ss -ltnp')}.`,
  flavour: () => 'These are different builds of weave. Install the same release on both.',
  'too-large': () =>
    'Check that both run the same release, and that no proxy changes the traffic between them.',
  other: ({ from, to }) =>
    msg`Read the log of weave on ${hostRef(from)} and ${hostRef(to)}: ${shellRef('docker logs weave')}.`,
};

/** How many links a title names. */
const MAX_NAMED_LINKS = 3;

/** Formats each link as `h1 to h3`. The ends are put in config order, so that both directions count as one link. */
const formatPairs = ({ directory: { ids } }: FindingContext, links: readonly MissingLink[]) => {
  const place = new Map(ids.map((id, index) => [id, index]));
  const inOrder = (a: HostAddress, b: HostAddress) => (place.get(a) ?? 0) - (place.get(b) ?? 0);
  return uniqueMessages(links.map(({ ends }) => allHostRefs(ends.toSorted(inOrder), ' to ')));
};

/** Lists links by their ends, as in `h1 to h3, h2 to h4`. After the third it says only how many more there are. */
export const listLinks = (context: FindingContext, links: readonly MissingLink[]): Message => {
  const pairs = formatPairs(context, links);
  const named = joinMessages(pairs.slice(0, MAX_NAMED_LINKS), ', ');
  const more = pairs.length - MAX_NAMED_LINKS;
  return more > 0 ? msg`${named} and ${more} more` : named;
};

/**
 * Returns a title for missing links: `No link between h1 and h3`, `h5 has no link to h1 h2`, or `2 links are missing:
 * h1 to h3, h2 to h4`.
 */
export const describeMissingLinks = (context: FindingContext, links: readonly MissingLink[]): Message => {
  const culprits = peersAtFault(context, links);
  const ends = links.flatMap((link) => link.ends);
  const others = inConfigOrder(context, ends).filter((id) => !culprits.includes(id));
  const { length: count } = formatPairs(context, links);
  if (count === 1 && others.length === 0) return msg`No link between ${allHostRefs(culprits, ' and ')}`;
  const isEveryCombination = count === culprits.length * others.length;
  if (culprits.length === 1 || isEveryCombination)
    return msg`${hostsWithVerb(culprits, 'has', 'have')} no link to ${listHosts(others)}`;
  return msg`${plural(count, 'link is', 'links are')} missing: ${listLinks(context, links)}`;
};

/**
 * Returns a title for broken links. It also names the other missing links of the peers at fault, because at any moment
 * weave reports an error for only some of a peer's missing links.
 */
const describeBrokenLinks = (context: FindingContext, links: readonly BrokenLink[]): Message => {
  const culprits = peersAtFault(context, links);
  const linksOfSameHosts = context.missingLinks.filter(({ atFault }) =>
    atFault.every((id) => culprits.includes(id)),
  );
  return describeMissingLinks(context, [
    ...linksOfSameHosts,
    ...links.map((link) => toMissingLink(context, link)),
  ]);
};

/** Whether both peers are known to run with different passwords. Weave may report only a reset connection then. */
export const differInPassword = (context: FindingContext, a: HostAddress, b: HostAddress): boolean => {
  const memberA = findMember(context, a);
  const memberB = findMember(context, b);
  const differ = <T>(ours: T | null | undefined, theirs: T | null | undefined) =>
    ours != null && theirs != null && ours !== theirs;
  return (
    differ(memberA?.report?.encryption, memberB?.report?.encryption) ||
    differ(memberA?.facts?.file.runningPasswordDigest, memberB?.facts?.file.runningPasswordDigest)
  );
};

/** Returns the peers that lack a link and are at weave's connection limit, by its error or by counting links. */
const peersAtLimit = memoize(
  ({ peers, brokenLinks, missingLinks }: FindingContext): readonly HostAddress[] => {
    const reportingLimit = new Set(
      brokenLinks.filter(({ fault }) => fault === 'limit').map(({ from }) => from),
    );
    const withMissingLink = new Set(missingLinks.flatMap(({ ends }) => ends));
    const isFull = (peer: Member) => {
      if (reportingLimit.has(peer.id)) return true;
      if (!withMissingLink.has(peer.id)) return false;
      // A pending link (one that waits for UDP) counts as missing, although the peer has accepted its connection.
      const connections = peer.links.established + (peer.reported?.pending.length ?? 0);
      return connections < peer.links.expected && isAtConnectionLimit(peer);
    };
    return peers.filter(isFull).map(({ id }) => id);
  },
);

/** Returns `critical` if both ends of one of these links run, and don't even reach each other through other peers. */
const severityOf = (context: FindingContext, links: readonly MissingLink[]) => {
  const cannotSee = (from: HostAddress, to: HostAddress) =>
    findMember(context, from)?.reported?.sees.has(to) === false;
  return links.some(({ ends: [a, b] }) => cannotSee(a, b) && cannotSee(b, a)) ? 'critical' : 'warning';
};

/** Reports the links that are missing because of weave's connection limit. */
const reportConnectionLimit = (context: FindingContext) => {
  const full = peersAtLimit(context);
  const refusals = context.brokenLinks.filter(({ fault }) => fault === 'limit');
  const links = [
    ...context.missingLinks.filter(({ ends }) => ends.some((id) => full.includes(id))),
    ...refusals.map((link) => toMissingLink(context, link)),
  ];
  if (links.length === 0) return [];
  const culprits = peersAtFault(context, links);
  const evidence = refusals[0] ? msg` ${linkErrorText(refusals[0])}.` : '';
  return findingAbout(culprits, {
    id: 'link-refused',
    severity: severityOf(context, links),
    subject: ['limit', ...culprits],
    symptom: 'no-link',
    title: describeMissingLinks(context, links),
    because: msg`${hostsWithVerb(full, 'is', 'are')} at weave's connection limit.${evidence}`,
    remedy: msg`Give weave launch --conn-limit ${2 * context.peers.length} or more on all peers, then restart them with --together.`,
  });
};

/**
 * Whether weave itself refuses at least one link between two groups of peers, as for a different password or version.
 * The network is not the cause then.
 */
export const isRefused = (
  context: FindingContext,
  ours: readonly HostAddress[],
  theirs: readonly HostAddress[],
): boolean => {
  const crosses = (a: HostAddress, b: HostAddress) => ours.includes(a) && theirs.includes(b);
  const hasRefusal = context.brokenLinks.some(
    ({ fault, from, to }) =>
      [...MISMATCH_FAULTS, ...OWN_FAULTS].includes(fault) && (crosses(from, to) || crosses(to, from)),
  );
  const isFull = (side: readonly HostAddress[]) =>
    side.length > 0 && side.every((id) => peersAtLimit(context).includes(id));
  if (hasRefusal || isFull(ours) || isFull(theirs)) return true;
  return ours.some((a) => theirs.some((b) => differInPassword(context, a, b)));
};

/** Returns a test of whether a link has an end in common with a link that has any of these faults. */
const sharesEndWithFault = ({ brokenLinks }: FindingContext, faults: readonly string[]) => {
  const ends = new Set(
    brokenLinks.flatMap(({ fault, from, to }) => (faults.includes(fault) ? [from, to] : [])),
  );
  return ({ from, to }: BrokenLink): boolean => ends.has(from) || ends.has(to);
};

/** Reports links that fail for another reason than the network, such as weave's connection limit. */
export const reportRefusedLinks = (context: FindingContext) => {
  const hasEndWithMismatch = sharesEndWithFault(context, MISMATCH_FAULTS);
  const findingsPerFault = Object.entries(REMEDIES).flatMap(([fault, remedy]) => {
    // An unrecognized error on a peer with a mismatch is taken for an effect of that mismatch.
    const links = context.brokenLinks.filter(
      (link) => link.fault === fault && !(fault === 'other' && hasEndWithMismatch(link)),
    );
    const [example] = links;
    if (example === undefined) return [];
    const culprits = peersAtFault(context, links);
    const missing = links.map((link) => toMissingLink(context, link));
    return findingAbout(culprits, {
      id: 'link-refused',
      severity: fault === 'other' ? 'warning' : severityOf(context, missing),
      subject: [fault, ...culprits],
      symptom: 'no-link',
      title: describeBrokenLinks(context, links),
      because: msg`${linkErrorText(example)}.`,
      remedy: remedy(example),
    });
  });
  return [...reportConnectionLimit(context), ...findingsPerFault];
};

/** Reports links whose TCP connection fails: it is refused, times out, or has no route. */
export const reportTcpFailures = (context: FindingContext) => {
  const { peers, brokenLinks } = context;
  const hasEndWithRefusal = sharesEndWithFault(context, [...MISMATCH_FAULTS, ...Object.keys(REMEDIES)]);
  const hasEndAtLimit = ({ from, to }: BrokenLink) =>
    [from, to].some((id) => peersAtLimit(context).includes(id));
  const hasOtherCause = (link: BrokenLink): boolean => {
    // When weave turns a link down, the other end sees a reset connection, although the network is fine.
    const isResetByWeave = link.fault === 'reset' && (hasEndWithRefusal(link) || hasEndAtLimit(link));
    if (isResetByWeave) return true;
    // A stopped weave has a finding of its own.
    return findMember(context, suspectEnd(context, link))?.state === 'stopped';
  };

  const idByFault = new Map(Object.entries(FINDING_BY_TCP_FAULT));
  const findings: RawFinding<TcpFindingId>[] = [];
  const reportedPeers = new Set<HostAddress>();
  const isUp = (link: BrokenLink) => findMember(context, suspectEnd(context, link))?.report != null;
  // A host that runs and is cut off must not share the finding of one that is down.
  const groups = [...new Set(idByFault.values())].flatMap((id) =>
    groupsBy(
      brokenLinks.filter((link) => idByFault.get(link.fault) === id && !hasOtherCause(link)),
      isUp,
    ).map((links) => ({ id, links })),
  );
  for (const { id, links } of groups) {
    const [example] = links;
    const culprits = peersAtFault(context, links);
    // Peers may report different errors about the same host: one finding is enough.
    if (culprits.every((peer) => reportedPeers.has(peer))) continue;
    for (const peer of culprits) reportedPeers.add(peer);

    // If their weave answers the console, the fault is between the hosts.
    const areCulpritsUp = peers
      .filter((peer) => culprits.includes(peer.id))
      .every(({ report }) => report !== null);
    const port = findWeavePort(context, example.from, example.to);
    const found = findingAbout(culprits, {
      id,
      symptom: areCulpritsUp ? 'no-link' : 'down',
      title: areCulpritsUp
        ? describeBrokenLinks(context, links)
        : msg`${hostsWithVerb(culprits, 'is', 'are')} down`,
      because: msg`${linkErrorText(example)}.`,
      remedy: areCulpritsUp
        ? `Open ${firewallPorts(port)} between these hosts. Links come back by themselves.`
        : `Check that the host is up, and that ${port}/tcp is open.`,
    });
    findings.push(...found);
  }
  return findings;
};
