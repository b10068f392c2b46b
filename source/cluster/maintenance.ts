import { memoize } from '../base/memoize.ts';
import { currentReport } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { stateFromReport } from '../host/peer-state.ts';
import type { ClusterView, PeerView } from './cluster-view.ts';

// Tells planned work from faults. Only what people are shown asks this: checks and exit codes go by the real state.

const NO_HOSTS: ReadonlySet<HostAddress> = new Set();

/** Returns the hosts in maintenance. One that this console doesn't know keeps the address from the lock record. */
export const hostsInMaintenance = memoize(
  ({
    maintenance,
    identities,
    peers,
  }: Pick<ClusterView, 'maintenance' | 'identities' | 'peers'>): ReadonlySet<HostAddress> => {
    if (!maintenance) return NO_HOSTS;
    if (maintenance.hosts === 'all') return new Set(peers.map(({ id }) => id));
    return new Set(maintenance.hosts.map((word) => identities.hostOnRecord(word) ?? word));
  },
);

export const isInMaintenance = (view: Parameters<typeof hostsInMaintenance>[0], id: HostAddress): boolean =>
  hostsInMaintenance(view).has(id);

/** Whether all that a peer lacks is its links to hosts in maintenance. */
export function lacksOnlyPlannedLinks(view: ClusterView, { id, state, host }: PeerView): boolean {
  const report = currentReport(host);
  if (!view.maintenance || state !== 'degraded' || report === null) return false;
  const isLinked = view.missingLinks.every(
    ({ ends, atFault }) => !atFault.includes(id) || ends.some((end) => isInMaintenance(view, end)),
  );
  return stateFromReport(report, isLinked) === 'ready';
}

/** Returns the view in which the effects of planned work are faults like any other. */
export const withoutMaintenance = memoize(
  (view: ClusterView): ClusterView => (view.maintenance ? { ...view, maintenance: undefined } : view),
);
