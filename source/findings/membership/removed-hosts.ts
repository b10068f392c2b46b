import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import type { findUnknownPeers } from '../../cluster/ipam/owners.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { isRefusalOfRemoved } from '../../cluster/members/queries.ts';
import { lastRemovalPerPeer, NO_HOST, type RemovedPeer } from '../../cluster/members/removed-peers.ts';
import type { OutdatedMark, ReturnedPeer } from '../../cluster/members/returned-peers.ts';
import { hasJoined } from '../../cluster/members/signs.ts';
import { type Standing, stageOf } from '../../cluster/members/stages.ts';
import { hostPart } from '../../host/address.ts';
import { hasDataVolume, startsAtBoot } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import { countOwnedAddresses, type PeerReport } from '../../weave/peer-report.ts';
import {
  type FindingContext,
  findingAbout,
  type Member,
  type RawFinding,
  type Spare,
  SUGGEST_SYNC,
  suggestChange,
} from '../finding.ts';
import { bothWays } from './both-ways.ts';

// Findings about hosts that were removed, and that run weave again or could.

/**
 * Reports peers that were removed as dead and run again, or would at their next boot. Their old data makes them use
 * addresses that belong to others now.
 */
export const reportStalePeers = (context: FindingContext) => {
  const hosts = new Map([...context.peers, ...context.spares].map((host) => [host.id, host]));
  const marked = lastRemovalPerPeer(context.removed).flatMap((removal) => {
    const returned = context.returned.find(({ name }) => name === removal.name);
    if (returned === undefined) return reportStartAtBoot(removal, hosts.get(removal.address));
    return returned.data === 'agrees' ? [] : reportReturnedPeer(context, returned, (id) => hosts.has(id));
  });
  const others = context.spares.filter(
    ({ id }) =>
      stageOf(context, id).stage === 'removed' &&
      !marked.some(({ peers, culprits = peers }) => culprits.includes(id)),
  );
  return [
    ...marked,
    ...others.flatMap((host) => reportRunningHost(context, host)),
    ...reportRefusedHosts(context),
    ...context.outdatedMarks.map((mark) => reportOutdatedMark(mark, hosts.has(mark.address))),
  ];
};

const NOT_JOINED = 'It has not joined the peers, and can hand out addresses that belong to them.';
const MAY_BE_ADDED = 'Somebody may have added it by hand, or it has started with its old files.';

const cameBack = (host: Message, { stage, evidence }: Standing) => ({
  id: 'removed-came-back' as const,
  title:
    stage === 'removed' && evidence !== 'unlisted'
      ? msg`${host} was removed, and runs weave again`
      : msg`${host} runs weave, and its removal is unfinished`,
});

const resetAdvice = (host: HostAddress) => msg`Take it out again: ${consoleCommand('reset', hostRef(host))}.`;

const stopByHand = (host: Message) => msg`Stop weave on ${host} now, and disable its unit.`;

/**
 * Reports a removed host that agrees with the peers. Weave may merge the old ring of a peer that was removed as dead, so
 * the agreement of such a peer proves little until it has been given addresses anew.
 */
function reportJoinedHost(context: FindingContext, id: HostAddress, report: PeerReport) {
  const hasAddresses = countOwnedAddresses(report, report.name) > 0;
  const mayHaveOldData = !hasAddresses && context.returned.some(({ name }) => name === report.name);
  return findingAbout([id], {
    ...cameBack(hostRef(id), stageOf(context, id)),
    severity: mayHaveOldData ? 'critical' : 'warning',
    because: mayHaveOldData
      ? 'It has linked under the peer name that was removed as dead. Unless it was reset or reinstalled, its containers may have addresses that belong to others now.'
      : `It is linked with the peers, and agrees with them on the addresses. ${MAY_BE_ADDED}`,
    remedy: bothWays(id, hasAddresses ? 'remove' : 'reset'),
  });
}

/** Reports a removed host that runs weave, and doesn't claim the addresses that were taken from it. */
function reportRunningHost(context: FindingContext, { id, host, report }: Spare) {
  if (!runsWeave(host) || findMoves(context).some((move) => move.host === id)) return [];
  if (report !== null && hasJoined(context, id)) return reportJoinedHost(context, id, report);
  return findingAbout([id], {
    ...cameBack(hostRef(id), stageOf(context, id)),
    severity: 'critical',
    because: NOT_JOINED,
    remedy: resetAdvice(id),
    firstAid: stopByHand(hostRef(id)),
    finish: { kind: resetPeer.kind, target: id },
    suggestedChange: suggestChange(resetPeer.kind, id),
  });
}

/** Without a log of its removal's end, a mark is more than a note: if the peer dies, it blocks `remove-dead` for good. */
function reportOutdatedMark(
  { name, address, run, marked, isSettled }: OutdatedMark,
  isWatched: boolean,
): RawFinding<'removed-came-back'> {
  const who = isWatched ? hostRef(address) : name;
  return {
    id: 'removed-came-back',
    severity: isSettled ? 'info' : 'warning',
    peers: isWatched ? [address] : [],
    subject: [name],
    title: msg`${who} is marked as removed`,
    because: msg`The mark is out of date: ${who} has joined the peers again (${run}).`,
    remedy: msg`${SYNC_ADVICE}, which deletes the mark on ${listHosts(marked)}.`,
    suggestedChange: SUGGEST_SYNC,
  };
}

