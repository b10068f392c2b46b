import type { Host } from '../../host/host-state.ts';
import { pendingSettings } from '../../host/startup/pending-settings.ts';
import { hasFault, isLinked, type PeerReport } from '../../weave/peer-report.ts';

/**
 * Whether a peer has no links because it runs with another password or port than the `others`, as one does that has
 * missed a change. It is as good as stopped, so its restart takes nothing from the cluster.
 */
export function isLockedOut({ report, facts }: Host, others: readonly PeerReport[]): boolean {
  if (report === null || others.length === 0 || others.some(({ name }) => isLinked(report, name)))
    return false;
  const hasOtherPassword =
    [report, ...others].some((one) => hasFault(one, 'password')) ||
    others.every(({ encryption }) => encryption !== report.encryption);
  return hasOtherPassword || (facts !== null && pendingSettings(facts).some(({ key }) => key === 'port'));
}
