import { withoutPrefix } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { currentContainers } from './listing.ts';

/** Returns the addresses that a host itself has on the weave network, by `weave expose`. */
export const exposedAddresses = (host: HostState): readonly string[] => {
  const containers = currentContainers(host);
  if (!containers.known) return [];
  // The bridge shows what the host really has. If that is not known, weave's own record is used.
  return (containers.value.bridgeAddresses ?? containers.value.exposed ?? []).map(withoutPrefix);
};

export const findExposingHost = (
  { peers }: Pick<ClusterView, 'peers'>,
  address: string,
): HostAddress | undefined => peers.find(({ host }) => exposedAddresses(host).includes(address))?.id;

/** An address of `weave expose`. It is lost if weave keeps it for the host, while the bridge doesn't have it. */
export type ExposedAddress = {
  readonly host: HostAddress;
  readonly cidr: string;
  readonly ip: string;
  readonly dnsNames: readonly string[];
  readonly isLost: boolean;
};

/** Returns the addresses of `weave expose` on all peers that could be read. */
export const listExposed = ({ peers }: Pick<ClusterView, 'peers'>): readonly ExposedAddress[] =>
  peers.flatMap(({ id, host }) => {
    const listed = currentContainers(host);
    if (!listed.known) return [];
    const { exposed = [], bridgeAddresses = [], exposedNames: dnsNames = [] } = listed.value;
    const byIp = new Map([...exposed, ...bridgeAddresses].map((cidr) => [withoutPrefix(cidr), cidr]));
    return [...byIp].map(([ip, cidr]) => ({
      host: id,
      cidr,
      ip,
      dnsNames,
      isLost: !exposedAddresses(host).includes(ip),
    }));
  });
