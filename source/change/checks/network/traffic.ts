import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, joinMessages, type Message, msg } from '../../../base/text/message.ts';
import { describeUntested } from '../../../cluster/traffic/describe.ts';
import { diagnoseBridge, diagnoseFirewall } from '../../../cluster/traffic/diagnosis.ts';
import {
  cutOffContainersTitle,
  cutOffTitle,
  dnsFailureTitle,
  failureTitle,
  groupFailures,
} from '../../../cluster/traffic/failures.ts';
import { cutOffContainers, trafficPaths } from '../../../cluster/traffic/path-faults.ts';
import {
  isCutOff,
  isDnsFailure,
  isFailure,
  type TestedHost,
  type TestedPair,
  type TrafficTest,
  trafficVerdict,
} from '../../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { changeState, defineState, listField, type SavedState } from '../../saved-state.ts';
import { type Check, type CheckContext, check } from '../check.ts';
import {
  block,
  type CheckIssue,
  inconclusive,
  unchecked,
  unreadResult,
  warn,
  withCommands,
} from '../result.ts';

// A change tests with real packets whether containers can reach other hosts, before and after its work. The faults of
// the first test are saved as the "baseline", so that only new faults block. A host is "cut off" if its bridge or
// firewall keeps its containers from the network.

/**
 * The faults that the traffic had before the change, each as a line of one of these forms:
 *
 *     HOST PARTNER RESULT   packets between the two failed, as `none` (none arrived) or `lossy`, for example
 *     HOST * RESULT         the same, with all other hosts
 *     HOST * dns            DNS failed on the host
 *     HOST * unknown        the host could not be tested
 */
const baselineState = defineState({ faults: listField('traffic') });

/**
 * Groups the failed pairs of hosts, except those that a cut-off host explains. Hosts with lesser faults, such as
 * another MTU, are hidden from `groupFailures`, because it would omit their pairs, too.
 */
const failedPaths = (test: TrafficTest) => groupFailures({ ...test, hosts: test.hosts.filter(isCutOff) });

/** Returns the lines of the baseline for the faults of single hosts. */
function hostFaultLines(test: TrafficTest): readonly string[] {
  const faults: string[] = [];
  for (const host of test.hosts) {
    if (isCutOff(host)) faults.push(`${host.id} * none`);
    if (isDnsFailure(host.dns)) faults.push(`${host.id} * dns`);
    if (isUnproved(host)) faults.push(`${host.id} * unknown`);
  }
  return faults;
}

/** Returns the lines of the baseline for the failed paths between hosts. */
function pathFaultLines(test: TrafficTest): readonly string[] {
  const faults: string[] = [];
  for (const { hosts, partners, failure } of failedPaths(test)) {
    for (const id of hosts) {
      for (const partner of partners ?? ['*']) faults.push(`${id} ${partner} ${failure}`);
    }
  }
  return faults;
}

/** Returns the faults of the test before a change as saved state. */
export const captureBaseline = ({ traffic }: CheckContext): SavedState => {
  if (!traffic) return {};
  const { test } = traffic;
  const faults = [...hostFaultLines(test), ...pathFaultLines(test)];
  return baselineState.write({ faults: faults.length > 0 ? faults : undefined });
};

/** Whether the test could not tell if the host's traffic or DNS works. */
const isUnproved = (host: TestedHost): boolean =>
  !isCutOff(host) && (host.notTested !== null || host.dns === 'unknown');

/** Returns the test as if everything worked that had failed before the change, or could not be tested then. */
const withoutOldFaults = (test: TrafficTest, saved: SavedState): TrafficTest => {
  const oldFaults = new Set(baselineState.read(saved).faults);
  const wasAsBad = ({ from, to, result }: TestedPair): boolean => {
    const paths = [`${from} *`, `${to} *`, `${from} ${to}`, `${to} ${from}`];
    const atLeastAsBad = result === 'none' ? ['none'] : ['none', 'lossy', result];
    return paths.some((path) => atLeastAsBad.some((before) => oldFaults.has(`${path} ${before}`)));
  };
  const withoutOldHostFaults = (host: TestedHost): TestedHost => {
    if (oldFaults.has(`${host.id} * none`) && isCutOff(host))
      return { ...host, faults: [], notTested: null, dns: 'ok' };
    if (oldFaults.has(`${host.id} * unknown`) && isUnproved(host))
      return { ...host, notTested: null, dns: 'ok' };
    if (oldFaults.has(`${host.id} * dns`)) return { ...host, dns: 'ok' };
    return host;
  };
  return {
    ...test,
    hosts: test.hosts.map(withoutOldHostFaults),
    pairs: test.pairs.map((pair) =>
      isFailure(pair.result) && wasAsBad(pair) ? { ...pair, result: 'ok' } : pair,
    ),
  };
};

