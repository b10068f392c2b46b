import { type Host, runningWeaver, type Weaver } from '../world/host.ts';
import { lookUpName, sendPackets } from '../world/traffic.ts';
import type { Machine } from './machine.ts';

// Simulates the two scripts of a traffic test. An endpoint sends packets to the endpoints on other hosts, and a trace
// reports the firewall rules that drop them. The console sends requests as lines, and each answer ends with `done`.

/** A running script. It prints what `traffic/endpoint.sh` or `trace.sh` would, but sends no real packets. */
export type TestScript = {
  /** The lines that it prints first. */
  readonly start: readonly string[];
  /** Whether it still runs. It ends when its process does, or when weave's container stops. */
  readonly isThere: () => boolean;
  /** Returns the lines that answer a line of input. */
  readonly answer: (line: string) => Promise<readonly string[]>;
};

/** A running endpoint. `test` is the number of its traffic test. The console's `join` request sets `address`. */
type TestEndpoint = TestScript & { readonly test: number; address?: string };

/** How long a `test` request takes, in ms. A failing one waits for three unanswered pings. */
const FAILED_TEST_DURATION = 3000;
const PASSED_TEST_DURATION = 100;
const BASE_ROUND_TRIP_MS = 0.412;

const endpointsByWeaver = new WeakMap<Weaver, readonly TestEndpoint[]>();

/** Returns the endpoints of traffic tests that run on a host. */
export const endpointsOn = ({ weaver }: Host): readonly TestEndpoint[] =>
  (weaver && endpointsByWeaver.get(weaver))?.filter(({ isThere }) => isThere()) ?? [];

/** For each simulation, the hosts by the address of their endpoint. */
const hostsByAddress = new WeakMap<Machine['world'], Map<string, Host>>();

// These two build the end of a trace's `drop` line: TOOL FAMILY TABLE CHAIN ENTRY HOOK SIGNS FILE RULE.
const iptablesDrop = (chain: string, rule: string): string =>
  `iptables ip filter ${chain} ${chain} forward - - ${rule}`;

const firewalldReject = (chain: string, hook: string): string =>
  `nft inet firewalld ${chain} ${chain} ${hook} public, - reject with icmpx admin-prohibited`;

/** Returns the rule that stops packets between containers, as a trace prints it; null if none does. */
const forwardDrop = ({ blockingRule: rule, hasWeaveRules, firewalld }: Host['path']): string | null => {
  if (rule) return iptablesDrop(rule.chain, `-A ${rule.chain} -j ${rule.target}`);
  if (!hasWeaveRules) return iptablesDrop('FORWARD', 'policy');
  if (firewalld?.forwards === false) return firewalldReject('filter_FORWARD', 'forward');
  return null;
};

/** Returns the lines of a trace for the rules of a host that drop packets, whether or not any were sent. */
const traceLines = ({ path }: Host): readonly string[] => {
  const lines: string[] = [];
  const rule = forwardDrop(path);
  if (rule !== null) lines.push(`drop ping 1 ${rule}`, `drop tcp 1 ${rule}`);
  if (path.firewalld?.answersLookups === false)
    lines.push(`drop lookup 1 ${firewalldReject('filter_INPUT', 'input')}`);
  return lines;
};

/**
 * Starts a script on a host: the trace, or, if `role` is a number, the endpoint of the test with that number. If it
 * can't start, returns the line that it prints instead. `isAlive` tells whether the calling process still runs.
 */
export const openTestScript = (
  machine: Machine,
  role: 'trace' | number,
  isAlive: () => boolean,
): TestScript | 'no-bridge' | 'taken' => {
  const { world, host } = machine;
  const weaver = runningWeaver(host);
  if (weaver === null || (role !== 'trace' && host.bridge === null)) return 'no-bridge';
  const isThere = () => weaver.running && isAlive();
  if (role === 'trace') {
    const start = ['resolver docker0 172.17.0.0/16', 'method trace', 'done'];
    return { start, isThere, answer: async () => [...traceLines(host), 'done'] };
  }
  if (endpointsOn(host).some(({ test }) => test === role)) return 'taken';
  const hosts = hostsByAddress.get(world) ?? new Map<string, Host>();
  hostsByAddress.set(world, hosts);
  let hasTcp = true;

  /** Returns `lookup RESULT` for the target `dns`, and `to ADDRESS RESULT ROUND_TRIP_MS` for an address. */
  const resultLine = (target: string): string => {
    if (target === 'dns') return `lookup ${lookUpName(host)}`;
    const other = hosts.get(target);
    const isUp = other !== undefined && endpointsOn(other).some(({ address }) => address === target);
    const result = isUp ? sendPackets(world, host, other) : 'none';
    if (result === 'none') return `to ${target} none -`;
    const reported = !hasTcp && result === 'no-tcp' ? 'ok' : result;
    const roundTrip = (world.latency + BASE_ROUND_TRIP_MS).toFixed(3);
    return `to ${target} ${reported} ${roundTrip}`;
  };
  const answer = async (line: string): Promise<readonly string[]> => {
    const [request, ...words] = line.split(' ');
    // The requests that matter here are `join tcp|icmp ADDRESS/LENGTH` and `test TARGET...`. An empty line is ignored.
    if (request === 'join') {
      const [protocol, addressWithLength] = words;
      hasTcp = protocol === 'tcp';
      endpoint.address = `${addressWithLength}`.replace(/\/.*/, '');
      hosts.set(endpoint.address, host);
    }
    if (!request) return [];
    if (request !== 'test') return ['done'];
    const targets = words.filter((word) => word !== 'dns');
    const hasFailure = () => targets.some((target) => !resultLine(target).includes(' ok '));
    if (targets.length > 0) await machine.sleep(hasFailure() ? FAILED_TEST_DURATION : PASSED_TEST_DURATION);
    return [...words.map(resultLine), 'done'];
  };
  const used = ['used', ...host.containers.flatMap(({ addresses }) => addresses)].join(' ');
  // The greeting says that TCP can be tested, and names the addresses in use, Docker's bridge and the DNS port.
  const start = ['tcp', used, 'docker 172.17.0.1/16', 'dns 53', 'done'];
  const endpoint: TestEndpoint = { test: role, start, isThere, answer };
  endpointsByWeaver.set(weaver, [...endpointsOn(host), endpoint]);
  return endpoint;
};
