import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { DEFAULT_PORT } from '../../host/address.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { nextPassword } from '../../host/startup/settings-edit.ts';
import { launchVariable } from '../../host/startup/startup.ts';
import type { Mtu } from '../../remote/bridge.ts';
import { clusterSettled, ownersReachable, sameRing } from '../checks/addresses/addresses.ts';
import { amendResults, type Check, type CheckContext, checkOn, readsOn, withReads } from '../checks/check.ts';
import { passwordInUse } from '../checks/config/password.ts';
import { valuesInUse } from '../checks/config/settings.ts';
import { factsOfHosts } from '../checks/host-lookup.ts';
import { allPeersAnswer, sameNetworkSettings, unlessOnlyPeer } from '../checks/membership/peers.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { linksComeBack } from '../checks/network/closed-ports.ts';
import { block, pass, warn } from '../checks/result.ts';
import { bridgeFits } from '../checks/service/bridge.ts';
import { startFailureReason, willStillStart } from '../checks/service/start.ts';
import { captureStarts, hasCapturedStarts } from '../checks/service/together.ts';
import { mayRunWeave } from '../hooks/state.ts';
import { changeState, defineState, flagField, type SavedState } from '../saved-state.ts';
import { alsoChecking, alsoReading, alsoSaving, finalCheck } from '../steps/builders.ts';
import { restoreSettingsSteps } from '../steps/edit-settings.ts';
import { withPredictedFacts } from '../steps/look-ahead.ts';
import { captureOtherMtus, mtuTurns, setMtuStep } from '../steps/mtu.ts';
import { restartTurn, strictHealthChecks } from '../steps/restart.ts';
import { checksBeforeJointRestart, restartTogetherStep } from '../steps/restart-together.ts';
import { hostAddresses, requireHost } from '../steps/step.ts';
import type { ChecklistItem, Turn } from '../steps/turn.ts';
import { nothingToUndo, type Undo, undoByHand } from '../steps/undo.ts';
import {
  BEFORE_CHANGE,
  findReachedPeers,
  isDown,
  surveyState,
  surveyStep,
  type UndoneChange,
  withOldFiles,
} from './rollback-survey.ts';

// The rollback of `set` and `password`: a change to the files from before, which it takes from their backups. It
// restarts the peers that may run with the new ones, in the way of the change itself: one at a time, or together.

/**
 * What a change saves about its rollback. `wouldSplit` is set if the peers' files differed in the password or
 * the port before the change: peers that restart with these files would refuse each other.
 */
const rollbackState = defineState({ wouldSplit: flagField('old-files-differ') });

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

const JOINT_RESTART_ID = 'restart-back';

const OF_EACH_STEP = {
  why: 'The peers run with the settings from before this change again.',
  undo: nothingToUndo('this is the rollback'),
};

/** Returns checks of a start that hold up only the peers that run. One that is down loses nothing by the attempt. */
const onRunningPeers = (
  ids: readonly HostAddress[],
  checksOf: (ids: readonly HostAddress[]) => readonly Check[],
): readonly Check[] =>
  checksOf(ids).map((original, at) => ({
    ...original,
    run: (context) => {
      const running = ids.filter((id) => mayRunWeave(context, id));
      return (running.length > 0 && checksOf(running)[at]?.run(context)) || pass(original.title);
    },
  }));

/** Returns the checks that these peers will start with their old files, for the time before those are back. */
function startsWithOldFiles(runId: string, ids: readonly HostAddress[]): readonly Check[] {
  const restored = (context: CheckContext) =>
    withPredictedFacts(
      context,
      new Map(ids.flatMap((id) => factsOfHosts(context, [id]).map((now) => [id, withOldFiles(now, runId)]))),
    );
  const hint = block(`This is judged by the old files, whose names now end in .weave-console-${runId}.`);
  return onRunningPeers(ids, (running) => [...willStillStart(...running), bridgeFits(running)])
    .map((check): Check => ({ ...check, run: (context) => check.run(restored(context)) }))
    .map((check) => amendResults('block', check, (result) => mergeIssues([result, hint]) ?? result))
    .map((check) => withReads(readsOn(ids, 'backups'), check));
}

/** The peers of a rolling change restart together only because they were down. Somebody may have started them since. */
const warnIfSeveralRun = (ids: readonly HostAddress[]): Check => ({
  ...checkOn(ids, 'still-down', 'No two running peers are restarted at once', (context) => {
    const running = ids.filter((id) => !isDown(context, id));
    return running.length < 2
      ? null
      : warn(msg`Weave runs on ${listHosts(running)} again, and this step restarts it there at once.`);
  }),
  isQuiet: true,
});

type Rollback = UndoneChange & {
  /** The peers, in the order of the change. */
  readonly members: readonly HostConfig[];
  /** The MTU that the bridges had, if the change gives them another. */
  readonly oldMtu?: Mtu;
};

/**
 * Returns the steps for the peers without a turn of their own, under one question. All get their old files, and
 * those that the change has reached restart together.
 */
