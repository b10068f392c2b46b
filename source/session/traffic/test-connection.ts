import { errorMessage } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import {
  type Attempt,
  type ConnectionTest,
  type Lookup,
  reachedTarget,
} from '../../cluster/connection/connection-test.ts';
import {
  type ConnectionRequest,
  findFarAddresses,
  findSource,
  planConnection,
} from '../../cluster/connection/request.ts';
import { findExposingHost } from '../../cluster/containers/exposed.ts';
import { type ContainerMatch, findContainers } from '../../cluster/containers/search.ts';
import { withDetectedSetups } from '../../cluster/host-layout.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { type ConnectionReport, reportConnection } from '../../findings/connection/report.ts';
import { isIpv4 } from '../../host/address.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { lastErrorLine } from '../../host/reasons.ts';
import type { Outcome } from '../../remote/command.ts';
import {
  answerLines,
  connectionCommand,
  parseAttempt,
  parseListeners,
  parseLookup,
  parseLosses,
} from '../../remote/connection.ts';
import { explainShellError } from '../../remote/shell-errors.ts';
import { describeFailedProgram } from '../../remote/traffic.ts';
import type { Session } from '../model.ts';
import type { TrafficPorts } from './channel.ts';
import { findDrops, type Trial } from './find-drops.ts';

// Tests whether one container, the source, reaches a name or an address, the target. The script `inside.sh` does the
// lookups, pings and TCP connections from the source's network namespace. `ports` has the shells and the clock.

/** The most addresses of one name that are tried. */
const MAX_ADDRESSES = 32;
/** The most addresses whose packet loss is measured. */
const MAX_MEASURED = 4;
/** The port that `inside.sh` tries when pings are lost. Hardly anything listens there. */
const DISCARD_PORT = 9;

/** The port argument of `inside.sh` in a test without a port, which pings instead. */
const NO_PORT = '-';

/** What all steps of one connection test need. */
type TestContext = {
  readonly view: ClusterView;
  readonly request: ConnectionRequest;
  readonly ports: TrafficPorts;
  /** Runs a request of `remote/scripts/connection/inside.sh` in the network namespace of a container. */
  readonly runIn: (container: ContainerMatch, ...words: readonly string[]) => Promise<Outcome>;
};

const outputOf = (outcome: Outcome): string => ('stdout' in outcome ? outcome.stdout : '');

/** Says why a command gave no answer, as a clause. */
const whyNoAnswer = (outcome: Outcome, { host, container }: ContainerMatch): Message => {
  if ('why' in outcome) return outcome.why.text;
  if (answerLines(outcome.stdout, 'gone').length > 0) return `${container.name} has stopped`;
  const broken = describeFailedProgram(outcome.stdout.split('\n'));
  if (broken) return broken;
  const error = lastErrorLine(outcome.stderr);
  const detail = error && ` (${error})`;
  return explainShellError(outcome.stderr) ?? msg`the test gave no result on ${hostRef(host)}${detail}`;
};

const createContext = (view: ClusterView, request: ConnectionRequest, ports: TrafficPorts): TestContext => {
  const peers = withDetectedSetups(
    view,
    view.peers.map(({ host }) => host.peer),
  );
  const runIn: TestContext['runIn'] = ({ host, container }, ...words) => {
    const peer = peers.find(({ address }) => address === host) as HostConfig;
    const shell = ports.read(host);
    return shell.read({ ...connectionCommand(peer, container.id, words), slowness: waitFactor(view) });
  };
  return { view, request, ports, runIn };
};

/** Returns a trial in which the source container calls a function of `inside.sh` ten times at once. */
const burstTrial = (
  { request, runIn }: TestContext,
  packetKind: Trial['packets'],
  call: readonly string[],
): Trial => ({
  packets: packetKind,
  send: () => runIn(request.from, 'burst', ...call),
});

/** Searches the firewall of the source's host for the rule that drops DNS queries from `source` to `server`. */
const findLookupDrops = (context: TestContext, source: string, server: string) => {
  const { view, request, ports } = context;
  const { host } = request.from;
  // Docker's resolver on loopback forwards the query to a server that the container doesn't know.
  const isFinalServer = isIpv4(server) && !server.startsWith('127.');
  const lookups = new Map([[host, { asker: source, server: isFinalServer ? server : undefined }]]);
  const nameWithoutFinalDot = request.name.replace(/\.$/, '');
  const trial = burstTrial(context, 'lookup', ['query', server, nameWithoutFinalDot]);
  return findDrops(view, [host], { ends: [], lookups }, [trial], ports);
};

/** Returns the addresses of the target: those that the lookup found, or else the one in the request. Null if none. */
const targetAddresses = (
  request: ConnectionRequest,
  lookup: Lookup | undefined,
): readonly string[] | null => {
  if (lookup?.result === 'found') return lookup.addresses;
  const address = request.address ?? request.fallbackAddress;
  return address === undefined ? null : [address];
};

/** Measures the packet loss to the first few addresses, except those that refused or could not be tested. */
const measureLosses = async ({ request, runIn }: TestContext, attempts: readonly Attempt[]) => {
  const addresses = attempts
    .filter(({ result }) => result !== 'unknown' && result !== 'refused')
    .slice(0, MAX_MEASURED)
    .map(({ address }) => address);
  if (addresses.length === 0) return [];
  const outcome = await runIn(request.from, 'loss', String(request.port ?? NO_PORT), ...addresses);
  return parseLosses(outputOf(outcome));
};

