import { hasDataVolume } from '../../host/host-facts.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { configuredPeerName } from '../../host/startup/startup-settings.ts';
import type { PeerRef } from '../../weave/peer-report.ts';
import type { ClusterView } from '../cluster-view.ts';
import { reportsSeeingPeer, type UnreachableOwner } from '../ipam/owners.ts';

// Weave records the owners of container addresses by peer name, an id that looks like a MAC address. A reinstalled
// host may get a new name, and its old one then keeps addresses that nobody can hand out.

/** A peer name that owns addresses, and that no known host has any more. */
export type OldName = UnreachableOwner & {
  /** The peer that has its nickname now, as after a new installation; null unless there is exactly one. */
  readonly successor: HostAddress | null;
  /** False if the name may also belong to a member whose name is not known here. */
  readonly isSure: boolean;
};

/** Whether a host has this peer name, or may have it when weave starts there. */
const mayHaveName = ({ lastReport, lastReading }: HostState, { name, nickname }: PeerRef): boolean => {
  const facts = lastReading?.facts;
  if (lastReport) return lastReport.report.name === name;
  return (
    configuredPeerName(facts) === name || (facts?.hostname === nickname && hasDataVolume(facts) !== false)
  );
};

/** Finds the peer names that still own addresses, but that no peer sees and no known host has any more. */
export const findOldNames = (view: ClusterView): readonly OldName[] => {
  const { peers, outside, elsewhere, quorum, reports, identities } = view;
  const members = peers.map(({ host }) => host);
  const hosts = [...members, ...outside.filter(({ peer }) => !elsewhere.has(peer.address))];
  const allAreNamed = peers.length === quorum.mesh.configured && peers.every(({ name }) => name !== null);
  return identities
    .unclaimedOwners()
    .filter(
      (owner) =>
        reportsSeeingPeer(reports, owner.name).length === 0 &&
        !peers.some(({ name }) => name === owner.name) &&
        !hosts.some((host) => mayHaveName(host, owner)),
    )
    .map((owner) => {
      const [only, ...more] = reports.filter(({ report }) => report.nickname === owner.nickname);
      return { ...owner, successor: only && more.length === 0 ? only.id : null, isSure: allAreNamed };
    });
};
