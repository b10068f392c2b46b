import { listNames } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { trafficPaths } from '../../cluster/traffic/path-faults.ts';
import type { Container, HostContainers } from '../../host/containers.ts';
import { collectFindings } from '../index.ts';
import type { FindingId } from '../table.ts';

// Makes timeline events for containers that keep running, but lose a weave address or their DNS names.
// A loss that a new finding (a diagnosed problem) reports is left out, because each new finding gets its own event.

/** A running container, and the addresses or DNS names that it has lost. */
type Loss = { readonly name: string; readonly lost: readonly string[] };

/** Says what containers have lost: `db lost its address 10.32.0.7/12`, or `db web lost their addresses`. */
const describeLosses = (losses: readonly Loss[], singular: string, plural: string): readonly string[] => {
  const [first] = losses;
  if (first === undefined) return [];
  if (losses.length > 1) return [`${listNames(losses.map(({ name }) => name))} lost their ${plural}`];
  const noun = first.lost.length === 1 ? singular : plural;
  return [`${first.name} lost its ${noun} ${listNames(first.lost)}`];
};

/** Describes what containers have lost between two readings of a host, unless a new finding reports it. */
const compareContainers = (
  before: HostContainers,
  now: HostContainers,
  isNewFinding: (id: FindingId) => boolean,
): readonly string[] => {
  const attached = new Map(now.attached.map((container) => [container.id, container]));
  const lostAddresses = ({ id, addresses }: Container): readonly string[] => {
    const remaining = attached.get(id)?.addresses;
    if (remaining !== undefined) {
      // A new address means that the container was restarted, which is no loss.
      const wasRestarted = remaining.some((address) => !addresses.includes(address));
      return wasRestarted ? [] : addresses.filter((address) => !remaining.includes(address));
    }
    const hasLostLink = now.detached.some((container) => container.id === id);
    if (hasLostLink) return isNewFinding('container-detached') ? [] : addresses;
    // The container has stopped, or it runs outside the weave network (`otherIds`).
    const isStillRunning = now.otherIds.includes(id) && !now.stoppingIds?.includes(id);
    return isStillRunning ? addresses : [];
  };
  const lostNames = ({ id, dnsNames }: Container): readonly string[] => {
    const container = attached.get(id);
    if (container === undefined || !dnsNames?.length) return [];
    // Null means that the names are not known, which is no loss.
    const hasNoNameLeft = container.dnsNames?.length === 0;
    if (!hasNoNameLeft) return [];
    const isReportedByFinding = container.removedDnsNames.length > 0 && isNewFinding('container-name-lost');
    return isReportedByFinding ? [] : dnsNames;
  };
  const losses = (lostBy: (container: Container) => readonly string[]): readonly Loss[] =>
    before.attached
      .map((container) => ({ name: container.name, lost: lostBy(container) }))
      .filter(({ lost }) => lost.length > 0);
  return [
    ...describeLosses(losses(lostAddresses), 'address', 'addresses'),
    ...describeLosses(losses(lostNames), 'DNS name', 'DNS names'),
  ];
};

/**
 * Returns a text for the running containers of each peer that have lost an address or their last DNS name between two
 * views. Only hosts with a new reading are compared, and only while their weave runs.
 */
export const containerLosses = (previous: ClusterView, next: ClusterView) => {
  const earlier = new Map(previous.peers.map(({ id, host }) => [id, host.lastReading?.facts.containers]));
  const runningPeers = trafficPaths(next);
  return runningPeers.flatMap(({ id, facts: { containers } }) => {
    const before = earlier.get(id);
    if (before === containers || !before?.known || !containers?.known) return [];
    const has = (view: ClusterView, kind: FindingId) =>
      collectFindings(view).some((finding) => finding.id === kind && finding.peers.includes(id));
    const isNewFinding = (kind: FindingId) => has(next, kind) && !has(previous, kind);
    return compareContainers(before.value, containers.value, isNewFinding).map((text) => ({ id, text }));
  });
};
