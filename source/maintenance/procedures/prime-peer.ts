import { password } from '../../cluster/rules/same.ts';
import { warningsAs } from '../checks/check.ts';
import { sameLists } from '../checks/files.ts';
import { awayNow } from '../checks/known-hosts.ts';
import { answers, everyoneAnswers, namesUnique, sameSettings } from '../checks/peers.ts';
import { atMostOneRing, quorumFits, selfRecognised, withoutAbsent } from '../checks/prime.ts';
import { holds } from '../checks/reports.ts';
import { primeStep, ringThere } from './prime-step.ts';
import { finalCheck, idsOf, type Plan, preCheck, reads, type Unnamed } from './steps.ts';

/** Runs `weave prime` on a peer, and waits until all peers that answer have the same addresses. */
export const primePeer = ({ id: run, members, target }: Plan): Unnamed => {
  const [id, ids] = [target.address, idsOf(members)];
  const others = ids.filter((one) => one !== id);
  const ready = [answers(id), atMostOneRing(ids)];
  return {
    title: `Prime ${id}`,
    target: id,
    hosts: members,
    needsNoResume: true,
    readHost: reads(members, run),
    steps: () => [
      preCheck({
        why: 'Changes nothing. Addresses are allocated once: peers with a wrong PEERS list would form a second cluster.',
        needsReadingOf: ids,
        before: [
          ...ready,
          ...everyoneAnswers(others, (world) => withoutAbsent(world, id, ids)),
          sameLists(ids),
          namesUnique(ids),
          ...sameSettings(ids),
          holds(password, ids),
          selfRecognised(id),
          quorumFits(id, ids),
        ],
        takesNotes: (world) => ({ away: awayNow(world, ids) }),
      }),
      // Weave may have been restarted since, with another list.
      primeStep(target, ids, {
        before: [...ready, selfRecognised(id), warningsAs('pass', quorumFits(id, ids))],
      }),
      finalCheck({
        why: 'Changes nothing. A peer may own no addresses until its first container starts.',
        needsReadingOf: [],
        before: [answers(id), ringThere(ids), namesUnique(ids)],
      }),
    ],
  };
};
