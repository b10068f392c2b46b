import { weaveEndpoint } from '../../host/address.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { PeerName, PeerRef } from '../../weave/peer-report.ts';
import { currentReports, reportsSeeingPeer } from '../ipam/owners.ts';
import { expectedNickname, selfConnectionAddresses } from './address-index.ts';
import type { EntryResolver } from './locate-hosts.ts';
import type { NamedPeer } from './peer-names.ts';

/**
 * The part of the table of identities that reading a report needs. It stays the same object while nothing in it
 * changes, so that what was cached for a report stays valid.
 */
export type PeerDirectory = {
  /** The addresses of all members, in the order of the config. */
  readonly ids: readonly HostAddress[];
  /** The name and nickname of each member whose name is known, or likely. */
  readonly refs: ReadonlyMap<HostAddress, PeerRef>;
  /** Names that several peers report as their own. */
  readonly shared: ReadonlyMap<PeerName, readonly HostAddress[]>;
  /** Finds a member by its peer name, or by its nickname if several have the name. */
  readonly byRef: (ref: PeerRef) => HostAddress | null;
  /** Finds the member that listens on `IP:PORT`. */
  readonly byEndpoint: (endpoint: string) => HostAddress | null;
  /** A fingerprint: two directories with the same key are equal. */
  readonly key: string;
};

/** Indexes the members by the `IP:PORT` on which they listen. The value is null if two have the same one. */
function indexEndpoints(members: readonly HostState[], hostOf: EntryResolver) {
  const endpoints = new Map<string, HostAddress | null>();
  for (const host of members) {
    const id = host.peer.address;
    for (const endpoint of [weaveEndpoint(id), ...selfConnectionAddresses(host)]) {
      const isShared = endpoints.has(endpoint) && endpoints.get(endpoint) !== id;
      endpoints.set(endpoint, isShared ? null : id);
    }
  }
  // A host without any report hasn't said where it listens, and the config may have only a name for it.
  const neverReported = new Set(
    members.filter(({ lastReport }) => !lastReport).map(({ peer }) => peer.address),
  );
  if (neverReported.size === 0) return endpoints;
  for (const { address, outbound } of members.flatMap((host) => currentReport(host)?.connections ?? [])) {
    if (!outbound || endpoints.has(address)) continue;
    const id = hostOf(address);
    if (id !== null && neverReported.has(id)) endpoints.set(address, id);
  }
  return endpoints;
}

/**
 * Whether a guess is good enough to read reports by. Without it, a host that is probably linked would be shown as down,
 * and a stopped one as owning nothing.
 */
const isLikely = ({ name, nickname }: PeerRef, host: HostState, members: readonly HostState[]): boolean =>
  nickname === expectedNickname(host) || reportsSeeingPeer(currentReports(members), name).length > 0;

export function buildDirectory(
  members: readonly HostState[],
  names: ReadonlyMap<HostAddress, NamedPeer>,
  hostOf: EntryResolver,
  previous?: PeerDirectory,
): PeerDirectory {
  const ids = members.map(({ peer }) => peer.address);
  const refs = new Map<HostAddress, PeerRef>();
  for (const host of members) {
    const peer = names.get(host.peer.address);
    if (peer && (peer.evidence.source !== 'guess' || isLikely(peer, host, members)))
      refs.set(host.peer.address, { name: peer.name, nickname: peer.nickname });
  }
  const endpoints = indexEndpoints(members, hostOf);
  const key = JSON.stringify([ids, [...refs], [...endpoints]]);
  if (previous?.key === key) return previous;
  const membersByName = Map.groupBy(refs.keys(), (id) => refs.get(id)?.name ?? '');
  return {
    ids,
    refs,
    shared: new Map([...membersByName].filter(([, peers]) => peers.length > 1)),
    byRef: ({ name, nickname }) => {
      const named = membersByName.get(name) ?? [];
      const found = named.length > 1 ? named.filter((id) => refs.get(id)?.nickname === nickname) : named;
      return found.length === 1 ? (found[0] ?? null) : null;
    },
    byEndpoint: (endpoint) => endpoints.get(endpoint) ?? null,
    key,
  };
}
