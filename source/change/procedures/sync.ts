import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { syncSources } from '../../cluster/describe/sync-sources.ts';
import { withLayoutOf } from '../../cluster/host-layout.ts';
import { consistencyRules } from '../../cluster/rules/consistency-rules.ts';
import { passwordInUseRule } from '../../cluster/rules/password-rules.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { withUnitState } from '../../host/predicted-facts.ts';
import { unitEnable, unitName } from '../../remote/unit.ts';
import { combineChecks, onlyInPlan, passesIf } from '../checks/check.ts';
import { peerListForTarget } from '../checks/config/config-copy.ts';
import { sourceHasFiles, sourceListsAllPeers } from '../checks/config/copied-files.ts';
import { encryptionKept } from '../checks/config/encryption.ts';
import { hasHostSpecificValues } from '../checks/config/host-specific-values.ts';
import { copyCanReplaceDocker } from '../checks/config/missed-adoption.ts';
import { peersComeFromFile, unitReadsPeerList } from '../checks/config/startup.ts';
import { lookUpHost, mustStayOut } from '../checks/host-lookup.ts';
import { canRunAsRoot, hostsReachable, warnIfUnreachable } from '../checks/hosts.ts';
import { warnOfOutdatedPeerLists, warnOfUndecidedPeers } from '../checks/membership/peer-lists.ts';
import { checkRule } from '../checks/reports.ts';
import { warn } from '../checks/result.ts';
import { warnOfOtherBridge } from '../checks/service/bridge.ts';
import { enabledAtBoot, unitCanBeEnabled } from '../checks/service/service.ts';
import { systemdReadsCopiedFile } from '../checks/service/start.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { changeState } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { finalCheck, perPeerFields, preCheck, step } from '../steps/builders.ts';
import { copyEnvironmentFileStep, copyExtraEnvironmentFileSteps } from '../steps/files.ts';
import { captureUnadoptedPeers, finishAdoptionSteps, guardReturnedPeer } from '../steps/missed-adoption.ts';
import { captureOutdatedMarks, deleteOutdatedMarksSteps } from '../steps/outdated-marks.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import { undoByCommands } from '../steps/undo.ts';
import { copyUnitSteps } from '../steps/unit.ts';
import { captureTargetChanges, updateTargetsSteps } from '../steps/update-targets.ts';

// The `sync` command, for peers whose config files have drifted apart. It copies the environment files and the systemd
// unit of one peer (the `source`) to all others. Settings that belong to one host, such as its name, are not copied.

/** Returns the pre-check of a copy from the peer `source` to the `others`. `ids` has all peers. */
const syncPreCheck = (source: HostConfig, others: readonly HostConfig[], ids: readonly string[]): Step => {
  const from = source.address;
  const withoutUnit = others.filter(({ layout }) => layout?.hasUnit === false);
  return preCheck({
    why: msg`All hosts get the files of ${hostRef(from)}.`,
    preconditions: [
      hostsReachable([from]),
      ...hostAddresses(others).map(warnIfUnreachable),
      peersComeFromFile([from]),
      // `precedesLookAhead`: if such a check fails, the plan omits the failures that it would cause in later steps.
      { ...onlyInPlan(sourceHasFiles(from)), precedesLookAhead: true },
      systemdReadsCopiedFile(ids, () => from),
      { ...sourceListsAllPeers(from, ids), precedesLookAhead: true },
      onlyInPlan(
        combineChecks(
          'own-values',
          'Every host keeps the values that are its own',
          others.map((host) => hasHostSpecificValues(() => from, host, 'all')),
        ),
      ),
      ...withoutUnit.map((host) => onlyInPlan(copyCanReplaceDocker(source, host))),
      warnOfUndecidedPeers(),
      onlyInPlan(encryptionKept(from, ids)),
      warnOfOtherBridge(from, hostAddresses(others)),
    ],
    expects: { hosts: hostAddresses(others), answer: 'ssh' },
    saveState: (context) => {
      const peerList = lookUpHost(context, from).facts?.file.peers ?? [];
      return Object.assign(
        changeState.write({ peerList }),
        captureOutdatedMarks(context),
        captureUnadoptedPeers(context, from, hostAddresses(others)),
        // Save which peers each running weave must connect to or forget, to match its new PEERS.
        ...ids.map((id) => captureTargetChanges(context, id, peerList)),
      );
    },
  });
};

/** The group in which all copies of environment files are confirmed together. */
const filesGroup = {
  id: 'files',
  title: (hosts: number) => `Copy the config file to ${hosts} hosts`,
  label: () => 'copy config file',
};

