import { listHosts, listNames } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { removeDeadPeer } from '../../change/procedures/remove-dead.ts';
import { describeShare } from '../../cluster/describe/identity.ts';
import { findOldNames, type OldName } from '../../cluster/identity/old-names.ts';
import {
  findUnreachableOwners,
  reportsSeeingPeer,
  type UnreachableOwner,
} from '../../cluster/ipam/owners.ts';
import { formatSides } from '../../cluster/ipam/sides.ts';
import type { LinkState } from '../../cluster/link-states.ts';
import { isInMaintenance } from '../../cluster/maintenance.ts';
import { NO_HOST, type RemovedPeer } from '../../cluster/members/removed-peers.ts';
import { detectPartition } from '../../cluster/partitions.ts';
import { findWeavePort, udpPorts } from '../../cluster/weave-port.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  type Advice,
  adviceWithCommands,
  type FindingContext,
  findingAbout,
  findMember,
  inConfigOrder,
  membersWhere,
  type RawFinding,
  suggestChange,
} from '../finding.ts';
import { peersWithSharedName } from '../membership/name-collisions.ts';
import { isRefused } from '../network/broken-links.ts';

// Weave divides its address range among the peers, and only the owner of a share can hand out its addresses.
// This file reports owners that can't be reached, by cause: the network is partitioned, the owner is down, or its peer
// name belongs to no host any more. It also reports peers that can't get any addresses as a result.

type OwnerFinding = RawFinding<'owner-unreachable'>;

/** Sums up what the peers in `from` report about their links to the peers in `to`. */
const linksBetween = (
  { peers }: FindingContext,
  from: readonly HostAddress[],
  to: readonly HostAddress[],
) => {
  const reports = peers.flatMap(({ id, reported }) => (reported && from.includes(id) ? [reported] : []));
  return {
    seesOtherSide: () => reports.some(({ sees }) => to.some((id) => sees.has(id))),
    hasLinkInState: (state: LinkState) =>
      reports.some(({ states }) => to.some((id) => states.get(id) === state)),
    errors: () => reports.flatMap(({ faults }) => faults.filter((fault) => to.some((id) => id === fault.to))),
  };
};

/**
 * Whether the peers in `part` may just be about to join the largest group, `main`. After a start or a repair, reports
 * of different age look like a partition for some seconds.
 */
const isJoining = (
  context: FindingContext,
  part: readonly HostAddress[],
  main: readonly HostAddress[],
): boolean => {
  const fromPart = linksBetween(context, part, main);
  const fromMain = linksBetween(context, main, part);

  // `part` has already reached `main`.
  if (fromPart.seesOtherSide()) return true;
  // `part` has tried more than once, which points to a cut.
  if (fromPart.hasLinkInState('retrying')) return false;
  // `part` has failed. That is harmless only if it was refused before `main` had started, and `main` sees it by now.
  if (fromPart.hasLinkInState('failed'))
    return fromMain.seesOtherSide() && fromPart.errors().every(({ fault }) => fault === 'refused');
  // `main` has already reached `part`.
  if (fromMain.seesOtherSide()) return true;
  // Neither sees the other yet. A joining peer dials alone, whereas across a cut both sides would be dialling.
  return fromPart.hasLinkInState('connecting') && !fromMain.hasLinkInState('connecting');
};

/**
 * Returns the sides of a suspected partition: the largest group of peers, and the groups that the network cuts off from
 * it. Only groups that contain one of these owners, or a peer that can't reach one, are considered.
 */
