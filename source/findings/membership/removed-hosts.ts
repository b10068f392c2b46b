import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { commandOfChange, type NextChange } from '../../change/history/next-change.ts';
import { removePeer } from '../../change/procedures/remove.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import type { findUnknownPeers } from '../../cluster/ipam/owners.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { isRefusalOfRemoved } from '../../cluster/members/queries.ts';
import {
  lastRemovalPerPeer,
  NO_HOST,
  type RemovedPeer,
  type ReturnedPeer,
} from '../../cluster/members/removed-peers.ts';
import { hasJoined } from '../../cluster/members/signs.ts';
import { type HostStage, stageOf, stageOnRecord } from '../../cluster/members/stages.ts';
import { hostPart } from '../../host/address.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import { countOwnedAddresses } from '../../weave/peer-report.ts';
import {
  type FindingContext,
  findingAbout,
  type Member,
  type RawFinding,
  type Spare,
  SUGGEST_SYNC,
  suggestChange,
} from '../finding.ts';

// Findings about hosts that were removed, and that run weave again or could.

/**
 * Reports peers that were removed as dead and run again, or would at their next boot. Their old data makes them use
 * addresses that belong to others now.
 */
export const reportStalePeers = (context: FindingContext) => {
  const hosts = new Map([...context.peers, ...context.spares].map((host) => [host.id, host]));
  const marked = lastRemovalPerPeer(context.removed).flatMap((removal) => {
    const returned = context.returned.find(({ name }) => name === removal.name);
    if (returned) return reportReturnedPeer(returned, (id) => hosts.has(id));
    return reportStartAtBoot(removal, hosts.get(removal.address));
  });
  const unmarked = context.spares.filter(
    ({ id }) =>
      stageOf(context, id).stage === 'removed' &&
      !marked.some(({ peers, culprits = peers }) => culprits.includes(id)),
  );
  return [
    ...marked,
    ...unmarked.flatMap((host) => reportUnmarkedReturn(context, host)),
    ...reportRefusedHosts(context),
  ];
};

const NOT_JOINED = 'It has not joined the peers, and can hand out addresses that belong to them.';

function cameBack(host: Message, stage: HostStage, takeOut: Message) {
  const id = 'removed-came-back' as const;
  return stage === 'removed'
    ? {
        id,
        title: msg`${host} was removed, and runs weave again`,
        remedy: msg`Take it out again: ${takeOut}.`,
      }
    : {
        id,
        title: msg`${host} runs weave, and its removal is unfinished`,
        remedy: msg`To take it out: ${takeOut}.`,
      };
}

const stopByHand = (host: Message) => msg`Stop weave on ${host} now, and disable its unit.`;

/** Reports a removed host whose addresses nobody took by force: it had none, or has handed them over. */
function reportUnmarkedReturn(context: FindingContext, { id, host, report }: Spare) {
  if (!runsWeave(host) || findMoves(context).some((move) => move.host === id)) return [];
  const agrees = hasJoined(context, id);
  const hasAddresses = agrees && report !== null && countOwnedAddresses(report, report.name) > 0;
  const takeOut: NextChange = { kind: hasAddresses ? removePeer.kind : resetPeer.kind, target: id };
  return findingAbout([id], {
    ...cameBack(hostRef(id), 'removed', commandOfChange(takeOut)),
    severity: agrees ? 'warning' : 'critical',
    because: agrees
      ? 'It has linked with the peers by its old PEERS, and agrees with them on the addresses.'
      : NOT_JOINED,
    ...(!agrees && { firstAid: stopByHand(hostRef(id)) }),
    finish: takeOut,
    suggestedChange: suggestChange(resetPeer.kind, hasAddresses ? undefined : id),
  });
}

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
      remedy: msg`${SYNC_ADVICE}, which deletes the mark on ${listHosts(hostsWithMark)}.`,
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
    firstAid: stopByHand(address === NO_HOST ? `the machine of ${name}` : who),
    suggestedChange: suggestChange(resetPeer.kind, isInConfig(address) ? address : undefined),
  };
};

/** Reports the removed hosts of which the console knows only that the peers refuse a link. */
function reportRefusedHosts({ peers, spares, roster, identities, changing }: FindingContext) {
  const addresses = peers
    .flatMap(({ reported }) => reported?.faults ?? [])
    .flatMap((fault) => (isRefusalOfRemoved(roster.decisions, fault) ? hostPart(fault.address) : []));
  const seen = [...changing, ...spares.flatMap(({ id, host }) => (runsWeave(host) ? id : []))];
  return [...new Set(addresses)]
    .filter((address) => !seen.includes(identities.hostOf(address) ?? address))
    .map(
      (address): RawFinding<'removed-came-back'> => ({
        ...cameBack(
          address,
          stageOnRecord(roster.decisions, address),
          consoleCommand('reset', hostRef(address)),
        ),
        severity: 'critical',
        peers: [],
        subject: [address],
        aliases: [address],
        because: NOT_JOINED,
        firstAid: stopByHand(address),
      }),
    );
}

/** Reports a removed host that is linked, and that the config lacks. */
export const reportRemovedStranger = (
  { roster }: FindingContext,
  { name, nickname, address, share }: ReturnType<typeof findUnknownPeers>[number],
): RawFinding<'removed-came-back'> => ({
  ...cameBack(
    nickname || name,
    stageOnRecord(roster.decisions, address ?? ''),
    consoleCommand(share > 0 ? 'remove' : 'reset', hostRef(address)),
  ),
  severity: 'warning',
  peers: [],
  subject: [name],
  aliases: [name, nickname, address ?? []].flat(),
  because: `It has linked with the peers from ${address}.`,
});
