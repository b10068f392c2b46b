import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { withDetectedSetups } from '../../cluster/host-layout.ts';
import { hostsWithFault, trafficPaths } from '../../cluster/traffic/path-faults.ts';
import { choosePairs, type PairChoice } from '../../cluster/traffic/sample.ts';
import {
  failedHosts,
  isDnsFailure,
  isFailure,
  NOT_TESTED,
  pathFaults,
  type TestedHost,
  type TrafficTest,
} from '../../cluster/traffic/traffic-test.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';

import type { Session } from '../model.ts';
import type { TrafficPorts } from './channel.ts';
import type { Participant } from './endpoints.ts';
import { type Exchange, exchangePackets } from './exchange.ts';
import { judgeExchange } from './judge.ts';

// A traffic test sends packets over the weave network between pairs of hosts, to prove that containers reach each
// other. This file chooses the hosts and pairs, runs the exchange of packets, and assembles the result.

/** Which hosts a traffic test covers, by default all peers, and which pairs of them. */
export type TrafficRequest = PairChoice<HostAddress> & { readonly hosts?: readonly HostAddress[] };

/** Runs a traffic test. It never rejects: what can't be tested is in the result. */
export type TrafficTester = (request?: TrafficRequest) => Promise<TrafficTest>;

/** The cluster as it is known, and a way to read some hosts again. */
type Cluster = {
  readonly view: ClusterView;
  readonly readAgain: (ids: readonly HostAddress[]) => Promise<ClusterView>;
};

/** Returns why a host can't take part in a test, as a clause; null if it can. */
const whyNotTestable = (id: HostAddress, view: ClusterView): string | null => {
  const host = allHosts(view).find(({ peer }) => peer.address === id);
  if (host && currentReport(host) !== null) return null;
  if (host?.poll?.kind !== 'silent') return NOT_TESTED.silent;
  const { layer, kind, text } = host.poll.why;
  if (layer === 'ssh') return text;
  return kind === 'refused' ? NOT_TESTED.stopped : NOT_TESTED.silent;
};

const untestedHost = (id: HostAddress, view: ClusterView): TestedHost => ({
  id,
  notTested: whyNotTestable(id, view),
  dns: 'unknown',
  faults: [],
});

/** Returns the pairs of hosts that failed the previous test. */
const pairsThatFailedLast = ({ traffic }: ClusterView) => {
  const failed = traffic?.pairs.filter(({ result }) => isFailure(result)) ?? [];
  return failed.map(({ from, to }) => [from, to] as const);
};

/** Returns the config and the weave report of each of these hosts that has a report. */
const participantsAmong = (view: ClusterView, ids: readonly HostAddress[]): Participant[] => {
  const participants: Participant[] = [];
  for (const host of allHosts(view)) {
    if (!ids.includes(host.peer.address)) continue;
    const report = currentReport(host);
    if (report === null) continue;
    for (const config of withDetectedSetups(view, [host.peer])) participants.push({ config, report });
  }
  return participants;
};

/** Returns the hosts to read again: those with a failure in the test, and `involved` ones whose facts suggest one. */
const findSuspects = (
  view: ClusterView,
  { hosts, pairs }: Exchange,
  involved: ReadonlySet<HostAddress>,
): HostAddress[] => {
  const suspects = new Set<HostAddress>();
  // A host without a partner sends no packet, so only its own facts can show a fault.
  if (pairs.length === 0) for (const { id } of hosts) suspects.add(id);
  for (const { from, to, result } of pairs) if (isFailure(result)) suspects.add(from).add(to);
  for (const { id, notTested, dns } of hosts) if (notTested !== null || isDnsFailure(dns)) suspects.add(id);

  // Only the hosts' own facts count here, not the result of the previous test.
  const withFaults = pathFaults.flatMap((fault) => hostsWithFault({ ...view, traffic: undefined }, fault));
  const withUnclearFirewall = trafficPaths(view).filter(({ unjudgedFilters }) => unjudgedFilters.length > 0);
  for (const { id } of [...withFaults, ...withUnclearFirewall]) if (involved.has(id)) suspects.add(id);
  return [...suspects];
};

/**
 * Tests the traffic between hosts, and adds the faults that the hosts themselves show. Hosts that are involved in
 * anything unusual are read again first, so that the cause is as recent as its effect.
 */
export const testTraffic = async (
  { view, readAgain }: Cluster,
  ports: TrafficPorts,
  request: TrafficRequest = {},
): Promise<TrafficTest> => {
  const { clock } = ports;
  const began = clock.now();
  const wall = clock.wall();
  const wanted = request.hosts ?? view.peers.map(({ id }) => id);
  const testable = wanted.filter((id) => whyNotTestable(id, view) === null);
  const pairs = choosePairs(testable, { ...request, also: pairsThatFailedLast(view) }, () => clock.random());
  // With `only`, the test covers just that host and its partners.
  const involved = new Set(request.only === undefined ? wanted : [request.only, ...pairs.flat()]);
  const participants = participantsAmong(
    view,
    testable.filter((id) => involved.has(id)),
  );
  const exchange = await exchangePackets(view, participants, pairs, ports);

  const suspects = findSuspects(view, exchange, involved);
  const currentView = suspects.length > 0 ? await readAgain(suspects) : view;
  const judged = judgeExchange(currentView, exchange);
  const hosts = wanted
    .filter((id) => involved.has(id))
    .map((id) => judged.hosts.find((host) => host.id === id) ?? untestedHost(id, view));
  // The hosts that failed the last test, and could not be tested this time.
  const failedBefore = failedHosts(view.traffic).filter((id) =>
    hosts.some((host) => host.id === id && host.notTested),
  );
  const possiblePairCount = testable.length * (testable.length - 1);
  return {
    wall,
    tookMs: Math.round(clock.now() - began),
    isSample: pairs.length < possiblePairCount,
    withTcp: exchange.withTcp,
    hosts,
    pairs: judged.pairs,
    ...(failedBefore.length > 0 && { failedBefore }),
  };
};

/**
 * Returns the tester of a session. A test of the whole cluster becomes the session's last test, and is passed to
 * `onResult`. A test of one host's pairs says too little for that.
 */
export const createTrafficTester =
  (session: Session, ports: TrafficPorts, onResult?: (test: TrafficTest) => void): TrafficTester =>
  async (request = {}) => {
    const readAgain = (ids: readonly HostAddress[]) =>
      session.readAgain(ids).then(() => session.snapshot().view);
    const testing = testTraffic({ view: session.snapshot().view, readAgain }, ports, request);
    if (request.only !== undefined) return testing;
    session.trackTrafficTest(testing);
    const test = await testing;
    onResult?.(test);
    return test;
  };
