/** How much output is accepted from a host; the rest is dropped. Each limit is enough for a cluster of 500 peers. */
const KIB = 1024;

/** A whole report also has the links between other peers, so it is enough for about 150 peers. */
export const REPORT_BYTES = 2048 * KIB;
export const HOST_BYTES = 1024 * KIB;
export const LOG_BYTES = 1024 * KIB;
/** Default. */
export const COMMAND_BYTES = 256 * KIB;
/** The lock record, which its script cuts at 64 KiB, and a few lines. */
export const LOCK_BYTES = 72 * KIB;

/** Peers in one list of a report. Removed peers stay listed for a while. */
export const PEER_ROWS = 1_000;
/** Ranges in a ring. A peer owns several after it took over those of others. */
export const RING_ROWS = 10_000;
/** Links between other peers, in a whole report. */
export const GOSSIP_ROWS = 25_000;
/** Marks of reclaimed peers on one host. */
export const MARK_ROWS = 250;
