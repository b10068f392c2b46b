import type { PeerId } from '../cluster/inventory.ts';
import type { ConnectionFault } from '../cluster/peer-report.ts';
import { firewallPorts, portOf, udpPorts } from '../cluster/weave-port.ts';
import { names, plural, say } from '../text/words.ts';
import {
  about,
  type BrokenLink,
  causesOf,
  type FindingContext,
  type Found,
  inOrder,
  likelyCause,
  linkErrorText,
} from './finding.ts';

/** A healthy link is pending for seconds. Weave replaces a blocked one after 60 s by another pending one. */
const PENDING = 60_000;

const TCP = ['tcp-refused', 'tcp-timeout', 'tcp-no-route'] as const;

const ID: Readonly<Partial<Record<ConnectionFault, (typeof TCP)[number]>>> = {
  refused: 'tcp-refused',
  reset: 'tcp-refused',
  timeout: 'tcp-timeout',
  'no-route': 'tcp-no-route',
};

/** After one of these weave also reports that the connection was reset. */
const REFUSALS: readonly ConnectionFault[] = [
  'seeded-apart',
  'range-mismatch',
  'ring-conflict',
  'name-collision',
  'password',
  'version',
  'clock',
];

/** Reasons of weave itself that no rule about the hosts explains. */
const REMEDIES: Partial<Record<ConnectionFault, (link: BrokenLink) => string>> = {
  limit: ({ from }) => `Raise --conn-limit on ${from} above the number of peers, then restart weave there.`,
  'not-weave': ({ to }) => `Another program answers on weave's port of ${to}. Find it there: ss -ltnp.`,
  flavour: () => 'These are different builds of weave. Install the same release on both.',
  'too-large': () =>
    'Check that both run the same release, and that no proxy changes the traffic between them.',
  other: ({ from, to }) => `Read the log of weave on ${from} and ${to}: docker logs weave.`,
};

/** How many links a title names. */
const NAMED = 3;

/** `h5 has no link to h1 h2`, or `2 links are missing: h1 to h3, h2 to h4` where some of them are there. */
const missingLinks = (context: FindingContext, links: readonly BrokenLink[]): string => {
  const causes = causesOf(context, links);
  const ends = links.flatMap(({ from, to }) => [from, to]);
  const others = inOrder(context, ends).filter((id) => !causes.includes(id));
  const place = new Map(context.directory.ids.map((id, index) => [id, index]));
  const placeOf = (id: PeerId) => place.get(id) ?? 0;
  const pairs = new Set(
    links.map(({ from, to }) => [from, to].sort((a, b) => placeOf(a) - placeOf(b)).join(' to ')),
  );
  if (causes.length === 1 || pairs.size === causes.length * others.length)
    return `${say(causes, 'has', 'have')} no link to ${names(others)}`;
  const more = pairs.size > NAMED ? ` and ${pairs.size - NAMED} more` : '';
  return `${plural(pairs.size, 'link is', 'links are')} missing: ${[...pairs].slice(0, NAMED).join(', ')}${more}`;
};

/** Whether a link has an end in common with one that has any of these faults. */
const nextTo = ({ brokenLinks }: FindingContext, faults: readonly string[]) => {
  const ends = new Set(
    brokenLinks.flatMap(({ fault, from, to }) => (faults.includes(fault) ? [from, to] : [])),
  );
  return ({ from, to }: BrokenLink): boolean => ends.has(from) || ends.has(to);
};

/** A link fails for a reason that is no closed port. */
export const refusedLinks = (context: FindingContext): readonly Found[] => {
  const isExplained = nextTo(context, REFUSALS);
  return Object.entries(REMEDIES).flatMap(([fault, remedy]) => {
    const links = context.brokenLinks.filter(
      (link) => link.fault === fault && !(fault === 'other' && isExplained(link)),
    );
    const [example] = links;
    if (example === undefined) return [];
    return about(causesOf(context, links), {
      id: 'link-refused',
      title: missingLinks(context, links),
      because: `${linkErrorText(example)}.`,
      remedy: remedy(example),
    });
  });
};

/** No weave answers at the other end of a link. */
export const noLinks = (context: FindingContext): readonly Found[] => {
  const { peers, brokenLinks } = context;
  const isExplained = nextTo(context, [...REFUSALS, ...Object.keys(REMEDIES)]);
  const isNoise = (link: BrokenLink): boolean => link.fault === 'reset' && isExplained(link);
  const isStopped = (id: PeerId): boolean => peers.some((peer) => peer.id === id && peer.state === 'stopped');
  const down = new Set<PeerId>();
  return TCP.flatMap((id) => {
    const links = brokenLinks.filter(
      (link) => ID[link.fault] === id && !isNoise(link) && !isStopped(likelyCause(context, link)),
    );
    const [example] = links;
    if (example === undefined) return [];
    const causes = causesOf(context, links);
    // If weave answers us, the fault is between the hosts.
    const isUp = peers.every((peer) => peer.report !== null || !causes.includes(peer.id));
    // Each peer may say it in other words: one finding is enough.
    if (!isUp && causes.every((peer) => down.has(peer))) return [];
    if (!isUp) for (const peer of causes) down.add(peer);
    const port = portOf(context, example.from, example.to);
    return about(causes, {
      id,
      title: isUp ? missingLinks(context, links) : `${say(causes, 'is', 'are')} down`,
      because: `${linkErrorText(example)}.`,
      remedy: isUp
        ? `Open ${firewallPorts(port)} between these hosts. Links come back by themselves.`
        : `Check that the host is up, and that ${port}/tcp is open.`,
    });
  });
};

type Pair = readonly [PeerId, PeerId];

/** Peers see each other by TCP, but containers don't reach each other. */
export const udpBlocked = (context: FindingContext): readonly Found[] => {
  const { peers, brokenLinks } = context;
  const reported = new Map(peers.map((peer) => [peer.id, peer.reported]));
  const pending = [...context.memory.pending].flatMap(([from, links]) =>
    [...links].flatMap(([to, { since, last }]): Pair[] =>
      last - since >= PENDING && reported.get(from)?.states.get(to) === 'pending' ? [[from, to]] : [],
    ),
  );
  // After a cut network weave says the same, but then the peers don't see each other.
  const blocked = brokenLinks.flatMap(({ fault, from, to }): Pair[] =>
    fault === 'no-forwarders' && reported.get(from)?.sees.has(to) ? [[from, to]] : [],
  );
  const causes = inOrder(context, likelyCauses([...pending, ...blocked]));
  return about(causes, {
    id: 'udp-blocked',
    title: `UDP is blocked on ${names(causes)}`,
    because: "The links stay pending, so containers there can't reach others.",
    remedy: `Open ${udpPorts(portOf(context, ...causes))} between these hosts (and ESP if encrypted).`,
  });
};

/** The fewest peers that explain all pairs: greedy, the most frequent first. */
const likelyCauses = (pairs: readonly Pair[]): readonly PeerId[] => {
  const others = new Map<PeerId, Set<PeerId>>();
  for (const [a, b] of pairs) {
    others.set(a, (others.get(a) ?? new Set()).add(b));
    others.set(b, (others.get(b) ?? new Set()).add(a));
  }
  const [worst] = [...others].sort((a, b) => b[1].size - a[1].size)[0] ?? [];
  return worst === undefined ? [] : [worst, ...likelyCauses(pairs.filter((pair) => !pair.includes(worst)))];
};
