import type { PeerName } from '../../weave/peer-report.ts';
import { settled } from '../checks/addresses.ts';
import { notBack, notRefused, refusesSsh, unseen } from '../checks/dead.ts';
import { leftToDo, listWithout, sameLists } from '../checks/files.ts';
import { fullMesh } from '../checks/links.ts';
import { namesUnique, notLast, sameSettings } from '../checks/peers.ts';
import { safeToRemove, takenOver } from '../checks/rmpeer.ts';
import { lockedThere, unitDisabled } from '../checks/service.ts';
import { listInFile } from '../checks/startup.ts';
import type { Checklist, ProcedureInput, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { changeState, removalState } from '../saved-state.ts';
import { forgetSteps, targetNotes } from '../steps/peer-lists.ts';
import { evidenceStep, markStep, removalNotes, rmpeerStep } from '../steps/rmpeer.ts';
import { finalCheck, idsOf, preCheck } from '../steps/step.ts';
import { disableStep } from '../steps/unit.ts';

/** Builds the steps of `remove-dead`: confirm that the host is dead, write tombstones, run rmpeer, and forget the peer. */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { target, others } = plan;
  const id = target.address;
  const ids = idsOf(others);
  const removal = { run: plan.id, id, others };
  return {
    title: `Remove dead peer ${id}`,
    afterwards: `Reset ${id} before weave ever starts there again: it still has its old data.`,
    steps: (notes) => [
      preCheck({
        why: `Nobody may see ${id} any more, and all other peers must agree on its addresses.`,
        preconditions: [
          notLast(id, ids),
          ...safeToRemove(id, ids, plan.id),
          notRefused(id),
          fullMesh(ids),
          namesUnique(ids),
          ...sameSettings(ids),
          listInFile(ids),
          sameLists(ids, { leaving: id }),
        ],
        saveState: (context) => ({
          ...removalNotes(context, ids, id),
          ...removalState.write({ refusedSsh: refusesSsh(context, id) ? [id] : [] }),
          ...changeState.write({ peerList: listWithout(context, ids, id) }),
          ...targetNotes(context, id, ids),
        }),
      }),
      evidenceStep(id, ids, notes),
      disableStep(target, {
        why: 'Otherwise a reboot would bring it back, and it would take its old addresses.',
        optional: 'only if the host will be deleted or reinstalled',
        orAway: true,
      }),
      ...others.map((peer) => markStep(removal, peer, notes)),
      rmpeerStep(removal, notes),
      ...forgetSteps(plan, notes),
      disableStep(target, {
        id: 'disable-again',
        title: `Disable weave at boot on ${id}: it is back`,
        why: `${id} came back during this change, and still has its old data.`,
        optional: 'only if the host will be deleted or reinstalled',
        preconditions: [lockedThere(id)],
        orAway: true,
      }),
      finalCheck({
        why: `If ${id} ever comes back, reset it first: weave-console reset ${id}.`,
        preconditions: [
          takenOver(id, ids),
          unseen(id, ids),
          notBack(id),
          unitDisabled(id, { orAway: true }),
          ...settled(ids),
          leftToDo(),
        ],
      }),
    ],
  };
};

/**
 * Builds the steps that reclaim the addresses of a peer name that no host has any more. PEERS, links and units stay as
 * they are.
 */
const buildForOldName = ({ id: run, members }: ProcedureInput, name: PeerName): Checklist => {
  const ids = idsOf(members);
  const removal = { run, id: name, others: members };
  return {
    title: `Remove old name ${name}`,
    steps: (notes) => [
      preCheck({
        why: 'No peer may have or see this name, and all must agree on its addresses.',
        preconditions: [...safeToRemove(name, ids, run), fullMesh(ids), namesUnique(ids), sameLists(ids)],
        saveState: (context) => removalNotes(context, ids, name),
      }),
      evidenceStep(name, ids, notes),
      ...members.map((peer) => markStep(removal, peer, notes)),
      rmpeerStep(removal, notes),
      finalCheck({ preconditions: [takenOver(name, ids), unseen(name, ids), ...settled(ids)] }),
    ],
  };
};

/** Removes a dead peer: one of the other peers runs `weave rmpeer`, once, and gets its addresses. */
export const removeDeadPeer = defineProcedure({
  kind: 'reclaim-peer',
  command: 'remove-dead',
  alias: 'reclaim',
  description: 'remove a dead peer; the others take over its addresses',
  phrase: (host) => (host === null ? 'remove a dead peer' : `remove dead peer ${host}`),
  scope: 'host',
  key: { name: 'D' },
  effect: 'removes',
  runsWithoutMajority: true,
  buildForOldName,
  build: buildChecklist,
});