/**
 * Returns the test without the faults of single containers on the hosts that pass `isCompared`. Another check reports
 * those, by comparing the host's containers with the ones that it had before.
 */
export const withoutContainerFaults = (
  test: TrafficTest,
  isCompared: (id: HostAddress) => boolean,
): TrafficTest => ({
  ...test,
  hosts: test.hosts.map((host) =>
    isCompared(host.id) ? { ...host, faults: host.faults.filter((fault) => fault !== 'containers') } : host,
  ),
});

/** Returns the test with only the faults that can hold a change up. */
const withOnlyNewFaults = (test: TrafficTest, saved: SavedState): TrafficTest =>
  withoutContainerFaults(withoutOldFaults(test, saved), () => true);

/** Whether a test shows that the traffic of one host is no worse than before the change. */
export function hasPassedTest(test: TrafficTest, id: HostAddress, saved: SavedState): boolean {
  const { hosts, pairs } = withOnlyNewFaults(test, saved);
  const ofHost = {
    ...test,
    hosts: hosts.filter((host) => host.id === id),
    pairs: pairs.filter(({ from, to }) => from === id || to === id),
  };
  return trafficVerdict(ofHost) === 'ok';
}

export const withoutHosts = (test: TrafficTest, ids: readonly HostAddress[]): TrafficTest => ({
  ...test,
  hosts: test.hosts.filter(({ id }) => !ids.includes(id)),
  pairs: test.pairs.filter(({ from, to }) => !ids.includes(from) && !ids.includes(to)),
});

/** How many faults are named, besides the hosts that are cut off. */
const MAX_TITLES = 4;

type TrafficFault = {
  readonly text: Message;
  readonly on?: HostAddress;
  readonly commands?: readonly string[];
};

/** Describes each fault that a test has found. Where a host shows the cause, `commands` mend it there. */
export const describeTrafficFaults = (
  test: TrafficTest,
  { view }: Pick<CheckContext, 'view'>,
): readonly TrafficFault[] => {
  const pathOf = (id: HostAddress) => trafficPaths(view).find((candidate) => candidate.id === id);
  const cutOffHostFaults = test.hosts.filter(isCutOff).map(({ id, faults }) => {
    const path = pathOf(id);
    const diagnose = () => {
      if (!path) return undefined;
      if (faults.includes('bridge')) return diagnoseBridge(path);
      return diagnoseFirewall({ ...view, traffic: test }, path);
    };
    const cause = diagnose();
    const title = cutOffTitle([id]);
    const text = cause ? msg`${title}. ${cause.because}` : msg`${title}.`;
    return { on: id, text, commands: cause?.commands };
  });
  const containerTitles = test.hosts
    .filter((host) => host.faults.includes('containers') && !isCutOff(host))
    .map(({ id }) => {
      const path = pathOf(id);
      return cutOffContainersTitle(path ? cutOffContainers(path.facts) : [], id);
    });
  const otherTitles = [
    ...failedPaths(test).map(failureTitle),
    ...test.hosts.filter(({ dns }) => isDnsFailure(dns)).map(({ id }) => dnsFailureTitle([id])),
    ...containerTitles,
  ];
  const text = msg`${joinMessages(otherTitles.slice(0, MAX_TITLES), '. ')}. For the cause, run: ${consoleCommand('traffic')}`;
  return otherTitles.length > 0 ? [...cutOffHostFaults, { text }] : cutOffHostFaults;
};

/** Returns a result that describes these faults, with the commands that mend them under it. */
const faultResult = (level: typeof warn, faults: readonly TrafficFault[]) =>
  faults.reduce(
    (result, { on = '', commands = [] }) => withCommands(result, on, commands),
    level(joinMessages(faults.map(({ text }) => text))),
  );

