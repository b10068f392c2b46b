import { passwordRule } from '../../cluster/rules/consistency-rules.ts';
import { warningsAs } from '../checks/check.ts';
import { sameLists } from '../checks/files.ts';
import { awayNow } from '../checks/host-lookup.ts';
import { answers, everyoneAnswers, namesUnique, sameSettings } from '../checks/peers.ts';
import { atMostOneRing, quorumFits, selfRecognised, withoutAbsent } from '../checks/prime.ts';
import { holds } from '../checks/reports.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { changeState } from '../saved-state.ts';
import { primeStep, ringThere } from '../steps/prime.ts';
import { finalCheck, idsOf, preCheck } from '../steps/step.ts';

/** Builds the steps of `prime`: check that it can't form a second cluster, run it, and verify the addresses. */
const buildChecklist = ({ members, target, others }: TargetedInput): Checklist => {
  const [id, ids] = [target.address, idsOf(members)];
  const ready = [answers(id), atMostOneRing(ids)];
  return {
    title: `Prime ${id}`,
    needsNoResume: true,
    steps: () => [
      preCheck({
        why: 'Changes nothing. Addresses are allocated once: peers with a wrong PEERS list would form a second cluster.',
        preconditions: [
          ...ready,
          ...everyoneAnswers(idsOf(others), (context) => withoutAbsent(context, id, ids)),
          sameLists(ids),
          namesUnique(ids),
          ...sameSettings(ids),
          holds(passwordRule, ids),
          selfRecognised([id]),
          quorumFits(id, ids),
        ],
        saveState: (context) => changeState.write({ absentPeers: awayNow(context, ids) }),
      }),
      // Weave may have been restarted since, with another list.
      primeStep(target, ids, {
        preconditions: [...ready, selfRecognised([id]), warningsAs('pass', quorumFits(id, ids))],
      }),
      finalCheck({
        why: 'Changes nothing. A peer may own no addresses until its first container starts.',
        preconditions: [answers(id), ringThere(ids), namesUnique(ids)],
      }),
    ],
  };
};

/** Runs `weave prime` on a peer, and waits until all peers that answer agree on the addresses. */
export const primePeer = defineProcedure({
  kind: 'prime',
  command: 'prime',
  description: 'run weave prime on a peer, or show what it waits for',
  scope: 'member',
  key: { name: 'P' },
  worksOnAnyPlatform: true,
  build: buildChecklist,
});