const findPartitionSides = (context: FindingContext, cutOffOwners: readonly UnreachableOwner[]) => {
  const involved = new Set(
    cutOffOwners.flatMap((owner) => {
      const peersMissingIt = owner.by;
      return [context.directory.byRef(owner), ...peersMissingIt];
    }),
  );
  const clones = peersWithSharedName(context);
  // A clique is a group of peers that all see each other. The largest comes first.
  const [main = [], ...rest] = context.quorum.mesh.cliques.filter((part) =>
    part.some((id) => involved.has(id)),
  );
  const isCutOffByNetwork = (part: readonly HostAddress[]): boolean => {
    // Weave mixes up peers with the same name, which looks like a partition.
    if (part.every((id) => clones.has(id))) return false;
    // Weave itself may refuse the links, for example because the passwords differ.
    if (isRefused(context, part, main)) return false;
    return !isJoining(context, part, main);
  };
  return { main, cutOffParts: rest.filter(isCutOffByNetwork) };
};

/** Reports that the network is cut between peers that run. */
const reportPartition = (context: FindingContext, cutOffOwners: readonly UnreachableOwner[]) => {
  const { main, cutOffParts } = findPartitionSides(context, cutOffOwners);
  const cutOffPeers = cutOffParts.flat();
  const ids = [...main, ...cutOffPeers];
  // Weave routes around missing links, so the sides are not split while each still has some contact with the largest.
  const { state } = detectPartition(context.reports.filter(({ id }) => ids.includes(id)));
  if (state !== 'split') return [];
  const port = findWeavePort(context, ...ids);
  return findingAbout(cutOffPeers, {
    id: 'owner-unreachable',
    severity: 'critical',
    subject: ['partition', ...cutOffPeers],
    title: msg`SPLIT: ${formatSides([main, ...cutOffParts])}`,
    because: 'The network between them is down. Each part keeps handing out its own addresses.',
    remedy: `Fix the network (${port}/tcp, ${udpPorts(port)}), and wait two minutes. Remove no peer until then.`,
  });
};

/**
 * Whether a finding reports a network partition.
 * Only its severity tells it from the finding for a peer that is down.
 */
export const isPartition = ({ id, severity }: Pick<RawFinding, 'id' | 'severity'>): boolean =>
  id === 'owner-unreachable' && severity === 'critical';

const alreadyRemovedAdvice = ({ address, name }: RemovedPeer): Message =>
  msg`It is marked as removed, so don't run rmpeer by hand. The plan says how to finish: ${consoleCommand('remove-dead', address === NO_HOST ? name : hostRef(address))}.`;

/**
 * Returns what to do about owners that are down. `ownerHosts` are the members that were identified as these owners.
 * `possibleHosts` are members that never answered, and so may be the other owners.
 */
const adviseOnDownOwners = (
  { removed, peers, quorum }: FindingContext,
  owners: readonly UnreachableOwner[],
  { ownerHosts, possibleHosts }: Record<'ownerHosts' | 'possibleHosts', readonly HostAddress[]>,
): Advice => {
  // `weave rmpeer` takes over a dead peer's addresses. A second run could give them a second owner.
  const removal = removed.find((removedPeer) => owners.some(({ name }) => name === removedPeer.name));
  if (removal) return { remedy: alreadyRemovedAdvice(removal) };

  // Removal is suggested only if a majority misses a single peer. Otherwise the missing peers may just be cut off.
  const { majorityState, cliques } = quorum.mesh;
  const isOnlyMissingPeer =
    owners.length === 1 && majorityState === 'held' && cliques[0]?.length === peers.length - 1;
  const suggestedChange = isOnlyMissingPeer ? suggestChange(removeDeadPeer.kind, ownerHosts[0]) : undefined;
  const other = ownerHosts[0] ?? possibleHosts[0];
  const isLastOfTwo = peers.length === 2 && owners.length === 1 && other !== undefined;
  if (isLastOfTwo)
    return {
      remedy: msg`Check the host itself: it may only be cut off. If it is dead for good: ${consoleCommand('remove-dead', hostRef(other))}.`,
      suggestedChange,
    };
  const hosts = [...ownerHosts, ...possibleHosts];
  if (hosts.length > 1 && majorityState === 'held')
    return {
      remedy: msg`Fix the hosts or their network. If they are dead for good, remove one after the other: ${consoleCommand('remove-dead', hostRef(hosts[0]))}.`,
      suggestedChange: cliques.length === 1 ? suggestChange(removeDeadPeer.kind, ownerHosts[0]) : undefined,
    };
  return {
    remedy: `Fix the host or its network.${suggestedChange ? ' If it is dead for good, remove or replace it.' : ''}`,
    suggestedChange,
  };
};