/** Tries to reach the target at each address that the source container would use. */
const tryAddresses = async (context: TestContext, candidates: readonly string[]) => {
  const { from, port } = context.request;
  // A client ignores addresses in other subnets if the target also has one in its own.
  const inOtherSubnets = findFarAddresses(context.view, from, candidates);
  const addresses = candidates.filter((address) => !inOtherSubnets.includes(address)).slice(0, MAX_ADDRESSES);

  const outcome = await context.runIn(from, 'reach', String(port ?? NO_PORT), ...addresses);
  const attempts = addresses.map((address) => parseAttempt(outputOf(outcome), address));
  const isIncomplete = attempts.some(({ result }) => result === 'unknown');
  const notTested = isIncomplete ? whyNoAnswer(outcome, from) : undefined;
  const losses = await measureLosses(context, attempts);
  return { attempts, farAddresses: inOtherSubnets, losses, notTested };
};

/** Returns the failed attempt to investigate, preferably one whose packets were lost; undefined if none failed. */
const pickFailedAttempt = (attempts: readonly Attempt[], port: number | null): Attempt | undefined => {
  const failed = attempts.filter(({ result }) => result !== 'unknown' && !reachedTarget(result, port));
  return failed.find(({ result }) => result === 'lost') ?? failed[0];
};

/** Reads the TCP ports on which the target container listens; null without such a container or a port to test. */
const readListeners = async ({ request, runIn }: TestContext, target: ContainerMatch | undefined) => {
  if (target === undefined || request.port === null) return null;
  return parseListeners(outputOf(await runIn(target, 'listeners')));
};

/** Repeats a failed attempt while the hosts at both ends watch their firewalls, and reads the target's open ports. */
const investigateFailure = async (context: TestContext, attempt: Attempt) => {
  const { view, request, ports } = context;
  const { address, source } = attempt;
  const sourceHost = request.from.host;

  // The address belongs to a container, or to a host by `weave expose`. If neither is known, the source's own host
  // is taken as the destination, since the address may be one of its own.
  const [targetContainer] = findContainers(view, address).matches;
  const exposedBy = findExposingHost(view, address);
  let destinationHost = sourceHost;
  if (targetContainer !== undefined) destinationHost = targetContainer.host;
  else if (exposedBy !== undefined) destinationHost = exposedBy;

  const tcpPort = request.port ?? DISCARD_PORT;
  const watchedPackets = {
    ends: source === null ? [address] : [source, address],
    lookups: new Map(),
    // Set only if the packets are for the host itself.
    targetHost: targetContainer ? undefined : destinationHost,
    tcpPort,
  };
  const trials: Trial[] = [];
  if (request.port === null) trials.push(burstTrial(context, 'ping', ['ping_once', address]));
  trials.push(burstTrial(context, 'tcp', ['connect', address, String(tcpPort)]));

  const watchingHosts = [...new Set([sourceHost, destinationHost])];
  const [searches, listeners] = await Promise.all([
    findDrops(view, watchingHosts, watchedPackets, trials, ports),
    readListeners(context, targetContainer),
  ]);
  return { searches, suspect: { ...attempt, owner: targetContainer, exposedBy, listeners } };
};

/**
 * Looks the target up and tries to reach it, from inside the source container. If either fails, it searches for the
 * firewall rule that drops the packets. The result has only the fields of the steps that ran. It never rejects.
 */
export const testConnection = async (
  view: ClusterView,
  request: ConnectionRequest,
  ports: TrafficPorts,
): Promise<ConnectionTest> => {
  const { from, name, port } = request;
  if (from.container.unstarted) return { request };
  const context = createContext(view, request, ports);

  let lookup: Lookup | undefined;
  const needsLookup = request.address === null;
  if (needsLookup) {
    const outcome = await context.runIn(from, 'lookup', name);
    lookup = parseLookup(outputOf(outcome));
    if (lookup === undefined) return { request, notTested: whyNoAnswer(outcome, from) };
    const { result, server, source } = lookup;
    if (result === 'silent' && server !== null && source !== null)
      return { request, lookup, searches: await findLookupDrops(context, source, server) };
  }

  const addresses = targetAddresses(request, lookup);
  if (addresses === null) return { request, lookup };
  const reachability = await tryAddresses(context, addresses);

  const failedAttempt = pickFailedAttempt(reachability.attempts, port);
  if (failedAttempt === undefined) return { request, lookup, ...reachability };
  const causes = await investigateFailure(context, failedAttempt);
  return { request, lookup, ...reachability, ...causes };
};

/** Runs a connection test for the console. It never rejects. */
export type ConnectionTester = (request: ConnectionRequest) => Promise<ConnectionReport>;

/**
 * Returns the tester of a session. It reads the hosts of both ends again first, since containers come and go between
 * two readings.
 */
export const createConnectionTester =
  (session: Session, ports: TrafficPorts): ConnectionTester =>
  async (request) => {
    await session.readAgain([...new Set([request.from, ...request.named].map(({ host }) => host))]);
    const { view } = session.snapshot();
    try {
      const from = findSource(view, request.from.container.name, request.from.host);
      return reportConnection(view, await testConnection(view, planConnection(view, from, request), ports));
    } catch (error) {
      return reportConnection(view, { request, notTested: errorMessage(error) });
    }
  };
