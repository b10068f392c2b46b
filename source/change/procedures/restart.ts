import { passwordRule, settingsRule } from '../../cluster/rules/consistency-rules.ts';
import { othersOwn, restartNotes, sameRing, shareBack } from '../checks/addresses.ts';
import { warn } from '../checks/check.ts';
import { awayNow } from '../checks/host-lookup.ts';
import { clocksNear } from '../checks/hosts.ts';
import { fullMesh, joined, noPartition } from '../checks/links.ts';
import {
  everyoneAnswers,
  majorityWithout,
  namesUnique,
  nothingCutShort,
  sameSettings,
  whereOthers,
} from '../checks/peers.ts';
import { holds } from '../checks/reports.ts';
import { lockedThere, startsWithHost, underUnit, unitRuns } from '../checks/service.ts';
import { versionNotes, willStart } from '../checks/start.ts';
import { startsPlainly } from '../checks/startup.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { canComeBack, restartSteps } from '../steps/restart.ts';
import { restartWarnings } from '../steps/rolling-restart.ts';
import { finalCheck, idsOf, nothingToUndo, preCheck } from '../steps/step.ts';

/** Builds the steps of `restart`: stop weave on the peer, pause for work on its host, and start weave again. */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { members, target } = plan;
  const id = target.address;
  const [all, others] = [idsOf(members), idsOf(plan.others)];
  const restart = { peer: target, others };
  const present = everyoneAnswers(others, () => 'This change leaves it alone.');
  const connected = whereOthers(others, noPartition(all));
  const linked = whereOthers(others, fullMesh(all));
  const agree = sameRing(all, { orNone: true });
  const steps = (notes: SavedState) => [
    preCheck({
      why: `The other peers must do without ${id}, and it must be able to come back.`,
      preconditions: [
        ...canComeBack(restart),
        ...willStart([id]),
        startsPlainly([id]),
        underUnit(id),
        lockedThere(id),
        ...present,
        connected,
        agree,
        nothingCutShort(id, all),
        majorityWithout(id, others),
        othersOwn(id, others),
        linked,
        namesUnique(all),
        ...sameSettings(all),
        holds(passwordRule, all),
        // Weave reads its file at this start. Another port, say, would cut it off.
        holds(settingsRule, all, { level: warn, doubt: warn }),
        clocksNear(all),
        ...restartWarnings(id),
      ],
      saveState: (context) => ({
        ...changeState.write({ absentPeers: awayNow(context, others) }),
        ...restartNotes(context, id, others),
        ...versionNotes(context, [id]),
      }),
    }),
    ...restartSteps(restart, notes, {
      preconditions: [...present, connected, agree],
      changeTitleIfIdle: `Start ${id}`,
    }),
    finalCheck({
      preconditions: [
        unitRuns(id, { atBoot: false }),
        whereOthers(others, joined(id, others)),
        connected,
        agree,
        linked,
        nothingCutShort(id, all),
        ...sameSettings(all),
        shareBack(id, { exactly: true }),
        startsWithHost(id),
      ],
    }),
  ];
  return {
    title: `Restart ${id}`,
    undo: nothingToUndo(),
    steps,
  };
};

/** Restarts one peer, with a pause for work on its host, or starts a stopped one. */
export const restartPeer = defineProcedure({
  kind: 'restart-peer',
  command: 'restart',
  description: 'restart a peer, or start a stopped one',
  scope: 'member',
  key: { name: 'R' },
  runsWithoutMajority: true,
  build: buildChecklist,
});
