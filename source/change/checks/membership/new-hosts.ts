import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { hasJoined } from '../../../cluster/members/signs.ts';
import { type HostFacts, hasDataVolume } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { NEWER_API_SINCE, NEWEST_VERSION } from '../../../host/release.ts';
import {
  configuredPeerName,
  hostSpecificSettings,
  NEW_MACHINE_ID_COMMANDS,
} from '../../../host/startup/startup-settings.ts';
import { isWeaveAddress } from '../../../remote/weave.ts';
import { hasRing } from '../../../weave/peer-report.ts';
import { type Check, type CheckContext, check, mandatory, mandatoryCheck, onlyInPlan } from '../check.ts';
import { existingUnitsUsable } from '../config/unit-files.ts';
import { checkHostFacts, hostsWhere, lookUpHost, readableHosts } from '../host-lookup.ts';
import {
  checkEachHost,
  clocksInSync,
  dockerRuns,
  hasRootAndTools,
  hostsReachable,
  leftoversIssue,
  titleSubject,
} from '../hosts.ts';
import { connectionLimitAllows } from '../network/connection-limit.ts';
import type { PeerEntries } from '../network/network.ts';
import { peerEntriesResolve, portsOpen } from '../network/network.ts';
import { warnOfClosedVxlanPort } from '../network/transport.ts';
import { answeringPeerReports } from '../reports.ts';
import { block, type CheckIssue, inconclusive, warn, withCommands, wrongChange } from '../result.ts';
import { canMakeBridge } from '../service/bridge.ts';
import { scriptsInUse } from '../service/installation.ts';
import type { CopySourceLookup } from '../service/obstacles.ts';
import { willStartWithCopy } from '../service/start.ts';
import { majorityCanFound, missingFounders, withAdviceIfTooFew } from './founders.ts';

// Checks of new `hosts` before their first start of weave. `members` are the peers of the cluster that they join, and
// are empty if the hosts form a new cluster.

const VERSION_CHECK_ID = 'weave-version';
const VERSION_CHECK_TITLE = 'The same version of weave is installed';

/**
 * Checks that the new hosts will have a weave version that the members run. The caller runs it on the hosts as
 * they will be after the weave script was copied to them, so it fails only if no member has a script to copy.
 */
const hasVersionOfPeers = (hosts: readonly HostAddress[], members: readonly HostAddress[]): Check =>
  checkEachHost(hosts, VERSION_CHECK_ID, VERSION_CHECK_TITLE, (context, id) => {
    const running = answeringPeerReports(context, members).map(({ report }) => report.version);
    if (running.length === 0) return inconclusive('No peer tells its version.');
    // The version of a member's script fits, too. It differs from the running one if WEAVE_VERSION is set.
    const fitting = [...running, ...scriptsInUse(members)(context).map(({ version }) => version)];
    return checkHostFacts(context, id, ({ scriptVersion: installed }) => {
      if (installed.known && fitting.includes(installed.value)) return null;
      const versions = [...new Set(running)].join(' or ');
      return msg`${hostRef(id)} needs the script of weave ${versions}, and no peer has one to copy. Install it there first.`;
    });
  });

/** Checks that all hosts of a new cluster will have the same version of weave. */
const haveSameVersion = (hosts: readonly HostAddress[]): Check =>
  checkEachHost(hosts, VERSION_CHECK_ID, VERSION_CHECK_TITLE, (context, id) =>
    checkHostFacts(context, id, ({ scriptVersion: installed }) => {
      const [first] = readableHosts(context, hosts).flatMap((host) => {
        const version = lookUpHost(context, host).lastFacts?.scriptVersion;
        return version?.known ? { host, version: version.value } : [];
      });
      const advice = first
        ? msg`To give all hosts the same, run create with --from ${first.host}.`
        : `To install it, run create with --download ${NEWEST_VERSION} or --from FILE.`;
      if (!installed.known) {
        const withoutWeave = hostsWhere(context, hosts, ({ scriptVersion }) => !scriptVersion.known);
        return msg`Weave is not installed on ${listHosts(withoutWeave)}. ${advice}`;
      }
      if (installed.value === first?.version) return null;
      return msg`${hostRef(id)} has weave ${installed.value}, others ${first?.version}. ${advice}`;
    }),
  );

