import { hostPart, isIp, isSameHostName, shortName } from '../../host/address.ts';
import { hasDataVolume } from '../../host/host-facts.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type PeerName, type PeerRef, type PeerReport, ringEntries } from '../../weave/peer-report.ts';
import { currentReports, findUnreachableOwners } from '../ipam/owners.ts';
import { expectedNickname, loginsOf } from './address-index.ts';
import { type Claim, type Evidence, GUESSED, grantClaims, isProof, SEEN, weakerOf } from './evidence.ts';
import type { LocatedHosts } from './locate-hosts.ts';

// The second half of the table of identities: which peer each member is.

/** The peer name and nickname of a host, and how they are known. */
export type NamedPeer = PeerRef & { readonly evidence: Evidence };

type NameClaim = Claim & NamedPeer;
type Granted = ReadonlyMap<HostAddress, NameClaim>;

const claim = (id: HostAddress, { name, nickname }: PeerRef, evidence: Evidence): NameClaim => ({
  id,
  key: name,
  name,
  nickname,
  evidence,
});

/** Returns the claim of a host's own report; none if that has no name. */
const reportedClaim = ({ peer }: HostState, report: PeerReport | null | undefined, evidence: Evidence) =>
  report?.name ? [claim(peer.address, report, evidence)] : [];

/** Returns the names that may be the nickname of a host. With none, it may have any. */
function possibleNicknames(host: HostState, { index, byEntry }: LocatedHosts): readonly string[] {
  const expected = expectedNickname(host);
  if (expected !== undefined) return [expected];
  const entries = index.entries().filter((entry) => {
    const { id, kind } = byEntry(entry);
    return id === host.peer.address && kind !== 'guessed';
  });
  return [...loginsOf(host), ...entries].map(hostPart).filter((name) => !isIp(name) && name !== 'localhost');
}

/** Returns the peers in the mesh, in the ring or among `more` that no host has been granted. */
function unclaimedPeers(
  members: readonly HostState[],
  granted: Granted,
  more: readonly PeerRef[] = [],
): readonly PeerRef[] {
  const peers = new Map(more.map((peer) => [peer.name, peer]));
  for (const { report } of currentReports(members)) {
    for (const peer of report.peers) peers.set(peer.name, peer);
    for (const { owner: name, nickname } of ringEntries(report))
      if (nickname || !peers.has(name)) peers.set(name, { name, nickname });
  }
  for (const { name } of granted.values()) peers.delete(name);
  return [...peers.values()];
}

function claimsByLink({ links, byEntry }: LocatedHosts): readonly NameClaim[] {
  return [...links()].flatMap(([endpoint, peer]) => {
    const host = byEntry(endpoint);
    return host.id === null ? [] : claim(host.id, peer, weakerOf(host.evidence, { source: 'link' }));
  });
}

/** Returns the peer name that a host reports now, or that is linked at its address. The config may lack the host. */
export function livePeerName(
  { sources, links, index, hostOnRecord }: LocatedHosts,
  id: HostAddress,
  address = id,
): PeerName | undefined {
  const host = sources.hosts.find(({ peer }) => peer.address === id);
  const isThere = (endpoint: string) =>
    host ? hostOnRecord(endpoint) === id : hostPart(endpoint) === index.keyOf(address);
  return (
    (host && currentReport(host)?.name) || [...links()].find(([endpoint]) => isThere(endpoint))?.[1].name
  );
}

function claimsByRecord({ records, byEntry }: LocatedHosts): readonly NameClaim[] {
  return records()
    .filter(({ isContradicted }) => !isContradicted)
    .flatMap((record) =>
      record.places.flatMap((place) => {
        const host = byEntry(place);
        return host.id === null ? [] : claim(host.id, record, weakerOf(host.evidence, record.evidence));
      }),
    );
}

/**
 * Matches hosts with the peers that have their name as nickname. That is a guess unless the name is fully qualified:
 * `db1` may be a machine in another domain, even one that has left PEERS.
 */
