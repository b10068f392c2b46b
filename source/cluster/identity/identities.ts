import { lazy } from '../../base/memoize.ts';
import { hostPart } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type PeerRef, ringEntries } from '../../weave/peer-report.ts';
import { currentReports, findUnreachableOwners, type UnreachableOwner } from '../ipam/owners.ts';
import { interfaceAddresses, isOutOfReach, loginsOf } from './address-index.ts';
import { buildDirectory, type PeerDirectory } from './directory.ts';
import { type Evidence, GUESSED, type Lookup, lookupOf, possibleHosts, SEEN, UNKNOWN } from './evidence.ts';
import { type EntryResolver, type LocatedHosts, locateHosts, type Sources } from './locate-hosts.ts';
import { findPeerNames, type NamedPeer } from './peer-names.ts';
import type { JudgedRecord } from './records.ts';

type KnownAddress = { readonly address: string; readonly evidence: Evidence };

/** One machine, with all that it is called. */
export type Identity = {
  readonly id: HostAddress;
  /** What the config and SSH call it. */
  readonly logins: readonly string[];
  /** How PEERS names it. */
  readonly entries: readonly KnownAddress[];
  /** The addresses that its entries resolve to, and then those of its interfaces. */
  readonly addresses: readonly KnownAddress[];
  readonly hostname: string | null;
  readonly peer: NamedPeer | null;
  /** False if nothing but the config and records tell of it. */
  readonly hasAnswered: boolean;
};

/** The table that says who each host is. Findings, checks, labels and arguments match hosts only through it. */
export type Identities = {
  readonly sources: Sources;
  readonly directory: PeerDirectory;
  /** Returns each entry once that the running peers list, or all hosts if none runs. */
  readonly entries: () => readonly string[];
  /** Returns a row for each host. */
  readonly rows: () => readonly Identity[];
  /** Returns the peer of one row, without the cost of building them all. It may be a guess. */
  readonly peerOf: (id: HostAddress) => NamedPeer | null;
  /** Finds the host that an entry of PEERS, or the address of a link, means. */
  readonly byEntry: (entry: string) => Lookup;
  /** Like `byEntry`, for callers to whom a guess is as good as a proof. */
  readonly hostOf: EntryResolver;
  /** Like `hostOf`, but never a guess. */
  readonly hostOnRecord: EntryResolver;
  /** Finds the member that is this peer. */
  readonly byPeer: (peer: PeerRef) => Lookup;
  /** Finds the host that a person means by a word: a login, an entry, a nickname, a peer name or a host name. */
  readonly byWord: (word: string) => Lookup;
  /** Returns the unreachable owners of addresses that no member is known to be. */
  readonly unclaimedOwners: () => readonly UnreachableOwner[];
  readonly records: () => readonly JudgedRecord[];
};

function buildRows({ sources, index, byEntry }: LocatedHosts, peerOf: Identities['peerOf']) {
  const entriesByHost = Map.groupBy(index.entries(), (entry) => byEntry(entry).id);
  return sources.hosts.map((host): Identity => {
    const id = host.peer.address;
    const known = (addresses: readonly string[]) =>
      [...new Set(addresses)].flatMap((address) => {
        const lookup = byEntry(address);
        return lookup.id === id ? { address, evidence: lookup.evidence } : [];
      });
    const entries = entriesByHost.get(id) ?? [];
    return {
      id,
      logins: loginsOf(host),
      entries: known(entries),
      addresses: known([...entries.map(index.keyOf), ...interfaceAddresses(host)]),
      hostname: host.lastReading?.facts.hostname || null,
      peer: peerOf(id),
      hasAnswered: host.lastReading !== null || host.lastReport !== null,
    };
  });
}

