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

/**
 * An event of the timeline: a difference that the console saw between two successive views of the cluster. In
 * contrast, a `RunningChange` is maintenance in progress, such as a restart.
 */
export type ViewChange = {
  /** The host that the event is about; null unless it is about a single host. */
  readonly peer: HostAddress | null;
  readonly severity: Severity | 'good';
  readonly text: string;
  /** The peers involved, if the event is about links or about a finding (a diagnosed problem). */
  readonly peers?: readonly HostAddress[];
  /** The text without the name of its peer in front, so that the same event of several peers can share a line. */
  readonly what?: string;
  /** The key of the finding that it announces. */
  readonly findingKey?: string;
  readonly absence?: Absence;
  /** Set if the maintenance of `peer` begins or ends. */
  readonly turn?: 'begins' | 'ends';
  /**
   * Whether running maintenance can explain the event: never if `urgent`, always if `minor`. If unset, that depends
   * on which peers the maintenance touches.
   */
  readonly weight?: 'urgent' | 'minor';
};

/**
 * The outage or return of peers that an event reports. The hosts' own logs may record the same outage, and the
 * timeline uses this to avoid showing it twice.
 */
export type Absence = {
  /** `silent`: SSH fails. `hung`: weave doesn't answer, as during its start. `link`: links were lost, or came back. */
  readonly kind: 'stopped' | 'down' | 'silent' | 'hung' | 'back' | 'link';
  /**
   * The peers concerned. The event is a duplicate if the logs show the outage for at least one peer of every group.
   * For the lost links h1-h2 and h1-h3 this is `[[h1, h2], [h1, h3]]`, so an outage of h1 explains both.
   */
  readonly groups: readonly (readonly HostAddress[])[];
};

/** Whether the maintenance may stop or edit this peer. Without a `target`, it covers the whole cluster. */
export const isTouchedBy = (change: RunningChange, id: HostAddress): boolean =>
  change.target === null ||
  change.effect === 'restarts-all' ||
  change.kind === healSplit.kind ||
  changedHosts(change).includes(id);

/** Whether an event may be just a temporary side effect of the running maintenance. */
export function mayBeEffectOf(change: RunningChange, event: ViewChange): boolean {
  const { peer, absence, weight } = event;
  if (weight !== undefined) return weight === 'minor';
  // Even maintenance of the whole cluster powers off only the hosts that it names.
  if (absence?.kind === 'down' && peer !== null) return changedHosts(change).includes(peer);
  const peers = event.peers ?? (peer === null ? [] : [peer]);
  return peers.length === 0 || peers.some((id) => isTouchedBy(change, id));
}

/** Returns the event with this text, about one peer or the whole cluster. */
export const toViewChange = (peer: HostAddress | null, { tone, text }: StyledText): ViewChange => ({
  peer,
  severity: tone === 'plain' ? 'info' : tone,
  text,
});

/**
 * Returns the state that a peer would have if all its links worked. Otherwise one peer that dies would make all
 * others look degraded, until each has been polled again.
 */
export function stateIgnoringLinks(peer: PeerView, view: ClusterView): PeerState | 'down' {
  const report = currentReport(peer.host);
  const isLinked = true;
  if (report !== null) return stateFromReport(report, isLinked);
  return appearsDown(peer, view) ? 'down' : peer.state;
}
