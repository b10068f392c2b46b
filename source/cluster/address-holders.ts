import { memoize } from '../base/memoize.ts';
import { hostRef, joinMessages, type Message, msg } from '../base/text/message.ts';
import type { Millis } from '../base/time.ts';
import { rangesOverlap, withoutPrefix } from '../host/address.ts';
import { type Container, type HostContainers, hasOwnLink } from '../host/containers.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ClusterView } from './cluster-view.ts';
import { currentContainers } from './containers/listing.ts';

// Indexes which container or host has each IP address on the weave network, and finds addresses that are in use twice.
// Hosts are read at different times, so an address that has just passed to another container may seem to have two.

type Peers = Pick<ClusterView, 'peers'>;

/** A container that has an address on the weave network, or a host that has it by `weave expose`. */
export type AddressHolder = {
  readonly host: HostAddress;
  /** Null for the host itself. */
  readonly container: Container | null;
  /** The address with its prefix length. */
  readonly cidr: string;
  readonly ip: string;
};

export const holdersOnHost = memoize(
  ({ attached, bridgeAddresses = [] }: HostContainers, host: HostAddress): readonly AddressHolder[] => {
    const heldBy = (container: Container | null) => (cidr: string) => ({
      host,
      container,
      cidr,
      ip: withoutPrefix(cidr),
    });
    return [
      ...attached.filter(hasOwnLink).flatMap((container) => container.addresses.map(heldBy(container))),
      ...bridgeAddresses.map(heldBy(null)),
    ];
  },
);

/** The holders of each IP address. */
type HolderIndex = ReadonlyMap<string, readonly AddressHolder[]>;

/**
 * A cache of each cluster's last index, since views are built far more often than hosts are read.
 * `holdersOnHost` returns the same list while a host's containers are unchanged, so the index is valid while all lists
 * in `byHost` are identical. The key is the first host's list: no two clusters share it, and the entry is
 * garbage-collected with it.
 */
const lastIndexes = new WeakMap<
  object,
  { readonly byHost: readonly object[]; readonly index: HolderIndex }
>();

/** Returns who has each address on the weave network now, as far as the hosts could be read. */
export const addressHolders = memoize(({ peers }: Peers): HolderIndex => {
  const byHost = peers.flatMap(({ id, host }) => {
    const containers = currentContainers(host);
    return containers.known ? [holdersOnHost(containers.value, id)] : [];
  });
  const [cacheKey = []] = byHost;
  const last = lastIndexes.get(cacheKey);
  const isUnchanged =
    last?.byHost.length === byHost.length && byHost.every((holders, at) => holders === last.byHost[at]);
  if (isUnchanged) return last.index;
  const index = Map.groupBy(byHost.flat(), ({ ip }) => ip);
  lastIndexes.set(cacheKey, { byHost, index });
  return index;
});

const withSeveralHolders = memoize((index: HolderIndex) =>
  [...index].filter(([, holders]) => holders.length > 1),
);

/** Whether something on this host seems to have the address of a new container, or is that container. */
export const mayShareAddress = (view: Peers, id: HostAddress): boolean =>
  withSeveralHolders(addressHolders(view)).some(
    ([, holders]) =>
      holders.some(({ host }) => host === id) && holders.some(({ container }) => container?.isNew),
  );

export const holdersOf = (view: Peers, ip: string): readonly AddressHolder[] =>
  addressHolders(view).get(ip) ?? [];

/** Whether all peers have listed all their containers, so that an address without a holder is really free. */
export const areAllHoldersKnown = ({ peers }: Peers): boolean =>
  peers.every(({ host }) => {
    const containers = currentContainers(host);
    return containers.known && !containers.value.unlisted;
  });

/** Readings that are further apart than this may show one address before and after it has moved to another host. */
const SAME_ROUND: Millis = 5_000;

/**
 * Whether an address may only have passed from a container that has stopped to a new one, between the readings of
 * their hosts.
 */
const mayBeHandover = (
  { peers, space }: ClusterView,
  ip: string,
  holders: readonly AddressHolder[],
): boolean => {
  const hasJustStartedHolder = holders.some(({ container }) => container?.isNew);
  if (!hasJustStartedHolder) return false;
  // Weave hands out an address only when it is free, so the earlier holder has probably stopped.
  const isAllocatedByWeave =
    rangesOverlap(ip, space.range ?? '') &&
    !holders.some(({ container }) => container?.hasUnallocatedAddress);
  const readingTimes = peers
    .filter(({ id }) => holders.some((holder) => holder.host === id))
    .map(({ host }) => host.reading?.at ?? 0);
  const wereReadApart = Math.max(...readingTimes) - Math.min(...readingTimes) > SAME_ROUND;
  return isAllocatedByWeave || wereReadApart;
};

/** Keeps one holder for each container or host. A container in two nested subnets lists its address for each. */
const withoutRepeats = (holders: readonly AddressHolder[]): readonly AddressHolder[] => {
  const byOwner = new Map(holders.map((holder) => [holder.container ?? holder.host, holder]));
  return [...byOwner.values()];
};

/** Returns the addresses that several containers or hosts have at the same time, each with its holders. */
export const duplicateAddresses = memoize(
  (view: ClusterView): ReadonlyMap<string, readonly AddressHolder[]> => {
    const duplicates = new Map<string, readonly AddressHolder[]>();
    for (const [ip, all] of withSeveralHolders(addressHolders(view))) {
      const linked = all.filter(({ container }) => !container?.brokenLink);
      const holders = withoutRepeats(linked);
      if (holders.length > 1 && !mayBeHandover(view, ip, holders)) duplicates.set(ip, holders);
    }
    return duplicates;
  },
);

/** Names holders, as in `shop on h2 and wiki on h3`. */
export const describeHolders = (holders: readonly AddressHolder[]): Message =>
  joinMessages(
    holders.map(({ host, container }) =>
      container ? msg`${container.name} on ${hostRef(host)}` : msg`the host ${hostRef(host)} by weave expose`,
    ),
    ' and ',
  );
