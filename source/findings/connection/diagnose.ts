import { listNames } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ConnectionTest, Lookup, Suspect } from '../../cluster/connection/connection-test.ts';
import { whyHostsAreApart, whyNoPath } from '../../cluster/connection/missing-path.ts';
import { findDnsName, findRemovedNames } from '../../cluster/connection/request.ts';
import { describeSearchGaps, findContainers } from '../../cluster/containers.ts';
import { deadNames } from '../../cluster/traffic/dead-names.ts';
import { bridgeMtu, currentFacts } from '../../cluster/traffic/path-faults.ts';
import { rangesOverlap } from '../../host/address.ts';
import { quote } from '../../remote/quote.ts';
import { adviceWithCommands, type RawFinding, repairOn } from '../finding.ts';
import { removeNameCommand } from '../network/containers.ts';
import { blameRule, describeSearches, sawAllRules } from './rule.ts';

/** Why a connection fails, and what helps. `answer` is set if only pings fail, and the connection works or may work. */
export type Diagnosis = Pick<RawFinding, 'title' | 'because' | 'remedy' | 'repair'> & {
  readonly cause: 'wrong-name' | 'no-path' | 'no-large' | 'rule' | 'not-listening' | 'unexplained';
  readonly answer?: 'works' | 'unknown';
};

const noPath = ({ request: { from, name } }: ConnectionTest, because: Message): Diagnosis => ({
  cause: 'no-path',
  title: `There is no path from ${from.container.name} to ${name}`,
  because,
  remedy: msg`To test the paths between all hosts: ${consoleCommand('traffic')}`,
});

const diagnoseLookup = (view: ClusterView, test: ConnectionTest, { result, server }: Lookup): Diagnosis => {
  const { from, name, named } = test.request;
  if (result !== 'missing')
    return (
      blameRule(view, test, 'lookup') ?? {
        cause: 'unexplained',
        title: `${from.container.name} can't look up ${name}`,
        because: msg`Its name server ${server} ${result === 'silent' ? "doesn't answer" : 'answers with an error'}. ${describeSearches(test)}`,
        remedy: `Check that server and those that it forwards to, and the container's own packet filter.${named.length > 0 ? ' Only weaveDNS knows the name: weave dns-args prints its address.' : ''}`,
      }
    );
  const wrongName = {
    cause: 'wrong-name',
    title: `${from.container.name} finds no address for ${name}`,
  } as const;
  const holder = named.find(({ container }) => findDnsName(container.dnsNames, name));
  const [removed] = findRemovedNames(view, name);
  const apart = holder && whyHostsAreApart(view, from, holder);
  if (apart) return noPath(test, apart);
  if (holder)
    return {
      ...wrongName,
      because: msg`WeaveDNS has ${findDnsName(holder.container.dnsNames, name)} on ${hostRef(holder.host)}, but the container asks ${server}, which doesn't know ${name}.`,
      remedy: 'Use the whole name, and start the container with the options that weave dns-args prints.',
    };
  if (removed)
    return {
      ...wrongName,
      because: `${removed.dnsName} was removed from weaveDNS, although ${removed.container.name} still runs.`,
      ...repairOn([removed.host], {
        advice: msg`Unless that is meant, run on ${hostRef(removed.host)}:`,
        commands: [`weave dns-add ${removed.container.name} -h ${quote(removed.dnsName)}`],
      }),
    };
  const search = findContainers(view, name);
  const similar = search.matches.flatMap(({ container }) => container.dnsNames ?? []);
  return {
    ...wrongName,
    because: joinMessages([
      `Its name server ${server} has no such name.`,
      ...describeSearchGaps(view, search),
    ]),
    remedy: `Check the spelling, and that the container runs.${similar.length > 0 ? ` Similar names: ${listNames(similar)}` : ''}`,
  };
};

/** Diagnoses an address of weave's range that no known container has, and for which nothing answers. */
const diagnoseVacancy = (view: ClusterView, test: ConnectionTest, address: string): Diagnosis => {
  const search = findContainers(view, address);
  const { request, lookup } = test;
  if (search.unknown.length > 0 || lookup === undefined)
    return noPath(
      test,
      joinMessages([
        `No known container has ${address}, and nothing answers there.`,
        ...describeSearchGaps(view, search),
      ]),
    );
  const dead = deadNames(view).find(
    (one) => one.address === address && findDnsName([one.name], request.name),
  );
  return {
    cause: 'wrong-name',
    title: `${request.name} leads to ${address}, which no running container has`,
    because: `${lookup.server === null ? "The container's /etc/hosts" : `The name server ${lookup.server}`} has that address for the name, and nothing answers there.`,
    ...(dead
      ? repairOn([dead.host], {
          advice: msg`To remove it, run on ${hostRef(dead.host)}:`,
          commands: [removeNameCommand(dead)],
        })
      : { remedy: 'Remove that address from the name.' }),
  };
};