/** Returns advice about old weave data on a host. It never advises to reset a weave that runs. */
const resetAdvice = (context: CheckContext, id: HostAddress): string => {
  if (lookUpHost(context, id).report === null) return 'If nobody needs it: weave reset --force there.';
  return 'Weave runs there and uses it.';
};

/**
 * Checks that nothing of an earlier weave is on the hosts, because it would bring its old name and addresses
 * with it. A host that has joined the `members` already keeps what it has.
 */
const noLeftovers = (hosts: readonly HostAddress[], members: readonly HostAddress[]): Check =>
  checkEachHost(hosts, 'clean', msg`${titleSubject(hosts)} has nothing of an earlier weave`, (context, id) =>
    members.length > 0 && hasJoined(context.view, id)
      ? null
      : leftoversIssue(context, id, ` ${resetAdvice(context, id)}`),
  );

/** Returns an issue if the new host `id` shares a host-specific setting or its machine id with the host `other`. */
function sharedIdentityIssue(
  id: HostAddress,
  facts: HostFacts,
  other: HostAddress,
  otherFacts: HostFacts | null,
): CheckIssue {
  const taken = otherFacts ? hostSpecificSettings(otherFacts) : [];
  const duplicate = hostSpecificSettings(facts).find((setting) =>
    taken.some(({ name, value }) => name === setting.name && value === setting.value),
  );
  if (duplicate)
    return msg`${hostRef(id)} has the same ${duplicate.name} as ${hostRef(other)}. Change it on ${hostRef(id)} first.`;

  // The machine id matters only if weave derives the peer name from it.
  if (configuredPeerName(facts) !== null) return null;
  const { machineId } = facts;
  if (!machineId.known)
    return inconclusive(msg`The machine id of ${hostRef(id)} is not known: ${machineId.because}.`);
  if (!otherFacts?.machineId.known)
    return inconclusive(msg`The machine id of ${hostRef(other)} is not known.`);
  if (otherFacts.machineId.value !== machineId.value) return null;
  const because = msg`${hostRef(id)} is a clone of ${hostRef(other)}: same machine id. Give ${hostRef(id)} a new one first.`;
  return withCommands(block(because), id, NEW_MACHINE_ID_COMMANDS);
}

/**
 * Checks that each new host has its own machine id, host-specific settings and host name. Weave derives the peer name
 * from the machine id, unless it is given one.
 */
const hasUniqueIdentity = (hosts: readonly HostAddress[], members: readonly HostAddress[]): Check => {
  const title = msg`${titleSubject(hosts)} has a machine id and name of its own`;
  return checkEachHost(hosts, 'unique-host', title, (context, id) => {
    // Each pair of new hosts is compared only once.
    const earlierNewHosts = hosts.slice(0, hosts.indexOf(id));
    const others = readableHosts(context, [...members, ...earlierNewHosts]);
    return checkHostFacts(context, id, (facts) => {
      for (const other of others) {
        const issue = sharedIdentityIssue(id, facts, other, lookUpHost(context, other).lastFacts);
        if (issue !== null) return issue;
      }
      const { hostname } = facts;
      const namesakes = others.filter((other) => {
        const { report, lastFacts } = lookUpHost(context, other);
        return (report?.nickname ?? lastFacts?.hostname) === hostname;
      });
      if (namesakes.length === 0) return null;
      return warn(msg`${listHosts([...namesakes, id])} have the same host name, ${hostname}.`);
    });
  });
};

export const weaveRunsNowhere = (ids: readonly HostAddress[]): Check =>
  checkEachHost(ids, 'nothing-runs', 'Weave runs on no host yet', (context, id) => {
    const { report } = lookUpHost(context, id);
    if (report !== null) {
      const running = answeringPeerReports(context, ids);
      if (running.some((peer) => hasRing(peer.report))) {
        const advice = msg`To add a peer to that cluster: ${consoleCommand('add', 'HOST')}.`;
        return wrongChange(msg`Weave on ${listHosts(running)} belongs to a cluster already. ${advice}`);
      }
      const advice = msg`To finish that cluster: ${consoleCommand('prime', hostRef(running[0]?.id))}.`;
      return withAdviceIfTooFew(
        context,
        wrongChange(msg`Weave runs on ${listHosts(running)} already, and has no addresses yet. ${advice}`),
      );
    }
    return checkHostFacts(context, id, ({ unit, container }) => {
      if (!container.known)
        return inconclusive(msg`Whether weave runs on ${hostRef(id)} is not known: ${container.because}.`);
      const isActive = unit.known && ['active', 'activating'].includes(unit.value.active);
      if (container.value.status === 'running' || isActive)
        return msg`Weave runs on ${hostRef(id)} already. Stop it first.`;
      return null;
    });
  });

