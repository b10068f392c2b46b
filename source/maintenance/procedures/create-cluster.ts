import { firstEntries } from '../../cluster/entries.ts';
import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { majorityOf } from '../../cluster/majority.ts';
import { units } from '../../cluster/rules/same.ts';
import { portAfterCopy } from '../../cluster/weave-port.ts';
import { unitName } from '../../commands/unit.ts';
import { settled } from '../checks/addresses.ts';
import { block, mandatory, type Notes, onlyInPlan, together, type World, warn } from '../checks/check.ts';
import { filesFit, fullestFile, nobodyDropped, sameFiles } from '../checks/copied-files.ts';
import { fileLists, leftToDo } from '../checks/files.ts';
import {
  addressPlain,
  asRoot,
  hostsReached,
  noRingData,
  notAloneByMistake,
  nothingRuns,
  readyForWeave,
} from '../checks/hosts.ts';
import { hostIn, readable } from '../checks/known-hosts.ts';
import { fullMesh } from '../checks/links.ts';
import { allAnswer, answers, namesUnique, sameSettings } from '../checks/peers.ts';
import { allIdle, enoughElectors, noRing, selfRecognised, startedWith, wholeRange } from '../checks/prime.ts';
import { holds } from '../checks/reports.ts';
import { canBeEnabled, unitLoaded, unitRuns } from '../checks/service.ts';
import { willStillStart } from '../checks/start.ts';
import { listInFile, unitReadsList } from '../checks/startup.ts';
import { unitsWork } from '../checks/unit-files.ts';
import { fileStep } from './file-steps.ts';
import { primeStep } from './prime-peer.ts';
import {
  atFirst,
  type ClusterPlan,
  finalCheck,
  idsOf,
  lookStep,
  preCheck,
  type Recipe,
  type Step,
  step,
} from './procedure.ts';
import { starting } from './restart-steps.ts';
import { standardUnitStep } from './unit-steps.ts';

/** The same files on all hosts, then weave starts everywhere, then one prime when all peers are linked. */
export const createCluster = ({ id: run, members }: ClusterPlan): Recipe => {
  const ids = idsOf(members);
  const possible = new Map(members.map((host) => [host.address, firstEntries(host, members)]));
  const entryIn = (world: World, id: PeerId): string =>
    possible
      .get(id)
      ?.find((entry) => ids.every((on) => hostIn(world, on).facts?.resolves.get(entry) !== false)) ?? id;
  return {
    title: 'Create cluster',
    // Each of N hosts is asked about N others, so only for the pre-check.
    asks: (_, at, view) => {
      const port = portAfterCopy(view, ids, []);
      return {
        ask: atFirst(at) ? [...possible.values()].flat() : [],
        ports: true,
        portOf: () => port,
        starts: atFirst(at) || at?.startsWith('start:'),
      };
    },
    steps: (notes) => {
      const { away = [], list = ids, template } = notes;
      const present = ids.filter((id) => !away.includes(id));
      // Without a template no host had a file. A host that left the config since can't be read.
      const from = template?.length === 0 ? null : (ids.find((id) => id === template?.[0]) ?? '');
      return [
        preCheck({
          why: 'No host may have weave data yet, and all must reach each other.',
          needsReadingOf: ids,
          before: [
            notAloneByMistake(ids),
            addressPlain(ids),
            nothingRuns(ids),
            listInFile(ids),
            mandatory(noRingData(...ids)),
            ...readyForWeave(ids, (world) => fullestFile(world, ids), [], entryIn),
            unitsWork(members),
            onlyInPlan(filesFit(ids)),
            nobodyDropped(ids),
          ],
          takesNotes: (world) => {
            const fullest = fullestFile(world, ids);
            return {
              away: ids.filter((id) => hostIn(world, id).problem !== null),
              list: ids.map((id) => entryIn(world, id)),
              template: fullest === null ? [] : [fullest],
            };
          },
        }),
        ...members.map((host) =>
          fileStep(run, host, {
            from,
            list: () => list,
            why: 'Every host gets the same PEERS and settings.',
            group: { id: 'files', title: (hosts) => `Write PEERS on ${hosts} hosts` },
            ...maySkip(host.address, ids, away),
          }),
        ),
        ...members.map((host) =>
          standardUnitStep(run, host, {
            group: { id: 'units', title: (hosts) => `Install the unit on ${hosts} hosts` },
            ...maySkip(host.address, ids, away),
          }),
        ),
        ...members.map((host) => startStep(host, ids, away)),
        linkedStep(ids, present),
        ...members
          .filter(({ address }) => address === (present[0] ?? ids[0]))
          .map((host) =>
            primeStep(host, ids, {
              // The check before may be hours old.
              before: [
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
          before: [allAnswer(ids), ...settled(ids), wholeRange(ids), leftToDo()],
        }),
      ];
    },
  };
};

/** A host that can't be reached may be skipped, as long as the rest is a majority. From then on it counts as away. */
const maySkip = (id: PeerId, ids: readonly PeerId[], away: readonly PeerId[]): Partial<Step> => {
  const why = `${id} can't be reached; give it the same files before weave starts there`;
  if (away.includes(id)) return { optional: why };
  const isLost = (world: World) => hostIn(world, id).problem !== null;
  const isMajority = ids.length - away.length - 1 >= majorityOf(ids.length);
  return {
    optional: (world) => (isLost(world) && isMajority ? why : null),
    takesNotes: (world): Notes => (isLost(world) ? { away: [...away, id] } : {}),
  };
};

const startStep = (host: InventoryPeer, ids: readonly PeerId[], away: readonly PeerId[]): Step => {
  const id = host.address;
  return step({
    ...starting(host),
    id: `start:${id}`,
    why: 'It connects to the others. Nobody has addresses before the prime.',
    group: { id: 'starts', title: (hosts) => `Start weave on ${hosts} hosts` },
    ...maySkip(id, ids, away),
    before: [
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
    after: [unitRuns(id), answers(id)],
    undo: `On ${id}: systemctl disable --now ${unitName(host.unit)}, then weave reset --force.`,
  });
};

/** `present`: without the hosts that were skipped. */
const linkedStep = (ids: readonly PeerId[], present: readonly PeerId[]): Step =>
  lookStep({
    id: 'linked',
    title: 'Wait until all peers are linked',
    why: 'The quorum is fixed when prime runs, so all links must be up before.',
    needsReadingOf: present,
    before: [
      hostsReached(present),
      together('all-run', 'Weave runs on every host and starts at boot', (world) =>
        readable(world, ids).map((id) => unitRuns(id)),
      ),
      // Another check names the hosts that can't be reached. If that is overridden, the rest goes on.
      { ...allAnswer(ids), run: (world) => allAnswer(readable(world, ids)).run(world) },
      startedWith(ids),
      noRing(ids),
      allIdle(ids),
      fullMesh(ids, block),
      selfRecognised(ids),
      enoughElectors(ids),
      namesUnique(ids),
      ...sameSettings(ids),
      sameFiles(ids),
      holds(units, ids, { level: warn, doubt: warn }),
    ],
    takesNotes: (world) => ({
      away: ids.filter((id) => !present.includes(id) || hostIn(world, id).problem !== null),
    }),
  });