/** Returns the steps that copy the environment files and the unit of the source to the `others`. */
const copySteps = (
  { id: runId, members, target: source }: TargetedInput,
  others: readonly HostConfig[],
): readonly Step[] => {
  const from = source.address;
  const ids = hostAddresses(members);
  return [
    // Copying the source's file onto itself removes its byte order mark, if it has one.
    copyEnvironmentFileStep(runId, source, {
      from,
      keepsApi: true,
      title: msg`Remove the byte order mark on ${hostRef(from)}`,
      label: 'remove mark',
      why: 'It hides the first variable from systemd. Nothing restarts.',
      ...ifMissed(source),
    }),
    ...others.map((host) =>
      copyEnvironmentFileStep(runId, host, {
        from,
        preconditions: [sourceListsAllPeers(from, ids)],
        title: msg`Copy the config file to ${hostRef(host.address)}`,
        label: 'copy config file',
        list: (context) => peerListForTarget(context, from, host.address),
        group: filesGroup,
        ...ifMissed(host),
      }),
    ),
    ...others.flatMap((host) =>
      copyExtraEnvironmentFileSteps(runId, host, {
        from,
        group: filesGroup,
        ...ifMissed(host),
      }),
    ),
    ...others.flatMap((host) =>
      copyUnitSteps(runId, host, {
        from,
        part: 'all',
        title: msg`Copy the unit file to ${hostRef(host.address)}`,
        label: 'copy unit file',
        why: 'Nothing restarts.',
        group: { id: 'units', title: (hosts) => `Copy the unit file to ${hosts} hosts` },
        ...ifMissed(host),
      }),
    ),
  ];
};

/**
 * Builds the steps of `sync`: copy the named peer's environment files and unit to the other peers, enable
 * weave at boot, and hand it over to the unit on peers that missed `adopt`.
 */
const buildChecklist = (input: TargetedInput): Checklist => {
  const { members, target: source } = input;
  const from = source.address;
  const ids = hostAddresses(members);
  // The other peers get the same paths as the source.
  const others = input.others.map((host) => withLayoutOf(host, source));
  return {
    title: msg`Sync config from ${hostRef(from)}`,
    hosts: members.map((host) => others.find(({ address }) => address === host.address) ?? host),
    steps: (saved) => {
      const copies = copySteps(input, others);
      return [
        syncPreCheck(source, others, ids),
        ...copies.map((copy) => ({ ...guardReturnedPeer(copy, saved), reliesOn: [from] })),
        ...members.map((host) => enableUnitStep(host)),
        ...others.flatMap((host) => finishAdoptionSteps(host, from, copies, saved)),
        ...[source, ...others].flatMap((host) => updateTargetsSteps(host, saved)),
        ...deleteOutdatedMarksSteps(members, saved),
        finalCheck({
          why: 'Nothing was restarted: running peers keep their old settings until then.',
          preconditions: [
            // A copied password is not in use until a restart. The plan has warned of that, so its rule is left out.
            ...consistencyRules
              .filter((rule) => rule !== passwordInUseRule)
              .map((rule) => checkRule(rule, ids, { level: warn, doubt: warn })),
            warnOfOutdatedPeerLists(),
          ],
        }),
      ];
    },
  };
};

/** Returns the fields that say what it means if a host doesn't get a step. */
const ifMissed = ({ address: id }: HostConfig) => ({
  optional: msg`${hostRef(id)} stays as it is`,
  ifLeftOut: msg`When ${hostRef(id)} is back, give it the same files: ${consoleCommand('sync')}`,
});

/** Returns the step that enables weave at boot on a host, without starting it. */
const enableUnitStep = (host: HostConfig): Step => {
  const id = host.address;
  return step({
    ...perPeerFields('enable', id, (who) => msg`Enable weave at boot on ${who}`, 'enable weave'),
    why: 'Otherwise weave stays down after a reboot. Nothing starts now.',
    ...ifMissed(host),
    preconditions: [...canRunAsRoot(id), unitCanBeEnabled(id), unitReadsPeerList(id)],
    action: commandAction(() => unitEnable(host), {
      predict: (facts) => withUnitState(facts, { enabled: 'enabled' }),
    }),
    // A host that is half removed must not come back at its next boot.
    postconditions: [
      passesIf(
        (context) => host.layout?.hasUnit !== false && mustStayOut(context, id),
        enabledAtBoot(id, { enabling: true }),
      ),
    ],
    undo: undoByCommands(id, `systemctl disable ${unitName(host.unit)}`),
  });
};

/** Copies the environment file and the unit of one peer to all others. Weave is neither started nor stopped. */
export const syncConfig = defineProcedure({
  kind: 'align',
  command: 'sync',
  description: 'copy the config files of one peer to all others',
  phrase: (host) => (host === null ? 'sync the config' : `sync the config from ${host}`),
  scope: 'member',
  targetQuestion: 'which host is right?',
  defaultTarget: (view) => syncSources(view)[0]?.id,
  key: { name: 'A' },
  build: buildChecklist,
});