/** Says why a test has not passed although it names no fault: weave has no link between some hosts, or a result is missing. */
export function describeUnproved({ pairs }: TrafficTest): Message {
  const open = pairs.filter(({ result }) => result !== 'ok');
  if (open.length === 0) return 'The traffic test has not passed on every host.';
  const endsOf = (some: readonly TestedPair[]) => new Set(some.flatMap(({ from, to }) => [from, to]));
  const reached = endsOf(pairs.filter(({ result }) => result === 'ok'));
  const isolated = [...endsOf(open)].filter((id) => !reached.has(id));
  const explainsAll = open.every(({ from, to }) => isolated.includes(from) || isolated.includes(to));
  const where = explainsAll
    ? msg`to ${listHosts(isolated)}`
    : msg`between some of ${listHosts([...endsOf(open)])}`;
  return open.some(({ isUnlinked }) => isUnlinked)
    ? msg`No test packet got through ${where}, because weave has no link there.`
    : msg`The traffic ${where} is not known, because its test did not finish.`;
}

const trafficCheck = (id: string, run: (test: TrafficTest, context: CheckContext) => CheckIssue): Check =>
  check(id, 'Containers can reach other hosts', (context) =>
    context.traffic ? run(context.traffic.test, context) : unreadResult('Traffic was not tested yet.'),
  );

/**
 * Warns of faults that the first test of a change finds, after the sentence `summary`. They never block: the change may
 * be what mends them.
 */
export const warnOfTrafficFaults = (summary: string): Check =>
  trafficCheck('traffic-before', (test, context) => {
    if (test.hosts.length === 0) return unchecked('Weave runs nowhere yet, so there is no traffic to test.');
    const faults = describeTrafficFaults(test, context);
    const untested = describeUntested(test);
    if (faults.length > 0)
      return faultResult(warn, [{ text: summary }, ...faults, ...untested.map((text) => ({ text }))]);
    if (untested.length === 0)
      return trafficVerdict(test) === 'ok' ? null : unchecked(describeUnproved(test));
    return warn(joinMessages(["This change can't prove all traffic.", ...untested]));
  });

/**
 * Checks that the traffic has no fault that it didn't have before the change. A host that was left out never blocks: it
 * may need the steps that it has missed, which only a later change can make up for. The end of the change names its faults.
 */
export const trafficAsBefore: Check = trafficCheck('traffic', (test, context) => {
  const { leftOutHosts = [] } = changeState.read(context.saved);
  const testWithNewFaults = withoutHosts(withOnlyNewFaults(test, context.saved), leftOutHosts);
  const faults = describeTrafficFaults(testWithNewFaults, context);
  const untested = describeUntested(testWithNewFaults);
  if (faults.length > 0) return faultResult(block, faults);
  if (untested.length > 0) return inconclusive(joinMessages(untested));
  if (trafficVerdict(test) === 'ok') return null;
  const failed = test.hosts.filter(
    ({ id }) => leftOutHosts.includes(id) && !hasPassedTest(test, id, context.saved),
  );
  const exception = failed.length > 0 ? msg`, apart from that of ${listHosts(failed)}` : '';
  return unchecked(msg`Traffic is no worse than before the change${exception}.`);
});

/** The hosts after whose start the traffic still had a fault from before the change. */
const oldFaultState = defineState({ hosts: listField('traffic-as-before') });

export const failedAsBefore = (saved: SavedState, id: HostAddress): boolean =>
  oldFaultState.read(saved).hosts?.includes(id) === true;

/** Notes whether the test of a host, which has no new fault, still shows an old one. */
export function captureOldFaults(context: CheckContext, id: HostAddress): SavedState {
  const test = context.traffic && withoutContainerFaults(context.traffic.test, () => true);
  const pairs = test?.pairs.filter(({ from, to }) => from === id || to === id) ?? [];
  if (!test || describeTrafficFaults({ ...test, pairs }, context).length === 0) return {};
  return oldFaultState.write({ hosts: [...(oldFaultState.read(context.saved).hosts ?? []), id] });
}
