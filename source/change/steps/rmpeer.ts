import { NO_HOST } from '../../cluster/members/removed-peers.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import {
  addTombstone,
  rmpeerNotRunCodes,
  tombstonesUnchangedCodes,
  weaveRmpeer,
} from '../../remote/tombstones.ts';
import { isPeerName, isWeaveAddress } from '../../remote/weave.ts';
import type { CheckContext } from '../checks/check.ts';
import { confirmedLately, noSignOfLife, notTurnedOn } from '../checks/dead.ts';
import { deadName } from '../checks/dead-name.ts';
import { sameLists } from '../checks/files.ts';
import { awayNow, hostIn, typedName } from '../checks/host-lookup.ts';
import { asRoot } from '../checks/hosts.ts';
import {
  chosenExecutor,
  didNothing,
  inRing,
  notedSize,
  safeToRemove,
  takenOver,
  tokensOf,
} from '../checks/rmpeer.ts';
import { unitDisabled } from '../checks/service.ts';
import { earlierEnded, marked } from '../checks/tombstones.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState, removalState } from '../saved-state.ts';
import { cannotUndo, checkStep, idsOf, onEachPeer, type Step, sends, step } from './step.ts';

/**
 * The removal of a dead peer. `run` is the id of the run, `id` the dead host or an old peer name that no host has, and
 * `others` the remaining peers.
 */
type Removal = {
  readonly run: string;
  readonly id: HostAddress;
  readonly others: readonly HostConfig[];
};

/**
 * Returns the saved state for removing the dead peer `id`: its name and ranges, the peer among `ids` that runs rmpeer, the
 * absent peers, and the word that confirms the removal.
 */
export const removalNotes = (
  context: CheckContext,
  ids: readonly HostAddress[],
  id: HostAddress,
): SavedState => {
  const found = deadName(context, id, ids);
  const { name, nickname } = found.kind === 'known' ? found.ref : { name: null, nickname: '' };
  const executor = chosenExecutor(context, ids);
  const report = executor === null ? null : hostIn(context, executor).report;
  return {
    ...changeState.write({
      absentPeers: awayNow(context, ids),
      confirmWord: isPeerName(id) ? id : typedName(context, id, nickname),
    }),
    ...removalState.write({
      peerName: name,
      nickname: nickname || null,
      executor,
      ownedRanges: name === null || report === null ? [] : tokensOf(report, name),
    }),
  };
};

const evidence = { id: 'evidence' };

/**
 * Returns the manual step in which the operator confirms that the peer is dead. The console can't tell a dead host from
 * one that is cut off.
 */
export const evidenceStep = (id: HostAddress, ids: readonly HostAddress[], notes: SavedState): Step => {
  const { absentPeers = [], confirmWord } = changeState.read(notes);
  const isName = isPeerName(id);
  const instruction = isName
    ? `Check that the former ${removalState.read(notes).nickname ?? 'peer'} was deleted or reinstalled. Neither its weave nor its containers may ever run again.`
    : `Check ${[id, ...absentPeers].join(' and ')} by console or power, not by network. Weave must be stopped, stay stopped, and be reset before it ever starts again.`;
  return checkStep({
    ...evidence,
    title: `Confirm that ${id} is ${isName ? 'gone' : 'dead'}`,
    why: `A ${isName ? 'machine' : 'host'} that is only cut off looks the same from here. If weave lives there, two peers hand out the same addresses.`,
    preconditions: noSignOfLife(id, ids),
    confirm: { kind: 'type', word: isName ? id : (confirmWord ?? id) },
    action: {
      kind: 'human',
      instruction,
      when: `${isName ? 'it is gone' : 'weave there is stopped'} for good`,
    },
  });
};

/** Returns the step that writes a tombstone for the dead peer on `peer`, so that nobody runs rmpeer for it twice. */
export const markStep = ({ run, id }: Removal, peer: HostConfig, notes: SavedState): Step => {
  const on = peer.address;
  const { absentPeers: away = [] } = changeState.read(notes);
  // The peer that runs rmpeer can't be skipped: no other one does it instead.
  const hasDied = (context: CheckContext) =>
    hostIn(context, on).problem !== null && on !== removalState.read(notes).executor && !away.includes(on);
  return step({
    ...onEachPeer('mark', on, (who) => `Mark ${id} as removed on ${who}`),
    why: 'So that nobody removes it twice, and all see it if it comes back.',
    optional: away.includes(on)
      ? `${on} is away`
      : (context) => (hasDied(context) ? `only if weave on ${on} is dead, too: check its console` : null),
    saveState: (context): SavedState =>
      hasDied(context) ? changeState.write({ absentPeers: [...away, on] }) : {},
    preconditions: asRoot(on),
    action: sends((context) => {
      const { peerName: name, executor, nickname } = removalState.read(context.notes);
      return !name || !isPeerName(name) || !executor || !isWeaveAddress(executor)
        ? null
        : addTombstone(peer, {
            name,
            address: isPeerName(id) ? NO_HOST : id,
            nickname: nickname ?? '',
            run,
            executor,
          });
    }, tombstonesUnchangedCodes),
    postconditions: [marked(on, run)],
    undo: `Delete its line in ${peer.stateDir}/reclaimed on ${on}, but only if rmpeer did not run.`,
  });
};

/** Returns the step that runs `weave rmpeer` on the one chosen peer, which takes over the addresses of the dead peer. */
export const rmpeerStep = ({ run, id, others }: Removal, notes: SavedState): Step => {
  const deadHost = isPeerName(id) ? [] : [id];
  const ids = idsOf(others);
  const on = removalState.read(notes).executor ?? ids[0] ?? id;
  const executor = others.find(({ address }) => address === on);
  return step({
    id: 'rmpeer',
    title: `Reclaim ${id}'s addresses`,
    why: `${on} gets them. rmpeer runs once, and on no other host.`,
    on,
    preconditions: [
      ...safeToRemove(id, ids, run),
      ...deadHost.map(notTurnedOn),
      confirmedLately(evidence, id),
      // Whoever resumed this may know fewer peers, and would not ask the others.
      sameLists(ids, { leaving: id }),
      inRing(id, ids),
      ...deadHost.map((host) => unitDisabled(host, { orAway: true })),
      ...asRoot(on),
      ...ids
        .filter((one) => !changeState.read(notes).absentPeers?.includes(one))
        .map((one) => marked(one, run)),
      earlierEnded(id, ids, run),
    ],
    retryChecks: [didNothing(ids)],
    action: {
      kind: 'command',
      command: (context) => {
        const name = removalState.read(context.notes).peerName;
        return executor === undefined || !isWeaveAddress(on) || !name || !isPeerName(name)
          ? null
          : weaveRmpeer(executor, { name, run });
      },
      unchanged: rmpeerNotRunCodes,
      // The weave script prints this with exit code 0.
      didNothing: (stdout) =>
        /(?<!\d)0+ IPs taken over from /m.test(stdout) && notedSize({ notes }) > 0
          ? `${on} took over no addresses, and ${id} owned ${notedSize({ notes })}. Check again.`
          : null,
    },
    postconditions: [takenOver(id, ids)],
    timeout: 60_000,
    stableFor: 15_000,
    confirm: { kind: 'type', word: changeState.read(notes).confirmWord ?? id },
    undo: cannotUndo(`If ${id} ever comes back, reset it before weave starts there.`),
  });
};
