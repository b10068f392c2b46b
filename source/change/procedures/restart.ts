import { password, variables } from '../../cluster/rules/same.ts';
import { othersOwn, ownersReachable, restartNotes, sameRing, shareBack } from '../checks/addresses.ts';
import { type SavedState, together, warn } from '../checks/check.ts';
import { encryptsAsOthers } from '../checks/encryption.ts';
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
import {
  containersTold,
  lockedThere,
  startsWithHost,
  underUnit,
  unitRuns,
  versionStays,
} from '../checks/service.ts';
import { versionNotes, willStart } from '../checks/start.ts';
import { startsPlainly } from '../checks/startup.ts';
import { allWell, canComeBack, canStop, type Restart, restartSteps } from '../steps/restart.ts';
import {
  atFirst,
  type ClusterPlan,
  finalCheck,
  idsOf,
  type Plan,
  type ProcedureSpec,
  preCheck,
} from './procedure.ts';

/** Also starts a stopped peer. */
export const restartPeer = (plan: Plan): ProcedureSpec => {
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
      needsReadingOf: all,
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
        holds(password, all),
        // Weave reads its file at this start. Another port, say, would cut it off.
        holds(variables, all, { level: warn, doubt: warn }),
        clocksNear(all),
        startsWithHost(id),
        versionStays(id),
        containersTold(id, { until: true }),
      ],
      saveState: (context) => ({
        away: awayNow(context, others),
        ...restartNotes(context, id, others),
        ...versionNotes(context, [id]),
      }),
    }),
    ...restartSteps(restart, notes, { preconditions: [...present, connected, agree] }),
    finalCheck({
      needsReadingOf: [id],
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
    undo: 'Nothing to undo.',
    without: { step: 'stop', title: `Start ${id}` },
    asks: (host, at) => ({
      // During the work, which may take an hour, only its boot id matters.
      starts: host === id && at !== 'work',
      attached: host === id && atFirst(at),
      packages: host === id && atFirst(at),
    }),
    steps,
  };
};

/** Restarts every peer, one after the other. No peer stops before the last one is back and all is well. */
export const restartAll = ({ members }: ClusterPlan): ProcedureSpec => {
  const all = idsOf(members);
  const turns = members.map(
    (peer): Restart => ({ peer, others: all.filter((id) => id !== peer.address), isTurn: true }),
  );
  const well = allWell(all, ownersReachable(all));
  const steps = (notes: SavedState) => [
    preCheck({
      why: 'All peers must be up and agree. No peer is stopped otherwise.',
      needsReadingOf: all,
      preconditions: [
        ...well,
        ...sameSettings(all),
        holds(password, all),
        ...turns.map(({ peer, others }) => encryptsAsOthers(peer.address, others)),
        together('come-back', 'Every peer can be stopped, and comes back as it is', () =>
          turns
            .flatMap((turn) => [...canStop(turn), ...canComeBack(turn)])
            .filter(({ id }) => !id.startsWith('encrypts:')),
        ),
        ...willStart(all),
        startsPlainly(all),
        ...all.flatMap((id) => [startsWithHost(id), versionStays(id), containersTold(id, { until: true })]),
        ...turns.slice(0, 1).map(({ peer, others }) => majorityWithout(peer.address, others)),
      ],
      saveState: (context) =>
        Object.assign(
          { away: awayNow(context, all), ...versionNotes(context, all) },
          ...turns.map(({ peer, others }) => restartNotes(context, peer.address, others)),
        ),
    }),
    ...turns.flatMap((turn) =>
      restartSteps(turn, notes, {
        optional: `${turn.peer.address} is not restarted; skip its other steps, too`,
        preconditions: well,
      }),
    ),
    finalCheck({
      needsReadingOf: all,
      preconditions: [...well, ...sameSettings(all), ...all.map((id) => shareBack(id, { exactly: true }))],
    }),
  ];
  return {
    title: 'Restart all peers',
    undo: 'Nothing to undo.',
    asks: (_, at) => ({
      starts: !at?.startsWith('work:'),
      attached: atFirst(at),
      packages: atFirst(at),
    }),
    steps,
  };
};
