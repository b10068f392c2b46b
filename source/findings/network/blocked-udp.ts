import { listHosts } from '../../base/text/formatting.ts';
import { allHostRefs, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { findMissingLink, type MissingLink, type PeerPair } from '../../cluster/missing-links.ts';
import { isNewlyPending } from '../../cluster/pending-links.ts';
import { findWeavePort, udpPorts } from '../../cluster/weave-port.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type FindingContext, findingAbout, inConfigOrder, peersAtFault } from '../finding.ts';
import { listLinks } from './broken-links.ts';

// Reports links on which TCP works but UDP, which carries the containers' traffic, is blocked.
// A link between two peers starts as a TCP connection. It is `pending` until a UDP heartbeat gets through, and then
// `established`. `memory.pending` records when each link was first (`since`) and most recently (`last`) seen pending.

/** How long a link must be pending before UDP counts as blocked. A healthy link is pending for a second or two. */
const BLOCKED_AFTER: Millis = 20_000;
/**
 * How long a link may be pending although no firewall blocks it. After a restart a link can be stuck until weave
 * replaces it, which takes 60 s. Within this time the finding advises waiting first.
 */
const MAX_STUCK_TIME: Millis = 75_000;
/** Reports that were read so close together show the same moment. */
const SAME_MOMENT: Millis = 1_000;

/** Returns the links over which UDP is known not to pass, each as the peer that says so and the other end. */
const blockedPairs = (context: FindingContext): readonly PeerPair[] => {
  const members = new Map(context.peers.map((peer) => [peer.id, peer]));
  const stateOf = (from: HostAddress, to: HostAddress) => members.get(from)?.reported?.states.get(to);
  // Heartbeats are confirmed over TCP, so a link with UDP in one direction is established at one end only.
  const isOneWay = (from: HostAddress, to: HostAddress, seenPendingAt: Millis) => {
    if (stateOf(to, from) !== 'established') return false;
    const seenEstablishedAt = members.get(to)?.host.poll?.at ?? 0;
    return Math.abs(seenEstablishedAt - seenPendingAt) <= SAME_MOMENT;
  };
  const pending: PeerPair[] = [];
  for (const [from, links] of context.memory.pending)
    for (const [to, { since, last }] of links) {
      if (stateOf(from, to) !== 'pending') continue;
      const isOverdue = last - since >= BLOCKED_AFTER;
      // The two ends of a new link get their first heartbeat at different times.
      const isNew = isNewlyPending(context.memory.pending, from, to);
      if (isOverdue || (!isNew && isOneWay(from, to, last))) pending.push([from, to]);
    }
  // Weave reports `no-forwarders` when no UDP transport of a link works. It also does so after a cut network, but
  // then the peers don't see each other.
  const withoutForwarders = context.brokenLinks.flatMap(({ fault, from, to }): PeerPair[] =>
    fault === 'no-forwarders' && members.get(from)?.reported?.sees.has(to) ? [[from, to]] : [],
  );
  // Links are expected to fail on a host that is under maintenance.
  return [...pending, ...withoutForwarders].filter(
    (pair) => !pair.some((id) => context.changing.includes(id)),
  );
};

/** Whether these links are pending, each so briefly that weave may still cure it by replacing it. */
const mayBeStuck = ({ memory }: FindingContext, pairs: readonly PeerPair[]): boolean =>
  pairs.every(([from, to]) => {
    const pending = memory.pending.get(from)?.get(to);
    return pending !== undefined && pending.last - pending.since < MAX_STUCK_TIME;
  });

/** Whether both ends have a link to a third peer, through which weave routes their traffic. */
const hasDetour = ({ peers, missingLinks }: FindingContext, { ends }: MissingLink): boolean =>
  peers.some(({ id, reported }) =>
    ends.every(
      (end) => reported?.states.get(end) === 'established' && !findMissingLink(missingLinks, id, end),
    ),
  );

/**
 * Returns a sentence, with a leading space, that says that traffic takes a detour through other peers. Returns an empty
 * text unless each of these links has such a detour.
 */
export const describeDetour = (context: FindingContext, links: readonly MissingLink[]): string =>
  links.every((link) => hasDetour(context, link)) ? ' Traffic takes a detour through other peers.' : '';

/** Names what a firewall must allow for UDP between these peers, as text that continues "Open ". */
export const describeUdpPorts = (context: FindingContext, peers: readonly HostAddress[]): string =>
  `${udpPorts(findWeavePort(context, ...peers))} between these hosts (and ESP if encrypted)`;

const titleOf = (
  context: FindingContext,
  links: readonly MissingLink[],
  culprits: readonly HostAddress[],
) => {
  const ends = links.flatMap((link) => link.ends);
  const affectedPeers = inConfigOrder(context, ends);
  if (links.length === 1) return msg`UDP between ${allHostRefs(affectedPeers, ' and ')} is blocked`;
  const linksOf = Map.groupBy(ends, (id) => id);
  const otherPeerCount = context.reports.length - 1;
  const hasLostAllLinks = (id: HostAddress) => (linksOf.get(id)?.length ?? 0) >= otherPeerCount;
  if (culprits.every(hasLostAllLinks)) return msg`UDP is blocked on ${listHosts(culprits)}`;
  const partners = affectedPeers.filter((id) => !culprits.includes(id));
  if (culprits.length === 1)
    return msg`UDP between ${listHosts(culprits)} and ${listHosts(partners)} is blocked`;
  return msg`UDP is blocked: ${listLinks(context, links)}`;
};

/** Reports links where TCP connects but UDP is blocked. The title names a host alone only if all its links fail. */
export const reportBlockedUdp = (context: FindingContext) => {
  const { missingLinks } = context;
  const pairs = blockedPairs(context);
  const provenLinks = pairs.map(
    ([from, to]): MissingLink =>
      findMissingLink(missingLinks, from, to) ?? { ends: [from, to], atFault: [to] },
  );
  if (provenLinks.length === 0) return [];
  const culprits = peersAtFault(context, provenLinks);
  // Weave replaces a blocked link every 60 s, so not all blocked links of a host are pending at once.
  // Its other missing links are therefore counted as blocked, too.
  const linksOfSameHosts = missingLinks.filter(({ atFault }) => atFault.every((id) => culprits.includes(id)));
  const links = [...new Set([...linksOfSameHosts, ...provenLinks])];

  const adviceToWait = mayBeStuck(context, pairs)
    ? ' If weave has just restarted, wait a minute first: the link may only be stuck.'
    : '';
  const consequence = describeDetour(context, links) || " Containers there can't reach the others.";
  return findingAbout(culprits, {
    id: 'udp-blocked',
    title: titleOf(context, links, culprits),
    because: `TCP connects, but UDP heartbeats are lost.${consequence}`,
    remedy: `Open ${describeUdpPorts(context, culprits)}.${adviceToWait}`,
  });
};
