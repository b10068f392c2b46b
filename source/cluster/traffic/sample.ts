// Chooses the pairs of hosts between which a traffic test sends packets. The number of pairs grows with the square of
// the hosts, so a large cluster gets a random sample. The hosts form a circle, and each sends to those at the same
// distances ahead of it: with the distances 1 and 3, h1 sends to h2 and h4, and h2 to h3 and h5.

/** Up to this many hosts, every pair is tested. */
export const MAX_HOSTS_FOR_ALL_PAIRS = 30;

/** The number of other hosts that each host tests in a sample. */
const SAMPLE_SIZE = 8;

/**
 * Which pairs a traffic test covers. By default these are all pairs of a small cluster, and a sample of a large one.
 */
export type PairChoice<Host> = {
  readonly allPairs?: boolean;
  /** Only the pairs with this host, in both directions. */
  readonly only?: Host;
  /** Pairs that a sample must have, since they failed the last time. */
  readonly also?: readonly (readonly [from: Host, to: Host])[];
};

/**
 * Returns how far from a host its targets are in the list.
 * The next host is always among them, so the pairs connect all hosts.
 */
const chooseDistances = (count: number, allPairs: boolean, random: () => number): readonly number[] => {
  const all = Array.from({ length: Math.max(0, count - 1) }, (_, index) => index + 1);
  if (allPairs || count <= MAX_HOSTS_FOR_ALL_PAIRS) return all;
  const shuffled = all
    .slice(1)
    .map((distance) => ({ distance, key: random() }))
    .sort((a, b) => a.key - b.key);
  return [1, ...shuffled.slice(0, SAMPLE_SIZE - 1).map(({ distance }) => distance)];
};

/**
 * Returns the pairs of hosts to test, as source and target. In a sample every host is the source of eight pairs and
 * the target of eight, so the work grows only with the number of hosts. Each sample is drawn anew.
 */
export const choosePairs = <Host>(
  hosts: readonly Host[],
  { allPairs = false, only, also = [] }: PairChoice<Host>,
  random: () => number,
): readonly (readonly [from: Host, to: Host])[] => {
  const distances = chooseDistances(hosts.length, allPairs, random);
  const drawn = hosts.flatMap((from, index) =>
    distances.map((distance) => [from, hosts[(index + distance) % hosts.length] as Host] as const),
  );
  const isMissingFromSample = ([from, to]: readonly [Host, Host]) => {
    if (!hosts.includes(from) || !hosts.includes(to)) return false;
    const distance = (hosts.indexOf(to) - hosts.indexOf(from) + hosts.length) % hosts.length;
    return !distances.includes(distance);
  };
  // The pairs of `also` may at most double the work.
  const pairs = [...drawn, ...also.filter(isMissingFromSample).slice(0, drawn.length)];
  return only === undefined ? pairs : pairs.filter((pair) => pair.includes(only));
};