const refusesSsh = (context: FindingContext, id: HostAddress | undefined): boolean => {
  const poll = findMember(context, id)?.host.poll;
  return poll?.kind === 'silent' && poll.why.kind === 'refused';
};

/**
 * Decides what a finding calls the owners that match no member. They may be members whose peer names are unknown. If
 * there are as many of those as unmatched owners, the finding names the members, with weave's nicknames as aliases.
 * Otherwise it has only the nicknames.
 */
const nameUnmatchedOwners = (context: FindingContext, owners: readonly UnreachableOwner[]) => {
  const { byPeer, rows, directory } = context.identities;
  const unmatched = owners.filter((owner) => byPeer(owner).id === null);
  const nicknames = unmatched.map(({ name, nickname }) => nickname || name);
  const unknownMembers = rows()
    .filter(({ id, peer, hasAnswered }) => directory.ids.includes(id) && peer === null && !hasAnswered)
    .map(({ id }) => id);
  const possibleHosts = unmatched.length > 0 ? unknownMembers : [];
  if (possibleHosts.length === unmatched.length)
    return { possibleHosts, ids: possibleHosts, labels: possibleHosts.map(hostRef), aliases: nicknames };
  return { possibleHosts, ids: unmatched.map(({ name }) => name), labels: nicknames, aliases: [] };
};

/** Reports owners of addresses that no peer can reach. */
const reportDownOwners = (
  context: FindingContext,
  owners: readonly UnreachableOwner[],
): readonly OwnerFinding[] => {
  const ownerHosts = inConfigOrder(
    context,
    owners.map((owner) => context.identities.byPeer(owner).id),
  );
  const areAllStopped =
    ownerHosts.length === owners.length &&
    ownerHosts.every((id) => findMember(context, id)?.state === 'stopped');
  // `reportStoppedPeers` covers this already.
  if (areAllStopped) return [];

  const unmatched = nameUnmatchedOwners(context, owners);
  const { possibleHosts, aliases } = unmatched;
  const who = listNames([...ownerHosts.map(hostRef), ...unmatched.labels]);
  const { it, is, owns } =
    owners.length === 1
      ? { it: 'it', is: 'is', owns: 'It owns' }
      : { it: 'them', is: 'are', owns: 'They own' };
  const size = owners.reduce((sum, owner) => sum + owner.size, 0);
  const alias = aliases.length > 0 ? ` Weave calls ${it} ${listNames(aliases)}.` : '';
  const mayBeOn =
    owners.length === 1 && refusesSsh(context, ownerHosts[0])
      ? msg` ${who} refuses SSH, so it may still be powered on.`
      : '';
  const finding: OwnerFinding = {
    id: 'owner-unreachable',
    severity: 'warning',
    peers: [...ownerHosts, ...possibleHosts],
    subject: [...ownerHosts, ...unmatched.ids],
    symptom: 'down',
    title: msg`${who} ${is} down`,
    because: msg`No peer can reach ${it}. ${owns} ${describeShare(context, size)}.${alias}${mayBeOn}`,
    ...adviseOnDownOwners(context, owners, { ownerHosts, possibleHosts }),
  };
  return [finding];
};

/**
 * Reports a peer name that still owns addresses, although no host has it any more.
 * Its `successor` is the member that has the same nickname now, as after a new installation.
 */
