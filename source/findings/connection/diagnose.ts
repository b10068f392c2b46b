import { listNames } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, joinMessages, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ConnectionTest, Suspect } from '../../cluster/connection/connection-test.ts';
import { reachedTarget } from '../../cluster/connection/connection-test.ts';
import { whyHostsAreApart, whyNoPath } from '../../cluster/connection/missing-path.ts';
import { findDnsName } from '../../cluster/connection/request.ts';
import { describeSearchGaps, findContainers, findExposed } from '../../cluster/containers/search.ts';
import { findExposureBetween } from '../../cluster/exposures.ts';
import { deadNames } from '../../cluster/traffic/dead-names.ts';
import { bridgeMtu, currentFacts } from '../../cluster/traffic/path-faults.ts';
import { rangesOverlap } from '../../host/address.ts';
import { adviceWithCommands, repairOn } from '../finding.ts';
import { removeNameCommand } from '../network/containers.ts';
import { describeLostExposure, describeNarrowExposure } from '../network/exposures.ts';
import { type Diagnosis, noPath } from './diagnosis.ts';
import { diagnoseDuplicate, diagnoseLoss, diagnoseUnstarted } from './ends.ts';
import { diagnoseLookup } from './lookup.ts';
import { blameRule, describeSearches, sawAllRules } from './rule.ts';

// Explains why one container can't reach another, from the results of a `ConnectionTest`. The `Suspect` is the target
// address that failed, and its `owner` is the container that has that address. A test without a port uses pings,
// and tries TCP only if they are lost. So the results `open` and `refused` are always those of TCP.
// No IP filter sees ARP, so `answersArp` tells a missing path (false) from a filtered one (true). Null means not tried.

/** Diagnoses an address of weave's range that no known container has, and for which nothing answers. */
const diagnoseUnusedAddress = (view: ClusterView, test: ConnectionTest, address: string): Diagnosis => {
  const search = findContainers(view, address);
  const { request, lookup } = test;
  const isSearchIncomplete = search.unknown.length > 0;
  // A name can be blamed only if one was looked up, and surely no container has its address.
  if (isSearchIncomplete || lookup === undefined)
    return noPath(
      test,
      joinMessages([
        `No known container has ${address}, and nothing answers there.`,
        ...describeSearchGaps(view, search),
      ]),
    );
  const staleDnsEntry = deadNames(view).find(
    (entry) => entry.address === address && findDnsName([entry.name], request.name),
  );
  const source = lookup.server === null ? "The container's /etc/hosts" : `The name server ${lookup.server}`;
  const advice = staleDnsEntry
    ? repairOn([staleDnsEntry.host], {
        advice: msg`To remove it, run on ${hostRef(staleDnsEntry.host)}:`,
        commands: [removeNameCommand(view, staleDnsEntry)],
      })
    : { remedy: 'Remove that address from the name.' };
  return {
    cause: 'wrong-name',
    title: `${request.name} leads to ${address}, which no running container has`,
    because: `${source} has that address for the name, and nothing answers there.`,
    ...advice,
  };
};

/** Diagnoses a container that doesn't listen on the port; null if it does, or if its ports are not known. */
const diagnoseListeners = (
  { request: { port } }: ConnectionTest,
  { owner, listeners, address }: Suspect,
): Diagnosis | null => {
  if (!owner || listeners === null) return null;
  const bound = listeners.filter((listener) => listener.port === port).map((listener) => listener.address);
  if (bound.some((ip) => ['0.0.0.0', '::', address].includes(ip))) return null;
  const { name } = owner.container;
  const title = msg`Nothing listens on ${address}:${port} in ${name} on ${hostRef(owner.host)}`;
  if (bound.length > 0) {
    const isLoopback = bound.every((ip) => ip === '::1' || ip.startsWith('127.'));
    return {
      cause: 'not-listening',
      title,
      because: `Port ${port} is open only on ${isLoopback ? 'loopback: ' : ''}${bound.join(' and ')}.`,
      remedy: `Make the service listen on 0.0.0.0, or on ${address}.`,
    };
  }
  const ports = [...new Set(listeners.map((listener) => listener.port))].sort((a, b) => a - b).map(String);
  return {
    cause: 'not-listening',
    title,
    because:
      ports.length > 0
        ? `The TCP ports of ${name} are: ${listNames(ports)}.`
        : `${name} listens on no TCP port.`,
    remedy: adviceWithCommands('Check the port, and read the log of the service there:', [
      `docker logs --tail 20 ${name}`,
    ]),
  };
};

