import { groupsBy } from '../base/majority.ts';
import { names } from '../base/text/words.ts';
import { allHosts } from '../cluster/cluster-view.ts';
import { describeUnknownPeer, findUnknownPeers } from '../cluster/ipam/owners.ts';
import { hostsByEntry } from '../cluster/members/hosts-by-entry.ts';
import { lastMarks, NO_HOST, type Removed, type Returned } from '../cluster/members/removed.ts';
import { endpointOf } from '../host/address.ts';
import { startsAtBoot } from '../host/host-facts.ts';
import type { HostAddress } from '../host/inventory.ts';
import { runsWeave } from '../host/peer-state.ts';
import { peersOf } from '../host/startup/startup.ts';
import { ADOPT } from '../host/startup/startup-obstacles.ts';
import { hasRing } from '../weave/peer-report.ts';
import {
  about,
  cureBy,
  type FindingContext,
  type Found,
  type Member,
  type Spare,
  STARTED_APART,
  which,
} from './finding.ts';
import { movesOf } from './moved.ts';

/**
 * Reports peers that were removed as dead and run again, or would at their next boot. Their old data makes them use
 * addresses that belong to others now.
 */
export const stalePeers = (context: FindingContext): readonly Found[] => {
  const hosts = new Map([...context.peers, ...context.spares].map((host) => [host.id, host]));
  return lastMarks(context.removed).flatMap((mark) => {
    const back = context.returned.find(({ name }) => name === mark.name);
    return back
      ? reportReturnedPeer(back, (id) => hosts.has(id))
      : reportStartAtBoot(mark, hosts.get(mark.address));
  });
};

/** Reports a removed peer whose weave is stopped now, but would start with its old data at the next boot. */
const reportStartAtBoot = (
  { address, nickname }: Removed,
  host: Member | Spare | undefined,
): readonly Found[] =>
  about(host?.unit && startsAtBoot(host.unit.enabled) && host.facts?.leftovers.volume ? [address] : [], {
    id: 'removed-came-back',
    title: `${nickname || address} can start again with stale data`,
    because: 'It was removed, but still has its old data, and weave starts at boot there.',
    remedy: `Reset ${address} before weave starts there.`,
    cure: cureBy('wipe-peer', address),
  });

const reportReturnedPeer = (back: Returned, isHost: (id: HostAddress) => boolean): Found => {
  const { name, nickname, address, at, run, marked, seenBy } = back;
  const who = back.isMember ? address : address === NO_HOST ? name : nickname || address;
  const peers = [...new Set([address, ...seenBy])].filter(isHost);
  const finding = { id: 'removed-came-back', peers, culprits: [address] };
  if (!back.isStale)
    return {
      ...finding,
      severity: 'warning',
      title: `${who} is marked as removed`,
      because: `The mark is out of date: ${who} agrees with all other peers (${run}).`,
      remedy: `Delete the line of ${name} in the file "reclaimed" on ${names(marked)}.`,
    };
  const day = at === null ? '' : ` on ${new Date(at).toISOString().slice(0, 10)}`;
  const byHand =
    address === NO_HOST
      ? 'Find its machine by weave status peers, and stop weave there.'
      : `Reset ${address}: weave-console reset ${address}.`;
  return {
    ...finding,
    severity: 'critical',
    title: `${who} is back with stale data`,
    because: `It was removed${day}, and its addresses belong to others now.`,
    remedy: isHost(address) ? `Reset ${address} before any other change.` : `Make no other change. ${byHand}`,
    cure: cureBy('wipe-peer', isHost(address) ? address : undefined),
  };
};

/** Reports that the host that is being added made a cluster of its own instead of joining. */
export const addedApart = ({ spares, changing }: FindingContext): readonly Found[] =>
  about(
    spares.filter(({ id }) => id === changing),
    {
      id: 'not-in-peers',
      severity: 'critical',
      title: `${changing} made a cluster of its own`,
      because: STARTED_APART,
      remedy: `Stop weave on ${changing} now. Then correct PEERS there, and delete its data: weave reset --force.`,
    },
  );

