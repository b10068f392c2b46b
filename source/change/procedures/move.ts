import { clean } from '../../base/text/clean.ts';
import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { portSuffix } from '../../host/address.ts';
import { type HostConfig, withNewAddress } from '../../host/inventory.ts';
import { typedWeave } from '../../remote/typed-line.ts';
import { weaveConnect, weaveForget } from '../../remote/weave.ts';
import { leftoverSteps, withLeftoversPlanned } from '../applications/left-by-change.ts';
import { sameRing } from '../checks/addresses/addresses.ts';
import { type CheckContext, onlyInPlan } from '../checks/check.ts';
import { peersComeFromFile } from '../checks/config/startup.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import {
  dialsNewAddress,
  forgotOldAddress,
  hasNewAddress,
  isSamePeer,
  type MovedPeer,
  targetsAt,
  warnOfOldAddressLeft,
} from '../checks/membership/moved-peer.ts';
import { unlessOnlyPeer, warnOfAbsentPeers, weaveAnswers } from '../checks/membership/peers.ts';
import { linkedWithAllPeers } from '../checks/network/links.ts';
import { reachesRunningPeers } from '../checks/network/network.ts';
import { captureDebt, debtSteps } from '../hooks/after-start.ts';
import { type Checklist, defineProcedure, type ProcedureInput } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { finalCheck, preCheck, step } from '../steps/builders.ts';
import { replaceInPeerListStep } from '../steps/correct-peer-lists.ts';
import { askedWithLists } from '../steps/peer-lists.ts';
import { hostAddresses, requireHost, type Step } from '../steps/step.ts';
import type { ChangeScope } from '../steps/turn.ts';
import { undoByCommands } from '../steps/undo.ts';
import { type MoveParams, moveParams } from './params/move.ts';

// The `move` command, for a peer whose IP address has changed. The old address is replaced in PEERS and among the
// addresses that each running weave dials. Nothing restarts.

const KIND = 'move-peer';

/**
 * Returns the steps that make a running weave dial the new address instead of the old one. All are confirmed
 * together.
 */
const redialSteps = (peer: HostConfig, moved: MovedPeer): readonly Step[] => {
  const { from, to } = moved;
  const on = peer.address;
  const common = {
    on,
    group: {
      id: 'redial',
      title: (hosts: number) => `Update the connections of ${hosts} peers`,
      label: () => 'update connections',
    },
    why: 'Weave dials the new address instead of the old one. No link is closed.',
    optional: 'harmless, the next restart does the same',
    needsWeave: true as const,
    preconditions: [weaveAnswers(on)],
  };
  // If weave dialled the old address with a port, as in `10.0.0.5:6790`, the new one gets the same.
  const oldPortSuffix = (context: CheckContext) => portSuffix(targetsAt(context, on, from)[0] ?? '');
  return [
    step({
      ...common,
      id: `connect:${on}`,
      title: msg`Connect ${hostRef(on)} to the new address`,
      label: msg`connect ${hostRef(on)}`,
      action: commandAction((context) => weaveConnect(peer, to + oldPortSuffix(context))),
      postconditions: [dialsNewAddress(on, moved)],
      undo: undoByCommands(on, typedWeave(peer, 'forget', to)),
    }),
    step({
      ...common,
      id: `forget:${on}`,
      title: msg`Disconnect ${hostRef(on)} from the old address`,
      label: msg`disconnect ${hostRef(on)}`,
      action: commandAction((context) => {
        const targets = targetsAt(context, on, from);
        return weaveForget(peer, targets.length > 0 ? targets : [from]);
      }),
      postconditions: [forgotOldAddress(on, moved)],
      undo: undoByCommands(on, typedWeave(peer, 'connect', from)),
    }),
  ];
};

/**
 * Builds the steps of `move`: replace the address in PEERS on all peers, and then in what their running weave
 * dials.
 */
const buildChecklist = ({
  id: runId,
  members,
  knownHosts,
  params,
}: ProcedureInput<MoveParams>): Checklist => {
  const { from, to, host: id } = params;
  // `from` and `to` are the old and the new IP address. `id` is what the console's config calls the host after the
  // move: either `to`, or a host name, which needs no update.
  const changesConfig = id === to;
  const otherHosts = members.filter(({ address }) => address !== id && address !== from);
  // This checklist is also built to decide whether to suggest a move. In that case `knownHosts` has the host only
  // under its old address.
  const host =
    knownHosts.find(({ address }) => address === id) ?? withNewAddress(requireHost(knownHosts, from), params);
  const hosts = [...otherHosts, host];
  const others = hostAddresses(otherHosts);
  const moved = { ...params, others };
  const scopeOf = (saved: SavedState): ChangeScope => ({
    kind: KIND,
    id: runId,
    hosts,
    saved,
    isWayBack: false,
    turns: [],
  });
  return {
    title: `Move ${from} to the new address ${to}`,
    about: [
      `Nothing restarts.${changesConfig ? ' At the end, the config here has the new address, too.' : ''}`,
    ],
    aboutHosts: (context) => {
      const name = lookUpHost(context, id).facts?.hostname;
      return name ? [`The host at the new address is called ${clean(name, 80)}.`] : [];
    },
    undo: msg`If the host gets its old address back: ${consoleCommand('move', to, from)}`,
    hosts,
    ...(changesConfig && { addressChange: { from, to } }),
    steps: (saved) => [
      withLeftoversPlanned(
        preCheck({
          why: 'The same peer must answer at the new address, and the others must reach it there.',
          preconditions: [
            isSamePeer(moved),
            hasNewAddress(moved),
            ...warnOfAbsentPeers(others, () => 'Run this move again when it is back.'),
            peersComeFromFile([...others, id], { isComplete: false }),
            onlyInPlan(reachesRunningPeers(others, [id], () => to)),
          ],
          expects: { hosts: others, answer: 'weave' },
          saveState: (context) => captureDebt(context, id),
        }),
        id,
        scopeOf(saved),
      ),
      ...hosts.map((peer) => replaceInPeerListStep(runId, peer, params)),
      ...askedWithLists(hosts.flatMap((peer) => redialSteps(peer, moved))),
      ...leftoverSteps(id, scopeOf(saved)),
      ...debtSteps(id, scopeOf(saved)),
      finalCheck({
        preconditions: [
          unlessOnlyPeer(others, linkedWithAllPeers(id, others)),
          sameRing([...others, id], { orNone: true }),
          warnOfOldAddressLeft([...others, id], params),
        ],
      }),
    ],
  };
};

/** Tells all peers the new IP address of a host that has moved. It doesn't change the address itself. */
export const movePeer = defineProcedure({
  kind: KIND,
  command: 'move',
  description: 'correct PEERS for a host that has a new IP address',
  phrase: () => 'move a peer to its new address',
  scope: 'cluster',
  key: { name: 'M', isOffered: (view) => findMoves(view).length > 0 },
  // Work with all linked hosts, since no PEERS names the moved host at its new address yet.
  members: 'linked',
  params: moveParams,
  build: buildChecklist,
});