/** Diagnoses a target that is not on the network, or to whose host there is no path; otherwise null. */
const diagnoseAbsence = (view: ClusterView, test: ConnectionTest, suspect: Suspect): Diagnosis | null => {
  const { address, result, answersArp, owner, exposedBy } = suspect;
  if (answersArp) return null;
  // A host can have an address on the weave network itself, by `weave expose`, and may have lost it.
  const lostExposure = owner ? undefined : findExposed(view, address).find(({ isLost }) => isLost);
  if (lostExposure) return { cause: 'no-path', ...describeLostExposure(view, lostExposure) };
  const isOnWeave = owner !== undefined || rangesOverlap(address, view.space.range ?? '');
  if (!isOnWeave) return null;
  const obstacle = result === 'open' ? null : whyNoPath(view, test.request.from, address, owner);
  if (obstacle) return noPath(test, obstacle);
  if (!owner && !exposedBy && answersArp === false) return diagnoseUnusedAddress(view, test, address);
  return null;
};

/** Diagnoses packets that get lost at the edge of a subnet that a host has exposed; otherwise null. */
const diagnoseExposure = (view: ClusterView, { result, source, address }: Suspect): Diagnosis | null => {
  const narrow = result === 'lost' && source !== null && findExposureBetween(view, [source, address]);
  return narrow ? { cause: 'no-path', ...describeNarrowExposure(view, narrow) } : null;
};

const onlyPingsFail = (
  { request: { from } }: ConnectionTest,
  { address }: Suspect,
  pingRule: Diagnosis | null,
): Diagnosis => ({
  cause: 'rule',
  answer: 'works',
  title: `Only ICMP is blocked between ${from.container.name} and ${address}`,
  because: joinMessages([
    'Pings get no answer, but the target answers TCP.',
    ...(pingRule ? [pingRule.because] : []),
  ]),
  remedy: 'Nothing needs to be done, unless an application uses ping.',
});

const refusedByTargetOrFirewall = (
  { request: { from } }: ConnectionTest,
  { address }: Suspect,
): Diagnosis => ({
  cause: 'rule',
  answer: 'unknown',
  title: `${address} doesn't answer the pings of ${from.container.name}`,
  because: 'TCP is refused, either by the target or by a firewall that could not be watched.',
  remedy: 'Test again with a port on which the target listens.',
});

/** Says what is known about a failure whose cause was not found. */
const unexplained = (test: ConnectionTest, suspect: Suspect): Diagnosis => {
  const { from, port } = test.request;
  const { address, result, answersArp, owner, listeners } = suspect;
  const listens = listeners !== null && diagnoseListeners(test, suspect) === null;
  const aboutPort = listens ? `Something listens on port ${port}. ` : '';
  const aboutPath = answersArp ? 'The address answers ARP, so there is a path. ' : '';
  return {
    cause: 'unexplained',
    title: `${address} ${result === 'refused' ? 'refuses' : "doesn't answer"} ${from.container.name}`,
    because: msg`${aboutPort}${aboutPath}${describeSearches(test)}`,
    remedy: owner
      ? `A packet filter inside ${owner.container.name} or ${from.container.name} may be the cause. Check their own rules and routes.`
      : "Check the target, the network that leads to it, and the container's own packet filter.",
  };
};

/** Diagnoses a failure that no firewall rule explains. `hasTargetAnswered`: the target itself has answered TCP. */
const diagnoseWithoutRule = (
  test: ConnectionTest,
  suspect: Suspect,
  hasTargetAnswered: boolean,
): Diagnosis => {
  const { port } = test.request;
  const { address, result, answersArp, owner } = suspect;
  const loss = diagnoseLoss(test);
  if (loss) return loss;
  if (answersArp === false)
    return noPath(
      test,
      msg`${address} doesn't even answer ARP. The network between the hosts may lose weave's UDP, which weave notices only after a minute. ${describeSearches(test)}`,
    );
  const notListening = result === 'refused' ? diagnoseListeners(test, suspect) : null;
  if (notListening) return notListening;
  if (hasTargetAnswered && !owner)
    return {
      cause: 'not-listening',
      title: `${address} refuses connections to port ${port}`,
      because: msg`It is no container of the cluster, so its ports can't be read. ${describeSearches(test)}`,
      remedy: 'Start the service there. If it runs, a firewall at that end rejects the connection.',
    };
  return unexplained(test, suspect);
};

