import { memoize } from '../../base/memoize.ts';
import type { ContainerExit } from '../../host/applications/container-states.ts';
import { isUp, type RelatedUnit } from '../../host/applications/units.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import {
  type Application,
  isContainer,
  isOwed,
  type ListedContainer,
  NEVER_STOPPED,
  savedBaseline,
} from './baseline.ts';
import { formerNamesOn } from './ended.ts';
import {
  containerFault,
  isRestarting,
  judgeHealth,
  judgeUptime,
  STEADY_TIME,
  unitFault,
  type Verdict,
} from './health.ts';
import {
  amongPeers,
  hasEndedLikeItsKind,
  hasKindThatFinishes,
  hasPassedCheck,
  listApplications,
} from './list.ts';
import { type HostPair, matchContainers, type Successor } from './successors.ts';
import {
  hasHealthCheck,
  isRunning,
  ownerOf,
  runningContainers,
  type SeenContainer,
  type Workload,
  workloadOn,
} from './workload.ts';

// The one comparison of before and after. docs/changes/applications.md has its rules as a table.

export type Comparison = {
  readonly host: HostAddress;
  readonly application: Application;
  /** The container as it is now, or its replacement. */
  readonly current?: SeenContainer;
  readonly verdict: Verdict;
  /** Set if the baseline lacks it. */
  readonly isNewcomer?: true;
};

const ENDED = { state: 'ended' } as const;
const DELETED = { state: 'deleted', says: 'was deleted' } as const;

/** The exit codes of a container that somebody has stopped. */
export const ORDERLY_EXITS: readonly (number | null)[] = [0, 137, 143];

/** How long a start may take on a healthy site, with the pull of an image. */
export const START_TIME = 120_000;

/** The states in which a unit does its work. */
const WORKING = ['active', 'reloading', 'refreshing'];

const wasCutOff = (before: Application, { baseline }: HostPair): boolean =>
  baseline.stop !== 'elsewhere' || isOwed(before);

function describeFailure(unit: RelatedUnit): string {
  const { active, result, exitCode, error } = unit;
  if (active !== 'failed' && !isRestarting(unit)) return `is in the state ${active}`;
  const cause = result === 'exit-code' && exitCode ? `exit code ${exitCode}` : result;
  return `${isRestarting(unit) ? 'keeps failing' : 'has failed'} (${cause})${error === null ? '' : `: ${error}`}`;
}

/** Whether a unit has ended by itself, and not by the stop of weave or the reboot of its host. */
function hasRunToItsEnd(before: Application, unit: RelatedUnit, { baseline }: HostPair): boolean {
  if (before.role !== 'new') return before.role === 'job';
  if (unit.exitCode || isOwed(before)) return false;
  const { stop, stoppedAt, backAt } = baseline;
  return (
    stop === 'elsewhere' || (unit.activeAt ?? 0) > stoppedAt || (unit.inactiveAt ?? 0) >= (backAt ?? Infinity)
  );
}

function judgeUnit(before: Application, host: HostPair): Verdict {
  const unit = host.workload.units?.get(before.name);
  if (unit === undefined)
    return { state: 'unknown', says: "can't be checked, because systemd doesn't answer" };
  const { active, sub, activeAt, isQueued, load } = unit;
  if (isRestarting(unit)) return { state: 'failed', says: describeFailure(unit) };
  if (isQueued || active.endsWith('activating'))
    return { state: 'recovering', says: active === 'deactivating' ? 'is still stopping' : 'is starting' };
  const since = activeAt ?? 0;
  if (WORKING.includes(active))
    return sub === 'running' && before.role !== 'job'
      ? judgeUptime(since, host.workload.now)
      : { state: 'back', uptime: { since } };
  if (active !== 'inactive') return { state: 'failed', says: describeFailure(unit) };
  if (hasRunToItsEnd(before, unit, host)) return ENDED;
  if (load === 'loaded') return { state: 'failed', says: 'is not running' };
  return wasCutOff(before, host)
    ? { state: 'failed', says: `can't be started, because it is ${load}` }
    : DELETED;
}

