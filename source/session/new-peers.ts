import { MAX_PEER_ROWS } from '../base/limits.ts';
import type { Millis } from '../base/time.ts';
import { findUnwatchedPeers, type ListedPeer } from '../cluster/members/listed-peers.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { Session } from './model.ts';

/** Works out how to log in to a peer; null if there is no way. */
export type PeerFinder = (peer: ListedPeer) => Promise<HostConfig | null>;

const SEARCH_INTERVAL: Millis = 3_000;

/** Lets a session that was opened by one host also watch the peers that join later, as a new session would. */
export function followNewPeers(session: Session, find: PeerFinder): void {
  let searchedAt = session.snapshot().view.at;
  const pending = new Set<string>();

  const watch = async (peer: ListedPeer): Promise<void> => {
    pending.add(peer.entry);
    // Without a login, the peer is still reported as one that the console lacks.
    const host = await find(peer).catch(() => null);
    pending.delete(peer.entry);
    const { inventory } = session.snapshot();
    if (host === null || inventory.hosts.some(({ address }) => address === host.address)) return;
    session.setInventory({ ...inventory, hosts: [...inventory.hosts, host] });
  };

  session.subscribe(() => {
    const { view, inventory } = session.snapshot();
    // A change brings its own hosts, perhaps under other names.
    if (view.at - searchedAt < SEARCH_INTERVAL || view.change || !session.filesRead()) return;
    searchedAt = view.at;
    const room = Math.max(0, MAX_PEER_ROWS - inventory.hosts.length);
    for (const peer of findUnwatchedPeers(view).slice(0, room))
      if (!pending.has(peer.entry)) void watch(peer);
  });
}
