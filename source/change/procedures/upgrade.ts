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
  type Check,
  type CheckContext,
  checkOn,
  combineChecks,
  passesIf,
  readsOn,
  withReads,
} from '../checks/check.ts';
import { warnOfRiskyStart } from '../checks/config/startup.ts';
import { majorityRemainsWithout, sameNetworkSettings } from '../checks/membership/peers.ts';
import { linksComeBack, linksComeBackInTurn } from '../checks/network/closed-ports.ts';
import { warnOfContainersAtRestart } from '../checks/network/containers.ts';
import { warnOfOnlyRelay } from '../checks/network/partial-mesh.ts';
import { checkRule } from '../checks/reports.ts';
import { allPass } from '../checks/result.ts';
import { runChecks } from '../checks/run-checks.ts';
import { bridgeFits } from '../checks/service/bridge.ts';
import { startFetchesNothing } from '../checks/service/images.ts';
import { lockHeldOn, weaveStillStopped } from '../checks/service/service.ts';
import { scriptWorks, willStartAnyVersion } from '../checks/service/start.ts';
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
  upgradeFactsOf,
  weaveContainerRemoved,
} from '../checks/service/upgrade.ts';
import { symptomId } from '../checks/symptoms.ts';
import type { Checklist, ProcedureInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import { defineState, flagField } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { finalCheck, preCheck, step } from '../steps/builders.ts';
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
import { hostAddresses, type Step } from '../steps/step.ts';
import type { ChecklistItem, Turn } from '../steps/turn.ts';
import { nothingToUndo, undoByHand } from '../steps/undo.ts';
import type { UpgradeTarget } from '../steps/upgrade-supply.ts';
import { describeSource, distributeReleaseSteps } from '../steps/upgrade-supply.ts';
import { findJobPart } from '../turn/job-record.ts';
import { rollbackParams, upgradeParams } from './params/upgrade.ts';

// Weave is installed as one shell script, `weave`, which launches the Docker images of its release. An upgrade puts
// the new script beside it as `weave.new`. Then each peer has its "turn": stop weave, swap the scripts, start weave.
// The replaced script stays as `weave.old`, which a rollback swaps back in.
// The `target` release is the one to end up on. Its `place` is `new` for an upgrade, and `old` for a rollback.

/**
 * The first upgraded peer is a trial, which the operator judges before the others follow. `wasTried` skips that
 * question, because several peers already ran the new version at the pre-check.
 */
const upgradeState = defineState({ wasTried: flagField('tried') });

/**
 * The restart of one peer in an upgrade. With `isDown` the peer is out of service anyway, so its stop loses
 * nothing.
 */
type PeerUpgrade = Restart & { readonly isDown: boolean };

/** Returns the checks that the peer has the target's script installed and runs its version. */
const targetReleaseChecks = (id: HostAddress, target: TargetRelease): readonly Check[] => [
  targetScriptInstalled(id, target),
  runsVersion(id, target),
];
/** Whether the peer has the target's script installed and runs its version. */
const isOnTargetRelease = (context: CheckContext, id: HostAddress, target: TargetRelease): boolean =>
  allPass(runChecks(targetReleaseChecks(id, target), context, id));

/**
 * Wraps a check so that it passes for a peer that is on the target already. An upgrade can thus start anew at any time,
 * and does only the rest.
 */
const unlessOnTargetRelease = (id: HostAddress, target: TargetRelease, original: Check): Check =>
  checkOn([...(original.reads ?? []), ...readsOn([id], 'upgrade')], original.id, original.title, (context) =>
    isOnTargetRelease(context, id, target) ? null : original.run(context),
  );

/**
 * Returns the checks that the target release will start on these hosts. Whether the replaced one would start doesn't
 * matter.
 */
const targetStartChecks = (ids: readonly HostAddress[], target: TargetRelease): readonly Check[] => [
  ...willStartAnyVersion(ids),
  bridgeFits(ids),
  ...targetReleaseWillStart(ids, target),
];

/**
 * Returns the turn of one peer: stop, replace the script, start. They are one group, and so one job: the peer
 * doesn't wait for the console while it is down. The stop waits until the hosts `mustHaveRelease` have the script and
 * images.
 */
const upgradeTurn = (
  turn: PeerUpgrade,
  target: TargetRelease,
  mustHaveRelease: readonly HostAddress[],
  runId: string,
): Turn => {
  const { peer, others, isDown } = turn;
  const id = peer.address;
  const isRollback = target.place === 'old';
  const safeToStop = isDown
    ? strictHealthChecks(others)
    : [
        ...strictHealthChecks([id, ...others]),
        majorityRemainsWithout(id, others),
        ...stopChecks(turn),
        linksComeBackInTurn(id, others),
      ];
  const what = msg`${isRollback ? 'Roll back' : 'Upgrade'} ${hostRef(id)}`;
  const undoCommand = isRollback ? consoleCommand('upgrade') : consoleCommand('upgrade', '--back');
  const shared = {
    group: restartGroup(turn, lowerFirst(what), msg`${what} to ${target.version}`),
    undo: undoByHand(msg`${undoCommand}.`),
    abandon: { rollsBack: !isRollback },
  };
  const stop = stopStep(turn, {
    ...shared,
    excuse: (check) => unlessOnTargetRelease(id, target, check),
    // Until the stop is sent, the operator can give up the upgrade and leave nothing half done.
    abandon: { ...shared.abandon, safe: 'before' },
    preconditions: [
      ...safeToStop,
      ...comeBackChecks(turn),
      targetScriptPresent(mustHaveRelease, target),
      targetImagesPresent(mustHaveRelease, imagesOfTarget(target)),
      ...targetStartChecks([id], target),
      lockHeldOn(id),
    ],
  });
  const swapId = `swap:${id}`;
  // The start of a job makes a new container before anybody can look.
  const wasSwappedInJob = (context: CheckContext) =>
    findJobPart(context, id, { change: runId }, swapId)?.end?.code === 0;
  const swap = step({
    id: swapId,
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
      unlessOnTargetRelease(id, target, passesIf(wasSwappedInJob, weaveContainerRemoved(id))),
    ],
    ...shared,
  });
  const start = startAsSamePeerStep(turn, { ...shared, postconditions: targetReleaseChecks(id, target) });
  const images = (context: CheckContext) => imagesOfTarget(target).names(upgradeFactsOf(context, id));
  return { stop, work: [swap], start, images };
};

