import { passwordRule } from '../../cluster/rules/consistency-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { removeTombstones, tombstonesUnchangedCodes } from '../../remote/tombstones.ts';
import { unitName } from '../../remote/unit.ts';
import { EXIT_WEAVE_MAY_RUN, EXIT_WOULD_RESTART, isPeerName, weaveWipe } from '../../remote/weave.ts';
import { ownersReachable, restartNotes, sameRing, settled } from '../checks/addresses.ts';
import { mandatory, onlyInPlan } from '../checks/check.ts';
import { awayNow, typedName } from '../checks/host-lookup.ts';
import { asRoot, dockerRuns, nothingLeft } from '../checks/hosts.ts';
import { fullMesh, joined, noPartition, outOfSight } from '../checks/links.ts';
import { everyoneAnswers, namesUnique, nothingPending, sameSettings } from '../checks/peers.ts';
import { holds } from '../checks/reports.ts';
import {
  inMinority,
  inNoOtherCluster,
  nothingOrphaned,
  notLargerPart,
  othersAgree,
  othersConnected,
  othersMajority,
  type Stale,
} from '../checks/reset.ts';
import {
  containersTold,
  lockedThere,
  staysDown,
  stoppedThere,
  underUnit,
  unitDisabled,
  unitRuns,
} from '../checks/service.ts';
import { dockerFits, willStart, willStillStart } from '../checks/start.ts';
import { markedNames, unmarked } from '../checks/tombstones.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { changeState, hostState } from '../saved-state.ts';
import { retireStep } from '../steps/files.ts';
import { canJoin, starting, startStep, stopStep } from '../steps/restart.ts';
import {
  cannotUndo,
  finalCheck,
  idsOf,
  nothingToUndo,
  onEachPeer,
  preCheck,
  type Step,
  sends,
  step,
} from '../steps/step.ts';
import { disableStep } from '../steps/unit.ts';

/**
 * Builds the steps of `reset`: stop weave, delete its data, start it again if the host is a member, and delete its
 * tombstones.
 */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { members, target, others: rest } = plan;
  const id = target.address;
  const others = idsOf(rest);
  const all = [...others, id];
  const member = rest.length < members.length;
  const stale: Stale = { id, others, member };
  const restart = { peer: target, others };
  const othersAreSound = [inNoOtherCluster, notLargerPart, othersAgree, othersConnected].map((of) =>
    of(stale),
  );
  const disable = disableStep(target, {
    why: 'Otherwise a reboot would bring it back once more.',
    preconditions: [inNoOtherCluster(stale), lockedThere(id)],
  });
  const sameOwners = sameRing(all, { byTokens: true });
  return {
    title: `Reset stale peer ${id}`,
    steps: (notes) => [
      preCheck({
        why: `The other peers must agree, and ${id} must differ from them.`,
        preconditions: [
          ...othersAreSound,
          othersMajority(stale),
          inMinority(stale),
          nothingOrphaned(stale),
          ...everyoneAnswers(others, () => 'This change leaves it alone.'),
          ...asRoot(id),
          onlyInPlan(dockerRuns(id)),
          underUnit(id),
          lockedThere(id),
          ...(member
            ? [
                ...canJoin(restart),
                ...willStart([id]),
                namesUnique(all),
                ...sameSettings(all),
                holds(passwordRule, all),
              ]
            : [staysDown(id), dockerFits(id)]),
          containersTold(id),
        ],
        saveState: (context) => ({
          ...changeState.write({
            absentPeers: awayNow(context, others),
            confirmWord: typedName(context, id),
          }),
          ...restartNotes(context, id, others),
        }),
      }),
      stopStep(restart, {
        why: 'It hands out no more addresses then. The other peers keep running.',
        preconditions: [
          ...othersAreSound,
          nothingOrphaned(stale),
          underUnit(id),
          ...(member ? willStillStart(id) : []),
          lockedThere(id),
        ],
      }),
      ...(member ? [] : [disable]),
      step({
        id: 'wipe',
        title: `Reset weave on ${id}`,
        why: 'Its weave data is deleted, and no other peer is touched. Its containers lose the weave network.',
        on: id,
        preconditions: [
          ...othersAreSound,
          nothingOrphaned(stale),
          // A running weave would hand its wrong data to the others.
          mandatory(stoppedThere(id)),
          ...(member ? [] : [unitDisabled(id)]),
          lockedThere(id),
        ],
        action: sends(() => weaveWipe(target), [EXIT_WEAVE_MAY_RUN, EXIT_WOULD_RESTART]),
        postconditions: [nothingLeft(id)],
        timeout: 60_000,
        confirm: { kind: 'type', word: changeState.read(notes).confirmWord ?? id },
        undo: cannotUndo(),
      }),
      member
        ? startStep(restart, {
            preconditions: [...othersAreSound, nothingLeft(id), ...canJoin(restart)],
            postconditions: [unitRuns(id), joined(id, others), sameOwners, namesUnique(all)],
            action: starting(target).action,
            undo: `systemctl disable --now ${unitName(target.unit)} on ${id}.`,
            title: `Start weave on ${id}: it joins again`,
            why: `${id} is still in PEERS, so it becomes a peer again, with new data. To keep it out, remove it afterwards.`,
          })
        : retireStep(plan),
      ...rest.map((peer) => removeTombstonesStep(peer, id)),
      finalCheck({
        preconditions: member
          ? [unitRuns(id), joined(id, others), ...settled(all, sameOwners), ownersReachable(all)]
          : [
              nothingLeft(id),
              unitDisabled(id),
              outOfSight(id, others),
              othersAgree(stale),
              noPartition(others),
              fullMesh(others),
              nothingPending(others),
            ],
      }),
    ],
  };
};

/** Returns the step that deletes the tombstones of the host `id` on `peer`. */
const removeTombstonesStep = (peer: HostConfig, id: HostAddress): Step => {
  const on = peer.address;
  return step({
    ...onEachPeer('unmark', on, (who) => `Unmark ${id} as removed on ${who}`),
    why: 'Its stale data is gone, so nobody needs a warning any more.',
    optional: `a peer with the mark keeps warning of ${id}`,
    preconditions: [...asRoot(on), lockedThere(on)],
    action: sends((context) => {
      const noted = [hostState.read(context.notes, id).peerName ?? ''].filter(isPeerName);
      const names = [...new Set([...markedNames(context, on, id), ...noted])];
      return names.length === 0 ? null : removeTombstones(peer, names);
    }, tombstonesUnchangedCodes),
    postconditions: [unmarked(on, id)],
    undo: nothingToUndo('the mark is only a warning'),
  });
};

/** Deletes the stale data of a peer. A member then joins again, and a removed host that came back stays out. */
export const resetPeer = defineProcedure({
  kind: 'wipe-peer',
  command: 'reset',
  alias: 'wipe',
  description: 'reset a peer that came back with old data',
  scope: 'host',
  key: { name: 'W' },
  effect: 'resets',
  runsWithoutMajority: true,
  build: buildChecklist,
});