function jointSteps(change: Rollback, saved: SavedState): readonly ChecklistItem[] {
  const { id: runId, members, isRolling, changesPort, oldMtu } = change;
  const { restartedPeers = [], absentPeers = [] } = changeState.read(saved);
  const { turns = [], ailing = [], port = DEFAULT_PORT } = surveyState.read(saved);
  const peers = members.filter(({ address }) => !turns.includes(address));
  const present = peers.filter(({ address }) => !absentPeers.includes(address));
  const restarted = present.filter(({ address }) => restartedPeers.includes(address));
  const ids = hostAddresses(restarted);
  const title = ids.length > 0 ? 'Restore the old files and restart weave' : 'Restore the old files';
  const shared = {
    ...OF_EACH_STEP,
    group: { id: 'rollback', title: () => title, label: () => 'restore old files' },
  };
  const restores = peers.flatMap((peer) =>
    restoreSettingsSteps(runId, peer, { name: 'restore', ...shared }).map((restore) =>
      // The peer may reboot with the new file until that is gone.
      alsoSaving(restore, (context) =>
        changeState.write({ restartedPeers: findReachedPeers(context, runId, [peer.address]) }),
      ),
    ),
  );
  // One question covers them all, so the first reads all their hosts.
  const edits = restores.map((edit, at) =>
    at > 0 ? edit : alsoReading(edit, readsOn(hostAddresses(peers))),
  );
  if (ids.length === 0 && oldMtu === undefined) return edits;

  const linked = hostAddresses(members).filter((id) => !ailing.includes(id));
  const checks = checksBeforeJointRestart(restarted, linked, changesPort ? port : undefined);
  const restart = restartTogetherStep(restarted, linked, {
    id: JOINT_RESTART_ID,
    ...(ids.length === 0 && { title: 'Restart weave with the old files' }),
    autoSkipReason: () => (ids.length === 0 ? 'the change has restarted no peer' : null),
    preconditions: [
      checks.comesBack,
      ...onRunningPeers(ids, checks.startsOn),
      checks.samePassword,
      ...(isRolling ? [warnIfSeveralRun(ids)] : []),
    ],
    postconditions: [passwordInUse(ids)],
    saveState:
      oldMtu === undefined
        ? undefined
        : (context) => captureOtherMtus(context, JOINT_RESTART_ID, present, oldMtu),
    ...shared,
  });
  const restarts =
    oldMtu === undefined
      ? [{ stop: restart }]
      : mtuTurns(setMtuStep(present, oldMtu, { id: 'mtu-back', ...shared }), restart, present, oldMtu, saved);
  return [...edits, ...restarts.map((turn): Turn => ({ ...turn, isRepair: true }))];
}

/** Returns the turns of the running peers of a rolling change. None needs an ailing peer whose turn is still to come. */
function ownTurns({ id: runId, members }: Rollback, saved: SavedState): readonly Turn[] {
  const { turns = [], ailing = [] } = surveyState.read(saved);
  const all = hostAddresses(members);
  return turns
    .filter((id) => all.includes(id))
    .map((id, at) => {
      const peer = requireHost(members, id);
      const absent = ailing.slice(at + 1);
      const others = all.filter((other) => other !== id && !absent.includes(other));
      const isRepair = ailing.includes(id);
      const health = strictHealthChecks(
        others,
        ...(isRepair ? [] : [ownersReachable(all, { exceptSilent: true })]),
      ).map((check) => unlessOnlyPeer(others, check));
      const turn = restartTurn({ peer, others, absent, isTurn: true, isRollback: true }, saved, {
        preconditions: health,
        pauseForReboot: false,
        extension: (ofRestart) => {
          const group = ofRestart && {
            ...ofRestart,
            title: () => msg`Restore the old settings on ${hostRef(id)} and restart it`,
            label: () => 'restore old settings',
          };
          const fields = { group, undo: OF_EACH_STEP.undo };
          return {
            edits: restoreSettingsSteps(runId, peer, {
              ...fields,
              name: 'set-back',
              why: 'The peer keeps its addresses and its data.',
              preconditions: [...health, ...startsWithOldFiles(runId, [id])],
            }),
            fields,
            resultChecks: [valuesInUse([id], new Map(), 'old')],
          };
        },
      });
      return { ...turn, isRepair };
    });
}

/** Returns the steps after the pre-check that roll back a change of the settings. */
export function settingsRollbackSteps(change: Rollback, saved: SavedState): readonly ChecklistItem[] {
  const { id: runId, members, isRolling, changesPort } = change;
  const all = hostAddresses(members);
  const { restartedPeers = [], absentPeers = [] } = changeState.read(saved);
  // Peers that restart together go back all or none, so all are judged before the first file is touched.
  const together = all.filter((id) => !isRolling && restartedPeers.includes(id) && !absentPeers.includes(id));
  const checks = [
    ...startsWithOldFiles(runId, together),
    ...(changesPort ? [] : [linksComeBack(together, all)]),
  ];
  const isSurveyed =
    surveyState.read(saved).turns !== undefined || hasCapturedStarts(saved, JOINT_RESTART_ID);
  return [
    alsoChecking(surveyStep(change, all, saved), together.length > 0 ? checks : []),
    ...(isSurveyed ? [...jointSteps(change, saved), ...ownTurns(change, saved)] : []),
    finalCheck({
      preconditions: [
        allPeersAnswer(all),
        ...clusterSettled(all, sameRing(all, { orNone: true })),
        ...sameNetworkSettings(all),
      ],
    }),
  ];
}
