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
/** How long a link may be pending without a firewall: after a restart one can be stuck until weave replaces it, after 60 s. */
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
  const pending = [...context.memory.pending].flatMap(([from, links]) =>
    [...links].flatMap(([to, { since, last }]): PeerPair[] =>
      stateOf(from, to) === 'pending' && (last - since >= PENDING || isOneWay(from, to, last))
        ? [[from, to]]
        : [],
    ),
  );
  // After a cut network weave says the same, but then the peers don't see each other.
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

const titleOf = (context: FindingContext, links: readonly MissingLink[], causes: readonly HostAddress[]) => {
  const ends = links.flatMap((link) => link.ends);
  const peers = inConfigOrder(context, ends);
  if (links.length === 1) return msg`UDP between ${allHostRefs(peers, ' and ')} is blocked`;
  const linksOf = Map.groupBy(ends, (id) => id);
  const hasLostAllLinks = (id: HostAddress) => (linksOf.get(id)?.length ?? 0) >= context.reports.length - 1;
  if (causes.every(hasLostAllLinks)) return msg`UDP is blocked on ${listHosts(causes)}`;
  const others = peers.filter((id) => !causes.includes(id));
  if (causes.length === 1) return msg`UDP between ${listHosts(causes)} and ${listHosts(others)} is blocked`;
  return msg`UDP is blocked: ${listLinks(context, links)}`;
};

/** Reports links where TCP connects but UDP is blocked. The title names a host alone only if all its links fail. */
export const reportBlockedUdp = (context: FindingContext) => {
  const { missingLinks } = context;
  const pairs = blockedPairs(context);
  const known = pairs.map(
    ([from, to]): MissingLink =>
      findMissingLink(missingLinks, from, to) ?? { ends: [from, to], atFault: [to] },
  );
  if (known.length === 0) return [];
  const causes = peersAtFault(context, known);
  // Weave replaces a blocked link every 60 s, so some links of the same host are in another state.
  const alike = missingLinks.filter(({ atFault }) => atFault.every((id) => causes.includes(id)));
  const links = [...new Set([...alike, ...known])];

  const patience = mayBeStuck(context, pairs)
    ? ' If weave has just restarted, wait a minute first: the link may only be stuck.'
    : '';
  return findingAbout(causes, {
    id: 'udp-blocked',
    title: titleOf(context, links, causes),
    because: `TCP connects, but UDP heartbeats are lost.${describeDetour(context, links) || " Containers there can't reach the others."}`,
    remedy: `Open ${describeUdpPorts(context, causes)}.${patience}`,
  });
};
