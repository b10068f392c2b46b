import { memoize } from '../../base/memoize.ts';
import { DEFAULT_PORT, weaveEndpoint } from '../../host/address.ts';
import { currentHost, currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchOption } from '../../host/startup/startup.ts';
import type { PeerName, PeerRef, PeerReport } from '../../weave/peer-report.ts';
import { currentReports, findUnreachableOwners } from '../ipam/owners.ts';
import { createEntryResolver, selfConnectionAddresses } from './entry-resolver.ts';

/**
 * The mapping between the member hosts and their identities in weave. Such an identity (`PeerRef`) is a peer name,
 * which looks like a MAC address, and a nickname, by default the host name. A wrong match is worse than none, so any
 * doubt gives null.
 */
export type PeerDirectory = {
  /** The addresses of all members, in the order of the config. */
  readonly ids: readonly HostAddress[];
  /** The name and nickname of each member whose name is known. */
  readonly refs: ReadonlyMap<HostAddress, PeerRef>;
  /**
   * A guess: if just one member has no known name, and just one unreachable peer that owns container addresses has no
   * known host, they are likely the same.
   */
  readonly likely: { readonly id: HostAddress; readonly ref: PeerRef } | null;
  /** Names that several peers report as their own. */
  readonly shared: ReadonlyMap<PeerName, readonly HostAddress[]>;
  /** Finds a peer by name, or by nickname if several have the name. */
  readonly byRef: (ref: PeerRef) => HostAddress | null;
  /** Finds a peer as `byRef` does, but also accepts the guess in `likely`. */
  readonly byOwner: (ref: PeerRef) => HostAddress | null;
  /** Finds the peer that listens on `IP:PORT`. */
  readonly byEndpoint: (endpoint: string) => HostAddress | null;
  /** A fingerprint: two directories with the same key are equal. */
  readonly key: string;
};

/**
 * Builds the directory of these members. It returns `previous` if nothing changed, so that cached results stay valid.
 */
export function buildPeerDirectory(hosts: readonly HostState[], previous?: PeerDirectory): PeerDirectory {
  const endpoints = indexEndpoints(hosts);
  const refs = findPeerNames(hosts, endpoints);
  const likely = likelyOwner(hosts, refs);
  const ids = hosts.map(({ peer }) => peer.address);
  const key = JSON.stringify([ids, [...refs], likely, [...endpoints]]);
  if (previous?.key === key) return previous;
  const membersByName = Map.groupBy(refs.keys(), (id) => refs.get(id)?.name ?? '');
  const byRef = ({ name, nickname }: PeerRef): HostAddress | null => {
    const named = membersByName.get(name) ?? [];
    const found = named.length > 1 ? named.filter((id) => refs.get(id)?.nickname === nickname) : named;
    return found.length === 1 ? (found[0] ?? null) : null;
  };
  return {
    ids,
    refs,
    likely,
    shared: new Map([...membersByName].filter(([, peers]) => peers.length > 1)),
    byRef,
    byOwner: (ref) => byRef(ref) ?? (likely?.ref.name === ref.name ? likely.id : null),
    byEndpoint: (endpoint) => endpoints.get(endpoint) ?? null,
    key,
  };
}

const selfReportedRef = (report: PeerReport | null | undefined): PeerRef | null =>
  report?.name ? { name: report.name, nickname: report.nickname } : null;

/**
 * Finds the name of each peer: by its current report, else by what others call it, its last report, or its nickname.
 */
function findPeerNames(
  hosts: readonly HostState[],
  endpoints: ReadonlyMap<string, HostAddress | null>,
): ReadonlyMap<HostAddress, PeerRef> {
  const currentRef = (host: HostState) => selfReportedRef(currentReport(host));
  const needsInference = hosts.some((host) => currentRef(host) === null);
  const refByOthers = needsInference ? createLookupByOthers(hosts, endpoints) : null;
  const inferRef = (host: HostState) =>
    refByOthers?.(host.peer.address) ??
    selfReportedRef(host.lastReport?.report) ??
    refByNickname(host, hosts);

  const candidates: { id: HostAddress; ref: PeerRef; isInferred: boolean }[] = [];
  for (const host of hosts) {
    const reported = currentRef(host);
    const ref = reported ?? inferRef(host);
    if (ref) candidates.push({ id: host.peer.address, ref, isInferred: reported === null });
  }
  // An inferred name counts only if no other host has it.
  const isUnique = (name: PeerName) => candidates.filter(({ ref }) => ref.name === name).length === 1;
  const accepted = candidates.filter(({ ref, isInferred }) => !isInferred || isUnique(ref.name));
  return new Map(accepted.map(({ id, ref }) => [id, ref]));
}

/**
 * Makes the guess for `PeerDirectory.likely`. The member must never have answered, as when it died before the first
 * poll.
 */
