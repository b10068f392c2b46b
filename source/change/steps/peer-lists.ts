import { listHosts, lowerFirst } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { leftoverHosts, undecidedPeers } from '../../cluster/members/queries.ts';
import { findWeavePort } from '../../cluster/weave-port.ts';
import { DEFAULT_PORT, hostPart, isIpv4, weaveEndpoint } from '../../host/address.ts';
import { applyListChange, type ListChange, withListChange } from '../../host/files/environment-edit.ts';
import { listValue } from '../../host/files/environment-file.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import { thenRemoveTombstones } from '../../remote/tombstones.ts';
import { typedWeave } from '../../remote/typed-line.ts';
import { isWeaveAddress, weaveConnect, weaveForget } from '../../remote/weave.ts';
import { parsePeers } from '../../weave/launch-arguments.ts';
import type { CheckContext } from '../checks/check.ts';
import { passesIf, readsOnlyFiles } from '../checks/check.ts';
import { hostPeerList, lookUpHost, resolvePeerList, toRuleContext } from '../checks/host-lookup.ts';
import { addressesValid } from '../checks/membership/new-hosts.ts';
import { fileListsPeers, needsNoList, peerListEditable } from '../checks/membership/peer-lists.ts';
import { weaveAnswers } from '../checks/membership/peers.ts';
import { hasNoTombstone, tombstonedNames } from '../checks/membership/tombstones.ts';
import { hasConnectTarget, peerForgotten } from '../checks/network/links.ts';
import { answeringPeerReports } from '../checks/reports.ts';
import type { TargetedInput } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState, hostState, removalState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { asBatch, perPeerFields, step } from './builders.ts';
import { environmentFileEdit } from './files.ts';
import { hostAddresses, type Step } from './step.ts';
import { undoByCommands } from './undo.ts';

// A peer knows the others in two ways. PEERS, in its environment file, counts at the next start of weave. The "targets"
// of the running weave are changed by `weave connect` and `weave forget`.

/** The group of the steps that edit PEERS. */
export const LIST_GROUP = 'list';

/** Returns steps that change the targets right after an edit of PEERS, whose question covers them. */
export const askedWithLists = (steps: readonly Step[]): readonly Step[] =>
  steps.map((one) => ({ ...one, group: one.group && { ...one.group, askedWith: LIST_GROUP } }));

/** The hosts that a change adds to PEERS, and the one that it removes. */
type MemberChange = { readonly add?: readonly HostAddress[]; readonly remove?: HostAddress };

/**
 * Returns the entry in PEERS that the pre-check chose for a new host, by default its address. It is saved for each
 * host if several join, and for the change as a whole if only one does.
 */
export const savedEntry = (saved: SavedState, id: HostAddress): string =>
  changeState.read(saved, id).newEntry ?? changeState.read(saved).newEntry ?? id;

const describeListUpdate = ({ add = [], remove }: MemberChange): Message => {
  if (remove === undefined) return msg`Add ${listHosts(add)} to PEERS`;
  return add.length === 0
    ? msg`Remove ${hostRef(remove)} from PEERS`
    : msg`Replace ${hostRef(remove)} with ${listHosts(add)} in PEERS`;
};

/**
 * Returns the step that updates PEERS on one peer, in one write. It also deletes the tombstones of the added hosts
 * there.
 */
