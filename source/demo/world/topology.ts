import { tallyElection } from './ipam.ts';
import { dialDueTargets } from './mesh.ts';
import type { Network } from './network.ts';
import { computeReachability } from './reach.ts';

/** How long an unreachable peer stays in Peers, as seen on a real cluster. */
const lingering = 2000;

/** For each network, which of the two delayed refreshes are scheduled. */
const pending = new WeakMap<Network, { soon: boolean; late: boolean }>();

/**
 * Schedules the update of which peers each simulated router knows. Call it when a connection opens or closes. Routers
 * learn of new peers within about 250 ms, and forget lost ones after 2 s.
 */
export const topologyChanged = (world: Network): void => {
  const state = pending.get(world) ?? { soon: false, late: false };
  pending.set(world, state);
  if (!state.soon) {
    state.soon = true;
    world.after(world.random.between(120, 250) + world.latency, () => {
      state.soon = false;
      refresh(world);
    });
  }
  if (!state.late) {
    state.late = true;
    world.after(lingering + 300, () => {
      state.late = false;
      refresh(world);
    });
  }
};

/** Updates what all weavers know of each other. */
const refresh = (world: Network): void => {
  const weavers = world.weavers();
  const half = weavers.flatMap((weaver) => [...weaver.ends].map(({ peer }) => peer));
  const reach = computeReachability([...new Set([...weavers, ...half])]);
  for (const weaver of weavers) {
    if (weaver.hung) continue;
    let news = false;
    const reachable = reach(weaver);
    for (const other of reachable) {
      if (other === weaver) continue;
      if (!weaver.known.has(other)) news = true;
      weaver.known.set(other, null);
    }
    for (const [other, lostAt] of weaver.known) {
      if (reachable.has(other)) continue;
      if (lostAt === null) weaver.known.set(other, world.now);
      else if (world.now - lostAt >= lingering) {
        weaver.known.delete(other);
        news = true;
        world.log(weaver, `Removed unreachable peer ${other.name}(${other.nickname})`);
      }
    }
    if ([...weaver.known.values()].some((lostAt) => lostAt !== null)) topologyChanged(world);
    if (news) {
      dialDueTargets(world, weaver);
      tallyElection(world, weaver);
    }
  }
};
