import { groupsBy } from '../../base/majority.ts';
import { listHosts, plural } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg, shellRef } from '../../base/text/message.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import { addedHosts } from '../../cluster/cluster-view.ts';
import { hostsThatMayBe } from '../../cluster/identity/identities.ts';
import { describeUnknownPeer, findUnknownPeers } from '../../cluster/ipam/owners.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { isRemovedAddress } from '../../cluster/members/queries.ts';
import { hasJoined } from '../../cluster/members/signs.ts';
import { stageOf, stageOnRecord } from '../../cluster/members/stages.ts';
import { hostPart } from '../../host/address.ts';
import { isReset } from '../../host/peer-state.ts';
import { isObserver } from '../../host/startup/observer.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import {
  adviceWithCommands,
  type FindingContext,
  findingAbout,
  isSilentStranger,
  membersWhere,
  type RawFinding,
  type Spare,
  STARTED_APART,
  suggestChange,
} from '../finding.ts';
import { reportRemovedStranger } from './removed-hosts.ts';

// Findings about machines that run weave without being proper members. Two lists can disagree: the
// variable PEERS with which each host starts weave, and the mesh of peers that are really linked.
// A spare is a host that is no member. Weave knows a peer by a unique `name` and by a `nickname`, which
// is usually its host name.

/** Reports that a host that is being added made a cluster of its own instead of joining. */
export const reportFailedJoin = (context: FindingContext) =>
  // `spares` (the non-members) includes a host of the running change only if it has failed to join.
  context.changing
    .filter((host) => context.spares.some(({ id }) => id === host))
    .flatMap((host) =>
      findingAbout([host], {
        id: 'not-in-peers',
        severity: 'critical',
        title: msg`${hostRef(host)} made a cluster of its own`,
        because: STARTED_APART,
        remedy: msg`Stop weave on ${hostRef(host)} now. Then correct PEERS there, and delete its data: ${shellRef(`${weaveOn(context, host)} reset --force`)}.`,
      }),
    );

/** Reports a host that was launched alone, and has divided the range by itself. */
function reportLoneCluster({ quorum }: FindingContext, { id }: Spare) {
  return findingAbout([id], {
    id: 'not-in-peers',
    severity: 'critical',
    title: msg`${hostRef(id)} made a cluster of its own`,
    because: `It was seeded apart from the ${plural(quorum.mesh.configured, 'peer')} in PEERS, so weave refuses a link. Both sides hand out the same addresses.`,
    remedy: adviceWithCommands(
      'Reset it, which takes its containers off the network. Then add it, if it is to be a peer:',
      [consoleCommand('reset', hostRef(id)), consoleCommand('add', hostRef(id))],
    ),
    suggestedChange: suggestChange(resetPeer.kind, id),
  });
}

/** Without weave's option, a host that only dials the peers may also have been forgotten. */
function noteUndeclaredObservers({ peers, roster }: FindingContext) {
  const hosts = peers.filter(
    ({ id, host, facts }) => roster.observers.has(id) && facts?.setup && !isObserver(host),
  );
  const first = hostRef(hosts[0]?.id);
  return findingAbout(hosts, {
    id: 'not-in-peers',
    severity: 'info',
    title: msg`Weave runs on ${listHosts(hosts)}, which PEERS lacks`,
    because: 'It dials the peers and shares their addresses, as an observer does. Changes leave it out.',
    remedy: msg`If it is to be a fixed peer: ${consoleCommand('add', first)}. If it was forgotten: ${consoleCommand('remove', first)}.`,
  });
}

/** Reports hosts on which weave runs although no PEERS names them. */
export const reportUnlistedHosts = (context: FindingContext) => {
  const { spares, changing } = context;
  // `reportStalePeers` covers the removed hosts, and `reportFailedJoin` the one that is being added.
  const running = spares.filter(
    ({ id }) =>
      !changing.includes(id) &&
      ['joining', 'unclear'].includes(stageOf(context, id).stage) &&
      !findMoves(context).some((move) => move.host === id),
  );
  const {
    alone = [],
    joined = [],
    apart = [],
  } = Object.groupBy(running, ({ id }) => {
    if (stageOf(context, id).evidence === 'own-ring') return 'alone';
    return hasJoined(context, id) ? 'joined' : 'apart';
  });
  const add = (hosts: readonly Spare[]) => consoleCommand('add', ...hosts.map(({ id }) => hostRef(id)));
  const isHalfAdded = joined.every(({ id }) => stageOf(context, id).stage === 'joining');
  return [
    ...noteUndeclaredObservers(context),
    ...alone.flatMap((host) => reportLoneCluster(context, host)),
    ...findingAbout(apart, {
      id: 'not-in-peers',
      severity: 'critical',
      title: msg`Weave runs on ${listHosts(apart)}, which is no peer`,
      because: 'It is not listed in PEERS on any host. It can hand out addresses that belong to others.',
      remedy: msg`Stop weave there and disable its unit. To make it a peer: ${add(apart)}.`,
    }),
    ...findingAbout(joined, {
      id: 'not-in-peers',
      title: msg`Weave runs on ${listHosts(joined)}, which PEERS lacks`,
      because: `It is linked with the peers, and agrees with them on the addresses. ${isHalfAdded ? 'Its adding was not finished.' : 'It is unclear whether it is to join or to leave.'}`,
      remedy: msg`To make it a peer: ${add(joined)}. To take it out: ${consoleCommand('remove', hostRef(joined[0]?.id))}.`,
    }),
  ];
};

