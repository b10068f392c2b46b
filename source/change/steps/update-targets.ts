import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { weaveEndpoint } from '../../host/address.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { typedWeave } from '../../remote/typed-line.ts';
import { isWeaveAddress, weaveForget } from '../../remote/weave.ts';
import { hasRing } from '../../weave/peer-report.ts';
import type { CheckContext } from '../checks/check.ts';
import { hostPeerList, lookUpHost, resolvePeerList } from '../checks/host-lookup.ts';
import { weaveAnswers } from '../checks/membership/peers.ts';
import { peerCheck } from '../checks/reports.ts';
import { inconclusive } from '../checks/result.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { step } from './builders.ts';
import { connectStep } from './peer-lists.ts';
import type { Step } from './step.ts';
import { undoByCommands } from './undo.ts';

// Steps that bring a running weave in line with an edited PEERS. The hosts that it dials are its "targets": `weave
// connect` adds one, and `weave forget` removes one. A peer has outdated targets if it was unreachable while others
// were added or removed.

/** The connection targets that a running weave lacks, and those that it should forget. */
const state = defineState({ missing: listField('missing-targets'), stale: listField('stale-targets') });

/**
 * Returns, as saved state, which connection targets weave on `on` must add and forget when its PEERS becomes
 * `wanted`. The mesh must not change, so it adds only peers that it sees already, and forgets only unlinked hosts.
 */
export const captureTargetChanges = (
  context: CheckContext,
  on: HostAddress,
  wanted: readonly string[],
): SavedState => {
  const { report } = lookUpHost(context, on);
  // Until the peers have divided the IP range (the ring), changing the targets would change the quorum for that.
  if (report === null || !hasRing(report)) return {};
  const hostOf = (entry: string) => resolvePeerList(context, [entry])[0] ?? entry;
  const oldList = new Set(hostPeerList(context, on)?.map(hostOf));
  const currentTargets = new Set(report.targets.map(hostOf));
  const newList = new Set([on, ...wanted.map(hostOf)]);
  const isSeen = (id: HostAddress) => report.peers.some(({ name }) => name === lookUpHost(context, id).name);
  const isLinked = (target: string) =>
    report.connections.some(
      ({ state, address }) => state === 'established' && address === weaveEndpoint(target),
    );
  const missing = wanted.filter((entry) => {
    const id = hostOf(entry);
    return id !== on && !currentTargets.has(id) && isSeen(id);
  });
  const stale = report.targets.filter((target) => {
    const id = hostOf(target);
    const isRemovedFromList = oldList.has(id) && !newList.has(id);
    return isRemovedFromList && !isSeen(id) && !isLinked(target);
  });
  return missing.length + stale.length === 0 ? {} : state.write({ missing, stale }, on);
};

const forgetTargetsStep = (peer: HostConfig, stale: readonly string[]): Step => {
  const on = peer.address;
  const forgotten = peerCheck(inconclusive)(
    on,
    `forgotten:${on}`,
    msg`${hostRef(on)} doesn't connect to ${listHosts(stale)}`,
    ({ targets }) => {
      const left = stale.filter((target) => targets.includes(target));
      return left.length === 0 ? null : msg`${hostRef(on)} still connects to ${listHosts(left)}.`;
    },
  );
  return step({
    id: `forget:${on}`,
    title: msg`Disconnect ${hostRef(on)} from ${listHosts(stale)}`,
    label: msg`disconnect ${hostRef(on)}`,
    why: 'Weave stops trying to connect to hosts that are no longer peers.',
    on,
    needsWeave: true,
    optional: 'harmless, the next restart does the same',
    preconditions: [weaveAnswers(on)],
    action: commandAction(() => (stale.every(isWeaveAddress) ? weaveForget(peer, stale) : null)),
    postconditions: [forgotten],
    undo: undoByCommands(on, typedWeave(peer, 'connect', ...stale)),
  });
};

const group: Step['group'] = {
  id: 'targets',
  title: () => 'Update the peer list in use',
  label: () => 'update list',
  why: 'The running weave follows its new PEERS. Nothing restarts, and no link is closed.',
};

/** Returns the steps that make the saved changes to the targets of a peer. Most peers need none. */
export const updateTargetsSteps = (peer: HostConfig, saved: SavedState): readonly Step[] => {
  const { missing = [], stale = [] } = state.read(saved, peer.address);
  const steps: Step[] = [];
  if (missing.length > 0) steps.push({ ...connectStep(peer, ...missing), group });
  if (stale.length > 0) steps.push({ ...forgetTargetsStep(peer, stale), group });
  return steps;
};
