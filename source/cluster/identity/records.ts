import type { Millis } from '../../base/time.ts';
import { hostPart, isSameHostName } from '../../host/address.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import type { IdentityRecord } from '../../host/identity-record.ts';
import type { PeerRef } from '../../weave/peer-report.ts';
import { currentReports, findUnreachableOwners } from '../ipam/owners.ts';
import { type AddressIndex, expectedNickname, isOutOfReach } from './address-index.ts';
import { type Evidence, GUESSED, isProof } from './evidence.ts';

// An address can pass to a reinstalled or another machine, so a record says only what once was. This file holds each
// against what is seen now, and against the other records.

/** A peer at the addresses by which the cluster or the config knows a host. `places` are keys of the address index. */
type Placed = PeerRef & {
  readonly places: readonly string[];
  readonly wall: number;
  readonly since?: number;
};

export type JudgedRecord = IdentityRecord &
  Placed & {
    /** A guess if the record is contradicted, or may be out of date. */
    readonly evidence: Evidence;
    readonly isContradicted: boolean;
  };

/** How long weave may still log the link with a peer that has died. */
const LINK_TIMEOUT: Millis = 120_000;

/** Returns the peers that answer or are linked now, at their entries in PEERS. */
function placeLivePeers(
  hosts: readonly HostState[],
  index: AddressIndex,
  links: ReadonlyMap<string, PeerRef>,
): readonly Placed[] {
  const reports = new Map(currentReports(hosts).map(({ id, report }) => [id, report]));
  const linked = new Map([...links].map(([endpoint, peer]) => [hostPart(endpoint), peer]));
  return index.entries().flatMap((entry) => {
    const key = index.keyOf(entry);
    const peer = reports.get(index.byAddress(entry).id ?? '') ?? linked.get(key);
    return peer ? { name: peer.name, nickname: peer.nickname, places: [key], wall: Infinity } : [];
  });
}

/** Returns a test of whether any of `all` shows that a record's address has another peer, or its peer another address. */
function createContradictionTest(all: readonly Placed[]) {
  const byName = Map.groupBy(all, ({ name }) => name);
  const byPlace = Map.groupBy(
    all.flatMap((peer) => peer.places.map((place) => ({ place, peer }))),
    ({ place }) => place,
  );
  return ({ name, places, wall, since = wall }: Placed): boolean => {
    // Two peers that came from one address at the same time share a gateway, and the address tells nothing.
    const aloneSince = Math.min(wall, since + LINK_TIMEOUT);
    const hasRival = (place: string) =>
      byPlace.get(place)?.some(({ peer }) => peer.name !== name && peer.wall >= aloneSince);
    if (places.some(hasRival)) return true;
    const later = byName.get(name)?.filter((other) => other.wall > wall) ?? [];
    const newest = Math.max(...later.map((other) => other.wall));
    const lastPlaces = later.filter((other) => other.wall === newest).flatMap((other) => other.places);
    return lastPlaces.length > 0 && !lastPlaces.some((place) => places.includes(place));
  };
}

/** Returns a test of whether a host whose weave is stopped has a record's address now, and calls itself otherwise. */
function createHostTest(hosts: readonly HostState[], index: AddressIndex) {
  const stopped = hosts.filter((host) => !isOutOfReach(host) && currentReport(host) === null);
  const nicknames = new Map(stopped.map((host) => [host.peer.address, expectedNickname(host)]));
  // A nickname that the host's files don't show is no contradiction, if this console saw it there.
  return ({ source, places, nickname }: IdentityRecord & Placed): boolean =>
    source !== 'session' &&
    places.some(
      (place) => !isSameHostName(nicknames.get(index.byAddress(place).id ?? '') ?? nickname, nickname),
    );
}

/** Whether the cluster has a missing peer or an entry of PEERS that none of `known` accounts for. */
function hasChangedUnseen(
  hosts: readonly HostState[],
  index: AddressIndex,
  known: readonly Placed[],
): boolean {
  const names = new Set([
    ...known.map(({ name }) => name),
    ...hosts.map((host) => currentReport(host)?.name),
  ]);
  const places = new Set(known.flatMap(({ places }) => places));
  const reached = new Set(hosts.filter((host) => !isOutOfReach(host)).map(({ peer }) => peer.address));
  const isAccountedFor = (entry: string) =>
    places.has(index.keyOf(entry)) || reached.has(index.byAddress(entry).id ?? index.byName(entry).id ?? '');
  return (
    findUnreachableOwners(currentReports(hosts)).some(({ name }) => !names.has(name)) ||
    !index.entries().every(isAccountedFor)
  );
}

/**
 * Says how far each record can be trusted. A stored one has missed whatever happened since it was written, so it is
 * only a guess as soon as anything shows that the cluster has changed.
 */
export function judgeRecords(
  records: readonly IdentityRecord[],
  hosts: readonly HostState[],
  index: AddressIndex,
  links: () => ReadonlyMap<string, PeerRef>,
): readonly JudgedRecord[] {
  if (records.length === 0) return [];
  // Other addresses say nothing about who a peer is: a floating one passes to a survivor whenever its host dies.
  const allPlaces = new Set([...index.listedKeys(), ...hosts.map(({ peer }) => index.keyOf(peer.address))]);
  const placed = records
    .map((record) => {
      const places = [...new Set(record.addresses.map(index.keyOf))].filter((key) => allPlaces.has(key));
      return { ...record, places };
    })
    .filter(({ places }) => places.length > 0);
  const live = placeLivePeers(hosts, index, links());
  const isContradictedByPeers = createContradictionTest([...live, ...placed]);
  const isContradictedByHost = createHostTest(hosts, index);
  const contradicted = new Set(
    placed.filter((one) => isContradictedByPeers(one) || isContradictedByHost(one)),
  );
  const hasChanged =
    [...contradicted].some((one) => !isProof(one)) ||
    hasChangedUnseen(hosts, index, [...live, ...placed.filter((one) => !contradicted.has(one))]);
  const owners = findUnreachableOwners(currentReports(hosts));
  const presentNames = new Set([...live, ...owners].map(({ name }) => name));
  return placed.map((record) => {
    const evidence = { source: record.source, wall: record.wall };
    const isContradicted = contradicted.has(record);
    // A missing peer that owns no addresses may have been removed, and its place given to another.
    const mayBeOutdated = hasChanged || !presentNames.has(record.name);
    const isDoubtful = isContradicted || (mayBeOutdated && !isProof(evidence));
    return { ...record, isContradicted, evidence: isDoubtful ? { ...GUESSED, wall: record.wall } : evidence };
  });
}