/** Whether nothing but a person would bring a container back, and no check could tell when it serves again. */
const isPlain = ({ hasCheck, unit }: ListedContainer): boolean => !hasCheck && unit === null;

/** Whether nothing suggests that a stop of weave matters to its service. */
const isBystander = (one: ListedContainer): boolean =>
  isPlain(one) && !one.attachment && !one.isReplica && !isOwed(one);

/** Says why a running container is off the weave network; null if it is on it. */
function linkFault({ link }: SeenContainer): string | null {
  if (link?.brokenLink) return 'is cut off from the bridge';
  return link?.addresses.length ? null : 'runs without weave';
}

function judgeRunning(before: ListedContainer, { container, baseline, workload }: Successor): Verdict {
  const steadiness = judgeUptime(container.startedAt, workload.now);
  const mayBeEnding = before.role === 'job' && baseline.stop !== 'open';
  const fault = before.attachment && !mayBeEnding && linkFault(container);
  if (fault && steadiness.state !== 'back')
    return { state: 'recovering', says: 'has started, and is not on the weave network yet' };
  if (fault) return { state: isPlain(before) ? 'lost' : 'failed', says: fault };
  if (before.role === 'job' || isBystander(before)) return { state: 'back', uptime: { since: 0 } };
  const isChecked = hasHealthCheck(container) && (before.hasCheck || container.id !== before.id);
  return isChecked ? judgeHealth(container, baseline, workload.now) : steadiness;
}

/** Whether the way or the time of its end is better evidence that a container needs weave than its network or its age is. */
function hasEndedWithWeave(
  { hasYoungTwin }: ListedContainer,
  exit: ContainerExit | undefined,
  host: HostPair,
): boolean {
  const { stop, stoppedAt, backAt } = host.baseline;
  // Docker's events have whole seconds.
  const hasCrashed = exit !== undefined && exit.at > stoppedAt - 1_000 && !ORDERLY_EXITS.includes(exit.code);
  if (stop === 'elsewhere') return hasCrashed && hasYoungTwin === true;
  return hasCrashed || (hasYoungTwin === true && (exit?.at ?? 0) < (backAt ?? Infinity) + STEADY_TIME);
}

/** Whether a reboot, or a restart of Docker, may have ended a container. Both make Docker forget its events. */
function wasEndedByWork(before: ListedContainer, left: SeenContainer | undefined, host: HostPair): boolean {
  const { stop, backAt } = host.baseline;
  if (stop !== 'open') return false;
  if (left === undefined) return before.role === 'service' && !host.workload.exits.has(before.id);
  return !left.isTask && (backAt === null || left.exit.at < backAt);
}

/** The first jobs of a series pass for services, until others have ended. */
const provesToBeJob = (before: ListedContainer, left: SeenContainer, host: HostPair): boolean =>
  !before.isReplica &&
  before.unit === null &&
  !wasCutOff(before, host) &&
  hasEndedLikeItsKind(host.workload, left);

/** A reboot ends containers with exit code 0, too, and so may the loss of weave. */
function mayBeOurDoing(
  { hasCheck }: ListedContainer,
  left: SeenContainer,
  endedAt: number,
  host: HostPair,
): boolean {
  const { stop, stoppedAt, backAt } = host.baseline;
  if (!hasCheck && stop !== 'open') return false;
  if (backAt === null) return true;
  const steadyAt = backAt + STEADY_TIME;
  return endedAt < steadyAt && !hasKindThatFinishes(host.workload, left, stoppedAt, steadyAt);
}

