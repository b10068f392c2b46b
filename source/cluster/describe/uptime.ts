import type { Millis } from '../../base/time.ts';
import { currentReading, currentReport } from '../../host/host-state.ts';
import type { PeerView } from '../cluster-view.ts';

/** Returns for how long weave has been running on a peer at the time `wall`; null if it doesn't run, or if that is not known. */
export function weaveUptime({ host }: PeerView, wall: number): Millis | null {
  const reading = currentReading(host);
  if (currentReport(host) === null || reading?.kind !== 'facts' || reading.skew === null) return null;
  const { container } = reading.facts;
  if (!container.known || container.value.status !== 'running') return null;
  const uptime = wall + reading.skew - Date.parse(container.value.startedAt ?? '');
  return uptime >= 0 ? uptime : null;
}

/** Returns for how long the host of a peer has been up at the time `wall`; null if that is not known. */
export function hostUptime(_peer: PeerView, _wall: number): Millis | null {
  return null;
}
