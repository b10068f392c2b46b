import { memoize } from '../../base/memoize.ts';
import { formatPercent } from '../../base/text/formatting.ts';
import { hostPart, isIp } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import { currentHost, loginWaitsFor } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isInstalled, type PeerState, polledLiveness } from '../../host/peer-state.ts';
import type { ClusterView, PeerView } from '../cluster-view.ts';
import { readingGaps } from '../gaps.ts';
import { shownMajority } from '../ipam/quorum.ts';
import { isInMaintenance, lacksOnlyPlannedLinks } from '../maintenance.ts';
import { areAllRemoved } from '../members/all-removed.ts';
import { isFresh } from '../members/fresh-cluster.ts';
import { listEntryFor } from '../members/list-entries.ts';
import { leavingPeer } from '../members/queries.ts';
import { hasStaleData } from '../members/returned-peers.ts';
import { driftRules } from '../rules/consistency-rules.ts';
import { isOnlySlow } from '../slow-hosts.ts';
import { groupFailures } from '../traffic/failures.ts';
import { changedSinceTest, hostsWithFault } from '../traffic/path-faults.ts';
import { isDnsFailure, type TrafficTest } from '../traffic/traffic-test.ts';
import { groupStaleLinks } from './fallbacks.ts';

// The texts that describe peers on the screens and in `status`: names, states, the quorum line and the table's rows.

/** How serious a problem is. `info`: good to know. `warning`: fix it. `critical`: fix it before any change. */
export type Severity = 'info' | 'warning' | 'critical';

/** A text for the user, with the tone that decides how screens and `status` show it. */
export type StyledText = { readonly tone: Severity | 'good' | 'plain'; readonly text: string };

/** A styled text, with a `short` form for narrow screens. `nameless` says the same without its long host names. */
export type StatusText = StyledText & { readonly short?: string; readonly nameless?: string };

/** Returns the nickname of a peer, or else its host name, which weave uses as the default nickname. */
const nicknameOrHostname = ({ nickname, host }: PeerView): string | null =>
  nickname || host.lastReading?.facts.hostname || null;

/** Maps the address of each peer to its nickname, or to `nickname (address)` if several peers have that nickname. */
const unambiguousNames = memoize((peers: readonly PeerView[]) => {
  const peersByName = Map.groupBy(peers, nicknameOrHostname);
  return new Map(
    peers.map((peer) => {
      const name = nicknameOrHostname(peer) ?? peer.id;
      const isUnambiguous = peersByName.get(name)?.length === 1 || name === peer.id;
      return [peer.id, isUnambiguous ? name : `${name} (${peer.id})`] as const;
    }),
  );
});

/**
 * Returns the name to show for a peer. `labels` has the names shortened for screens. Without `labels`, as in JSON
 * output, the result is the whole nickname, or else the address. For a host that may be no peer, use `hostDisplayName`.
 */
export const displayName = (
  { peers, labels }: Pick<ClusterView, 'peers' | 'labels'>,
  id: HostAddress,
): string => labels?.get(id)?.label ?? unambiguousNames(peers).get(id) ?? id;

/**
 * Returns the unshortened name of any host. A peer goes by its nickname. A host outside the cluster goes by its host
 * name, or by its address if the host name is unknown or is also the name of a peer.
 */
export const fullName = (
  { peers, outside }: Pick<ClusterView, 'peers' | 'outside'>,
  id: HostAddress,
): string => {
  const nonMember = outside.find(({ peer }) => peer.address === id);
  const hostname = nonMember?.lastReading?.facts.hostname;
  if (hostname && !peers.some((peer) => nicknameOrHostname(peer) === hostname)) return hostname;
  return unambiguousNames(peers).get(id) ?? id;
};

/** Returns the name to show for any host: its label, or its full name in a view without labels. */
export const hostDisplayName = (
  view: Pick<ClusterView, 'peers' | 'outside' | 'labels'>,
  id: HostAddress,
): string => view.labels?.get(id)?.label ?? fullName(view, id);

/** Returns a name of a host with its address, as in `h5 (10.0.0.15)`. By default it is the full name. */
export const nameWithAddress = (
  view: Pick<ClusterView, 'peers' | 'outside'>,
  id: HostAddress,
  name = fullName(view, id),
): string => (name.includes(id) ? name : `${name} (${id})`);