/** Whether a container that no longer runs has done its work, or never depended on weave. */
function hasFinished(before: ListedContainer, left: SeenContainer | undefined, host: HostPair): boolean {
  const { role, hasCheck } = before;
  const { stop } = host.baseline;
  const exit = left?.exit ?? host.workload.exits.get(before.id);
  const { code = 0, at = 0 } = exit ?? {};
  if (isOwed(before) || hasEndedWithWeave(before, exit, host)) return false;
  if (isBystander(before)) return role === 'job' || !wasEndedByWork(before, left, host);
  if (role === 'service') return false;
  // A reboot ends a job by a signal, and so does whoever cancels it on another host.
  if (role === 'job') return code === 0 || stop !== 'job';
  if (left && hasPassedCheck(left)) return false;
  if (stop === 'elsewhere') return !hasCheck || code === 0;
  return code === 0 && !(left && mayBeOurDoing(before, left, at, host));
}

const isAtWork = (unit: RelatedUnit, now: number): boolean =>
  unit.active === 'activating' || unit.isQueued || (isUp(unit) && now - (unit.activeAt ?? 0) < START_TIME);

/** Docker itself deletes a container with `--rm` that crashes, or whose unit stops. */
function wasDeletedByOthers(before: ListedContainer, host: HostPair): boolean {
  const owner = ownerOf(host.workload, before);
  const isOwnerDown = owner?.load === 'loaded' && !isUp(owner);
  return (
    !wasCutOff(before, host) &&
    !isOwnerDown &&
    ORDERLY_EXITS.includes(host.workload.exits.get(before.id)?.code ?? 0)
  );
}

/** Docker doubles the delay after each crash, up to a minute. So it may not have tried since weave is back. */
function judgeRestarting(
  { exit }: SeenContainer,
  { baseline: { stop, stoppedAt, backAt } }: HostPair,
): Verdict {
  return stop !== 'elsewhere' && exit.at >= stoppedAt && exit.at < (backAt ?? 0)
    ? { state: 'recovering', says: 'has crashed without weave, and Docker restarts it within a minute' }
    : { state: 'failed', says: `keeps failing (exit code ${exit.code})` };
}

function judgeStopped(before: ListedContainer, left: SeenContainer | undefined, host: HostPair): Verdict {
  const { workload } = host;
  if (left?.status === 'restarting') return judgeRestarting(left, host);
  if (hasFinished(before, left, host) || (left && provesToBeJob(before, left, host))) return ENDED;
  if (left?.status === 'paused') return { state: 'failed', says: 'is paused' };
  const owner = ownerOf(workload, before);
  if (owner && isAtWork(owner, workload.now))
    return { state: 'recovering', says: `is not running yet. It belongs to ${owner.name}` };
  if (left?.createdAt && workload.now - left.createdAt < START_TIME)
    return { state: 'recovering', says: 'has yet to start' };
  if (left?.isTask)
    return { state: 'recovering', says: 'is not running, and its scheduler has not replaced it' };
  return judgeAbandoned(before, left, host);
}

/** Judges a container that nothing will start again. */
function judgeAbandoned(before: ListedContainer, left: SeenContainer | undefined, host: HostPair): Verdict {
  const state = isPlain(before) && (host.baseline.stop === 'open' || isOwed(before)) ? 'lost' : 'failed';
  if (left === undefined)
    return wasDeletedByOthers(before, host) ? DELETED : { state, says: 'no longer exists' };
  const cause = left.status === 'exited' ? `exit code ${left.exit.code}` : left.status;
  return { state, says: state === 'lost' ? 'is not running' : `is not running (${cause})` };
}

function judgeContainer(before: ListedContainer, successor: Successor | undefined, host: HostPair): Verdict {
  if (!host.workload.containers)
    return { state: 'unknown', says: "can't be checked, because Docker doesn't answer" };
  return successor && isRunning(successor.container)
    ? judgeRunning(before, successor)
    : judgeStopped(before, successor?.container, host);
}

/**
 * Judges a unit or a container that no baseline has, as a service that should be at work now. With an `attachment`, it
 * should be on the weave network, too.
 */