const updatePeerListStep = (
  runId: string,
  peer: HostConfig,
  change: MemberChange,
  saved: SavedState,
  isAlone: boolean,
): Step => {
  const on = peer.address;
  const { remove } = change;
  // Never add a new peer to its own list. The step that wrote its file has decided whether it lists itself.
  const add = (change.add ?? []).filter((id) => id !== on);
  const { peerList: plannedList } = changeState.read(saved);
  /** Translates the change from hosts to entries. A list may have a host by address, by name, or more than once. */
  const listChange = (context: CheckContext, entries: readonly string[]): ListChange => {
    const entriesOf = (id: HostAddress) =>
      entries.filter((entry) => resolvePeerList(context, [entry])[0] === id);
    return {
      add: add.map((id) => entriesOf(id)[0] ?? savedEntry(saved, id)),
      remove: remove === undefined ? [] : entriesOf(remove),
    };
  };
  const { action, undo } = environmentFileEdit(runId, peer, {
    text: (context) => {
      const file = lookUpHost(context, on).facts?.file;
      const text = file?.state === 'missing' ? '' : file?.content?.reveal();
      if (!file || text === undefined) return null;
      const entries = parsePeers(listValue(text, file.variable));
      return withListChange(text, listChange(context, entries), file.variable);
    },
  });
  const expectedList = (context: CheckContext): readonly string[] => {
    const list = hostPeerList(context, on) ?? [];
    // The files go on differing in any other host that is undecided, and an add leaves the leftovers to a sync.
    const keepsLeftover = remove === undefined && leftoverHosts(context.view).some((id) => !add.includes(id));
    const mayDiffer = keepsLeftover || undecidedPeers(context.view).length > 0;
    return plannedList && !mayDiffer ? plannedList : applyListChange(list, listChange(context, list));
  };
  const awayReason = msg`When ${hostRef(on)} is back, ${lowerFirst(describeListUpdate({ add, remove }))} there: ${consoleCommand('sync')}`;
  // An operator who overrode the pre-check, although the list is not in a file, must be able to skip this step.
  const manualEditReason = (context: CheckContext) => {
    const { facts } = lookUpHost(context, on);
    return facts && analyzeStartup(facts).list.kind !== 'file'
      ? msg`Correct the list of peers on ${hostRef(on)} by hand.`
      : null;
  };
  return step({
    id: `list:${on}`,
    title: msg`${describeListUpdate({ add, remove })} on ${hostRef(on)}`,
    label: 'update PEERS',
    why: 'Nothing restarts. Weave reads the file at its next start.',
    on,
    group: { id: LIST_GROUP, title: (hosts) => `Update PEERS on ${hosts} peers` },
    optional: manualEditReason,
    ifLeftOut: awayReason,
    preconditions: [readsOnlyFiles(peerListEditable(on, isAlone))],
    action: {
      ...action,
      command: (context) => {
        const write = action.command(context);
        const tombstoned = add.flatMap((id) => tombstonedNames(context, on, id));
        if (write === null || tombstoned.length === 0) return write;
        return thenRemoveTombstones(write, peer, tombstoned);
      },
    },
    postconditions: [
      passesIf(
        (context) => needsNoList(context, on),
        fileListsPeers(on, expectedList),
        msg`${hostRef(on)} is no running member, and needs no PEERS`,
      ),
      ...add.map((id) => hasNoTombstone(on, id)),
    ].map(readsOnlyFiles),
    undo,
  });
};

/** Returns the steps that update PEERS on these peers. A person confirms them together. */
export const updatePeerLists = (
  runId: string,
  peers: readonly HostConfig[],
  change: MemberChange,
  saved: SavedState,
): readonly Step[] =>
  asBatch(
    'list',
    peers.map((peer) => updatePeerListStep(runId, peer, change, saved, peers.length === 1)),
  );

/**
 * Returns each `IP:PORT` at which the `others` may dial the peer `id`: its IPv4 address with the default and the
 * configured port, and the addresses of their outbound connections to it. Those are known only while it is connected.
 */
const peerEndpoints = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): readonly string[] => {
  const { name } = lookUpHost(context, id);
  const connections = answeringPeerReports(context, others).flatMap(({ report }) =>
    report.connections.filter(({ outbound, peer }) => outbound && peer !== null && peer.name === name),
  );
  const ports = [DEFAULT_PORT, findWeavePort(context.view, id, ...others)];
  const ownEndpoints = isIpv4(id) ? ports.map((port) => `${id}:${port}`) : [];
  return [...new Set([...ownEndpoints, ...connections.map(({ address }) => address)])];
};

