import type { Millis } from '../../base/time.ts';
import {
  formatPeer,
  type Host,
  hasDiscovery,
  isResponsive,
  type Link,
  runningWeaver,
  type Target,
  type Weaver,
} from './host.ts';
import { exchangeRings } from './ipam.ts';
import { closeEnd, initialInterval, nextTryLater, nextTryNow, refuseLink } from './links.ts';
import type { Network } from './network.ts';

// Simulates how weave's routers (weavers) connect. Of a weaver, `direct` lists the peers that it was told to dial,
// `known` the peers that it has heard of, `targets` its attempts by address, and `ends` its ends of open connections.

const port = 6783;
const selfConnectionError = 'cannot connect to ourself';

/** Returns the address and port that weave dials for a peer: `h3` becomes `10.0.0.3:6783`. */
const dialAddress = (world: Network, peer: string): string => {
  const [name, given] = peer.split(':');
  return `${world.resolve(peer)?.address ?? name}:${given ?? port}`;
};

/**
 * Returns the addresses that a weaver should dial: those of its direct and discovered peers that it has no link to.
 */
const addressesToDial = (world: Network, weaver: Weaver): ReadonlySet<string> => {
  const ends = [...weaver.ends];
  const connectedPeers = new Set(ends.map(({ peer }) => peer.name));
  const inboundHosts = new Set(ends.filter(({ outbound }) => !outbound).map(({ peer }) => peer.host.address));

  const addresses = new Set<string>();
  for (const peer of weaver.direct) {
    const address = dialAddress(world, peer);
    const hasDialledIn = inboundHosts.has(address.slice(0, address.lastIndexOf(':')));
    // An entry like `h3:7000` is dialled even if h3 has dialled in, since that doesn't show on which port h3 listens.
    const hasExplicitPort = peer.includes(':');
    if (!hasDialledIn || hasExplicitPort) addresses.add(address);
  }
  // Peer discovery: also connect to the peers of our peers.
  for (const other of hasDiscovery(weaver) ? weaver.known.keys() : []) {
    if (other.name === weaver.name || connectedPeers.has(other.name)) continue;
    if (other.ends.size > 0) addresses.add(`${other.host.address}:${port}`);
  }
  for (const { address } of ends) addresses.delete(address);
  return addresses;
};

/** Adds a target, due now, for each wanted address that has none. */
const addNewTargets = (world: Network, weaver: Weaver, wanted: ReadonlySet<string>): void => {
  for (const address of wanted) {
    if (weaver.targets.has(address)) continue;
    weaver.targets.set(address, {
      state: 'waiting',
      lastError: null,
      tryAfter: world.now,
      tryInterval: initialInterval,
    });
  }
};

/**
 * Connects a simulated weave router to all its targets whose next attempt is due, and sets a timer for the
 * others (weave's `checkStateAndAttemptConnections`).
 */
export const dialDueTargets = (world: Network, weaver: Weaver): void => {
  weaver.cancelCheck();
  if (!isResponsive(weaver)) return;
  const wanted = addressesToDial(world, weaver);
  const direct = new Set(weaver.direct.map((peer) => dialAddress(world, peer)));
  addNewTargets(world, weaver, wanted);

  let nextAttemptAt = Number.POSITIVE_INFINITY;
  for (const [address, target] of weaver.targets) {
    if (target.state !== 'waiting' && target.state !== 'suspended') continue;
    if (!wanted.has(address)) {
      // A direct peer is not wanted while it is connected, but its target is kept for when that link ends.
      if (direct.has(address)) target.state = 'suspended';
      else weaver.targets.delete(address);
      continue;
    }
    // Null means that the target is never tried again.
    if (target.tryAfter === null) continue;
    target.state = 'waiting';
    if (target.tryAfter > world.now) nextAttemptAt = Math.min(nextAttemptAt, target.tryAfter);
    else dial(world, weaver, address, target);
  }
  weaver.cancelCheck =
    nextAttemptAt < Number.POSITIVE_INFINITY
      ? world.after(nextAttemptAt - world.now, () => dialDueTargets(world, weaver))
      : () => {};
};

