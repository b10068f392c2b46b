import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { seemsDead } from '../../change/history/next-change.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { advisedSyncSource } from '../../cluster/describe/sync-sources.ts';
import {
  decidedBySync,
  fixedPeers,
  isListedOnlyByStalePeers,
  outsidersIn,
} from '../../cluster/members/queries.ts';
import { hasJoined, listingPeers } from '../../cluster/members/signs.ts';
import { type Standing, stageOf } from '../../cluster/members/stages.ts';
import { peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { hostsInState } from '../../cluster/rules/rule.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import { currentHost } from '../../host/host-state.ts';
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

/** Says how to list the peers that some PEERS lacks, without deciding about the `undecided` ones. */
function adviseOnOtherPeers(view: ClusterView, undecided: readonly HostAddress[]): Message {
  const isDecided = (id: HostAddress) => !undecided.includes(id);
  const unlisted = fixedPeers(view)
    .map(({ id }) => id)
    .filter((id) => isDecided(id) && listingPeers(view, id).lacking.some(isDecided) && hasJoined(view, id));
  const [first] = unlisted;
  if (first === undefined) return '';
  // Whoever has edited the files by hand may have begun to swap one host for another.
  return msg` To list only ${listHosts(unlisted)} on all peers: ${consoleCommand('add', ...unlisted.map(hostRef))}. If ${hostRef(first)} is being taken out: ${consoleCommand('remove', hostRef(first))}.`;
}

/** Says that a removed host which some PEERS list may also be on its way back in: an add by hand begins with these files. */
export function withAddByHandHint<Found extends RawFinding>(view: ClusterView, finding: Found): Found {
  if (finding.setting !== peerListRule.subject || finding.isEffect) return finding;
  const listed = outsidersIn(view, 'removed').flatMap((host) => {
    const { address } = host.peer;
    return isReset(currentHost(host)) && listingPeers(view, address).listing.length > 0 ? address : [];
  });
  if (listed.length === 0) return finding;
  const hint = msg`If somebody is adding ${listHosts(listed)} again by hand, let them finish instead.`;
  return { ...finding, remedy: msg`${finding.remedy} ${hint}` };
}

function describeChoice(view: ClusterView, first: HostAddress, undecided: readonly HostAddress[]): Message {
  // One sync can't suit several hosts, which may each be meant to go another way.
  const joined = undecided.length > 1 ? undecided.find((id) => hasJoined(view, id)) : undefined;
  if (joined)
    return msg`A sync would also decide whether ${listHosts(undecided)} are peers. Decide about ${hostRef(joined)} first. ${bothWays(joined)}`;
  const isMember = view.peers.some(({ id }) => id === first);
  const { listing, lacking } = listingPeers(view, first);
  const best = advisedSyncSource(view) ?? hostsInState(view.results.get(peerListRule.id), 'ok')[0];
  // Only a file that has the member can list it elsewhere.
  const source = isMember && best && lacking.includes(best) ? (listing[0] ?? first) : best;
  const sync = consoleCommand('sync', ...(source ? [hostRef(source)] : []));
  const host = hostRef(first);
  return isMember
    ? msg`A sync also lists ${host} on all peers. To take it out first: ${consoleCommand('remove', host)}. If it is meant to be a peer: ${sync}.`
    : msg`A sync also takes ${host} out of PEERS. If it is to stay out: ${sync}. If not, add it first: ${consoleCommand('add', host)}.`;
}

/** Turns the advice to sync into a choice, while a sync would also decide whether some host is in or out. */
export function withoutDecidingSync<Found extends RawFinding>(view: ClusterView, finding: Found): Found {
  const undecided = finding.suggestedChange?.kind === SUGGEST_SYNC.kind ? decidedBySync(view) : [];
  const [first] = undecided;
  if (first === undefined) return finding;
  const choice = describeChoice(view, first, undecided);
  const others = finding.setting === peerListRule.subject ? adviseOnOtherPeers(view, undecided) : '';
  const keepsFix =
    finding.setting === peerListRule.subject &&
    others === '' &&
    undecided.length === 1 &&
    isListedOnlyByStalePeers(view, first);
  return {
    ...finding,
    suggestedChange: keepsFix ? finding.suggestedChange : undefined,
    isEffect: true,
    remedy: msg`${choice}${others}`,
  };
}
