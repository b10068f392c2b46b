import type { Millis } from '../base/time.ts';

const ROUND: Millis = 30_000;
/** Reports that are compared were not read at the same moment. */
const POLLING: Millis = 10_000;
const NEGLIGIBLE = 1e-6;

/**
 * How long new address data may take to reach all of so many peers. Each round, a peer sends its data to 2·log2(N) random
 * neighbours (`randomNeighbours` in weave's mesh), who pass it on in their own next round. Up to 6 peers that is everybody.
 */
export const gossipTime = (peers: number): Millis => {
  const chanceToBeLeftOut = Math.max(0, 1 - Math.floor(2 * Math.log2(peers)) / (peers - 1));
  let rounds = 0;
  for (let unaware = peers - 1; unaware > NEGLIGIBLE; rounds += 1)
    unaware *= chanceToBeLeftOut ** (peers - unaware);
  return Math.max(1, rounds) * ROUND + POLLING;
};
