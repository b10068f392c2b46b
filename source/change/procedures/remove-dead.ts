import type { HostAddress } from '../../host/inventory.ts';
import { isPeerName } from '../../remote/weave.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import { settled } from '../checks/addresses.ts';
import type { SavedState } from '../checks/check.ts';
import { noSignOfLife, notBack, notRefused, refusesSsh, unseen } from '../checks/dead.ts';
import { leftToDo, listWithout, sameLists } from '../checks/files.ts';
import { fullMesh } from '../checks/links.ts';
import { namesUnique, notLast, sameSettings } from '../checks/peers.ts';
import { safeToRemove, takenOver } from '../checks/rmpeer.ts';
import { lockedThere, unitDisabled } from '../checks/service.ts';
import { listInFile } from '../checks/startup.ts';
import { forgetSteps, targetNotes } from '../steps/peer-lists.ts';
import { markStep, removalNotes, rmpeerStep } from '../steps/rmpeer.ts';
import { disableStep } from '../steps/unit.ts';
import {
  type ClusterPlan,
  checkStep,
  finalCheck,
  idsOf,
  type Plan,
  type ProcedureSpec,
  preCheck,
  type Step,
} from './procedure.ts';

/** One of the other peers runs `weave rmpeer`, once, and gets the addresses of the dead peer. */
export const removeDeadPeer = (plan: Plan): ProcedureSpec => {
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
        needsReadingOf: [id, ...ids],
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
          refused: refusesSsh(context, id) ? [id] : [],
          list: listWithout(context, ids, id),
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
        needsReadingOf: [id],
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

/** Only a person can tell a dead host from one that is cut off. */
const evidenceStep = (id: HostAddress, ids: readonly HostAddress[], notes: SavedState): Step => {
  const isName = isPeerName(id);
  const instruction = isName
    ? `Check that the former ${notes.nickname?.[0] ?? 'peer'} was deleted or reinstalled. Neither its weave nor its containers may ever run again.`
    : `Check ${[id, ...(notes.away ?? [])].join(' and ')} by console or power, not by network. Weave must be stopped, stay stopped, and be reset before it ever starts again.`;
  return checkStep({
    id: 'evidence',
    title: `Confirm that ${id} is ${isName ? 'gone' : 'dead'}`,
    why: `A ${isName ? 'machine' : 'host'} that is only cut off looks the same from here. If weave lives there, two peers hand out the same addresses.`,
    needsReadingOf: isName ? ids : [id, ...ids],
    preconditions: noSignOfLife(id, ids),
    confirm: { kind: 'type', word: isName ? id : (notes.word?.[0] ?? id) },
    action: {
      kind: 'human',
      instruction,
      when: `${isName ? 'it is gone' : 'weave there is stopped'} for good`,
    },
  });
};

/** Takes back the addresses of a peer name that no host has any more. PEERS, links and units stay as they are. */
export const removeOldName = ({ id: run, members }: ClusterPlan, name: PeerName): ProcedureSpec => {
  const ids = idsOf(members);
  const removal = { run, id: name, others: members };
  return {
    title: `Remove old name ${name}`,
    steps: (notes) => [
      preCheck({
        why: 'No peer may have or see this name, and all must agree on its addresses.',
        needsReadingOf: ids,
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
