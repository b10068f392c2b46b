import { formatPeer, isResponsive, type LinkEnd, otherEnd, type Target, type Weaver } from './host.ts';
import type { Network } from './network.ts';

// Simulates how connections between weave's routers (weavers) end. A connection has two `LinkEnd`s, which close
// separately: each belongs to its `owner` and leads to `peer`. A `Target` has the retry state of a dialled address.

/** The first interval between attempts to connect, in ms, as in weave's `connection_maker.go`. */
export const initialInterval = 2000;
const maxInterval = 6 * 60_000;
/** A connection that ends this long after its attempt was due counts as having worked, and is redialled at once. */
const backoffResetAfter = 60_000;

/** Makes the next attempt to connect to a target due now, and resets its backoff. */
export const nextTryNow = (world: Network, target: Target): void => {
  target.tryAfter = world.now;
  target.tryInterval = initialInterval;
};

/** Schedules the next attempt to connect to a target, with a random and growing backoff. */
export const nextTryLater = (world: Network, target: Target): void => {
  target.tryAfter = world.now + target.tryInterval / 2 + world.random.below(target.tryInterval);
  target.tryInterval = Math.min(target.tryInterval * 1.5, maxInterval);
};

/**
 * Closes one end of a connection, and schedules the next attempt if that end had dialled (weave's
 * `connectionTerminated`).
 */
export const closeEnd = (world: Network, end: LinkEnd, error: string): void => {
  if (!end.up) return;
  end.up = false;
  const { owner } = end;
  owner.ends.delete(end);
  if (!owner.running) return;
  owner.terminations++;
  world.log(
    owner,
    `->[${end.address}|${formatPeer(end.peer)}]: connection shutting down due to error: ${error}`,
  );
  const target = end.outbound ? owner.targets.get(end.address) : undefined;
  if (target !== undefined) {
    target.state = 'waiting';
    target.lastError = error;
    if (world.now > (target.tryAfter ?? 0) + backoffResetAfter) nextTryNow(world, target);
    else nextTryLater(world, target);
  }
  world.topologyChanged();
  world.redial(owner);
};

const dropByReset = (world: Network, end: LinkEnd): void =>
  closeEnd(world, end, `read tcp ${end.local}->${end.address}: read: connection reset by peer`);

/** Closes a connection at one end with an error. The other end gets a TCP reset, if packets reach it. */
export const refuseLink = (world: Network, by: LinkEnd, error: string): void => {
  const other = otherEnd(by);
  closeEnd(world, by, error);
  if (world.reaches(by.owner.host.id, other.owner.host.id)) dropByReset(world, other);
};

/**
 * Closes all connections of a weaver that has stopped.
 * Reachable neighbours get a TCP reset, the others run into a timeout.
 */
export const closeAllLinks = (world: Network, weaver: Weaver): void => {
  weaver.cancelCheck();
  for (const end of [...weaver.ends]) {
    const other = otherEnd(end);
    closeEnd(world, end, 'weaver ended');
    if (world.reaches(weaver.host.id, other.owner.host.id))
      world.after(world.random.between(1, 10), () => dropByReset(world, other));
  }
  world.topologyChanged();
  networkChanged(world);
};

/** Returns what an end no longer receives: `tcp` for everything, `udp` for only UDP, null if all arrives. */
const lostProtocol = (world: Network, end: LinkEnd): 'tcp' | 'udp' | null => {
  const localHost = end.owner.host;
  const remoteHost = end.peer.host;
  if (!world.reaches(localHost.id, remoteHost.id) || !isResponsive(end.peer)) return 'tcp';
  return end.link.established && (localHost.udpBlocked || remoteHost.udpBlocked) ? 'udp' : null;
};

/** Cancels the timeout of an end that hears its peer. If the peer has given up meanwhile, its kernel sends a reset. */
const recoverEnd = (world: Network, end: LinkEnd): void => {
  end.cancelTimeout?.();
  end.cancelTimeout = null;
  const other = otherEnd(end);
  if (!other.up && other.owner.running)
    world.after(world.random.between(200, 5000), () => {
      if (lostProtocol(world, end) === null) dropByReset(world, end);
    });
};

/** Starts the timeout of an end that no longer hears its peer, unless one runs. The times are from a real cluster. */
const startTimeout = (world: Network, end: LinkEnd, lost: 'tcp' | 'udp'): void => {
  const timeout =
    lost === 'tcp' ? world.random.between(34_000, 53_000) : world.random.between(45_000, 60_000);
  end.cancelTimeout ??= world.after(timeout, () => {
    end.cancelTimeout = null;
    const stillLost = lostProtocol(world, end);
    if (stillLost === null || !isResponsive(end.owner)) return;
    if (stillLost === 'tcp') closeEnd(world, end, `read tcp ${end.local}->${end.address}: i/o timeout`);
    else refuseLink(world, end, `no working forwarders to ${formatPeer(end.peer)}`);
  });
};

/** Starts or cancels the timeouts of all connections. Call it when packets are lost or get through again. */
export const networkChanged = (world: Network): void => {
  const ends = [...world.hosts.values()].flatMap(({ weaver }) => [...(weaver?.ends ?? [])]);
  for (const end of ends) {
    const lost = lostProtocol(world, end);
    if (lost === null) recoverEnd(world, end);
    else startTimeout(world, end, lost);
  }
};

/** Lets a weaver that hung find the connections that its peers have closed meanwhile, and dial again. */
export const resumeLinks = (world: Network, weaver: Weaver): void => {
  for (const end of [...weaver.ends]) if (!otherEnd(end).up) dropByReset(world, end);
  world.topologyChanged();
  world.redial(weaver);
};
