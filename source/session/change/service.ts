import { errorMessage } from '../../base/text/formatting.ts';
import { type CheckDecisions, openRun } from '../../change/engine/open-run.ts';
import { buildProcedureForCluster, impossibleReason, planChange } from '../../change/planning.ts';
import { changeState } from '../../change/saved-state.ts';
import { validateTakeover } from '../../lock/consent.ts';
import { FORCE_UNLOCK, leftToDo } from '../../lock/note.ts';
import { createAddressFollower } from './address-change.ts';
import { createTemporaryHosts, participatingHosts, untilFilesRead } from './change-hosts.ts';
import { type ClusterLock, createClusterLock, majorityRequirement } from './cluster-lock.ts';
import { followLock, type LockView } from './lock-view.ts';
import {
  type ChangeRequest,
  type ChangeService,
  type ChangeServiceParts,
  refuse,
  type StartResult,
  type TypedConsent,
} from './model.ts';
import { resumeUnfinishedChange } from './resume.ts';
import { differencesFromReview, STALE_PLAN } from './reviewed-plan.ts';
import { startLockedChange, startPlan } from './start.ts';
import { lockChangedMessage } from './take-lock.ts';

// The plan of a change only runs its checks, without the lock.

type ServiceContext = { readonly parts: ChangeServiceParts; readonly clusterLock: ClusterLock };

/**
 * Takes the lock and starts a change. `consent`: a person's consent to go on without a majority of the peers.
 * `decided`: what they have accepted in the plan.
 */
const beginChange = async (
  { parts, clusterLock }: ServiceContext,
  change: ChangeRequest,
  consent?: TypedConsent,
  decided?: CheckDecisions,
): Promise<StartResult> => {
  const { session, clock } = parts;
  const { kind, target, newHosts, reviewed } = change;
  // The hosts' PEERS files say who is a member.
  await untilFilesRead(session, clock);
  const problem = impossibleReason(kind, target, session.snapshot(), newHosts);
  if (problem !== null) return refuse(problem);

  const hosts = participatingHosts(session, kind);
  const whyMajorityIsRequired = majorityRequirement(kind, 'Remove the dead peers first.');
  const taken = await clusterLock.take(clusterLock.buildRequest(kind, hosts, change), {
    forbidden: whyMajorityIsRequired,
    consent,
  });
  if (!taken.ok) return taken;
  const { id } = taken.lock.report().record;

  // A reviewed plan file is compared under the lock, when no other console can change the cluster.
  const differences = reviewed
    ? await differencesFromReview(parts, change, reviewed).catch((error) => [errorMessage(error)])
    : [];
  if (differences.length > 0) {
    await taken.lock.leave('release');
    return { ...refuse(STALE_PLAN, (await clusterLock.read()).view), differences };
  }

  const built = buildProcedureForCluster(session.snapshot(), change, id, hosts);
  // The checksum of the reviewed plan goes into the change's saved state, from where it reaches the log.
  const review = changeState.write({ reviewedPlan: reviewed?.checksum });
  const procedure = { ...built, initialState: { ...built.initialState, ...review } };
  const [run, effects] = openRun(id, procedure, clock.now(), decided);
  // The plan's readings are enough for the first question, so it need not wait for a poll.
  return startLockedChange(parts, taken.lock, [run, [...effects, { kind: 'evaluate' }]], {
    reason: change.reason,
  });
};

const lockRecordOf = (view: LockView) => ('record' in view ? view.record : null);

/** Whether two readings show the same lock, with no takeover between them. A takeover raises the epoch. */
const isSameLock = (earlier: LockView, later: LockView): boolean => {
  const before = lockRecordOf(earlier);
  const now = lockRecordOf(later);
  return before?.id === now?.id && before?.epoch === now?.epoch;
};

/**
 * Removes the lock of an unfinished change, by taking it over and releasing it. `shown`: the lock that the person saw.
 * `typed`: the word with which they confirmed.
 */
const forceUnlock = async (
  { parts: { session }, clusterLock }: ServiceContext,
  shown: LockView,
  typed: string,
  reason: string,
  consent?: TypedConsent,
): ReturnType<ChangeService['breakLock']> => {
  const { status, view } = await clusterLock.read();
  const { takeover } = status;
  if (view.kind === 'held')
    return refuse('A console is still running this change. Nothing was unlocked.', view);
  if (takeover === null) return refuse('There is no unfinished change to unlock.', view);
  if (!isSameLock(shown, view)) return refuse(lockChangedMessage, view);
  const { cluster } = session.snapshot().view;
  const problem = validateTakeover(takeover, { typed, reason, cluster });
  if (problem !== null) return refuse(problem, view);

  // An unlock works on no hosts and resumes no step. Nothing forbids it without a majority, if the person consents.
  const request = clusterLock.buildRequest(FORCE_UNLOCK, [], { target: null, reason });
  const taken = await clusterLock.take(
    { ...request, takeover: { consent: takeover, step: null } },
    { forbidden: null, consent },
  );
  if (!taken.ok) return taken;
  const left = leftToDo(lockRecordOf(view)?.step?.handover);
  await taken.lock.leave('release', { left });
  return { ok: true };
};

/** Creates the service that plans, starts and resumes the changes of a session's cluster. */
export const openChangeService = (parts: ChangeServiceParts): ChangeService => {
  const { session } = parts;
  // A plan may add hosts to the session, or watch a host at a new address. Both are provisional, and
  // become permanent in the callback below, which runs when the lock is taken.
  const temporaryHosts = createTemporaryHosts(parts);
  const addresses = createAddressFollower(parts);
  const clusterLock = createClusterLock(parts, () => {
    temporaryHosts.keep();
    addresses.keep();
  });
  const context = {
    parts,
    clusterLock,
    prepareHost: temporaryHosts.prepare,
    followMovedHost: addresses.follow,
  };

  return {
    prepare: temporaryHosts.prepare,
    resolveParams: addresses.resolveParams,
    forget: temporaryHosts.forget,
    plan: ({ kind, target, newHosts, params }) => {
      const procedureOrProblem = planChange(kind, target, session.snapshot(), params, newHosts);
      if (typeof procedureOrProblem === 'string') {
        addresses.cancel(params);
        return refuse(procedureOrProblem);
      }
      const maintenance = startPlan(parts, procedureOrProblem);
      void maintenance.ended.then(() => addresses.cancel(params));
      return { ok: true, maintenance };
    },
    lock: async () => followLock(session, await clusterLock.watch()),
    begin: (...args) => beginChange(context, ...args),
    resume: (...args) => resumeUnfinishedChange(context, ...args),
    breakLock: (...args) => forceUnlock(context, ...args),
  };
};
