import { memoize } from '../../base/memoize.ts';
import { bootTargets, pathOnHost, withLayoutOf } from '../../cluster/host-layout.ts';
import {
  chooseNewEntry,
  listEntryFor,
  matchListStyle,
  possibleEntries,
} from '../../cluster/members/list-entries.ts';
import { passwordRule } from '../../cluster/rules/consistency-rules.ts';
import { findWeavePort, portAfterCopy } from '../../cluster/weave-port.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { unitEnableNow, unitName } from '../../remote/unit.ts';
import { healthy, sameRing, settled } from '../checks/addresses.ts';
import { type CheckContext, mandatory, onlyInPlan } from '../checks/check.ts';
import { newHostFile } from '../checks/copied-files.ts';
import { omitsItself } from '../checks/copies.ts';
import { copyEncrypts } from '../checks/encryption.ts';
import { filesEditable, firstList, leftToDo, listsOthers, sameLists } from '../checks/files.ts';
import { awayNow, hostIn, hostsInList } from '../checks/host-lookup.ts';
import { addressPlain, hostsReached, readyForWeave } from '../checks/hosts.ts';
import { joined, noPartition } from '../checks/links.ts';
import type { PeerEntries } from '../checks/network.ts';
import { ownValuesFit } from '../checks/own-values.ts';
import { everyoneAnswers, namesUnique, nothingPending, sameSettings } from '../checks/peers.ts';
import { holds } from '../checks/reports.ts';
import { canBeEnabled, unitLoaded, unitRuns } from '../checks/service.ts';
import { willStillStart } from '../checks/start.ts';
import { copyKeepsRange, listInFile, needsMet, unitReadsList } from '../checks/startup.ts';
import { launchesLike, unitsWork } from '../checks/unit-files.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { fileStep, otherFileSteps } from '../steps/files.ts';
import { connectStep, updatePeerLists } from '../steps/peer-lists.ts';
import { primeStep } from '../steps/prime.ts';
import { starting } from '../steps/restart.ts';
import { finalCheck, idsOf, preCheck, sends, step } from '../steps/step.ts';
import { copiedUnitSteps, standardUnitStep } from '../steps/unit.ts';

/**
 * Returns PEERS with the new peer `id` added as `entry`, and any member that is missing. Existing entries keep their
 * spelling.
 */
const extendedPeerList = (
  context: CheckContext,
  members: readonly HostAddress[],
  id: HostAddress,
  entry: string,
): readonly string[] => {
  const list = [...new Set(firstList(context, members))];
  const hosts = hostsInList(context, list);
  const missing = [...members, id].filter((one) => !hosts.includes(one));
  return [...list, ...missing.map((one) => (one === id ? entry : listEntryFor(context.view, one)))];
};