function claimsByNickname(members: readonly HostState[], granted: Granted, located: LocatedHosts) {
  const nameless = members.filter(({ peer }) => !granted.has(peer.address));
  if (nameless.length === 0) return [];
  const logged = located.records().filter(({ evidence }) => isProof(evidence));
  const peers = unclaimedPeers(members, granted, logged);
  const namesOf = (host: HostState) => possibleNicknames(host, located);
  const mayBeCalled = (host: HostState, { nickname }: PeerRef) =>
    namesOf(host).some((name) => isSameHostName(name, nickname));
  // A host that is no member may once have been one.
  const rivals = located.sources.hosts.filter(
    (host) =>
      !granted.has(host.peer.address) &&
      currentReport(host) === null &&
      (nameless.includes(host) || hasDataVolume(host.lastReading?.facts) !== false),
  );
  const unnamedCount = nameless.filter((host) => namesOf(host).length === 0).length;
  // A peer whose nickname fits nobody may have taken the place of any of these hosts.
  const strangers = peers.filter((peer) => !rivals.some((host) => mayBeCalled(host, peer)));
  // A name in the config may have stayed with the address that its peer has left.
  const hasLeftAnAddress = (peer: PeerRef) =>
    located.records().some(({ name, isContradicted }) => name === peer.name && isContradicted);

  return nameless.flatMap((host) => {
    const [peer, namesake] = peers.filter((one) => mayBeCalled(host, one));
    if (peer === undefined || namesake !== undefined || hasLeftAnAddress(peer)) return [];
    if (rivals.some((other) => other !== host && mayBeCalled(other, peer))) return [];
    const { nickname } = peer;
    const isQualified = nickname !== shortName(nickname) && namesOf(host).includes(hostPart(nickname));
    const isSure = isQualified && strangers.length <= unnamedCount;
    return claim(host.peer.address, peer, isSure ? { source: 'nickname' } : GUESSED);
  });
}

/** Pairs the only member that is unknown with the only owner of addresses that is missing. */
function claimsByElimination(members: readonly HostState[], granted: Granted): readonly NameClaim[] {
  const [host, ...moreHosts] = members.filter(({ peer }) => !granted.has(peer.address));
  if (host === undefined || moreHosts.length > 0 || host.lastReading || host.lastReport) return [];
  const names = new Set([...granted.values()].map(({ name }) => name));
  const [owner, ...more] = findUnreachableOwners(currentReports(members)).filter(
    ({ name }) => !names.has(name),
  );
  return owner === undefined || more.length > 0 ? [] : [claim(host.peer.address, owner, GUESSED)];
}

/** Finds the peer name of each member. Only clones, which report the same name themselves, can share one. */
export function findPeerNames(
  members: readonly HostState[],
  located: LocatedHosts,
): ReadonlyMap<HostAddress, NamedPeer> {
  const reported = members.flatMap((host) => reportedClaim(host, currentReport(host), SEEN));
  const granted = new Map(reported.map((own) => [own.id, own]));
  const nameless = members.filter(({ peer }) => !granted.has(peer.address));
  if (nameless.length === 0) return granted;

  const grant = (claims: readonly NameClaim[]) =>
    grantClaims(
      granted,
      claims.filter(({ id }) => nameless.some(({ peer }) => peer.address === id)),
    );
  const isGuess = ({ evidence }: Claim) => evidence.source === 'guess';
  const { choice } = located.sources;
  const byLink = claimsByLink(located);
  const byRecord = claimsByRecord(located);
  const chosenPeer = choice && unclaimedPeers(members, granted).find(({ name }) => name === choice.name);
  grant([
    ...byLink,
    ...byRecord.filter((one) => !isGuess(one)),
    ...nameless.flatMap((host) => reportedClaim(host, host.lastReport?.report, { source: 'session' })),
    ...(choice && chosenPeer ? [claim(choice.id, chosenPeer, { source: 'choice' })] : []),
  ]);
  grant(claimsByNickname(members, granted, located));
  grant(claimsByElimination(members, granted));
  grant(byRecord);
  return granted;
}