function likelyOwner(
  hosts: readonly HostState[],
  refs: ReadonlyMap<HostAddress, PeerRef>,
): PeerDirectory['likely'] {
  const [nameless, ...furtherNameless] = hosts.filter(({ peer }) => !refs.has(peer.address));
  if (nameless === undefined || furtherNameless.length > 0) return null;
  if (nameless.lastReading || nameless.lastReport) return null;
  const names = new Set([...refs.values()].map(({ name }) => name));
  const [ref, ...more] = findUnreachableOwners(currentReports(hosts))
    .filter((owner) => !names.has(owner.name))
    .map(({ name, nickname }) => ({ name, nickname }));
  return ref === undefined || more.length > 0 ? null : { id: nameless.peer.address, ref };
}

/** Indexes the peers by the `IP:PORT` on which they listen. The value is null if two peers have the same one. */
function indexEndpoints(hosts: readonly HostState[]): ReadonlyMap<string, HostAddress | null> {
  const endpoints = new Map<string, HostAddress | null>();
  for (const host of hosts) {
    const id = host.peer.address;
    for (const endpoint of [weaveEndpoint(id), ...selfConnectionAddresses(host)]) {
      const isShared = endpoints.has(endpoint) && endpoints.get(endpoint) !== id;
      endpoints.set(endpoint, isShared ? null : id);
    }
  }
  // A host without any report hasn't said where it listens, and the config may have only a name for it.
  // So the addresses that the other peers dial are matched to such hosts.
  const neverReported = new Set(
    hosts.filter(({ lastReport }) => !lastReport).map(({ peer }) => peer.address),
  );
  if (neverReported.size === 0) return endpoints;
  const hostOf = createEntryResolver(hosts);
  for (const { address, outbound } of hosts.flatMap((host) => currentReport(host)?.connections ?? [])) {
    if (!outbound || endpoints.has(address)) continue;
    const id = hostOf(address);
    if (id !== null && neverReported.has(id)) endpoints.set(address, id);
  }
  return endpoints;
}

type NamedEndpoint = { readonly endpoint: string; readonly ref: PeerRef };

/**
 * Returns the peers that a report names, each with the `IP:PORT` on which it listens. That is certain for a peer that
 * was dialled (`listening`). One that dialled in (`inbound`) shows only an ephemeral port, so the default is assumed.
 */
const namedEndpoints = memoize(({ connections, peers }: PeerReport) => {
  const listening: NamedEndpoint[] = [];
  const inbound: NamedEndpoint[] = [];
  for (const { state, outbound, address, peer } of connections) {
    if (state !== 'established' || !peer) continue;
    if (outbound) listening.push({ endpoint: address, ref: peer });
    else inbound.push({ endpoint: address.replace(/:\d+$/, `:${DEFAULT_PORT}`), ref: peer });
  }
  // The links of other peers, as gossip tells them.
  for (const link of peers.flatMap(({ links }) => links ?? []))
    if (link.outbound && link.established) listening.push({ endpoint: link.address, ref: link });
  return { listening, inbound };
});

/**
 * Returns a lookup of what other peers call a peer.
 * It gives null if they disagree, as when several share one gateway.
 */
function createLookupByOthers(
  hosts: readonly HostState[],
  endpoints: ReadonlyMap<string, HostAddress | null>,
): (id: HostAddress) => PeerRef | null {
  const reports = hosts.flatMap((host) => currentReport(host) ?? []).map(namedEndpoints);
  const agreedRefsByHost = (named: readonly NamedEndpoint[]) => {
    const refs = new Map<HostAddress, PeerRef | null>();
    for (const { endpoint, ref } of named) {
      const { name, nickname } = ref;
      const id = endpoints.get(endpoint);
      if (!id) continue;
      // Undefined means that this is the first mention. Null marks an earlier disagreement, and stays.
      const before = refs.get(id);
      const allAgree = before === undefined || before?.name === name;
      refs.set(id, allAgree ? { name, nickname } : null);
    }
    return refs;
  };
  const listening = agreedRefsByHost(reports.flatMap((report) => report.listening));
  const inbound = agreedRefsByHost(reports.flatMap((report) => report.inbound));
  // The address that a peer dialled in from counts only if nobody dials that peer.
  return (id) => (listening.has(id) ? listening : inbound).get(id) ?? null;
}

/**
 * Finds the name of a peer whose weave is down but whose SSH works: the only name that others know with its nickname.
 */
function refByNickname(host: HostState, hosts: readonly HostState[]): PeerRef | null {
  const { facts } = currentHost(host);
  const nickname = launchOption(facts, 'nickname') ?? facts?.hostname ?? '';
  if (nickname === '') return null;
  const [name, ...more] = namesWithNickname(nickname, hosts);
  return name === undefined || more.length > 0 ? null : { name, nickname };
}

/** Returns the peer names that these hosts report with a nickname, in the mesh or in the ring. */
function namesWithNickname(nickname: string, hosts: readonly HostState[]): ReadonlySet<PeerName> {
  const names = new Set<PeerName>();
  for (const report of hosts.map(currentReport)) {
    for (const peer of report?.peers ?? []) if (peer.nickname === nickname) names.add(peer.name);
    for (const entry of report?.ipam?.entries ?? []) if (entry.nickname === nickname) names.add(entry.owner);
  }
  return names;
}
