import { hostRef, msg } from '../../base/text/message.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import {
  atMostOneRing,
  describeAbsenceForPrime,
  peersKnowOwnAddress,
  quorumIsMajority,
} from '../checks/addresses/prime.ts';
import { peerListsComplete } from '../checks/membership/peer-lists.ts';
import {
  peerNamesUnique,
  sameNetworkSettings,
  warnOfAbsentPeers,
  weaveAnswers,
} from '../checks/membership/peers.ts';
import { checkRule } from '../checks/reports.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { allocatedWhereLinked, primeStep, warnOfCutOffPeers } from '../steps/prime.ts';
import { hostAddresses } from '../steps/step.ts';

// `weave prime` makes the peers of a new cluster agree on the ring, which divides the IP range among them. Weave
// derives the quorum for this from PEERS, so a wrong list can lead to two separate rings.

/** Builds the steps of `prime`: check that it can't form a second cluster, run it, and verify the addresses. */
const buildChecklist = ({ members, target, others }: TargetedInput): Checklist => {
  const id = target.address;
  const ids = hostAddresses(members);
  const ready = [weaveAnswers(id), atMostOneRing(ids)];
  const allocated = [weaveAnswers(id), allocatedWhereLinked(id, ids)];
  return {
    title: msg`Prime ${hostRef(id)}`,
    needsNoResume: true,
    steps: () => [
      preCheck({
        why: 'Changes nothing. Addresses are allocated once: peers with a wrong PEERS list would form a second cluster.',
        preconditions: [
          ...ready,
          ...warnOfAbsentPeers(hostAddresses(others), (context) => describeAbsenceForPrime(context, id, ids)),
          peerListsComplete(ids),
          peerNamesUnique(ids),
          ...sameNetworkSettings(ids),
          checkRule(passwordRule, ids),
          peersKnowOwnAddress([id]),
          quorumIsMajority(id, ids),
        ],
        expects: { hosts: hostAddresses(others), answer: 'weave' },
      }),
      // Check again, since weave may have been restarted with another PEERS list after the pre-check.
      primeStep(target, ids, {
        preconditions: [...ready, peersKnowOwnAddress([id]), quorumIsMajority(id, ids)],
      }),
      finalCheck({
        why: 'Changes nothing. A peer may own no addresses until its first container starts.',
        preconditions: [...allocated, warnOfCutOffPeers(id, ids), peerNamesUnique(ids)],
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
  skipsTurnSafeguards: true,
  build: buildChecklist,
});
