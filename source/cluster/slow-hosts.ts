import { slownessOf } from '../host/host-state.ts';
import { limitFactor } from '../host/slowness.ts';
import { allHosts, type ClusterView, type PeerView } from './cluster-view.ts';

/** Returns the factor for waits that involve several hosts: that of the slowest one. */
export const waitFactor = (view: ClusterView): number =>
  Math.max(1, ...allHosts(view).map((host) => limitFactor(host.peer, slownessOf(host)?.factor)));

/** Whether a peer's report is late because its host is slow: the other peers still have links to its weave. */
export const isOnlySlow = ({ state, host, seenBy }: PeerView): boolean =>
  state === 'hung' &&
  host.poll?.kind === 'silent' &&
  host.poll.why.kind === 'timeout' &&
  seenBy.length > 0 &&
  slownessOf(host) !== undefined;