/** Returns the manual step in which the operator judges the first upgraded peer before the others follow. */
const trialStep = (id: HostAddress, { version }: TargetRelease): Step =>
  step({
    id: 'trial',
    title: msg`Judge the trial on ${hostRef(id)}`,
    label: 'it works',
    why: 'Take as long as you need. A pause frees the lock, and U continues the upgrade.',
    on: id,
    // Without its trial, no peer has shown that the release works.
    reliesOn: [id],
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

/** Returns the turn of `peer`, at a time when only the peers `up` are expected to run. */
function buildTurn(peer: HostConfig, all: readonly HostAddress[], up: readonly HostAddress[]): PeerUpgrade {
  const rest = all.filter((id) => id !== peer.address);
  return {
    peer,
    others: rest.filter((id) => up.includes(id)),
    absent: rest.filter((id) => !up.includes(id)),
    isDown: !up.includes(peer.address),
    isTurn: true,
  };
}

/**
 * Returns the peers to upgrade: those that are down, then the others, each by address. The config's order
 * won't do, since whoever resumes may have another.
 */
function peersInTurnOrder(
  members: readonly HostConfig[],
  { only, down }: UpgradeTarget,
): readonly HostConfig[] {
  const chosen = members.filter(({ address }) => only === undefined || address === only);
  const sorted = chosen.toSorted((a, b) => compareNumerically(a.address, b.address));
  const isDown = ({ address }: HostConfig) => down.includes(address);
  return [...sorted.filter(isDown), ...sorted.filter((peer) => !isDown(peer))];
}

/** Returns the pre-check of an upgrade. `up` are the peers that run when it begins. */
function upgradePreCheck(
  turns: readonly PeerUpgrade[],
  target: TargetRelease,
  all: readonly HostAddress[],
  up: readonly HostAddress[],
): Step {
  const toUpgrade = turns.map(({ peer }) => peer.address);
  return preCheck({
    why: `Weave ${target.version} must be able to start on every peer. Until then, no peer is stopped.`,
    preconditions: [
      ...targetReleaseCompatible(toUpgrade, target),
      ...strictHealthChecks(up),
      ...(up.length === 0 ? [] : sameNetworkSettings(up, { version: false })),
      checkRule(passwordRule, all),
      combineChecks(
        symptomId('come-back'),
        'Every peer can be stopped, and comes back as it is',
        turns.flatMap((turn) => [
          ...(turn.isDown ? [] : stopChecks(turn)),
          // Judge by the peers that run now. `turn` also expects those that earlier turns will have started.
          ...comeBackChecks(buildTurn(turn.peer, all, up)),
        ]),
      ),
      ...targetStartChecks(toUpgrade, target),
      startFetchesNothing(toUpgrade),
      scriptWorks(toUpgrade),
      warnOfRiskyStart(toUpgrade),
      linksComeBack(toUpgrade, all),
      warnOfOnlyRelay(toUpgrade),
      hasRoomForImages(toUpgrade, imagesOfTarget(target)),
      ...(target.place === 'old' ? [targetScriptPresent(toUpgrade, target)] : []),
      withReads(
        readsOn(toUpgrade, 'upgrade'),
        warnOfContainersAtRestart(toUpgrade, {
          isSpared: (context, id) => isOnTargetRelease(context, id, target),
        }),
      ),
      // One peer stands for all, since only one is stopped at a time.
      ...turns.slice(0, 1).map(({ peer, others }) => majorityRemainsWithout(peer.address, others)),
    ],
    saveState: (context) => {
      const upgraded = toUpgrade.filter((id) => isOnTargetRelease(context, id, target));
      const wasTried = upgraded.length > 1 ? true : undefined;
      return { ...upgradeState.write({ wasTried }), ...captureBeforeRestarts(context, turns) };
    },
  });
}

/** Builds the steps that bring each peer in turn to the script at `place`: `weave.new` or `weave.old`. */
function buildChecklist(
  { id: runId, members, knownHosts, params: upgrade }: ProcedureInput<UpgradeTarget>,
  place: TargetRelease['place'],
): Checklist {
  const target = { ...upgrade.release, place };
  const peers = peersInTurnOrder(members, upgrade);
  const all = hostAddresses(members);
  const toUpgrade = hostAddresses(peers);
  /** Returns the peers that run after this many turns. One that was down runs from its own turn on. */
  const upAfter = (turnCount: number) =>
    all.filter((id) => !upgrade.down.includes(id) || toUpgrade.slice(0, turnCount).includes(id));
  const turns = peers.map((peer, index) => buildTurn(peer, all, upAfter(index)));
  // The host that supplies the script, if any, comes first. It need not be a peer.
  const suppliers = knownHosts.filter(({ address }) => upgrade.source === 'host' && address === upgrade.from);
  const otherMembers = members.filter(({ address }) => !hostAddresses(suppliers).includes(address));
  const hosts = [...suppliers, ...otherMembers];

  const hasTrial = turns.length > 1 && place === 'new';
  const stepsOfTurn = (turn: PeerUpgrade, index: number): readonly ChecklistItem[] => {
    if (index > 0) return [upgradeTurn(turn, target, [turn.peer.address], runId)];
    // The first peer stops only when all peers have the release.
    const first = upgradeTurn(turn, target, toUpgrade, runId);
    return hasTrial ? [first, trialStep(turn.peer.address, target)] : [first];
  };
  const steps = [
    upgradePreCheck(turns, target, all, upAfter(0)),
    ...distributeReleaseSteps(peers, { upgrade, target, donors: hosts }),
    ...turns.flatMap(stepsOfTurn),
    finalCheck({
      abandon: { safe: 'always' },
      preconditions: [
        ...strictHealthChecks(upAfter(turns.length)),
        ...toUpgrade.flatMap((id) => [runsVersion(id, target), addressesRestored(id, { exactly: true })]),
      ],
    }),
  ];

  const verb = place === 'old' ? 'Roll back' : 'Upgrade';
  const who = upgrade.only ? hostRef(upgrade.only) : 'all peers';
  const origin = upgrade.source === 'download' ? downloadUrl(target.version) : describeSource(upgrade);
  return {
    title: msg`${verb} ${who} to weave ${target.version}`,
    about: [
      ...(place === 'old' ? [] : [msg`From: ${origin}`, `sha256: ${target.digest}`]),
      describeReleaseDefaults(target),
    ],
    target: upgrade.only ?? null,
    hosts,
    steps: () => steps,
  };
}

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
  build: (input) => buildChecklist(input, 'new'),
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
  isWayBack: true,
  effect: 'restarts-all',
  isIncremental: true,
  build: (input) => buildChecklist(input, 'old'),
});
