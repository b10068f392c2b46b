import { majorityOf } from '../../base/majority.ts';
import { hasDataVolume, startsAtBoot } from '../../host/host-facts.ts';
import { currentHost, type HostState } from '../../host/host-state.ts';
import { launchPeers } from '../../host/startup/startup.ts';

export const everRan = (host: HostState): boolean => {
  const { container } = currentHost(host);
  return (
    host.lastReport !== null ||
    (container !== null && container.status !== 'absent') ||
    hasDataVolume(host.lastReading?.facts) === true
  );
};

/** Whether a host could have shown that weave ran there. Where Docker can't be asked, only the lack of a setup tells. */
function isSeenInto(host: HostState): boolean {
  const { facts, container, unit } = currentHost(host);
  if (container !== null || unit?.load === 'not-found') return true;
  return unit !== null && startsAtBoot(unit.enabled) === false && launchPeers(facts)?.length === 0;
}

/**
 * Whether the cluster is still to be created: most hosts were seen into, and none shows a weave report, container or
 * volume.
 */
export const isFresh = (hosts: readonly HostState[]): boolean =>
  hosts.filter(isSeenInto).length >= majorityOf(hosts.length) && !hosts.some(everRan);
