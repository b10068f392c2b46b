import type { HostState } from '../../host/host-state.ts';
import type { IdentityRecord } from '../../host/identity-record.ts';
import type { ClusterView, RunningChange } from '../cluster-view.ts';
import { buildIdentities } from '../identity/identities.ts';
import { locateHosts } from '../identity/locate-hosts.ts';
import { dropUntrustedAnswers } from '../trusted-hosts.ts';
import { readDecisions } from './decisions.ts';
import { findMembers } from './members.ts';
import { findForeignHosts } from './other-clusters.ts';
import { findRemovedPeers } from './removed-peers.ts';
import { buildRoster, hasRow } from './roster.ts';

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
  const { hostOf, hostOnRecord } = located;
  const elsewhere = findForeignHosts(trusted, hostOf);
  const ours = trusted.filter(({ peer }) => !elsewhere.has(peer.address));
  const marks = findRemovedPeers(ours, hostOf).filter(({ address }) => !elsewhere.has(address));
  const listed = findMembers(ours, hostOf, marks, previous?.memory.members ?? null, change);
  // The console that wrote a mark may know the host by another address.
  const locatedMarks = marks.map((mark) => ({
    ...mark,
    address: hostOnRecord(mark.address) ?? mark.address,
  }));
  const decisions = readDecisions(ours, hostOnRecord);
  const roster = buildRoster({
    hosts: ours,
    hostOf,
    listed: listed.members,
    marks: locatedMarks,
    decisions,
    change,
  });
  // Nobody deletes the outdated marks of a host that was itself removed.
  const removed = locatedMarks.filter(({ marked }) => marked.some((id) => !roster.removed.has(id)));
  const members = ours.filter(({ peer }) => hasRow(roster, peer.address));
  const outside = trusted.filter(({ peer }) => elsewhere.has(peer.address) || !hasRow(roster, peer.address));
  const identities = buildIdentities(located, members, previous?.identities);
  return {
    identities,
    ours,
    members,
    outside,
    elsewhere,
    removed,
    roster,
    duplicates,
    knownMembers: listed.known,
  };
}
