import { majorityOf } from '../../base/majority.ts';
import { possibleInitialEntries } from '../../cluster/members/list-entries.ts';
import { unitRule } from '../../cluster/rules/consistency-rules.ts';
import { portAfterCopy } from '../../cluster/weave-port.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { unitName } from '../../remote/unit.ts';
import { settled } from '../checks/addresses.ts';
import { block, type CheckContext, mandatory, onlyInPlan, readsOn, together, warn } from '../checks/check.ts';
import { filesFit, fullestFile, nobodyDropped, sameFiles } from '../checks/copied-files.ts';
import { fileLists, leftToDo } from '../checks/files.ts';
import { hostIn, readable } from '../checks/host-lookup.ts';
import {
  addressPlain,
  asRoot,
  hostsReached,
  noRingData,
  notAloneByMistake,
  nothingRuns,
  readyForWeave,
} from '../checks/hosts.ts';
import { fullMesh } from '../checks/links.ts';
import type { PeerEntries } from '../checks/network.ts';
import { allAnswer, answers, namesUnique, sameSettings } from '../checks/peers.ts';
import { allIdle, enoughElectors, noRing, selfRecognised, startedWith, wholeRange } from '../checks/prime.ts';
import { holds } from '../checks/reports.ts';
import { canBeEnabled, unitLoaded, unitRuns } from '../checks/service.ts';
import { willStillStart } from '../checks/start.ts';
import { listInFile, unitReadsList } from '../checks/startup.ts';
import { unitsWork } from '../checks/unit-files.ts';
import type { Checklist, ProcedureInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { fileStep } from '../steps/files.ts';
import { primeStep } from '../steps/prime.ts';
import { starting } from '../steps/restart.ts';
import { checkStep, finalCheck, idsOf, preCheck, type Step, step } from '../steps/step.ts';
import { standardUnitStep } from '../steps/unit.ts';

/** Builds the steps of `create`: write files and units, start weave everywhere, wait for all links, and prime one peer. */
const buildChecklist = ({ id: run, members }: ProcedureInput): Checklist => {
  const ids = idsOf(members);
  const possible = new Map(members.map((host) => [host.address, possibleInitialEntries(host, members)]));
  const chooseEntry = (context: CheckContext, id: HostAddress): string =>
    possible
      .get(id)
      ?.find((entry) => ids.every((on) => hostIn(context, on).facts?.resolves.get(entry) !== false)) ?? id;
  const entries: PeerEntries = {
    chosen: chooseEntry,
    candidates: (_, view) => {
      const port = portAfterCopy(view, ids, []);
      return new Map([...possible.values()].flat().map((entry) => [entry, port]));
    },
  };
  return {
    title: 'Create cluster',
    steps: (notes) => {
      const { absentPeers: away = [], peerList: list = ids, copySource } = changeState.read(notes);
      const present = ids.filter((id) => !away.includes(id));
      // A null source means that no host had a file. A host that left the config since can't be read.
      const from = copySource === null ? null : (ids.find((id) => id === copySource) ?? '');
      return [
        preCheck({
          why: 'No host may have weave data yet, and all must reach each other.',
          preconditions: [
            notAloneByMistake(ids),
            addressPlain(ids),
            nothingRuns(ids),
            listInFile(ids),
            mandatory(noRingData(...ids)),
            ...readyForWeave(ids, (context) => fullestFile(context, ids), [], entries),
            unitsWork(members),
            onlyInPlan(filesFit(ids)),
            nobodyDropped(ids),
          ],
          saveState: (context) =>
            changeState.write({
              absentPeers: ids.filter((id) => hostIn(context, id).problem !== null),
              peerList: ids.map((id) => chooseEntry(context, id)),
              copySource: fullestFile(context, ids),
            }),
        }),
        ...members.map((host) =>
          fileStep(run, host, {
            from,
            list: () => list,
            why: 'Every host gets the same PEERS and settings.',
            group: { id: 'files', title: (hosts) => `Write PEERS on ${hosts} hosts` },
            ...skipIfUnreachable(host.address, ids, away),
          }),
        ),
        ...members.map((host) =>
          standardUnitStep(run, host, {
            group: { id: 'units', title: (hosts) => `Install the unit on ${hosts} hosts` },
            ...skipIfUnreachable(host.address, ids, away),
          }),
        ),
        ...members.map((host) => firstStartStep(host, ids, away)),
        waitForLinksStep(ids, present),
        ...members
          .filter(({ address }) => address === (present[0] ?? ids[0]))
          .map((host) =>
            primeStep(host, ids, {
              // The previous step's checks may be hours old.
              preconditions: [
                answers(host.address),
                noRing(ids),
                startedWith(ids),
                allAnswer(ids),
                fullMesh(ids, block),
                selfRecognised(ids),
                namesUnique(ids),
                ...sameSettings(ids),
              ],
            }),
          ),
        finalCheck({
          why: 'From now on no quorum is needed for anything.',
          preconditions: [allAnswer(ids), ...settled(ids), wholeRange(ids), leftToDo()],
        }),
      ];
    },
  };
};

/**
 * Returns the step fields that let the operator skip an unreachable host, as long as the rest is a majority. From then on
 * the host counts as away.
 */
const skipIfUnreachable = (
  id: HostAddress,
  ids: readonly HostAddress[],
  away: readonly HostAddress[],
): Partial<Step> => {
  const why = `${id} can't be reached; give it the same files before weave starts there`;
  if (away.includes(id)) return { optional: why };
  const isLost = (context: CheckContext) => hostIn(context, id).problem !== null;
  const isMajority = ids.length - away.length - 1 >= majorityOf(ids.length);
  return {
    optional: (context) => (isLost(context) && isMajority ? why : null),
    saveState: (context): SavedState =>
      isLost(context) ? changeState.write({ absentPeers: [...away, id] }) : {},
  };
};

/** Returns the step that enables and starts weave on a host of the new cluster. */
const firstStartStep = (
  host: HostConfig,
  ids: readonly HostAddress[],
  away: readonly HostAddress[],
): Step => {
  const id = host.address;
  return step({
    ...starting(host),
    id: `start:${id}`,
    why: 'It connects to the others. Nobody has addresses before the prime.',
    group: { id: 'starts', title: (hosts) => `Start weave on ${hosts} hosts` },
    ...skipIfUnreachable(id, ids, away),
    preconditions: [
      ...asRoot(id),
      // With a shorter PEERS weave has a smaller quorum, and makes a cluster of its own.
      mandatory(fileLists(id, () => ids)),
      sameFiles(ids),
      unitLoaded(id),
      canBeEnabled(id),
      unitReadsList(id),
      ...willStillStart(id),
      noRingData(id),
      noRing(ids),
    ],
    postconditions: [unitRuns(id), answers(id)],
    undo: `On ${id}: systemctl disable --now ${unitName(host.unit)}, then weave reset --force.`,
  });
};

/**
 * Returns the step that waits until all peers are linked and ready for the prime. `present` leaves out the skipped hosts.
 */
const waitForLinksStep = (ids: readonly HostAddress[], present: readonly HostAddress[]): Step =>
  checkStep({
    id: 'linked',
    title: 'Wait until all peers are linked',
    why: 'The quorum is fixed when prime runs, so all links must be up before.',
    preconditions: [
      hostsReached(present),
      together('all-run', 'Weave runs on every host and starts at boot', (context) =>
        readable(context, ids).map((id) => unitRuns(id)),
      ),
      // Another check names the hosts that can't be reached. If that is overridden, the rest goes on.
      { ...allAnswer(ids), run: (context) => allAnswer(readable(context, ids)).run(context) },
      startedWith(ids),
      noRing(ids),
      allIdle(ids),
      fullMesh(ids, block),
      selfRecognised(ids),
      enoughElectors(ids),
      namesUnique(ids),
      ...sameSettings(ids),
      sameFiles(ids),
      { ...holds(unitRule, ids, { level: warn, doubt: warn }), reads: readsOn(present) },
    ],
    saveState: (context) =>
      changeState.write({
        absentPeers: ids.filter((id) => !present.includes(id) || hostIn(context, id).problem !== null),
      }),
  });

/** Creates a cluster: all hosts get the same files, weave starts everywhere, and one peer is primed when all are linked. */
export const createCluster = defineProcedure({
  kind: 'bootstrap',
  command: 'create',
  alias: 'bootstrap',
  description: 'create a cluster on new hosts',
  phrase: () => 'create the cluster',
  scope: 'cluster',
  key: { name: 'B' },
  members: 'new',
  build: buildChecklist,
});