/** Whether a peer seems to be down: SSH fails as on a dead host, and none of the peers that answer sees it. */
export const appearsDown = ({ state, host, seenBy }: PeerView, { reports }: ClusterView): boolean =>
  state === 'silent' && reports.length > 0 && polledLiveness(host, seenBy).state === 'dead';

/** Whether weave is not ready because its host is finishing a restart alone. */
export const isRestarting = ({ state, host }: PeerView): boolean =>
  state !== 'ready' && state !== 'silent' && knownValue(currentHost(host).facts?.restarting) === true;

/** The status of a peer as people see it: its `PeerState`, or a more exact one where the cause is known. */
export type PeerStatus =
  | PeerState
  | 'stale-data'
  | 'login-failed'
  | 'reading-ssh-config'
  | 'logging-in'
  | 'down'
  | 'slow'
  | 'leaving'
  | 'not-installed';

const stateWords: Readonly<Record<PeerStatus, StyledText>> = {
  unseen: { tone: 'plain', text: 'checking' },
  silent: { tone: 'warning', text: 'no SSH' },
  hung: { tone: 'critical', text: 'not responding' },
  stopped: { tone: 'critical', text: 'stopped' },
  garbled: { tone: 'critical', text: 'bad reply' },
  degraded: { tone: 'warning', text: 'degraded' },
  idle: { tone: 'plain', text: 'not primed' },
  waiting: { tone: 'warning', text: 'waiting for quorum' },
  ready: { tone: 'good', text: 'ready' },
  'stale-data': { tone: 'critical', text: 'stale data' },
  'login-failed': { tone: 'warning', text: 'not logged in' },
  'reading-ssh-config': { tone: 'plain', text: 'reading ssh_config' },
  'logging-in': { tone: 'plain', text: 'logging in' },
  down: { tone: 'critical', text: 'down' },
  slow: { tone: 'warning', text: 'slow' },
  leaving: { tone: 'info', text: 'leaving' },
  'not-installed': { tone: 'plain', text: 'not installed' },
};

/** Returns the status of a peer. Logic compares this value, never the text of `describePeer`. */
export const peerStatus = (peer: PeerView, view: ClusterView): PeerStatus => {
  if (hasStaleData(view, peer.id)) return 'stale-data';
  const { poll } = peer.host;
  if (poll?.kind === 'silent' && poll.why.kind === 'auth') return 'login-failed';
  if (loginWaitsFor(poll) === 'ssh_config') return 'reading-ssh-config';
  if (loginWaitsFor(poll) === 'host') return 'logging-in';
  if (appearsDown(peer, view)) return 'down';
  if (isOnlySlow(peer)) return 'slow';
  if (peer.state === 'stopped' && leavingPeer(view)?.id === peer.id) return 'leaving';
  return peer.state === 'stopped' && isInstalled(peer.host) === false ? 'not-installed' : peer.state;
};

/** Returns a short status for each host whose DNS lookup failed in a test, or whose traffic failed with all others. */
const troublesInTest = (test: TrafficTest): ReadonlyMap<HostAddress, string> => {
  const troubles = new Map<HostAddress, string>();
  for (const { id, dns, faults } of test.hosts)
    if (isDnsFailure(dns) && faults.length === 0) troubles.set(id, 'no DNS');
  for (const { hosts, partners, failure } of groupFailures(test)) {
    const failsOnlyWithSome = Boolean(partners);
    if (failsOnlyWithSome) continue;
    const noPacketArrives = failure === 'none';
    for (const id of hosts) troubles.set(id, noPacketArrives ? 'cut off' : 'traffic fails');
  }
  return troubles;
};

/**
 * Returns a short status for each peer whose containers all have a traffic problem.
 * A later status overwrites an earlier one.
 */
const trafficTroubles = memoize((view: ClusterView): ReadonlyMap<HostAddress, string> => {
  const troubles = new Map<HostAddress, string>();
  for (const { id } of hostsWithFault(view, 'lookups')) troubles.set(id, 'no DNS');
  for (const { host } of groupStaleLinks(view)) troubles.set(host, 'traffic fails');

  if (view.traffic) {
    // The last test says nothing about a host that has changed since.
    const changed = new Set(changedSinceTest(view).map(({ id }) => id));
    for (const [id, text] of troublesInTest(view.traffic)) if (!changed.has(id)) troubles.set(id, text);
  }

  for (const { id } of hostsWithFault(view, 'firewall')) troubles.set(id, 'cut off');
  for (const { id } of hostsWithFault(view, 'bridge')) troubles.set(id, 'cut off');
  return troubles;
});

