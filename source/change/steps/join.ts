import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { pathOnHost, withLayoutOf } from '../../cluster/host-layout.ts';
import { listEntryFor, matchListStyle } from '../../cluster/members/list-entries.ts';
import { leftoverHosts, undecidedPeers } from '../../cluster/members/queries.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { clusterHealthy, clusterSettled, sameRing } from '../checks/addresses/addresses.ts';
import { type Check, type CheckContext, checkOfHost, mandatory, onlyInPlan } from '../checks/check.ts';
import { peerListOmitsSelf } from '../checks/config/config-copy.ts';
import { canWriteCopiedFile } from '../checks/config/copied-files.ts';
import { describeApiVersions } from '../checks/config/docker-api.ts';
import { copyHasClusterPassword } from '../checks/config/encryption.ts';
import { hasHostSpecificValues } from '../checks/config/host-specific-values.ts';
import { copyHasRunningSettings } from '../checks/config/running-settings.ts';
import { copyHasClusterRange, hasUnitDependencies, peersComeFromFile } from '../checks/config/startup.ts';
import { newUnitsCanStart, unitsReadEnvironmentFile } from '../checks/config/unit-files.ts';
import {
  factsOfHosts,
  firstPeerList,
  lookUpHost,
  resolvePeerList,
  UNKNOWN_HOST,
  withoutLeftOutHosts,
} from '../checks/host-lookup.ts';
import { hostsReachable } from '../checks/hosts.ts';
import { addressesValid, readyForWeave } from '../checks/membership/new-hosts.ts';
import { allPeerListsEditable, peerListsComplete } from '../checks/membership/peer-lists.ts';
import { unlessOnlyPeer, warnOfAbsentPeers } from '../checks/membership/peers.ts';
import { fastdpWorksOnNewHosts } from '../checks/network/fastdp.ts';
import { linkedWithAllPeers } from '../checks/network/links.ts';
import { checkRule } from '../checks/reports.ts';
import { scriptsInUse } from '../checks/service/installation.ts';
import { unitRuns } from '../checks/service/service.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { asBatch } from './builders.ts';
import { installWeave } from './install-weave.ts';
import { configureNewHostSteps, type NewHost, newHostStarts, newHostTurn } from './new-host.ts';
import type { AddressChoice } from './peer-entries.ts';
import { entriesForJoining } from './peer-entries.ts';
import { connectStep, savedEntry } from './peer-lists.ts';
import { hostAddresses, requireHost, type Step } from './step.ts';
import type { Turn } from './turn.ts';

// New hosts join a cluster by getting weave and a copy of one member's unit and environment files, and then starting.
// PEERS has an "entry" for each host, which may differ from its SSH address.

/** The input of `joinCluster`: which hosts join which cluster. */
type JoinRequest = {
  /** The id of the run. */
  readonly run: string;
  /** The peers that the new hosts must link with. The first one that answers is the source of their files. */
  readonly members: readonly HostConfig[];
  readonly newHosts: readonly HostConfig[];
  /** A peer that the same change removes. If it is among `members`, the new hosts list it until its removal. */
  readonly leaving?: HostAddress;
  readonly addressChoice: AddressChoice;
};

/** The hosts that take part in a join, as worked out from a `JoinRequest`. */
type Join = {
  /** The new hosts, with the paths that they will have. */
  readonly hosts: readonly HostConfig[];
  readonly memberIds: readonly HostAddress[];
  /** The peers after the change: the members and the new hosts, without `leaving`. */
  readonly finalIds: readonly HostAddress[];
  readonly leaving: HostAddress | undefined;
  /** The member whose paths the new hosts get. */
  readonly memberWithUnit: HostConfig | undefined;
  /** Returns the member whose files are copied. Checks call it when they run, since it depends on who answers. */
  readonly chooseCopySource: (context: CheckContext) => HostAddress | null;
};

/** Returns the first member whose weave answers and that has an environment file. */
const findCopySource = (context: CheckContext, memberIds: readonly HostAddress[]): HostAddress | null =>
  withoutLeftOutHosts(context, memberIds).find((id) => {
    const { report, facts } = lookUpHost(context, id);
    return report !== null && facts?.file.state === 'there';
  }) ?? null;

/** Returns a new host with the member whose files it gets: the one that the pre-check saved, or else the first. */
const joinerFor = ({ hosts, memberIds }: Join, id: HostAddress, saved: SavedState): NewHost => {
  const savedSource = memberIds.find((member) => member === changeState.read(saved).copySource);
  const source = savedSource ?? memberIds[0] ?? UNKNOWN_HOST;
  return { host: requireHost(hosts, id), source, isOneOfSeveral: hosts.length !== 1 };
};

/**
 * Returns PEERS of the members with the `added` entries and any member that is missing, and without the host
 * `leaving`. Existing entries keep their spelling.
 */
