import { majorityOf } from '../../base/majority.ts';
import { hasDataVolume } from '../../host/host-facts.ts';
import { currentHost, type HostState } from '../../host/host-state.ts';

export const everRan = (host: HostState): boolean => {
  const { container } = currentHost(host);
  return (
    host.lastReport !== null ||
    (container !== null && container.status !== 'absent') ||
    hasDataVolume(host.lastReading?.facts) === true
  );
};

/**
 * Whether the cluster is still to be created: most hosts were read, and none shows a weave report, container or volume.
 */
export const isFresh = (hosts: readonly HostState[]): boolean =>
  hosts.filter(({ reading }) => reading?.kind === 'facts').length >= majorityOf(hosts.length) &&
  !hosts.some(everRan);