/** Records a failed attempt to connect, and schedules the next one (weave's `connectionAborted`). */
const recordFailedAttempt = (world: Network, weaver: Weaver, target: Target, error: string): void => {
  target.state = 'waiting';
  target.lastError = error;
  const isNeverRetried = error === selfConnectionError || error.endsWith('peer names collision');
  if (isNeverRetried) target.tryAfter = null;
  else nextTryLater(world, target);
  dialDueTargets(world, weaver);
};

/** Attempts a TCP connection to a target. It fails as on a real network, or goes on to the handshake. */
const dial = (world: Network, weaver: Weaver, address: string, target: Target): void => {
  target.state = 'attempting';
  const host = world.resolve(address);
  const later = (delay: Millis, run: () => void): void => {
    world.after(delay, () => {
      if (!weaver.running || weaver.targets.get(address) !== target) return;
      // A hung weaver continues here when it wakes up.
      if (weaver.hung) later(1000, run);
      else run();
    });
  };
  const fail = (delay: Millis, error: string): void =>
    later(delay, () => {
      if (error !== selfConnectionError)
        world.log(weaver, `->[${address}] error during connection attempt: ${error}`);
      recordFailedAttempt(world, weaver, target, error);
    });
  world.log(weaver, `->[${address}] attempting connection`);
  const tripTime = world.random.between(0.5, 5) + world.latency;
  if (host === weaver.host) fail(5, selfConnectionError);
  else if (host === null || !world.reaches(weaver.host.id, host.id))
    // In the same network: no answer to ARP for 3 s.
    fail(world.random.between(2900, 3100), `dial tcp :0->${address}: connect: no route to host`);
  else if (runningWeaver(host) === null || !address.endsWith(`:${port}`))
    fail(tripTime, `dial tcp :0->${address}: connect: connection refused`);
  else later(2 * tripTime, () => handshake(world, weaver, host, address, target));
};

const ephemeralPort = (world: Network) => 32_768 + world.random.below(28_000);

const linksToName = (owner: Weaver, { name }: Weaver) =>
  [...owner.ends].filter((end) => end.peer.name === name);

const duplicateError = (owner: Weaver, peer: Weaver): string =>
  `Multiple connections to ${formatPeer(peer)} added to ${formatPeer(owner)}`;

/**
 * Keeps a weaver from having two connections to one peer name. Returns the error that refuses the new connection, or
 * null if it may open. Normally the old one stays. With a clone, a second weaver of the same name, either may win.
 */
const settleDuplicateLinks = (
  world: Network,
  weaver: Weaver,
  peer: Weaver,
  address: string,
  local: string,
): string | null => {
  const ourLinks = linksToName(weaver, peer);
  const theirLinks = linksToName(peer, weaver);
  const oldLinks = [...ourLinks, ...theirLinks];
  if (oldLinks.length === 0) return null;

  const involvesClone = oldLinks.some((end) => end.peer !== peer && end.peer !== weaver);
  const keepsOldLinks = !involvesClone || world.random.next() < 0.5;
  if (keepsOldLinks) {
    if (ourLinks.length > 0) return duplicateError(weaver, peer);
    return `read tcp ${local}->${address}: read: connection reset by peer`;
  }
  for (const end of ourLinks) refuseLink(world, end, duplicateError(weaver, peer));
  for (const end of theirLinks) refuseLink(world, end, duplicateError(peer, weaver));
  return null;
};

/**
 * Connects two weavers, unless the other hangs, only one has a password, their names collide, or they are connected
 * already.
 */
