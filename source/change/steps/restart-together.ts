import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import { restartStartsTooMuch } from '../../host/applications/dependents.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { unitRestart } from '../../remote/unit.ts';
import { unitAndWeaveRestart } from '../../remote/weave.ts';
import { clusterSettled, sameRing } from '../checks/addresses/addresses.ts';
import { addressesRestored, peerNameUnchanged } from '../checks/addresses/addresses-at-restart.ts';
import { type CheckContext, combineChecks } from '../checks/check.ts';
import { warnOfRiskyStart } from '../checks/config/startup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import {
  allPeersAnswer,
  peerNamesUnique,
  sameNetworkSettings,
  warnOfAbsentPeers,
  weaveAnswers,
} from '../checks/membership/peers.ts';
import { linksComeBack } from '../checks/network/closed-ports.ts';
import { warnOfContainersAtRestart } from '../checks/network/containers.ts';
import { noPartition } from '../checks/network/links.ts';
import { checkRule } from '../checks/reports.ts';
import { allPass } from '../checks/result.ts';
import { runChecks } from '../checks/run-checks.ts';
import { applicationsOn } from '../checks/running.ts';
import { bridgeFits } from '../checks/service/bridge.ts';
import {
  lockHeldOnAll,
  managedBySystemd,
  outlivesUnit,
  restartsWithSameVersion,
  unitRuns,
} from '../checks/service/service.ts';
import { scriptWorks, startFailureReason, willStart, willStillStart } from '../checks/service/start.ts';
import {
  allRestarted,
  captureStarts,
  noPeerIsAway,
  onceAllRestarted,
  unlessPeerIsAway,
  wasStartedSince,
} from '../checks/service/together.ts';
import { symptomId } from '../checks/symptoms.ts';
import { parallelAction } from './action.ts';
import { step } from './builders.ts';
import { captureBeforeRestarts, comeBackChecks } from './restart.ts';
import { hostAddresses, type Step } from './step.ts';
import { nothingToUndo } from './undo.ts';

// Restarts weave on several peers at the same time. That is needed for a setting that all peers must share, such as the
// password: a peer that restarted alone with a new one could not link with the others.

/** Checks that the peers agree on the ring or that none has one yet. */
const ringsAgree = (ids: readonly HostAddress[]) => sameRing(ids, { orNone: true });

/** Checks that weave runs on a host now, whether or not it starts at boot. */
const runsNow = (id: HostAddress) => unitRuns(id, { atBoot: false });

const restartsOf = (hosts: readonly HostConfig[], all: readonly HostAddress[]) =>
  hosts.map((peer) => ({ peer, others: all.filter((id) => id !== peer.address) }));

/** Whether `systemctl restart` would leave the old weave running, or start units that are to stay as they are. */
function needsStopAndStart(context: CheckContext, id: HostAddress): boolean {
  const applications = applicationsOn(context, id);
  return outlivesUnit(context, id) || (applications !== undefined && restartStartsTooMuch(applications));
}

/** Returns the command that restarts weave on a host, whether it runs or not. */
export const restartCommand = (host: HostConfig, context: CheckContext | null) =>
  context !== null && needsStopAndStart(context, host.address)
    ? unitAndWeaveRestart(host)
    : unitRestart(host);

/**
 * Returns the step that restarts weave on `hosts` at the same time, and waits until all of the peers `all`
 * are linked again with their names and addresses. No precondition demands working links, so the step can also
 * mend broken ones. A retry leaves out the peers that are back, so that one failed start doesn't cost all containers
 * a second outage.
 */
