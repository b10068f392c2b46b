import { bridgeMtu } from '../cluster/traffic/path-faults.ts';
import type { Container } from '../host/containers.ts';
import { hasOwnLink } from '../host/containers.ts';
import { type HostFacts, trafficPathOf } from '../host/host-facts.ts';
import { isSafeWord } from './safe-copy.ts';

// A blueprint describes how to build a simulated copy of a real host from a snapshot of its facts. This file covers the
// containers and their traffic. DNS names are copied only if they are safe to write into the simulation's files.

/** A running container of a simulated copy of a host. */
export type ContainerBlueprint = Pick<
  Container,
  'id' | 'name' | 'method' | 'addresses' | 'removedDnsNames'
> & {
  /** Docker's restart policy, or `?` to simulate a container whose policy is unknown. */
  readonly restartPolicy: string;
  /** The state of its link to weave's bridge; null if it has lost the link. */
  readonly link: 'ok' | 'down' | 'off-bridge' | null;
  readonly dnsNames: readonly string[];
};

/**
 * Describes the path of the containers' packets through a host: its bridge, firewall and connection tracking.
 * Facts that are missing get healthy defaults.
 */
export const pathBlueprint = (facts: HostFacts | null) => {
  const path = facts && trafficPathOf(facts);
  const containers = facts?.containers.known ? facts.containers.value : undefined;
  return {
    bridge: path?.bridge.known ? path.bridge.value.state : 'up',
    mtu: path ? bridgeMtu(path) : null,
    routerLinkFaults: path?.routerLinkFaults ?? [],
    firewall: path?.firewall.known ? path.firewall.value : ({ kind: 'accepts' } as const),
    runsFirewalld: path?.unjudgedFilters.some(({ kind }) => kind === 'firewalld') ?? false,
    foreignNames: containers?.foreignNames?.filter(({ name }) => isSafeWord(name)) ?? [],
    conntrack: path?.conntrack.known && path.conntrack.value.max > 0 ? path.conntrack.value : null,
  } as const;
};

/** Describes the containers of a host that are on the weave network, or have lost their link to it. */
export const containerBlueprints = (facts: HostFacts | null): readonly ContainerBlueprint[] => {
  if (!facts?.containers.known) return [];
  const { attached, detached } = facts.containers.value;
  const linked = attached.filter(hasOwnLink).map(({ brokenLink, ...container }) => ({
    ...container,
    restartPolicy: container.restartPolicy ?? '?',
    link: brokenLink?.fault ?? ('ok' as const),
    dnsNames: (container.dnsNames ?? []).filter(isSafeWord),
    removedDnsNames: container.removedDnsNames.filter(isSafeWord),
  }));
  const detachedDefaults = {
    method: 'attach',
    restartPolicy: '?',
    link: null,
    dnsNames: [],
    removedDnsNames: [],
  } as const;
  // Docker lists the newest container first, while the simulation keeps the oldest first.
  return [...linked, ...detached.map((container) => ({ ...container, ...detachedDefaults }))].toReversed();
};
