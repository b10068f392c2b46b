import { lazy } from '../../base/memoize.ts';
import { hostPart, isSameHostName } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import { loggedChanges } from '../../host/host-state.ts';
import type { IdentityRecord } from '../../host/identity-record.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { PeerName, PeerRef } from '../../weave/peer-report.ts';
import { type AddressIndex, indexAddresses, isOutOfReach, loginsOf } from './address-index.ts';
import {
  type Claim,
  firstMatch,
  GUESSED,
  grantClaims,
  isProof,
  type Lookup,
  lookupOf,
  SEEN,
  UNKNOWN,
} from './evidence.ts';
import { findLinkedPeers } from './links.ts';
import { inferFromNumbering } from './numbering.ts';
import { type JudgedRecord, judgeRecords } from './records.ts';

// The first half of the table of identities: which host an address or an entry of PEERS means. Membership is decided
// from this half, so it can't depend on who is a member.

/** A person's answer to the question which peer a dead host was. */
export type Choice = { readonly id: HostAddress; readonly name: PeerName };

/** All that tells who the hosts are. */
export type Sources = {
  readonly hosts: readonly HostState[];
  readonly records?: readonly IdentityRecord[];
  readonly choice?: Choice;
};

/** A function that finds the host that an entry of PEERS means; null if it matches no host, or several. */
export type EntryResolver = (entry: string) => HostAddress | null;

/**
 * Finds the entries of the hosts that can't say which one is theirs, as when SSH and weave use different networks.
 * A host gets at most one entry, and only if it has none yet, so that no mistake here can shrink the lock's majority.
 */
function findEntriesOfSilentHosts(
  { hosts, choice }: Sources,
  index: AddressIndex,
  records: () => readonly JudgedRecord[],
  links: () => ReadonlyMap<string, PeerRef>,
): ReadonlyMap<string, Claim> {
  const outOfReach = new Set(hosts.filter(isOutOfReach).map(({ peer }) => peer.address));
  if (outOfReach.size === 0) return new Map();
  const listedHosts = new Set(index.entries().map((entry) => index.byAddress(entry).id));
  const silent = hosts.filter(({ peer }) => outOfReach.has(peer.address) && !listedHosts.has(peer.address));
  if (silent.length === 0) return new Map();
  const isOpen = (entry: string): boolean => {
    const namesake = index.byName(entry).id;
    return index.byAddress(entry).id === null && (namesake === null || outOfReach.has(namesake));
  };
  const openKeys = new Set(index.entries().filter(isOpen).map(index.keyOf));

  const granted = new Map<HostAddress, Claim>();
  const grant = (claims: readonly Claim[]) =>
    grantClaims(
      granted,
      claims.filter(({ id, key }) => openKeys.has(key) && silent.some(({ peer }) => peer.address === id)),
    );
  const proved = records().filter(({ evidence }) => isProof(evidence));
  const byRecord = records().flatMap(({ addresses, places, evidence }) =>
    addresses.flatMap((address) => {
      const { id } = index.byAddress(address);
      return id === null ? [] : places.map((key) => ({ id, key, evidence }));
    }),
  );
  const byChoice = proved.flatMap(({ name, places }) =>
    name === choice?.name
      ? places.map((key): Claim => ({ id: choice.id, key, evidence: { source: 'choice' } }))
      : [],
  );
  grant([...byRecord, ...byChoice]);

  // The rest are guesses: by what an earlier change took the host for, by the entry's name, by the nickname of the peer
  // there, and by how the hosts are numbered.
  const changes = hosts.flatMap(loggedChanges);
  const logged = changes.flatMap(({ leaving, joining }) => [...leaving, ...joining]);
  grant(logged.map(({ word, address }) => ({ id: word, key: address, evidence: GUESSED })));
  grant(
    index.entries().flatMap((entry) => {
      const { id } = index.byName(entry);
      return id === null ? [] : { id, key: index.keyOf(entry), evidence: GUESSED };
    }),
  );
  const nicknames = [
    ...[...links()].map(([endpoint, { nickname }]) => ({ key: hostPart(endpoint), nickname })),
    ...proved.flatMap(({ places, nickname }) => places.map((key) => ({ key, nickname }))),
  ];
  grant(
    silent.flatMap((host) =>
      nicknames
        .filter(({ nickname }) => loginsOf(host).some((login) => isSameHostName(login, nickname)))
        .map(({ key }) => ({ id: host.peer.address, key, evidence: GUESSED })),
    ),
  );
  // The log knows better than the numbers where a removed host was, even if that entry has left PEERS with it.
  const removed = new Set(
    changes.flatMap(({ ending, leaving }) => (ending === 'finished' ? leaving.map(({ word }) => word) : [])),
  );
  const byNumbering = inferFromNumbering(hosts).flatMap(([key, id]) =>
    removed.has(id) ? [] : { id, key, evidence: GUESSED },
  );
  grant(byNumbering);
  // A host whose guessed entry has gone to another gets the one that this has left, so that both remain members.
  grant(
    byNumbering.flatMap(({ id, key }) => {
      const taker = [...granted.values()].find((claim) => claim.key === key);
      return byNumbering.filter((left) => left.id === taker?.id).map((left) => ({ ...left, id }));
    }),
  );
  return new Map([...granted.values()].map((claim) => [claim.key, claim]));
}

/** Finds out which host has which address. It does no work while PEERS has the addresses of the config. */
export function locateHosts(sources: Sources) {
  const { hosts, records: givenRecords = [] } = sources;
  const index = indexAddresses(hosts);
  const links = lazy(() => findLinkedPeers(hosts));
  const records = lazy(() => judgeRecords(givenRecords, hosts, index, links));
  const silentHosts = lazy(() => findEntriesOfSilentHosts(sources, index, records, links));

  const byAddress = (word: string): Lookup => {
    const own = index.byAddress(word);
    if (own.id !== null) return own;
    const claim = silentHosts().get(index.keyOf(word));
    return claim ? lookupOf([claim.id], claim.evidence) : own;
  };

  /** Whether PEERS has this name beside another entry that is the host, and so means another machine by it. */
  const isOtherMachine = (name: string, id: HostAddress): boolean => {
    const isResolved = index.keyOf(name) !== hostPart(name);
    return (
      isResolved &&
      index.listedKeys().has(index.keyOf(name)) &&
      index.entries().some((entry) => byAddress(entry).id === id)
    );
  };

  const find = (entry: string): Lookup => {
    if (!index.hasPort(entry)) return UNKNOWN;
    const located = byAddress(entry);
    if (located.id !== null) return located;
    const named = index.byName(entry);
    return named.id !== null && isOtherMachine(entry, named.id) ? located : firstMatch([located, named]);
  };

  const found = new Map(hosts.map(({ peer: { address } }) => [address, lookupOf([address], SEEN)]));
  const byEntry = (entry: string): Lookup => {
    const lookup = found.get(entry) ?? find(entry);
    found.set(entry, lookup);
    return lookup;
  };
  const hostOf: EntryResolver = (entry) => byEntry(entry).id;
  /** For a word that a change has stored. Its host may be gone, so a namesake or a guess must not take its place. */
  const hostOnRecord: EntryResolver = (word) => {
    const { id, kind } = hosts.some(({ peer }) => peer.address === word) ? byEntry(word) : byAddress(word);
    return kind === 'guessed' ? null : id;
  };
  return { sources, index, links, records, byEntry, hostOf, hostOnRecord };
}

export type LocatedHosts = ReturnType<typeof locateHosts>;
