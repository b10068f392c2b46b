import { memoize } from '../../base/memoize.ts';
import { formatCount } from '../../base/text/formatting.ts';
import { ipv4Range, rangesOverlap } from '../../host/address.ts';
import { currentReport } from '../../host/host-state.ts';
import type { RingEntry } from '../../weave/peer-report.ts';
import type { ClusterView, PeerView } from '../cluster-view.ts';
import { nameWithAddress } from '../describe/peer-status.ts';
import type { AddressSpace } from './ring.ts';

// Counts the used and free container addresses, and finds the peer that owns a given address.
// Weave's ring divides the cluster's IP range among the peers. Each entry gives its owner `size` addresses, starting at
// the address `token`. Peers may hold different versions of the ring, and `rings[0]` is the one that most hold.

/** Returns the ring entry that has this address. The last entry may wrap around to the start of the IP range. */
const entryAt = ({ rings, rangeSize }: AddressSpace, address: number): RingEntry | undefined =>
  rings[0]?.entries.find(({ token, size }) => {
    const [first] = ipv4Range(token) ?? [];
    if (first === undefined || rangeSize === null) return false;
    const offsetInEntry = (address - first + rangeSize) % rangeSize;
    return offsetInEntry < size;
  });

/** The number of addresses that weave never hands out: the network address and the broadcast address. */
const RESERVED = 2;

const reservedOwners = memoize((space: AddressSpace) => {
  const firstAndLast = ipv4Range(space.range ?? '') ?? [];
  return firstAndLast.map((address) => entryAt(space, address)?.owner);
});

/** How many addresses are in use on a peer, and how many of its own it can still hand out. Null means not known. */
export type PeerAddressUse = { readonly used: number | null; readonly free: number | null };

/** Returns the used and free addresses of a peer. A peer without free ones gets more from the others. */
export const peerAddressUse = ({ space }: ClusterView, { host, ipam, name }: PeerView): PeerAddressUse => {
  const used = currentReport(host)?.ipam?.activeIps ?? null;
  if (used === null || ipam.owned === null) return { used, free: null };
  const reserved = reservedOwners(space).filter((owner) => owner === name).length;
  return { used, free: Math.max(0, ipam.owned - used - reserved) };
};

/** The used and free addresses of a cluster. Unless `isComplete`, `used` is a lower limit and `free` an upper one. */
export type AddressUse = {
  readonly range: string;
  /** The addresses that weave can hand out. */
  readonly usable: number;
  readonly used: number;
  readonly free: number;
  readonly isComplete: boolean;
};

/** Returns the used and free addresses of the cluster; null if no peer tells, or if the peers are separate clusters. */
export const addressUse = ({ peers, space, clusters }: ClusterView): AddressUse | null => {
  const { range, rangeSize, rings } = space;
  const reporting = peers.flatMap(({ name, host }) => {
    const used = currentReport(host)?.ipam?.activeIps;
    return used === undefined ? [] : { name, used };
  });
  if (range === null || rangeSize === null || reporting.length === 0 || clusters.length > 1) return null;
  const used = reporting.reduce((sum, peer) => sum + peer.used, 0);
  const names = new Set(reporting.map(({ name }) => name));
  // An owner that is no member, such as a dead peer, may have addresses in use too.
  const doAllOwnersReport = () => (rings[0]?.shares ?? []).every(({ name }) => names.has(name));
  const usable = rangeSize - RESERVED;
  return {
    range,
    usable,
    used,
    free: Math.max(0, usable - used),
    isComplete: reporting.length === peers.length && doAllOwnersReport(),
  };
};

/** Returns the sentence with the used and free addresses of the cluster; none if they are not known. */
export const describeAddressUse = (view: ClusterView): readonly string[] => {
  const use = addressUse(view);
  if (use === null) return [];
  const used = formatCount(use.used);
  const free = formatCount(use.free);
  return [
    use.isComplete
      ? `Addresses in ${use.range}: ${used} used, ${free} free.`
      : `Addresses in ${use.range}: at least ${used} used, at most ${free} free. Some peers did not report their use.`,
  ];
};

/** The peer that owns an address. `id` is null if it is not a member. */
export type AddressOwner = { readonly id: string | null; readonly name: string; readonly nickname: string };

/** Returns the peer whose range has this address, by the ring that most peers hold; null if there is none. */
export const findAddressOwner = ({ space, peers }: ClusterView, address: string): AddressOwner | null => {
  const [number] = ipv4Range(address) ?? [];
  if (number === undefined || !rangesOverlap(address, space.range ?? '')) return null;
  const entry = entryAt(space, number);
  if (entry === undefined) return null;
  const { owner: name, nickname } = entry;
  return { id: peers.find((peer) => peer.name === name)?.id ?? null, name, nickname };
};

/** Returns the sentence that says whose range has this address; none if that is not known. */
export const describeAddressOwner = (view: ClusterView, address: string): readonly string[] => {
  const { range } = view.space;
  if (ipv4Range(address) === null) return [`${address} is not an IP address.`];
  if (range !== null && !rangesOverlap(address, range))
    return [`${address} is outside weave's range ${range}.`];
  const owner = findAddressOwner(view, address);
  if (owner === null) return [];
  const who = owner.id === null ? owner.nickname || owner.name : nameWithAddress(view, owner.id);
  return [`${address} is in a range that ${who} owns.`];
};