/**
 * Builds the steps of `add`: configure the new host like a peer, start weave there, then update and connect the other
 * peers.
 */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { id: run, others: members } = plan;
  const model = members.find(({ layout }) => layout?.hasUnit);
  const target = withLayoutOf(plan.target, model);
  const id = target.address;
  const ids = idsOf(members);
  const all = [...ids, id];
  const chooseCopySource = (context: CheckContext) =>
    ids.find((one) => {
      const { report, facts } = hostIn(context, one);
      return report !== null && facts?.file.state === 'there';
    }) ?? null;
  const savedCopySource = (notes: SavedState) =>
    ids.find((one) => one === changeState.read(notes).copySource) ?? ids[0] ?? '';
  const isScript = (path: string) =>
    !target.detect?.includes('weave') && path === pathOnHost(model?.weave ?? '', model?.layout?.root);
  const memberFacts = (context: CheckContext) => ids.flatMap((one) => hostIn(context, one).facts ?? []);
  const ownEntry = memoize((context: CheckContext) =>
    chooseNewEntry(context.view, target, hostIn(context, id).facts, memberFacts(context)),
  );
  const entries: PeerEntries = {
    chosen: (context, host) => (host === id ? ownEntry(context) : listEntryFor(context.view, host)),
    candidates: (on, view) => {
      const ofPeers = new Map(
        ids.map((one) => [view ? listEntryFor(view, one) : one, findWeavePort(view, one)]),
      );
      const asked = [...(on === id ? ofPeers.keys() : []), ...(view ? possibleEntries(view, target) : [id])];
      return new Map(asked.map((entry) => [entry, ofPeers.get(entry) ?? portAfterCopy(view, [id], ids)]));
    },
  };
  const configure = { id: 'configure', title: () => `Configure ${id}` };
  const start = { id: 'start', title: () => `Start weave on ${id}` };
  return {
    title: `Add ${id}`,
    hosts: [...members, target],
    undo: `Remove ${id} again: d in the console.`,
    steps: (notes) => [
      preCheck({
        why: 'The cluster must be healthy, and the new host clean and reachable.',
        preconditions: [
          addressPlain([id]),
          ...everyoneAnswers(ids),
          ...healthy(ids, mandatory(sameRing(ids))),
          listInFile(ids),
          sameLists(ids),
          holds(passwordRule, ids),
          copyEncrypts(chooseCopySource, ids),
          ...readyForWeave([id], chooseCopySource, ids, entries),
          ...(target.siteUnit
            ? [unitsWork([target])]
            : [needsMet(chooseCopySource, id, isScript), copyKeepsRange(chooseCopySource)]),
          { ...onlyInPlan(ownValuesFit(chooseCopySource, target, 'launch')), precedesLookAhead: true },
          newHostFile(null, id, target.environmentFile),
          filesEditable(ids),
        ],
        saveState: (context) => {
          const entry = matchListStyle(context.view, ownEntry(context), memberFacts(context));
          return changeState.write({
            absentPeers: awayNow(context, ids),
            peerList: extendedPeerList(context, ids, id, entry),
            newEntry: entry === id ? undefined : entry,
            copySource: chooseCopySource(context),
          });
        },
      }),
      fileStep(run, target, {
        from: savedCopySource(notes),
        list: (context) =>
          (changeState.read(notes).peerList ?? all).filter(
            (entry) =>
              entry !== (changeState.read(notes).newEntry ?? id) ||
              ids.length === 1 ||
              !omitsItself(context, savedCopySource(notes)),
          ),
        id: 'write-file',
        why: 'All other settings are copied from the peers.',
        group: configure,
      }),
      ...otherFileSteps(run, target, { from: savedCopySource(notes), group: configure }),
      ...(target.siteUnit
        ? [standardUnitStep(run, target, { id: 'unit', group: configure })]
        : copiedUnitSteps(run, target, {
            id: 'unit',
            from: savedCopySource(notes),
            part: 'launch',
            group: configure,
          })),
      step({
        ...starting(target),
        id: 'launch',
        action: sends((context) => {
          const { facts } = hostIn(context, savedCopySource(notes));
          const copied = (name: string) =>
            facts?.setup?.unitFiles.some((file) => file.content && file.name.endsWith(`/${name}`));
          return unitEnableNow(target, facts && !target.siteUnit ? bootTargets(facts).filter(copied) : []);
        }),
        why: 'It joins the cluster. The other peers are not touched.',
        group: start,
        preconditions: [
          hostsReached([id]),
          mandatory(sameRing(ids)),
          nothingPending(ids),
          noPartition(ids),
          listsOthers(id, ids),
          unitLoaded(id),
          canBeEnabled(id),
          unitReadsList(id),
          launchesLike(savedCopySource(notes), id),
          ...willStillStart(id),
        ],
        postconditions: [
          unitRuns(id),
          joined(id, ids),
          ...sameSettings(all),
          sameRing(all),
          namesUnique(all),
        ],
        stableFor: 5_000,
        undo: `On ${id}: systemctl disable ${unitName(target.unit)}, then weave reset.`,
      }),
      primeStep(target, all, {
        why: 'Not needed where the new peer knows the addresses already.',
        group: start,
        preconditions: [unitRuns(id), joined(id, ids), mandatory(sameRing(ids))],
        postconditions: [sameRing(all), joined(id, ids), unitRuns(id)],
        // Addresses are allocated, so it waits for nobody.
        timeout: 60_000,
      }),
      ...updatePeerLists(plan, 'add', notes),
      ...members.map((peer) => connectStep(peer, changeState.read(notes).newEntry ?? id)),
      finalCheck({
        why: 'The new peer gets addresses when its first container asks for one.',
        preconditions: [unitRuns(id), joined(id, ids), ...settled(all), leftToDo()],
      }),
    ],
  };
};

/** Adds a host to the cluster, as *Adding a Peer* in Weave's guide describes. */
export const addPeer = defineProcedure({
  kind: 'add-peer',
  command: 'add',
  description: 'add a host to the cluster',
  scope: 'spare',
  key: { name: 'a' },
  effect: 'adds',
  build: buildChecklist,
});
