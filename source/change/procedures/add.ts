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
import { clusterHealthy, clusterSettled, sameRing } from '../checks/addresses.ts';
import { type CheckContext, mandatory, onlyInPlan } from '../checks/check.ts';
import { peerListOmitsSelf } from '../checks/config-copy.ts';
import { canWriteCopiedFile } from '../checks/copied-files.ts';
import { copyHasClusterPassword } from '../checks/encryption.ts';
import { findSilentPeers, lookUpHost, resolvePeerList } from '../checks/host-lookup.ts';
import { hasHostSpecificValues } from '../checks/host-specific-values.ts';
import { addressesValid, hostsReachable, readyForWeave } from '../checks/hosts.ts';
import { linkedWithAllPeers, noPartition } from '../checks/links.ts';
import type { PeerEntries } from '../checks/network.ts';
import {
  allPeerListsEditable,
  firstPeerList,
  listsOtherPeers,
  peerListsComplete,
  warnOfOutdatedPeerLists,
} from '../checks/peer-lists.ts';
import {
  noPendingAllocations,
  peerNamesUnique,
  sameNetworkSettings,
  warnOfAbsentPeers,
} from '../checks/peers.ts';
import { startsWithSameRange } from '../checks/range.ts';
import { checkRule } from '../checks/reports.ts';
import { unitCanBeEnabled, unitLoaded, unitRuns } from '../checks/service.ts';
import { willStillStart } from '../checks/start.ts';
import {
  copyHasClusterRange,
  hasUnitDependencies,
  peersComeFromFile,
  unitReadsPeerList,
} from '../checks/startup.ts';
import { launchesLikeSource, unitsReadEnvironmentFile } from '../checks/unit-files.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { copyEnvironmentFileStep, copyExtraEnvironmentFileSteps } from '../steps/files.ts';
import { connectStep, updatePeerLists } from '../steps/peer-lists.ts';
import { primeStep } from '../steps/prime.ts';
import { startWeaveFields } from '../steps/restart.ts';
import { commandAction, finalCheck, hostAddresses, preCheck, step } from '../steps/step.ts';
import { copyUnitSteps, installUnitStep } from '../steps/unit.ts';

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
  const list = [...new Set(firstPeerList(context, members))];
  const hosts = resolvePeerList(context, list);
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
  const ids = hostAddresses(members);
  const all = [...ids, id];
  const chooseCopySource = (context: CheckContext) =>
    ids.find((one) => {
      const { report, facts } = lookUpHost(context, one);
      return report !== null && facts?.file.state === 'there';
    }) ?? null;
  const savedCopySource = (saved: SavedState) =>
    ids.find((one) => one === changeState.read(saved).copySource) ?? ids[0] ?? '';
  const isScript = (path: string) =>
    !target.detect?.includes('weave') && path === pathOnHost(model?.weave ?? '', model?.layout?.root);
  const memberFacts = (context: CheckContext) => ids.flatMap((one) => lookUpHost(context, one).facts ?? []);
  const ownEntry = memoize((context: CheckContext) =>
    chooseNewEntry(context.view, target, lookUpHost(context, id).facts, memberFacts(context)),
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
    steps: (saved) => [
      preCheck({
        why: 'The cluster must be healthy, and the new host clean and reachable.',
        preconditions: [
          addressesValid([id]),
          ...warnOfAbsentPeers(ids),
          ...clusterHealthy(ids, mandatory(sameRing(ids))),
          peersComeFromFile(ids),
          peerListsComplete(ids),
          checkRule(passwordRule, ids),
          copyHasClusterPassword(chooseCopySource, ids),
          ...readyForWeave([id], chooseCopySource, ids, entries),
          ...(target.siteUnit
            ? [unitsReadEnvironmentFile([target])]
            : [hasUnitDependencies(chooseCopySource, id, isScript), copyHasClusterRange(chooseCopySource)]),
          {
            ...onlyInPlan(hasHostSpecificValues(chooseCopySource, target, 'launch')),
            precedesLookAhead: true,
          },
          canWriteCopiedFile(null, id, target.environmentFile),
          allPeerListsEditable(ids),
        ],
        saveState: (context) => {
          const entry = matchListStyle(context.view, ownEntry(context), memberFacts(context));
          return changeState.write({
            absentPeers: findSilentPeers(context, ids),
            peerList: extendedPeerList(context, ids, id, entry),
            newEntry: entry === id ? undefined : entry,
            copySource: chooseCopySource(context),
          });
        },
      }),
      copyEnvironmentFileStep(run, target, {
        from: savedCopySource(saved),
        list: (context) =>
          (changeState.read(saved).peerList ?? all).filter(
            (entry) =>
              entry !== (changeState.read(saved).newEntry ?? id) ||
              ids.length === 1 ||
              !peerListOmitsSelf(context, savedCopySource(saved)),
          ),
        id: 'write-file',
        why: 'All other settings are copied from the peers.',
        group: configure,
      }),
      ...copyExtraEnvironmentFileSteps(run, target, { from: savedCopySource(saved), group: configure }),
      ...(target.siteUnit
        ? [installUnitStep(run, target, { id: 'unit', group: configure })]
        : copyUnitSteps(run, target, {
            id: 'unit',
            from: savedCopySource(saved),
            part: 'launch',
            group: configure,
          })),
      step({
        ...startWeaveFields(target),
        id: 'launch',
        action: commandAction((context) => {
          const { facts } = lookUpHost(context, savedCopySource(saved));
          const copied = (name: string) =>
            facts?.setup?.unitFiles.some((file) => file.content && file.name.endsWith(`/${name}`));
          return unitEnableNow(target, facts && !target.siteUnit ? bootTargets(facts).filter(copied) : []);
        }),
        why: 'It joins the cluster. The other peers are not touched.',
        group: start,
        preconditions: [
          hostsReachable([id]),
          mandatory(sameRing(ids)),
          noPendingAllocations(ids),
          noPartition(ids),
          listsOtherPeers(id, ids),
          unitLoaded(id),
          unitCanBeEnabled(id),
          unitReadsPeerList(id),
          launchesLikeSource(savedCopySource(saved), id),
          ...willStillStart(id),
          startsWithSameRange(id),
        ],
        postconditions: [
          unitRuns(id),
          linkedWithAllPeers(id, ids),
          ...sameNetworkSettings(all),
          sameRing(all),
          peerNamesUnique(all),
        ],
        stableFor: 5_000,
        undo: `On ${id}: systemctl disable ${unitName(target.unit)}, then weave reset.`,
      }),
      primeStep(target, all, {
        why: 'Not needed where the new peer knows the addresses already.',
        group: start,
        preconditions: [unitRuns(id), linkedWithAllPeers(id, ids), mandatory(sameRing(ids))],
        postconditions: [sameRing(all), linkedWithAllPeers(id, ids), unitRuns(id)],
        // Addresses are allocated, so it waits for nobody.
        timeout: 60_000,
      }),
      ...updatePeerLists(plan, 'add', saved),
      ...members.map((peer) => connectStep(peer, changeState.read(saved).newEntry ?? id)),
      finalCheck({
        why: 'The new peer gets addresses when its first container asks for one.',
        preconditions: [
          unitRuns(id),
          linkedWithAllPeers(id, ids),
          ...clusterSettled(all),
          warnOfOutdatedPeerLists(),
        ],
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
