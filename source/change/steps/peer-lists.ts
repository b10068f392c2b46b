import { hostPart, isIpv4, weaveEndpoint } from '../../host/address.ts';
import { applyListChange, type ListChange, withListChange } from '../../host/files/environment-edit.ts';
import { listValue } from '../../host/files/environment-file.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import { fileUnchangedCodes } from '../../remote/edit-file.ts';
import { thenRemoveTombstones } from '../../remote/tombstones.ts';
import { isWeaveAddress, weaveConnect, weaveForget } from '../../remote/weave.ts';
import { parsePeers } from '../../weave/launch-arguments.ts';
import type { CheckContext } from '../checks/check.ts';
import { fileEditable, fileLists, listOf } from '../checks/files.ts';
import { awayNow, clusterOf, hostIn, hostsInList } from '../checks/host-lookup.ts';
import { addressPlain } from '../checks/hosts.ts';
import { forgotten, inTargets } from '../checks/links.ts';
import { answers } from '../checks/peers.ts';
import { reportsOf } from '../checks/reports.ts';
import { markedNames, unmarked } from '../checks/tombstones.ts';
import type { TargetedInput } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState, hostState, removalState } from '../saved-state.ts';
import { fileEdit } from './files.ts';
import { onEachPeer, type Step, sends, step } from './step.ts';

/**
 * Returns the step that adds the target to PEERS on one peer, or removes it. Adding also deletes the target's tombstones
 * there.
 */
const updatePeerListStep = (
  { id: run, target }: TargetedInput,
  peer: HostConfig,
  how: 'add' | 'remove',
  notes: SavedState,
): Step => {
  const [on, id] = [peer.address, target.address];
  const { newEntry, peerList, absentPeers: away = [] } = changeState.read(notes);
  /** Returns the change to this list. The list may have the host under a name, or under several. */
  const listChange = (context: CheckContext, words: readonly string[]): ListChange => {
    const own = words.filter((word) => hostsInList(context, [word])[0] === id);
    return how === 'add' ? { add: own[0] ?? newEntry ?? id } : { remove: own };
  };
  const { command, diff, predict, undo } = fileEdit(run, on, {
    text: (context) => {
      const file = hostIn(context, on).facts?.file;
      const text = file?.state === 'missing' ? '' : file?.content?.reveal();
      if (!file || text === undefined) return null;
      return withListChange(
        text,
        listChange(context, parsePeers(listValue(text, file.variable))),
        file.variable,
      );
    },
  });
  const wanted = (context: CheckContext): readonly string[] => {
    const list = listOf(context, on) ?? [];
    return peerList ?? applyListChange(list, listChange(context, list));
  };
  const awayReason = `${on} is away. Correct PEERS there before weave starts again.`;
  // An operator who overrode the pre-check, although the list is not in a file, must be able to skip this step.
  const manualEditReason = (context: CheckContext) => {
    const { facts } = hostIn(context, on);
    return facts && analyzeStartup(facts).list.kind !== 'file'
      ? `Correct the list of peers on ${on} by hand.`
      : null;
  };
  return step({
    id: `list:${on}`,
    title: how === 'add' ? `Add ${id} to PEERS on ${on}` : `Remove ${id} from PEERS on ${on}`,
    why: 'Nothing restarts. Weave reads the file at its next start.',
    on,
    file: peer.environmentFile,
    diff,
    predict,
    group: { id: 'lists', title: (hosts) => `Update PEERS on ${hosts} peers` },
    // A host that dies now must not block the change, and keep the lock, for ever.
    optional: away.includes(on)
      ? awayReason
      : (context) => (hostIn(context, on).problem === null ? manualEditReason(context) : awayReason),
    saveState: (context): SavedState =>
      away.includes(on) || awayNow(context, [on]).length === 0
        ? {}
        : changeState.write({ absentPeers: [...away, on] }),
    preconditions: [fileEditable(on)],
    action: sends((context) => {
      const write = command(context);
      const marked = how === 'add' ? markedNames(context, on, id) : [];
      return write === null || marked.length === 0 ? write : thenRemoveTombstones(write, peer, marked);
    }, fileUnchangedCodes),
    postconditions: [fileLists(on, wanted), ...(how === 'add' ? [unmarked(on, id)] : [])],
    undo,
  });
};

