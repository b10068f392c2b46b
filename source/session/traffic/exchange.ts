import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { DropSearch } from '../../cluster/traffic/drop.ts';
import { type DnsResult, isDnsFailure, isFailure } from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseTestAnswer, type Reach } from '../../remote/traffic.ts';
import type { TrafficPorts } from './channel.ts';
import { BROKE_OFF, type Endpoint, openEndpoints, type Participant } from './endpoints.ts';
import { findDrops, type Trial } from './find-drops.ts';

type Pair = readonly [from: HostAddress, to: HostAddress];
type Way = { readonly from: Endpoint; readonly to: Endpoint; reach: Reach };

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

/** How many other ends are tested at once, and how long that may take. Each needs 15 s at worst. */
const batchSize = 32;
const batchTimeout: Millis = 25_000;

const UNKNOWN: Reach = { result: 'unknown', rttMs: null, isPingOnly: false };

/** Returns as few of these ways as leave every host with one that it sends on, and one that it receives on. */
const fewWays = (ways: readonly Way[]): readonly Way[] => [
  ...new Set(
    (['from', 'to'] as const).flatMap((side) => [...new Map(ways.map((way) => [way[side], way])).values()]),
  ),
];

/** Sends the packets that got lost once more, while the hosts at their ends watch their firewalls. */
const searchFirewalls = (
  view: ClusterView,
  ways: readonly Way[],
  askers: readonly Endpoint[],
  ports: TrafficPorts,
) => {
  const lost = (is: (reach: Reach) => boolean) => fewWays(ways.filter(({ reach }) => is(reach)));
  const bursts = [
    ['ping', 'ping', lost(({ result }) => result === 'none' || result === 'lossy')],
    ['ping', 'large', lost(({ result }) => result === 'no-large')],
    [
      'tcp',
      'tcp',
      lost(({ result, isPingOnly }) => result === 'no-tcp' || (result === 'none' && !isPingOnly)),
    ],
  ] as const;
  const trials = bursts.flatMap(([packets, word, some]): Trial | [] => {
    const send = ([from, own]: [Endpoint, Way[]]) =>
      from.channel.ask(['send', word, ...own.map(({ to }) => to.address)].join(' '), batchTimeout);
    return some.length > 0
      ? { packets, send: () => Promise.all([...Map.groupBy(some, ({ from }) => from)].map(send)) }
      : [];
  });
  const lookUp = () => Promise.all(askers.map(({ channel }) => channel.ask('send lookup dns', batchTimeout)));
  const ends = [...new Set(bursts.flatMap(([, , some]) => some.flatMap(({ from, to }) => [from, to])))];
  return findDrops(
    view,
    [...new Set([...ends, ...askers])].map(({ id }) => id),
    {
      ends: ends.map(({ address }) => address),
      lookups: new Map(
        askers.flatMap(({ id, asker, dnsAddress }) => (asker ? [[id, { asker, server: dnsAddress }]] : [])),
      ),
      dnsPort: askers[0]?.dnsPort,
    },
    askers.length > 0 ? [...trials, { packets: 'lookup', send: lookUp }] : trials,
    ports,
  );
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
  const alive = new Map(ready.map((end) => [end.id, end]));
  const ways = pairs.map(([from, to]) => ({ from: alive.get(from), to: alive.get(to), reach: UNKNOWN }));
  const isAlive = (way: (typeof ways)[number]): way is Way =>
    [way.from, way.to].every((end) => end && alive.has(end.id));
  const lookups = new Map<Endpoint, DnsResult>();
  const hasNoDns = (end: Endpoint) => isDnsFailure(lookups.get(end) ?? 'unknown');

  const round = (isWanted: (reach: Reach) => boolean, withDns: (end: Endpoint) => boolean) => {
    const wanted = Map.groupBy(
      ways.filter(isAlive).filter(({ reach }) => isWanted(reach)),
      ({ from }) => from,
    );
    const test = async (end: Endpoint, own = wanted.get(end) ?? [], more = withDns(end) ? ['dns'] : []) => {
      const batch = own.slice(0, batchSize);
      const targets = [...more, ...batch.map(({ to }) => to.address)];
      const lines = await end.channel.ask(
        ['test', ...targets].join(' '),
        targets[0] ? batchTimeout : undefined,
      );
      if (lines === null) return void alive.delete(end.id);
      const { reach, dns } = parseTestAnswer(lines);
      for (const way of batch) way.reach = reach.get(way.to.address) ?? UNKNOWN;
      if (dns) lookups.set(end, dns);
      if (own.length > batchSize) await test(end, own.slice(batchSize), []);
    };
    return Promise.all([...alive.values()].map((end) => test(end)));
  };
  const failing = () => ways.filter(isAlive).filter(({ reach }) => isFailure(reach.result));
  const hasFailure = () => failing().length > 0 || [...alive.values()].some(hasNoDns);

  const testEverything = () =>
    round(
      () => true,
      () => true,
    );
  const checkEndsAreAlive = () =>
    round(
      () => false,
      () => false,
    );

  await testEverything();
  // A busy moment can cost a few packets. Total silence has had three tries already.
  if (hasFailure()) await round(({ result }) => isFailure(result) && result !== 'none', hasNoDns);
  const searches = hasFailure()
    ? await searchFirewalls(
        view,
        failing().filter(({ from, to }) => !from.isStandIn && !to.isStandIn),
        [...alive.values()].filter((end) => lookups.get(end) === 'silent'),
        ports,
      )
    : undefined;
  if (hasFailure()) await checkEndsAreAlive();
  await close();

  return {
    withTcp,
    hosts: hosts.map(({ config: { address: id } }) => {
      const end = alive.get(id);
      const notTested = end ? null : (missing.get(id) ?? BROKE_OFF);
      const dns = (end && lookups.get(end)) ?? 'unknown';
      return { id, notTested, dns, isStandIn: end?.isStandIn === true, search: searches?.get(id) };
    }),
    pairs: pairs.map(([from, to], at) => ({
      from,
      to,
      ...(ways[at] && isAlive(ways[at]) ? ways[at].reach : UNKNOWN),
    })),
  };
};
