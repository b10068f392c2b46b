import type { HostState } from '../../host/host-state.ts';
import type { IdentityRecord } from '../../host/identity-record.ts';
import type { ClusterView, RunningChange } from '../cluster-view.ts';
import { buildIdentities, type Identities } from '../identity/identities.ts';
import { locateHosts } from '../identity/locate-hosts.ts';
import { livePeerName } from '../identity/peer-names.ts';
import { dropUntrustedAnswers } from '../trusted-hosts.ts';
import { readDecisions } from './decisions.ts';
import { findMembers } from './members.ts';
import { findForeignHosts } from './other-clusters.ts';
import { detachFromSuccessors, findRemovedPeers, type RemovedPeer } from './removed-peers.ts';
import { buildRoster, hasRow } from './roster.ts';

export type ClassifiedHosts = ReturnType<typeof classifyHosts>;

/** Returns the peer name that a marked host is known to have had after its removal, even if it is down now. */
function nameSinceMark({ peerOf }: Identities, { address, at }: RemovedPeer) {
  const peer = peerOf(address);
  if (peer === null || peer.evidence.source === 'guess') return undefined;
  return (peer.evidence.wall ?? Number.POSITIVE_INFINITY) > (at ?? 0) ? peer.name : undefined;
}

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
  const locatedMarks = detachFromSuccessors(
    marks.map((mark) => ({ ...mark, address: hostOnRecord(mark.address) ?? mark.address })),
    ({ address }) => livePeerName(located, address),
  );
  const decisions = readDecisions({
    located,
    members: ours.filter(({ peer }) => listed.members.has(peer.address)),
    marks: locatedMarks,
  });
  const roster = buildRoster({
    hosts: ours,
    hostOf,
    listed: listed.members,
    marks: locatedMarks,
    decisions,
    change,
  });
  const members = ours.filter(({ peer }) => hasRow(roster, peer.address));
  const outside = trusted.filter(({ peer }) => elsewhere.has(peer.address) || !hasRow(roster, peer.address));
  const identities = buildIdentities(located, members, previous?.identities);
  const removed = detachFromSuccessors(
    // Nobody deletes the outdated marks of a host that was itself removed.
    locatedMarks.filter(({ marked }) => marked.some((id) => !roster.removed.has(id))),
    (mark) => nameSinceMark(identities, mark),
  );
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