/** Reports a removed peer whose weave is stopped now, but would start with its old data at the next boot. */
const reportStartAtBoot = ({ address, nickname }: RemovedPeer, host: Member | Spare | undefined) => {
  const wouldStartStale = host?.unit && startsAtBoot(host.unit.enabled) && hasDataVolume(host.facts);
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

const FIND_MACHINE = 'Find its machine by weave status peers, and stop weave there.';

/** Describes a returned peer that shows no ring. If the peers list it again and see it, it has probably been added. */
function describeUncomparedPeer(context: FindingContext, returned: ReturnedPeer) {
  const { address, seenBy, isMember } = returned;
  const isTakenBack = seenBy.length > 0 && stageOf(context, address).stage === 'member';
  const host = hostRef(address);
  // A reset would stop a host that may be at work, so it is never the only advice.
  const choice =
    isMember || isTakenBack
      ? 'The console then compares them.'
      : msg`If it has its old data: ${consoleCommand('reset', host)}. If it was reinstalled, and is meant to be a peer: ${consoleCommand('add', host)}.`;
  return {
    severity: isTakenBack ? 'warning' : 'critical',
    title: msg`${nameReturnedPeer(returned)} was removed as dead, and runs weave again`,
    because:
      "Its addresses can't be compared with those of the peers, so it is not known whether it has its old data.",
    remedy: address === NO_HOST ? FIND_MACHINE : msg`Check that SSH and weave answer there. ${choice}`,
  } as const;
}

/** Reports a peer that was removed as dead, and that runs again with its old data, or may. */
const reportReturnedPeer = (
  context: FindingContext,
  returned: ReturnedPeer,
  isWatched: (id: HostAddress) => boolean,
): RawFinding<'removed-came-back'> => {
  const { name, address, at: removedAt, seenBy } = returned;
  const who = nameReturnedPeer(returned);
  const peers = [...new Set([address, ...seenBy])].filter(isWatched);
  const finding = {
    id: 'removed-came-back',
    peers,
    culprits: [address],
    subject: [name],
    ...(!isWatched(address) && { aliases: [name, address] }),
  } as const;
  if (returned.data === 'unknown') return { ...finding, ...describeUncomparedPeer(context, returned) };
  const day = removedAt === null ? '' : ` on ${new Date(removedAt).toISOString().slice(0, 10)}`;
  const byHand =
    address === NO_HOST
      ? FIND_MACHINE
      : msg`Reset ${hostRef(address)}: ${consoleCommand('reset', hostRef(address))}.`;
  return {
    ...finding,
    severity: 'critical',
    title: msg`${who} is back with stale data`,
    because: `It was removed${day}, and its addresses belong to others now.`,
    remedy: isWatched(address)
      ? msg`Reset ${hostRef(address)} before any other change.`
      : msg`Make no other change. ${byHand}`,
    firstAid: stopByHand(address === NO_HOST ? `the machine of ${name}` : who),
    suggestedChange: suggestChange(resetPeer.kind, isWatched(address) ? address : undefined),
  };
};

/** Reports the removed hosts of which the console knows only that the peers refuse a link. */
function reportRefusedHosts(context: FindingContext) {
  const { peers, spares, roster, identities, changing } = context;
  const addresses = peers
    .flatMap(({ reported }) => reported?.faults ?? [])
    .flatMap((fault) => (isRefusalOfRemoved(roster.decisions, fault) ? hostPart(fault.address) : []));
  const seen = [...changing, ...spares.flatMap(({ id, host }) => (runsWeave(host) ? id : []))];
  return [...new Set(addresses)]
    .filter((address) => !seen.includes(identities.hostOf(address) ?? address))
    .map(
      (address): RawFinding<'removed-came-back'> => ({
        ...cameBack(address, stageOf(context, address)),
        remedy: resetAdvice(address),
        severity: 'critical',
        peers: [],
        subject: [address],
        aliases: [address],
        because: NOT_JOINED,
        firstAid: stopByHand(address),
      }),
    );
}

/** Reports a removed host that is linked, and that SSH doesn't reach. */
export const reportRemovedStranger = (
  context: FindingContext,
  { name, nickname, address, share }: ReturnType<typeof findUnknownPeers>[number],
): RawFinding<'removed-came-back'> => ({
  ...cameBack(nickname || name, stageOf(context, address ?? '')),
  severity: 'warning',
  peers: [],
  subject: [name],
  aliases: [name, nickname, address ?? []].flat(),
  because: `It has linked with the peers from ${address}. ${MAY_BE_ADDED}`,
  remedy: bothWays(address ?? '', share > 0 ? 'remove' : 'reset'),
});