const reportOldName = (context: FindingContext, old: OldName): OwnerFinding => {
  const { name, nickname, successor } = old;
  const { removed, quorum } = context;
  const isBeingRemoved = context.changing.includes(name);
  const removal = isBeingRemoved ? undefined : removed.find((removedPeer) => removedPeer.name === name);
  const areAllPeersLinked =
    quorum.mesh.answering === quorum.mesh.configured && quorum.mesh.cliques.length === 1;
  const why =
    successor === null
      ? 'No peer in PEERS has this name, and none sees it.'
      : msg`${hostRef(successor)} has a new peer name, probably because it was reinstalled.`;
  return {
    id: 'owner-unreachable',
    severity: 'warning',
    peers: [],
    subject: ['old-name', name],
    title:
      successor === null
        ? `Former peer ${nickname || name} owns addresses`
        : msg`An old name of ${hostRef(successor)} owns addresses`,
    because: msg`${name} owns ${describeShare(context, old.size)}. ${why}`,
    remedy: removal
      ? alreadyRemovedAdvice(removal)
      : msg`If no machine uses this name any more: ${consoleCommand('remove-dead', name)}.`,
    // Without a successor it may be a peer outside PEERS that is only cut off.
    suggestedChange:
      successor !== null && areAllPeersLinked && !removal
        ? suggestChange(removeDeadPeer.kind, name)
        : undefined,
  };
};

/** Reports peers that own no addresses, and reach nobody who does. `gone` are the owners that may be dead. */
const reportPeersWithoutAddresses = (context: FindingContext, gone: readonly UnreachableOwner[]) => {
  const { identities } = context;
  const [main = [], ...parts] = context.quorum.mesh.cliques;
  const removals = gone.map((owner) =>
    consoleCommand('remove-dead', hostRef(identities.byPeer(owner).id ?? owner.name)),
  );
  const alone = membersWhere(context, ({ ipam }) => ipam.phase === 'owners-unreachable');
  const isCutOff = parts.length > 0 && !alone.some((id) => main.includes(id));
  return findingAbout(alone, {
    id: 'all-owners-unreachable',
    severity: isCutOff ? 'warning' : 'critical',
    title: msg`${listHosts(alone)} can't get any addresses`,
    because: isCutOff
      ? msg`It is cut off from ${listHosts(main)} and owns none.`
      : 'All owners of addresses are gone.',
    remedy:
      isCutOff || removals.length === 0
        ? 'Fix the network, and wait.'
        : adviceWithCommands('If the old owners are dead for good, remove each:', removals),
  });
};

/** Reports owners of addresses that are cut off by a partition, down, or gone. Nobody can hand out their addresses. */
export const reportUnreachableOwners = (context: FindingContext) => {
  const { directory, identities, reports } = context;
  const up = new Set(context.quorum.mesh.cliques.flat());
  const oldNames = findOldNames(context).filter(({ isSure }) => isSure);
  const isCutOffOrDown = (owner: UnreachableOwner): boolean => {
    const isOldName = oldNames.some(({ name }) => name === owner.name);
    if (isOldName || isInMaintenance(context, identities.byPeer(owner).id ?? owner.name)) return false;
    const isMember = identities.byPeer(owner).id !== null;
    // An owner that is not a member, and that some peers still see, is not down.
    return isMember || reportsSeeingPeer(reports, owner.name).length === 0;
  };
  const unreachable = findUnreachableOwners(reports).filter(isCutOffOrDown);
  const isUp = (owner: UnreachableOwner) => up.has(directory.byRef(owner) ?? '');
  const cutOff = unreachable.filter(isUp);
  const down = unreachable.filter((owner) => !isUp(owner));
  return [
    ...(cutOff.length > 0 ? reportPartition(context, cutOff) : []),
    ...(down.length > 0 ? reportDownOwners(context, down) : []),
    ...oldNames.map((oldName) => reportOldName(context, oldName)),
    ...reportPeersWithoutAddresses(context, [...down, ...oldNames]),
  ];
};
