import type { ClusterView } from '../../cluster/cluster-view.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { DropSearch } from '../../cluster/traffic/drop.ts';
import { type DnsResult, isDnsFailure, isFailure } from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseTestAnswer, type Reach } from '../../remote/traffic.ts';
import type { TrafficPorts } from './channel.ts';
import { type Direction, requestTimeout } from './direction.ts';
import { BROKE_OFF, type Endpoint, openEndpoints, type Participant } from './endpoints.ts';
import { searchFirewalls } from './search-firewalls.ts';

// An endpoint is a script on a host that is attached to weave as a container is. A direction is the way from one
// endpoint to another, with its latest result.

type Pair = readonly [from: HostAddress, to: HostAddress];

/** What the endpoints of one test have found, before it is judged. */
export type Exchange = {
  /** Whether TCP was tested as well as pings. */
  readonly withTcp: boolean;
  readonly hosts: readonly {
    readonly id: HostAddress;
    /** Why the host was not tested; null if it was. */
    readonly notTested: string | null;
    readonly dns: DnsResult;
    /** Whether its endpoint had a link-local substitute address, because weave's range had none to spare. */
    readonly isStandIn: boolean;
    /** The result of searching its firewall for rules that drop the packets, if it was searched. */
    readonly search: DropSearch | undefined;
  }[];
  readonly pairs: readonly (Reach & { readonly from: HostAddress; readonly to: HostAddress })[];
};

/** How many other endpoints are tested at once. */
const batchSize = 32;

const UNKNOWN: Reach = { result: 'unknown', rttMs: null, isPingOnly: false };

/**
 * A test in progress: the endpoints that still answer, and the latest result of each direction and of each endpoint's
 * lookup.
 */
type TestState = {
  readonly alive: Map<HostAddress, Endpoint>;
  /** By pair. A pair has no direction if one of its endpoints did not start. */
  readonly directions: ReadonlyMap<Pair, Direction>;
  readonly lookups: Map<Endpoint, DnsResult>;
};

const initialState = (endpoints: readonly Endpoint[], pairs: readonly Pair[]): TestState => {
  const alive = new Map(endpoints.map((endpoint) => [endpoint.id, endpoint]));
  const directions = new Map<Pair, Direction>();
  for (const pair of pairs) {
    const [from, to] = pair.map((id) => alive.get(id));
    if (from && to) directions.set(pair, { from, to, reach: UNKNOWN });
  }
  return { alive, directions, lookups: new Map() };
};

const hasBothEnds = ({ alive }: TestState, { from, to }: Direction): boolean =>
  alive.has(from.id) && alive.has(to.id);

const failedDirections = (state: TestState): readonly Direction[] =>
  [...state.directions.values()].filter(
    (direction) => hasBothEnds(state, direction) && isFailure(direction.reach.result),
  );

const endpointsWithoutDns = ({ alive, lookups }: TestState): readonly Endpoint[] =>
  [...alive.values()].filter((endpoint) => isDnsFailure(lookups.get(endpoint) ?? 'unknown'));

const hasFailure = (state: TestState): boolean =>
  failedDirections(state).length > 0 || endpointsWithoutDns(state).length > 0;

/**
 * Has one endpoint test these directions, and stores the results. An endpoint that doesn't answer is no longer alive.
 */
const testFrom = async (
  state: TestState,
  endpoint: Endpoint,
  directions: readonly Direction[],
  { withLookup }: { readonly withLookup: boolean },
): Promise<void> => {
  const batch = directions.slice(0, batchSize);
  const targets = batch.map(({ to }) => to.address);
  // The word `dns` among the addresses asks the endpoint for a DNS lookup.
  if (withLookup) targets.unshift('dns');
  // A request without targets only checks that the endpoint is alive, within the default time limit.
  const limit = targets.length > 0 ? requestTimeout : undefined;
  const lines = await endpoint.channel.ask(['test', ...targets].join(' '), limit);
  if (lines === null) {
    state.alive.delete(endpoint.id);
    return;
  }
  const { reach, dns } = parseTestAnswer(lines);
  for (const direction of batch) direction.reach = reach.get(direction.to.address) ?? UNKNOWN;
  if (dns) state.lookups.set(endpoint, dns);
  if (directions.length > batchSize)
    await testFrom(state, endpoint, directions.slice(batchSize), { withLookup: false });
};

/** Tests these directions, and DNS from `dnsClients`. Every endpoint must answer, even with nothing to test. */
const testRound = async (
  state: TestState,
  directions: readonly Direction[],
  dnsClients: readonly Endpoint[],
): Promise<void> => {
  const directionsFrom = Map.groupBy(directions, ({ from }) => from);
  const endpoints = [...state.alive.values()];
  await Promise.all(
    endpoints.map((endpoint) =>
      testFrom(state, endpoint, directionsFrom.get(endpoint) ?? [], {
        withLookup: dnsClients.includes(endpoint),
      }),
    ),
  );
};

const testEverything = (state: TestState) =>
  testRound(state, [...state.directions.values()], [...state.alive.values()]);

/**
 * Tests again what has failed, since a busy moment can cost a few packets. The result `none` (no reply at all) has had
 * three tries already.
 */
const retestFailures = (state: TestState) => {
  const doubtful = failedDirections(state).filter(({ reach }) => reach.result !== 'none');
  return testRound(state, doubtful, endpointsWithoutDns(state));
};

/** Searches the firewalls for the rules behind the failures, except for directions with a substitute address. */
const findCauses = (state: TestState, view: ClusterView, ports: TrafficPorts) => {
  const directions = failedDirections(state).filter(({ from, to }) => !from.isStandIn && !to.isStandIn);
  const dnsClients = endpointsWithoutDns(state).filter(
    (endpoint) => state.lookups.get(endpoint) === 'silent',
  );
  return searchFirewalls(view, directions, dnsClients, ports);
};

const checkEndpointsAreAlive = (state: TestState) => testRound(state, [], []);

const resultOfPair = (state: TestState, pair: Pair): Exchange['pairs'][number] => {
  const [from, to] = pair;
  const direction = state.directions.get(pair);
  const reach = direction && hasBothEnds(state, direction) ? direction.reach : UNKNOWN;
  return { from, to, ...reach };
};

/**
 * Sends test packets between these pairs of hosts. No packet is sent before all endpoints are up, and none ends before
 * all have finished. A failure counts only if both of its endpoints were still there afterwards.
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
    await checkEndpointsAreAlive(state);
  }
  await close();

  const resultOfHost = (id: HostAddress): Exchange['hosts'][number] => {
    const endpoint = state.alive.get(id);
    const search = searches.get(id);
    if (endpoint === undefined)
      return { id, notTested: missing.get(id) ?? BROKE_OFF, dns: 'unknown', isStandIn: false, search };
    return {
      id,
      notTested: null,
      dns: state.lookups.get(endpoint) ?? 'unknown',
      isStandIn: endpoint.isStandIn,
      search,
    };
  };
  return {
    withTcp,
    hosts: hosts.map(({ config }) => resultOfHost(config.address)),
    pairs: pairs.map((pair) => resultOfPair(state, pair)),
  };
};
