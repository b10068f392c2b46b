import { groupsBy } from '../base/majority.ts';
import { hostsWithVerb, listHosts } from '../base/text/formatting.ts';
import { allHostRefs, msg, shellRef } from '../base/text/message.ts';
import type { Millis } from '../base/time.ts';
import { changedHosts } from '../cluster/cluster-view.ts';
import { describePeer, peerStatus } from '../cluster/describe/peer-status.ts';
import { linkState } from '../cluster/link-states.ts';
import { isInMaintenance } from '../cluster/maintenance.ts';
import type { MissingLink } from '../cluster/missing-links.ts';
import { findWeavePort, firewallPorts } from '../cluster/weave-port.ts';
import type { HostAddress } from '../host/inventory.ts';
import { isBeingChecked, type PeerState } from '../host/peer-state.ts';
import {
  type FindingContext,
  findingAbout,
  findMember,
  type Member,
  membersWhere,
  peersAtFault,
  type RawFinding,
} from './finding.ts';
import { describeDetour, describeUdpPorts } from './network/blocked-udp.ts';
import { describeMissingLinks } from './network/broken-links.ts';
import { type FindingId, traitsOf } from './table.ts';

// Other files report problems (findings) whose cause is known. This one makes sure that no peer that isn't ready goes
// unmentioned. `context.changing` has the hosts on which a change is running.

type Found = RawFinding<FindingId>;

/** Whether a finding explains missing links of its peers. Link faults and critical findings do, unless they opt out. */
const explainsLinks = (finding: Found): boolean => {
  const traits = traitsOf(finding);
  if (traits.explainsLinks === false) return false;
  return traits.isLinkFault === true || finding.severity === 'critical';
};

const reportUnexplainedLinks = (context: FindingContext, links: readonly MissingLink[]): readonly Found[] => {
  const culprits = peersAtFault(context, links);
  const isPending = (from: HostAddress, to: HostAddress) =>
    linkState(findMember(context, from) ?? { reported: null }, to) === 'pending';
  const waitsForUdp = links.some(({ ends: [a, b] }) => isPending(a, b) || isPending(b, a));
  const ports = waitsForUdp
    ? describeUdpPorts(context, culprits)
    : `${firewallPorts(findWeavePort(context, ...culprits))} between these hosts`;
  const evidence = waitsForUdp
    ? 'TCP connects, but no UDP heartbeat has come through yet.'
    : 'Weave runs at both ends. The cause is not known yet.';
  return findingAbout(culprits, {
    id: 'link-missing',
    symptom: 'no-link',
    title: describeMissingLinks(context, links),
    because: `${evidence}${describeDetour(context, links)}`,
    remedy: `A new link needs a few seconds. If this stays, open ${ports}.`,
  });
};

/** Reports peers whose weave says that it is still starting, or runs without address allocation. */
const reportNotReady = (context: FindingContext): readonly Found[] => {
  const degraded = context.peers.filter(
    ({ id, state }) => state === 'degraded' && !context.changing.includes(id),
  );
  const starting = degraded.filter(({ report }) => !report?.ready).map(({ id }) => id);
  const withoutIpam = degraded.filter(({ report }) => report?.ready && !report.ipam).map(({ id }) => id);
  return [
    ...findingAbout(starting, {
      id: 'not-ready',
      title: msg`Weave is still starting on ${listHosts(starting)}`,
      because: 'Its report says that it is not ready.',
      remedy: msg`If this stays, read its log: ${shellRef('docker logs weave')}.`,
    }),
    ...findingAbout(withoutIpam, {
      id: 'not-ready',
      subject: ['no-ipam', ...withoutIpam],
      title: msg`${hostsWithVerb(withoutIpam, 'allocates', 'allocate')} no addresses`,
      because: 'Weave runs there without IP address allocation.',
      remedy: 'Check --ipalloc-range in its launch options.',
    }),
  ];
};

const UNPRIMED = {
  because: 'Weave runs there, and has no address data yet.',
  remedy: msg`A linked peer gets the data within seconds. If this stays, read its log: ${shellRef('docker logs weave')}.`,
};

/** The finding for a peer whose state no other finding explains. */
const BY_STATE: Partial<Record<PeerState, Pick<Found, 'id' | 'because' | 'remedy'>>> = {
  idle: { id: 'not-primed', ...UNPRIMED },
  waiting: { id: 'awaiting-consensus', ...UNPRIMED },
  stopped: {
    id: 'not-ready',
    because: 'Nothing answers for weave, and the host has not been read yet to see why.',
    remedy: 'If this stays, check that the host is up, and its load.',
  },
  silent: {
    id: 'unseen',
    because: 'SSH fails, and no peer has a working link there.',
    remedy: 'Check that the host is up, and the firewalls on the way.',
  },
};

const UNEXPLAINED = {
  id: 'not-ready',
  because: 'The cause is not known yet.',
  remedy: msg`Check the host, and the log of weave there: ${shellRef('docker logs weave')}.`,
} as const;

/** How long the finding for a stopped weave waits for the first reading of its host, which tells the cause. */
const READING_WAIT: Millis = 1_500;

/**
 * Whether it is too early to report a peer, because its host is still being read.
 * The wait is limited, since reading a host that hangs or has lost power takes very long.
 */
const isTooEarly = (peer: Member, now: Millis): boolean =>
  isBeingChecked(peer) && now - (peer.host.since ?? now) < READING_WAIT;

