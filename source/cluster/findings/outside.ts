import {
  about,
  type FindingContext,
  fixBy,
  type Member,
  type Spare,
  STARTED_APART,
  which,
} from '../finding-context.ts';
import type { Found } from '../findings.ts';
import { startsAtBoot } from '../host-facts.ts';
import { runsWeave } from '../members.ts';
import { endpointOf } from '../peer-directory.ts';
import { ringOwners } from '../peer-report.ts';
import { NO_HOST, type Removed } from '../removed.ts';
import { names } from '../rules/rule.ts';
import { describeUnknownPeer, findUnknownPeers } from '../unknown-peers.ts';

/** A peer that was removed as dead runs again. Its old data makes it use addresses that belong to others now. */
export const stalePeers = (context: FindingContext): readonly Found[] =>
  [...new Map(context.view.removed.map((removed) => [removed.name, removed])).values()].flatMap((removed) =>
    stalePeer(context, removed),
  );

/** Weave of a removed peer is stopped now, and starts at the next boot. */
const mayStart = ({ address, nickname }: Removed, host: Member | Spare | undefined): readonly Found[] =>
  about(host?.unit && startsAtBoot(host.unit.enabled) && host.facts?.leftovers.volume ? [address] : [], {
    id: 'removed-came-back',
    title: `${nickname || address} can start again with stale data`,
    because: 'It was removed, but still has its old data, and weave starts at boot there.',
    remedy: `Reset ${address} before weave starts there.`,
    ...fixBy('wipe-peer', address),
  });

const stalePeer = (context: FindingContext, removed: Removed): readonly Found[] => {
  const { name, nickname, at, run, marked } = removed;
  const { peers, spares } = context;
  const address = spares.find(({ report }) => report?.name === name)?.id ?? removed.address;
  const hosts = [...peers, ...spares];
  const isHost = (id: string) => hosts.some((host) => host.id === id);
  const own = peers.find(({ report }) => report?.name === name)?.id;
  const seenBy = which(
    context,
    ({ id, report }) => id !== own && report?.peers.some((peer) => peer.name === name) === true,
  );
  const there = hosts.find(({ id }) => id === address);
  const runs = there !== undefined && runsWeave(there.host);
  if (own === undefined && seenBy.length === 0 && !runs) return mayStart(removed, there);
  const where = own ?? address;
  const who = own ?? (address === NO_HOST ? name : nickname || address);
  const finding = {
    id: 'removed-came-back',
    peers: [...new Set([where, ...seenBy])].filter(isHost),
    culprits: [where],
  };
  const rings = new Set(
    peers.flatMap(({ report }) => (report?.ipam?.entries.length ? ringOwners(report) : [])),
  );
  const reporting = peers.filter(({ report }) => report?.ipam?.entries.length).length;
  // Then its data is not old: rmpeer never ran, or the peer was reset since.
  if (own !== undefined && rings.size === 1 && reporting > 1)
    return [
      {
        ...finding,
        severity: 'warning',
        title: `${who} is marked as removed`,
        because: `The mark is out of date: ${who} agrees with all other peers (${run}).`,
        remedy: `Delete the line of ${name} in the file "reclaimed" on ${names(marked)}.`,
      },
    ];
  const day = at === null ? '' : ` on ${new Date(at).toISOString().slice(0, 10)}`;
  return [
    {
      ...finding,
      severity: 'critical',
      title: `${who} is back with stale data`,
      because: `It was removed${day}, and its addresses belong to others now.`,
      ...(isHost(where)
        ? {
            remedy: `Reset ${where} before any other change.`,
            fix: { kind: 'wipe-peer', target: where },
          }
        : {
            remedy:
              where === NO_HOST
                ? 'Make no other change. Find its machine by weave status peers, and stop weave there.'
                : `Make no other change. Reset ${where}: weave-console reset ${where}.`,
          }),
    },
  ];
};

/** The host that is being added didn't join the others. */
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

/** Weave runs on a host that is in no PEERS. */
export const unlisted = ({ spares, view, peers, changing }: FindingContext): readonly Found[] => {
  // `stalePeers` has those that were removed, and `addedApart` the one that is being added.
  const running = spares.filter(
    ({ id, host }) =>
      id !== changing && runsWeave(host) && !view.removed.some(({ address }) => address === id),
  );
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
      ? `Remove it, so that the others get its addresses: weave-console remove ${first?.id}.`
      : `Stop weave there and disable its unit. To make it a peer: weave-console add ${first?.id}.`,
  });
};

/** Live peers that the config of this console doesn't have. */
export const unknownPeers = ({
  directory,
  view,
  peers,
  missingInConfig,
}: FindingContext): readonly Found[] => {
  const { hosts: listed, by } = missingInConfig;
  const hasNameless = peers.some(({ name }) => name === null);
  const found = findUnknownPeers(
    peers.flatMap(({ report }) => report ?? []),
    new Set([...peers.flatMap(({ name }) => name ?? []), ...view.removed.map(({ name }) => name)]),
  ).filter(({ name, nickname, address }) => {
    // Without an address, it may be a member whose name is not known or was another one.
    const isMember =
      address === null
        ? hasNameless || peers.some((peer) => peer.nickname === nickname)
        : directory.byEndpoint(endpointOf(address)) !== null;
    const isSpare = view.outside.some(
      ({ peer, lastReport, lastReading }) =>
        peer.address === address ||
        lastReport?.report.name === name ||
        lastReading?.facts.hostname === nickname,
    );
    // `configOutdated` has those that are in PEERS.
    return !isMember && !isSpare && !listed.includes(address ?? '') && !listed.includes(nickname);
  });
  if (found.length === 0) return [];
  return [
    {
      id: 'not-in-config',
      severity: by === 'files' && listed.length === 0 && !hasNameless ? 'critical' : 'warning',
      peers: [],
      title: `Unknown peer: ${found.map(({ name, nickname }) => nickname || name).join(' ')}`,
      because: `${found.map(describeUnknownPeer).join(', ')} is linked with the peers here, and not in the config.`,
      remedy: 'Make no other change. Add it to the config, or stop weave there and disable its unit.',
    },
  ];
};
