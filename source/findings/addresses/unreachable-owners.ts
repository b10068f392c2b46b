import { listHosts, listNames } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { removeDeadPeer } from '../../change/procedures/remove-dead.ts';
import {
  findUnreachableOwners,
  reportsSeeingPeer,
  type UnreachableOwner,
} from '../../cluster/ipam/owners.ts';
import { formatSides } from '../../cluster/ipam/sides.ts';
import { detectPartition, type LinkState } from '../../cluster/link-states.ts';
import { findOldNames, type OldName } from '../../cluster/members/old-names.ts';
import type { RemovedPeer } from '../../cluster/members/removed-peers.ts';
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
// `quorum.mesh.cliques` are the groups of peers that see each other, largest first. In a partition, the largest
// is called `main`, and each other one a `part`.
// Weave knows an owner by its peer name. `directory.byRef` finds the member that is known to have that name, and
// `directory.byOwner` also accepts a likely guess. Both return null if there is none.

type OwnerFinding = RawFinding<'owner-unreachable'>;

const describeShare = ({ space }: FindingContext, owners: readonly UnreachableOwner[]): string => {
  const size = owners.reduce((sum, owner) => sum + owner.size, 0);
  const range = space.rangeSize;
  return range ? `${Math.max(1, Math.round((size / range) * 100))}% of the addresses` : `${size} addresses`;
};

/**
 * Whether a part may only be about to join the others. After a start or a repair, reports of different age look like a
 * partition for some seconds.
 */
const isJoining = (
  { peers }: FindingContext,
  part: readonly HostAddress[],
  main: readonly HostAddress[],
): boolean => {
  // Each link is given as what one peer has `reported` about its links, and the peer at the other `end`.
  const linksBetween = (from: readonly HostAddress[], to: readonly HostAddress[]) =>
    peers.flatMap(({ id, reported }) =>
      reported && from.includes(id) ? to.map((end) => ({ reported, end })) : [],
    );
  const outbound = linksBetween(part, main);
  const inbound = linksBetween(main, part);
  const hasLinkInState = (links: typeof outbound, states: readonly LinkState[]) =>
    links.some(({ reported, end }) => states.includes(reported.states.get(end) ?? 'none'));
  const seesOtherEnd = (links: typeof outbound) => links.some(({ reported, end }) => reported.sees.has(end));

  // `part` has already reached `main`.
  if (seesOtherEnd(outbound)) return true;
  // `part` has tried more than once, which points to a cut.
  if (hasLinkInState(outbound, ['retrying'])) return false;
  // `part` has failed. That is harmless only if it was refused before `main` had started, and `main` sees it by now.
  if (hasLinkInState(outbound, ['failed'])) {
    const errors = outbound.flatMap(({ reported, end }) => reported.faults.filter(({ to }) => to === end));
    return seesOtherEnd(inbound) && errors.every(({ fault }) => fault === 'refused');
  }
  // `main` has already reached `part`.
  if (seesOtherEnd(inbound)) return true;
  // Neither sees the other yet. A joining peer dials alone, whereas across a cut both sides would be dialling.
  const isOnlySideDialling =
    hasLinkInState(outbound, ['connecting']) && !hasLinkInState(inbound, ['connecting']);
  return isOnlySideDialling;
};

