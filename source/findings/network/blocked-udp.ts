import { listHosts } from '../../base/text/formatting.ts';
import { allHostRefs, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { findMissingLink, type MissingLink, type PeerPair } from '../../cluster/missing-links.ts';
import { findWeavePort, udpPorts } from '../../cluster/weave-port.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type FindingContext, findingAbout, inConfigOrder, peersAtFault } from '../finding.ts';
import { listLinks } from './broken-links.ts';

/** How long a link must be pending before UDP counts as blocked. A healthy link is pending for a second or two. */
const PENDING: Millis = 20_000;
/**
 * How long a link may be pending without a firewall: after a restart one can be stuck until weave replaces it, after 60
 * s.
 */
const STUCK: Millis = 75_000;
/** Reports that were read so close together show the same moment. */
const SAME_MOMENT: Millis = 1_000;

/** Returns the links over which UDP is known not to pass, each as the peer that says so and the other end. */
const blockedPairs = (context: FindingContext): readonly PeerPair[] => {
  const members = new Map(context.peers.map((peer) => [peer.id, peer]));
  const stateOf = (from: HostAddress, to: HostAddress) => members.get(from)?.reported?.states.get(to);
  // Heartbeats are confirmed over TCP, so a link with UDP in one direction is established at one end only.
  const isOneWay = (from: HostAddress, to: HostAddress, at: Millis) =>
    stateOf(to, from) === 'established' &&
    Math.abs((members.get(to)?.host.poll?.at ?? 0) - at) <= SAME_MOMENT;
  const pending: PeerPair[] = [];
  for (const [from, links] of context.memory.pending)
    for (const [to, { since, last }] of links) {
      if (stateOf(from, to) !== 'pending') continue;
      const isOverdue = last - since >= PENDING;
      if (isOverdue || isOneWay(from, to, last)) pending.push([from, to]);
    }
  // After a cut network weave also reports `no-forwarders`, but then the peers don't see each other.
  const withoutForwarders = context.brokenLinks.flatMap(({ fault, from, to }): PeerPair[] =>
    fault === 'no-forwarders' && members.get(from)?.reported?.sees.has(to) ? [[from, to]] : [],
  );
  return [...pending, ...withoutForwarders].filter(
    (pair) => !pair.some((id) => context.changing.includes(id)),
  );
};

/** Whether these links are pending, and none for so long that weave has replaced it in vain. */
const mayBeStuck = ({ memory }: FindingContext, pairs: readonly PeerPair[]): boolean =>
  pairs.every(([from, to]) => {
    const pending = memory.pending.get(from)?.get(to);
    return pending !== undefined && pending.last - pending.since < STUCK;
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
  const peers = inConfigOrder(context, ends);
  if (links.length === 1) return msg`UDP between ${allHostRefs(peers, ' and ')} is blocked`;
  const linksOf = Map.groupBy(ends, (id) => id);
  const hasLostAllLinks = (id: HostAddress) => (linksOf.get(id)?.length ?? 0) >= context.reports.length - 1;
  if (culprits.every(hasLostAllLinks)) return msg`UDP is blocked on ${listHosts(culprits)}`;
  const others = peers.filter((id) => !culprits.includes(id));
  if (culprits.length === 1)
    return msg`UDP between ${listHosts(culprits)} and ${listHosts(others)} is blocked`;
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
  // Weave replaces a blocked link every 60 s, so some links of the same host are in another state.
  const linksOfSameHosts = missingLinks.filter(({ atFault }) => atFault.every((id) => culprits.includes(id)));
  const links = [...new Set([...linksOfSameHosts, ...provenLinks])];

  const patience = mayBeStuck(context, pairs)
    ? ' If weave has just restarted, wait a minute first: the link may only be stuck.'
    : '';
  return findingAbout(culprits, {
    id: 'udp-blocked',
    title: titleOf(context, links, culprits),
    because: `TCP connects, but UDP heartbeats are lost.${describeDetour(context, links) || " Containers there can't reach the others."}`,
    remedy: `Open ${describeUdpPorts(context, culprits)}.${patience}`,
  });
};
