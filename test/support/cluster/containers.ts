import type { TestedHost, TestedPair, TrafficTest } from '../../../source/cluster/traffic/traffic-test.ts';
import type { BridgeFacts } from '../../../source/host/bridge-facts.ts';
import type { Container, HostContainers } from '../../../source/host/containers.ts';
import { known, openPath, pathFacts } from './host-facts.ts';

/** A container that the proxy has started and that comes back after a reboot. Its id follows from its name. */
export const container = (name: string, over: Partial<Container> = {}): Container => ({
  id: Buffer.from(name).toString('hex').padEnd(12, '0').slice(0, 12),
  name,
  method: 'proxy',
  brokenLink: null,
  restartPolicy: 'always',
  addresses: ['10.32.0.7/12'],
  dnsNames: [`${name}.weave.local`],
  removedDnsNames: [],
  ...over,
});

/** The fact `containers` of a host with these on the weave network. */
export const containersOf = (attached: readonly Container[], over: Partial<HostContainers> = {}) =>
  known<HostContainers>({ attached, detached: [], otherIds: [], stoppedIds: [], ...over });

/** The facts about the path of a host on which all is well, but for `over`. */
export const pathOf = (over: Partial<BridgeFacts> = {}) => pathFacts({ ...openPath(), ...over });

/** A test of all pairs of these hosts. `resultOf` gives the results that aren't `ok`. */
export const trafficTestOf = (
  ids: readonly string[],
  resultOf: (from: string, to: string) => TestedPair['result'] | false | undefined = () => 'ok',
  hosts: Readonly<Record<string, Partial<TestedHost>>> = {},
): TrafficTest => ({
  wall: Date.UTC(2026, 10, 23, 3),
  tookMs: 900,
  isSample: false,
  withTcp: true,
  hosts: ids.map((id) => ({ id, notTested: null, dns: 'ok', faults: [], ...hosts[id] })),
  pairs: ids.flatMap((from) =>
    ids
      .filter((to) => to !== from)
      .map((to) => {
        const result = resultOf(from, to) || 'ok';
        return { from, to, result, rttMs: result === 'none' || result === 'unknown' ? null : 0.4 };
      }),
  ),
});

/** Returns a `resultOf` for `trafficTestOf`: every pair that has all of these hosts gets this result. */
export const failing =
  (result: TestedPair['result'], ...ends: readonly string[]) =>
  (from: string, to: string) =>
    ends.every((end) => end === from || end === to) && result;
