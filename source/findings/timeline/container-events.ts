import { listNames } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { trafficPaths } from '../../cluster/traffic/path-faults.ts';
import type { Container, HostContainers } from '../../host/containers.ts';
import { collectFindings } from '../index.ts';
import type { FindingId } from '../table.ts';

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

/** Compares two readings of a host. `isNewFinding` says whether a finding with this id makes the event already. */
const compareContainers = (
  before: HostContainers,
  now: HostContainers,
  isNewFinding: (id: FindingId) => boolean,
): readonly string[] => {
  const attached = new Map(now.attached.map((container) => [container.id, container]));
  const lostAddresses = ({ id, addresses }: Container): readonly string[] => {
    const remaining = attached.get(id)?.addresses;
    // A container that has another address was started again in between.
    if (remaining?.some((address) => !addresses.includes(address))) return [];
    if (remaining !== undefined) return addresses.filter((address) => !remaining.includes(address));
    if (now.detached.some((container) => container.id === id))
      return isNewFinding('container-detached') ? [] : addresses;
    const isStillRunning = now.otherIds.includes(id) && !now.stoppingIds?.includes(id);
    return isStillRunning ? addresses : [];
  };
  const lostNames = ({ id, dnsNames }: Container): readonly string[] => {
    const container = attached.get(id);
    if (!dnsNames?.length || container?.dnsNames?.length !== 0) return [];
    return container.removedDnsNames.length > 0 && isNewFinding('container-name-lost') ? [] : dnsNames;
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
  return trafficPaths(next).flatMap(({ id, facts: { containers } }) => {
    const before = earlier.get(id);
    if (before === containers || !before?.known || !containers?.known) return [];
    const has = (view: ClusterView, kind: FindingId) =>
      collectFindings(view).some((finding) => finding.id === kind && finding.peers.includes(id));
    // A finding makes an event only for the first such container of a host.
    const isNewFinding = (kind: FindingId) => has(next, kind) && !has(previous, kind);
    return compareContainers(before.value, containers.value, isNewFinding).map((text) => ({ id, text }));
  });
};
