import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { isWeaveAddress, weaveConnect } from '../../remote/weave.ts';
import { sameRing, warnOfUnlistedOwners } from '../checks/addresses/addresses.ts';
import { type CheckContext, check, combineChecks, onlyInPlan, predictable } from '../checks/check.ts';
import { canWriteCopiedFile, exposesSecret, fileWritten } from '../checks/config/copied-files.ts';
import { secretStaysWithWeave } from '../checks/config/secret-files.ts';
import {
  peersComeFromFile,
  setupUnderstood,
  unitMatchesRunningWeave,
  unitReadsPeerList,
} from '../checks/config/startup.ts';
import { unitWritten } from '../checks/config/unit-files.ts';
import { lookUpHost, readableHosts, resolvePeerList } from '../checks/host-lookup.ts';
import { canRunAsRoot, warnIfUnreachable } from '../checks/hosts.ts';
import {
  adoptedPeerList,
  allLinkedPeersKnown,
  automaticAdoption,
  completePeerList,
  hostAdoptionPlanner,
  hostsAdoptable,
} from '../checks/membership/adoption.ts';
import { fileListsPeers, warnOfOutdatedPeerLists } from '../checks/membership/peer-lists.ts';
import { peerNamesUnique } from '../checks/membership/peers.ts';
import { noPartition } from '../checks/network/links.ts';
import { answeringPeerReports } from '../checks/reports.ts';
import type { Checklist, ProcedureInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { finalCheck, perPeerFields, preCheck, step } from '../steps/builders.ts';
import { environmentFileEdit } from '../steps/files.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import { takeOverStep } from '../steps/take-over.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { unitFileEdit } from '../steps/unit.ts';

// Other changes edit the list of peers in each host's environment file. `adopt` prepares a cluster that was set up in
// another way: `weave launch 10.0.0.1` in a systemd unit becomes `weave launch $PEERS`, and the file gets PEERS.

/** One host to adopt, with the id of the run and the function that plans its new files. */
type AdoptedHost = {
  readonly runId: string;
  readonly host: HostConfig;
  /**
   * Plans the host's new environment file and unit, and predicts its facts `after` they are written.
   * `automaticAdoption` unwraps that plan, and gives null if the host was not read or must be changed by hand.
   */
  readonly planAdoption: ReturnType<typeof hostAdoptionPlanner>;
};

/** Returns the fields that skip the steps of an absent host even if it returns, since the plan has not seen it. */
const skippedIfAway = (id: HostAddress) => {
  const away = msg`When ${hostRef(id)} is back, adopt again`;
  return {
    autoSkipReason: (saved: SavedState) => (changeState.read(saved).absentPeers?.includes(id) ? away : null),
    ifLeftOut: away,
  };
};

const adoptStepFields = (
  name: string,
  { host }: AdoptedHost,
  title: (who: Message) => Message,
  label: string,
) => ({
  ...perPeerFields(name, host.address, title, label),
  ...skippedIfAway(host.address),
});

/** Returns the step that writes the environment file with the complete peer list. */
const listFileStep = (adopted: AdoptedHost): Step => {
  const { runId, host, planAdoption } = adopted;
  const { written, action, undo } = environmentFileEdit(runId, host, {
    text: (context) => automaticAdoption(planAdoption(context))?.environment ?? null,
    isPrivate: (file, context) => exposesSecret(file, lookUpHost(context, host.address).facts?.file),
    // The diff hides secrets by what the future unit passes to weave, not the present one.
    model: (context) => {
      const after = automaticAdoption(planAdoption(context))?.after;
      return after ? { facts: after } : null;
    },
  });
  return step({
    ...adoptStepFields('file', adopted, (who) => msg`Write the list of peers on ${who}`, 'write list'),
    why: 'Nothing restarts. Weave reads the file at its next start.',
    undo,
    preconditions: [
      ...canRunAsRoot(host.address),
      canWriteCopiedFile(null, host.address, host.environmentFile),
      ...secretStaysWithWeave(host.address, host.environmentFile, written),
    ],
    action,
    postconditions: [fileWritten(host.address, host.environmentFile, written)],
  });
};

/** Returns the step that makes the unit launch weave with the peer list from the environment file. */
const writeUnitStep = (adopted: AdoptedHost): Step => {
  const { runId, host, planAdoption } = adopted;
  const id = host.address;
  // `listIn` is set if a drop-in has the list of peers. That file is then shown in place of the unit.
  const { diff, ...edit } = unitFileEdit(runId, host, { path: host.layout?.listIn }, (context) => {
    const adoption = automaticAdoption(planAdoption(context));
    const currentUnit = lookUpHost(context, id).facts?.unitFile;
    // If the unit needs no edit, its current text is the wanted one, and the step has nothing to write.
    const file = adoption?.unit ?? { path: null, text: currentUnit?.content?.reveal() ?? '' };
    return adoption && { mode: currentUnit?.mode, ...file };
  });
  return step({
    ...adoptStepFields('unit', adopted, (who) => msg`Write the unit on ${who}`, 'write unit'),
    why: 'It launches weave with the list from that file. Nothing restarts.',
    ...edit,
    preconditions: canRunAsRoot(id),
    postconditions: [
      unitWritten(id, diff),
      predictable(peersComeFromFile([id], { isComplete: false })),
      unitReadsPeerList(id),
      fileListsPeers(id, (context) => adoptedPeerList(context, id)),
      unitMatchesRunningWeave(id),
    ],
  });
};

/** Returns the step that hands the running weave over to the adopted unit. */
const handOverStep = ({ host, planAdoption }: AdoptedHost): Step =>
  takeOverStep(host, (context) => automaticAdoption(planAdoption(context))?.after ?? null, {
    ...skippedIfAway(host.address),
    preconditions: [unitMatchesRunningWeave(host.address)],
  });

/** Returns the entries of the saved peer list that the running weave on `id` doesn't have as connection targets. */
const missingTargets = (context: CheckContext, id: HostAddress): readonly string[] =>
  answeringPeerReports(context, [id]).flatMap(({ report }) => {
    const selfAndTargets = [id, ...resolvePeerList(context, report.targets)];
    return (changeState.read(context.saved).peerList ?? []).filter(
      (entry) => !selfAndTargets.includes(resolvePeerList(context, [entry])[0] ?? ''),
    );
  });

/** Returns the step that runs `weave connect` for the missing targets of a host. */
const connectToAllStep = (adopted: AdoptedHost): Step => {
  const id = adopted.host.address;
  return step({
    ...adoptStepFields('connect', adopted, (who) => msg`Connect ${who} to all peers`, 'connect'),
    why: 'The running weave gets the complete list, too. Its links stay.',
    optional: 'harmless, the next restart does the same',
    action: commandAction(
      (context) => {
        const missing = missingTargets(context, id);
        if (missing.length > 0 && missing.every(isWeaveAddress))
          return weaveConnect(adopted.host, ...missing);
        return null;
      },
      { isRare: true },
    ),
    postconditions: [
      check(`targets:${id}`, msg`${hostRef(id)} connects to all peers`, (context) => {
        if (missingTargets(context, id).length === 0) return null;
        return msg`${hostRef(id)} doesn't connect to all peers by itself yet.`;
      }),
    ],
    undo: nothingToUndo('weave connect holds only until the next start'),
  });
};

/** Builds the steps of `adopt`: write the files, write the units, hand weave over to systemd, and connect all peers. */
const buildChecklist = ({ id: runId, members }: ProcedureInput): Checklist => {
  const ids = hostAddresses(members);
  const hosts = members.map(
    (host): AdoptedHost => ({ runId, host, planAdoption: hostAdoptionPlanner(host) }),
  );
  const planners = new Map(hosts.map(({ host, planAdoption }) => [host.address, planAdoption]));
  const steps = [
    preCheck({
      why: 'All linked peers must be known, and the way in which each starts weave must be understood.',
      preconditions: [
        ...ids.map(warnIfUnreachable),
        onlyInPlan(
          combineChecks('root', 'Every host runs commands as root', (context) =>
            readableHosts(context, ids).flatMap((id) => canRunAsRoot(id)),
          ),
        ),
        allLinkedPeersKnown(ids),
        warnOfUnlistedOwners(ids),
        noPartition(ids),
        sameRing(ids, { orNone: true }),
        peerNamesUnique(ids),
        // `precedesLookAhead`: if such a check fails, the plan omits the failures that it would cause in later steps.
        { ...setupUnderstood(ids), precedesLookAhead: true },
        { ...onlyInPlan(hostsAdoptable(planners)), precedesLookAhead: true },
      ],
      expects: { hosts: ids, answer: 'ssh' },
      saveState: (context) => changeState.write({ peerList: completePeerList(context, ids) }),
    }),
    ...hosts.map(listFileStep),
    ...hosts.map(writeUnitStep),
    ...hosts.map(handOverStep),
    ...hosts.map(connectToAllStep),
    finalCheck({
      why: 'Nothing was restarted.',
      preconditions: [
        predictable(peersComeFromFile(ids)),
        noPartition(ids),
        sameRing(ids, { orNone: true }),
        warnOfOutdatedPeerLists(),
      ],
    }),
  ];
  return {
    title: 'Adopt the cluster',
    about: [
      'Every host gets the complete list of peers in a file, and a systemd unit that starts weave with it. Weave is not restarted.',
    ],
    steps: () => steps,
  };
};

/**
 * Makes a cluster uniform: afterwards a unit launches weave on each host, with the complete list of peers
 * from a file.
 */
export const adoptCluster = defineProcedure({
  kind: 'adopt',
  command: 'adopt',
  description: 'move the list of peers to a file, so that changes can edit it',
  phrase: () => 'adopt the cluster',
  scope: 'cluster',
  key: { name: 'O' },
  members: 'linked',
  build: buildChecklist,
});
