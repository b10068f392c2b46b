// Limits on what is accepted from a host; further output is dropped. Each fits 500 peers, unless it says otherwise.

const KIB = 1024;

/** The size limit of a report. A full one also lists the links between other peers, so this fits about 150 peers. */
export const MAX_REPORT_BYTES = 2048 * KIB;
/** The size limit of the output of the host probe. It may list 20,000 added names twice: as they are, and as they were saved. */
export const MAX_HOST_BYTES = 8192 * KIB;
/** The size limit of a log that is read from a host. */
export const MAX_LOG_BYTES = 1024 * KIB;
/** The size limit of the output of any other command. */
export const MAX_COMMAND_BYTES = 256 * KIB;
/** The size limit of the lock script's output: the lock record, which it cuts at 64 KiB, and a few more lines. */
export const MAX_LOCK_BYTES = 72 * KIB;

/** The most peers in one list of a report. Removed peers stay listed for a while. */
export const MAX_PEER_ROWS = 1_000;
/** The most address ranges in a ring. A peer owns several after it took over those of other peers. */
export const MAX_RING_ROWS = 10_000;
/** The most links between other peers in a full report. */
export const MAX_GOSSIP_ROWS = 25_000;
/** The most tombstones of removed peers on one host. */
export const MAX_TOMBSTONES = 250;