const nextPeerList = (
  context: CheckContext,
  memberIds: readonly HostAddress[],
  added: ReadonlyMap<HostAddress, string>,
  leaving: HostAddress | undefined,
): readonly string[] => {
  // An undecided host must neither gain nor lose a list, since their number tells whether it is a member.
  const listedByAdded = resolvePeerList(context, firstPeerList(context, [...added.keys()]));
  const settled = memberIds.filter((id) => !undecidedPeers(context.view).includes(id));
  const kept = memberIds.filter((id) => settled.includes(id) || listedByAdded.includes(id));
  const list = [...new Set(firstPeerList(context, settled))];
  const hosts = resolvePeerList(context, list);
  const missing = [...kept, ...added.keys()].filter((id) => id !== leaving && !hosts.includes(id));
  // One more list could make a leftover a member again.
  const leftovers = leftoverHosts(context.view).filter((id) => !added.has(id));
  const leftOut = [leaving, ...memberIds.filter((id) => !kept.includes(id)), ...leftovers];
  return [
    ...list.filter((_, index) => !leftOut.includes(hosts[index])),
    ...missing.map((id) => added.get(id) ?? listEntryFor(context.view, id, [...added.values()])),
  ];
};

/**
 * Returns the PEERS that a new host starts with. The host omits itself if the cluster has several members, and the
 * member whose files it gets omits itself, too.
 */
const initialPeerList = (
  { memberIds, finalIds, leaving }: Join,
  context: CheckContext,
  { host, source }: NewHost,
  saved: SavedState,
) => {
  const finalList = changeState.read(saved).peerList ?? finalIds;
  // A leaving member still runs when the new host starts, so it is listed for now.
  const leavingEntries = memberIds.filter((id) => id === leaving).map((id) => listEntryFor(context.view, id));
  const isOmitted = (entry: string) => {
    const isOwnEntry = entry === savedEntry(saved, host.address);
    return isOwnEntry && memberIds.length !== 1 && peerListOmitsSelf(context, source);
  };
  return [...finalList, ...leavingEntries].filter((entry) => !isOmitted(entry));
};

/** Returns a new host's PEERS entry as saved state, unless it equals the address. Several hosts get a key each. */
const saveEntry = ({ hosts }: Join, id: HostAddress, entry: string): SavedState => {
  const newEntry = entry === id ? undefined : entry;
  return hosts.length === 1 ? changeState.write({ newEntry }) : changeState.write({ newEntry }, id);
};

/** Returns the checks of all new hosts. With several hosts, the id of each check includes its host. */
const onEachHost = ({ hosts }: Join, checksOf: (host: HostConfig) => readonly Check[]): readonly Check[] =>
  hosts.flatMap((host) =>
    checksOf(host).map((check) => (hosts.length === 1 ? check : checkOfHost(host.address, check))),
  );

/**
 * Checks that a new host has the programs and files that the copied unit uses. If the config gives the host its own
 * path for the weave script, the member's path is not required.
 */
const dependencyCheck = ({ memberWithUnit, chooseCopySource }: Join, host: HostConfig): Check => {
  // `detect` lists the settings that the config leaves open.
  const hasOwnScriptPath = !host.detect?.includes('weave');
  const isNotRequired = (path: string) =>
    hasOwnScriptPath && path === pathOnHost(memberWithUnit?.weave ?? '', memberWithUnit?.layout?.root);
  return hasUnitDependencies(chooseCopySource, host.address, isNotRequired);
};

/** Returns the checks that a new host can take the unit and the environment file that it will get. */
const copyChecks = (join: Join, host: HostConfig): readonly Check[] => {
  const { chooseCopySource } = join;
  // A `siteUnit` is a unit from the config, which the host gets in place of a copied one.
  const unitChecks = host.siteUnit
    ? [unitsReadEnvironmentFile([host]), newUnitsCanStart([host])]
    : [dependencyCheck(join, host), copyHasClusterRange(chooseCopySource)];
  return [
    ...unitChecks,
    // `precedesLookAhead`: if this fails, the plan omits the failures that it would cause in later steps.
    { ...onlyInPlan(hasHostSpecificValues(chooseCopySource, host, 'launch')), precedesLookAhead: true },
    // With null as the source, only the new host's side of the copy is checked.
    canWriteCopiedFile(null, host.address, host.environmentFile),
  ];
};

/**
 * Returns the checks and steps from which a procedure builds a change that adds hosts. Its first step, the pre-check,
 * runs the checks and calls `saveState`. The later steps are built from that `saved` state.
 *
 * Put `configure` before every step that changes a peer or starts weave: a change that is interrupted before all files
 * are copied starts from the beginning when it is resumed.
 */
