import { listNames } from '../../base/text/formatting.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import {
  describePeer,
  describeQuorum,
  displayName,
  hostDisplayName,
  peerStatus,
  type StyledText,
} from '../../cluster/describe/peer-status.ts';
import { linkState } from '../../cluster/link-states.ts';
import { hostsInMaintenance, isInMaintenance } from '../../cluster/maintenance.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { hasStaleData } from '../../cluster/members/returned-peers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type PeerState, wasRead } from '../../host/peer-state.ts';
import { describeHealth } from '../index.ts';
import { containerLosses } from './container-events.ts';
import { findingChanges } from './finding-events.ts';
import {
  type Absence,
  mayBeEffectOf,
  stateIgnoringLinks,
  toViewChange,
  type ViewChange,
} from './view-change.ts';

// Compares two successive views of the cluster, and makes an event (a `ViewChange`) of each difference.
// The entry point is `viewChanges`, at the end.
// `view.change` is something else: the change that is running.

const toPeerEvent = (view: ClusterView, id: HostAddress, { tone, text }: StyledText): ViewChange => ({
  ...toViewChange(id, { tone, text: `${displayName(view, id)}: ${text}` }),
  what: text,
});

/** Returns whether a majority is linked; null while that is not known, or no peer runs. */
const knownMajority = ({ mesh: { majorityState, connected } }: ClusterView['quorum']) =>
  majorityState === 'unknown' || connected === 0 ? null : majorityState;

function isMajorityWonOrLost(previous: ClusterView, next: ClusterView): boolean {
  const before = knownMajority(previous.quorum);
  const now = knownMajority(next.quorum);
  return before !== null && now !== null && before !== now;
}

/**
 * Returns at most one event about the majority, or about the election in which the peers divide the containers'
 * addresses (IPAM). `weave prime` starts that election. It ends as `ready`, or as `split` if the peers disagree.
 */
function clusterEvents(previous: ClusterView, next: ClusterView): readonly StyledText[] {
  const { phase: oldPhase, known: oldVoterCount } = previous.quorum.ipam;
  const { phase, known: voterCount } = next.quorum.ipam;
  if (phase === 'split' && oldPhase !== 'split') return [describeHealth(next)];

  const isNewPhase = phase !== oldPhase && phase !== 'unknown' && oldPhase !== 'unknown';
  if (isNewPhase && phase === 'ready') {
    const text =
      oldPhase === 'split'
        ? 'the running peers agree on the addresses again'
        : 'weave prime is done: addresses are allocated';
    return [{ tone: 'good', text }];
  }

  const haveVotersChanged = phase === oldPhase && voterCount !== oldVoterCount;
  return isNewPhase || haveVotersChanged || isMajorityWonOrLost(previous, next) ? [describeQuorum(next)] : [];
}

/**
 * Returns the peers that joined or left PEERS, unless a change runs. Until all hosts were read, the members are only a
 * guess.
 */
function memberEvents(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const oldMembers = previous.memory.members;
  const newMembers = next.memory.members;
  if (!oldMembers || !newMembers || next.change !== null || !previous.peers.every(wasRead)) return [];
  // When a peer moves to a new address, the old one leaves the config while it is still in PEERS: no event for that.
  const isMoving = (id: HostAddress) => findMoves(next).some(({ from }) => from === id);
  const eventsForPeersNotIn = (view: ClusterView, members: ReadonlySet<HostAddress>, words: string) =>
    view.peers
      .filter(({ id }) => !members.has(id) && !isMoving(id))
      .map(({ id }) => toViewChange(id, { tone: 'plain', text: `${displayName(view, id)} ${words}` }));
  return [
    ...eventsForPeersNotIn(previous, newMembers, 'is no longer in PEERS'),
    ...eventsForPeersNotIn(next, oldMembers, 'is in PEERS now'),
  ];
}