export const restartTogetherStep = (
  hosts: readonly HostConfig[],
  all: readonly HostAddress[],
  { id: stepId = 'restart', preconditions = [], postconditions = [], ...overrides }: Partial<Step>,
): Step => {
  const restarting = hostAddresses(hosts);
  const isBack = (host: HostAddress, context: CheckContext): boolean =>
    wasStartedSince(context, stepId, host) &&
    allPass(runChecks([runsNow(host), weaveAnswers(host)], context, host));
  const action = parallelAction(hosts, restartCommand, {
    retry: { isDone: isBack, title: (rest) => msg`Retry the restart on ${listHosts(rest)}` },
  });
  // A restart is proved by a new start time, so save the old one of each host that gets the command in this attempt.
  const saveBefore = (context: CheckContext) => {
    const receivers = action.parallel?.commands(context)?.map(({ on }) => on) ?? restarting;
    return captureStarts(context, stepId, receivers);
  };
  const titleFor = (ids: readonly HostAddress[]) =>
    msg`Restart weave on ${ids.length === 1 ? hostRef(ids[0]) : `${ids.length} peers together`}`;
  return step({
    id: stepId,
    title: titleFor(restarting),
    titleFor,
    label: 'restart together',
    why: 'Each host finishes its restart by itself, even if this console dies.',
    on: null,
    preconditions: [...canRunAsRoot(...restarting), lockHeldOnAll(restarting), ...preconditions],
    action: { ...action, weave: 'restarts', saveBefore },
    postconditions: [
      allRestarted(stepId, restarting),
      combineChecks(
        'back',
        'Every peer runs, with its name and its addresses',
        restarting.flatMap((host) => [runsNow(host), peerNameUnchanged(host), addressesRestored(host)]),
      ),
      allPeersAnswer(all),
      ...[
        noPartition(all),
        ringsAgree(all),
        ...sameNetworkSettings(all, { version: false }),
        ...postconditions,
      ].map((check) => onceAllRestarted(stepId, restarting, check)),
    ],
    wait: {
      timeout: 60_000,
      stableFor: 5_000,
      failFastReason: (context, since) =>
        restarting.map((host) => startFailureReason(host)(context, since)).find(Boolean) ?? null,
    },
    undo: nothingToUndo(),
    ...overrides,
  });
};

/** Returns the checks that `hosts` find each other and the rest of the peers `all` after a restart together. */
export const checksBeforeJointRestart = (
  hosts: readonly HostConfig[],
  all: readonly HostAddress[],
  newPort?: number,
) => ({
  comesBack: combineChecks(
    symptomId('come-back'),
    'Every peer comes back as it is',
    restartsOf(hosts, all).flatMap((restart) => comeBackChecks(restart, { password: false })),
  ),
  startsOn: (ids: readonly HostAddress[]) => [
    ...willStillStart(...ids),
    linksComeBack(ids, all, { newPort }),
    bridgeFits(ids),
    scriptWorks(ids),
  ],
  samePassword: checkRule(passwordRule, all),
});

/**
 * Returns the parts of a procedure that restarts all peers at the same time. `ifLeftOut` says what would
 * become of a peer that is away.
 */
export const restartTogether = (members: readonly HostConfig[], ifLeftOut: string, newPort?: number) => {
  const all = hostAddresses(members);
  const nobodyIsAway = noPeerIsAway(all, ifLeftOut);
  const { comesBack, startsOn, samePassword } = checksBeforeJointRestart(members, all, newPort);
  return {
    /** The checks for the procedure's `preCheck`. */
    preconditions: [
      // If this fails, the plan doesn't check the later steps in advance: they would fail for the same cause.
      { ...nobodyIsAway, precedesLookAhead: true as const },
      // These are silent while a host can't be reached, so that only `nobodyIsAway` reports it.
      ...[
        ...warnOfAbsentPeers(all, () => 'It is started with the others.'),
        combineChecks('under-unit', 'The unit runs weave on every host', all.map(managedBySystemd)),
        comesBack,
        ringsAgree(all),
        peerNamesUnique(all),
        ...willStart(all),
        bridgeFits(all),
        warnOfRiskyStart(all),
        linksComeBack(all, all, { newPort }),
        ...all.map(restartsWithSameVersion),
        warnOfContainersAtRestart(all),
      ].map((check) => unlessPeerIsAway(all, check)),
    ],
    /** What that `preCheck` must save: the name and the addresses of each peer, which it must have again afterwards. */
    saveState: (context: CheckContext) => captureBeforeRestarts(context, restartsOf(members, all)),
    /** Returns the step of the restart. It runs only once every check has passed on every host. */
    step: ({ preconditions = [], ...overrides }: Partial<Step> = {}): Step =>
      restartTogetherStep(members, all, {
        preconditions: [nobodyIsAway, comesBack, ...startsOn(all), samePassword, ...preconditions],
        ...overrides,
      }),
    /** The checks for the procedure's `finalCheck`. */
    finalChecks: [
      allPeersAnswer(all, { strictly: true }),
      ...clusterSettled(all, ringsAgree(all)),
      ...sameNetworkSettings(all),
      ...all.map((id) => addressesRestored(id, { exactly: true })),
    ],
  };
};