export const joinCluster = ({ run, members, newHosts, leaving, addressChoice }: JoinRequest) => {
  // The new hosts get the same paths as a member that has a unit.
  const memberWithUnit = members.find(({ layout }) => layout?.hasUnit);
  const hosts = newHosts
    .map((host) => withLayoutOf(host, memberWithUnit))
    .map((host): HostConfig => ({ ...host, layout: host.layout && { ...host.layout, isJoining: true } }));
  const memberIds = hostAddresses(members);
  const newIds = hostAddresses(hosts);
  const finalIds = [...memberIds, ...newIds].filter((id) => id !== leaving);
  const peerEntries = entriesForJoining(memberIds, hosts, addressChoice);
  const chooseCopySource = (context: CheckContext) => findCopySource(context, memberIds);
  const install = installWeave({
    run,
    hosts,
    peers: members,
    rightScripts: scriptsInUse(memberIds),
    chooseCopySource,
  });
  const join: Join = { hosts, memberIds, finalIds, leaving, memberWithUnit, chooseCopySource };
  const configureGroup = {
    id: 'configure',
    title: () => msg`Configure ${listHosts(newIds)}`,
    label: () => msg`configure ${listHosts(newIds)}`,
  };
  return {
    /** The new hosts, with the paths that they will have. */
    hosts,
    /** The checks that the cluster can take new peers. */
    clusterChecks: [
      ...warnOfAbsentPeers(memberIds),
      ...clusterHealthy(memberIds, mandatory(sameRing(memberIds))),
      peersComeFromFile(memberIds),
      peerListsComplete(memberIds, { joining: newIds }),
    ],
    /** The checks that the new hosts are clean, and that weave will start and link there with the copied files. */
    hostChecks: install.preconditions([
      addressesValid(newIds),
      checkRule(passwordRule, memberIds),
      copyHasClusterPassword(chooseCopySource, memberIds),
      copyHasRunningSettings(chooseCopySource, memberIds),
      ...readyForWeave(newIds, chooseCopySource, memberIds, peerEntries),
      fastdpWorksOnNewHosts(newIds, memberIds, peerEntries),
      ...onEachHost(join, (host) => copyChecks(join, host)),
      allPeerListsEditable(memberIds),
    ]),
    /** Returns the lines of the plan that say which addresses the new hosts have, and what is installed. */
    describe: (context: CheckContext) => [
      ...peerEntries.describe(context),
      ...install.describe(context),
      ...describeApiVersions(context, newIds),
    ],
    /** The peers whose absence the pre-check saves. */
    expects: { hosts: memberIds, answer: 'weave' } as const,
    /** Returns what the pre-check saves. */
    saveState: (context: CheckContext): SavedState => {
      const memberFacts = factsOfHosts(context, memberIds);
      const entryOf = (id: HostAddress) =>
        matchListStyle(context.view, peerEntries.chosen(context, id), memberFacts);
      const added = new Map(newIds.map((id) => [id, entryOf(id)]));
      return Object.assign(
        changeState.write({
          peerList: nextPeerList(context, memberIds, added, leaving),
          copySource: chooseCopySource(context),
        }),
        install.saveState(context),
        ...[...added].map(([id, entry]) => saveEntry(join, id, entry)),
      );
    },
    /**
     * Returns the steps that install weave where it is missing, and write the files of all new hosts, each with
     * the whole list of peers.
     */
    configure: (saved: SavedState): readonly Step[] => [
      ...install.steps(saved),
      ...newIds
        .map((id) => joinerFor(join, id, saved))
        .flatMap((joiner) =>
          configureNewHostSteps(
            run,
            joiner,
            (context) => initialPeerList(join, context, joiner, saved),
            configureGroup,
          ),
        ),
    ],
    /**
     * Returns the checks that the configured hosts will start and link; warnings count as passed. They guard an
     * irreversible step between `configure` and `start`, such as the removal of the dead peer that is being replaced.
     */
    startChecks: (saved: SavedState): readonly Check[] =>
      onEachHost(join, ({ address }) => [
        checkOfHost(address, hostsReachable([address])),
        ...newHostStarts(joinerFor(join, address, saved), memberIds),
      ]),
    /** Returns the turns that start the new hosts one after the other. Each must link with the earlier ones, too. */
    start: (
      saved: SavedState,
      extraFields: Partial<Pick<Step, 'preconditions' | 'saveState'>> = {},
    ): readonly Turn[] =>
      newIds.map((id, index) => {
        const joiner = joinerFor(join, id, saved);
        const peersToLinkWith = [...memberIds, ...newIds.slice(0, index)];
        const preconditions = [...(extraFields.preconditions ?? [])];
        // Until weave is installed, the location of its script is only assumed. So check the copied unit again.
        const installsWeave = install.steps(saved).length > 0;
        if (installsWeave && !joiner.host.siteUnit) preconditions.push(dependencyCheck(join, joiner.host));
        return newHostTurn(joiner, peersToLinkWith, { ...extraFields, preconditions });
      }),
    /** Returns the steps that make the peers that stay connect to the new hosts. */
    connect: (saved: SavedState): readonly Step[] => {
      const newEntries = newIds.map((id) => savedEntry(saved, id));
      const staying = members.filter(({ address }) => address !== leaving);
      return asBatch(
        'connect',
        staying.map((peer) => connectStep(peer, ...newEntries)),
      );
    },
    /** The checks that the new hosts and the peers that stay are one cluster. */
    finalChecks: [
      ...onEachHost(join, ({ address }) => {
        const others = finalIds.filter((id) => id !== address);
        return [unitRuns(address), unlessOnlyPeer(others, linkedWithAllPeers(address, others))];
      }),
      ...clusterSettled(finalIds),
    ],
  };
};
