import type { Millis } from '../../base/time.ts';
import { formatIpv4 } from '../../host/address.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import {
  type Election,
  type Link,
  type LinkEnd,
  otherEnd,
  seedOf,
  type Waiter,
  type Weaver,
} from './host.ts';
import { refuseLink } from './links.ts';
import type { Network } from './network.ts';
import { computeReachability } from './reach.ts';
import {
  bumpTokenVersion,
  countAddressesInRing,
  donate,
  isEmpty,
  mergeRings,
  type Ring,
  seedRing,
  tokensWithSize,
  transfer,
} from './ring.ts';

// Simulates weave's IP address allocation (IPAM). A weaver is the weave router of a host. The first ring is made by an
// election, and changes spread by gossip. A token is one entry of the ring. A `LinkEnd` is a connection as its `owner`
// sees it, with `peer` at the other side.

/** The delay before a weaver announces that it has given addresses away. */
const GIVE_AWAY_DELAY: Millis = 60;

/**
 * Gives a weaver a ring and saves it in its host's data volume.
 * A ring that isn't empty ends the election, and wakes those who wait for it.
 */
const setRing = (weaver: Weaver, ring: Ring): void => {
  weaver.ring = ring;
  weaver.host.volume = { name: weaver.name, ring };
  if (isEmpty(ring)) return;
  weaver.election = null;
  const waiting = [...weaver.waiters];
  weaver.waiters.clear();
  for (const waiter of waiting) waiter(true);
};

/** When each weaver last closed its connection to another one because their rings conflict. */
const refusals = new WeakMap<Weaver, Map<Weaver, Millis>>();

/**
 * Merges the ring of the other end into that of this end's owner.
 * Returns false at a conflict, which may close the connection.
 */
const receiveRing = (world: Network, end: LinkEnd, { isNewLink = false } = {}): boolean => {
  const result = mergeRings(end.owner.ring, end.peer.ring, end.owner.name);
  if ('ring' in result) {
    if (result.ring !== end.owner.ring) setRing(end.owner, result.ring);
    return true;
  }
  const times = refusals.get(end.owner) ?? new Map<Weaver, Millis>();
  const lastRefusedAt = times.get(end.peer) ?? Number.NEGATIVE_INFINITY;
  // These two errors of `mergeRings` dispute the owner of a range. Real weave then drops the connection only now and
  // then, and not at each message. Any other conflict always closes it.
  const isOwnershipConflict = /^(?:Received update|Inconsistent)/.test(result.conflict);
  const minRefusalGap = isNewLink ? 25_000 : 2000;
  if (isOwnershipConflict && world.now - lastRefusedAt < minRefusalGap) return false;
  refusals.set(end.owner, times.set(end.peer, world.now));
  refuseLink(world, end, result.conflict);
  return false;
};

const reachableFrom = (world: Network, weaver: Weaver) => computeReachability(world.weavers())(weaver);

const canTalk = (world: Network, end: LinkEnd): boolean =>
  end.up &&
  otherEnd(end).up &&
  !end.owner.hung &&
  !end.peer.hung &&
  world.reaches(end.owner.host.id, end.peer.host.id);

/**
 * Starts a weaver's periodic gossip.
 * Every 30 s it sends its ring to 2 log2(peers) random neighbours, who don't pass it on (weave's `randomNeighbours`).
 * Allocations spread only in this way, so from 7 peers on they can take several rounds.
 */
export const startGossip = (world: Network, weaver: Weaver): void => {
  world.after(world.random.between(28_000, 32_000), () => {
    if (!weaver.running) return;
    const count = Math.floor(2 * Math.log2(weaver.known.size + 1));
    for (const end of world.random.shuffle([...weaver.ends]).slice(0, count))
      if (canTalk(world, end)) receiveRing(world, otherEnd(end));
    tallyElection(world, weaver);
    startGossip(world, weaver);
  });
};

