import { ADMIN_UNIT_DIR } from '../../cluster/host-layout.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { fileUnchangedCodes } from '../../remote/edit-file.ts';
import { unitTakeOver } from '../../remote/take-over.ts';
import { unitName } from '../../remote/unit.ts';
import { isWeaveAddress, weaveConnect } from '../../remote/weave.ts';
import { sameRing } from '../checks/addresses.ts';
import {
  adoptable,
  adoptionOn,
  allPeersKnown,
  completeList,
  listFor,
  planned,
  takeOverOf,
  unitInCharge,
} from '../checks/adoption.ts';
import { type CheckContext, check, onlyInPlan, predictable, together } from '../checks/check.ts';
import { fileWritten, newHostFile, passwordStaysSecret } from '../checks/copied-files.ts';
import { fileLists, leftToDo } from '../checks/files.ts';
import { hostIn, hostsInList, readable } from '../checks/host-lookup.ts';
import { asRoot, reachedOrLeft } from '../checks/hosts.ts';
import { noPartition } from '../checks/links.ts';
import { namesUnique } from '../checks/peers.ts';
import { reportsOf } from '../checks/reports.ts';
import { unitLoaded } from '../checks/service.ts';
import { listInFile, setupUnderstood, startsAsItRuns, unitReadsList } from '../checks/startup.ts';
import { unitWritten } from '../checks/unit-files.ts';
import type { Checklist, ProcedureInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { fileEdit } from '../steps/files.ts';
import {
  finalCheck,
  idsOf,
  nothingToUndo,
  onEachPeer,
  preCheck,
  type Step,
  sends,
  step,
} from '../steps/step.ts';
import { unitEdit } from '../steps/unit.ts';

/** One host to adopt, with the id of the run and the function that plans its new files. */
type AdoptedHost = {
  readonly run: string;
  readonly host: HostConfig;
  readonly adoptionIn: ReturnType<typeof adoptionOn>;
};

/** Returns the fields that all steps on an adopted host share. A host that is away is skipped, or may be. */
const adoptStepFields = (
  name: string,
  { host: { address: id } }: AdoptedHost,
  title: (who: string) => string,
) => ({
  ...onEachPeer(name, id, title),
  autoSkipReason: (notes: SavedState) =>
    changeState.read(notes).absentPeers?.includes(id) ? `${id} is away: adopt again when it is back` : null,
  optional: (context: CheckContext) =>
    hostIn(context, id).problem === null ? null : `${id} is away: adopt again when it is back`,
});

/** Returns the step that writes the environment file with the complete peer list. */
const listFileStep = (adopted: AdoptedHost): Step => {
  const { run, host, adoptionIn } = adopted;
  const { written, command, ...edit } = fileEdit(run, host.address, {
    text: (context) => planned(adoptionIn(context))?.environment ?? null,
    like: (context) => {
      const after = planned(adoptionIn(context))?.after;
      return after ? { facts: after } : null;
    },
  });
  return step({
    ...adoptStepFields('file', adopted, (who) => `Write the list of peers on ${who}`),
    why: 'Nothing restarts. Weave reads the file at its next start.',
    file: host.environmentFile,
    ...edit,
    preconditions: [
      ...asRoot(host.address),
      newHostFile(null, host.address, host.environmentFile),
      passwordStaysSecret(host.address, written),
    ],
    action: sends(command, fileUnchangedCodes),
    postconditions: [fileWritten(host.address, host.environmentFile, written)],
  });
};

/** Returns the step that makes the unit launch weave with the peer list from the environment file. */
const writeUnitStep = (adopted: AdoptedHost): Step => {
  const { run, host, adoptionIn } = adopted;
  const id = host.address;
  const edit = unitEdit(run, host, (context) => {
    const [adoption, own] = [planned(adoptionIn(context)), hostIn(context, id).facts?.unitFile];
    return (
      adoption && {
        mode: own?.mode,
        ...(adoption.unit ?? { path: null, text: own?.content?.reveal() ?? '' }),
      }
    );
  });
  return step({
    ...adoptStepFields('unit', adopted, (who) => `Write the unit on ${who}`),
    why: 'It launches weave with the list from that file. Nothing restarts.',
    file: host.layout?.listIn ?? `${ADMIN_UNIT_DIR}/${unitName(host.unit)}`,
    ...edit,
    preconditions: asRoot(id),
    postconditions: [
      unitWritten(id, edit.diff),
      predictable(listInFile([id], { isComplete: false })),
      unitReadsList(id),
      fileLists(id, (context) => listFor(context, id)),
      startsAsItRuns(id),
    ],
  });
};

/** Returns the step that makes systemd, instead of Docker, responsible for starting the running weave. */
const takeOverStep = (adopted: AdoptedHost): Step => {
  const { host, adoptionIn } = adopted;
  const id = host.address;
  const takeOverNeeds = (context: CheckContext) => {
    const after = planned(adoptionIn(context))?.after;
    return after ? takeOverOf(context, id, after) : null;
  };
  return step({
    ...adoptStepFields('take-over', adopted, (who) => `Hand weave over to the unit on ${who}`),
    why: 'Weave keeps running. From now on systemd starts it at boot, not Docker.',
    preconditions: [...asRoot(id), unitLoaded(id), startsAsItRuns(id)],
    action: sends((context) => {
      const need = takeOverNeeds(context);
      return need && unitTakeOver(host, need);
    }),
    postconditions: [unitInCharge(id, adoptionIn)],
    stableFor: 2_000,
    undo: (context) => {
      const { unit, container } = hostIn(context, id);
      const commands = [
        ...(takeOverNeeds(context)?.endsDockerRestarts
          ? [`docker update --restart=${container?.restartPolicy} weave`]
          : []),
        ...(unit?.enabled === 'enabled' ? [] : [`systemctl disable ${unitName(host.unit)}`]),
      ];
      return commands.length === 0 ? nothingToUndo() : `On ${id}: ${commands.join('; ')}.`;
    },
  });
};

/** Returns the entries of the saved peer list that the running weave on `id` doesn't have as connection targets. */
const missingTargets = (context: CheckContext, id: HostAddress): readonly string[] =>
  reportsOf(context, [id]).flatMap(({ report }) => {
    const known = [id, ...hostsInList(context, report.targets)];
    return (changeState.read(context.notes).peerList ?? []).filter(
      (entry) => !known.includes(hostsInList(context, [entry])[0] ?? ''),
    );
  });

/** Returns the step that runs `weave connect` for the missing targets of a host. */
const connectToAllStep = (adopted: AdoptedHost): Step => {
  const id = adopted.host.address;
  return step({
    ...adoptStepFields('connect', adopted, (who) => `Connect ${who} to all peers`),
    why: 'The running weave gets the complete list, too. Its links stay.',
    optional: 'harmless, the next restart does the same',
    action: sends((context) => {
      const missing = missingTargets(context, id);
      return missing.length > 0 && missing.every(isWeaveAddress)
        ? weaveConnect(adopted.host, ...missing)
        : null;
    }),
    postconditions: [
      check(`targets:${id}`, `${id} connects to all peers`, (context) =>
        missingTargets(context, id).length === 0 ? null : `${id} doesn't connect to all peers by itself yet.`,
      ),
    ],
    undo: nothingToUndo('weave connect holds only until the next start'),
  });
};

/** Builds the steps of `adopt`: write the files, write the units, hand weave over to systemd, and connect all peers. */
const buildChecklist = ({ id: run, members }: ProcedureInput): Checklist => {
  const ids = idsOf(members);
  const hosts = members.map((host): AdoptedHost => ({ run, host, adoptionIn: adoptionOn(host) }));
  const steps = [
    preCheck({
      why: 'All linked peers must be known, and the way in which each starts weave must be understood.',
      preconditions: [
        ...ids.map(reachedOrLeft),
        onlyInPlan(
          together('root', 'Every host runs commands as root', (context) =>
            readable(context, ids).flatMap((id) => asRoot(id)),
          ),
        ),
        allPeersKnown(ids),
        noPartition(ids),
        sameRing(ids, { orNone: true }),
        namesUnique(ids),
        { ...setupUnderstood(ids), precedesLookAhead: true },
        {
          ...onlyInPlan(adoptable(new Map(hosts.map(({ host, adoptionIn }) => [host.address, adoptionIn])))),
          precedesLookAhead: true,
        },
      ],
      saveState: (context) =>
        changeState.write({
          absentPeers: ids.filter((id) => hostIn(context, id).facts === null),
          peerList: completeList(context, ids),
        }),
    }),
    ...[listFileStep, writeUnitStep, takeOverStep, connectToAllStep].flatMap((buildStep) =>
      hosts.map(buildStep),
    ),
    finalCheck({
      why: 'Nothing was restarted.',
      preconditions: [
        predictable(listInFile(ids)),
        noPartition(ids),
        sameRing(ids, { orNone: true }),
        leftToDo(),
      ],
    }),
  ];
  return {
    title: 'Adopt the cluster',
    about: ['Every host gets the complete list of peers in a file. Weave is not restarted.'],
    steps: () => steps,
  };
};

/** Makes a cluster uniform: afterwards a unit launches weave on each host, with the complete list of peers from a file. */
export const adoptCluster = defineProcedure({
  kind: 'adopt',
  command: 'adopt',
  description: 'move the list of peers to a file, so that changes can edit it',
  phrase: () => 'adopt the cluster',
  scope: 'cluster',
  key: { name: 'O' },
  yieldsToCluster: true,
  members: 'linked',
  build: buildChecklist,
});
