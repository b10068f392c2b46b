import { isLoopback } from '../../host/address.ts';
import { currentReport } from '../../host/host-state.ts';
import type { Sighting } from '../../host/identity-record.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import { certaintyOf, isProof } from './evidence.ts';
import { findUnidentifiedHosts, type Identities } from './identities.ts';

// What goes into records, and when and how records are asked for.

const MAX_ADDRESSES = 16;

/**
 * Returns the rows of the members that are worth keeping. One that is seen is dated `wall`, and one that comes from a
 * record keeps its date. A guess is never kept, since it would come back as a record.
 */
export function sightingsOf(
  { rows, directory, hostOf }: Identities,
  wall: number,
): readonly (Sighting & { readonly id: HostAddress })[] {
  return rows().flatMap(({ id, logins, entries, addresses, peer }) => {
    if (peer === null || !directory.ids.includes(id) || directory.shared.has(peer.name)) return [];
    const certainty = certaintyOf(peer.evidence);
    const date = certainty === 'seen' ? wall : peer.evidence.wall;
    if (certainty === 'guessed' || date === undefined) return [];
    const known = [...entries, ...addresses].filter(({ evidence }) => evidence.source !== 'guess');
    // Several hosts may share a login address, as behind forwarded ports.
    const ownLogins = logins.filter((login) => !isLoopback(login) && hostOf(login) === id);
    const all = new Set([id, ...known.map(({ address }) => address), ...ownLogins]);
    return {
      id,
      name: peer.name,
      nickname: peer.nickname,
      addresses: [...all].slice(0, MAX_ADDRESSES),
      wall: date,
    };
  });
}

/**
 * Returns the hosts about which records could tell more than the answers do; none while the cluster is whole, or
 * while this console has itself seen each missing peer.
 */
export function hostsInDoubt(identities: Identities): readonly HostAddress[] {
  const { sources, directory, peerOf, unclaimedOwners } = identities;
  const missing = sources.hosts
    .filter((host) => currentReport(host) === null)
    .map(({ peer }) => peer.address);
  if (missing.length === 0) return [];
  // An owner that nobody accounts for may have taken the place of a peer that this console saw.
  const hasStranger = unclaimedOwners().length > 0;
  const members = missing.filter((id) => {
    if (!directory.ids.includes(id)) return false;
    const evidence = peerOf(id)?.evidence;
    if (evidence === undefined || !isProof(evidence)) return true;
    return evidence.source === 'log' || (hasStranger && evidence.source === 'session');
  });
  return [...new Set([...members, ...(hasStranger ? findUnidentifiedHosts(identities) : [])])];
}

/**
 * Returns the peer name that a person has chosen by typing `word`, the nickname or the address of a peer that is
 * proved to have it. Only its login is a guess then. Returns undefined if the word needs no choice, or is none.
 */
export function peerNamedBy({ byWord, peerOf, records }: Identities, word: string): PeerName | undefined {
  const { id } = byWord(word);
  const peer = id === null ? null : peerOf(id);
  if (peer?.evidence.source !== 'guess') return undefined;
  const named = records().filter(
    ({ evidence, name, nickname, places }) => isProof(evidence) && [name, nickname, ...places].includes(word),
  );
  return named.length > 0 && named.every(({ name }) => name === peer.name) ? peer.name : undefined;
}