const diagnoseListeners = (
  { request: { port } }: ConnectionTest,
  { owner, listeners, address }: Suspect,
): Diagnosis | null => {
  if (!owner || listeners === null) return null;
  const bound = listeners.flatMap((one) => (one.port === port ? one.address : []));
  if (bound.some((one) => ['0.0.0.0', '::', address].includes(one))) return null;
  const { name } = owner.container;
  const ports = [...new Set(listeners.map((one) => one.port))].sort((a, b) => a - b).map(String);
  const isLoopback = bound.every((one) => one === '::1' || one.startsWith('127.'));
  return {
    cause: 'not-listening',
    title: msg`Nothing listens on ${address}:${port} in ${name} on ${hostRef(owner.host)}`,
    ...(bound.length > 0
      ? {
          because: `Port ${port} is open only on ${isLoopback ? 'loopback: ' : ''}${bound.join(' and ')}.`,
          remedy: `Make the service listen on 0.0.0.0, or on ${address}.`,
        }
      : {
          because:
            ports.length > 0
              ? `The TCP ports of ${name} are: ${listNames(ports)}.`
              : `${name} listens on no TCP port.`,
          remedy: adviceWithCommands('Check the port, and read the log of the service there:', [
            `docker logs --tail 20 ${name}`,
          ]),
        }),
  };
};

const diagnoseSuspect = (view: ClusterView, test: ConnectionTest, suspect: Suspect): Diagnosis => {
  const { from, port } = test.request;
  const { address, result, answersArp, owner, listeners } = suspect;
  const isOnWeave = owner !== undefined || rangesOverlap(address, view.space.range ?? '');
  const obstacle =
    isOnWeave && !answersArp && result !== 'open' ? whyNoPath(view, from, address, owner) : null;
  if (obstacle) return noPath(test, obstacle);
  if (isOnWeave && !owner && !suspect.exposedBy && answersArp === false)
    return diagnoseVacancy(view, test, address);

  const tcpRule = result === 'open' ? null : blameRule(view, test, 'tcp');
  const pingRule = port === null ? blameRule(view, test, 'ping') : null;
  const isAnswered = result === 'open' || (result === 'refused' && tcpRule === null);
  const isOwnAnswer = result === 'open' || sawAllRules(view, test);
  if (port === null && isAnswered)
    return {
      cause: 'rule',
      ...(isOwnAnswer
        ? {
            answer: 'works',
            title: `Only ICMP is blocked between ${from.container.name} and ${address}`,
            because: joinMessages([
              'Pings get no answer, but the target answers TCP.',
              ...(pingRule ? [pingRule.because] : []),
            ]),
            remedy: 'Nothing needs to be done, unless an application uses ping.',
          }
        : {
            answer: 'unknown',
            title: `${address} doesn't answer the pings of ${from.container.name}`,
            because: 'TCP is refused, either by the target or by a firewall that could not be watched.',
            remedy: 'Test again with a port on which the target listens.',
          }),
    };
  // Without ARP nothing passes. The trace counts it among the pings.
  const rule = answersArp === false ? blameRule(view, test, 'ping', 'tcp', 'link') : (pingRule ?? tcpRule);
  if (rule) return rule;
  if (answersArp === false)
    return noPath(
      test,
      msg`${address} doesn't even answer ARP. The network between the hosts may lose weave's UDP, which weave notices only after a minute. ${describeSearches(test)}`,
    );
  const deaf = result === 'refused' ? diagnoseListeners(test, suspect) : null;
  if (deaf) return deaf;
  if (isAnswered && isOwnAnswer && !owner)
    return {
      cause: 'not-listening',
      title: `${address} refuses connections to port ${port}`,
      because: msg`It is no container of the cluster, so its ports can't be read. ${describeSearches(test)}`,
      remedy: 'Start the service there. If it runs, a firewall at that end rejects the connection.',
    };
  const listens = listeners !== null && diagnoseListeners(test, suspect) === null;
  return {
    cause: 'unexplained',
    title: `${address} ${result === 'refused' ? 'refuses' : "doesn't answer"} ${from.container.name}`,
    because: msg`${listens ? `Something listens on port ${port}. ` : ''}${answersArp ? 'The address answers ARP, so there is a path. ' : ''}${describeSearches(test)}`,
    remedy: owner
      ? `A packet filter inside ${owner.container.name} or ${from.container.name} may be the cause. Check their own rules and routes.`
      : "Check the target, the network that leads to it, and the container's own packet filter.",
  };
};

/** The MTU of a bridge for sleeve, which carries nothing while weave is stopped. Fast datapath may go on. */
const SLEEVE_MTU = 65_535;

/** Returns why a connection fails; null if it works, or if nothing is known. */
export const diagnoseConnection = (view: ClusterView, test: ConnectionTest): Diagnosis | null => {
  const { request, lookup, suspect } = test;
  if (suspect) return diagnoseSuspect(view, test, suspect);
  if (lookup && lookup.result !== 'found') return diagnoseLookup(view, test, lookup);
  const narrow = test.attempts?.find(({ result }) => result === 'no-large');
  if (narrow)
    return {
      cause: 'no-large',
      title: `Large packets are lost between ${request.from.container.name} and ${narrow.address}`,
      because: 'Connections open and then hang, unless a firewall drops only large pings.',
      remedy: msg`To test with TCP, and find the cause: ${consoleCommand('traffic')}`,
    };
  const peer = view.peers.find(({ id }) => id === request.from.host);
  const path = peer?.state === 'stopped' && test.notTested ? currentFacts(peer.host)?.path : undefined;
  const apart =
    path &&
    bridgeMtu(path) === SLEEVE_MTU &&
    request.named[0] &&
    whyHostsAreApart(view, request.from, request.named[0]);
  return apart ? noPath(test, apart) : null;
};