/**
 * Returns the connection targets of weave on `on` that refer to the peer `id`. `weave forget` needs exactly these
 * strings, and silently ignores any other.
 */
export const connectTargetsForPeer = (
  context: CheckContext,
  on: HostAddress,
  id: HostAddress,
  others: readonly HostAddress[],
): readonly string[] => {
  const endpoints = peerEndpoints(context, id, others);
  const refersToPeer = (target: string): boolean => {
    const host = toRuleContext(context).hostOf(target);
    if (host !== null) return host === id;
    // No known host has this address, so compare it with what weave reports of the peer.
    return hostPart(target) === lookUpHost(context, id).nickname || endpoints.includes(weaveEndpoint(target));
  };
  return answeringPeerReports(context, [on]).flatMap(({ report }) => report.targets.filter(refersToPeer));
};

/**
 * Returns the saved state that says how the other peers connect to `id`. It must be saved while they still know
 * that peer.
 */
export const captureConnectTargets = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): SavedState =>
  Object.assign(
    removalState.write({ endpoints: peerEndpoints(context, id, others) }),
    ...others.map((on) =>
      hostState.write({ targetsToForget: connectTargetsForPeer(context, on, id, others) }, on),
    ),
  );

/** Returns the step that runs `weave connect` with these addresses on a peer. */
export const connectStep = (peer: HostConfig, ...addresses: readonly string[]): Step =>
  step({
    ...perPeerFields(
      'connect',
      peer.address,
      (who) => msg`Connect ${who} to ${listHosts(addresses)}`,
      (who) => msg`connect ${who}`,
    ),
    why: msg`A broken link to ${listHosts(addresses)} will come back faster.`,
    needsWeave: true,
    optional: 'harmless, the next restart does the same',
    preconditions: [weaveAnswers(peer.address)],
    action: commandAction(() => (addresses.every(isWeaveAddress) ? weaveConnect(peer, ...addresses) : null)),
    postconditions: [hasConnectTarget(peer.address, ...addresses)],
    undo: undoByCommands(peer.address, typedWeave(peer, 'forget', ...addresses)),
  });

/** Returns the step that runs `weave forget` on a peer, with its saved connection targets for the host `id`. */
const forgetStep = (peer: HostConfig, id: HostAddress, saved: SavedState): Step => {
  const on = peer.address;
  const savedTargets = hostState.read(saved, on).targetsToForget ?? [];
  // Without saved targets, as for a peer that was away at the pre-check, use the address as PEERS has it.
  const targets = savedTargets.length === 0 ? [id] : savedTargets;
  return step({
    ...perPeerFields(
      'forget',
      on,
      (who) => msg`Disconnect ${who} from ${hostRef(id)}`,
      (who) => msg`disconnect ${who}`,
    ),
    why: msg`Weave stops trying to connect to ${hostRef(id)}.`,
    needsWeave: true,
    optional: msg`harmless, weave keeps looking for ${hostRef(id)} until its next restart`,
    preconditions: [weaveAnswers(on), addressesValid(targets)],
    action: commandAction(() => (targets.every(isWeaveAddress) ? weaveForget(peer, targets) : null)),
    postconditions: [peerForgotten(on, id, targets)],
    undo: undoByCommands(on, typedWeave(peer, 'connect', ...targets)),
  });
};

/** Returns the steps that remove the leaving host (`target`) from PEERS on all others, and add the new hosts. */
export const unlistSteps = (
  { id: runId, target, newHosts, others }: TargetedInput,
  saved: SavedState,
): readonly Step[] =>
  updatePeerLists(runId, others, { add: hostAddresses(newHosts), remove: target.address }, saved);

/**
 * Returns the steps that run `weave forget` for the leaving host on all other peers. They come after `unlistSteps`,
 * because after a restart weave connects again to every host in PEERS.
 */
export const forgetSteps = ({ target, others }: TargetedInput, saved: SavedState): readonly Step[] =>
  asBatch(
    'forget',
    others.map((peer) => forgetStep(peer, target.address, saved)),
  );
