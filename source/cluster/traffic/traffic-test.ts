import { memoize } from '../../base/memoize.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { DropSearch } from './drop.ts';

/**
 * What a test from one host to another found, worst first: no answer at all, at least 2 of 10 pings lost, no large
 * packet, no TCP, or no fault. `unknown`: one of the two ends didn't run for the whole test.
 */
export const pairResults = ['none', 'lossy', 'no-large', 'no-tcp', 'ok', 'unknown'] as const;
/** The result of a test from one host to another. */
export type PairResult = (typeof pairResults)[number];
/** A way in which traffic between two hosts fails. */
export type TrafficFailure = Exclude<PairResult, 'ok' | 'unknown'>;

/**
 * What a lookup in weaveDNS found. `off`: weave runs without it. `silent`: no answer came.
 * `wrong`: it denied a name that it has.
 */
export const dnsResults = ['ok', 'off', 'silent', 'wrong', 'unknown'] as const;
/** The result of a lookup in weaveDNS on one host. */
export type DnsResult = (typeof dnsResults)[number];

/** The kinds of faults that a host shows without a traffic test. */
export const pathFaults = [
  'bridge', // Weave's bridge, or its link to the router, is down or gone.
  'firewall', // The firewall drops all packets between containers.
  'lookups', // The firewall drops the DNS lookups of containers.
  'conntrack', // The connection tracking table is nearly full.
  'mtu', // The MTU of the bridge is not the most common one.
  'containers', // Some containers have lost their link to the bridge.
  'names', // Some names in weaveDNS lead nowhere.
  'flows', // Outdated forwarding rules in the kernel cut off running containers.
] as const;
/** A fault in what the packets of containers cross on one host. */
export type PathFault = (typeof pathFaults)[number];

/**
 * The fixed values of `TestedHost.notTested`. They quote nothing from a host, so an anonymized snapshot can keep them.
 */
export const NOT_TESTED = {
  stopped: 'weave is stopped there',
  silent: 'weave does not answer there',
  noBridge: 'it has no bridge "weave"',
  awsvpc: 'the test does not apply with --awsvpc, where the routes of the VPC carry the traffic',
  // A stand-in is a test endpoint with a link-local address instead of one from weave.
  standIn: 'weave has no address to spare for the test, and the packets of a stand-in were lost',
};

/** One host in a traffic test. Its "end" of the test is a temporary endpoint that acts like a container. */
export type TestedHost = {
  readonly id: HostAddress;
  /** Why its end of the test didn't run, as a clause; null if it ran. */
  readonly notTested: string | null;
  readonly dns: DnsResult;
  /** The faults that the host itself showed at that time. */
  readonly faults: readonly PathFault[];
  /** Set if its end had a link-local address, since weave had none to spare. */
  readonly isStandIn?: true;
  /** The checksum of its firewall at that time. */
  readonly rulesDigest?: string;
  /** The search for rules that drop its packets, if some were lost. */
  readonly search?: DropSearch;
};

/** The test from one host to another. Its packets go both ways, but only `from` chooses their size. */
export type TestedPair = {
  readonly from: HostAddress;
  readonly to: HostAddress;
  readonly result: PairResult;
  /** The shortest round trip time; null without an answer. */
  readonly rttMs: number | null;
  /** Set if pings are lost while TCP works, which is a choice of the site. */
  readonly isPingBlocked?: true;
  /** Set if nothing came back while weave had no link between the two. */
  readonly isUnlinked?: true;
};

/** The result of sending real packets between hosts, over the path that containers take. */
export type TrafficTest = {
  /** When it began, in milliseconds since 1970. */
  readonly wall: number;
  readonly tookMs: number;
  /** Whether only some pairs of the hosts were tested. */
  readonly isSample: boolean;
  /** Whether TCP was tested, too. That needs the CHECKSUM target of iptables on all hosts. */
  readonly withTcp: boolean;
  readonly hosts: readonly TestedHost[];
  readonly pairs: readonly TestedPair[];
  /** The hosts that failed an earlier test, and that this one could not test. */
  readonly failedBefore?: readonly HostAddress[];
};

/** Whether a result shows a fault. A result that is not known is no fault, and no success either. */
export const isFailure = (result: PairResult): result is TrafficFailure =>
  result !== 'ok' && result !== 'unknown';

/** Whether a lookup shows that weaveDNS doesn't work. */
export const isDnsFailure = (result: DnsResult): boolean => result === 'silent' || result === 'wrong';

/** Whether a host showed a fault that cuts its containers off, whatever became of the test packets. */
export const isCutOff = ({ faults }: TestedHost): boolean =>
  faults.includes('bridge') || faults.includes('firewall');

/** Whether a host fails a test by itself, whatever became of the packets between it and others. */
const failsAlone = (host: TestedHost): boolean =>
  isCutOff(host) ||
  host.faults.some((fault) => fault === 'containers' || fault === 'names' || fault === 'flows') ||
  isDnsFailure(host.dns);

/** Returns the hosts that failed this test, or that failed an earlier one and have not passed since. */
export const failedHosts = (test: TrafficTest | undefined): readonly HostAddress[] => {
  if (test === undefined) return [];
  const { hosts, pairs, failedBefore = [] } = test;
  const alone = hosts.filter(failsAlone).map(({ id }) => id);
  const inPairs = pairs.filter(({ result }) => isFailure(result)).flatMap(({ from, to }) => [from, to]);
  return [...new Set([...alone, ...inPairs, ...failedBefore])];
};

export type TrafficVerdict = 'ok' | 'failed' | 'unknown';

/**
 * Returns the overall result: `failed` if any pair, lookup or host has a fault, else `unknown` if anything wasn't
 * tested.
 */
export const trafficVerdict = memoize(({ hosts, pairs }: TrafficTest): TrafficVerdict => {
  if (pairs.some(({ result }) => isFailure(result)) || hosts.some(failsAlone)) return 'failed';
  const isComplete =
    hosts.every(({ notTested, dns }) => notTested === null && dns !== 'unknown') &&
    pairs.every(({ result }) => result === 'ok');
  return isComplete && hosts.length > 0 ? 'ok' : 'unknown';
});
