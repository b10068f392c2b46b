import { endSentence, listNames } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { describeHolders, holdersOf } from '../../cluster/address-holders.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { type ConnectionTest, reachedTarget } from '../../cluster/connection/connection-test.ts';
import { formatTarget } from '../../cluster/connection/request.ts';
import { findContainers } from '../../cluster/containers/search.ts';
import { renderForView } from '../../cluster/describe/names.ts';
import { collectFindings, type Finding } from '../index.ts';
import { traitsOf } from '../table.ts';
import { diagnoseConnection } from './diagnose.ts';
import type { Diagnosis } from './diagnosis.ts';
import { describeLoss } from './ends.ts';

// Turns a test of whether one container (`request.from`) reaches a target into the report for the user.
// A test without a port sends pings, and tries TCP only if they are lost.

const HEADLINES = {
  works: 'it works',
  'wrong-name': 'the name is wrong',
  'no-path': 'there is no path',
  'no-large': 'only small packets pass',
  rule: 'a rule is in the way',
  'not-listening': 'nothing listens',
  unreliable: 'it is unreliable',
  unexplained: 'it fails, and the cause was not found',
  unknown: 'not known',
} as const;

export const connectionAnswers = Object.keys(HEADLINES) as (keyof typeof HEADLINES)[];

/** The answer to a connection test, for people and for JSON. */
export type ConnectionReport = {
  /** `answer` reduced to whether the connection works. */
  readonly verdict: 'ok' | 'failed' | 'unknown';
  readonly answer: keyof typeof HEADLINES;
  readonly headline: string;
  /** What was tried, and what came of it. */
  readonly steps: readonly string[];
  readonly findings: readonly Finding[];
};

const ATTEMPT_TEXTS = {
  pinged: 'answers pings',
  open: 'accepts a TCP connection',
  'no-large': 'answers small packets, but no large ping',
  refused: 'refuses a TCP connection',
  lost: "doesn't answer TCP",
  unknown: 'was not tested',
};

/** Names who has an address, in brackets after a space; nothing if that is not known. */
const describeOwner = (view: ClusterView, address: string): Message => {
  const holders = holdersOf(view, address);
  if (holders.length > 0) return msg` (${describeHolders(holders)})`;
  const [owner] = findContainers(view, address).matches;
  return owner ? msg` (${owner.container.name} on ${hostRef(owner.host)})` : '';
};

const describeAttempt = (
  view: ClusterView,
  { address, result }: NonNullable<ConnectionTest['attempts']>[number],
  port: number | null,
): Message => {
  const havePingsFailed = port === null && !reachedTarget(result, port) && result !== 'unknown';
  const pings = havePingsFailed ? "doesn't answer pings, and " : '';
  return msg`${formatTarget({ name: address, port })}${describeOwner(view, address)} ${pings}${ATTEMPT_TEXTS[result]}.`;
};

const describeSteps = (
  view: ClusterView,
  { request, lookup, attempts = [], farAddresses = [], losses = [], notTested }: ConnectionTest,
): readonly Message[] => {
  const { name, port, address, from } = request;
  const steps: Message[] = [];
  const isContainerId = address !== null && address !== name;
  if (isContainerId) steps.push(`${name} is the id of a container, so its address is tested.`);
  if (lookup && lookup.result !== 'found' && attempts.length > 0)
    steps.push(`${from.container.name} can't look up ${name}, so the address of that container is tested.`);
  if (lookup?.result === 'found') {
    const source = lookup.server === null ? '/etc/hosts' : `the name server ${lookup.server}`;
    steps.push(`${name} is ${listNames(lookup.addresses)}, says ${source}.`);
  }
  for (const attempt of attempts) steps.push(describeAttempt(view, attempt, port));
  if (farAddresses.length > 0)
    steps.push(
      `${from.container.name} is in no subnet with ${listNames(farAddresses)}. Most resolvers prefer the near address; a client that doesn't must wait for its timeout.`,
    );
  steps.push(...losses.filter(({ pings }) => pings.lost > 0).map(describeLoss));
  const skippedCount = (lookup?.addresses.length ?? 0) - attempts.length - farAddresses.length;
  if (attempts.length > 0 && skippedCount > 0)
    steps.push(`Only the first ${attempts.length} addresses were tested.`);
  if (notTested) {
    const isStopped = view.peers.some(({ id, state }) => id === from.host && state === 'stopped');
    const why = isStopped
      ? msg`the test needs weave's container, which is stopped on ${hostRef(from.host)}`
      : notTested;
    steps.push(endSentence(msg`Not tested: ${why}`));
  }
  return steps;
};

