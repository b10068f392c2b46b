import type { Millis } from '../../base/time.ts';
import { currentReading, currentReport, currentUnitHistory, type HostState } from '../../host/host-state.ts';
import type { PeerView } from '../cluster-view.ts';

/** Returns when the running container of weave started, by our clock; null if that is not known. */
function containerStart(host: HostState): number | null {
  const reading = currentReading(host);
  if (reading?.kind !== 'facts' || reading.skew === null) return null;
  const { container } = reading.facts;
  if (!container.known || container.value.status !== 'running') return null;
  const start = Date.parse(container.value.startedAt ?? '');
  return start ? start - reading.skew : null;
}

/**
 * Returns for how long weave has been running on a peer at the time `wall`; null if it doesn't run, or if that is
 * not known.
 */
export function weaveUptime({ host }: PeerView, wall: number): Millis | null {
  if (currentReport(host) === null) return null;
  const last = currentUnitHistory(host)?.events.at(-1);
  const start = containerStart(host) ?? (last?.kind === 'started' ? last.wall : null);
  return start === null ? null : Math.max(0, wall - start);
}

/** Returns for how long the host of a peer has been up at the time `wall`; null if that is not known. */
export function hostUptime({ host }: PeerView, wall: number): Millis | null {
  const bootedAt = currentUnitHistory(host)?.bootedAt ?? null;
  return bootedAt === null ? null : Math.max(0, wall - bootedAt);
}
