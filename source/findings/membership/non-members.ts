import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import { addedHosts } from '../../cluster/cluster-view.ts';
import { hostsThatMayBe } from '../../cluster/identity/identities.ts';
import { describeUnknownPeer, findUnknownPeers } from '../../cluster/ipam/owners.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import {
  lastRemovalPerPeer,
  NO_HOST,
  type RemovedPeer,
  type ReturnedPeer,
} from '../../cluster/members/removed-peers.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import { ADOPT_COMMAND } from '../../host/startup/peer-list-obstacles.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { hasRing } from '../../weave/peer-report.ts';
import {
  type FindingContext,
  findingAbout,
  type Member,
  membersWhere,
  type RawFinding,
  type Spare,
  STARTED_APART,
  SUGGEST_SYNC,
  suggestChange,
} from '../finding.ts';

// Findings about machines that run weave without being proper members. Three lists can disagree: the config of this
// console, the variable PEERS with which each host starts weave, and the mesh of peers that are really linked.
// A spare is a host of the config that is no member. Weave knows a peer by a unique `name` and by a `nickname`, which
// is usually its host name.

/**
 * Reports peers that were removed as dead and run again, or would at their next boot. Their old data makes them use
 * addresses that belong to others now.
 */
export const reportStalePeers = (context: FindingContext) => {
  const hosts = new Map([...context.peers, ...context.spares].map((host) => [host.id, host]));
  return lastRemovalPerPeer(context.removed).flatMap((removal) => {
    const returned = context.returned.find(({ name }) => name === removal.name);
    if (returned) return reportReturnedPeer(returned, (id) => hosts.has(id));
    return reportStartAtBoot(removal, hosts.get(removal.address));
  });
};

/** Reports a removed peer whose weave is stopped now, but would start with its old data at the next boot. */
const reportStartAtBoot = ({ address, nickname }: RemovedPeer, host: Member | Spare | undefined) => {
  const wouldStartStale = host?.unit && startsAtBoot(host.unit.enabled) && host.facts?.leftovers.volume;
  if (!wouldStartStale) return [];
  return findingAbout([host], {
    id: 'removed-came-back',
    title: msg`${nickname || hostRef(address)} can start again with stale data`,
    because: 'It was removed, but still has its old data, and weave starts at boot there.',
    remedy: msg`Reset ${hostRef(address)} before weave starts there.`,
    suggestedChange: suggestChange(resetPeer.kind, address),
  });
};

/** Names a removed peer in a message. Its address is `NO_HOST` if no host had its peer name when it was removed. */
const nameReturnedPeer = ({ isMember, address, name, nickname }: ReturnedPeer) => {
  if (isMember) return hostRef(address);
  if (address === NO_HOST) return name;
  return nickname || hostRef(address);
};

/** Reports a removed peer that runs again. That is critical unless its address data agrees with the other peers. */
const reportReturnedPeer = (
  returned: ReturnedPeer,
  isInConfig: (id: HostAddress) => boolean,
): RawFinding<'removed-came-back'> => {
  const { name, address, at: removedAt, run: removalRun, marked: hostsWithMark, seenBy } = returned;
  const who = nameReturnedPeer(returned);
  const peers = [...new Set([address, ...seenBy])].filter(isInConfig);
  const finding = { id: 'removed-came-back', peers, culprits: [address], subject: [name] } as const;
  if (!returned.isStale)
    return {
      ...finding,
      severity: 'warning',
      title: msg`${who} is marked as removed`,
      because: msg`The mark is out of date: ${who} agrees with all other peers (${removalRun}).`,
      remedy: msg`Sync the config, which deletes the mark on ${listHosts(hostsWithMark)}.`,
      suggestedChange: SUGGEST_SYNC,
    };
  const day = removedAt === null ? '' : ` on ${new Date(removedAt).toISOString().slice(0, 10)}`;
  const byHand =
    address === NO_HOST
      ? 'Find its machine by weave status peers, and stop weave there.'
      : msg`Reset ${hostRef(address)}: ${consoleCommand('reset', hostRef(address))}.`;
  return {
    ...finding,
    severity: 'critical',
    title: msg`${who} is back with stale data`,
    because: `It was removed${day}, and its addresses belong to others now.`,
    remedy: isInConfig(address)
      ? msg`Reset ${hostRef(address)} before any other change.`
      : msg`Make no other change. ${byHand}`,
    suggestedChange: suggestChange(resetPeer.kind, isInConfig(address) ? address : undefined),
  };
};

/** Reports that a host that is being added made a cluster of its own instead of joining. */
export const reportFailedJoin = ({ spares, changing }: FindingContext) =>
  // `spares` (the non-members) includes a host of the running change only if it has failed to join.
  changing
    .filter((host) => spares.some(({ id }) => id === host))
    .flatMap((host) =>
      findingAbout([host], {
        id: 'not-in-peers',
        severity: 'critical',
        title: msg`${hostRef(host)} made a cluster of its own`,
        because: STARTED_APART,
        remedy: msg`Stop weave on ${hostRef(host)} now. Then correct PEERS there, and delete its data: weave reset --force.`,
      }),
    );

