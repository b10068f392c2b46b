/** The everyday conditions under which everything is measured. Times are in ms. */
export const conditions = {
  /** The round trip between the operator's machine and the jump host. */
  roundTrip: 30,
  /** The containers on each host, and how many of them are short-lived jobs. */
  containers: 50,
  jobs: 5,
  /** How often a job stops or starts on each host. */
  churnInterval: 10_000,
  /** How often each peer learns from weave's gossip which addresses the others use. */
  gossipInterval: 10_000,
  /** The console's default time between two polls. */
  pollInterval: 2000,
} as const;

/** A host of the cluster: its name in ssh_config and in weave, and its loopback address. */
export type BenchHost = { readonly index: number; readonly name: string; readonly address: string };

/** Returns the hosts of a cluster of `size` peers, 250 at most. */
export const hostsOf = (size: number): readonly BenchHost[] =>
  Array.from({ length: size }, (_, index) => ({
    index,
    name: `h${index + 1}`,
    address: `127.81.0.${index + 1}`,
  }));
