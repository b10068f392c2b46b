import type { HostState } from '../../host/host-state.ts';
import type { IdentityRecord } from '../../host/identity-record.ts';
import type { ClusterView, RunningChange } from '../cluster-view.ts';
import { buildIdentities } from '../identity/identities.ts';
import { locateHosts } from '../identity/locate-hosts.ts';
import { dropUntrustedAnswers } from '../trusted-hosts.ts';
import { findMembers } from './members.ts';
import { findForeignHosts } from './other-clusters.ts';
import { findRemovedPeers } from './removed-peers.ts';

export type ClassifiedHosts = ReturnType<typeof classifyHosts>;

/**
 * Finds out who the hosts of the config are, and sorts them in two ways:
 * - `members` are the peers of this cluster, and `outside` are all other hosts.
 * - `elsewhere` belong to another cluster, and `ours` are all other hosts.
 */
export function classifyHosts(
  hosts: readonly HostState[],
  records: readonly IdentityRecord[] | undefined,
  previous: ClusterView | undefined,
  change: RunningChange | null,
) {
  const { hosts: trusted, duplicates } = dropUntrustedAnswers(hosts);
  const located = locateHosts({ hosts: trusted, records });
  const { hostOf } = located;
  const elsewhere = findForeignHosts(trusted, hostOf);
  const ours = trusted.filter(({ peer }) => !elsewhere.has(peer.address));
  const removed = findRemovedPeers(ours, hostOf).filter(({ address }) => !elsewhere.has(address));
  const listed = findMembers(ours, hostOf, removed, previous?.memory.members ?? null, change);
  const members = ours.filter(({ peer }) => listed.members.has(peer.address));
  const outside = trusted.filter(
    ({ peer }) => elsewhere.has(peer.address) || !listed.members.has(peer.address),
  );
  const identities = buildIdentities(located, members, previous?.identities);
  return { identities, ours, members, outside, elsewhere, removed, duplicates, knownMembers: listed.known };
}
