import { majorityOf } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { hostsWithVerb, plural } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { weaveEndpoint } from '../../host/address.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { OBSERVER_OPTION } from '../../host/startup/observer.ts';
import { launchOption } from '../../host/startup/startup.ts';
import { type IpamStatus, ipamStatus, type PeerReport } from '../../weave/peer-report.ts';
import type { ClusterView, PeerView } from '../cluster-view.ts';
import { type LinkFault, reportedLinks } from '../link-states.ts';
import { fixedPeers, primeElectors } from '../members/queries.ts';
import { groupByOwnership, type HostReport } from './owners.ts';

// A new cluster hands out no container addresses until a quorum of its peers has agreed how to divide them.
// `weave prime` starts that election and waits for it. This file reads its progress from the peers' status reports,
// and detects a quorum that doesn't fit the size of the cluster.

/**
 * The state of `weave prime` on one peer, by its last report.
 * Prime holds the election that first divides the addresses. Its result, who owns which, is the "address data".
 */
export type Election = IpamStatus & {
  readonly peer: HostAddress;
  readonly report: PeerReport | null;
  /** Whether the latest poll gave a report. If not, `report` is an older one. */
  readonly answers: boolean;
  /** Whether weave is stopped there, which has ended its prime. */
  readonly stopped: boolean;
  /** The number of peers that it sees, itself included. Unlike weave's `known`, it counts a restarted peer once. */
  readonly up: number;
  /** The members that it doesn't see. */
  readonly missing: readonly HostAddress[];
  /** The errors of its links. */
  readonly faults: readonly LinkFault[];
  /** The peers that it reaches by TCP, but not by UDP. */
  readonly pending: readonly HostAddress[];
  readonly allocated: Allocated;
  /** Whether there are two clusters, which never merge. */
  readonly split: boolean;
  /** Whether all peers that answer have the same address data. */
  readonly done: boolean;
};

/** The peers that answer, sorted by their address data: the same as most have, different data, or none. */
type Allocated = {
  readonly agree: readonly HostAddress[];
  readonly differ: readonly HostAddress[];
  readonly without: readonly HostAddress[];
};

/** Whether prime still waits for a quorum, as far as this peer shows. */
export const isPrimeWaiting = ({ phase, stopped }: Pick<Election, 'phase' | 'stopped'>): boolean =>
  !stopped && (phase === 'awaiting-consensus' || phase === 'priming');

/**
 * Returns the peer on which prime waits; null if there is none.
 * Of several, it takes the one that lacks the fewest peers.
 */
export const findPrimingPeer = ({ peers }: Pick<ClusterView, 'peers'>): HostAddress | null => {
  const peersLacking = ({ ipam }: PeerView) => (ipam.quorum ?? 0) - (ipam.known ?? 0);
  const [nearest] = peers
    .filter(({ ipam }) => ipam.phase === 'awaiting-consensus')
    .toSorted((a, b) => peersLacking(a) - peersLacking(b));
  return nearest?.id ?? peers.find(({ ipam }) => ipam.phase === 'priming')?.id ?? null;
};

/** Returns the state of prime on a peer; null for a host that is no peer. */
export const readElection = (view: ClusterView, peer: HostAddress): Election | null => {
  const peerView = view.peers.find(({ id }) => id === peer);
  if (peerView === undefined) return null;
  const { poll, lastReport } = peerView.host;
  const answers = poll?.kind === 'report';
  const report = answers ? poll.report : (lastReport?.report ?? null);
  const links = report && reportedLinks(report, peer, view.identities.directory);
  const otherMembers = view.peers.map(({ id }) => id).filter((id) => id !== peer);
  const allocated = groupByAllocation(view);
  const split = view.quorum.ipam.phase === 'split';
  const allAgree = allocated.differ.length + allocated.without.length === 0;
  return {
    ...ipamStatus(report),
    peer,
    report,
    answers,
    stopped: peerView.state === 'stopped',
    up: Math.max(1, report?.peers.length ?? 1),
    missing: otherMembers.filter((id) => !links?.sees.has(id)),
    faults: links?.faults ?? [],
    pending: otherMembers.filter((id) => links?.states.get(id) === 'pending'),
    allocated,
    split,
    done: !split && answers && allocated.agree.includes(peer) && allAgree,
  };
};

/** Whether prime may still wait on a peer: weave is not stopped there, and has reported no address data. */
export const mayStillBePriming = (view: ClusterView, peer: HostAddress): boolean => {
  const { agree, differ } = groupByAllocation(view);
  const isStopped = view.peers.some(({ id, state }) => id === peer && state === 'stopped');
  return !isStopped && !agree.includes(peer) && !differ.includes(peer);
};

const groupByAllocation = memoize((view: ClusterView): Allocated => {
  const { sides: groupsLargestFirst, without } = groupByOwnership(
    view.reports.filter(({ report }) => report.ipam),
  );
  const [agree = [], ...differ] = groupsLargestFirst;
  const ids = (peers: readonly HostReport[]) => peers.map(({ id }) => id);
  return { agree: ids(agree), differ: ids(differ.flat()), without: ids(without) };
});

/**
 * The peers on which prime waits or waited, each with the time when it began.
 * The time is null if prime has ended, or if it began before this console started.
 */
export type PrimeWaits = ReadonlyMap<HostAddress, Millis | null>;

