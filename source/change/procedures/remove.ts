import type { HostAddress } from '../../host/inventory.ts';
import { EXIT_WOULD_RESTART, weaveReset } from '../../remote/weave.ts';
import { handedOver, healthy, sameRing, settled } from '../checks/addresses.ts';
import type { CheckContext } from '../checks/check.ts';
import { filesEditable, leftToDo, listWithout, sameLists } from '../checks/files.ts';
import { awayNow, hostIn, typedName } from '../checks/host-lookup.ts';
import { asRoot, nothingLeft } from '../checks/hosts.ts';
import { gone, hasHeir, noPartition, runsThere } from '../checks/links.ts';
import { everyoneAnswers, nothingPending, notLast } from '../checks/peers.ts';
import { tokensOf } from '../checks/rmpeer.ts';
import { containersTold, staysDown, unitDisabled } from '../checks/service.ts';
import { dockerFits } from '../checks/start.ts';
import { listInFile } from '../checks/startup.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState, removalState } from '../saved-state.ts';
import { retireStep } from '../steps/files.ts';
import { forgetSteps, targetNotes } from '../steps/peer-lists.ts';
import { cannotUndo, finalCheck, idsOf, preCheck, sends, step } from '../steps/step.ts';
import { disableStep } from '../steps/unit.ts';

/** Returns the saved state about the leaving peer `id`, which can't be read after its reset, and the new peer list. */
const saveLeavingPeer = (context: CheckContext, ids: readonly HostAddress[], id: HostAddress): SavedState => {
  const { report, facts } = hostIn(context, id);
  return {
    ...changeState.write({
      absentPeers: awayNow(context, ids),
      peerList: listWithout(context, ids, id),
      confirmWord: typedName(context, id),
    }),
    ...removalState.write({
      peerName: report?.name ?? null,
      ownedRanges: report === null ? [] : tokensOf(report, report.name),
      containers: facts?.attached.known ? facts.attached.value : [],
    }),
    ...targetNotes(context, id, ids),
  };
};

/** Builds the steps of `remove`: disable and reset weave on the host, forget it on the other peers, and retire its file. */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { target } = plan;
  const id = target.address;
  const ids = idsOf(plan.others);
  const all = [...ids, id];
  return {
    title: `Remove ${id}`,
    steps: (notes) => [
      preCheck({
        why: `The other peers must be able to take over the addresses of ${id}.`,
        preconditions: [
          notLast(id, ids),
          runsThere(id),
          hasHeir(id, ids),
          ...everyoneAnswers(ids),
          ...healthy(all),
          listInFile(ids),
          sameLists(ids, { leaving: id }),
          filesEditable(ids),
          ...asRoot(id),
          dockerFits(id),
          staysDown(id),
          containersTold(id),
        ],
        saveState: (context) => saveLeavingPeer(context, ids, id),
      }),
      disableStep(target, {
        why: 'Otherwise a reboot would bring it back as a cluster of its own. Weave keeps running for now.',
        preconditions: [staysDown(id)],
      }),
      step({
        id: 'reset',
        title: `Reset weave on ${id}`,
        why: 'Its addresses go to another peer, its containers lose the weave network.',
        on: id,
        preconditions: [
          notLast(id, ids),
          runsThere(id),
          hasHeir(id, ids),
          noPartition(all),
          sameRing(all),
          nothingPending(all),
          unitDisabled(id),
          staysDown(id),
        ],
        action: sends(() => weaveReset(target), [EXIT_WOULD_RESTART]),
        postconditions: [handedOver(id, ids), gone(id, ids), nothingLeft(id), unitDisabled(id)],
        timeout: 60_000,
        stableFor: 30_000,
        confirm: { kind: 'type', word: changeState.read(notes).confirmWord ?? id },
        undo: cannotUndo('To have the peer back, add it again.'),
      }),
      ...forgetSteps(plan, notes),
      retireStep(plan),
      finalCheck({ preconditions: [handedOver(id, ids), gone(id, ids), ...settled(ids), leftToDo()] }),
    ],
  };
};

/** Removes a running peer, as *Removing a Peer* in Weave's guide describes. The other peers verify each result. */
export const removePeer = defineProcedure({
  kind: 'remove-peer',
  command: 'remove',
  description: 'remove a running peer',
  scope: 'host',
  key: { name: 'd' },
  effect: 'removes',
  build: buildChecklist,
});