/** Returns the function for `Identities.byWord`. */
function createWordLookup(
  { sources, byEntry }: LocatedHosts,
  members: readonly HostState[],
  names: ReadonlyMap<HostAddress, NamedPeer>,
): Identities['byWord'] {
  const ring = lazy(() => currentReports(members).flatMap(({ report }) => ringEntries(report)));
  /** Returns how it is known that a host goes by this word; null if it doesn't. */
  const evidenceFor = (host: HostState, word: string): Evidence | null => {
    if ([host.peer.address, host.peer.host].includes(word)) return SEEN;
    const peer = names.get(host.peer.address);
    // The ring may still have an earlier nickname.
    const isInRing = () => ring().some(({ owner, nickname }) => owner === peer?.name && nickname === word);
    if (peer && ([peer.name, peer.nickname].includes(word) || isInRing())) return peer.evidence;
    const hasNickname = Boolean(peer?.nickname) && peer?.evidence.source !== 'guess';
    if (hasNickname || host.lastReading?.facts.hostname !== word) return null;
    return isOutOfReach(host) ? { source: 'session' } : SEEN;
  };
  return (word) => {
    const named = sources.hosts.flatMap((host) => {
      const evidence = evidenceFor(host, word);
      return evidence ? { id: host.peer.address, evidence } : [];
    });
    const listed = byEntry(word);
    const [first] = named;
    if (first === undefined) return listed;
    const ids = named.map(({ id }) => id);
    if (listed.id === null) return lookupOf(ids, first.evidence);
    return lookupOf([...ids, listed.id], listed.kind === 'guessed' ? first.evidence : listed.evidence);
  };
}

/** Completes the table, once it is known which of the located hosts are members. */
export function buildIdentities(
  located: LocatedHosts,
  members: readonly HostState[],
  previous?: Identities,
): Identities {
  const { sources, byEntry, hostOf, records } = located;
  const names = findPeerNames(members, located);
  const directory = buildDirectory(members, names, hostOf, previous?.directory);
  // A record is no reason to name a host that has left: its name may have passed to a host that is yet to be added.
  const nonMembers = lazy(() => sources.hosts.filter((host) => !members.includes(host)));
  const peerOf = (id: HostAddress): NamedPeer | null => {
    if (directory.ids.includes(id)) return names.get(id) ?? null;
    const { poll, lastReport } = nonMembers().find(({ peer }) => peer.address === id) ?? {};
    if (!lastReport?.report.name) return null;
    const { name, nickname } = lastReport.report;
    return { name, nickname, evidence: poll?.kind === 'report' ? SEEN : { source: 'session' } };
  };
  const byPeer = (peer: PeerRef): Lookup => {
    const id = directory.byRef(peer);
    if (id !== null) return lookupOf([id], names.get(id)?.evidence ?? GUESSED);
    const ids = directory.ids.filter((member) => names.get(member)?.name === peer.name);
    return ids.length === 0 ? UNKNOWN : lookupOf(ids, GUESSED);
  };
  return {
    sources,
    directory,
    entries: located.index.entries,
    rows: lazy(() => buildRows(located, peerOf)),
    peerOf,
    byEntry,
    hostOf,
    hostOnRecord: located.hostOnRecord,
    byPeer,
    byWord: createWordLookup(located, members, names),
    unclaimedOwners: lazy(() =>
      findUnreachableOwners(currentReports(members)).filter((owner) =>
        ['unknown', 'guessed'].includes(byPeer(owner).kind),
      ),
    ),
    records,
  };
}

/** Returns the table for the same members, from newer answers or with a person's choice. */
export function reviseIdentities(identities: Identities, news: Partial<Sources>): Identities {
  const sources = { ...identities.sources, ...news };
  const members = new Set(identities.directory.ids);
  return buildIdentities(
    locateHosts(sources),
    sources.hosts.filter(({ peer }) => members.has(peer.address)),
    identities,
  );
}

/**
 * Returns the hosts that have never answered, and that match no entry of PEERS. An entry that matches no host may be
 * one of them.
 */
export const findUnidentifiedHosts = ({ rows }: Identities): readonly HostAddress[] =>
  rows()
    .filter(({ hasAnswered, entries }) => !hasAnswered && entries.length === 0)
    .map(({ id }) => id);

/** Returns the hosts that a linked peer may be, although no member is known by its name. */
export function hostsThatMayBe(
  { rows, byEntry, directory }: Identities,
  { name, nickname, address }: PeerRef & { readonly address: string | null },
): readonly HostAddress[] {
  const atAddress = address === null ? [] : possibleHosts(byEntry(hostPart(address)));
  const namesakes = possibleHosts(byEntry(nickname));
  const mayBe = ({ id, peer, hostname, hasAnswered }: Identity): boolean => {
    if (atAddress.includes(id) || (!hasAnswered && namesakes.includes(id))) return true;
    if (!directory.ids.includes(id)) return peer?.name === name || hostname === nickname;
    // Without an address, it may be a member whose peer name is not known, or has changed.
    return address === null && (!directory.refs.has(id) || peer?.nickname === nickname);
  };
  return rows()
    .filter(mayBe)
    .map(({ id }) => id);
}
