import { consoleCommand, hostRef, joinMessages, msg, shellRef } from '../../base/text/message.ts';
import { unitRule } from '../../cluster/rules/consistency-rules.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { downloadUrl, type Release } from '../../host/release.ts';
import { typedWeave } from '../../remote/typed-line.ts';
import { unitFirstStart, unitName } from '../../remote/unit.ts';
import type { ScriptSource } from '../../remote/upgrade.ts';
import { clusterSettled } from '../checks/addresses/addresses.ts';
import {
  enoughPeersForQuorum,
  everyAddressOwned,
  noOtherRing,
  peersKnowOwnAddress,
  startedWithAllPeers,
} from '../checks/addresses/prime.ts';
import {
  type Check,
  type CheckContext,
  combineChecks,
  mandatory,
  onlyInPlan,
  readsOn,
} from '../checks/check.ts';
import { describeApiVersions } from '../checks/config/docker-api.ts';
import {
  hostWithMostSettings,
  noPeerEntryDropped,
  noSettingLost,
  sameEnvironmentFiles,
} from '../checks/config/new-cluster-files.ts';
import {
  captureTransport,
  describeTransport,
  withTransport,
} from '../checks/config/new-cluster-transport.ts';
import { peersComeFromFile, unitReadsPeerList } from '../checks/config/startup.ts';
import { newUnitsCanStart, unitsReadEnvironmentFile } from '../checks/config/unit-files.ts';
import { factsOfHosts, readableHosts, UNKNOWN_HOST, withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { canRunAsRoot, hostsReachable } from '../checks/hosts.ts';
import {
  captureUnlinkedFounders,
  describeUnlinkedFounders,
  majorityLinked,
  missingFounders,
  unlinkedFounders,
  withoutFounders,
} from '../checks/membership/founders.ts';
import {
  addressesValid,
  hasNoOldWeaveData,
  readyForWeave,
  warnIfSingleHost,
  weaveRunsNowhere,
} from '../checks/membership/new-hosts.ts';
import { fileListsPeers } from '../checks/membership/peer-lists.ts';
import {
  allPeersAnswer,
  peerNamesUnique,
  sameNetworkSettings,
  weaveAnswers,
} from '../checks/membership/peers.ts';
import { checkRule } from '../checks/reports.ts';
import { warn } from '../checks/result.ts';
import { capturePriming, hasFinishedStart, startsOrAwaitsQuorum } from '../checks/service/first-start.ts';
import { unitCanBeEnabled, unitLoaded } from '../checks/service/service.ts';
import { scriptWorks, willStillStart } from '../checks/service/start.ts';
import type { Checklist, ProcedureInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { changeState } from '../saved-state.ts';
import { asBatch, checkStep, finalCheck, preCheck, step } from '../steps/builders.ts';
import { copyEnvironmentFileStep } from '../steps/files.ts';
import { installWeave } from '../steps/install-weave.ts';
import { entriesForCreation } from '../steps/peer-entries.ts';
import { primeStep } from '../steps/prime.ts';
import { startWeaveFields } from '../steps/restart.ts';
import { hostAddresses, requireHost, type Step } from '../steps/step.ts';
import { undoByHand } from '../steps/undo.ts';
import { installUnitStep } from '../steps/unit.ts';
import { networkParts } from './create-network.ts';
import { type CreateChoice, createParams } from './params/create.ts';

/** Returns the hosts' weave scripts if all have the same version. Otherwise none: a person must choose one. */
const agreedScripts = (context: CheckContext, ids: readonly HostAddress[]): readonly Release[] => {
  const scripts = factsOfHosts(context, ids).map(({ upgrade }) => knownValue(upgrade)?.scripts.installed);
  const versions = new Set(scripts.map((script) => script?.version));
  return versions.size === 1 ? scripts.flatMap((script) => script ?? []) : [];
};

/**
 * Returns the text or the download URL of the weave script that a person chose. Undefined if it must be copied from
 * a host. Only the console that began the change has the text.
 */
const chosenScript = ({ weave }: CreateChoice): ScriptSource | undefined => {
  if (weave?.text) return { input: weave.text };
  return weave?.source === 'download' ? { address: downloadUrl(weave.release.version) } : undefined;
};

/**
 * Returns the host whose environment file is copied to all hosts. The pre-check chooses it, and saves it as
 * `savedSource`: null if no host had a file. Returns the placeholder `UNKNOWN_HOST` before the pre-check has run, or
 * if the saved host has left the config since.
 */
function resolveCopySource(
  savedSource: HostAddress | null | undefined,
  ids: readonly HostAddress[],
): HostAddress | null {
  if (savedSource === null) return null;
  return ids.find((id) => id === savedSource) ?? UNKNOWN_HOST;
}

/**
 * Builds the steps of `create`: install weave, write files and units, start weave everywhere, wait for all
 * links, and prime one peer.
 */
const buildChecklist = ({ id: run, members, params }: ProcedureInput<CreateChoice>): Checklist => {
  const ids = hostAddresses(members);
  const chooseCopySource = (context: CheckContext) =>
    hostWithMostSettings(context, withoutLeftOutHosts(context, ids));
  // `--from HOST` may name a host outside the new cluster, which only supplies weave.
  const { sourceHost } = params;
  const outsideSuppliers = sourceHost && !ids.includes(sourceHost.address) ? [sourceHost] : [];
  const install = installWeave({
    run,
    hosts: members,
    peers: outsideSuppliers,
    rightScripts: (context) => (params.weave ? [params.weave.release] : agreedScripts(context, ids)),
    chooseCopySource,
    given: chosenScript(params),
  });
  // Chooses the address by which PEERS names each host.
  const peerEntries = entriesForCreation(members, params.hostNetwork);
  const network = networkParts(ids, params, peerEntries);
  return {
    title: 'Create cluster',
    aboutHosts: (context) => [
      ...network.describe(context),
      ...peerEntries.describe(context),
      ...install.describe(context),
      ...describeApiVersions(context, ids),
      ...describeTransport(context, ids),
    ],
    hosts: [...members, ...outsideSuppliers],
    afterwards: (saved) =>
      joinMessages([...describeUnlinkedFounders(saved), ...network.afterwards(saved)]) || undefined,
    choice: () => ({
      does: 'choose the IP range and encryption',
      label: 'range, encryption',
      args: { ask: 'range' },
    }),
    steps: (saved) => {
      // The steps are built again once the pre-check has saved these values. Until then, the defaults apply.
      const { absentPeers: away = [], peerList = ids, copySource, primedByUnits } = changeState.read(saved);
      const present = ids.filter((id) => !away.includes(id));
      const from = resolveCopySource(copySource, ids);
      const hostToPrime = present[0] ?? ids[0];
      const starts = members.map((host) => firstStartStep(host, ids));
      const steps = [
        preCheck({
          why: 'No host may have weave data yet, and a majority must reach each other.',
          preconditions: network.preconditions([
            warnIfSingleHost(ids),
            addressesValid(ids),
            weaveRunsNowhere(ids),
            peersComeFromFile(ids),
            mandatory(hasNoOldWeaveData(...ids)),
            ...install.preconditions(readyForWeave(ids, chooseCopySource, [], peerEntries)),
            unitsReadEnvironmentFile(members),
            newUnitsCanStart(members),
            onlyInPlan(noSettingLost(ids)),
            noPeerEntryDropped(ids),
          ]),
          expects: { hosts: ids, answer: 'ssh' },
          saveState: (context) => ({
            ...install.saveState(context),
            ...captureTransport(context, ids),
            ...network.saveState(context),
            ...withoutFounders(context, missingFounders(context, ids, peerEntries)),
            ...changeState.write({
              peerList: ids.map((id) => peerEntries.chosen(context, id)),
              copySource: chooseCopySource(context),
            }),
          }),
        }),
        ...install.steps(saved),
        ...members.map((host) =>
          copyEnvironmentFileStep(run, host, {
            from,
            list: () => peerList,
            edit: (text, context) => network.edit(withTransport(text, saved), context),
            // A bare host has only just got its script.
            preconditions: [scriptWorks([host.address])],
            why: 'Every host gets the same PEERS and settings.',
            group: { id: 'files', title: (hosts) => `Write PEERS on ${hosts} hosts` },
          }),
        ),
        ...members.flatMap((host) => network.passwordSteps(run, host)),
        ...members.map((host) =>
          installUnitStep(run, host, {
            group: { id: 'units', title: (hosts) => `Install the unit on ${hosts} hosts` },
          }),
        ),
        // systemd ends the first start if the others take too long.
        ...(primedByUnits ? asBatch('starts', starts) : starts),
        waitForLinksStep(ids, present, network.results(saved), members),
        ...members.filter(({ address }) => address === hostToPrime).map((host) => firstPrimeStep(host, ids)),
        finalCheck({
          why: 'Weave itself needs no quorum after this.',
          preconditions: [allPeersAnswer(ids), ...clusterSettled(ids), everyAddressOwned(ids)],
        }),
      ];
      return steps.map(withAdviceIfLeftOut);
    },
  };
};

/** Returns the step that primes the new cluster. It repeats the checks of the previous step, which may be hours old. */
const firstPrimeStep = (host: HostConfig, ids: readonly HostAddress[]): Step =>
  primeStep(host, ids, {
    preconditions: [
      weaveAnswers(host.address),
      noOtherRing(ids),
      startedWithAllPeers(ids),
      allPeersAnswer(ids),
      majorityLinked(ids, host.address),
      peersKnowOwnAddress(ids),
      peerNamesUnique(ids),
      ...sameNetworkSettings(ids),
    ],
    saveState: (context) => captureUnlinkedFounders(context, ids),
  });

/** Makes a step say how its host joins later. One change does that, whichever steps the host has missed. */
const withAdviceIfLeftOut = (given: Step): Step =>
  given.on === null
    ? given
    : {
        ...given,
        ifLeftOut: msg`${hostRef(given.on)} is no peer yet. When it is back: ${consoleCommand('add', hostRef(given.on))}`,
      };

const firstStartStep = (host: HostConfig, ids: readonly HostAddress[]): Step => {
  const id = host.address;
  const start = startWeaveFields(host, () => unitFirstStart(host));
  return step({
    ...start,
    id: `start:${id}`,
    // This is no turn: before the prime, no link is certain, and no host can go into service.
    action: { ...start.action, weave: undefined },
    why: 'It connects to the others. Nobody has addresses before the prime.',
    group: {
      id: 'starts',
      title: (hosts) => `Start weave on ${hosts} hosts`,
      label: (hosts) => `start ${hosts} hosts`,
    },
    preconditions: [
      ...canRunAsRoot(id),
      // With a shorter PEERS weave has a smaller quorum, and makes a cluster of its own.
      mandatory(fileListsPeers(id, () => ids)),
      sameEnvironmentFiles(ids),
      unitLoaded(id),
      unitCanBeEnabled(id),
      unitReadsPeerList(id),
      ...willStillStart(id),
      hasNoOldWeaveData(id),
      noOtherRing(ids),
    ],
    postconditions: [startsOrAwaitsQuorum(id), weaveAnswers(id)],
    // The start may go on after its command, and may pull images.
    wait: { ...start.wait, timeout: 300_000 },
    saveState: (context) => capturePriming(context, ids),
    undo: undoByHand(
      msg`On ${hostRef(id)}: ${shellRef(`systemctl disable --now ${unitName(host.unit)}`)}, then ${shellRef(typedWeave(host, 'reset', '--force'))}.`,
    ),
  });
};

/**
 * Returns the step that waits until all peers are linked and ready for the prime. `present` leaves out the
 * skipped hosts.
 */
const waitForLinksStep = (
  ids: readonly HostAddress[],
  present: readonly HostAddress[],
  networkChecks: readonly Check[],
  members: readonly HostConfig[],
): Step =>
  checkStep({
    id: 'linked',
    title: 'Wait until all peers are linked',
    why: 'The quorum is fixed when prime runs, so the links must be up before.',
    preconditions: [
      hostsReachable(present),
      combineChecks('all-run', 'Weave runs on every host and starts at boot', (context) =>
        readableHosts(context, ids)
          .filter((id) => !unlinkedFounders(context, ids).includes(id))
          .map((id) => hasFinishedStart(requireHost(members, id), context)),
      ),
      allPeersAnswer(ids),
      startedWithAllPeers(ids),
      noOtherRing(ids),
      majorityLinked(ids),
      peersKnowOwnAddress(ids),
      enoughPeersForQuorum(ids),
      peerNamesUnique(ids),
      ...sameNetworkSettings(ids),
      ...networkChecks,
      sameEnvironmentFiles(ids),
      // Units that differ, or that can't be compared, only give a warning.
      { ...checkRule(unitRule, ids, { level: warn, doubt: warn }), reads: readsOn(present) },
    ],
    saveState: (context) => captureUnlinkedFounders(context, ids),
  });

/**
 * Creates a cluster: all hosts get the same files, weave starts everywhere, and one peer is primed when they
 * are linked. A majority is enough.
 */
export const createCluster = defineProcedure({
  kind: 'bootstrap',
  command: 'create',
  description: 'create a cluster on new hosts',
  phrase: () => 'create the cluster',
  scope: 'cluster',
  key: { name: 'B' },
  members: 'new',
  params: createParams,
  build: buildChecklist,
});
