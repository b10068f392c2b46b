import type { Millis } from '../../base/time.ts';
import { isBatchJob } from '../../host/applications/dependents.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import { isWeaveStopped } from '../checks/host-lookup.ts';
import { hostTime, whyUnlisted } from '../checks/running.ts';
import { saveDecision } from '../decisions.ts';
import { awaitsStop } from '../hooks/state.ts';
import type { SavedState } from '../saved-state.ts';
import { saveAddressChanges } from './addresses.ts';
import {
  type Application,
  type Baseline,
  isContainer,
  isOwed,
  mergeApplications,
  NEVER_STOPPED,
  saveBaseline,
  savedBaseline,
} from './baseline.ts';
import { type Comparison, compareOn } from './compare.ts';
import { downtimeState, restartDowntimes, saveDowntimes } from './downtimes.ts';
import { saveEnded, saveFailedEarly } from './ended.ts';
import { forgetRecovered } from './guard.ts';
import { isAbsence } from './health.ts';
import { isListOnHost } from './host-lists.ts';
import { listApplications, listStartingReplicas } from './list.ts';
import { findMissing } from './missing.ts';
import { owedUnits, type StoppingChange } from './stopped-units.ts';
import { WHOLE_LIST } from './wait.ts';
import { workloadOn } from './workload.ts';

// Carries the baseline of a host through a change. Each function returns saved state.

/** At the pre-check, so that a failure before the first stop is noticed even if it leaves no trace. */
export function openBaseline(context: CheckContext, id: HostAddress): SavedState {
  if (savedBaseline(context.saved, id) || isListOnHost(context.saved, id)) return {};
  const workload = workloadOn(context, id);
  const applications = listApplications(workload);
  return saveBaseline(
    {
      stop: 'elsewhere',
      stoppedAt: Math.round(workload.now),
      backAt: NEVER_STOPPED,
      applications,
      isPartial: false,
    },
    id,
  );
}

const isOver = ({ verdict: { state } }: Comparison): boolean => state === 'ended' || state === 'deleted';

function asOwed(application: Application): Application {
  if (isOwed(application)) return application;
  const owesNoHealth = isContainer(application) && application.mark === 'broken';
  return { ...application, mark: 'owed', ...(owesNoHealth && { hasCheck: false }) };
}

/** Returns what runs now, and what is not back: a fresh list alone would take that for broken, or forget it. */
function renewList(
  context: CheckContext,
  id: HostAddress,
  { backAt, stoppedAt }: Baseline,
): readonly Application[] {
  const compared = compareOn(context, id);
  const missing = compared.filter((one) => isAbsence(one.verdict) && !isOver(one));
  const carried = missing.flatMap(({ application, verdict: { state } }) => {
    if (state === 'unknown' || state === 'unproved') return application;
    return backAt === NEVER_STOPPED ? [] : asOwed(application);
  });
  // Restarts that the outage has caused make no crash loop.
  const back = new Set(
    compared.flatMap(({ application, current, verdict }) =>
      verdict.state === 'back' ? (current ?? application).name : [],
    ),
  );
  const running = listApplications(workloadOn(context, id)).map(
    (one): Application => (back.has(one.name) ? { ...one, mark: 'expected' } : one),
  );
  // A restart makes a service young again, and leaves finished containers like those of a job.
  const isUndisturbed = ({ application, current }: Comparison) =>
    backAt === NEVER_STOPPED &&
    isContainer(application) &&
    !application.isReplica &&
    current?.id === application.id &&
    current.startedAt < stoppedAt;
  const services = new Map(
    compared
      .filter(({ application }) => application.role === 'service')
      .map((one) => [(one.current ?? one.application).name, one]),
  );
  const staysService = ({ name, role }: Application) => {
    const before = services.get(name);
    return before !== undefined && !(role === 'job' && isUndisturbed(before));
  };
  return mergeApplications(
    carried,
    running.map((one) => (staysService(one) ? { ...one, role: 'service' } : one)),
  );
}