/**
 * Returns the status of a peer in a word or two, with its severity.
 * If weave is ready but its containers have a traffic problem, the problem is shown instead, such as `cut off`.
 */
export const describePeer = (peer: PeerView, view: ClusterView): StyledText => {
  const real = peerStatus(peer, view);
  if (isInMaintenance(view, peer.id) && real !== 'stale-data')
    return { tone: 'info', text: 'in maintenance' };
  if (areAllRemoved(view)) return { tone: 'plain', text: 'not a peer' };
  if (isRestarting(peer)) return { tone: 'warning', text: 'restarting' };
  const status = real === 'degraded' && lacksOnlyPlannedLinks(view, peer) ? 'ready' : real;
  const trouble = status === 'ready' ? trafficTroubles(view).get(peer.id) : undefined;
  return trouble ? { tone: 'critical', text: trouble } : stateWords[status];
};

/** Returns the peers on which weave is installed but stopped, and that only need a start. */
export const stoppedPeers = (view: ClusterView): readonly HostAddress[] =>
  view.peers.filter((peer) => peerStatus(peer, view) === 'stopped').map(({ id }) => id);

/**
 * Returns the name of the peer that a running change has stopped; null if there is none, or other peers are
 * missing, too.
 */
const stoppedByChange = ({ change, peers, labels, quorum }: ClusterView): string | null => {
  const [largestGroup = []] = quorum.mesh.cliques;
  const [missing, ...more] = peers.filter(({ id }) => !largestGroup.includes(id));
  if (missing === undefined || more.length > 0) return null;
  const isDueToChange = change?.target === missing.id || change?.effect === 'restarts-all';
  return isDueToChange ? displayName({ peers, labels }, missing.id) : null;
};

/** Whether all peers but those in maintenance are linked with each other. */
function isOnlyMaintenanceMissing(view: ClusterView): boolean {
  const others = view.peers.filter(({ id }) => !isInMaintenance(view, id));
  const areAllIn = (group: readonly HostAddress[]) => others.every(({ id }) => group.includes(id));
  return (
    others.length < view.peers.length && (others.length === 0 || view.quorum.mesh.cliques.some(areAllIn))
  );
}

/** The line about the quorum. Its `shortest` form doesn't say how many peers are needed. `meaning` explains a loss.
 * `linked` stands in for all forms while the quorum is in no danger. */
type QuorumText = StatusText & {
  readonly linked?: string;
  readonly shortest?: string;
  readonly meaning?: string;
};

const WITHOUT_QUORUM =
  'Without a quorum, linked peers still carry traffic and give out their own addresses, but changes wait for a majority.';

/** Returns the line that says whether the cluster has a quorum, or how far `weave prime` is in gathering one. */
export const describeQuorum = (view: ClusterView): QuorumText => {
  const { ipam } = view.quorum;
  const mesh = shownMajority(view);
  const up = view.reports.length;
  if (view.peers.length === 0 || areAllRemoved(view))
    return { tone: 'plain', text: 'none of these hosts is a peer', short: '' };
  if (isFresh(view.peers.map(({ host }) => host)))
    return { tone: 'plain', text: 'no cluster yet: weave runs on no host', short: '' };
  if (ipam.phase === 'awaiting-consensus')
    return {
      tone: 'warning',
      text: `prime is waiting: ${ipam.known} of ${ipam.quorum} needed peers up`,
      short: `prime waits: ${ipam.known} of ${ipam.quorum} needed`,
      shortest: `prime waits: ${ipam.known} of ${ipam.quorum}`,
    };
  const linked = mesh.connected < up ? `, ${mesh.connected > 1 ? mesh.connected : 'none'} linked` : '';
  if (ipam.phase === 'idle' || ipam.phase === 'priming')
    return { tone: 'plain', text: `not primed: ${up} of ${mesh.configured} peers up${linked}` };
  return describeMajority(view);
};