export function judgeNow(
  workload: Workload,
  one: RelatedUnit | SeenContainer,
  attachment: ListedContainer['attachment'] = null,
): Verdict {
  const { now } = workload;
  const fault = 'id' in one ? containerFault(one, now) : unitFault(one, now);
  if (fault) return { state: 'failed', says: fault };
  const host: HostPair = {
    workload,
    baseline: {
      stop: 'elsewhere',
      stoppedAt: now,
      backAt: NEVER_STOPPED,
      applications: [],
      isPartial: false,
    },
  };
  const service = { mark: 'expected', role: 'service' } as const;
  if (!('id' in one)) return judgeUnit({ ...service, kind: 'unit', name: one.name }, host);
  const verdict = judgeContainer(
    { ...one, ...service, kind: 'container', hasCheck: hasHealthCheck(one), attachment, isReplica: true },
    { ...host, container: one },
    host,
  );
  // No plan has announced this loss.
  return verdict.state === 'lost' ? { ...verdict, state: 'failed' } : verdict;
}

/** What had failed before owes no health, but its loss by a reboot or a reset still counts. */
function judgeBroken(
  before: ListedContainer,
  successor: Successor | undefined,
  host: HostPair,
): Verdict | null {
  const verdict = judgeContainer({ ...before, hasCheck: false, unit: null }, successor, host);
  if (verdict.state === 'lost' && wasCutOff(before, host) && before.unit === null) return verdict;
  const isGone = host.workload.containers && (successor?.container.status ?? 'exited') === 'exited';
  return isGone ? ENDED : null;
}

/** A service that has started since may be a replica, too. One that fails on another host is a warning instead. */
function compareNewcomers(
  id: HostAddress,
  host: HostPair,
  known: ReadonlySet<SeenContainer>,
  workloads: readonly Workload[],
): readonly Comparison[] {
  const listed = listApplications(host.workload).filter(isContainer);
  return runningContainers(host.workload).flatMap((container) => {
    const found = known.has(container) ? undefined : listed.find((one) => one.id === container.id);
    const application = found && amongPeers(found, host.workload, workloads);
    if (!application?.hasCheck || (application.role !== 'service' && container.isAutoRemoved)) return [];
    if (application.mark === 'broken' && host.baseline.stop === 'elsewhere') return [];
    const verdict = judgeRunning(application, { ...host, container });
    return { host: id, application, current: container, verdict, isNewcomer: true };
  });
}

function compare(hosts: ReadonlyMap<HostAddress, HostPair>): ReadonlyMap<HostAddress, readonly Comparison[]> {
  const successors = matchContainers([...hosts.values()]);
  const known = new Set([...successors.values()].map(({ container }) => container));
  const workloads = [...hosts.values()].map(({ workload }) => workload);
  const compareHost = (id: HostAddress, host: HostPair) =>
    host.baseline.applications.flatMap((application): Comparison | readonly [] => {
      const isBroken = application.mark === 'broken';
      if (application.kind === 'unit')
        return isBroken ? [] : { host: id, application, verdict: judgeUnit(application, host) };
      const successor = successors.get(application);
      const before = amongPeers(application, host.workload, workloads);
      const verdict = (isBroken ? judgeBroken : judgeContainer)(before, successor, host);
      return verdict ? { host: id, application: before, current: successor?.container, verdict } : [];
    });
  return new Map(
    [...hosts].map(([id, host]) => [
      id,
      [...compareHost(id, host), ...compareNewcomers(id, host, known, workloads)],
    ]),
  );
}

const compareAll = memoize((context: CheckContext) =>
  compare(
    new Map(
      [...context.readings.keys()].flatMap((id) => {
        const baseline = savedBaseline(context.saved, id);
        const formerNames = formerNamesOn(context.saved, id);
        return baseline ? [[id, { baseline, workload: workloadOn(context, id), formerNames }]] : [];
      }),
    ),
  ),
);

/** Says what has become of the applications in a host's baseline. It leaves out those that fail as they did before. */
export const compareOn = (context: CheckContext, id: HostAddress): readonly Comparison[] =>
  compareAll(context).get(id) ?? [];