/** Reports hosts of the config on which weave runs although no PEERS names them. */
export const unlisted = (context: FindingContext): readonly Found[] => {
  const { spares, removed, peers, changing } = context;
  // `reportStalePeers` covers the removed hosts, and `reportFailedJoin` the one that is being added.
  const running = spares.filter(
    ({ id, host }) =>
      id !== changing &&
      runsWeave(host) &&
      !removed.some(({ address }) => address === id) &&
      !movesOf(context).some((move) => move.host === id),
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
  return about(running, {
    id: 'not-in-peers',
    severity: 'critical',
    title: `Weave runs on ${names(running)}, which is no peer`,
    because: 'No PEERS names it. It can hand out addresses that belong to others.',
    remedy: isLinked
      ? `Remove it, so that the others get its addresses: weave-console remove ${first?.id}. To keep it as a peer: ${ADOPT}.`
      : `Stop weave there and disable its unit. To make it a peer: weave-console add ${first?.id}.`,
  });
};

/** Reports live peers in the mesh that the config of this console doesn't have. */
export const unknownPeers = (context: FindingContext): Found | [] => {
  const { directory, removed, outside, peers, missingInConfig, change } = context;
  const { hosts: listed, by } = missingInConfig;
  const hasNameless = peers.some(({ name }) => name === null);
  const found = findUnknownPeers(
    peers.flatMap(({ report }) => report ?? []),
    new Set([...peers.flatMap(({ name }) => name ?? []), ...removed.map(({ name }) => name)]),
  ).filter(({ name, nickname, address }) => {
    if (change?.effect === 'adds' && [address, nickname].includes(change.target)) return false;
    if (movesOf(context).some((move) => move.name === name)) return false;
    // Without an address, it may be a member whose name is not known or was another one.
    const isMember =
      address === null
        ? hasNameless || peers.some((peer) => peer.nickname === nickname)
        : directory.byEndpoint(endpointOf(address)) !== null;
    const isSpare = outside.some(
      ({ peer, lastReport, lastReading }) =>
        peer.address === address ||
        lastReport?.report.name === name ||
        lastReading?.facts.hostname === nickname,
    );
    // `reportUnconfiguredPeers` covers those that are in PEERS.
    return !isMember && !isSpare && !listed.includes(address ?? '') && !listed.includes(nickname);
  });
  if (found.length === 0) return [];
  // Hosts that have not joined may outvote the PEERS of the only real peer in the config.
  const named = new Set(
    peers.flatMap(({ facts, report }) => (report && hasRing(report) && peersOf(facts)) || []),
  );
  const isNamed = found.every(({ address, nickname }) => named.has(address ?? '') || named.has(nickname));
  return {
    id: 'not-in-config',
    severity: by === 'files' && listed.length === 0 && !hasNameless && !isNamed ? 'critical' : 'warning',
    peers: [],
    title: `Unknown peer: ${found.map(({ name, nickname }) => nickname || name).join(' ')}`,
    because: `${found.map(describeUnknownPeer).join(', ')} is linked with the peers here, and not in the config.`,
    remedy: isNamed
      ? 'Add it to the config before any change: PEERS of a running peer names it.'
      : 'Make no other change. Add it to the config, or stop weave there and disable its unit.',
  };
};

/**
 * Reports hosts of the config that are in another cluster. No fix is offered: a reset or a sync would destroy a healthy
 * peer.
 */
export const otherClusters = (context: FindingContext): readonly Found[] => {
  const clusters = groupsBy(context.elsewhere, ([id, partners]) => [id, ...partners].sort().join());
  return clusters.map((hosts) => {
    const ids = hosts.map(([id]) => id);
    const hostOf = hostsByEntry(allHosts(context));
    const listing = which(context, ({ facts }) =>
      (peersOf(facts) ?? []).some((entry) => ids.includes(hostOf(entry) ?? '')),
    );
    return {
      id: 'other-cluster',
      severity: 'warning',
      peers: ids,
      title: `${ids[0]} is in another cluster, with ${names(hosts[0][1])}`,
      because: 'Its PEERS names no peer of this cluster. This console changes nothing there.',
      remedy: `Take ${ids.length === 1 ? 'it' : names(ids)} out of this config${listing.length === 0 ? '' : `, and out of PEERS on ${names(listing)}`}.`,
    };
  });
};
