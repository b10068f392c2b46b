import { passwordRule } from '../../cluster/rules/consistency-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import {
  compareNumerically,
  describeReleaseDefaults,
  downloadUrl,
  upgradeProgress,
} from '../../host/release.ts';
import { EXIT_HOST_UNCHANGED, swapScript } from '../../remote/upgrade.ts';
import { restartNotes, shareBack } from '../checks/addresses.ts';
import {
  allPass,
  type Check,
  type CheckContext,
  check,
  mandatory,
  readsOn,
  runChecks,
  together,
  warningsAs,
  withReads,
} from '../checks/check.ts';
import { majorityWithout, sameSettings } from '../checks/peers.ts';
import { holds } from '../checks/reports.ts';
import { containersTold, lockedThere, stoppedThere } from '../checks/service.ts';
import { willStartAnyVersion } from '../checks/start.ts';
import { startsPlainly } from '../checks/startup.ts';
import {
  containerGone,
  imagesThere,
  roomForImages,
  runsVersion,
  scriptInstalled,
  scriptOn,
  scriptThere,
  type Target,
  targetFits,
  targetStarts,
} from '../checks/upgrade.ts';
import type { Checklist, ProcedureInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { defineState, flagField } from '../saved-state.ts';
import { allWell, canComeBack, canStop, comeBackStep, type Restart, stopStep } from '../steps/restart.ts';
import { finalCheck, idsOf, nothingToUndo, preCheck, type Step, sends, step } from '../steps/step.ts';
import { supplySteps } from '../steps/upgrade-supply.ts';
import type { UpgradeTarget } from './upgrade-params.ts';
import { rollbackParams, upgradeParams } from './upgrade-params.ts';

/** `wasTried`: several peers ran the new version at the pre-check, so nobody is asked to judge a trial. */
const upgradeState = defineState({ wasTried: flagField('tried') });

/** `isDown`: it is out of service anyway, so nothing is lost by its stop. */
type Turn = Restart & { readonly isDown: boolean };

const arrived = (id: HostAddress, target: Target): readonly Check[] => [
  scriptInstalled(id, target),
  runsVersion(id, target),
];
const hasArrived = (context: CheckContext, id: HostAddress, target: Target): boolean =>
  allPass(runChecks(arrived(id, target), context));

/** A peer that has had its turn is left alone. So an upgrade can start anew at any time, and does only the rest. */
const unlessArrived = (id: HostAddress, target: Target, one: Check): Check =>
  withReads(
    [...(one.reads ?? []), ...readsOn([id], 'upgrade')],
    check(one.id, one.title, (context) => (hasArrived(context, id, target) ? null : one.run(context))),
  );

/** Whether the script that goes would start again doesn't matter. */
const willStartWith = (ids: readonly HostAddress[], target: Target): readonly Check[] => [
  ...willStartAnyVersion(ids),
  ...targetStarts(ids, target),
];

/** One confirmation covers all three, so that the peer doesn't wait for a person while it is down. */
const turnSteps = (turn: Turn, target: Target, supplied: readonly HostAddress[]): readonly Step[] => {
  const { peer, others, isDown } = turn;
  const id = peer.address;
  const isBack = target.place === 'old';
  const stop = stopStep(turn, {
    safeToAbandon: 'before',
    preconditions: [
      ...(isDown
        ? allWell(others)
        : [...allWell([id, ...others]), warningsAs('pass', majorityWithout(id, others)), ...canStop(turn)]),
      ...canComeBack(turn),
      scriptThere(supplied, target),
      imagesThere(supplied, target),
      ...willStartWith([id], target).map((one) => warningsAs('pass', one)),
      lockedThere(id),
    ],
  });
  const swap = step({
    id: `swap:${id}`,
    title: `Replace the script on ${id}`,
    why: 'The other script stays beside it.',
    on: id,
    preconditions: [mandatory(stoppedThere(id)), scriptThere([id], target), lockedThere(id)],
    action: sends(
      (context) => swapScript(peer, target.place, scriptOn(context, id, target).digest),
      [EXIT_HOST_UNCHANGED],
    ),
    postconditions: [scriptInstalled(id, target), unlessArrived(id, target, containerGone(id))],
    undo: '',
  });
  const start = comeBackStep(turn);
  return [
    { ...stop, postconditions: stop.postconditions.map((one) => unlessArrived(id, target, one)) },
    swap,
    { ...start, postconditions: [...start.postconditions, ...arrived(id, target)] },
  ].map((one) => ({
    ...one,
    group: {
      id: `turn:${id}`,
      title: () => `${isBack ? 'Roll back' : 'Upgrade'} ${id} to ${target.version}`,
    },
    undo: `weave-console upgrade${isBack ? '' : ' --back'}.`,
    rollsBack: !isBack,
  }));
};

const trialStep = (id: HostAddress, { version }: Target): Step =>
  step({
    id: 'trial',
    title: `Judge the trial on ${id}`,
    why: 'Take days if you like: a pause frees the lock, and U goes on from here.',
    on: id,
    safeToAbandon: 'always',
    rollsBack: true,
    autoSkipReason: (notes) =>
      upgradeState.read(notes).wasTried ? `several peers run ${version} already` : null,
    action: {
      kind: 'human',
      instruction: `Check that your applications on ${id} work with weave ${version}.`,
      when: 'it works: go on to the other peers',
    },
    undo: nothingToUndo(),
  });

/** Brings every peer to the script that waits at `place`, one after the other. */
const checklistFor =
  (place: Target['place']) =>
  ({ members, knownHosts: known, params: goal }: ProcedureInput<UpgradeTarget>): Checklist => {
    const target = { ...goal.release, place };
    const isDown = (id: HostAddress) => goal.down.includes(id);
    // Not in the order of the config: whoever resumes may have another.
    const peers = members
      .filter(({ address }) => address === (goal.only ?? address))
      .sort(
        ({ address: a }, { address: b }) => Number(isDown(b)) - Number(isDown(a)) || compareNumerically(a, b),
      );
    const [all, changed] = [idsOf(members), idsOf(peers)];
    const upAfter = (turns: number) =>
      all.filter((id) => !isDown(id) || changed.slice(0, turns).includes(id));
    const turnOf = (peer: HostConfig, turnsBefore: number): Turn => {
      const up = upAfter(turnsBefore);
      const rest = all.filter((id) => id !== peer.address);
      return {
        peer,
        others: rest.filter((id) => up.includes(id)),
        absent: rest.filter((id) => !up.includes(id)),
        isDown: isDown(peer.address),
        isTurn: true,
      };
    };
    const turns = peers.map(turnOf);
    const source = known.filter(({ address }) => goal.source === 'host' && address === goal.from);
    const hosts = [...source, ...members.filter(({ address }) => !idsOf(source).includes(address))];
    const steps = [
      preCheck({
        why: `Weave ${target.version} must be able to start on every peer. No peer is stopped otherwise.`,
        preconditions: [
          ...targetFits(changed, target),
          ...allWell(upAfter(0)),
          ...(upAfter(0).length === 0 ? [] : sameSettings(upAfter(0), { version: false })),
          holds(passwordRule, all),
          together(
            'come-back',
            'Every peer can be stopped, and comes back as it is',
            turns.flatMap((turn) => [
              ...(turn.isDown ? [] : canStop(turn)),
              ...canComeBack(turnOf(turn.peer, 0)),
            ]),
          ),
          ...willStartWith(changed, target),
          startsPlainly(changed),
          roomForImages(changed, target),
          ...(place === 'old' ? [scriptThere(changed, target)] : []),
          ...changed.map((id) => unlessArrived(id, target, containersTold(id, { until: true }))),
          ...turns.slice(0, 1).map(({ peer, others }) => majorityWithout(peer.address, others)),
        ],
        saveState: (context) =>
          Object.assign(
            {},
            changed.filter((id) => hasArrived(context, id, target)).length > 1
              ? upgradeState.write({ wasTried: true })
              : {},
            ...turns.map(({ peer, others }) => restartNotes(context, peer.address, others)),
          ),
      }),
      ...supplySteps(peers, { goal, target, donors: hosts }),
      ...turns.flatMap((turn, index) => [
        ...turnSteps(turn, target, index === 0 ? changed : [turn.peer.address]),
        ...(index === 0 && turns.length > 1 && place === 'new' ? [trialStep(turn.peer.address, target)] : []),
      ]),
      finalCheck({
        safeToAbandon: 'always',
        preconditions: [
          ...allWell(upAfter(turns.length)),
          ...changed.flatMap((id) => [runsVersion(id, target), shareBack(id, { exactly: true })]),
        ],
      }),
    ];
    const origin = goal.source === 'download' ? downloadUrl(target.version) : goal.from;
    return {
      title: `${place === 'old' ? 'Roll back' : 'Upgrade'} ${goal.only ?? 'all peers'} to weave ${target.version}`,
      about: [
        ...(place === 'old' ? [] : [`From: ${origin}`, `sha256: ${target.digest}`]),
        describeReleaseDefaults(target),
      ],
      target: goal.only ?? null,
      hosts,
      steps: () => steps,
    };
  };

/** Upgrades weave on all peers, one after the other, with a trial on the first. */
export const upgradeWeave = defineProcedure({
  kind: 'upgrade',
  command: 'upgrade',
  description: 'upgrade weave, one peer after the other',
  phrase: () => 'upgrade weave',
  scope: 'cluster',
  params: upgradeParams,
  key: { name: 'U', isOffered: ({ peers }) => upgradeProgress(peers) !== null },
  effect: 'restarts-all',
  isIncremental: true,
  build: checklistFor('new'),
});

/** Rolls an upgrade back, on all peers or on one: the same steps with the script `weave.old`. */
export const rollBackUpgrade = defineProcedure({
  kind: 'upgrade-back',
  command: 'upgrade',
  variant: {
    flag: 'back',
    description: 'roll an upgrade back, on all peers or on one',
    conflicts: ['from', 'download'],
  },
  description: 'roll an upgrade back',
  phrase: () => 'roll back the upgrade',
  scope: 'cluster',
  params: rollbackParams,
  effect: 'restarts-all',
  isIncremental: true,
  build: checklistFor('old'),
});
