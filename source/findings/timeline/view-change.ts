import { healSplit } from '../../change/procedures/heal.ts';
import {
  type ClusterView,
  changedHosts,
  type PeerView,
  type RunningChange,
} from '../../cluster/cluster-view.ts';
import { appearsDown, type Severity, type StyledText } from '../../cluster/describe/peer-status.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type PeerState, stateFromReport } from '../../host/peer-state.ts';

/** What an event says about the absence of peers, which their hosts may tell, too. */
export type Absence = {
  /** `silent`: SSH fails. `hung`: weave doesn't answer, as during its start. `link`: links were lost, or came back. */
  readonly kind: 'stopped' | 'down' | 'silent' | 'hung' | 'back' | 'link';
  /** The hosts explain the event if one peer of each group was away. A link has a group with both its ends. */
  readonly groups: readonly (readonly HostAddress[])[];
};

/** A difference between two views of the cluster, as the console saw it. */
export type ViewChange = {
  /** Set if it is about one host. */
  readonly peer: HostAddress | null;
  readonly severity: Severity | 'good';
  readonly text: string;
  /** The peers of its finding or its links. */
  readonly peers?: readonly HostAddress[];
  /** The text without the name of its peer in front, so that the same event of several peers can share a line. */
  readonly what?: string;
  /** The key of the finding that it announces. */
  readonly findingKey?: string;
  readonly absence?: Absence;
  /** `urgent`: no change explains it. `minor`: any change may cause it for a while, whichever peers it is about. */
  readonly weight?: 'urgent' | 'minor';
};

/** Whether a change may stop or edit this peer. */
export const isTouchedBy = (change: RunningChange, id: HostAddress): boolean =>
  change.target === null ||
  change.effect === 'restarts-all' ||
  change.kind === healSplit.kind ||
  changedHosts(change).includes(id);

/** Whether an event may be only a passing state of this change. No change powers off a host that it doesn't name. */
export function mayBeEffectOf(change: RunningChange, event: ViewChange): boolean {
  const { peer, peers = peer === null ? [] : [peer], absence, weight } = event;
  if (weight !== undefined) return weight === 'minor';
  if (absence?.kind === 'down' && peer !== null) return changedHosts(change).includes(peer);
  return peers.length === 0 || peers.some((id) => isTouchedBy(change, id));
}

/** Returns the event with this text, about one peer or the whole cluster. */
export const toViewChange = (peer: HostAddress | null, { tone, text }: StyledText): ViewChange => ({
  peer,
  severity: tone === 'plain' ? 'info' : tone,
  text,
});

/**
 * Returns the state of a peer regardless of its links: one peer that dies degrades all others, until each was polled.
 */
export function stateIgnoringLinks(peer: PeerView, view: ClusterView): PeerState | 'down' {
  const report = currentReport(peer.host);
  if (report !== null) return stateFromReport(report, true);
  return appearsDown(peer, view) ? 'down' : peer.state;
}
