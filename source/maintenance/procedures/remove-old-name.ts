import type { PeerName } from '../../cluster/peer-report.ts';
import { settled } from '../checks/addresses.ts';
import { othersTell, safeToRemove, takenOver, unseen } from '../checks/dead.ts';
import { nobodyHas } from '../checks/dead-name.ts';
import { sameLists } from '../checks/files.ts';
import { fullMesh } from '../checks/links.ts';
import { namesUnique } from '../checks/peers.ts';
import { markStep, removalNotes, rmpeerStep } from './rmpeer-steps.ts';
import { type ClusterPlan, finalCheck, idsOf, preCheck, reads, step, type Unnamed } from './steps.ts';

/** Takes back the addresses of a peer name that no host has any more. PEERS, links and units stay as they are. */
export const removeOldName = ({ id: run, members }: ClusterPlan, name: PeerName): Unnamed => {
  const ids = idsOf(members);
  const removal = { run, id: name, others: members };
  return {
    title: `Remove old name ${name}`,
    target: name,
    hosts: members,
    readHost: reads(members, run),
    steps: (notes) => [
      preCheck({
        why: 'No peer may have or see this name, and all must agree on its addresses.',
        needsReadingOf: ids,
        before: [...safeToRemove(name, ids, run), fullMesh(ids), namesUnique(ids), sameLists(ids)],
        takesNotes: (world) => removalNotes(world, ids, name),
      }),
      step({
        id: 'evidence',
        title: `Confirm that ${name} is gone`,
        why: 'A machine that is only cut off looks the same from here. If weave lives there, two peers hand out the same addresses.',
        on: null,
        needsReadingOf: ids,
        before: [nobodyHas(name, ids), unseen(name, ids), ...othersTell(name, ids)],
        confirm: { kind: 'type', word: name },
        action: {
          kind: 'human',
          instruction: `Check that the former ${notes.nickname?.[0] ?? 'peer'} was deleted or reinstalled. Neither its weave nor its containers may ever run again.`,
          when: 'it is gone for good',
        },
        undo: 'Nothing to undo.',
      }),
      ...members.map((peer) => markStep(removal, peer, notes)),
      rmpeerStep(removal, notes),
      finalCheck({ before: [takenOver(name, ids), unseen(name, ids), ...settled(ids)] }),
    ],
  };
};
