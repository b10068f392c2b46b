import type { Clock, Millis } from '../../base/time.ts';
import {
  isDnsFailure,
  isFailure,
  type TestedHost,
  type TestedPair,
  type TrafficTest,
} from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { ChangingShell, RemoteShell } from '../../ports.ts';
import { reads, succeeded } from '../../remote/command.ts';
import { TEST_SUBNETS, testAddress, trafficEndpointCommand } from '../../remote/traffic.ts';
import { type Endpoint, type EndpointStart, openEndpoint } from './endpoint.ts';

/** The access to hosts that a traffic test needs. */
export type TrafficPorts = {
  readonly read: (id: HostAddress) => RemoteShell;
  readonly change: (id: HostAddress) => ChangingShell;
  readonly clock: Clock;
};

/** What the endpoints of one test have found. */
type Exchange = Pick<TrafficTest, 'pairs' | 'withTcp'> & {
  readonly hosts: readonly Omit<TestedHost, 'faults'>[];
};

type End = {
  readonly id: HostAddress;
  readonly address: string;
  readonly endpoint: Endpoint;
  readonly start: EndpointStart;
};

/** How long the endpoints may take to start. All start at once, so a large cluster gets more time. */
const startTimeout = (hosts: number): Millis => 10_000 + hosts * 100;

/** How long a test waits for a person to type sudo's password, and how often it checks. */
const passwordTimeout: Millis = 60_000;
const passwordInterval: Millis = 500;

/** Makes the console ask for sudo's password, which it does only for a command that reads. Resolves with whether sudo works now. */
const askForRoot = async (id: HostAddress, { read, clock }: TrafficPorts): Promise<boolean> => {
  for (const began = clock.now(); clock.now() - began < passwordTimeout; ) {
    const outcome = await read(id).read(reads('sudo', 'true', [], 10_000));
    if (outcome.kind !== 'unsent' || !outcome.why.waitsForSudo) return succeeded(outcome);
    await new Promise<void>((resolve) => clock.after(passwordInterval, resolve));
  }
  return false;
};

/**
 * Starts an endpoint on every host, and waits for all. They all start again if another test has the subnet on any host, or once
 * sudo has its password.
 */
const startEndpoints = async (hosts: readonly HostConfig[], ports: TrafficPorts): Promise<readonly End[]> => {
  const { change, clock } = ports;
  for (let attempt = 1; ; attempt += 1) {
    const subnet = Math.floor(clock.random() * TEST_SUBNETS);
    const ends = await Promise.all(
      hosts.map(async (host, index): Promise<End> => {
        const command = trafficEndpointCommand(host, subnet, index);
        const endpoint = openEndpoint(change(host.address), command, clock, startTimeout(hosts.length));
        const start = await endpoint.started;
        return { id: host.address, address: testAddress(subnet, index), endpoint, start };
      }),
    );
    const refused =
      attempt === 1 ? ends.filter(({ start }) => start.kind === 'failed' && start.wantsPassword) : [];
    const hasRootNow = (await Promise.all(refused.map(({ id }) => askForRoot(id, ports)))).includes(true);
    const isTaken = attempt < TEST_SUBNETS && ends.some(({ start }) => start.kind === 'taken');
    if (!hasRootNow && !isTaken) return ends;
    await Promise.all(ends.map(({ endpoint }) => endpoint.close()));
  }
};

/** Returns why an endpoint was not there for the whole test. */
const whyNotTested = ({ start }: End): string => {
  if (start.kind === 'failed') return start.because;
  return start.kind === 'up' ? 'its end of the test broke off' : 'too many other tests run there';
};

/**
 * Sends test packets between these pairs of hosts. No packet is sent before all endpoints are up, and none ends before all have
 * finished. A failure counts only if both of its ends were still there afterwards.
 */
export const exchangePackets = async (
  hosts: readonly HostConfig[],
  pairs: readonly (readonly [HostAddress, HostAddress])[],
  ports: TrafficPorts,
): Promise<Exchange> => {
  const ends = await startEndpoints(hosts, ports);
  const alive = new Map(ends.flatMap((end) => (end.start.kind === 'up' ? [[end.id, end]] : [])));
  const withTcp = ends.every(({ start }) => start.kind !== 'up' || start.hasTcp);
  if (!withTcp) for (const { endpoint } of alive.values()) endpoint.skipTcp();
  const targetsOf = Map.groupBy(pairs, ([from]) => from);
  const resultOf = (from: HostAddress, to: HostAddress) =>
    alive.get(from)?.endpoint.results.get(alive.get(to)?.address ?? '') ?? {
      result: 'unknown' as const,
      rttMs: null,
    };
  const round = async (
    isWanted: (result: TestedPair['result']) => boolean,
    withDns: (end: End) => boolean,
  ) => {
    const tests = [...alive.values()].map(async (end) => {
      const targets = (targetsOf.get(end.id) ?? []).filter(([from, to]) =>
        isWanted(resultOf(from, to).result),
      );
      const isThere = await end.endpoint.test(
        targets.flatMap(([, to]) => alive.get(to)?.address ?? []),
        withDns(end),
      );
      return isThere ? [] : [end.id];
    });
    for (const id of (await Promise.all(tests)).flat()) alive.delete(id);
  };
  const hasFailure = () =>
    pairs.some(([from, to]) => isFailure(resultOf(from, to).result)) ||
    [...alive.values()].some(({ endpoint }) => isDnsFailure(endpoint.dns()));

  const [always, never] = [() => true, () => false];
  await round(always, always);
  // A busy moment can cost a few packets. Total silence has had three tries already.
  if (hasFailure())
    await round(
      (result) => isFailure(result) && result !== 'none',
      ({ endpoint }) => isDnsFailure(endpoint.dns()),
    );
  if (hasFailure()) await round(never, never);
  await Promise.all(ends.map(({ endpoint }) => endpoint.close()));

  const describeEnd = (end: End): Exchange['hosts'][number] =>
    alive.has(end.id)
      ? { id: end.id, notTested: null, dns: end.endpoint.dns() }
      : { id: end.id, notTested: whyNotTested(end), dns: 'unknown' };
  return {
    withTcp,
    hosts: ends.map(describeEnd),
    pairs: pairs.map(([from, to]) => ({ from, to, ...resultOf(from, to) })),
  };
};
