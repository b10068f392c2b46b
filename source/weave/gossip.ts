import type { Millis } from '../base/time.ts';

/** The interval at which weave gossips its address data. */
const ROUND: Millis = 30_000;
/** An allowance for polling: the reports that are compared were not read at the same moment. */
const POLLING: Millis = 10_000;
/** The expected number of uninformed peers below which all count as informed. */
const NEGLIGIBLE = 1e-6;

/** Matches the versions before 2.6, which gossip to half as many neighbours. */
const SLOW_VERSION = /^(?:1|2\.[0-5])\./;

/**
 * Returns how long new address data may take to reach all peers of a cluster of this size, with these versions.
 * In each round, a peer sends its data to 2·log2(N) random neighbours (`randomNeighbours` in weave's mesh), which
 * pass it on in their own next round. With up to 6 peers, one round reaches all.
 */
export const maxGossipTime = (peerCount: number, versions: readonly string[] = []): Millis => {
  const neighbourFactor = versions.some((version) => SLOW_VERSION.test(version)) ? 1 : 2;
  const chanceToBeLeftOut = Math.max(
    0,
    1 - Math.floor(neighbourFactor * Math.log2(peerCount)) / (peerCount - 1),
  );
  let rounds = 0;
  // The expected number of peers that lack the data. One stays so only if every informed peer leaves it out.
  let uninformed = peerCount - 1;
  while (uninformed > NEGLIGIBLE) {
    uninformed *= chanceToBeLeftOut ** (peerCount - uninformed);
    rounds += 1;
  }
  return Math.max(1, rounds) * ROUND + POLLING;
};