/** Reports that the network is cut between peers that run. */
const reportPartition = (context: FindingContext, cutOffOwners: readonly UnreachableOwner[]) => {
  const involved = new Set(
    cutOffOwners.flatMap((owner) => {
      const peersMissingIt = owner.by;
      return [context.directory.byRef(owner), ...peersMissingIt];
    }),
  );
  // Weave mixes up peers with the same name, which looks like a partition.
  const clones = peersWithSharedName(context);
  const [main = [], ...rest] = context.quorum.mesh.cliques.filter((part) =>
    part.some((id) => involved.has(id)),
  );
  const isCut = (part: readonly HostAddress[]) =>
    !part.every((id) => clones.has(id)) && !isRefused(context, part, main) && !isJoining(context, part, main);
  const cutOffParts = rest.filter(isCut);
  const cutOffPeers = cutOffParts.flat();
  const parts = [main, ...cutOffParts];
  const ids = parts.flat();
  if (detectPartition(context.reports.filter(({ id }) => ids.includes(id))).state !== 'split') return [];
  const port = findWeavePort(context, ...ids);
  return findingAbout(cutOffPeers, {
    id: 'owner-unreachable',
    severity: 'critical',
    subject: ['partition', ...cutOffPeers],
    title: msg`SPLIT: ${formatSides(parts)}`,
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

const alreadyRemovedAdvice = ({ run }: RemovedPeer): string =>
  `It is marked as removed. Don't run rmpeer again: see weave-console history show ${run}.`;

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
  return {
    remedy: 'Fix the host or its network. If it is dead for good, remove or replace it.',
    suggestedChange,
  };
};

const refusesSsh = (context: FindingContext, id: HostAddress | undefined): boolean => {
  const poll = findMember(context, id)?.host.poll;
  return poll?.kind === 'silent' && poll.why.kind === 'refused';
};

/** Reports owners of addresses that no peer can reach. */
const reportDownOwners = (
  context: FindingContext,
  owners: readonly UnreachableOwner[],
): OwnerFinding | [] => {
  const { directory } = context;
  const ownerHosts = inConfigOrder(context, owners.map(directory.byOwner));
  const areAllStopped =
    ownerHosts.length === owners.length &&
    ownerHosts.every((id) => findMember(context, id)?.state === 'stopped');
  // `reportStoppedPeers` covers this already.
  if (areAllStopped) return [];
  // The peer name of a member that never answered is unknown, so it may be the host of an owner that matches no member.
  const ownersWithoutHost = owners.filter((owner) => directory.byOwner(owner) === null);
  const neverAnswered = membersWhere(
    context,
    ({ nickname, host }) => nickname === null && host.lastReading === null,
  );
  const possibleHosts = ownersWithoutHost.length > 0 ? neverAnswered : [];
  const nicknames = ownersWithoutHost.map(({ name, nickname }) => nickname || name);
  // If the numbers match, the finding names these hosts. Otherwise it uses weave's nicknames of the owners.
  const areHostsInferred = possibleHosts.length === ownersWithoutHost.length;
  const who = listNames([
    ...ownerHosts.map(hostRef),
    ...(areHostsInferred ? possibleHosts.map(hostRef) : nicknames),
  ]);
  const { it, is, owns } =
    owners.length === 1
      ? { it: 'it', is: 'is', owns: 'It owns' }
      : { it: 'them', is: 'are', owns: 'They own' };
  const alias = areHostsInferred && nicknames.length > 0 ? ` Weave calls ${it} ${listNames(nicknames)}.` : '';
  const mayBeOn =
    owners.length === 1 && refusesSsh(context, ownerHosts[0])
      ? msg` ${who} refuses SSH, so it may still be powered on.`
      : '';
  return {
    id: 'owner-unreachable',
    severity: 'warning',
    peers: [...ownerHosts, ...possibleHosts],
    subject: [
      ...ownerHosts,
      ...(areHostsInferred ? possibleHosts : ownersWithoutHost.map(({ name }) => name)),
    ],
    symptom: 'down',
    title: msg`${who} ${is} down`,
    because: msg`No peer can reach ${it}. ${owns} ${describeShare(context, owners)}.${alias}${mayBeOn}`,
    ...adviseOnDownOwners(context, owners, { ownerHosts, possibleHosts }),
  };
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
    because: msg`${name} owns ${describeShare(context, [old])}. ${why}`,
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
  const { directory } = context;
  const [main = [], ...parts] = context.quorum.mesh.cliques;
  const removals = gone.map((owner) =>
    consoleCommand('remove-dead', hostRef(directory.byOwner(owner) ?? owner.name)),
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
  const { directory, reports } = context;
  const up = new Set(context.quorum.mesh.cliques.flat());
  const oldNames = findOldNames(context).filter(({ isSure }) => isSure);
  const isCutOffOrDown = (owner: UnreachableOwner): boolean => {
    const isOldName = oldNames.some(({ name }) => name === owner.name);
    if (isOldName) return false;
    const isMember = directory.byOwner(owner) !== null;
    // An owner that is not a member, and that some peers still see, is not down.
    return isMember || reportsSeeingPeer(reports, owner.name).length === 0;
  };
  const unreachable = findUnreachableOwners(reports).filter(isCutOffOrDown);
  const isUp = (owner: UnreachableOwner) => up.has(directory.byRef(owner) ?? '');
  const cutOff = unreachable.filter(isUp);
  const down = unreachable.filter((owner) => !isUp(owner));
  return [
    ...(cutOff.length > 0 ? reportPartition(context, cutOff) : []),
    ...(down.length > 0 ? [reportDownOwners(context, down)].flat() : []),
    ...oldNames.map((oldName) => reportOldName(context, oldName)),
    ...reportPeersWithoutAddresses(context, [...down, ...oldNames]),
  ];
};