/** The kind of outage (or return) that each new state means, for matching events with a host's own logs. */
const ABSENCE_BY_STATE: Readonly<Partial<Record<PeerState | 'down', Absence['kind']>>> = {
  stopped: 'stopped',
  down: 'down',
  silent: 'silent',
  hung: 'hung',
  ready: 'back',
  idle: 'back',
};

/** Describes the state that a peer has just entered, with the error if it has fallen silent. */
function describeNewState(view: ClusterView, old: PeerView, now: PeerView): StyledText {
  const isDegradedOnlyByLinks =
    stateIgnoringLinks(now, view) === 'ready' && peerStatus(now, view) === 'degraded';
  if (isDegradedOnlyByLinks) {
    // Don't say "degraded": the other peers may not have been polled since this one started.
    const isLinked = now.links.established >= now.links.expected;
    return isLinked ? { tone: 'good', text: 'ready' } : { tone: 'plain', text: 'running' };
  }
  const { tone, text } = describePeer(now, view);
  const { poll } = now.host;
  const hasFallenSilent = now.state === 'silent' && old.state !== 'silent';
  const error = hasFallenSilent && poll?.kind === 'silent' ? poll.why.text : '';
  return { tone, text: error ? `${text}. ${error}` : text };
}

function peerEvents(previous: ClusterView, next: ClusterView, now: PeerView): readonly ViewChange[] {
  const { id, name, version } = now;
  const old = previous.peers.find((peer) => peer.id === id);
  if (old === undefined) return [];
  const events: ViewChange[] = [];
  const oldState = stateIgnoringLinks(old, previous);
  const newState = stateIgnoringLinks(now, next);
  if (oldState !== newState && oldState !== 'unseen' && newState !== 'unseen') {
    const kind = ABSENCE_BY_STATE[newState];
    events.push({
      ...toPeerEvent(next, id, describeNewState(next, old, now)),
      ...(kind && { absence: { kind, groups: [[id]] } }),
    });
  }
  if (old.name !== null && name !== null && old.name !== name)
    events.push(toPeerEvent(next, id, { tone: 'warning', text: `peer name is ${name}, was ${old.name}` }));
  if (old.version !== null && version !== null && old.version !== version)
    events.push(toPeerEvent(next, id, { tone: 'plain', text: `weave is ${version}, was ${old.version}` }));
  return events;
}

/**
 * Whether either end reports the link.
 * Null unless both answer: a peer that is down makes one event, not one for each link.
 */
function isLinkUp(a?: PeerView, b?: PeerView): boolean | null {
  if (!a?.reported || !b?.reported) return null;
  // One end is enough: a dead peer's last report still lists the link, so its death doesn't show as lost links.
  return linkState(a, b.id) === 'established' || linkState(b, a.id) === 'established';
}

type Link = readonly [HostAddress, HostAddress];

/** Compares the links of two views. Only peers that lack a link in either view can have lost or gained one. */
function findChangedLinks(previous: ClusterView, next: ClusterView) {
  const oldPeers = new Map(previous.peers.map((peer) => [peer.id, peer]));
  const lacksLinks = (peer?: PeerView) => peer && peer.links.established < peer.links.expected;
  const peers = next.peers
    .filter((peer) => lacksLinks(peer) || lacksLinks(oldPeers.get(peer.id)))
    // The links of a peer with stale data are refused again and again, which is reported once as a finding.
    .filter(({ id }) => id !== next.change?.target && !hasStaleData(next, id));

  const lost: Link[] = [];
  const gained: Link[] = [];
  for (const [index, a] of peers.entries()) {
    for (const b of peers.slice(index + 1)) {
      const wasUp = isLinkUp(oldPeers.get(a.id), oldPeers.get(b.id));
      const isUp = isLinkUp(a, b);
      if (wasUp === true && isUp === false) lost.push([a.id, b.id]);
      if (wasUp === false && isUp === true) gained.push([a.id, b.id]);
    }
  }
  return { lost, gained };
}

