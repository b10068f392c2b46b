import { percent } from '../text/words.ts';
import type { ClusterView, MeshMajority, PeerView } from './cluster-view.ts';
import { loginWaitsFor } from './host-state.ts';
import type { PeerId } from './inventory.ts';
import { isFresh } from './members.ts';
import { memoize } from './memoize.ts';
import { isInstalled } from './peer-state.ts';
import { hasStaleData } from './removed.ts';
import { drifts } from './rules/same.ts';

/** info: good to know. warning: fix it. critical: fix it before any change. */
export type Severity = 'info' | 'warning' | 'critical';

/** A text and its severity. Screens and `status` only lay these out. */
export type StyledText = { readonly tone: Severity | 'good' | 'plain'; readonly text: string };

export type Described = StyledText & { readonly short?: string };

/** Weave uses the host name as nickname. */
const ownName = ({ nickname, host }: PeerView): string | null =>
  nickname || host.lastReading?.facts.hostname || null;

const namesIn = memoize((peers: readonly PeerView[]) => {
  const holders = new Map<string | null, number>();
  for (const peer of peers) holders.set(ownName(peer), (holders.get(ownName(peer)) ?? 0) + 1);
  return new Map(
    peers.map((peer) => {
      const name = ownName(peer) ?? peer.id;
      return [peer.id, holders.get(name) === 1 || name === peer.id ? name : `${name} (${peer.id})`] as const;
    }),
  );
});

/** The nickname of a peer; with its address if that isn't unique, or only the address. */
export const displayName = ({ peers }: Pick<ClusterView, 'peers'>, id: PeerId): string =>
  namesIn(peers).get(id) ?? id;

/** How people call a host: a peer by its nickname, any other by its host name if no peer has the same. */
export const nameOf = ({ peers, outside }: Pick<ClusterView, 'peers' | 'outside'>, id: PeerId): string => {
  const spare = outside.find(({ peer }) => peer.address === id)?.lastReading?.facts.hostname;
  return spare && !peers.some((peer) => ownName(peer) === spare) ? spare : displayName({ peers }, id);
};

/** Replaces the addresses in a text with names. */
export const withHostNames = (view: Pick<ClusterView, 'peers' | 'outside'>, text: string): string =>
  text.replace(/[\w.:-]*\w/g, (word) => nameOf(view, word));

/** `h5 (10.0.0.15)` */
export const fullName = (view: Pick<ClusterView, 'peers' | 'outside'>, id: PeerId): string => {
  const name = nameOf(view, id);
  return name === id || name.includes(id) ? name : `${name} (${id})`;
};

/** SSH fails. If weave ran there, other peers would see it. */
export const isOutOfSight = ({ state, seenBy }: PeerView, { reports }: ClusterView): boolean =>
  state === 'silent' && seenBy.length === 0 && reports.length > 0;

/** The state of a peer in a word or two. */
export const describePeer = (peer: PeerView, view: ClusterView): StyledText => {
  if (hasStaleData(view, peer.id)) return { tone: 'critical', text: 'stale data' };
  switch (peer.state) {
    case 'unseen':
      return { tone: 'plain', text: 'checking' };
    case 'silent':
      if (peer.host.poll?.kind === 'silent' && peer.host.poll.why.kind === 'auth')
        return { tone: 'warning', text: 'not logged in' };
      if (loginWaitsFor(peer.host.poll) === 'ssh_config')
        return { tone: 'plain', text: 'reading ssh_config' };
      if (loginWaitsFor(peer.host.poll) === 'host') return { tone: 'plain', text: 'logging in' };
      return isOutOfSight(peer, view)
        ? { tone: 'critical', text: 'down' }
        : { tone: 'warning', text: 'no SSH' };
    case 'hung':
      return { tone: 'critical', text: 'not responding' };
    case 'stopped':
      return isInstalled(peer.host) === false
        ? { tone: 'plain', text: 'not installed' }
        : { tone: 'critical', text: 'stopped' };
    case 'garbled':
      return { tone: 'critical', text: 'bad reply' };
    case 'degraded':
      return { tone: 'warning', text: 'degraded' };
    case 'idle':
      return { tone: 'plain', text: 'not primed' };
    case 'waiting':
      return { tone: 'warning', text: 'waiting for quorum' };
    case 'ready':
      return { tone: 'good', text: 'ready' };
  }
};