function describeMajority(view: ClusterView): QuorumText {
  const mesh = shownMajority(view);
  const { majorityState, connected, configured, majority } = mesh;
  if (connected < configured && isOnlyMaintenanceMissing(view))
    return {
      tone: 'plain',
      text: `${connected} of ${configured} peers linked`,
      linked: `${connected} of ${configured} linked`,
    };
  if (majorityState === 'unknown')
    return { tone: 'warning', text: `quorum not known: ${mesh.answering} of ${configured} answer` };

  const count = `${connected} of ${configured}`;
  const withVerdict = (tone: StyledText['tone'], verdict: string): QuorumText => ({
    tone,
    text: `${verdict}: ${count} peers linked, ${majority} needed`,
    short: `${verdict}: ${count}, ${majority} needed`,
    shortest: `${verdict}: ${count}`,
  });
  if (majorityState === 'held') {
    const isSafe = connected === configured || connected > majority;
    return {
      ...withVerdict(connected < configured ? 'warning' : 'good', 'quorum ok'),
      ...(isSafe && { linked: `${count} linked` }),
    };
  }
  const stopped = stoppedByChange(view);
  if (stopped === null) return { ...withVerdict('critical', 'QUORUM LOST'), meaning: WITHOUT_QUORUM };
  const cause = `a change stopped ${stopped}`;
  const short = `${count}: ${cause}`;
  return { tone: 'warning', text: `${count} peers linked: ${cause}`, short, shortest: short };
}

/** Returns the gap that keeps a peer's configuration from being compared, if there is one. */
const configGap = (peer: PeerView) =>
  readingGaps(peer).find(({ subject }) => ['host', 'config', 'clock'].includes(subject));

const countComparable = memoize(
  (peers: readonly PeerView[]) => peers.filter((peer) => !configGap(peer)).length,
);

/** Says whether a peer's configuration is the same as that of the others, or why that is not known. */
const describeFiles = (peer: PeerView, view: ClusterView): StyledText => {
  const { peers, roster, maintenance } = view;
  if (areAllRemoved(view)) return { tone: 'plain', text: '-' };
  if (roster.observers.has(peer.id)) return { tone: 'plain', text: 'observer' };
  const words = peer.drift.map((kind) => driftRules.find((rule) => rule.kind === kind)?.word);
  if (words.length > 0 && (maintenance?.edits || isInMaintenance(view, peer.id)))
    return { tone: 'info', text: 'being changed' };
  if (words.length > 0) return { tone: 'warning', text: `differs: ${words.join(', ')}` };
  const gap = configGap(peer);
  if (gap?.cause === 'timeout') return { tone: 'info', text: 'timed out' };
  if (gap?.cause === 'rights')
    return { tone: 'info', text: gap.subject === 'host' ? 'no shell' : 'needs root' };
  // The only config that can be read may be the one that differs.
  const isCompared = !gap && countComparable(peers) >= Math.min(2, peers.length);
  return isCompared ? { tone: 'plain', text: 'same' } : { tone: 'info', text: 'not known' };
};

const describeLinks = ({ links: { established, expected }, host: { poll }, seenBy }: PeerView): string => {
  if (expected === 0) return '-';
  if (poll === null || loginWaitsFor(poll) !== undefined) return '?';
  if (poll.kind === 'report') return `${established} of ${expected}`;
  return seenBy.length > 0 ? '?' : 'none';
};

const describeShare = ({ share, phase }: PeerView['ipam']): string => {
  if (share !== null) return formatPercent(share);
  return phase === 'unknown' ? '?' : '-';
};

/** A row of the table of peers, on the screen and in `status`. */
export type PeerRow = {
  readonly state: StyledText;
  /** The label; `-` if the peer has only an address. */
  readonly name: string;
  /** Its address in the cluster, which may not be the one to log in to. */
  readonly address: string;
  readonly links: string;
  /** Its share of the addresses, as a percentage. */
  readonly share: string;
  /** Whether its files and settings are the same as on other peers. */
  readonly files: StyledText;
};

export const describeRow = (view: ClusterView, peer: PeerView): PeerRow => {
  const { id, ipam } = peer;
  const listed = hostPart(listEntryFor(view, id));
  const name = view.labels?.get(id)?.label ?? nicknameOrHostname(peer) ?? id;
  const hasOnlyAddress = isIp(id) && (nicknameOrHostname(peer) ?? id) === id;
  return {
    state: describePeer(peer, view),
    name: hasOnlyAddress ? '-' : name,
    address: isIp(listed) ? listed : id,
    links: describeLinks(peer),
    share: describeShare(ipam),
    files: describeFiles(peer, view),
  };
};
