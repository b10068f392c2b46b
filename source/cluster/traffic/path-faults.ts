import { groupsBy, largestFirst } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import type { BlockingVerdict, BridgeFacts } from '../../host/bridge-facts.ts';
import { knownValue } from '../../host/facts/known.ts';
import { type HostFacts, isContainerRunning, trafficPathOf } from '../../host/host-facts.ts';
import { currentReading, currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { staleFlows } from '../transport.ts';
import { deadNames } from './dead-names.ts';
import type { PathFault, TestedHost } from './traffic-test.ts';

// Finds faults that block containers' traffic by inspecting each host, without sending packets. The last traffic test,
// which did send packets, can overrule a suspected firewall fault. This file also lists the peers that remain in doubt:
// those that still need a test, or that have changed since the test.

/** The state of what containers' packets pass through on the host `id`, such as weave's bridge and the firewall. */
export type TrafficPath = BridgeFacts & { readonly id: HostAddress; readonly facts: HostFacts };

type Peers = Pick<ClusterView, 'peers'>;
/** The peers, and the last traffic test. */
export type Tested = Pick<ClusterView, 'peers' | 'traffic'>;

/** Returns the facts of a host if they were read since its weave last started or stopped; otherwise null. */
export const currentFacts = (host: HostState): HostFacts | null => {
  const reading = currentReading(host);
  return reading?.kind === 'facts' ? reading.facts : null;
};

/** Whether weave is starting, so that its bridge and its rules may not be there yet. */
export const isUnitStarting = ({ unit }: HostFacts): boolean =>
  unit.known && unit.value.active === 'activating';

/**
 * Returns the paths of the peers whose weave runs.
 * A stopped weave has its own finding, and its next start sets up the path.
 */
export const trafficPaths = memoize(({ peers }: Peers): readonly TrafficPath[] =>
  peers.flatMap(({ id, host }) => {
    const facts = currentReport(host)?.ready ? currentFacts(host) : null;
    return facts && !isUnitStarting(facts) ? { ...trafficPathOf(facts), id, facts } : [];
  }),
);

/** Returns the MTU of a host's bridge; null if it has none, or that is not known. */
export const bridgeMtu = ({ bridge }: Pick<BridgeFacts, 'bridge'>): number | null =>
  bridge.known && bridge.value.state !== 'missing' ? bridge.value.mtu : null;

/** Returns the hosts grouped by the MTU of their bridge, the most common first. */
export const groupByMtu = memoize((view: Peers) =>
  groupsBy(
    trafficPaths(view).filter((path) => bridgeMtu(path) !== null),
    bridgeMtu,
  ).sort(largestFirst),
);

/** The share of the connection tracking table from which it counts as nearly full. */
const NEARLY_FULL = 0.9;

/** Returns the names of a host's running containers whose link to the bridge is gone, down or unplugged. */
export const cutOffContainers = ({ containers }: HostFacts): readonly string[] => {
  const { attached = [], detached = [] } = knownValue(containers) ?? {};
  return [...attached.filter(({ brokenLink }) => brokenLink), ...detached].map(({ name }) => name);
};

/** Returns how a host's FORWARD chain seems to drop all packets between containers; null if it doesn't. */
export const blockingVerdict = ({ firewall }: BridgeFacts): BlockingVerdict | null =>
  firewall.known && (firewall.value.kind === 'policy' || firewall.value.kind === 'rule')
    ? firewall.value
    : null;

const testedHosts = memoize(({ traffic }: Tested) => new Map(traffic?.hosts.map((host) => [host.id, host])));

/** Whether the firewall of a host has other rules now than in the last test. */
export const hasNewRules = (view: Tested, { id, rulesDigest }: TrafficPath): boolean => {
  const testedDigest = testedHosts(view).get(id)?.rulesDigest;
  return rulesDigest !== undefined && testedDigest !== undefined && testedDigest !== rulesDigest;
};

/** Returns what the last test has found on a host, if its firewall is known to be the same as then. */
export const testOfRules = (view: Tested, { id, rulesDigest }: TrafficPath): TestedHost | undefined => {
  const tested = testedHosts(view).get(id);
  return rulesDigest !== undefined && tested?.rulesDigest === rulesDigest ? tested : undefined;
};

/** Whether packets have got through rules that seem to drop them: a test of the same rules ended without this fault. */
const isDisprovedByTest = (view: Tested, path: TrafficPath, fault: PathFault): boolean => {
  const tested = testOfRules(view, path);
  return tested !== undefined && !tested.faults.includes(fault);
};

/** The check for each kind of fault that a host shows without a traffic test. */
const hasFault: Readonly<Record<PathFault, (path: TrafficPath, view: Tested) => boolean>> = {
  bridge: ({ bridge, routerLinkFaults, facts }) => {
    if (!bridge.known) return false;
    // A missing bridge counts only if weave's container is seen to run. Otherwise the SSH session may just be in
    // another network namespace than weave.
    const isGone = bridge.value.state === 'missing' && isContainerRunning(facts);
    return isGone || bridge.value.state === 'down' || routerLinkFaults.length > 0;
  },
  firewall: (path, view) => blockingVerdict(path) !== null && !isDisprovedByTest(view, path, 'firewall'),
  containers: ({ facts }) => cutOffContainers(facts).length > 0,
  // The firewall drops the containers' queries to weaveDNS.
  lookups: (path, view) => path.droppedLookups !== undefined && !isDisprovedByTest(view, path, 'lookups'),
  // The kernel has outdated forwarding entries of weave, which cut off running containers.
  flows: ({ id }, view) => staleFlows(view).some((host) => host.id === id),
  // weaveDNS has a name that leads nowhere.
  names: ({ id }, view) => deadNames(view).some(({ host }) => host === id),
  conntrack: ({ conntrack }) =>
    conntrack.known && conntrack.value.max > 0 && conntrack.value.count >= conntrack.value.max * NEARLY_FULL,
  mtu: (path, view) => {
    const [_mostCommon, ...otherGroups] = groupByMtu(view);
    return otherGroups.some((group) => group.includes(path));
  },
};

export const hostsWithFault = (view: Tested, fault: PathFault): readonly TrafficPath[] =>
  trafficPaths(view).filter((path) => hasFault[fault](path, view));

/**
 * Returns the peers that need a traffic test, because their packet filter can't be judged from its rules. A test sent
 * from an address outside weave's range (`isStandIn`) doesn't count: rules for container addresses don't match it.
 */
export const untestedFilters = memoize((view: Tested): readonly TrafficPath[] =>
  trafficPaths(view).filter((path) => {
    const tested = testOfRules(view, path);
    const wasTested = tested !== undefined && tested.notTested === null;
    const wasTestedWithWeaveAddress = wasTested && !tested.isStandIn;
    return path.unjudgedFilters.length > 0 && !wasTestedWithWeaveAddress;
  }),
);

/** The faults that make a test outdated if they appear after it. */
const OUTDATING_FAULTS: readonly PathFault[] = [
  'bridge',
  'firewall',
  'lookups',
  'containers',
  'names',
  'flows',
];

const hasNewFault = (view: Tested, path: TrafficPath): boolean => {
  const tested = testedHosts(view).get(path.id);
  if (tested === undefined) return false;
  return OUTDATING_FAULTS.some((fault) => !tested.faults.includes(fault) && hasFault[fault](path, view));
};

/** Returns the peers for which the last test is outdated: their rules have changed, or they show a new fault. */
export const changedSinceTest = memoize((view: Tested): readonly TrafficPath[] =>
  trafficPaths(view).filter((path) => hasNewRules(view, path) || hasNewFault(view, path)),
);