/**
 * Checks that the hosts have no data volume (weavedb) of an earlier weave. With it, weave would start as its former
 * peer, and the others would adopt its address allocations. A running weave without allocated addresses passes.
 */
export const hasNoOldWeaveData = (...hosts: readonly HostAddress[]): Check => {
  const title = msg`${titleSubject(hosts)} has no data of an earlier weave`;
  return checkEachHost(hosts, 'no-ring-data', title, (context, id) => {
    const { report } = lookUpHost(context, id);
    const runsWithoutAllocations = report !== null && !report.ipam?.entries.length;
    if (runsWithoutAllocations) return null;
    return checkHostFacts(context, id, (facts) => {
      const volume = hasDataVolume(facts);
      if (volume === undefined)
        return inconclusive(msg`Whether ${hostRef(id)} has old weave data (weavedb) is not known.`);
      return volume ? msg`${hostRef(id)} has weave data (weavedb). ${resetAdvice(context, id)}` : null;
    });
  });
};

/** Checks that each text is an address that weave accepts for a peer. */
export const addressesValid = (texts: readonly string[]): Check =>
  mandatoryCheck('plain-address', 'Weave can take the address', () => {
    const invalid = texts.find((text) => !isWeaveAddress(text));
    return invalid === undefined ? null : `Weave can't take the address ${JSON.stringify(invalid)}.`;
  });

/**
 * Returns a check that warns if the config has only one host, because a host that starts alone makes its own cluster at
 * once.
 */
export const warnIfSingleHost = (ids: readonly HostAddress[]): Check =>
  check('alone', 'All peers are in the config', () => {
    if (ids.length !== 1) return null;
    return warn(
      msg`${listHosts(ids)} is the only host in the config. Add the others first, if there are any.`,
    );
  });

const CREATE_WITH_NEWER_WEAVE = msg`Create the cluster with weave ${NEWER_API_SINCE} or later: ${consoleCommand('create', '--download', NEWEST_VERSION)}.`;

/**
 * Returns the checks that the new `hosts` are ready for their first start of weave. `members` already run weave,
 * `copySource` returns the host whose files are copied, and `entries` says how PEERS will name each host.
 * A `mandatory` check can't be overridden. An `onlyInPlan` check needs facts that routine polling doesn't read.
 */
export const readyForWeave = (
  hosts: readonly HostAddress[],
  copySource: CopySourceLookup,
  members: readonly HostAddress[],
  entries: PeerEntries,
): readonly Check[] => [
  // Nothing else can be checked without the new host. A new cluster can do without a minority of its hosts.
  members.length > 0 ? mandatory(hostsReachable(hosts)) : majorityCanFound(hosts, entries),
  onlyInPlan(hasRootAndTools(hosts)),
  dockerRuns(...hosts),
  {
    ...onlyInPlan(members.length > 0 ? hasVersionOfPeers(hosts, members) : haveSameVersion(hosts)),
    // If this fails, the checks of later steps are not run in advance: they would fail for the same cause.
    precedesLookAhead: true,
  },
  noLeftovers(hosts, members),
  hasUniqueIdentity(hosts, members),
  ...willStartWithCopy(hosts, copySource, members.length > 0 ? undefined : CREATE_WITH_NEWER_WEAVE),
  canMakeBridge(hosts, copySource, { isNewCluster: members.length === 0 }),
  peerEntriesResolve(hosts, members, entries),
  clocksInSync([...members, ...hosts]),
  connectionLimitAllows(hosts, members, copySource),
  portsOpen(hosts, members, entries, (context) =>
    members.length > 0 ? [] : missingFounders(context, hosts, entries),
  ),
  warnOfClosedVxlanPort(hosts, members, entries),
  existingUnitsUsable(hosts, members),
];
