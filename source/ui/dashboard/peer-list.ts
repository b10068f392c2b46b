import { memoize } from '../../base/memoize.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { type ContainerSearch, findContainers } from '../../cluster/containers/search.ts';
import { describePeer, describeRow } from '../../cluster/describe/peer-status.ts';
import { collectFindings } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ScreenContext } from '../screen-context.ts';
import { cursorIndex, hasAllWords } from '../ui-state.ts';

/** The size up to which a cluster's peers are listed in config order, and its links are shown as a matrix. */
export const smallClusterSize = 12;

/** The peers that the dashboard lists, and the one under the cursor. */
export type PeerList = {
  readonly peers: readonly PeerView[];
  /** The index of the selected peer in `peers`. */
  readonly cursor: number;
  /** The containers that the filter finds; null if the filter is empty, or only about peers. */
  readonly search: ContainerSearch | null;
};

/** Returns the peers with the worst state first, then those that a finding names, then the rest. */
export const troubleFirst = memoize((view: ClusterView): readonly PeerView[] => {
  const peersWithProblems = new Set(
    collectFindings(view).flatMap(({ severity, peers }) => (severity === 'info' ? [] : peers)),
  );
  const rank = memoize((peer: PeerView) => {
    const { tone } = describePeer(peer, view);
    if (tone === 'critical') return 0;
    if (tone === 'warning') return 1;
    return peersWithProblems.has(peer.id) ? 2 : 3;
  });
  return view.peers.toSorted((a, b) => rank(a) - rank(b));
});

/** Whether the address, name, state or drift of a peer has all words of the filter. */
function matchesFilter(view: ClusterView, peer: PeerView, filter: string): boolean {
  const { name, address } = describeRow(view, peer);
  const text = [
    peer.id,
    name,
    address,
    peer.nickname,
    peer.name,
    describePeer(peer, view).text,
    ...peer.drift,
  ].join(' ');
  return hasAllWords(text, filter);
}

/**
 * Chooses which of the listed peers `ids` is selected until the user presses a key. In order of preference: a peer of
 * the worst finding (the one with the fewest links), a peer that sends no report, the target of the current change.
 */
function defaultCursor(
  { model: { view }, change }: ScreenContext,
  ids: readonly HostAddress[],
): HostAddress | null {
  const linkCounts = new Map(view.peers.map(({ id, links }) => [id, links.established]));
  const byLinks = (a: string, b: string) => (linkCounts.get(a) ?? 0) - (linkCounts.get(b) ?? 0);
  const inFindings = collectFindings(view).flatMap((finding) => finding.peers.toSorted(byLinks));
  const notReporting = view.peers.filter(({ state }) =>
    ['silent', 'hung', 'stopped', 'garbled'].includes(state),
  );
  const changeTarget = change?.run.procedure.target;
  const candidates = [...inFindings, ...notReporting.map(({ id }) => id)];
  if (changeTarget) candidates.push(changeTarget);
  return candidates.find((id) => ids.includes(id)) ?? null;
}

/** Returns the peers that match the filter, or else the hosts of the containers that do. */
export function listPeers(context: ScreenContext): PeerList {
  const { view } = context.model;
  const { filter, cursor } = context.state;
  const all = view.peers.length > smallClusterSize ? troubleFirst(view) : view.peers;
  const matchingPeers = filter === '' ? all : all.filter((peer) => matchesFilter(view, peer, filter));
  const search = findContainers(view, filter);
  const containerHosts = new Set(search.matches.map(({ host }) => host));
  const peers = matchingPeers.length > 0 ? matchingPeers : all.filter(({ id }) => containerHosts.has(id));
  const ids = peers.map(({ id }) => id);
  const showsContainerSearch = search.query !== '' && (containerHosts.size > 0 || matchingPeers.length === 0);
  return {
    peers,
    cursor: cursorIndex(cursor ?? defaultCursor(context, ids), ids),
    search: showsContainerSearch ? search : null,
  };
}
