import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import { groupByOwnership } from '../../cluster/ipam/owners.ts';
import { isProvenConflict, type RingConflict } from '../../cluster/ipam/ring-conflicts.ts';
import type { LinkFault } from '../../cluster/link-states.ts';
import { countContainers } from '../../host/containers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  type Advice,
  excerpt,
  type FindingContext,
  findMember,
  inConfigOrder,
  type RawFinding,
  suggestChange,
  suggestRestart,
} from '../finding.ts';

// Each peer has a copy of the ring, and gossip keeps the copies alike. A `RingConflict` is a range, named by its first
// address (`token`), on which they differ in one of three ways:
// - `two-owners`: they name different owners, and neither entry is newer.
// - `claimed`: the old owner still uses a range that others say it has lost. It is the first of the conflict's `peers`.
// - `stuck`: gossip fails to update the copies of the conflict's `peers`.

/** Returns the peers that name another owner of a range than the majority does; none if no majority agrees. */
const minorityAbout = (context: FindingContext, token: string): readonly HostAddress[] => {
  const [largestSide = [], ...others] = groupByOwnership(context.reports, token).sides;
  const minority = others.flat().map(({ id }) => id);
  return largestSide.length >= context.quorum.mesh.majority ? inConfigOrder(context, minority) : [];
};

/**
 * Whether gossip may still be spreading the news of a range's new owner. If so, the peers in the minority are not wrong
 * but the first to know, and must not be reset.
 */
const isSpreading = (
  context: FindingContext,
  { lasts: hasOutlastedGossip, token, peers: [oldOwner = ''] }: RingConflict,
): boolean => {
  const minority = minorityAbout(context, token);
  if (hasOutlastedGossip || minority.includes(oldOwner)) return false;
  // A clique is a group of peers that see each other, so gossip can pass within it.
  const oldOwnersClique = context.quorum.mesh.cliques.find((clique) => clique.includes(oldOwner)) ?? [];
  return minority.some((id) => oldOwnersClique.includes(id));
};

/** Returns the peers whose data about a range is probably the wrong one. */
const suspectsOf = (
  context: FindingContext,
  { kind, token, peers }: RingConflict,
): readonly HostAddress[] => {
  // The peers with old data are wrong even if they are the majority.
  if (kind === 'stuck') return peers;
  const minority = minorityAbout(context, token);
  if (minority.length > 0) return minority;
  // No majority decides. Of two equal owners either may be wrong, so every peer that reports a ring is suspect.
  if (kind === 'two-owners') return context.space.rings.flatMap(({ reporters }) => reporters);
  const [oldOwner] = peers;
  return oldOwner === undefined ? [] : [oldOwner];
};

/** Of two equally large sides, returns the one that is known to have fewer containers. A larger side is never reset. */
const cheaperSide = (context: FindingContext, { kind, token }: RingConflict) => {
  const [one, other, third] = groupByOwnership(context.reports, token).sides;
  if (kind !== 'two-owners' || !one || !other || third || one.length !== other.length) return null;
  // A living peer that doesn't answer may make either side the larger one.
  if (context.peers.some(({ report, seenBy }) => !report && seenBy.length > 0)) return null;
  let surplus = 0;
  for (const peer of [...one, ...other]) {
    const containers = findMember(context, peer.id)?.facts?.containers;
    if (!containers?.known) return null;
    surplus += countContainers(containers.value) * (one.includes(peer) ? 1 : -1);
  }
  if (surplus === 0) return null;
  return surplus < 0 ? one : other;
};

/** Advises a reset only once it is certain that there is a conflict, and which side is the smaller one. */
const adviseOnConflict = (
  context: FindingContext,
  conflict: RingConflict | undefined,
  isCertain: boolean,
): Advice => {
  if (!isCertain)
    return {
      remedy:
        'Check again in a minute: a running change looks the same. Make no other change until this is gone.',
    };
  if (conflict && isSpreading(context, conflict))
    return {
      remedy:
        'Make no other change. Check again in a minute: the other peers may not know the new owner yet.',
    };
  const cheaper = conflict && cheaperSide(context, conflict);
  if (cheaper)
    return {
      remedy: msg`Make no other change. Both sides are equally large. Reset weave only on ${listHosts(cheaper)}, where fewer containers lose the network.`,
    };
  return {
    remedy: 'Make no other change. Reset weave on the smaller side only. Its containers lose the network.',
    suggestedChange: conflict && suggestChange(resetPeer.kind, minorityAbout(context, conflict.token)[0]),
  };
};