/** Lets both ends of a new connection send each other their rings. Closes the connection if their passwords differ. */
export const exchangeRings = (world: Network, { dialer, acceptor }: Link): void => {
  if (!canTalk(world, dialer)) return;
  if (dialer.owner.options.password !== acceptor.owner.options.password) {
    refuseLink(world, dialer, 'Unable to decrypt TCP msg');
    return;
  }
  // The dialer usually reads first, so it is the one that reports an error.
  const ends = world.random.next() < 0.8 ? [dialer, acceptor] : [acceptor, dialer];
  const snapshots = ends.map(({ owner }) => ({ owner, ringBefore: owner.ring }));
  for (const end of ends) if (canTalk(world, end)) receiveRing(world, end, { isNewLink: true });
  for (const { owner, ringBefore } of snapshots) if (owner.ring !== ringBefore) broadcast(world, owner);
  for (const { owner } of ends) tallyElection(world, owner);
};

const canReceive = (world: Network, sender: Weaver, { up, owner }: LinkEnd): boolean =>
  up && !owner.hung && world.reaches(sender.host.id, owner.host.id);

/**
 * Sends a ring from neighbour to neighbour.
 * A peer with a conflict drops the connection and doesn't forward it.
 */
const floodRing = (world: Network, from: Weaver): void => {
  if (!from.running || from.hung) return;
  const reached = new Set([from]);
  const weaverCount = world.weavers().length;
  // Breadth first: the loop also visits the weavers that it adds to the set.
  for (const sender of reached) {
    if (reached.size === weaverCount) return;
    for (const end of [...sender.ends]) {
      if (reached.has(end.peer)) continue;
      const receivingEnd = otherEnd(end);
      if (canReceive(world, sender, receivingEnd) && receiveRing(world, receivingEnd))
        reached.add(receivingEnd.owner);
    }
  }
};

/** Schedules the gossip about a changed ring. */
const broadcast = (world: Network, from: Weaver, delay = world.random.between(50, 250)): void => {
  world.after(delay, () => floodRing(world, from));
};

/**
 * Returns the quorum that weave assumes: a majority of the weaver and the peers that it was told to dial (`direct`),
 * without those known to be itself.
 */
const quorumOf = (world: Network, weaver: Weaver): number => {
  const others = weaver.direct.filter((peer) => {
    const target = weaver.targets.get(`${world.resolve(peer)?.address ?? peer}:6783`);
    const isItself = target?.lastError === 'cannot connect to ourself' && target.tryAfter === null;
    return !isItself;
  });
  const clusterSize = others.length + 1;
  return Math.floor(clusterSize / 2) + 1;
};

/**
 * Simulates `weave prime`: starts the election, and calls `waiter` with true once there is a ring.
 * The election goes on even if nobody waits any more.
 */
export const prime = (world: Network, weaver: Weaver, waiter: Waiter = () => {}): void => {
  if (!isEmpty(weaver.ring)) {
    waiter(true);
    return;
  }
  weaver.waiters.add(waiter);
  if (weaver.election === null) {
    const quorum = quorumOf(world, weaver);
    world.log(weaver, `Assuming quorum size of ${quorum}`);
    weaver.election = { quorum, known: new Set([weaver]), forming: false };
  }
  tallyElection(world, weaver);
};

/**
 * Counts the votes in a weaver's election of the first ring, if the weaver runs one. Once a quorum is reachable,
 * schedules the creation of that ring.
 */
export const tallyElection = (world: Network, weaver: Weaver): void => {
  const { election } = weaver;
  if (election === null || !weaver.running) return;
  for (const other of weaver.known.keys()) election.known.add(other);
  if (election.forming || reachableFrom(world, weaver).size < election.quorum) return;
  election.forming = true;
  world.after(world.random.between(80, 250) + 2 * world.latency, () =>
    finishElection(world, weaver, election),
  );
};

/** Creates and broadcasts the first ring, if the quorum still holds. A ring that a peer has by now is used instead. */
const finishElection = (world: Network, weaver: Weaver, election: Election): void => {
  election.forming = false;
  const present = [...reachableFrom(world, weaver)].filter(({ hung }) => !hung);
  if (weaver.election !== election || !weaver.running || present.length < election.quorum) return;
  const peerWithRing = present.find(({ ring }) => !isEmpty(ring));
  // Late votes get no share. On a real cluster that was one peer of five and one of three.
  const votesInTime = present.length > 3 ? election.quorum + 1 : election.quorum;
  const seedCount = Math.min(present.length, votesInTime);
  const others = world.random.shuffle(present.filter((peer) => peer !== weaver));
  const seeds = [weaver, ...others].slice(0, seedCount).map(seedOf);
  if (peerWithRing === undefined) setRing(weaver, seedRing(weaver.ring.range, seeds));
  broadcast(world, peerWithRing ?? weaver);
};

