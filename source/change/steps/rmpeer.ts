import { allHostRefs, hostRef, type Message, msg } from '../../base/text/message.ts';
import { pathOnHost } from '../../cluster/host-layout.ts';
import { NO_HOST } from '../../cluster/members/removed-peers.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import {
  addTombstone,
  rmpeerNotRunCodes,
  tombstonesUnchangedCodes,
  weaveRmpeer,
} from '../../remote/tombstones.ts';
import { isPeerName, isWeaveAddress } from '../../remote/weave.ts';
import {
  addressesTakenOver,
  chosenExecutor,
  deadPeerOwnsAddresses,
  earlierRmpeerDidNothing,
  formatOwnedRanges,
  safeToRunRmpeer,
  savedAddressCount,
} from '../checks/addresses/rmpeer.ts';
import type { Check, CheckContext } from '../checks/check.ts';
import { confirmationName, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { deathRecentlyConfirmed, noSignOfLife, warnIfTurnedOn } from '../checks/membership/dead-host.ts';
import {
  describeDeadPeerName,
  findDeadPeerName,
  savedDeadPeerName,
} from '../checks/membership/dead-peer-name.ts';
import { wasExpelled } from '../checks/membership/expulsion.ts';
import { peerListsComplete } from '../checks/membership/peer-lists.ts';
import { noEarlierRmpeerPending, tombstoneWritten } from '../checks/membership/tombstones.ts';
import { unitDisabled } from '../checks/service/service.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState, removalState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { checkStep, perPeerFields, step, waitUpTo } from './builders.ts';
import { hostAddresses, type Step } from './step.ts';
import { cannotUndo, undoByHand } from './undo.ts';

// Removes a dead peer. The operator confirms its death, each remaining peer gets a "tombstone" (a line in a file
// that records the removal), and one peer, the "executor", runs `weave rmpeer` to take over its addresses.
// The texts for the operator call a tombstone a "mark".

/** The removal of a dead peer. */
export type Removal = {
  /** The id of this run of the change. The tombstones record it. */
  readonly run: string;
  /**
   * The dead peer: usually the address of its host. If no host has the peer any more, this is weave's name for it,
   * such as `7a:c4:8b:a1:e6:ad`. `isPeerName` tells the two apart.
   */
  readonly id: HostAddress;
  /** The remaining peers. */
  readonly others: readonly HostConfig[];
  /** The hosts that take its place. A replacement that was given up may have put them into PEERS already. */
  readonly joining?: readonly HostAddress[];
  /** Set if a new installation has the address of the dead peer now. */
  readonly isReinstalled?: boolean;
};

/**
 * Returns the saved state for removing the dead peer `id`: its name and ranges, the peer among `remaining` that
 * runs rmpeer, and the word that confirms the removal.
 */
export const captureDeadPeer = (
  context: CheckContext,
  remaining: readonly HostAddress[],
  id: HostAddress,
): SavedState => {
  const found = findDeadPeerName(context, id);
  const { name, nickname } = found.kind === 'known' ? found.ref : { name: null, nickname: '' };
  const evidence = found.kind === 'known' ? found.evidence : undefined;
  const executor = chosenExecutor(context, remaining);
  const report = executor === null ? null : lookUpHost(context, executor).report;
  return {
    ...changeState.write({
      confirmWord: isPeerName(id) ? id : confirmationName(context, id, nickname),
    }),
    ...removalState.write({
      // Null would say that it owns no addresses, and a blocked plan would leave rmpeer out.
      peerName: found.kind === 'unknown' ? undefined : name,
      nickname: nickname || null,
      nameSource: evidence?.source,
      nameDate: evidence?.wall,
      executor,
      ownedRanges: name === null || report === null ? [] : formatOwnedRanges(report, name),
    }),
  };
};

/** Names the dead peer in a sentence. After a reinstallation its host's name alone would mean the new peer. */
const deadPeerRef = ({ id, isReinstalled }: Removal) =>
  isReinstalled ? msg`the former ${hostRef(id)}` : hostRef(id);

/** Checks that the console knows every peer in PEERS. One that resumes the change may know fewer, and not ask them. */
export const allPeersKnown = ({ id, others, joining }: Removal): Check =>
  peerListsComplete(hostAddresses(others), isPeerName(id) ? {} : { leaving: id, joining });

const CONFIRM_DEAD_ID = 'evidence';

/**
 * Returns the manual step in which the operator confirms that the peer is dead. The console can't tell a dead host from
 * one that is cut off.
 */
export const confirmDeadStep = (removal: Removal, saved: SavedState): Step => {
  const { id, others, isReinstalled } = removal;
  const { absentPeers = [], confirmWord } = changeState.read(saved);
  const hasNoHost = isPeerName(id) || isReinstalled;
  const alsoAbsent =
    isReinstalled && absentPeers.length > 0
      ? msg` Weave must be stopped on ${allHostRefs(absentPeers, ' and ')}, too.`
      : '';
  const instruction = hasNoHost
    ? msg`Check that the former ${removalState.read(saved).nickname ?? 'peer'} was deleted or reinstalled. Neither its weave nor its containers may ever run again.${alsoAbsent}`
    : msg`Check ${allHostRefs([id, ...absentPeers], ' and ')} at ${absentPeers.length > 0 ? 'their' : 'its'} own screen or power switch, not over the network. Weave must be stopped, stay stopped, and be reset before it ever starts again.`;
  const confirmation = checkStep({
    id: CONFIRM_DEAD_ID,
    title: msg`Confirm that ${deadPeerRef(removal)} is ${hasNoHost ? 'gone' : 'dead'}`,
    why: `A ${hasNoHost ? 'machine' : 'host'} that is only cut off looks the same from here. If weave still runs there, two peers will hand out the same addresses. Once you confirm, the peers mark it as removed.`,
    preconditions: noSignOfLife(id, hostAddresses(others)),
    confirmWord: isPeerName(id) ? id : (confirmWord ?? id),
    action: {
      kind: 'human',
      instruction,
      when: hasNoHost ? 'it is gone for good' : 'weave there is stopped for good',
    },
  });
  if (!wasExpelled(saved)) return confirmation;
  const stopped =
    absentPeers.length > 0 ? msg` Weave must be stopped on ${allHostRefs(absentPeers, ' and ')}.` : '';
  return {
    ...confirmation,
    title: msg`Confirm that ${hostRef(id)} stays cut off`,
    why: 'Weave may still run there. If it links again, two peers will hand out the same addresses. Once you confirm, the peers mark it as removed.',
    action: {
      kind: 'human',
      instruction: msg`The other peers have a null route to ${hostRef(id)}. Keep it, and reboot none of them, until the cluster has a new password.${stopped}`,
      when: 'it stays cut off',
    },
  };
};

/** Returns the step that writes a tombstone for the dead peer on `peer`, so that nobody runs rmpeer for it twice. */
export const addTombstoneStep = (removal: Removal, peer: HostConfig): Step => {
  const { run, id, isReinstalled } = removal;
  const on = peer.address;
  const title = (who: Message) => msg`Mark ${deadPeerRef(removal)} as removed on ${who}`;
  const label = msg`mark ${hostRef(id)}`;
  const tombstoneFile = pathOnHost(`${peer.stateDir}/reclaimed`, peer.layout?.root);
  return step({
    ...perPeerFields('mark', on, title, label),
    why: 'The mark stops a second removal, and shows if the peer comes back.',
    ifLeftOut: msg`${hostRef(on)} gets no mark. The marks on the other peers are enough`,
    preconditions: canRunAsRoot(on),
    // The question whether the peer is dead announces the marks.
    confirmedEarlier: ({ doneByHand }) => doneByHand?.has(CONFIRM_DEAD_ID) === true,
    action: commandAction(
      (context) => {
        const { peerName: name, executor, nickname } = removalState.read(context.saved);
        if (!name || !isPeerName(name) || !executor || !isWeaveAddress(executor)) return null;
        // With the real address, a new installation there would be taken for the removed peer.
        const address = isPeerName(id) || isReinstalled ? NO_HOST : id;
        return addTombstone(peer, { name, address, nickname: nickname ?? '', run, executor });
      },
      { unchanged: tombstonesUnchangedCodes },
    ),
    postconditions: [tombstoneWritten(on, run)],
    undo: undoByHand(
      msg`Delete its line in ${tombstoneFile} on ${hostRef(on)}, but only if rmpeer did not run.`,
    ),
  });
};

/**
 * Returns the step that runs `weave rmpeer` on the one chosen peer, which takes over the addresses of the
 * dead peer. That can't be undone, so it first makes `moreChecks` too, such as of what later steps need.
 */
export const rmpeerStep = (removal: Removal, saved: SavedState, moreChecks: readonly Check[] = []): Step => {
  const { run, id, others, isReinstalled } = removal;
  // An old peer name has no host that could be checked.
  const deadHosts = isPeerName(id) ? [] : [id];
  const remaining = hostAddresses(others);
  // The step runs on the executor. Until the pre-check has chosen one, the plan shows the first remaining peer.
  const on = removalState.read(saved).executor ?? remaining[0] ?? id;
  const executorConfig = others.find(({ address }) => address === on);
  const identity = describeDeadPeerName(id, savedDeadPeerName({ saved }));
  const effect = msg`${hostRef(on)} gets the addresses. rmpeer runs once, and on no other host.`;
  return step({
    id: 'rmpeer',
    title: msg`Reclaim ${hostRef(id)}'s addresses`,
    why: identity === null ? effect : msg`${identity} ${effect}`,
    on,
    // The marks name the one peer that may run it.
    reliesOn: [on],
    result: { what: msg`the addresses of ${hostRef(id)}`, on: [on] },
    preconditions: [
      ...safeToRunRmpeer(id, remaining, run),
      ...deadHosts.map(warnIfTurnedOn),
      deathRecentlyConfirmed(CONFIRM_DEAD_ID, id, isReinstalled),
      deadPeerOwnsAddresses(id, remaining),
      ...deadHosts.map((host) => unitDisabled(host, { orAway: true })),
      ...canRunAsRoot(on),
      ...remaining.map((host) => tombstoneWritten(host, run, { orWasAbsent: host !== on })),
      noEarlierRmpeerPending(id, remaining, run),
      allPeersKnown(removal),
      ...moreChecks,
    ],
    action: {
      kind: 'command',
      command: (context) => {
        const name = removalState.read(context.saved).peerName;
        if (executorConfig === undefined || !isWeaveAddress(on) || !name || !isPeerName(name)) return null;
        return weaveRmpeer(executorConfig, { name, run });
      },
      unchanged: rmpeerNotRunCodes,
      retryChecks: [earlierRmpeerDidNothing(remaining)],
      // The weave script exits with 0 even if it took over nothing, so only its output tells.
      didNothing: (stdout) => {
        const tookNone = /(?<!\d)0+ IPs taken over from /m.test(stdout);
        const owned = savedAddressCount({ saved });
        if (tookNone && owned > 0)
          return msg`${hostRef(on)} took over no addresses, and ${hostRef(id)} owned ${owned}. Check again.`;
        return null;
      },
    },
    postconditions: [addressesTakenOver(id, remaining)],
    wait: waitUpTo(60_000, { stableFor: 15_000 }),
    confirmWord: changeState.read(saved).confirmWord ?? id,
    undo: cannotUndo(msg`If ${deadPeerRef(removal)} ever comes back, reset it before weave starts there.`),
  });
};