/** Diagnoses the address that has failed. It looks at the path first, then at rules, packet loss and listeners. */
const diagnoseSuspect = (view: ClusterView, test: ConnectionTest, suspect: Suspect): Diagnosis => {
  const { port } = test.request;
  const { result, answersArp } = suspect;
  const absence = diagnoseAbsence(view, test, suspect);
  if (absence) return absence;

  const tcpRule = result === 'open' ? null : blameRule(view, test, 'tcp');
  const isPingTest = port === null;
  const pingRule = isPingTest ? blameRule(view, test, 'ping') : null;
  // A refusal counts as an answer, unless a firewall rule is known to have sent it.
  const isTcpAnswered = result === 'open' || (result === 'refused' && tcpRule === null);
  // If the test could not watch all rules, an unseen one may still have sent the refusal.
  const isAnswerFromTarget = result === 'open' || sawAllRules(view, test);
  if (isPingTest && isTcpAnswered)
    return isAnswerFromTarget
      ? onlyPingsFail(test, suspect, pingRule)
      : refusedByTargetOrFirewall(test, suspect);
  // If even ARP fails, a rule against any kind of packet may be the cause. Dropped ARP is recorded as `ping`.
  const rule = answersArp === false ? blameRule(view, test, 'ping', 'tcp', 'link') : (pingRule ?? tcpRule);
  if (rule) return rule;
  return (
    diagnoseExposure(view, suspect) ?? diagnoseWithoutRule(test, suspect, isTcpAnswered && isAnswerFromTarget)
  );
};

/**
 * Corrects the diagnosis that there is no path, if another address of the name answers.
 * Some clients get through then.
 */
const softenIfAnotherAddressAnswers = (
  { request, attempts = [] }: ConnectionTest,
  { address }: Suspect,
  diagnosis: Diagnosis,
): Diagnosis => {
  if (diagnosis.cause !== 'no-path' || !attempts.some(({ result }) => reachedTarget(result, request.port)))
    return diagnosis;
  return {
    ...diagnosis,
    cause: 'unreliable',
    title: `${request.name} also leads to ${address}, which ${request.from.container.name} can't reach`,
  };
};

/**
 * The MTU by which a bridge for sleeve is recognized. With sleeve, weave's own process carries the packets, so they
 * stop with it. With the other transport, fast datapath, the kernel carries them and may go on.
 */
const SLEEVE_MTU = 65_535;

/** Diagnoses a test that could not run because weave is stopped at its source, if that also cuts the path. */
const diagnoseStoppedSource = (view: ClusterView, test: ConnectionTest): Diagnosis | null => {
  const { from, named: targetContainers } = test.request;
  const peer = view.peers.find(({ id }) => id === from.host);
  const [target] = targetContainers;
  if (!test.notTested || peer?.state !== 'stopped' || !target) return null;
  const facts = currentFacts(peer.host);
  if (!facts || bridgeMtu(facts) !== SLEEVE_MTU) return null;
  const apart = whyHostsAreApart(view, from, target);
  return apart ? noPath(test, apart) : null;
};

/** Returns why a connection fails; null if it works, or if nothing is known. */
export const diagnoseConnection = (view: ClusterView, test: ConnectionTest): Diagnosis | null => {
  const { request, lookup, suspect } = test;
  const endpointFault = diagnoseUnstarted(view, test) ?? diagnoseDuplicate(view, test);
  if (endpointFault) return endpointFault;
  if (suspect) {
    const diagnosis = softenIfAnotherAddressAnswers(test, suspect, diagnoseSuspect(view, test, suspect));
    // Only `onlyPingsFail` and `refusedByTargetOrFirewall` set `answer`, to say that the connection works or may work.
    const onlyPingsAreAffected = diagnosis.answer !== undefined;
    // A failed DNS lookup matters more than lost pings.
    if (onlyPingsAreAffected && lookup && lookup.result !== 'found')
      return diagnoseLookup(view, test, lookup);
    return diagnosis;
  }
  if (lookup && lookup.result !== 'found') return diagnoseLookup(view, test, lookup);
  const loss = diagnoseLoss(test);
  if (loss) return loss;
  const withoutLargePackets = test.attempts?.find(({ result }) => result === 'no-large');
  if (withoutLargePackets)
    return {
      cause: 'no-large',
      title: `Large packets are lost between ${request.from.container.name} and ${withoutLargePackets.address}`,
      because: 'Connections open and then hang, unless a firewall drops only large pings.',
      remedy: msg`To test with TCP, and find the cause: ${consoleCommand('traffic')}`,
    };
  return diagnoseStoppedSource(view, test);
};