/** Reports peers by their state alone, in one finding for all that show the same status. */
const reportByState = (context: FindingContext, ids: readonly HostAddress[]): readonly Found[] => {
  const peers = context.peers.filter(({ id }) => ids.includes(id) && !context.changing.includes(id));
  return groupsBy(peers, (peer) => peerStatus(peer, context)).flatMap((group) => {
    const [example] = group;
    const explanation = BY_STATE[example.state] ?? UNEXPLAINED;
    if (peerStatus(example, context) === 'down') {
      const title = msg`${hostsWithVerb(group, 'is', 'are')} down`;
      return findingAbout(group, { ...explanation, symptom: 'down', title });
    }
    const title = msg`${listHosts(group)}: ${describePeer(example, context).text}`;
    return findingAbout(group, { ...explanation, title });
  });
};

/** Groups the missing links by the finding that explains them, or undefined. Those of a running change are left out. */
const groupLinksByCause = (context: FindingContext, causes: readonly Found[]) => {
  const { changing, missingLinks } = context;
  const explains = ({ id, peers, culprits = peers }: Found, { ends, atFault }: MissingLink): boolean => {
    // A finding about links must name all ends at fault. Any other cause explains every link of its culprits.
    if (traitsOf({ id }).isLinkFault) return atFault.every((end) => peers.includes(end));
    return ends.some((end) => culprits.includes(end));
  };
  const causeOf = (link: MissingLink) => causes.find((cause) => explains(cause, link));
  return Map.groupBy(
    missingLinks.filter(
      ({ ends, atFault }) =>
        atFault.some((id) => !changing.includes(id)) && !ends.some((id) => isInMaintenance(context, id)),
    ),
    causeOf,
  );
};

/** Returns the peers among `ids` that no warning or critical finding names. */
const withoutReportedPeers = (
  ids: readonly HostAddress[],
  findings: readonly Found[],
): readonly HostAddress[] => {
  const problems = findings.filter(({ severity }) => severity !== 'info');
  const reportedPeers = new Set(problems.flatMap(({ peers }) => peers));
  return ids.filter((id) => !reportedPeers.has(id));
};

/** Adds peers to a finding. Its `subject`, which identifies it, defaults to the original peers and stays the same. */
const withMorePeers = (finding: Found, more: readonly HostAddress[]): Found => ({
  subject: finding.peers,
  ...finding,
  peers: [...finding.peers, ...more],
});

/** Reports the peers among `ids` on which a change is running. */
const reportBeingChanged = (context: FindingContext, ids: readonly HostAddress[]): readonly Found[] => {
  const changing = changedHosts(context.change);
  const beingChanged = ids.filter((id) => changing.includes(id) && !isInMaintenance(context, id));
  return findingAbout(beingChanged, {
    id: 'being-changed',
    severity: 'info',
    subject: changing,
    title: msg`A change is under way on ${allHostRefs(changing)}`,
    because: 'The peer is not ready meanwhile.',
    remedy: 'Wait until the change is finished.',
  });
};

/** Reports the peers among `ids` that finish a restart by themselves. It is a warning, since nobody may be watching. */
const reportRestarting = ({ restarting }: FindingContext, ids: readonly HostAddress[]): readonly Found[] => {
  const peers = ids.filter((id) => restarting.includes(id));
  return findingAbout(peers, {
    id: 'being-changed',
    severity: 'warning',
    title: msg`${hostsWithVerb(peers, 'is', 'are')} still restarting`,
    because:
      'A change has begun a restart of weave there, which needs no console. Until its end, containers there are cut off.',
    remedy: 'Wait, and look again.',
  });
};

/**
 * Completes the findings, so that each peer that isn't ready is named by one.
 * A peer is added to the finding that explains its state.
 * If there is none, its symptom is reported at once: most causes take time to prove, and `status` looks only once.
 */
export const withSymptoms = (context: FindingContext, found: readonly Found[]): readonly Found[] => {
  const { changing } = context;
  const unready = membersWhere(
    context,
    (peer) => peer.state !== 'ready' && (changing.includes(peer.id) || !isTooEarly(peer, context.at)),
  );
  if (unready.length === 0) return found;

  // First report the symptoms: missing links without a known cause, and each weave that says it isn't ready.
  const causes = found.filter(explainsLinks);
  const linksByCause = groupLinksByCause(context, causes);
  const unexplainedLinks = linksByCause.get(undefined) ?? [];
  const all = [...found, ...reportUnexplainedLinks(context, unexplainedLinks), ...reportNotReady(context)];

  // Then look for a finding that explains each peer that is still unmentioned.
  const unreportedPeers = withoutReportedPeers(unready, all);
  // Peers are `idle` or `waiting` until an election has divided the addresses, so a finding about it explains both.
  const election = all.find((finding) => traitsOf(finding).isElection);
  const explanationOf = (id: HostAddress): Found | undefined => {
    if (changing.includes(id)) return undefined;
    if (election && ['idle', 'waiting'].includes(findMember(context, id)?.state ?? '')) return election;
    return causes.find((cause) => linksByCause.get(cause)?.some(({ atFault }) => atFault.includes(id)));
  };
  const peersByExplanation = Map.groupBy(unreportedPeers, explanationOf);
  const unexplainedPeers = peersByExplanation.get(undefined) ?? [];
  const isNoted = (id: HostAddress) =>
    found.some((one) => one.id === 'being-changed' && one.peers.includes(id));
  return [
    ...all.map((finding) => withMorePeers(finding, peersByExplanation.get(finding) ?? [])),
    ...reportByState(context, unexplainedPeers),
    ...reportBeingChanged(
      context,
      unexplainedPeers.filter((id) => !isNoted(id)),
    ),
    ...reportRestarting(context, unexplainedPeers),
  ];
};
