import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { nextPassword } from '../../host/startup/settings-edit.ts';
import { launchVariable } from '../../host/startup/startup.ts';
import type { Mtu } from '../../remote/bridge.ts';
import { clusterSettled, sameRing } from '../checks/addresses/addresses.ts';
import type { CheckContext } from '../checks/check.ts';
import { passwordInUse } from '../checks/config/password.ts';
import { factsOfHosts } from '../checks/host-lookup.ts';
import { allPeersAnswer, sameNetworkSettings } from '../checks/membership/peers.ts';
import { bridgeFits } from '../checks/service/bridge.ts';
import { startFailureReason } from '../checks/service/start.ts';
import { captureStarts, wasStartedSince } from '../checks/service/together.ts';
import { changeState, defineState, flagField, type SavedState } from '../saved-state.ts';
import { finalCheck } from './builders.ts';
import { restoreSettingsSteps } from './edit-settings.ts';
import { captureOtherMtus, mtuTurns, setMtuStep } from './mtu.ts';
import { restartTogetherStep } from './restart-together.ts';
import { hostAddresses, type Step } from './step.ts';
import type { ChecklistItem } from './turn.ts';
import { nothingToUndo, type Undo, undoByHand } from './undo.ts';

// The rollback of `set` and `password`, for when weave doesn't work with the new settings. It restores each peer's
// environment files from their backups, and restarts the peers that may run with the new ones. The pre-check, a
// change's first step, saves what the rollback needs to know.

/**
 * What a change saves about its rollback. `wouldSplit` is set if the peers' files differed in the password or
 * the port before the change: peers that restart with these files would refuse each other.
 */
const rollbackState = defineState({ wouldSplit: flagField('old-files-differ') });

/** The key under which the pre-check saves weave's start times. Another time later means that weave has restarted. */
const BEFORE_CHANGE = 'change';

const differInPasswordOrPort = (context: CheckContext, ids: readonly HostAddress[]): boolean => {
  const settings = factsOfHosts(context, ids).map((facts) =>
    JSON.stringify([nextPassword(facts), launchVariable(facts, 'WEAVE_PORT')]),
  );
  return new Set(settings).size > 1;
};

/** Whether the files from before the change are a state to go back to. */
const isRollbackSafe = (saved: SavedState): boolean => !rollbackState.read(saved).wouldSplit;

/** The rules for offering the rollback of a change of the settings. */
export const whenToRollBack = {
  isPossible: isRollbackSafe,
  /** Whether weave has not come back on most of the hosts that were `started` with the new settings. */
  isCalledFor: (context: CheckContext, started: readonly HostAddress[]): boolean => {
    const isSeenByNoPeer = (id: HostAddress) =>
      context.view.peers.some((peer) => peer.id === id && peer.seenBy.length === 0);
    // A reading of any age counts as evidence of a failed start.
    const oldestReadingTime = 0;
    const hasFailedToStart = (id: HostAddress) => startFailureReason(id)(context, oldestReadingTime) !== null;
    const lost = started.filter((id) => isSeenByNoPeer(id) || hasFailedToStart(id));
    return lost.length * 2 > started.length;
  },
};

/** Returns the line of a plan that says why the change will have no rollback; none if it will have one. */
export const describeNoRollback = (context: CheckContext, ids: readonly HostAddress[]): readonly string[] => {
  if (!differInPasswordOrPort(context, ids)) return [];
  return ["The files differ in password or port now, so this change can't be rolled back."];
};

/** Returns the `undo` of a step that the rollback undoes. Copying one file back by hand would not be enough. */
export const undoByRollback = ({ saved }: CheckContext): Undo =>
  undoByHand(
    isRollbackSafe(saved)
      ? 'Roll the whole change back: press b in the console that runs it.'
      : 'Finish this change, then make another.',
  );

/**
 * Returns what the pre-check saves for the rollback: when weave was started on each peer, and whether the
 * files agree.
 */
export const captureForRollback = (context: CheckContext, ids: readonly HostAddress[]): SavedState => ({
  ...captureStarts(context, BEFORE_CHANGE, ids),
  ...rollbackState.write({ wouldSplit: differInPasswordOrPort(context, ids) || undefined }),
});

/**
 * Extends a restore step: if weave has started on its peer during the change, as by a reboot, the peer is saved as
 * restarted, because it may run with the new file.
 */
const withRestartedPeerSaved = (restore: Step): Step => ({
  ...restore,
  saveState: (context) => {
    const { on } = restore;
    const { restartedPeers = [] } = changeState.read(context.saved);
    const isNewlyRestarted =
      on !== null && !restartedPeers.includes(on) && wasStartedSince(context, BEFORE_CHANGE, on);
    return {
      ...restore.saveState?.(context),
      ...(isNewlyRestarted && changeState.write({ restartedPeers: [...restartedPeers, on] })),
    };
  },
});

/**
 * Returns the steps after the pre-check that roll back a change of the settings, with one confirmation. They
 * restore the old files, and the `oldMtu` if that was changed, and restart the peers that were started since
 * the change began.
 */
export const settingsRollbackSteps = (
  runId: string,
  members: readonly HostConfig[],
  saved: SavedState,
  oldMtu?: Mtu,
): readonly ChecklistItem[] => {
  const { restartedPeers = [], absentPeers = [] } = changeState.read(saved);
  const present = members.filter(({ address }) => !absentPeers.includes(address));
  const restarted = present.filter(({ address }) => restartedPeers.includes(address));
  const all = hostAddresses(members);
  const title = restarted.length > 0 ? 'Restore the old files and restart weave' : 'Restore the old files';
  const shared = {
    why: 'The peers run with the settings from before this change again.',
    group: { id: 'rollback', title: () => title, label: () => 'restore old files' },
    undo: nothingToUndo('this is the rollback'),
  };
  const restart: Step = restartTogetherStep(restarted, all, {
    id: 'restart-back',
    ...(restarted.length === 0 && { title: 'Restart weave with the old files' }),
    autoSkipReason: () => (restarted.length === 0 ? 'the change has restarted no peer' : null),
    preconditions: [bridgeFits(hostAddresses(restarted))],
    postconditions: [passwordInUse(hostAddresses(restarted))],
    saveState:
      oldMtu === undefined ? undefined : (context) => captureOtherMtus(context, restart.id, present, oldMtu),
    ...shared,
  });
  const turns =
    oldMtu === undefined
      ? [{ stop: restart }]
      : mtuTurns(setMtuStep(present, oldMtu, { id: 'mtu-back', ...shared }), restart, present, oldMtu, saved);
  return [
    ...restoreSettingsSteps(runId, members, shared).map(withRestartedPeerSaved),
    ...turns,
    finalCheck({
      preconditions: [
        allPeersAnswer(all),
        ...clusterSettled(all, sameRing(all, { orNone: true })),
        ...sameNetworkSettings(all),
      ],
    }),
  ];
};