/** Once a step has waited and asked, the host's turn is over, and what has ended leaves its list. */
export function settleBaseline(context: CheckContext, id: HostAddress): SavedState {
  const { saved } = context;
  const baseline = savedBaseline(saved, id);
  if (
    baseline === null ||
    baseline.backAt === null ||
    isListOnHost(saved, id) ||
    hostTime(context, id) === null
  )
    return {};
  const hasMoved = ({ verdict, current }: Comparison) =>
    verdict.state === 'back' &&
    current &&
    !workloadOn(context, id).containers?.some((one) => one.id === current.id);
  const ended = compareOn(context, id).filter((one) => isOver(one) || hasMoved(one));
  const applications = renewList(context, id, baseline);
  const failedEarly = compareOn(context, id)
    .filter((one) => isAbsence(one.verdict) && !isOver(one))
    .map(({ application }) => application)
    .filter((one) => isContainer(one) && applications.every(({ name }) => name !== one.name));
  const hasGrown =
    mergeApplications(baseline.applications, applications).length > baseline.applications.length;
  return {
    ...saveBaseline({ ...baseline, stop: 'elsewhere', applications }, id),
    ...(hasGrown && downtimeState.write({ joinedAt: Math.round(workloadOn(context, id).now) }, id)),
    ...saveAddressChanges(context, id),
    ...saveEnded(
      saved,
      id,
      ended.map(({ application }) => application),
    ),
    ...saveFailedEarly(saved, id, failedEarly),
    ...(baseline.isPartial && saveDecision(saved, 'waived', [{ host: id, name: WHOLE_LIST }])),
  };
}

/** Returns the containers that have failed since the pre-check. A later reading may have no trace of them. */
const findFailedEarly = (context: CheckContext, id: HostAddress): readonly Application[] =>
  findMissing(context, id).flatMap(({ application, response, verdict: { state } }) => {
    const hasFailed = response === 'warn' && isContainer(application) && application.unit === null;
    return hasFailed || state === 'lost' ? { ...application, role: 'service' } : [];
  });

const listOwedUnits = (
  context: CheckContext,
  id: HostAddress,
  change: StoppingChange,
): readonly Application[] =>
  owedUnits(context, id, change)
    .filter((unit) => !isBatchJob(unit))
    .map(({ name }) => ({ kind: 'unit', name, mark: 'owed', role: 'service' }));

function listAtStop(context: CheckContext, id: HostAddress, stop: Baseline['stop']): readonly Application[] {
  const workload = workloadOn(context, id);
  if (stop !== 'open') return listApplications(workload);
  const all = [...context.readings.keys()].map((host) => workloadOn(context, host));
  return [...listApplications(workload), ...listStartingReplicas(workload, all)];
}

/**
 * At a stop of weave. A retry keeps the list of the first attempt, whose losses a new list would hide. So does a
 * first stop that has not asked about this host.
 */
export function captureBaseline(
  context: CheckContext,
  id: HostAddress,
  stop: Baseline['stop'],
  change: StoppingChange,
  hasAsked: boolean,
): SavedState {
  const now = hostTime(context, id);
  if (now === null || isListOnHost(context.saved, id)) return {};
  const workload = workloadOn(context, id);
  const isOwn = stop !== 'elsewhere';
  const settled = settleBaseline(context, id);
  const earlier = savedBaseline({ ...context.saved, ...settled }, id);
  const unasked = hasAsked ? [] : findFailedEarly(context, id);
  const applications = [unasked, earlier?.applications ?? [], listAtStop(context, id, stop)].reduce(
    mergeApplications,
    isOwn ? listOwedUnits(context, id, change) : [],
  );
  const isPartial =
    earlier?.isPartial || (isOwn && !workload.containers && whyUnlisted(context, id) !== null);
  if (earlier === null && applications.length === 0 && !isPartial) return {};
  const turn =
    earlier?.backAt === null
      ? { stop: earlier.stop === 'elsewhere' ? stop : earlier.stop, stoppedAt: earlier.stoppedAt }
      : { stop, stoppedAt: now };
  const isInService = !isWeaveStopped(context, id) && !awaitsStop(context, id, change.id);
  const isRetry = earlier?.backAt === null && isInService;
  return {
    ...settled,
    ...(isRetry && restartDowntimes(context, id, earlier, now)),
    ...saveBaseline({ ...turn, backAt: null, applications, isPartial }, id),
  };
}

/** At a step that follows a start of weave. */
export function noteWeaveIsBack(context: CheckContext, id: HostAddress): SavedState {
  const baseline = savedBaseline(context.saved, id);
  if (baseline?.backAt !== null || isListOnHost(context.saved, id)) return {};
  return saveBaseline({ ...baseline, backAt: hostTime(context, id) }, id);
}

/** While a step waits, since Docker soon forgets a health check. Only a reading from `since` on counts. */
export function observeHost(context: CheckContext, id: HostAddress, since: Millis): SavedState {
  if (!areRead(context, [id], since) || isListOnHost(context.saved, id)) return {};
  const baseline = savedBaseline(context.saved, id);
  const hasOutage = baseline !== null && baseline.backAt !== null && baseline.backAt !== NEVER_STOPPED;
  return {
    ...forgetRecovered(context, id),
    ...(hasOutage && saveDowntimes(context, id, baseline)),
  };
}