/** Updates the times at which prime began to wait, by comparing a new view with the previous one. */
export const trackPrimeWaits = (
  previousWaits: PrimeWaits,
  previous: ClusterView,
  view: ClusterView,
  now: Millis,
): PrimeWaits => {
  const isWaiting = ({ ipam: { phase }, state }: PeerView) =>
    isPrimeWaiting({ phase, stopped: state === 'stopped' });
  const waits = new Map<HostAddress, Millis | null>();
  for (const peer of view.peers) {
    const { id } = peer;
    if (!isWaiting(peer)) {
      if (previousWaits.has(id)) waits.set(id, null);
      continue;
    }
    const earlier = previous.peers.find((candidate) => candidate.id === id);
    const hasJustBegun = earlier?.host.lastReport && !isWaiting(earlier);
    waits.set(id, hasJustBegun ? now : (previousWaits.get(id) ?? null));
  }
  return waits;
};

/** Returns the peer that the prime screen shows: the chosen one, else the one that waits or waited, else the first. */
export const primeScreenPeer = (
  view: ClusterView,
  waiting: PrimeWaits,
  chosen: HostAddress | null,
): HostAddress | null =>
  chosen ?? findPrimingPeer(view) ?? [...waiting.keys()][0] ?? view.peers[0]?.id ?? null;

/**
 * Returns N of `--ipalloc-init consensus=N`; null if it isn't set. Weave then assumes N peers, whatever PEERS lists.
 */
export const configuredConsensus = (facts: HostFacts | null | undefined): number | null => {
  const mode = launchOption(facts, 'ipalloc-init');
  const count = mode === null ? facts?.start.unitVariables.consensus : /^consensus=(\d+)$/.exec(mode)?.[1];
  return Number(count) || null;
};

/** A quorum that doesn't fit the size of the cluster. */
export type WrongQuorum = {
  /** Whether it is too small, so that a minority of the peers could make a cluster of their own. */
  readonly isSmall: boolean;
  readonly quorum: number;
  /** The whole explanation: how many peers prime needs, why, and what to do. */
  readonly text: Message;
  readonly because: string;
  readonly remedy: string;
};

/**
 * Returns why prime on a peer needs the wrong number of peers; null if the number is right for `count` peers.
 * When prime begins, weave takes it from the list that it was started with: (entries without itself + 1) / 2 + 1.
 * `consensus`, from `configuredConsensus`, replaces the size of that list.
 */
export const findWrongQuorum = (
  { ipam, targets, connections }: PeerReport,
  address: HostAddress,
  count: number,
  consensus: number | null,
): WrongQuorum | null => {
  const listsItself =
    targets.map(weaveEndpoint).includes(weaveEndpoint(address)) ||
    connections.some(({ fault }) => fault === 'ourself');
  const listedWithItself = targets.length + (listsItself ? 0 : 1);
  const rightQuorum = majorityOf(count);
  // A peer on which prime runs (an elector) reports its quorum. For any other, the quorum is predicted.
  const quorum = ipam?.paxos?.elector ? ipam.paxos.quorum : majorityOf(consensus ?? listedWithItself);
  const isConfigured = consensus !== null && quorum === majorityOf(consensus);
  const isDeliberateAndAttainable = isConfigured && quorum <= count;
  const isAlreadyPrimed = (ipam?.entries.length ?? 0) > 0;
  if (quorum === rightQuorum || isDeliberateAndAttainable || isAlreadyPrimed) return null;
  const isSmall = quorum < rightQuorum;
  const entries = `${isSmall ? 'only ' : ''}${targets.length} ${targets.length === 1 ? 'entry' : 'entries'}`;
  const findCause = (): string => {
    if (isConfigured) return `it has --ipalloc-init consensus=${consensus}`;
    if (listedWithItself !== count) return `its PEERS has ${entries}`;
    if (!isSmall && quorum === majorityOf(count + 1)) return 'it counted its own address as another peer';
    return 'its list of peers was another one when prime began';
  };
  const because = findCause();
  const edit = isConfigured ? 'Correct --ipalloc-init' : 'Fix PEERS';
  const remedy =
    listedWithItself === count && !isConfigured
      ? 'Restart weave there, prime again.'
      : `${edit} there, restart weave, prime again.`;
  const needs = msg`${hostRef(address)} needs ${plural(quorum, 'peer')}, ${rightQuorum} would be right for ${count}`;
  return { isSmall, quorum, because, remedy, text: msg`${needs}: ${because}. ${remedy}` };
};

/** Says why prime can never finish, if observers leave too few peers that vote; otherwise null. */
export function describeLackOfElectors(view: ClusterView) {
  const { peers, space, quorum } = view;
  if (space.rings.length > 0) return null;
  const electors = primeElectors(view);
  const observers = fixedPeers(view).flatMap(({ id }) => (electors.includes(id) ? [] : id));
  const facts = peers.find(({ id }) => id === electors[0])?.host.lastReading?.facts;
  const needed = majorityOf(configuredConsensus(facts) ?? quorum.mesh.configured);
  const votes = electors.length;
  if (observers.length === 0 || votes >= needed) return null;
  return {
    observers,
    because: msg`${hostsWithVerb(observers, 'has', 'have')} ${OBSERVER_OPTION}, and an observer doesn't vote. Prime needs ${plural(needed, 'vote')}, and can get ${votes}.`,
    remedy: 'Take that option out of the launch options there, restart weave, and prime again.',
  };
}