/** Whether the peer name of a member is not known, so that any peer in the mesh may be that member. */
const hasNamelessMember = ({ peers }: FindingContext): boolean => peers.some(({ name }) => name === null);

/** A peer in the mesh whose name is not that of a member or of a removed peer. Its address may be unknown (null). */
type UnknownPeer = ReturnType<typeof findUnknownPeers>[number];

/** Returns the peers in the mesh that the console can't log in to, and that no other finding covers. */
const findUnexplainedPeers = (context: FindingContext) => {
  const { removed, peers, spares, change, identities } = context;
  const entries = identities.entries().map(hostPart);
  const isExplained = (unknown: UnknownPeer): boolean => {
    const { name, nickname, address } = unknown;
    const isBeingAdded = addedHosts(change).some((id) => id === address || id === nickname);
    if (isBeingAdded) return true;
    const hasMoved = findMoves(context).some((move) => move.name === name);
    if (hasMoved) return true;
    // One that is in PEERS gets a row, or a finding about the lists. A removed one must be named as that.
    const isInPeers =
      !isRemovedAddress(context.roster.decisions, address ?? '') &&
      [address ?? '', nickname].some((word) => entries.includes(word) && identities.hostOf(word) === null);
    // A host without weave's data only shares the name of a peer that is linked from another address.
    const isNamesake = (id: string) =>
      address !== null &&
      identities.hostOf(address) !== id &&
      spares.some((one) => one.id === id && isReset(one));
    const isStranger = (id: string) => spares.some((one) => one.id === id && isSilentStranger(one));
    return isInPeers || hostsThatMayBe(identities, unknown).some((id) => !isNamesake(id) && !isStranger(id));
  };
  const reports = peers.flatMap(({ report }) => report ?? []);
  const expectedNames = new Set([
    ...peers.flatMap(({ name }) => name ?? []),
    ...removed.map(({ name }) => name),
  ]);
  return findUnknownPeers(reports, expectedNames).filter((unknown) => !isExplained(unknown));
};

/** Reports live peers in the mesh that no PEERS names. That is critical unless one may be a member, or a list is unknown. */
export const reportUnknownPeers = (context: FindingContext) => {
  const { removed = [], unknown = [] } = Object.groupBy(findUnexplainedPeers(context), ({ address }) =>
    isRemovedAddress(context.roster.decisions, address ?? '') ? 'removed' : 'unknown',
  );
  return [
    ...removed.map((peer) => reportRemovedStranger(context, peer)),
    reportStrangers(context, unknown),
  ].flat();
};

function adviceForStrangers({ roster }: FindingContext, found: readonly UnknownPeer[]) {
  const addresses = found.map(({ address }) => address ?? '');
  return addresses.every((address) => stageOnRecord(roster.decisions, address) === 'joining')
    ? msg`Its adding was not finished. To make it a peer: ${consoleCommand('add', ...addresses.map(hostRef))}.`
    : 'Make no other change. Stop weave there and disable its unit. If it is yours, and is to be a peer, add it.';
}

const reportStrangers = (
  context: FindingContext,
  found: readonly UnknownPeer[],
): RawFinding<'not-in-config'> | [] => {
  if (found.length === 0) return [];
  const isAnyListKnown = context.peers.some(({ facts }) => launchPeers(facts)?.length);
  const isSurelyUnlisted = isAnyListKnown && !hasNamelessMember(context);
  return {
    id: 'not-in-config',
    severity: isSurelyUnlisted ? 'critical' : 'warning',
    peers: [],
    subject: found.map(({ name }) => name),
    aliases: found.flatMap(({ name, nickname, address }) => [name, nickname, address ?? []].flat()),
    title: `Unknown peer: ${found.map(({ name, nickname }) => nickname || name).join(' ')}`,
    because: `${found.map(describeUnknownPeer).join(', ')} is linked with the peers, but no PEERS names it, and SSH doesn't reach it.`,
    remedy: adviceForStrangers(context, found),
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
