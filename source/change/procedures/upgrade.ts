import { lowerFirst } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import {
  compareNumerically,
  describeReleaseDefaults,
  downloadUrl,
  upgradeProgress,
} from '../../host/release.ts';
import { EXIT_HOST_UNCHANGED, swapScript } from '../../remote/upgrade.ts';
import { addressesRestored } from '../checks/addresses/addresses-at-restart.ts';
import {
  allPass,
  type Check,
  type CheckContext,
  checkOn,
  combineChecks,
  readsOn,
  runChecks,
  warningsAs,
  withReads,
} from '../checks/check.ts';
import { warnOfRiskyStart } from '../checks/config/startup.ts';
import { majorityRemainsWithout, sameNetworkSettings } from '../checks/membership/peers.ts';
import { warnOfClosedPorts } from '../checks/network/closed-ports.ts';
import { warnOfContainerOutage } from '../checks/network/containers.ts';
import { warnOfOnlyRelay } from '../checks/network/partial-mesh.ts';
import { checkRule } from '../checks/reports.ts';
import { lockHeldOn, weaveStillStopped } from '../checks/service/service.ts';
import { willStartAnyVersion } from '../checks/service/start.ts';
import {
  hasRoomForImages,
  imagesOfTarget,
  runsVersion,
  type TargetRelease,
  targetImagesPresent,
  targetReleaseCompatible,
  targetReleaseOnHost,
  targetReleaseWillStart,
  targetScriptInstalled,
  targetScriptPresent,
  weaveContainerRemoved,
} from '../checks/service/upgrade.ts';
import type { Checklist, ProcedureInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { defineState, flagField } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import {
  captureBeforeRestarts,
  comeBackChecks,
  type Restart,
  restartGroup,
  startAsSamePeerStep,
  stopChecks,
  stopStep,
  strictHealthChecks,
} from '../steps/restart.ts';
import { finalCheck, hostAddresses, preCheck, type Step, step } from '../steps/step.ts';
import { nothingToUndo, undoByHand } from '../steps/undo.ts';
import { describeSource, distributeReleaseSteps } from '../steps/upgrade-supply.ts';
import type { UpgradeTarget } from './params/upgrade.ts';
import { rollbackParams, upgradeParams } from './params/upgrade.ts';

/** `wasTried`: several peers ran the new version at the pre-check, so nobody is asked to judge a trial. */
const upgradeState = defineState({ wasTried: flagField('tried') });

/** The restart of one peer in an upgrade. With `isDown` the peer is out of service anyway, so its stop loses nothing. */
type Turn = Restart & { readonly isDown: boolean };

/** Returns the checks that the peer has the target's script installed and runs its version. */
const onTargetChecks = (id: HostAddress, target: TargetRelease): readonly Check[] => [
  targetScriptInstalled(id, target),
  runsVersion(id, target),
];
/** Whether the peer has the target's script installed and runs its version. */
const isOnTarget = (context: CheckContext, id: HostAddress, target: TargetRelease): boolean =>
  allPass(runChecks(onTargetChecks(id, target), context));

/**
 * Wraps a check so that it passes for a peer that is on the target already. An upgrade can thus start anew at any time,
 * and does only the rest.
 */
const unlessOnTarget = (id: HostAddress, target: TargetRelease, one: Check): Check =>
  checkOn([...(one.reads ?? []), ...readsOn([id], 'upgrade')], one.id, one.title, (context) =>
    isOnTarget(context, id, target) ? null : one.run(context),
  );

/**
 * Returns the checks that the target release will start on these hosts. Whether the replaced one would start doesn't
 * matter.
 */
const targetStartChecks = (ids: readonly HostAddress[], target: TargetRelease): readonly Check[] => [
  ...willStartAnyVersion(ids),
  ...targetReleaseWillStart(ids, target),
];

/**
 * Returns the steps for one peer: stop, replace the script, start. One confirmation covers all three, so that the peer
 * doesn't wait for the operator while it is down. The hosts in `supplied` must have script and images before the stop.
 */
const turnSteps = (turn: Turn, target: TargetRelease, supplied: readonly HostAddress[]): readonly Step[] => {
  const { peer, others, isDown } = turn;
  const id = peer.address;
  const isBack = target.place === 'old';
  const stop = stopStep(turn, {
    abandon: { safe: 'before' },
    preconditions: [
      ...(isDown
        ? strictHealthChecks(others)
        : [
            ...strictHealthChecks([id, ...others]),
            warningsAs('pass', majorityRemainsWithout(id, others)),
            ...stopChecks(turn),
          ]),
      ...comeBackChecks(turn),
      targetScriptPresent(supplied, target),
      targetImagesPresent(supplied, imagesOfTarget(target)),
      ...targetStartChecks([id], target).map((one) => warningsAs('pass', one)),
      lockHeldOn(id),
    ],
  });
  const swap = step({
    id: `swap:${id}`,
    title: msg`Replace the script on ${hostRef(id)}`,
    label: 'replace script',
    why: 'The other script stays beside it.',
    on: id,
    preconditions: [weaveStillStopped(peer), targetScriptPresent([id], target), lockHeldOn(id)],
    action: commandAction(
      (context) => swapScript(peer, target.place, targetReleaseOnHost(context, id, target).digest),
      { unchanged: [EXIT_HOST_UNCHANGED] },
    ),
    postconditions: [
      targetScriptInstalled(id, target),
      unlessOnTarget(id, target, weaveContainerRemoved(id)),
    ],
    undo: undoByHand(''),
  });
  const start = startAsSamePeerStep(turn);
  const what = msg`${isBack ? 'Roll back' : 'Upgrade'} ${hostRef(id)}`;
  return [
    { ...stop, postconditions: stop.postconditions.map((one) => unlessOnTarget(id, target, one)) },
    swap,
    { ...start, postconditions: [...start.postconditions, ...onTargetChecks(id, target)] },
  ].map((one) => ({
    ...one,
    group: restartGroup(turn, lowerFirst(what), msg`${what} to ${target.version}`),
    undo: undoByHand(msg`${consoleCommand('upgrade', ...(isBack ? [] : ['--back']))}.`),
    abandon: { ...one.abandon, rollsBack: !isBack },
  }));
};

/** Returns the manual step in which the operator judges the first upgraded peer before the others follow. */
const trialStep = (id: HostAddress, { version }: TargetRelease): Step =>
  step({
    id: 'trial',
    title: msg`Judge the trial on ${hostRef(id)}`,
    label: 'it works',
    why: 'Take as long as you need. A pause frees the lock, and U continues the upgrade.',
    on: id,
    abandon: { safe: 'always', rollsBack: true },
    autoSkipReason: (saved) =>
      upgradeState.read(saved).wasTried ? `several peers run ${version} already` : null,
    action: {
      kind: 'human',
      instruction: msg`Check that your applications on ${hostRef(id)} work with weave ${version}.`,
      when: 'it works: go on to the other peers',
    },
    undo: nothingToUndo(),
  });

/**
 * Returns the function that builds the steps that bring each peer in turn to the script at `place`: `weave.new` or
 * `weave.old`.
 */
const checklistBuilder =
  (place: TargetRelease['place']) =>
  ({ members, knownHosts: known, params: upgrade }: ProcedureInput<UpgradeTarget>): Checklist => {
    const target = { ...upgrade.release, place };
    const isDown = (id: HostAddress) => upgrade.down.includes(id);
    // Peers that are down come first, then by address. The config's order won't do, since whoever resumes may have another.
    const peers = members
      .filter(({ address }) => address === (upgrade.only ?? address))
      .sort(
        ({ address: a }, { address: b }) => Number(isDown(b)) - Number(isDown(a)) || compareNumerically(a, b),
      );
    const [all, changed] = [hostAddresses(members), hostAddresses(peers)];
    const upAfter = (turns: number) =>
      all.filter((id) => !isDown(id) || changed.slice(0, turns).includes(id));
    const buildTurn = (peer: HostConfig, turnsBefore: number): Turn => {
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
    const turns = peers.map(buildTurn);
    const source = known.filter(({ address }) => upgrade.source === 'host' && address === upgrade.from);
    const hosts = [...source, ...members.filter(({ address }) => !hostAddresses(source).includes(address))];
    const steps = [
      preCheck({
        why: `Weave ${target.version} must be able to start on every peer. Until then, no peer is stopped.`,
        preconditions: [
          ...targetReleaseCompatible(changed, target),
          ...strictHealthChecks(upAfter(0)),
          ...(upAfter(0).length === 0 ? [] : sameNetworkSettings(upAfter(0), { version: false })),
          checkRule(passwordRule, all),
          combineChecks(
            'come-back',
            'Every peer can be stopped, and comes back as it is',
            turns.flatMap((turn) => [
              ...(turn.isDown ? [] : stopChecks(turn)),
              ...comeBackChecks(buildTurn(turn.peer, 0)),
            ]),
          ),
          ...targetStartChecks(changed, target),
          warnOfRiskyStart(changed),
          warnOfClosedPorts(changed, all),
          warnOfOnlyRelay(changed),
          hasRoomForImages(changed, imagesOfTarget(target)),
          ...(place === 'old' ? [targetScriptPresent(changed, target)] : []),
          withReads(
            readsOn(changed, 'upgrade'),
            warnOfContainerOutage(changed, {
              mayReboot: false,
              isSpared: (context, id) => isOnTarget(context, id, target),
            }),
          ),
          ...turns.slice(0, 1).map(({ peer, others }) => majorityRemainsWithout(peer.address, others)),
        ],
        saveState: (context) => {
          const upgraded = changed.filter((id) => isOnTarget(context, id, target));
          const wasTried = upgraded.length > 1 || undefined;
          return { ...upgradeState.write({ wasTried }), ...captureBeforeRestarts(context, turns) };
        },
      }),
      ...distributeReleaseSteps(peers, { upgrade, target, donors: hosts }),
      ...turns.flatMap((turn, index) => [
        ...turnSteps(turn, target, index === 0 ? changed : [turn.peer.address]),
        ...(index === 0 && turns.length > 1 && place === 'new' ? [trialStep(turn.peer.address, target)] : []),
      ]),
      finalCheck({
        abandon: { safe: 'always' },
        preconditions: [
          ...strictHealthChecks(upAfter(turns.length)),
          ...changed.flatMap((id) => [runsVersion(id, target), addressesRestored(id, { exactly: true })]),
        ],
      }),
    ];
    const origin = upgrade.source === 'download' ? downloadUrl(target.version) : describeSource(upgrade);
    return {
      title: msg`${place === 'old' ? 'Roll back' : 'Upgrade'} ${upgrade.only ? hostRef(upgrade.only) : 'all peers'} to weave ${target.version}`,
      about: [
        ...(place === 'old' ? [] : [msg`From: ${origin}`, `sha256: ${target.digest}`]),
        describeReleaseDefaults(target),
      ],
      target: upgrade.only ?? null,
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
  build: checklistBuilder('new'),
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
  build: checklistBuilder('old'),
});
