import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { listEntryFor } from '../../cluster/members/list-entries.ts';
import { hostPart, portSuffix } from '../../host/address.ts';
import { withPeerList } from '../../host/files/environment-edit.ts';
import type { AddressChange, HostAddress, HostConfig } from '../../host/inventory.ts';
import { type CheckContext, predictable } from '../checks/check.ts';
import { hostCheck, hostPeerList, lookUpHost, resolvePeerList } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { peerListEditable } from '../checks/membership/peer-lists.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { perPeerFields, step } from './builders.ts';
import { environmentFileEdit } from './files.ts';
import { LIST_GROUP } from './peer-lists.ts';
import type { Step } from './step.ts';

// Steps that repair PEERS. `heal` adds the members that a list lacks, and `move` replaces the old address of a host.

/** Returns the entries that a list should have. A list that is correct must come back unchanged. */
type Correction = (context: CheckContext, list: readonly string[]) => readonly string[];

/** Returns an `autoSkipReason` that skips a step if the operator has agreed to go on without the peer `on`. */
const skipIfAbsent =
  (on: HostAddress) =>
  (saved: SavedState): Message | null =>
    changeState.read(saved).absentPeers?.includes(on) ? msg`${hostRef(on)} doesn't answer` : null;

/** Returns the step that corrects PEERS on one peer. It has nothing to do if the list is correct. */
const correctPeerListStep = (
  runId: string,
  peer: HostConfig,
  correct: Correction,
  overrides: Partial<Step>,
): Step => {
  const on = peer.address;
  const { action, undo } = environmentFileEdit(runId, peer, {
    text: (context) => {
      const file = lookUpHost(context, on).facts?.file;
      const text = file?.content?.reveal();
      if (!file || text === undefined) return null;
      const wanted = correct(context, file.peers ?? []);
      return wanted.join() === file.peers?.join() ? text : withPeerList(text, wanted, file.variable);
    },
  });
  const isCorrect = hostCheck(
    on,
    `listed:${on}`,
    msg`PEERS on ${hostRef(on)} is as it should be`,
    (_, context) => {
      const list = hostPeerList(context, on) ?? [];
      const wanted = correct(context, list);
      if (wanted.join() === list.join()) return null;
      return msg`PEERS on ${hostRef(on)} is ${listHosts(list) || 'not set'}. It should be ${listHosts(wanted)}.`;
    },
  );
  return step({
    ...perPeerFields(LIST_GROUP, on, (who) => msg`Correct PEERS on ${who}`, 'correct PEERS'),
    why: 'Nothing restarts. Weave reads the file at its next start.',
    preconditions: [...canRunAsRoot(on), peerListEditable(on)],
    action,
    postconditions: [predictable(isCorrect)],
    undo,
    ...overrides,
  });
};

/**
 * Returns the step that adds the missing `members` to PEERS on one peer. If `skipReason` is given, the operator may
 * skip the step.
 */
export const completePeerListStep = (
  runId: string,
  peer: HostConfig,
  members: readonly HostAddress[],
  skipReason?: string,
): Step => {
  const complete: Correction = (context, list) => {
    const listed = resolvePeerList(context, list);
    const missing = members.filter((id) => !listed.includes(id));
    // Weave needs no entry for the host itself.
    if (missing.every((id) => id === peer.address)) return list;
    return [...list, ...missing.map((id) => listEntryFor(context.view, id))];
  };
  return correctPeerListStep(runId, peer, complete, {
    optional: skipReason,
    autoSkipReason: skipIfAbsent(peer.address),
  });
};

/** Returns the step that replaces a host's old address in PEERS on one peer. The entry keeps its place and its port. */
export const replaceInPeerListStep = (runId: string, peer: HostConfig, { from, to }: AddressChange): Step => {
  const isOld = (entry: string) => hostPart(entry) === from;
  const replace: Correction = (_, list) => {
    if (!list.some(isOld)) return list;
    const replaced = list.map((entry) => (isOld(entry) ? to + portSuffix(entry) : entry));
    return [...new Set(replaced)];
  };
  return correctPeerListStep(runId, peer, replace, {
    ifLeftOut: msg`When ${hostRef(peer.address)} is back, correct PEERS there: ${consoleCommand('move', from, to)}`,
  });
};