/** Peers that only need a start. */
export const stoppedPeers = (view: ClusterView): readonly PeerId[] =>
  view.peers.filter((peer) => describePeer(peer, view).text === 'stopped').map(({ id }) => id);

const meshText = ({ connected, configured, majority }: MeshMajority, linked: string): string =>
  `${connected} of ${configured}${linked}, ${majority} needed`;

/** The peer that a running change has stopped; null if other peers are missing, too. */
const stoppedByChange = ({ change, peers, quorum }: ClusterView): string | null => {
  const [missing, ...more] = peers.filter(({ id }) => !quorum.mesh.cliques[0]?.includes(id));
  return missing !== undefined &&
    more.length === 0 &&
    (change?.target === missing.id || ['restart-all', 'upgrade', 'upgrade-back'].includes(change?.kind ?? ''))
    ? displayName({ peers }, missing.id)
    : null;
};

/** Whether there is a quorum. */
export const describeQuorum = (view: ClusterView): Described => {
  const { ipam, mesh } = view.quorum;
  const up = view.reports.length;
  if (isFresh(view.peers.map(({ host }) => host)))
    return { tone: 'plain', text: 'no cluster yet: weave runs on no host', short: '' };
  if (ipam.phase === 'awaiting-consensus')
    return {
      tone: 'warning',
      text: `prime is waiting: ${ipam.known} of ${ipam.quorum} needed peers up`,
      short: `prime waits: ${ipam.known} of ${ipam.quorum} needed`,
    };
  if (ipam.phase === 'idle' || ipam.phase === 'priming')
    return { tone: 'plain', text: `not primed: ${up} of ${mesh.configured} peers up` };
  switch (mesh.standing) {
    case 'held':
      return {
        tone: mesh.connected < mesh.configured ? 'warning' : 'good',
        text: `quorum ok: ${meshText(mesh, ' peers linked')}`,
        short: `quorum ok: ${meshText(mesh, '')}`,
      };
    case 'lost': {
      const stopped = stoppedByChange(view);
      if (stopped !== null)
        return {
          tone: 'warning',
          text: `${mesh.connected} of ${mesh.configured} peers linked: a change stopped ${stopped}`,
          short: `${mesh.connected} of ${mesh.configured}: a change stopped ${stopped}`,
        };
      return {
        tone: 'critical',
        text: `QUORUM LOST: ${meshText(mesh, ' peers linked')}`,
        short: `QUORUM LOST: ${meshText(mesh, '')}`,
      };
    }
    case 'unknown':
      return { tone: 'warning', text: `quorum not known: ${mesh.answering} of ${mesh.configured} answer` };
  }
};

const describeFiles = ({ drift, host: { reading } }: PeerView): StyledText => {
  if (drift.length > 0)
    return {
      tone: 'warning',
      text: `differs: ${drift.map((kind) => drifts.find((one) => one.kind === kind)?.word).join(', ')}`,
    };
  if (reading?.kind === 'none' && reading.why.kind === 'no-shell') return { tone: 'info', text: 'no shell' };
  return reading?.kind === 'facts' ? { tone: 'plain', text: 'same' } : { tone: 'info', text: 'not known' };
};

const describeLinks = ({ links: { established, expected }, host: { poll }, seenBy }: PeerView): string => {
  if (expected === 0) return '-';
  if (poll === null || (poll.kind !== 'report' && seenBy.length > 0)) return '?';
  return poll.kind === 'report' ? `${established} of ${expected}` : 'none';
};

/** A row of the table of peers, on the screen and in `status`. */
export type PeerRow = {
  readonly state: StyledText;
  /** `-` if it has only an address. */
  readonly name: string;
  readonly address: string;
  readonly links: string;
  /** Of the addresses. */
  readonly share: string;
  /** Whether its files and settings are the same as on other peers. */
  readonly files: StyledText;
};

export const describeRow = (view: ClusterView, peer: PeerView): PeerRow => {
  const { id, ipam } = peer;
  const name = displayName(view, id);
  return {
    state: describePeer(peer, view),
    name: name === id ? '-' : name.replace(` (${id})`, ''),
    address: id,
    links: describeLinks(peer),
    share: ipam.share === null ? (ipam.phase === 'unknown' ? '?' : '-') : percent(ipam.share),
    files: describeFiles(peer),
  };
};
