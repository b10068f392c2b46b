import { hostRef, msg } from '../../base/text/message.ts';
import { polledLiveness } from '../../host/peer-state.ts';
import { mandatory } from '../checks/check.ts';
import { noPeerSeesDeadHost } from '../checks/membership/dead-host.ts';
import { hasNoOldWeaveData } from '../checks/membership/new-hosts.ts';
import { warnOfOutdatedPeerLists } from '../checks/membership/peer-lists.ts';
import { majorityAnswers } from '../checks/membership/peers.ts';
import { type Checklist, defineProcedure, type TargetedInput } from '../procedure.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { reclaimDeadPeer } from '../steps/dead-peer.ts';
import { joinCluster } from '../steps/join.ts';
import type { AddressChoice } from '../steps/peer-entries.ts';
import { forgetSteps, unlistSteps } from '../steps/peer-lists.ts';
import { beforeRetiring } from '../steps/retire.ts';
import { captureReusedName, unlessNameReused, unmarkReusedNameStep } from '../steps/reused-name.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import { tidyUp } from '../steps/tidy-up.ts';
import { peerNameChoice, replaceParams } from './params/peer-name.ts';

// Replacing a dead peer interleaves two changes. `dead` has the parts that give its container addresses to another peer
// by `weave rmpeer`. `join` has those that configure and start the new host.

/**
 * Builds the steps that replace a dead peer. Weave starts on the new host only after rmpeer, because that host may get
 * the dead peer's name, and would then own its addresses without knowing which are in use. If the new host has the old
 * address, PEERS and the connection targets stay as they are.
 */
const buildChecklist = (plan: TargetedInput<AddressChoice>): Checklist => {
  const { id: runId, target, newHosts, others } = plan;
  const deadHost = target.address;
  const [newHost = ''] = hostAddresses(newHosts);
  const remainingPeers = hostAddresses(others);
  const isReinstalled = newHost === deadHost;
  const unlessReinstalled = <T>(parts: readonly T[]) => (isReinstalled ? [] : parts);
  const join = joinCluster({
    run: runId,
    members: others,
    newHosts,
    leaving: isReinstalled ? undefined : deadHost,
    addressChoice: plan.params,
  });
  const dead = reclaimDeadPeer(plan, isReinstalled);
  const withRetirement = (first: Step) => (isReinstalled ? first : beforeRetiring(plan, first));
  return {
    title: isReinstalled
      ? msg`Replace ${hostRef(deadHost)} with its new installation`
      : msg`Replace dead peer ${hostRef(deadHost)} with ${hostRef(newHost)}`,
    aboutHosts: (context) => [...dead.describe(context), ...join.describe(context)],
    initialState: dead.initialState,
    choice: peerNameChoice(deadHost),
    hosts: [...others, ...unlessReinstalled([target]), ...join.hosts],
    afterwards: isReinstalled ? undefined : (saved) => dead.afterwards(saved),
    steps: (saved) => [
      withRetirement(
        preCheck({
          why: msg`Nobody may see the old peer any more, and ${hostRef(newHost)} must be clean and reachable.`,
          preconditions: [
            ...dead.preconditions,
            majorityAnswers(remainingPeers),
            ...join.hostChecks,
            // With its data it would be the old peer, and use the addresses that rmpeer gives to another.
            ...(isReinstalled ? [mandatory(hasNoOldWeaveData(deadHost))] : []),
          ],
          expects: join.expects,
          saveState: (context) => ({
            ...dead.saveState(context),
            ...join.saveState(context),
          }),
        }),
      ),
      ...join.configure(saved),
      ...dead.steps(saved, join.startChecks(saved)),
      // Put the new host in place of the dead one in each peer's PEERS list.
      ...unlessReinstalled(unlistSteps(plan, saved)),
      ...join.start(saved, {
        preconditions: [noPeerSeesDeadHost(deadHost, remainingPeers)],
        saveState: (context) => captureReusedName(context, newHost),
      }),
      // The peers have marked the dead peer's name as removed. If the new host got that name, the mark must go.
      ...others.map((peer) => unmarkReusedNameStep(peer, newHost)),
      // Update whom the running peers dial, and clean the dead host if it answers.
      ...unlessReinstalled([
        ...tidyUp(forgetSteps(plan, saved), join.connect(saved)),
        ...dead.cleanUp(saved),
      ]),
      finalCheck({
        preconditions: [
          ...dead.nameIsGone([...others, ...join.hosts]).map(unlessNameReused),
          ...unlessReinstalled([...dead.hostStaysOut, warnOfOutdatedPeerLists()]),
          ...join.finalChecks,
        ],
      }),
    ],
  };
};

const shared = {
  command: 'replace',
  scope: 'member',
  newHosts: 'one',
  runsWithoutMajority: true,
  params: replaceParams,
  build: buildChecklist,
} as const;

/** Replaces a dead peer with another host. */
export const replaceDeadPeer = defineProcedure({
  ...shared,
  kind: 'replace-dead-peer',
  description: 'replace a dead peer with another host',
  phrase: (host, [newHost]) =>
    host === null ? 'replace a dead peer' : `replace dead peer ${host} with ${newHost}`,
  // Judge the target as if no peer saw it (`[]`). If one still does, the pre-check waits for that to end.
  isChosen: ({ target, newHosts }, { peers }) =>
    newHosts?.[0] !== target &&
    peers.some(({ id, host }) => id === target && polledLiveness(host, []).state === 'dead'),
  effect: 'removes',
});

/** Replaces a peer with a new installation that has the same address. */
export const replaceReinstalledPeer = defineProcedure({
  ...shared,
  kind: 'replace-reinstalled-peer',
  description: 'replace a peer with a new installation at the same address',
  phrase: (host) => `replace ${host ?? 'a peer'} with its new installation`,
  isChosen: ({ target, newHosts }) => newHosts?.[0] === target,
  effect: 'adds',
});
