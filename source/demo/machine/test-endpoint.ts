import { type Host, runningWeaver, type Weaver } from '../world/host.ts';
import { lookUpName, sendPackets } from '../world/traffic.ts';
import type { Machine } from './machine.ts';

/** One end of a traffic test on a simulated host. It speaks as `traffic/endpoint.sh` does, but only asks the simulation. */
export type TestEndpoint = {
  readonly link: string;
  readonly address: string;
  /** Whether it still runs. It ends when its process does, or when weave's container stops. */
  readonly isThere: () => boolean;
  /** Returns the lines that answer a line of input. */
  readonly answer: (line: string) => Promise<readonly string[]>;
};

/** How long the three pings to a silent end take, and a test that passes, in ms. */
const [SILENCE, EXCHANGE] = [3000, 100];

const endpointsByWeaver = new WeakMap<Weaver, readonly TestEndpoint[]>();

/** Returns the ends of traffic tests that run on a host. */
export const endpointsOn = ({ weaver }: Host): readonly TestEndpoint[] =>
  (weaver && endpointsByWeaver.get(weaver))?.filter(({ isThere }) => isThere()) ?? [];

const hostsByAddress = new WeakMap<Machine['world'], Map<string, Host>>();

/**
 * Starts an endpoint on a host whose weave runs, or returns the line by which it refuses. `isAlive` tells whether the process
 * that asked for it is still there.
 */
export const openTestEndpoint = (
  machine: Machine,
  link: string,
  cidr: string,
  isAlive: () => boolean,
): TestEndpoint | 'no-bridge' | 'taken' => {
  const { world, host } = machine;
  const weaver = runningWeaver(host);
  if (weaver === null || host.bridge === null) return 'no-bridge';
  if (endpointsOn(host).some((other) => other.link === link)) return 'taken';
  const address = cidr.replace(/\/.*/, '');
  const hosts = hostsByAddress.get(world) ?? new Map<string, Host>();
  hostsByAddress.set(world, hosts.set(address, host));
  let skipsTcp = false;

  const test = (target: string): string => {
    const other = hosts.get(target);
    const isUp = other !== undefined && endpointsOn(other).some((one) => one.address === target);
    const result =
      isUp && !host.path.dropsTest && !other.path.dropsTest ? sendPackets(world, host, other) : 'none';
    if (result === 'none') return `to ${target} none`;
    return `to ${target} ${skipsTcp && result === 'no-tcp' ? 'ok' : result} ${(world.latency + 0.412).toFixed(3)}`;
  };
  const answer = async (line: string): Promise<readonly string[]> => {
    const [request, ...targets] = line.split(' ');
    if (request === 'skip-tcp') skipsTcp = true;
    if (request === 'dns') return [`dns ${lookUpName(host)}`];
    if (request !== 'test') return [];
    const hasFailure = () => targets.some((target) => !test(target).includes(' ok '));
    if (targets.length > 0) await machine.sleep(hasFailure() ? SILENCE : EXCHANGE);
    return [...targets.map(test), 'tested'];
  };
  const endpoint = { link, address, isThere: () => weaver.running && isAlive(), answer };
  endpointsByWeaver.set(weaver, [...endpointsOn(host), endpoint]);
  return endpoint;
};
