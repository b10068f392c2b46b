import { hostRef, msg } from '../../base/text/message.ts';
import { isLockedOut } from '../../cluster/members/locked-out.ts';
import { settingsRule } from '../../cluster/rules/consistency-rules.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import { warnOfContainersAtMaintenance } from '../applications/left-by-reboot.ts';
import { sameRing } from '../checks/addresses/addresses.ts';
import {
  addressesRestored,
  captureBeforeRestart,
  notSoleAddressOwner,
} from '../checks/addresses/addresses-at-restart.ts';
import { type Check, type CheckContext, combineChecks, passesIf } from '../checks/check.ts';
import { warnOfRiskyStart } from '../checks/config/startup.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { clocksInSync } from '../checks/hosts.ts';
import {
  interruptsNoPrime,
  majorityRemainsWithout,
  peerNamesUnique,
  sameNetworkSettings,
  unlessOnlyPeer,
  warnOfAbsentPeers,
} from '../checks/membership/peers.ts';
import { linksComeBack } from '../checks/network/closed-ports.ts';
import { warnOfContainersAtRestart } from '../checks/network/containers.ts';
import { fullMesh, linkedWithAllPeers, noPartition } from '../checks/network/links.ts';
import { warnOfOnlyRelay } from '../checks/network/partial-mesh.ts';
import { answeringPeerReports, checkRule } from '../checks/reports.ts';
import { warn } from '../checks/result.ts';
import { bridgeFits } from '../checks/service/bridge.ts';
import { bootFetchesNothing } from '../checks/service/images.ts';
import { enabledAtBoot, lockHeldOn, managedBySystemd, unitRuns } from '../checks/service/service.ts';
import { captureVersions, trafficOutlastsReboot, willStart } from '../checks/service/start.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { comeBackChecks, restartTurn } from '../steps/restart.ts';
import { hostAddresses } from '../steps/step.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { maintenanceChoice, restartParams } from './params/restart.ts';
import { restartWarnings } from './rolling-restart.ts';

/**
 * Builds the steps of `restart`: stop weave on the peer, wait for work on its host if that was chosen, and
 * start weave again.
 */
const buildChecklist = (plan: TargetedInput<{ readonly pauseForReboot: boolean }>): Checklist => {
  const { members, target } = plan;
  const { pauseForReboot } = plan.params;
  const id = target.address;
  const all = hostAddresses(members);
  const others = hostAddresses(plan.others);
  const restart = { peer: target, others };
  const absenceWarnings = warnOfAbsentPeers(others, () => 'This change leaves it alone.');
  const isLockedOutNow = (context: CheckContext): boolean => {
    const reports = answeringPeerReports(context, others).map(({ report }) => report);
    const isWhole = noPartition(others).run(context).level === 'pass';
    return isWhole && isLockedOut(lookUpHost(context, id), reports);
  };
  /** Leaves the peer out of a check of the running weaves while it is locked out: the restart is to mend that. */
  const unlessLockedOut = (original: Check): Check => passesIf(isLockedOutNow, original);
  const notPartitioned = unlessOnlyPeer(others, noPartition(all));
  const allLinkedDirectly = unlessOnlyPeer(others, fullMesh(all));
  // A cluster that has no ring yet passes, too.
  const ringsAgree = sameRing(all, { orNone: true });
  const steps = (saved: SavedState) => [
    preCheck({
      why: msg`The other peers must do without ${hostRef(id)}, and it must be able to come back.`,
      preconditions: [
        ...comeBackChecks(restart),
        ...willStart([id]),
        bridgeFits([id]),
        warnOfRiskyStart([id]),
        linksComeBack([id], all),
        warnOfOnlyRelay([id]),
        managedBySystemd(id),
        lockHeldOn(id),
        ...absenceWarnings,
        unlessLockedOut(notPartitioned),
        unlessLockedOut(ringsAgree),
        interruptsNoPrime(id, all),
        majorityRemainsWithout(id, others),
        notSoleAddressOwner(id, others),
        unlessLockedOut(allLinkedDirectly),
        peerNamesUnique(all),
        ...sameNetworkSettings(all).map(unlessLockedOut),
        checkRule(passwordRule, all),
        // Weave reads its file at this start. Another port, say, would cut it off.
        checkRule(settingsRule, all, { level: warn, doubt: warn }),
        clocksInSync(all),
        ...restartWarnings(id, pauseForReboot),
        ...(pauseForReboot ? [trafficOutlastsReboot([id]), bootFetchesNothing([id])] : []),
        pauseForReboot ? warnOfContainersAtMaintenance([id]) : warnOfContainersAtRestart([id]),
      ],
      expects: { hosts: others, answer: 'weave' },
      saveState: (context) => ({
        ...captureBeforeRestart(context, id, others),
        ...captureVersions(context, [id]),
      }),
    }),
    restartTurn(restart, saved, {
      preconditions: [
        ...absenceWarnings,
        unlessLockedOut(notPartitioned),
        // The start needs the others to agree even if the peer is locked out, and a job can't wait for that.
        combineChecks(ringsAgree.id, ringsAgree.title, [
          unlessLockedOut(ringsAgree),
          passesIf((context) => !isLockedOutNow(context), sameRing(others, { orNone: true })),
        ]),
      ],
      pauseForReboot,
    }),
    finalCheck({
      preconditions: [
        unitRuns(id, { atBoot: false }),
        unlessOnlyPeer(others, linkedWithAllPeers(id, others)),
        notPartitioned,
        ringsAgree,
        allLinkedDirectly,
        interruptsNoPrime(id, all),
        ...sameNetworkSettings(all),
        addressesRestored(id, { exactly: true }),
        enabledAtBoot(id),
      ],
    }),
  ];
  return {
    title: msg`Restart ${hostRef(id)}`,
    // If weave is stopped already, the step `stop` has nothing to do, and the change gets this title.
    titleWithout: { step: 'stop', title: msg`Start ${hostRef(id)}` },
    choice: maintenanceChoice(pauseForReboot),
    undo: nothingToUndo().text,
    steps,
  };
};

/** Restarts one peer, or starts a stopped one. */
export const restartPeer = defineProcedure({
  kind: 'restart-peer',
  command: 'restart',
  description: 'restart a peer, or start a stopped one',
  scope: 'member',
  key: { name: 'R' },
  params: restartParams,
  runsWithoutMajority: true,
  build: buildChecklist,
});
