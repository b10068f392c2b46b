import { hostPart } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { runsWeave } from '../../host/peer-state.ts';
import {
  countOwnedAddresses,
  hasRing,
  isLinked,
  type PeerReport,
  seesPeer,
} from '../../weave/peer-report.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';
import { currentReports, groupByOwnership, type HostReport, ringsClash } from '../ipam/owners.ts';
import { lastRemovalPerPeer, NO_HOST, type RemovedPeer } from './removed-peers.ts';

// A peer name that was removed as dead may come back with its old data, or without it: a host that is reset, or
// reinstalled with its machine id, keeps its name. Only its ring tells which.

/** A removed peer that runs again. */
export type ReturnedPeer = RemovedPeer & {
  readonly isMember: boolean;
  /** The members that see it. */
  readonly seenBy: readonly HostAddress[];
  /** How its address data compares with that of the members. */
  readonly data: 'stale' | 'agrees' | 'unknown';
};

/** If a tombstone names no host, a link may tell it. Any other address than a removed host's may be a NAT gateway's. */
function addressOfSilentPeer(
  { name, address }: RemovedPeer,
  reports: readonly HostReport[],
  removedHostAt: EntryResolver,
): HostAddress {
  if (address !== NO_HOST) return address;
  const linked = reports
    .flatMap(({ report }) => report.connections)
    .flatMap((link) => (link.peer?.name === name ? hostPart(link.address) : []))
    .flatMap((one) => removedHostAt(one) ?? []);
  return linked.find((one) => !reports.some(({ id }) => id === one)) ?? NO_HOST;
}

function judgeData(
  { name }: RemovedPeer,
  own: PeerReport | undefined,
  others: readonly HostReport[],
): ReturnedPeer['data'] {
  const linked = others.filter(({ report }) => isLinked(report, name));
  // Without its report, only the links tell: the peers that can't merge its ring drop theirs.
  if (own === undefined) return linked.length > 0 && linked.length < others.length ? 'stale' : 'unknown';
  if (others.some(({ report }) => ringsClash(own, report))) return 'stale';
  return hasRing(own) && others.some(({ report }) => hasRing(report)) ? 'agrees' : 'unknown';
}

/**
 * Finds the removed peers that run again, each with the address where it runs now.
 * `reports` are those of the members, while `hosts` may have non-members, too.
 */
export const findReturnedPeers = (
  removed: readonly RemovedPeer[],
  reports: readonly HostReport[],
  hosts: readonly HostState[],
  removedHostAt: EntryResolver,
): readonly ReturnedPeer[] =>
  lastRemovalPerPeer(removed).flatMap((tombstone) => {
    const isRemovedPeer = ({ report }: HostReport) => report.name === tombstone.name;
    const member = reports.find(isRemovedPeer);
    const own = member ?? currentReports(hosts).find(isRemovedPeer);
    const address = own?.id ?? addressOfSilentPeer(tombstone, reports, removedHostAt);
    const others = reports.filter((other) => other !== member);
    const seenBy = others.filter(({ report }) => seesPeer(report, tombstone.name)).map(({ id }) => id);
    const runs = hosts.some((host) => host.peer.address === address && runsWeave(host));
    if (!runs && seenBy.length === 0) return [];
    return {
      ...tombstone,
      address,
      isMember: member !== undefined,
      seenBy,
      data: judgeData(tombstone, own?.report, others),
    };
  });

/** The mark of a peer that has joined again. `isSettled`: the logs prove that its removal was finished before that. */
export type OutdatedMark = RemovedPeer & { readonly isSettled: boolean };

/**
 * Takes out the marks that the hosts refute: the peer is a member that agrees with all others, or it is down and owns
 * addresses again after a removal that is among the `finished` changes.
 */
export function separateOutdatedMarks(
  marks: readonly RemovedPeer[],
  running: readonly ReturnedPeer[],
  reports: readonly HostReport[],
  finished: readonly { readonly id: string }[],
  members: readonly HostAddress[],
) {
  const outdatedMarks = lastRemovalPerPeer(marks).flatMap((mark): OutdatedMark | [] => {
    const isSettled = marks.every(
      ({ name, run }) => name !== mark.name || finished.some(({ id }) => id === run),
    );
    const peer = running.find(({ name }) => name === mark.name);
    if (peer)
      return peer.isMember && peer.data === 'agrees' ? { ...mark, address: peer.address, isSettled } : [];
    const ownsAgain = reports.some(
      ({ id, report }) => mark.marked.includes(id) && countOwnedAddresses(report, mark.name) > 0,
    );
    return isSettled && ownsAgain && groupByOwnership(reports).sides.length === 1
      ? { ...mark, isSettled }
      : [];
  });
  const holds = (mark: RemovedPeer) => !outdatedMarks.some(({ name }) => name === mark.name);
  // A refuted mark on a former peer is in nobody's way, and `sync` could not delete it.
  const onMembers = outdatedMarks.flatMap((mark) => {
    const marked = members.filter((id) =>
      marks.some((one) => one.name === mark.name && one.marked.includes(id)),
    );
    return marked.length > 0 ? { ...mark, marked } : [];
  });
  return { removed: marks.filter(holds), returned: running.filter(holds), outdatedMarks: onMembers };
}

/** Whether this host is a removed peer that runs again with its old address data. */
export const hasStaleData = (
  { returned }: { readonly returned: readonly ReturnedPeer[] },
  id: HostAddress,
): boolean => returned.some(({ address, data }) => data === 'stale' && address === id);