/** Returns one event for all these links, such as `Link lost: h1–h2`. */
function toLinkEvent(view: ClusterView, links: readonly Link[], { tone, text }: StyledText): ViewChange {
  const names = links.map((ends) => ends.map((id) => displayName(view, id)).join('–'));
  const event = toViewChange(null, { tone, text: `${text}: ${listNames(names)}` });
  return { ...event, peers: [...new Set(links.flat())], absence: { kind: 'link', groups: links } };
}

/** Returns at most two events: one for all links that were lost, and one for all that came up. */
function linkEvents(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  if (previous.reports === next.reports) return [];
  const { lost, gained } = findChangedLinks(previous, next);
  const events: ViewChange[] = [];
  if (lost.length > 0) events.push(toLinkEvent(next, lost, { tone: 'warning', text: 'Link lost' }));
  if (gained.length > 0) events.push(toLinkEvent(next, gained, { tone: 'good', text: 'Link up' }));
  return events;
}

/** Returns the events of the cluster, of its peers and of their containers. */
const stateEvents = (previous: ClusterView, next: ClusterView): readonly ViewChange[] => [
  ...clusterEvents(previous, next).map((text) => toViewChange(null, text)),
  ...next.peers.flatMap((peer) => peerEvents(previous, next, peer)),
  ...containerLosses(previous, next).map(({ id, text }) => toPeerEvent(next, id, { tone: 'warning', text })),
];

const problemEvents = (previous: ClusterView, next: ClusterView): readonly ViewChange[] => [
  ...linkEvents(previous, next),
  ...findingChanges(previous, next),
];

/**
 * Returns the events of links and findings, once the peers agree about their links. Peers are polled at different
 * times, so their reports disagree briefly after a peer comes or goes. During that time `memory.settled` holds the last
 * view from before, and there are no events. Afterwards the new view is compared with the held one.
 */
function settledProblemEvents(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  if (next.memory.settled) return [];
  return problemEvents(previous.memory.settled ?? previous, next);
}

/** Returns an event for each host whose maintenance has begun or ended. */
function turnEvents(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const only = (view: ClusterView, other: ClusterView, turn: ViewChange['turn'], what: string) =>
    [...hostsInMaintenance(view)]
      .filter((id) => !isInMaintenance(other, id))
      .map(
        (peer): ViewChange => ({
          peer,
          severity: 'info',
          text: `${hostDisplayName(view, peer)}: ${what}`,
          what,
          turn,
        }),
      );
  return [
    ...only(previous, next, 'ends', 'maintenance ended'),
    ...only(next, previous, 'begins', 'in maintenance'),
  ];
}

/** Returns the events between two views, without those of hosts in maintenance. */
export function viewChanges(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const isPlanned = ({ peer, peers = peer ? [peer] : [], weight }: ViewChange) =>
    weight !== 'urgent' && peers.length > 0 && peers.every((id) => isInMaintenance(next, id));
  return [
    ...turnEvents(previous, next),
    ...eventsBesideChange(previous, next).filter((one) => !isPlanned(one)),
  ];
}

/**
 * Returns the events between two views. While a change runs, the events that it may have caused are
 * suppressed. When it ends, the new view is compared with the view from before its start, to report lasting effects.
 */
function eventsBesideChange(previous: ClusterView, next: ClusterView): readonly ViewChange[] {
  const events = [
    ...memberEvents(previous, next),
    ...stateEvents(previous, next),
    ...settledProblemEvents(previous, next),
  ];
  const change = next.change ?? previous.change;
  if (!change) return events;
  const unrelated = events.filter((event) => !mayBeEffectOf(change, event));
  const isStillRunning = Boolean(next.change);
  const { beforeChange } = previous.memory;
  if (isStillRunning || !beforeChange) return unrelated;
  const lasting = [...stateEvents(beforeChange, next), ...problemEvents(beforeChange, next)];
  return [...unrelated, ...lasting.filter((event) => mayBeEffectOf(change, event))];
}
