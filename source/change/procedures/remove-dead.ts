import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import { clusterSettled } from '../checks/addresses/addresses.ts';
import { addressesTakenOver, safeToRunRmpeer } from '../checks/addresses/rmpeer.ts';
import { noPeerSeesDeadHost } from '../checks/membership/dead-host.ts';
import { warnOfOutdatedPeerLists } from '../checks/membership/peer-lists.ts';
import { peerNamesUnique } from '../checks/membership/peers.ts';
import { savePeerListWithout } from '../checks/membership/removal-lists.ts';
import { fullMesh } from '../checks/network/links.ts';
import type { Checklist, ProcedureInput, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { removalState } from '../saved-state.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { reclaimDeadPeer } from '../steps/dead-peer.ts';
import { askedWithLists, forgetSteps, unlistSteps } from '../steps/peer-lists.ts';
import { beforeRetiring } from '../steps/retire.ts';
import {
  addTombstoneStep,
  allPeersKnown,
  captureDeadPeer,
  confirmDeadStep,
  rmpeerStep,
} from '../steps/rmpeer.ts';
import { hostAddresses } from '../steps/step.ts';
import { peerNameChoice, removeDeadParams } from './params/peer-name.ts';

// The `remove-dead` command. A dead peer can't hand over the IP addresses that it owns, so another peer takes them with
// `weave rmpeer`. Before that, the peers get a "tombstone": a record of the removal, which prevents a second one. The
// command also takes an old peer name, such as a reinstalled host leaves behind.

/**
 * Builds the steps of `remove-dead`: confirm that the host is dead, write tombstones, run rmpeer, and forget
 * the peer.
 */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const id = plan.target.address;
  const ids = hostAddresses(plan.others);
  const dead = reclaimDeadPeer(plan);
  return {
    title: msg`Remove dead peer ${hostRef(id)}`,
    aboutHosts: dead.describe,
    initialState: dead.initialState,
    choice: peerNameChoice(id),
    afterwards: (saved) =>
      dead.afterwards(
        saved,
        msg` To put another host in its place, add that one. Next time, one change does both: ${consoleCommand('replace', 'OLD', 'NEW')}.`,
      ),
    steps: (saved) => [
      beforeRetiring(
        plan,
        preCheck({
          why: msg`Nobody may see ${hostRef(id)} any more, and all other peers must agree on its addresses.`,
          preconditions: dead.preconditions,
          expects: { hosts: ids, answer: 'weave' },
          saveState: (context) => ({
            ...dead.saveState(context),
            ...savePeerListWithout(context, ids, id),
          }),
        }),
      ),
      ...dead.steps(saved),
      ...unlistSteps(plan, saved),
      ...askedWithLists(forgetSteps(plan, saved)),
      ...dead.cleanUp(saved),
      finalCheck({
        why: removalState.read(saved).resetHost
          ? 'Changes nothing.'
          : msg`If ${hostRef(id)} ever comes back, reset it first: ${consoleCommand('reset', hostRef(id))}.`,
        preconditions: [
          ...dead.nameIsGone(plan.others),
          ...dead.hostStaysOut,
          ...clusterSettled(ids),
          warnOfOutdatedPeerLists(),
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
  const ids = hostAddresses(members);
  const removal = { run, id: name, others: members };
  return {
    title: `Remove old name ${name}`,
    steps: (saved) => [
      preCheck({
        why: 'No peer may have or see this name, and all must agree on its addresses.',
        preconditions: [
          ...safeToRunRmpeer(name, ids, run),
          fullMesh(ids),
          peerNamesUnique(ids),
          allPeersKnown(removal),
        ],
        expects: { hosts: ids, answer: 'weave' },
        saveState: (context) => captureDeadPeer(context, ids, name),
      }),
      confirmDeadStep(removal, saved),
      ...members.map((peer) => addTombstoneStep(removal, peer)),
      rmpeerStep(removal, saved),
      finalCheck({
        preconditions: [addressesTakenOver(name, ids), noPeerSeesDeadHost(name, ids), ...clusterSettled(ids)],
      }),
    ],
  };
};

/** Removes a dead peer: one of the other peers runs `weave rmpeer`, once, and gets its addresses. */
export const removeDeadPeer = defineProcedure({
  kind: 'reclaim-peer',
  command: 'remove-dead',
  description: 'remove a dead peer; the others take over its addresses',
  phrase: (host) => (host === null ? 'remove a dead peer' : `remove dead peer ${host}`),
  scope: 'host',
  key: { name: 'D' },
  effect: 'removes',
  runsWithoutMajority: true,
  params: removeDeadParams,
  buildForOldName,
  build: buildChecklist,
});
