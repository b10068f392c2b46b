import type { ClusterView } from '../../cluster/cluster-view.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { DropSearch } from '../../cluster/traffic/drop.ts';
import { type DnsResult, isDnsFailure, isFailure } from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseTestAnswer, type Reach } from '../../remote/traffic.ts';
import type { TrafficPorts } from './channel.ts';
import { BROKE_OFF, type Endpoint, openEndpoints, type Participant } from './endpoints.ts';
import { searchFirewalls } from './search-firewalls.ts';
import { requestTimeout, type Way } from './way.ts';

type Pair = readonly [from: HostAddress, to: HostAddress];

/** What the ends of one test have found, before it is judged. */
export type Exchange = {
  readonly withTcp: boolean;
  readonly hosts: readonly {
    readonly id: HostAddress;
    readonly notTested: string | null;
    readonly dns: DnsResult;
    readonly isStandIn: boolean;
    readonly search: DropSearch | undefined;
  }[];
  readonly pairs: readonly (Reach & { readonly from: HostAddress; readonly to: HostAddress })[];
};

/** How many other ends are tested at once. */
const batchSize = 32;

const UNKNOWN: Reach = { result: 'unknown', rttMs: null, isPingOnly: false };

/** A test in progress: the ends that still answer, and the latest result of each way and of each end's lookup. */
type TestState = {
  readonly alive: Map<HostAddress, Endpoint>;
  /** By pair. A pair has no way if one of its ends did not start. */
  readonly ways: ReadonlyMap<Pair, Way>;
  readonly lookups: Map<Endpoint, DnsResult>;
};

const initialState = (ends: readonly Endpoint[], pairs: readonly Pair[]): TestState => {
  const alive = new Map(ends.map((end) => [end.id, end]));
  const ways = new Map<Pair, Way>();
  for (const pair of pairs) {
    const [from, to] = pair.map((id) => alive.get(id));
    if (from && to) ways.set(pair, { from, to, reach: UNKNOWN });
  }
  return { alive, ways, lookups: new Map() };
};

const hasBothEnds = ({ alive }: TestState, { from, to }: Way): boolean =>
  alive.has(from.id) && alive.has(to.id);

const failedWays = (state: TestState): readonly Way[] =>
  [...state.ways.values()].filter((way) => hasBothEnds(state, way) && isFailure(way.reach.result));

const endsWithoutDns = ({ alive, lookups }: TestState): readonly Endpoint[] =>
  [...alive.values()].filter((end) => isDnsFailure(lookups.get(end) ?? 'unknown'));

const hasFailure = (state: TestState): boolean =>
  failedWays(state).length > 0 || endsWithoutDns(state).length > 0;

/** Has one end test these ways, and stores the results. An end that doesn't answer is no longer alive. */
const testFrom = async (
  state: TestState,
  end: Endpoint,
  ways: readonly Way[],
  withLookup: boolean,
): Promise<void> => {
  const batch = ways.slice(0, batchSize);
  const targets = batch.map(({ to }) => to.address);
  if (withLookup) targets.unshift('dns');
  const limit = targets.length > 0 ? requestTimeout : undefined;
  const lines = await end.channel.ask(['test', ...targets].join(' '), limit);
  if (lines === null) {
    state.alive.delete(end.id);
    return;
  }
  const { reach, dns } = parseTestAnswer(lines);
  for (const way of batch) way.reach = reach.get(way.to.address) ?? UNKNOWN;
  if (dns) state.lookups.set(end, dns);
  if (ways.length > batchSize) await testFrom(state, end, ways.slice(batchSize), false);
};

/** Tests these ways, and the lookups of the `askers`. Every end must answer, even if it has nothing to test. */
const testRound = async (
  state: TestState,
  ways: readonly Way[],
  askers: readonly Endpoint[],
): Promise<void> => {
  const waysFrom = Map.groupBy(ways, ({ from }) => from);
  const ends = [...state.alive.values()];
  await Promise.all(ends.map((end) => testFrom(state, end, waysFrom.get(end) ?? [], askers.includes(end))));
};

const testEverything = (state: TestState) =>
  testRound(state, [...state.ways.values()], [...state.alive.values()]);

/** Tests again what has failed, since a busy moment can cost a few packets. Total silence has had three tries already. */
const retestFailures = (state: TestState) => {
  const doubtful = failedWays(state).filter(({ reach }) => reach.result !== 'none');
  return testRound(state, doubtful, endsWithoutDns(state));
};

const findCauses = (state: TestState, view: ClusterView, ports: TrafficPorts) => {
  const ways = failedWays(state).filter(({ from, to }) => !from.isStandIn && !to.isStandIn);
  const askers = endsWithoutDns(state).filter((end) => state.lookups.get(end) === 'silent');
  return searchFirewalls(view, ways, askers, ports);
};

const checkEndsAreAlive = (state: TestState) => testRound(state, [], []);

const resultOfPair = (state: TestState, pair: Pair): Exchange['pairs'][number] => {
  const [from, to] = pair;
  const way = state.ways.get(pair);
  const reach = way && hasBothEnds(state, way) ? way.reach : UNKNOWN;
  return { from, to, ...reach };
};

/**
 * Sends test packets between these pairs of hosts. No packet is sent before all endpoints are up, and none ends before all have
 * finished. A failure counts only if both of its ends were still there afterwards.
 */
export const exchangePackets = async (
  view: ClusterView,
  hosts: readonly Participant[],
  pairs: readonly Pair[],
  ports: TrafficPorts,
): Promise<Exchange> => {
  const { ready, missing, withTcp, close } = await openEndpoints(hosts, ports, waitFactor(view));
  const state = initialState(ready, pairs);
  let searches: ReadonlyMap<HostAddress, DropSearch> = new Map();

  await testEverything(state);
  if (hasFailure(state)) await retestFailures(state);
  if (hasFailure(state)) {
    searches = await findCauses(state, view, ports);
    await checkEndsAreAlive(state);
  }
  await close();

  const resultOfHost = (id: HostAddress): Exchange['hosts'][number] => {
    const end = state.alive.get(id);
    const search = searches.get(id);
    if (end === undefined)
      return { id, notTested: missing.get(id) ?? BROKE_OFF, dns: 'unknown', isStandIn: false, search };
    return {
      id,
      notTested: null,
      dns: state.lookups.get(end) ?? 'unknown',
      isStandIn: end.isStandIn,
      search,
    };
  };
  return {
    withTcp,
    hosts: hosts.map(({ config }) => resultOfHost(config.address)),
    pairs: pairs.map((pair) => resultOfPair(state, pair)),
  };
};
