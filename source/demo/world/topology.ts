import type { Millis } from '../../base/time.ts';
import { formatPeer, type Weaver } from './host.ts';
import { tallyElection } from './ipam.ts';
import { dialDueTargets } from './mesh.ts';
import type { Network } from './network.ts';
import { computeReachability } from './reach.ts';

/** How long a router (`Weaver`) still lists a peer that has become unreachable, in ms, as on a real cluster. */
const lostPeerTimeout = 2000;

/** The networks with a pending early refresh, in which routers notice new and lost peers. */
const awaitingEarlyRefresh = new WeakSet<Network>();
/** The networks with a pending late refresh, in which routers forget the lost peers that have timed out. */
const awaitingLateRefresh = new WeakSet<Network>();

const scheduleRefresh = (world: Network, scheduled: WeakSet<Network>, delay: Millis): void => {
  scheduled.add(world);
  world.after(delay, () => {
    scheduled.delete(world);
    refresh(world);
  });
};

/**
 * Schedules the update of which peers each simulated router knows. Call it when a connection opens or closes. Routers
 * learn of new peers within about 250 ms, and forget lost ones after 2 s.
 */
export const topologyChanged = (world: Network): void => {
  if (!awaitingEarlyRefresh.has(world))
    scheduleRefresh(world, awaitingEarlyRefresh, world.random.between(120, 250) + world.latency);
  if (!awaitingLateRefresh.has(world)) scheduleRefresh(world, awaitingLateRefresh, lostPeerTimeout + 300);
};

/** Records the peers that a weaver can reach. Returns whether any is new to it. */
const learnPeers = (weaver: Weaver, reachable: ReadonlySet<Weaver>): boolean => {
  let hasChanged = false;
  for (const other of reachable) {
    if (other === weaver) continue;
    if (!weaver.known.has(other)) hasChanged = true;
    // `known` maps each peer to the time at which it was lost, or to null while it is reachable.
    weaver.known.set(other, null);
  }
  return hasChanged;
};

/** Marks unreachable peers as lost, and forgets them after the timeout. Returns whether any was forgotten. */
const forgetLostPeers = (world: Network, weaver: Weaver, reachable: ReadonlySet<Weaver>): boolean => {
  let hasChanged = false;
  for (const [other, lostAt] of weaver.known) {
    if (reachable.has(other)) continue;
    if (lostAt === null) weaver.known.set(other, world.now);
    else if (world.now - lostAt >= lostPeerTimeout) {
      weaver.known.delete(other);
      hasChanged = true;
      world.log(weaver, `Removed unreachable peer ${formatPeer(other)}`);
    }
  }
  return hasChanged;
};

/** Updates what all weavers know of each other. */
const refresh = (world: Network): void => {
  const weavers = world.weavers();
  const neighbours = weavers.flatMap((weaver) => [...weaver.ends].map(({ peer }) => peer));
  const reach = computeReachability([...new Set([...weavers, ...neighbours])]);
  for (const weaver of weavers) {
    if (weaver.hung) continue;
    const reachable = reach(weaver);
    const hasLearned = learnPeers(weaver, reachable);
    const hasForgotten = forgetLostPeers(world, weaver, reachable);
    // Keep refreshing until every lost peer is forgotten or back.
    if ([...weaver.known.values()].some((lostAt) => lostAt !== null)) topologyChanged(world);
    if (hasLearned || hasForgotten) {
      dialDueTargets(world, weaver);
      tallyElection(world, weaver);
    }
  }
};
