import { memoize } from '../base/memoize.ts';
import { hostPart, rangesOverlap } from '../host/address.ts';
import type { Container, HostContainers, HostDns } from '../host/containers.ts';
import { currentHost } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { areAllHoldersKnown, holdersOf } from './address-holders.ts';
import type { ClusterView, PeerView } from './cluster-view.ts';
import { currentContainers } from './containers/listing.ts';

// A container keeps the DNS servers that it was created with. This file finds those that have since gone away, such as
// weaveDNS (weave's name server for containers) after Docker's bridge got another address.

/** A name server that containers of one host were started with, and that is not there. */
export type MissingNameServer = {
  readonly host: HostAddress;
  readonly server: string;
  readonly containers: readonly Container[];
  /**
   * `closed`: the host has the address, but nothing listens. `vacant`: no container has it.
   * `moved`: Docker's bridge no longer has it.
   */
  readonly cause: 'closed' | 'vacant' | 'moved';
  /** The address at which weaveDNS listens on that host now; null if it is turned off. */
  readonly weaveDns: string | null;
};

/** The address of Docker's bridge, and so of weaveDNS, unless a site chooses another. */
const DEFAULT_BRIDGE = '172.17.0.1';

const containersByServer = memoize(({ attached }: HostContainers) => {
  const servers = new Set(attached.flatMap(({ nameServers = [] }) => nameServers));
  return [...servers].map((server) => ({
    server,
    containers: attached.filter(({ nameServers }) => nameServers?.includes(server)),
  }));
});

/**
 * Whether weave's proxy has given a container this server for weaveDNS.
 * The proxy appends the address of Docker's bridge, which is the first of a private subnet, such as 172.18.0.1.
 */
const isFromProxy = (server: string, { method, nameServers }: Container): boolean =>
  method === 'proxy' && nameServers?.at(-1) === server && /^(?:10|172|192)\..*\.1$/.test(server);

/** Returns why the name server of these containers is missing; null if it is there, or can't be judged. */
const whyMissing = (
  view: ClusterView,
  { localAddresses, listeners, isGivenByProxy }: HostDns,
  server: string,
  containers: readonly Container[],
): MissingNameServer['cause'] | null => {
  if (server.startsWith('127.')) return null;
  const isOnThisHost = localAddresses.includes(server);
  if (isOnThisHost)
    return listeners.some((listener) => listener === server || listener === '0.0.0.0') ? null : 'closed';
  const isOnWeaveNetwork = containers.some(({ addresses }) =>
    addresses.some((cidr) => rangesOverlap(cidr, server)),
  );
  if (isOnWeaveNetwork)
    return holdersOf(view, server).length === 0 && areAllHoldersKnown(view) ? 'vacant' : null;
  const wasWeaveDns =
    server === DEFAULT_BRIDGE ||
    (isGivenByProxy && containers.some((container) => isFromProxy(server, container)));
  return wasWeaveDns ? 'moved' : null;
};

/** Finds the name servers that a host's containers use although nothing answers there. */
const missingOnHost = (view: ClusterView, { id, host }: PeerView): readonly MissingNameServer[] => {
  const listed = currentContainers(host);
  // A stopped weave is reported by itself, so its missing name server is not reported as well.
  if (!listed.known || listed.value.dns === undefined || !currentHost(host).report?.ready) return [];
  const { dns } = listed.value;
  const { listenAddress } = dns;
  return containersByServer(listed.value).flatMap(({ server, containers }) => {
    const cause = whyMissing(view, dns, server, containers);
    return cause
      ? { host: id, server, containers, cause, weaveDns: listenAddress && hostPart(listenAddress) }
      : [];
  });
};

/**
 * Finds the name servers of containers that are not there. One outside the hosts and the weave network is not judged.
 */
export const missingNameServers = (view: ClusterView): readonly MissingNameServer[] =>
  view.peers.flatMap((peer) => missingOnHost(view, peer));