/** Reports hosts of the config on which weave runs although no PEERS names them. */
export const reportUnlistedHosts = (context: FindingContext) => {
  const { spares, removed, peers, changing } = context;
  // `reportStalePeers` covers the removed hosts, and `reportFailedJoin` the one that is being added.
  const running = spares.filter(
    ({ id, host }) =>
      !changing.includes(id) &&
      runsWeave(host) &&
      !removed.some(({ address }) => address === id) &&
      !findMoves(context).some((move) => move.host === id),
  );
  if (running.length === 0) return [];
  const nicknames = running.flatMap(({ host: { lastReport, lastReading } }) => [
    lastReport?.report.nickname,
    lastReading?.facts.hostname,
  ]);
  const isLinked = peers.some(({ report }) =>
    report?.peers.some(({ nickname }) => nicknames.includes(nickname)),
  );
  const [first] = running;
  return findingAbout(running, {
    id: 'not-in-peers',
    severity: 'critical',
    title: msg`Weave runs on ${listHosts(running)}, which is no peer`,
    because: 'It is not listed in PEERS on any host. It can hand out addresses that belong to others.',
    remedy: isLinked
      ? msg`Remove it, so that the others get its addresses: ${consoleCommand('remove', hostRef(first?.id))}. To keep it as a peer: ${ADOPT_COMMAND}.`
      : msg`Stop weave there and disable its unit. To make it a peer: ${consoleCommand('add', hostRef(first?.id))}.`,
  });
};

/** Whether the peer name of a member is not known, so that any peer in the mesh may be that member. */
const hasNamelessMember = ({ peers }: FindingContext): boolean => peers.some(({ name }) => name === null);

/** A peer in the mesh whose name is not that of a member or of a removed peer. Its address may be unknown (null). */
type UnknownPeer = ReturnType<typeof findUnknownPeers>[number];

/** Returns the peers in the mesh that are no host of the config, and that no other finding covers. */
const findUnexplainedPeers = (context: FindingContext) => {
  const { removed, peers, missingInConfig, change, identities } = context;
  const onlyInPeers = missingInConfig.hosts;
  const isExplained = (unknown: UnknownPeer): boolean => {
    const { name, nickname, address } = unknown;
    const isBeingAdded = addedHosts(change).some((id) => id === address || id === nickname);
    if (isBeingAdded) return true;
    const hasMoved = findMoves(context).some((move) => move.name === name);
    if (hasMoved) return true;
    // `reportUnconfiguredPeers` covers those that are in PEERS.
    const isInPeers = onlyInPeers.includes(address ?? '') || onlyInPeers.includes(nickname);
    return isInPeers || hostsThatMayBe(identities, unknown).length > 0;
  };
  const reports = peers.flatMap(({ report }) => report ?? []);
  const expectedNames = new Set([
    ...peers.flatMap(({ name }) => name ?? []),
    ...removed.map(({ name }) => name),
  ]);
  return findUnknownPeers(reports, expectedNames).filter((unknown) => !isExplained(unknown));
};

/** Whether each of `found` is in the PEERS of a member that has joined, and so has a ring. */
const areListedByJoinedPeers = ({ peers }: FindingContext, found: readonly UnknownPeer[]): boolean => {
  const entries = new Set(
    peers.flatMap(({ facts, report }) => {
      if (!report || !hasRing(report)) return [];
      return launchPeers(facts) ?? [];
    }),
  );
  return found.every(({ address, nickname }) => entries.has(address ?? '') || entries.has(nickname));
};

/** Reports live peers in the mesh that this console's config lacks. That is critical if PEERS surely lacks them too. */
export const reportUnknownPeers = (context: FindingContext): RawFinding<'not-in-config'> | [] => {
  const { missingInConfig } = context;
  const found = findUnexplainedPeers(context);
  if (found.length === 0) return [];
  // `missingInConfig` goes by the PEERS of most hosts. Those hosts may not have joined yet, so ask the joined ones too.
  const areAllListed = areListedByJoinedPeers(context, found);
  const configCoversPeerLists = missingInConfig.by === 'files' && missingInConfig.hosts.length === 0;
  const isSurelyUnlisted = configCoversPeerLists && !hasNamelessMember(context) && !areAllListed;
  return {
    id: 'not-in-config',
    severity: isSurelyUnlisted ? 'critical' : 'warning',
    peers: [],
    subject: found.map(({ name }) => name),
    aliases: found.flatMap(({ name, nickname, address }) => [name, nickname, address ?? []].flat()),
    title: `Unknown peer: ${found.map(({ name, nickname }) => nickname || name).join(' ')}`,
    because: `${found.map(describeUnknownPeer).join(', ')} is linked with the peers here, and not in the config.`,
    remedy: areAllListed
      ? 'Add it to the config before any change: a running peer lists it in PEERS.'
      : 'Make no other change. Add it to the config, or stop weave there and disable its unit.',
  };
};

/**
 * Reports hosts of the config that are in another cluster. No fix is offered: a reset or a sync would destroy a healthy
 * peer.
 */
export const reportOtherClusters = (context: FindingContext) => {
  // `elsewhere` maps each such host to its partners in the other cluster.
  const clusters = groupsBy(context.elsewhere, ([id, partners]) => [id, ...partners].sort().join());
  return clusters.flatMap((hosts) => {
    const ids = hosts.map(([id]) => id);
    const [firstHost, itsPartners] = hosts[0];
    const { hostOf } = context.identities;
    const membersListingThem = membersWhere(context, ({ facts }) =>
      (launchPeers(facts) ?? []).some((entry) => ids.includes(hostOf(entry) ?? '')),
    );
    const andPeers =
      membersListingThem.length === 0 ? '' : msg`, and out of PEERS on ${listHosts(membersListingThem)}`;
    return findingAbout(ids, {
      id: 'other-cluster',
      title: msg`${hostRef(firstHost)} is in another cluster, with ${listHosts(itsPartners)}`,
      because: 'Its PEERS names no peer of this cluster. This console changes nothing there.',
      remedy: msg`Take ${ids.length === 1 ? 'it' : listHosts(ids)} out of this config${andPeers}.`,
    });
  });
};