/** Findings that say nothing about the path. If one is about an end of the connection, the diagnosis has it. */
const OF_SINGLE_CONTAINERS: readonly Finding['id'][] = [
  'container-address-duplicate',
  'expose-narrow',
  'name-server-missing',
];

/** Converts a diagnosis to a finding. It has an `answer` if only pings fail, which is no more than a note. */
const toFinding = (
  view: ClusterView,
  { cause, answer: pingOnlyAnswer, title, because, ...advice }: Diagnosis,
  peers: Finding['peers'],
): Finding => ({
  id: `connection-${cause}`,
  key: `connection-${cause}`,
  severity: pingOnlyAnswer ? 'info' : 'critical',
  peers,
  title: renderForView(view, title),
  because: renderForView(view, because),
  ...advice,
});

/**
 * Returns the cluster's findings that can explain a fault of the path between these peers.
 * The results of an earlier traffic test (`view.traffic`) are left out.
 */
const findingsAboutPath = (view: ClusterView, peers: Finding['peers']): readonly Finding[] =>
  collectFindings({ ...view, traffic: undefined }).filter((finding) => {
    const { isAboutTraffic, isLinkFault, isStop, isUnreachable } = traitsOf(finding);
    return (
      (isAboutTraffic || isLinkFault || isStop || isUnreachable) &&
      finding.severity !== 'info' &&
      !OF_SINGLE_CONTAINERS.includes(finding.id) &&
      finding.peers.some((id) => peers.includes(id))
    );
  });

const answerOf = (test: ConnectionTest, diagnosis: Diagnosis | null): ConnectionReport['answer'] => {
  if (diagnosis) return diagnosis.answer ?? diagnosis.cause;
  return test.notTested ? 'unknown' : 'works';
};

/**
 * Returns the hosts of the source and of the targets. If one address has failed (the `suspect`), the only target is
 * the container that has it. Otherwise the targets are all containers that the tested name means.
 */
const hostsAtEnds = ({ request: { from, named }, suspect }: ConnectionTest): Finding['peers'] => {
  const targets = suspect ? [suspect.owner] : named;
  const ends = [from, ...targets].filter((end) => end !== undefined);
  return [...new Set(ends.map(({ host }) => host))];
};

const verdictOf = (answer: ConnectionReport['answer']): ConnectionReport['verdict'] => {
  if (answer === 'works') return 'ok';
  return answer === 'unknown' ? 'unknown' : 'failed';
};

/**
 * Draws the conclusion from a test.
 * A fault of the path comes with the findings about its hosts, which have the repair.
 */
export const reportConnection = (view: ClusterView, test: ConnectionTest): ConnectionReport => {
  const { from } = test.request;
  const diagnosis = diagnoseConnection(view, test);
  const answer = answerOf(test, diagnosis);
  const peers = hostsAtEnds(test);
  const diagnosed = diagnosis ? [toFinding(view, diagnosis, peers)] : [];
  const isPathFault = answer === 'no-path' || answer === 'no-large' || answer === 'unreliable';
  const related = isPathFault ? findingsAboutPath(view, peers) : [];
  return {
    verdict: verdictOf(answer),
    answer,
    headline: renderForView(
      view,
      msg`${from.container.name} on ${hostRef(from.host)} to ${formatTarget(test.request)}: ${HEADLINES[answer]}`,
    ),
    steps: describeSteps(view, test).map((step) => renderForView(view, step)),
    findings: [...diagnosed, ...related],
  };
};
