import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { seemsDead } from '../../change/history/next-change.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { fixedPeers, undecidedPeers } from '../../cluster/members/queries.ts';
import { hasJoined, listingPeers } from '../../cluster/members/signs.ts';
import { type Standing, stageOf } from '../../cluster/members/stages.ts';
import { peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isReset } from '../../host/peer-state.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { type FindingContext, findingAbout, type RawFinding, SUGGEST_SYNC } from '../finding.ts';

// Findings about hosts of which only a person knows whether they are to join or to leave. They offer no key.

/** The advice for a running host that PEERS lacks. `takeOut` is the command that takes it out. */
export const bothWays = (host: string, takeOut: 'remove' | 'reset' = 'remove'): Message =>
  msg`To take it out: ${consoleCommand(takeOut, hostRef(host))}. If it is meant to be a peer: ${consoleCommand('add', hostRef(host))}.`;

function describeDoubt({ stage, evidence }: Standing): string {
  if (stage === 'joining') return 'No log says that its adding was finished.';
  return evidence === 'unordered-records'
    ? "The peers' logs say that it was added and that it was removed, but not in which order."
    : 'It may have been added by hand, or be left over from a removal.';
}

/** `add` takes only a peer that has joined. Any other gets into all files from one that has it. */
function adviseOnDisputed(context: FindingContext, id: HostAddress): Message {
  if (hasJoined(context, id)) return bothWays(id);
  const [source = id] = listingPeers(context, id).listing;
  const out = seemsDead(context, id)
    ? msg`If it is dead for good: ${consoleCommand('remove-dead', hostRef(id))}`
    : msg`To take it out: ${consoleCommand('remove', hostRef(id))}`;
  return msg`${out}. If it is meant to be a peer: ${consoleCommand('sync', hostRef(source))}.`;
}

/** Reports the peers on which the PEERS of the others disagree. */
export const reportDisputedPeers = (context: FindingContext) =>
  context.peers.flatMap(({ id }) => {
    const standing = stageOf(context, id);
    if (standing.evidence !== 'minority-listed' && standing.evidence !== 'unordered-records') return [];
    return findingAbout([id], {
      id: 'list-drift',
      subject: ['disputed', id],
      title: msg`${hostRef(id)} is in PEERS on only some hosts`,
      because: msg`PEERS on ${listHosts(listingPeers(context, id).lacking)} lacks it. ${describeDoubt(standing)}`,
      remedy: adviseOnDisputed(context, id),
    });
  });

/** Notes the hosts outside the cluster that would join it at their next boot. `weave reset` leaves the unit enabled. */
export const reportJoinsAtBoot = ({ spares, directory, identities }: FindingContext) =>
  spares.flatMap((host) => {
    const dialsPeers = launchPeers(host.facts)?.some((entry) =>
      directory.ids.includes(identities.hostOf(entry) ?? ''),
    );
    if (!dialsPeers || !isReset(host) || !host.unit || !startsAtBoot(host.unit.enabled)) return [];
    return findingAbout([host], {
      id: 'not-in-peers',
      severity: 'info',
      title: msg`${hostRef(host.id)} will join at its next boot`,
      because: 'It is no peer, but its unit is enabled, and its PEERS names the peers.',
      remedy: bothWays(host.id),
    });
  });

/** Holds back the advice to sync while that would decide whether an undecided host is in or out. */
export function withoutDecidingSync<Found extends RawFinding>(view: ClusterView, finding: Found): Found {
  const undecided = finding.suggestedChange?.kind === SUGGEST_SYNC.kind ? undecidedPeers(view) : [];
  if (undecided.length === 0) return finding;
  // The change for an undecided host needs lists that agree on all others.
  const unlisted = fixedPeers(view)
    .map(({ id }) => id)
    .filter(
      (id) =>
        !undecided.includes(id) &&
        listingPeers(view, id).lacking.some((on) => !undecided.includes(on)) &&
        hasJoined(view, id),
    );
  const meanwhile =
    unlisted.length > 0 && finding.setting === peerListRule.subject
      ? msg` To list only ${listHosts(unlisted)} on all peers: ${consoleCommand('add', ...unlisted.map(hostRef))}.`
      : '';
  return {
    ...finding,
    suggestedChange: undefined,
    isEffect: true,
    remedy: msg`First decide whether PEERS is to name ${listHosts(undecided)}, because a sync makes all files alike.${meanwhile}`,
  };
}
