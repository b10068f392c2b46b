import { memoize } from '../../base/memoize.ts';
import { REDACTED } from '../../base/text/secret.ts';
import { rangesOverlap } from '../../host/address.ts';
import type { ForeignName } from '../../host/containers.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import { currentHost } from '../../host/host-state.ts';
import { formatHostPort, type HostAddress, type HostConfig } from '../../host/inventory.ts';
import { runningOptions } from '../../host/startup/launch-obstacles.ts';
import type { ClusterView } from '../cluster-view.ts';

/** A name in weaveDNS that leads nowhere, and the peer that has added it. */
export type DeadName = ForeignName & {
  readonly host: HostAddress;
  /** The `HOST:PORT` of weave's control API on that peer. */
  readonly controlAddress: string;
};

/** Returns the address at which a host's weave serves its control API. If that isn't known, the config says it. */
const findControlAddress = (facts: HostFacts, peer: HostConfig): string => {
  const address = runningOptions(facts)('http-addr');
  if (!address || address === REDACTED) return formatHostPort(peer.controlAddress);
  const isOnlyPort = address.startsWith(':');
  return isOnlyPort ? `127.0.0.1${address}` : address;
};

/**
 * Returns the names in weaveDNS for an address of weave's range that no running container and no host has.
 * There are none unless all peers have listed all their containers.
 * Names for other addresses are those of outside services.
 */
export const deadNames = memoize(({ peers }: Pick<ClusterView, 'peers'>): readonly DeadName[] => {
  const fullyListedHosts = peers.flatMap(({ id, host }) => {
    const { facts, report } = currentHost(host);
    if (!report || !facts?.containers.known || facts.containers.value.unlisted) return [];
    return { ...facts.containers.value, id, facts, peer: host.peer, range: report.ipam?.range ?? '' };
  });
  const suspects = fullyListedHosts.flatMap(({ id, facts, peer, range, foreignNames = [] }) =>
    foreignNames
      .filter(({ address }) => rangesOverlap(address, range))
      .map((name) => ({ ...name, host: id, controlAddress: findControlAddress(facts, peer) })),
  );
  if (suspects.length === 0 || fullyListedHosts.length < peers.length) return [];
  const cidrsInUse = fullyListedHosts.flatMap(({ attached, detached, exposed = [] }) => [
    ...exposed,
    ...[...attached, ...detached].flatMap(({ addresses }) => addresses),
  ]);
  const ipsInUse = new Set(cidrsInUse.map((address) => address.replace(/\/.*/, '')));
  return suspects.filter(({ address }) => !ipsInUse.has(address));
});