/**
 * Allocates an address for a new container, from the weaver's own share or from space that a neighbour gives.
 * Null if there is none.
 */
export const allocate = (world: Network, weaver: Weaver): string | null => {
  if (weaver.isShuttingDown) return null;
  if (countAddressesInRing(weaver.ring, weaver.name) === 0 && !askForSpace(world, weaver)) return null;
  for (const { owner, start, size } of tokensWithSize(weaver.ring)) {
    if (owner !== weaver.name) continue;
    // The first address of the range is the network address.
    let address = start === weaver.ring.range.start ? start + 1 : start;
    while (weaver.allocated.includes(address)) address++;
    if (address >= start + size) continue;
    weaver.allocated.push(address);
    setRing(weaver, bumpTokenVersion(weaver.ring, start));
    return formatIpv4(address);
  }
  return null;
};

/** Asks the neighbour with the most space for some of it. */
const askForSpace = (world: Network, weaver: Weaver): boolean => {
  const donors = [...weaver.known.keys()]
    .filter((peer) => peer.running && !peer.hung && world.reaches(weaver.host.id, peer.host.id))
    .sort((a, b) => countAddressesInRing(b.ring, b.name) - countAddressesInRing(a.ring, a.name));
  for (const donor of donors) {
    const ring = donate(donor.ring, donor.name, seedOf(weaver), donor.allocated);
    if (ring === null) continue;
    setRing(donor, ring);
    broadcast(world, donor, GIVE_AWAY_DELAY);
    const merged = mergeRings(weaver.ring, ring, weaver.name);
    if (!('ring' in merged)) continue;
    setRing(weaver, merged.ring);
    return true;
  }
  return false;
};

/**
 * Returns the ring after the heir has freed the addresses that `from` had in use.
 * That adds 1 to the version of each inherited token that was in use (version above 0) in the ring `before`.
 */
const withAddressesFreed = (ring: Ring, heir: PeerName, before: Ring, from: PeerName): Ring =>
  before.tokens
    .filter(({ owner, version }) => owner === from && version > 0)
    .filter(({ start }) => ring.tokens.some((now) => now.start === start && now.owner === heir))
    .reduce((next, { start }) => bumpTokenVersion(next, start), ring);

/** Simulates `weave rmpeer`: takes over all addresses of a peer, dead or alive. Returns their number. */
export const takeOverAddresses = (world: Network, weaver: Weaver, nameOrNickname: string): number => {
  const entry = [...weaver.ring.nicknames].find(
    ([peerName, nickname]) =>
      peerName !== weaver.name && (peerName === nameOrNickname || nickname === nameOrNickname),
  );
  if (entry === undefined) return 0;
  const [name] = entry;
  const count = countAddressesInRing(weaver.ring, name);
  if (count === 0) return 0;
  const transferred = transfer(weaver.ring, name, seedOf(weaver));
  setRing(weaver, withAddressesFreed(transferred, weaver.name, weaver.ring, name));
  broadcast(world, weaver);
  return count;
};

/**
 * Simulates the hand-over of `weave reset`: gives all addresses of a weaver to the first connected owner, or else
 * to any connected peer. Returns false if there is no such peer, or if packets don't reach it.
 */
export const handOverAddresses = (world: Network, weaver: Weaver): boolean => {
  weaver.isShuttingDown = true;
  const neighbours = [...weaver.ends].filter(({ link }) => link.established).map(({ peer }) => peer);
  const { ring } = weaver;
  const connectedOwners = ring.tokens.flatMap(({ owner }) => neighbours.filter(({ name }) => name === owner));
  const heir = connectedOwners[0] ?? neighbours[0];
  if (heir === undefined || !world.reaches(weaver.host.id, heir.host.id)) return false;
  setRing(weaver, transfer(weaver.ring, weaver.name, seedOf(heir)));
  broadcast(world, weaver, GIVE_AWAY_DELAY);
  // The heir then updates the versions once more. The others learn this with the next gossip.
  world.after(300, () => {
    if (!heir.running) return;
    setRing(heir, withAddressesFreed(heir.ring, heir.name, ring, weaver.name));
    broadcast(world, heir, world.random.between(100, 12_000));
  });
  return true;
};