/** Returns the steps that add the target to PEERS on all other peers, or remove it. A person confirms them together. */
export const updatePeerLists = (
  input: TargetedInput,
  how: 'add' | 'remove',
  notes: SavedState,
): readonly Step[] => input.others.map((peer) => updatePeerListStep(input, peer, how, notes));

/**
 * Returns the `IP:PORT` endpoints of the peer `id`: its own IPv4 address with the default port, and those in the outbound
 * connections of `others`. Once the peer is gone, these connections no longer name it.
 */
const peerEndpoints = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): readonly string[] => {
  const { name } = hostIn(context, id);
  const rows = reportsOf(context, others).flatMap(({ report }) =>
    report.connections.filter(({ outbound, peer }) => outbound && peer !== null && peer.name === name),
  );
  return [...new Set([...(isIpv4(id) ? [`${id}:6783`] : []), ...rows.map(({ address }) => address)])];
};

/**
 * Returns the connection targets of weave on `on` that refer to the peer `id`. `weave forget` needs exactly these strings,
 * and silently ignores any other.
 */
export const targetStrings = (
  context: CheckContext,
  on: HostAddress,
  id: HostAddress,
  others: readonly HostAddress[],
): readonly string[] => {
  const endpoints = peerEndpoints(context, id, others);
  const refersToPeer = (target: string): boolean => {
    const host = clusterOf(context).hostOf(target);
    return host === null
      ? hostPart(target) === hostIn(context, id).nickname || endpoints.includes(weaveEndpoint(target))
      : host === id;
  };
  return reportsOf(context, [on]).flatMap(({ report }) => report.targets.filter(refersToPeer));
};

/**
 * Returns the saved state that says how the other peers connect to `id`. It must be saved while they still know that peer.
 */
export const targetNotes = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): SavedState =>
  Object.assign(
    removalState.write({ endpoints: peerEndpoints(context, id, others) }),
    ...others.map((on) => hostState.write({ targetsToForget: targetStrings(context, on, id, others) }, on)),
  );

/** Returns the step that runs `weave connect ADDRESS` on a peer. */
export const connectStep = (peer: HostConfig, address: HostAddress): Step =>
  step({
    ...onEachPeer('connect', peer.address, (who) => `Connect ${who} to ${address}`),
    why: `${address} is linked already. With this, a broken link comes back faster.`,
    optional: 'harmless, the next restart does the same',
    preconditions: [answers(peer.address)],
    action: sends(() => (isWeaveAddress(address) ? weaveConnect(peer, address) : null)),
    postconditions: [inTargets(peer.address, address)],
    undo: `weave forget ${address} on ${peer.address}.`,
  });

/** Returns the step that runs `weave forget` on a peer, with its saved connection targets for the host `id`. */
const forgetStep = (peer: HostConfig, id: HostAddress, notes: SavedState): Step => {
  const on = peer.address;
  const savedTargets = hostState.read(notes, on).targetsToForget ?? [];
  // Without saved targets, as for a peer that was away at the pre-check, use the address as PEERS has it.
  const strings = savedTargets.length === 0 ? [id] : savedTargets;
  return step({
    ...onEachPeer('forget', on, (who) => `Disconnect ${who} from ${id}`),
    why: `Weave stops trying to connect to ${id}. Other links stay.`,
    optional: `harmless, weave keeps looking for ${id} until its next restart`,
    preconditions: [answers(on), addressPlain(strings)],
    action: sends(() => (strings.every(isWeaveAddress) ? weaveForget(peer, strings) : null)),
    postconditions: [forgotten(on, id, strings)],
    undo: `weave connect ${strings.join(' ')} on ${on}.`,
  });
};

/**
 * Returns the steps that remove the target from PEERS on all other peers, and then run `weave forget` there. The files
 * come first, because after a restart weave connects again to every host in PEERS.
 */
export const forgetSteps = (plan: TargetedInput, notes: SavedState): readonly Step[] => [
  ...updatePeerLists(plan, 'remove', notes),
  ...plan.others.map((peer) => forgetStep(peer, plan.target.address, notes)),
];
