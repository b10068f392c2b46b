import { bridgeMtu } from '../cluster/traffic/path-faults.ts';
import type { BridgeFacts, FirewallVerdict, RouterLinkFault } from '../host/bridge-facts.ts';
import type { AttachMethod } from '../host/containers.ts';
import type { HostFacts } from '../host/host-facts.ts';
import { isSafeWord } from './blueprint-startup.ts';

/** The bridge, the firewall and the connection tracking of a simulated copy of a host. */
export type PathBlueprint = {
  readonly bridge: 'up' | 'down' | 'missing';
  readonly mtu: number | null;
  readonly routerLinkFaults: readonly RouterLinkFault[];
  readonly firewall: FirewallVerdict;
  readonly dropsTest: boolean;
  readonly conntrack: BridgeFacts['conntrack'];
};

/** A running container of a simulated copy of a host. */
export type ContainerBlueprint = {
  readonly id: string;
  readonly name: string;
  readonly method: AttachMethod;
  /** `?` if the real one is not known. The console then doesn't know that of the copy either. */
  readonly restartPolicy: string;
  readonly link: 'ok' | 'down' | 'off-bridge' | null;
  readonly addresses: readonly string[];
  readonly dnsNames: readonly string[];
  readonly removedDnsNames: readonly string[];
};

/** Describes the path of traffic on a host. What the host didn't tell, as in an older snapshot, works in the copy. */
export const pathBlueprint = (facts: HostFacts | null): PathBlueprint => {
  const path = facts?.path;
  return {
    bridge: path?.bridge.known ? path.bridge.value.state : 'up',
    mtu: path ? bridgeMtu(path) : null,
    routerLinkFaults: path?.routerLinkFaults ?? [],
    firewall: path?.firewall?.known ? path.firewall.value : { kind: 'accepts' },
    dropsTest: path?.firewallDropsTest ?? false,
    conntrack: path?.conntrack ?? null,
  };
};

/** Describes the containers of a host that are on the weave network, or have lost their link to it. */
export const containerBlueprints = (facts: HostFacts | null): readonly ContainerBlueprint[] => {
  if (!facts?.containers?.known) return [];
  const { attached, detached } = facts.containers.value;
  const all = [
    ...attached.map(
      ({ brokenLink, ...one }): ContainerBlueprint => ({
        ...one,
        restartPolicy: one.restartPolicy ?? '?',
        link: brokenLink?.fault ?? 'ok',
        dnsNames: (one.dnsNames ?? []).filter(isSafeWord),
        removedDnsNames: one.removedDnsNames.filter(isSafeWord),
      }),
    ),
    ...detached.map(
      (one): ContainerBlueprint => ({
        ...one,
        method: 'attach',
        restartPolicy: '?',
        link: null,
        dnsNames: [],
        removedDnsNames: [],
      }),
    ),
  ];
  // Docker lists the newest first.
  return all.toReversed();
};
