import { password, variables } from '../../cluster/rules/same.ts';
import { othersOwn, restartNotes, sameRing, shareBack } from '../checks/addresses.ts';
import { type Notes, warn } from '../checks/check.ts';
import { clocksNear } from '../checks/hosts.ts';
import { awayNow } from '../checks/known-hosts.ts';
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
import {
  containersTold,
  lockedThere,
  startsWithHost,
  underUnit,
  unitRuns,
  versionStays,
} from '../checks/service.ts';
import { versionNotes, willStart } from '../checks/start.ts';
import { canComeBack, restartSteps } from './restart-steps.ts';
import { atFirst, finalCheck, idsOf, type Plan, preCheck, reads, type Unnamed } from './steps.ts';

/** Also starts a stopped peer. */
export const restartPeer = (plan: Plan): Unnamed => {
  const { members, target } = plan;
  const id = target.address;
  const [all, others] = [idsOf(members), idsOf(plan.others)];
  const restart = { peer: target, others };
  const present = everyoneAnswers(others, 'This change leaves it alone.');
  const connected = whereOthers(others, noPartition(all));
  const linked = whereOthers(others, fullMesh(all));
  const agree = sameRing(all, { orNone: true });
  const steps = (notes: Notes) => [
    preCheck({
      why: `The other peers must do without ${id}, and it must be able to come back.`,
      needsReadingOf: all,
      before: [
        ...canComeBack(restart),
        ...willStart([id]),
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
        holds(password, all),
        // Weave reads its file at this start. Another port, say, would cut it off.
        holds(variables, all, { level: warn, doubt: warn }),
        clocksNear(all),
        startsWithHost(id),
        versionStays(id),
        containersTold(id, { until: true }),
      ],
      takesNotes: (world) => ({
        away: awayNow(world, others),
        ...restartNotes(world, id, others),
        ...versionNotes(world, [id]),
      }),
    }),
    ...restartSteps(restart, notes, { before: [...present, connected, agree] }),
    finalCheck({
      needsReadingOf: [id],
      before: [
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
    without: { step: 'stop', title: `Start ${id}` },
    target: id,
    hosts: members,
    readHost: reads(members, plan.id, (host, at) => ({
      // During the work, which may take an hour, only its boot id matters.
      starts: host === id && at !== 'work',
      attached: host === id && atFirst(at),
      packages: host === id && atFirst(at),
    })),
    steps,
  };
};
