import { formatIpv4, ipv4Range } from '../../host/address.ts';
import type { PeerReport } from '../../weave/peer-report.ts';

// A traffic test puts a temporary endpoint on each host and sends packets between them. This picks their addresses.

/**
 * How many tests can run at once.
 * Each has a number, by which its links and addresses differ from those of all others.
 */
export const MOST_TESTS = 8;

/**
 * Returns the address of a stand-in: a test endpoint for which weave has no address to spare. Each test has a /22.
 * No router forwards link-local addresses, and this part of them is far from those that clouds use for metadata,
 * time and DNS: 169.254.169.x, 169.254.170.x, and 169.254.0.x to 169.254.20.x.
 */
export const standInAddress = (testNumber: number, index: number): string => {
  const hostNumber = index + 1;
  // A /22 covers 4 values of the third octet: test 0 has 64 to 67, test 1 has 68 to 71.
  const thirdOctet = 64 + testNumber * 4 + Math.floor(hostNumber / 256);
  return `169.254.${thirdOctet}.${hostNumber % 256}/22`;
};

/** A range of IPv4 addresses as numbers, including both ends. */
type Span = readonly [first: number, last: number];

/**
 * How many of the lowest free addresses are left for containers that start during a test: weave and Docker give out
 * the lowest first. A test doesn't reserve its addresses, because a reservation could be left behind.
 */
const LEFT_FOR_CONTAINERS = 16;
/**
 * How many free addresses are searched, unless none of them suits. The limit keeps the test's address near those of
 * the containers, so that their firewall rules apply to the test, too.
 */
const SEARCH_LIMIT = 128;

/**
 * Returns a free address of these ascending spans for the test with this number, and adds it to `used`; null if too
 * few are free.
 */
const takeAddress = (spans: readonly Span[], used: Set<string>, testNumber: number): string | null => {
  let freeCount = 0;
  let found = null as string | null;
  for (const [first, last] of spans)
    for (let at = first; at <= last; at += 1) {
      if (found !== null && freeCount >= SEARCH_LIMIT) break;
      if (used.has(formatIpv4(at))) continue;
      freeCount += 1;
      // Concurrent tests never collide: test 0 may use .0, .8, .16 and so on, and test 1 may use .1, .9, .17.
      // The search goes on after a match, because a higher address is farther from those that new containers get.
      if (freeCount > LEFT_FOR_CONTAINERS && at % MOST_TESTS === testNumber) found = formatIpv4(at);
    }
  if (found !== null) used.add(found);
  return found;
};

/** Returns the addresses of a subnet that hosts can have. */
const hostSpan = (subnet: string): Span => {
  const [first, last] = ipv4Range(subnet) ?? [0, 0];
  return [first + 1, last - 1];
};

/** Gives an address the prefix length of a subnet: `10.32.0.9` and `10.32.0.0/12` make `10.32.0.9/12`. */
const withPrefix = (address: string | null, subnet: string) => address && subnet.replace(/^[^/]*/, address);

/**
 * Returns the parts of the default subnet that a peer owns. Weave lists them in `ipam.entries`, each with its first
 * address as `token`. Without entries the subnet is not divided yet, so all of it is free.
 */
const ownedSpans = ({ ipam, name }: PeerReport): readonly Span[] => {
  if (ipam === null) return [];
  const [from, to] = hostSpan(ipam.defaultSubnet);
  if (ipam.entries.length === 0) return [[from, to]];
  return ipam.entries
    .flatMap(({ owner, token, size }): Span[] => {
      const [first] = ipv4Range(token) ?? [];
      if (owner !== name || first === undefined) return [];
      return [[Math.max(from, first), Math.min(to, first + size - 1)]];
    })
    .sort(([a], [b]) => a - b);
};

/**
 * Returns an address of weave's range, with its prefix length, for the test endpoint on each of these peers; null
 * where none is left. It is from the peer's own share, or else from that of another one.
 * `used` has the addresses of all their containers.
 */
export const chooseWeaveAddresses = (
  reports: readonly PeerReport[],
  used: Iterable<string>,
  testNumber: number,
): readonly (string | null)[] => {
  const taken = new Set(used);
  const shares = reports.map((report) => ({
    spans: ownedSpans(report),
    subnet: report.ipam?.defaultSubnet ?? '',
  }));
  const take = ({ spans, subnet }: (typeof shares)[number]) =>
    withPrefix(takeAddress(spans, taken, testNumber), subnet);
  const borrow = (): string | null => {
    for (const share of shares) {
      const address = take(share);
      if (address !== null) return address;
    }
    return null;
  };
  // Every peer takes from its own share before any peer borrows.
  const ownAddresses = shares.map(take);
  return ownAddresses.map((address) => address ?? borrow());
};

/** Returns an address on Docker's bridge, whose address is `gateway`, as in `172.17.0.1/16`; null if none is left. */
export const chooseDockerAddress = (
  gateway: string,
  used: Iterable<string>,
  testNumber: number,
): string | null => {
  const taken = new Set([...used, gateway.replace(/\/.*/, '')]);
  return withPrefix(takeAddress([hostSpan(gateway)], taken, testNumber), gateway);
};