const handshake = (world: Network, weaver: Weaver, host: Host, address: string, target: Target) => {
  const peer = runningWeaver(host);
  const local = `${weaver.host.address}:${ephemeralPort(world)}`;
  const refuse = (error: string): void => {
    world.log(weaver, `->[${address}] connection shutting down due to error during handshake: ${error}`);
    recordFailedAttempt(world, weaver, target, error);
  };
  if (peer === null || !world.reaches(weaver.host.id, host.id))
    return refuse(`dial tcp :0->${address}: connect: connection refused`);
  if (peer.hung) {
    const error = `failed to receive remote protocol header: read tcp ${local}->${address}: i/o timeout`;
    world.after(10_000, () => {
      if (isResponsive(weaver) && weaver.targets.get(address) === target) refuse(error);
    });
    return;
  }
  const ourPassword = weaver.options.password;
  const theirPassword = peer.options.password;
  if (ourPassword !== null && theirPassword === null)
    return refuse('password specified, but peer requested an unencrypted connection');
  if (ourPassword === null && theirPassword !== null)
    return refuse('no password specified, but peer requested an encrypted connection');
  if (weaver.name === peer.name)
    return refuse(`local "${formatPeer(weaver)}" and remote "${formatPeer(peer)}" peer names collision`);
  const duplicateRefusal = settleDuplicateLinks(world, weaver, peer, address, local);
  if (duplicateRefusal !== null) return refuse(duplicateRefusal);
  connect(world, weaver, peer, address, local, target);
};

/** Opens a TCP connection between two weavers. It is pending until UDP heartbeats work in both directions. */
const connect = (
  world: Network,
  weaver: Weaver,
  peer: Weaver,
  address: string,
  local: string,
  target: Target,
): void => {
  // The link and its ends refer to each other, so it is filled in step by step.
  const link = { established: false } as { -readonly [K in keyof Link]: Link[K] };
  link.dialer = { link, owner: weaver, peer, outbound: true, address, local, up: true };
  link.acceptor = {
    ...link.dialer,
    owner: peer,
    peer: weaver,
    outbound: false,
    address: local,
    local: address,
  };
  target.state = 'connected';
  const ends = [link.dialer, link.acceptor];
  const logAll = (text: string) => {
    for (const end of ends) world.log(end.owner, `->[${end.address}|${formatPeer(end.peer)}]: ${text}`);
  };
  for (const end of ends) {
    end.owner.ends.add(end);
    end.owner.known.set(end.peer, null);
  }
  logAll('connection ready; using protocol version 2');
  logAll('connection added (new peer)');
  world.topologyChanged();
  // The first UDP heartbeats.
  world.after(world.random.between(100, 300) + 2 * world.latency, () => {
    const udpPasses = !weaver.host.udpBlocked && !peer.host.udpBlocked;
    if (!ends.every(({ up }) => up) || !udpPasses || !world.reaches(weaver.host.id, peer.host.id)) return;
    link.established = true;
    logAll('connection fully established');
    // The acceptor stops retrying a peer that has called.
    if (peer.targets.get(`${weaver.host.address}:${port}`)?.state === 'waiting') dialDueTargets(world, peer);
    world.topologyChanged();
  });
  world.after(world.random.between(60, 100) + world.latency, () => exchangeRings(world, link));
  // Weave gives up on a connection that has had no heartbeat for a minute.
  world.after(60_000 + world.random.between(0, 1500), () => {
    if (!link.established)
      for (const end of ends) closeEnd(world, end, `no working forwarders to ${formatPeer(end.peer)}`);
  });
};

/** Simulates `weave connect`: adds a direct peer and connects to it at once. */
export const addTarget = (world: Network, weaver: Weaver, peer: string): void => {
  weaver.direct = [...new Set([...weaver.direct, peer])];
  const target = weaver.targets.get(dialAddress(world, peer));
  if (target?.state === 'waiting' && target.tryAfter !== null) nextTryNow(world, target);
  dialDueTargets(world, weaver);
};

/**
 * Simulates `weave forget`: removes the direct peer with exactly this text.
 * Any other text is silently ignored, as by weave.
 */
export const removeTarget = (world: Network, weaver: Weaver, peer: string): void => {
  weaver.direct = weaver.direct.filter((target) => target !== peer);
  dialDueTargets(world, weaver);
};
