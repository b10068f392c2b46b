import { password } from '../../cluster/rules/same.ts';
import { ownersReachable, restartNotes, sameRing, settled, shareBack } from '../checks/addresses.ts';
import { type Notes, together, warningsAs } from '../checks/check.ts';
import { encryptsAsOthers } from '../checks/encryption.ts';
import { awayNow } from '../checks/known-hosts.ts';
import { allAnswer, majorityWithout, namesUnique, sameSettings } from '../checks/peers.ts';
import { holds } from '../checks/reports.ts';
import { containersTold, startsWithHost, versionStays } from '../checks/service.ts';
import { versionNotes, willStart } from '../checks/start.ts';
import { canComeBack, canStop, type Restart, restartSteps } from './restart-steps.ts';
import { atFirst, type ClusterPlan, finalCheck, idsOf, preCheck, reads, type Unnamed } from './steps.ts';

/** Restarts every peer, one after the other. No peer stops before the last one is back and all is well. */
export const restartAll = ({ id: run, members }: ClusterPlan): Unnamed => {
  const all = idsOf(members);
  const turns = members.map(
    (peer): Restart => ({
      peer,
      others: all.filter((address) => address !== peer.address),
      stepId: (what) => `${what}:${peer.address}`,
    }),
  );
  const allWell = [
    allAnswer(all, { strictly: true }),
    ...settled(all, sameRing(all, { orNone: true })),
    ownersReachable(all),
    namesUnique(all),
  ].map((one) => warningsAs('block', one));
  const steps = (notes: Notes) => [
    preCheck({
      why: 'All peers must be up and agree. No peer is stopped otherwise.',
      needsReadingOf: all,
      before: [
        ...allWell,
        ...sameSettings(all),
        holds(password, all),
        ...turns.map(({ peer, others }) => encryptsAsOthers(peer.address, others)),
        together('come-back', 'Every peer can be stopped, and comes back as it is', () =>
          turns
            .flatMap((turn) => [...canStop(turn), ...canComeBack(turn)])
            .filter(({ id }) => !id.startsWith('encrypts:')),
        ),
        ...willStart(all),
        ...all.flatMap((id) => [startsWithHost(id), versionStays(id), containersTold(id, { until: true })]),
        ...turns.slice(0, 1).map(({ peer, others }) => majorityWithout(peer.address, others)),
      ],
      takesNotes: (world) =>
        Object.assign(
          { away: awayNow(world, all), ...versionNotes(world, all) },
          ...turns.map(({ peer, others }) => restartNotes(world, peer.address, others)),
        ),
    }),
    ...turns.flatMap((turn) =>
      restartSteps(turn, notes, {
        optional: `${turn.peer.address} is not restarted; skip its other steps, too`,
        before: allWell,
      }),
    ),
    finalCheck({
      needsReadingOf: all,
      before: [...allWell, ...sameSettings(all), ...all.map((id) => shareBack(id, { exactly: true }))],
    }),
  ];
  return {
    title: 'Restart all peers',
    target: null,
    hosts: members,
    readHost: reads(members, run, (_, at) => ({
      starts: !at?.startsWith('work:'),
      attached: atFirst(at),
      packages: atFirst(at),
    })),
    steps,
  };
};