/** Reports peers that gossip fails to update. */
const reportOutdatedPeers = (
  context: FindingContext,
  peers: readonly HostAddress[],
  evidence: Message,
): RawFinding<'ring-divergence'> | [] => {
  // Gossip stops at a cut network before weave notices it. The missing links are the finding then.
  const lacksLink = context.missingLinks.some(({ ends }) => ends.some((id) => peers.includes(id)));
  if (lacksLink) return [];
  return {
    id: 'ring-divergence',
    severity: 'warning',
    peers,
    subject: ['outdated', ...peers],
    title: msg`Old address data: ${listHosts(peers)}`,
    because: msg`${evidence} Updates from the other peers don't arrive there.`,
    remedy: msg`Do not reset any peer. Restart weave on ${listHosts(peers)}, one after the other: each gets the new data when it connects.`,
    suggestedChange: suggestRestart(peers[0]),
  };
};

/**
 * Reports that the peers disagree on who owns addresses, so that two containers may get the same one.
 * If gossip only fails to update some peers, the finding is a warning about old address data.
 */
export const reportAddressConflicts = (context: FindingContext): RawFinding<'ring-divergence'> | [] => {
  const { conflicts, faults } = context;
  // Weave itself refuses a link to a peer whose ring conflicts with its own.
  const refusals = faults.filter(({ fault }) => fault === 'ring-conflict');
  const [firstConflict] = conflicts;
  const because = describeEvidence(context, firstConflict, refusals[0]);
  if (because === undefined) return [];
  const isCertain = refusals.length > 0 || conflicts.some(isProvenConflict);
  const peers = inConfigOrder(context, [
    ...conflicts.flatMap((conflict) => conflict.peers),
    ...refusals.map(({ from }) => from),
  ]);
  const isOnlyOutdated = refusals.length === 0 && conflicts.every(({ kind }) => kind === 'stuck');
  if (isOnlyOutdated) return reportOutdatedPeers(context, peers, because);
  return {
    id: 'ring-divergence',
    severity: isCertain ? 'critical' : 'warning',
    peers,
    culprits: conflicts.length === 0 ? peers : conflicts.flatMap((conflict) => suspectsOf(context, conflict)),
    title: msg`${isCertain ? 'Address conflict' : 'Possible address conflict'}: ${listHosts(peers)}`,
    because: msg`${because} Two containers can get the same address.`,
    ...adviseOnConflict(context, firstConflict, isCertain),
  };
};

const describeEvidence = (
  context: FindingContext,
  conflict: RingConflict | undefined,
  refusal: LinkFault | undefined,
): Message | undefined => {
  if (conflict) return conflictText(context, conflict);
  if (refusal) return msg`${hostRef(refusal.from)} says: ${excerpt(refusal.info)}.`;
  return undefined;
};

const conflictText = (context: FindingContext, { kind, token, peers, owners }: RingConflict): Message => {
  // The ring has weave's own names for the owners. They are shown as hosts where the host is known.
  const [firstOwner, secondOwner] = owners.map((name) => {
    const id = context.directory.byRef({ name, nickname: '' });
    return id === null ? name : hostRef(id);
  });
  switch (kind) {
    case 'two-owners':
      return msg`${firstOwner} and ${secondOwner} both own ${token}.`;
    case 'claimed':
      return msg`${firstOwner} says that it owns ${token}, others say that ${secondOwner} does.`;
    case 'stuck':
      return msg`${listHosts(inConfigOrder(context, peers))} ${peers.length === 1 ? 'has' : 'have'} old data about the owner of ${token}.`;
  }
};
