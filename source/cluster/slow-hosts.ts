import { type HostState, slownessOf } from '../host/host-state.ts';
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

/** Returns what ran out of time in the last reading of a host: `all`, or programs such as `docker`. */
export const timedOutReadings = ({ poll, reading }: HostState): readonly string[] => {
  if (poll?.kind !== 'report' || reading === null) return [];
  if (reading.kind === 'facts') return reading.facts.timedOut ?? [];
  return reading.why.kind === 'timeout' && !reading.why.waitsFor ? ['all'] : [];
};
