import type { HostState } from '../../host/host-state.ts';
import type { ClusterView, RunningChange } from '../cluster-view.ts';
import { dropUntrustedAnswers } from '../trusted-hosts.ts';
import { createEntryResolver } from './entry-resolver.ts';
import { findMembers } from './members.ts';
import { findForeignHosts } from './other-clusters.ts';
import { findRemovedPeers } from './removed-peers.ts';

export type ClassifiedHosts = ReturnType<typeof classifyHosts>;

/**
 * Sorts the hosts of the config in two ways:
 * - `members` are the peers of this cluster, and `outside` are all other hosts.
 * - `elsewhere` belong to another cluster, and `ours` are all other hosts.
 *
 * `hostOf` finds the host that an entry of PEERS (the list of peers on each host) stands for.
 */
export function classifyHosts(
  hosts: readonly HostState[],
  previous: ClusterView | undefined,
  change: RunningChange | null,
) {
  const { hosts: trusted, duplicates } = dropUntrustedAnswers(hosts);
  const hostOf = createEntryResolver(trusted);
  const elsewhere = findForeignHosts(trusted, hostOf);
  const ours = trusted.filter(({ peer }) => !elsewhere.has(peer.address));
  const removed = findRemovedPeers(ours, hostOf).filter(({ address }) => !elsewhere.has(address));
  const listed = findMembers(ours, hostOf, removed, previous?.memory.members ?? null, change);
  const members = ours.filter(({ peer }) => listed.members.has(peer.address));
  const outside = trusted.filter(
    ({ peer }) => elsewhere.has(peer.address) || !listed.members.has(peer.address),
  );
  return { hostOf, ours, members, outside, elsewhere, removed, duplicates, knownMembers: listed.known };
}
