import { errorMessage } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { type ConnectionTest, reachedTarget } from '../../cluster/connection/connection-test.ts';
import {
  type ConnectionRequest,
  findFarAddresses,
  findSource,
  planConnection,
} from '../../cluster/connection/request.ts';
import { type ContainerMatch, findContainers, findExposingHost } from '../../cluster/containers.ts';
import { withDetectedSetups } from '../../cluster/host-layout.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { type ConnectionReport, reportConnection } from '../../findings/connection/report.ts';
import { isIpv4 } from '../../host/address.ts';
import type { HostConfig } from '../../host/inventory.ts';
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
import { lastLine } from '../transfer.ts';
import type { TrafficPorts } from './channel.ts';
import { findDrops, type Trial } from './find-drops.ts';

/** The most addresses of one name that are tried. */
const MAX_ADDRESSES = 32;
/** The most addresses whose packet loss is measured. */
const MAX_MEASURED = 4;
/** The port that `inside.sh` tries when pings are lost. Hardly anything listens there. */
const DISCARD_PORT = 9;

const outputOf = (outcome: Outcome): string => ('stdout' in outcome ? outcome.stdout : '');

/** Says why a command gave no answer, as a clause. */
const whyNoAnswer = (outcome: Outcome, { host, container }: ContainerMatch): Message => {
  if ('why' in outcome) return outcome.why.text;
  if (answerLines(outcome.stdout, 'gone').length > 0) return `${container.name} has stopped`;
  const broken = describeFailedProgram(outcome.stdout.split('\n'));
  if (broken) return broken;
  const error = lastLine(outcome.stderr);
  const detail = error && ` (${error})`;
  return explainShellError(outcome.stderr) ?? msg`the test gave no result on ${hostRef(host)}${detail}`;
};

/** Looks the target up and tries to reach it, from inside a container. If that fails, it searches for the rule. It never rejects. */
export const testConnection = async (
  view: ClusterView,
  request: ConnectionRequest,
  ports: TrafficPorts,
): Promise<ConnectionTest> => {
  const { from, name, port } = request;
  if (from.container.unstarted) return { request };
  const peers = withDetectedSetups(
    view,
    view.peers.map(({ host }) => host.peer),
  );
  const ask = ({ host, container }: ContainerMatch, ...words: readonly string[]) =>
    ports.read(host).read({
      ...connectionCommand(peers.find(({ address }) => address === host) as HostConfig, container.id, words),
      slowness: waitFactor(view),
    });
  const burst = (packets: Trial['packets'], ...words: readonly string[]) => ({
    packets,
    send: () => ask(from, 'burst', ...words),
  });

  let lookup: ConnectionTest['lookup'];
  if (request.address === null) {
    const outcome = await ask(from, 'lookup', name);
    lookup = parseLookup(outputOf(outcome));
    if (lookup === undefined) return { request, notTested: whyNoAnswer(outcome, from) };
    const { result, server, source } = lookup;
    if (result === 'silent' && server !== null && source !== null) {
      // Docker's own resolver passes the lookup on to a server that the container doesn't know.
      const known = isIpv4(server) && !server.startsWith('127.') ? server : undefined;
      const watched = { ends: [], lookups: new Map([[from.host, { asker: source, server: known }]]) };
      const trial = burst('lookup', 'query', server, name.replace(/\.$/, ''));
      return { request, lookup, searches: await findDrops(view, [from.host], watched, [trial], ports) };
    }
    if (result !== 'found' && request.fallbackAddress === undefined) return { request, lookup };
  }

  const found =
    lookup?.result === 'found' ? lookup.addresses : [request.address ?? request.fallbackAddress ?? ''];
  const farAddresses = findFarAddresses(view, from, found);
  const addresses = found.filter((one) => !farAddresses.includes(one)).slice(0, MAX_ADDRESSES);
  const outcome = await ask(from, 'reach', String(port ?? '-'), ...addresses);
  const attempts = addresses.map((address) => parseAttempt(outputOf(outcome), address));
  const doubtful = attempts.filter(({ result }) => result !== 'unknown' && !reachedTarget(result, port));
  const attempt = doubtful.find(({ result }) => result === 'lost') ?? doubtful[0];
  const notTested = attempts.some(({ result }) => result === 'unknown')
    ? whyNoAnswer(outcome, from)
    : undefined;
  const measured = attempts
    .filter(({ result }) => result !== 'unknown' && result !== 'refused')
    .slice(0, MAX_MEASURED)
    .map((one) => one.address);
  const losses =
    measured.length === 0
      ? []
      : parseLosses(outputOf(await ask(from, 'loss', String(port ?? '-'), ...measured)));
  const tried = { request, lookup, attempts, farAddresses, losses, notTested };
  if (attempt === undefined) return tried;

  const { address, source } = attempt;
  const [owner] = findContainers(view, address).matches;
  const exposedBy = findExposingHost(view, address);
  // An address outside weave may be one of the container's own host.
  const targetHost = owner ? undefined : (exposedBy ?? from.host);
  const watched = {
    ends: [source ?? [], address].flat(),
    lookups: new Map(),
    targetHost,
    tcpPort: port ?? DISCARD_PORT,
  };
  const trials = [
    ...(port === null ? [burst('ping', 'ping_once', address)] : []),
    burst('tcp', 'connect', address, String(watched.tcpPort)),
  ];
  const [searches, listeners] = await Promise.all([
    findDrops(view, [...new Set([from.host, owner?.host ?? exposedBy ?? from.host])], watched, trials, ports),
    owner && port !== null ? ask(owner, 'listeners').then(outputOf).then(parseListeners) : null,
  ]);
  return {
    ...tried,
    searches,
    suspect: { ...attempt, owner, exposedBy, listeners },
  };
};

/** Runs a connection test for the console. It never rejects. */
export type ConnectionTester = (request: ConnectionRequest) => Promise<ConnectionReport>;

/** Returns the tester of a session. It reads the hosts of both ends again first, since containers come and go between two readings. */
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
