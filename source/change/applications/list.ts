import { memoize } from '../../base/memoize.ts';
import type { ContainerState, EndedContainer } from '../../host/applications/container-states.ts';
import { isBatchJob, isFinishedWork } from '../../host/applications/dependents.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import type { Application, ListedContainer, Role } from './baseline.ts';
import { containerFault, unitFault } from './health.ts';
import { indexByService, isSameService } from './same-service.ts';
import { hasHealthCheck, ownerOf, runningContainers, type SeenContainer, type Workload } from './workload.ts';

// Lists what runs on a host. Everything is a service unless it is young and nothing keeps it running.

/** What has run for longer is no short job. */
export const LONG_RUN = 300_000;

/** Each run of a job without `--name` gets another name of this form from Docker. */
const mayBeMadeUp = (name: string): boolean => /^[a-z]+_[a-z]+\d?$/.test(name);

type Run = Pick<EndedContainer, 'name' | 'image' | 'at'>;

/** Returns the containers of a host that have finished with 0. */
const listFinished = memoize(({ containers = [], exits }: Workload): readonly Run[] => {
  const stopped = containers
    .filter(({ status }) => status === 'exited')
    .map(({ id, exit, name, image }) => [id, { ...exit, name, image }] as const);
  const restarted = new Set(containers.flatMap(({ id, status }) => (status === 'exited' ? [] : id)));
  return [...new Map([...exits, ...stopped])].flatMap(([id, run]) =>
    run.code === 0 && !restarted.has(id) ? run : [],
  );
});

/** Returns when the containers of the same image and a similar name have finished. */
const finishedRuns = (workload: Workload, own: SeenContainer): readonly number[] =>
  listFinished(workload)
    .filter(({ image }) => image === own.image)
    .filter((run) => isSameService(run, own) || (mayBeMadeUp(run.name) && mayBeMadeUp(own.name)))
    .map(({ at }) => at);

const countFinishedRuns = (workload: Workload, own: SeenContainer, since: number): number =>
  finishedRuns(workload, own).filter((at) => at > since).length;

/** Whether two containers of its kind have lately finished outside of the time in which a stop of weave may have ended them. */
export const hasKindThatFinishes = (
  workload: Workload,
  own: SeenContainer,
  from: number,
  until: number,
): boolean =>
  finishedRuns(workload, own).filter((at) => at > workload.now - LONG_RUN && (at < from || at >= until))
    .length > 1;

/** Returns the unit that keeps a container running. One that starts container after container is a scheduler. */
function keeperOf(workload: Workload, container: SeenContainer): RelatedUnit | undefined {
  const owner = ownerOf(workload, container);
  if (owner === undefined || isRunByJob(container, workload)) return undefined;
  // systemd gives whole seconds.
  const activeAt = (owner.activeAt ?? workload.now) + 1_000;
  const isScheduled =
    container.isAutoRemoved &&
    (container.startedAt - activeAt > LONG_RUN || countFinishedRuns(workload, container, activeAt) > 0);
  return isScheduled ? undefined : owner;
}

export const hasPassedCheck = ({ health, checks }: ContainerState): boolean =>
  health === 'healthy' || checks.some(({ hasPassed }) => hasPassed);

function roleOfUnkeptContainer(workload: Workload, container: SeenContainer): Role {
  if (isEstablished(container, workload.now)) return 'service';
  if (container.isAutoRemoved && !hasHealthCheck(container)) return 'job';
  // A single predecessor may be the version that a deployment has replaced.
  if (countFinishedRuns(workload, container, workload.now - LONG_RUN) > 1) return 'job';
  return hasPassedCheck(container) ? 'service' : 'new';
}

/** Whether a container has ended as a short job does, and two others of its kind have, too. */
export const hasEndedLikeItsKind = (workload: Workload, container: SeenContainer): boolean =>
  container.status === 'exited' &&
  container.exit.code === 0 &&
  !container.hasRestartPolicy &&
  container.exit.at - container.startedAt < LONG_RUN &&
  countFinishedRuns(workload, container, workload.now - LONG_RUN) > 2;

const servicesOn = memoize((workload: Workload) => ({
  running: indexByService(runningContainers(workload)),
  finished: indexByService(listFinished(workload).filter(({ at }) => at > workload.now - LONG_RUN)),
}));

/** Whether a container is a service beyond doubt, which a passed check doesn't prove. */
const isEstablished = ({ hasRestartPolicy, startedAt }: ContainerState, now: number): boolean =>
  hasRestartPolicy || now - startedAt >= LONG_RUN;

/** Whether its likes keep finishing on a host. A single one may be the version that a deployment has replaced. */
const isSeriesOn = (workload: Workload, container: ListedContainer): boolean =>
  servicesOn(workload).finished(container).length > 1;

/** Returns a container with what the same service on other hosts says about it. */
export function amongPeers(one: ListedContainer, own: Workload, all: readonly Workload[]): ListedContainer {
  const hasTwin = (counts: (twin: SeenContainer, host: Workload) => boolean) =>
    all.some(
      (host) =>
        host !== own &&
        servicesOn(host)
          .running(one)
          .some((twin) => counts(twin, host)),
    );
  const isLasting = one.role === 'service' && !one.hasCheck;
  const isReplica = hasTwin(
    (twin, host) =>
      isLasting || isEstablished(twin, host.now) || (twin.name === one.name && !isRunByJob(twin, host)),
  );
  if (isReplica && (one.role === 'service' || !isSeriesOn(own, one)))
    return { ...one, role: 'service', isReplica: true };
  return hasTwin((twin, host) => !isRunByJob(twin, host)) && !all.some((host) => isSeriesOn(host, one))
    ? { ...one, hasYoungTwin: true }
    : one;
}

function isRunByJob(container: SeenContainer, workload: Workload): boolean {
  const owner = ownerOf(workload, container);
  return owner !== undefined && (isBatchJob(owner) || roleOfUnit(owner, workload.now) === 'job');
}

export function roleOfUnit(unit: RelatedUnit, now: number): Role {
  const { name, triggeredBy, isEnabled, restart, remainsAfterExit, activeAt } = unit;
  const isKept = restart === 'always' || remainsAfterExit || !name.endsWith('.service');
  if (triggeredBy.length > 0 && !isKept) return 'job';
  return isKept || isEnabled || now - (activeAt ?? 0) >= LONG_RUN ? 'service' : 'new';
}

function listContainer(workload: Workload, container: SeenContainer): ListedContainer {
  const { id, name, isUnnamed, link, aliases } = container;
  const keeper = keeperOf(workload, container);
  const isBroken = containerFault(container, workload.now) ?? (keeper && unitFault(keeper, workload.now));
  const isKept = keeper !== undefined && roleOfUnit(keeper, workload.now) === 'service';
  return {
    kind: 'container',
    id,
    name,
    unit: keeper?.name ?? null,
    ...(keeper && isUnnamed && { isUnnamed }),
    mark: isBroken ? 'broken' : 'expected',
    role: isKept ? 'service' : roleOfUnkeptContainer(workload, container),
    hasCheck: hasHealthCheck(container),
    attachment: link ? { method: link.method, addresses: link.addresses } : null,
    aliases,
  };
}

/** Returns the replicas that have yet to start for the first time. One may do so just before a reboot ends it. */
export const listStartingReplicas = (
  workload: Workload,
  all: readonly Workload[],
): readonly ListedContainer[] =>
  (workload.containers ?? [])
    .filter(({ createdAt }) => createdAt !== undefined && workload.now - createdAt < LONG_RUN)
    .map((container) => listContainer(workload, container))
    .filter((one) => amongPeers(one, workload, all).isReplica);

function listUnit(unit: RelatedUnit, now: number): Application | readonly [] {
  const isBroken = unitFault(unit, now) !== null;
  if (isBatchJob(unit) || isFinishedWork(unit) || !(isBroken || unit.active === 'active')) return [];
  return {
    kind: 'unit',
    name: unit.name,
    mark: isBroken ? 'broken' : 'expected',
    role: roleOfUnit(unit, now),
  };
}

const byName = (a: Application, b: Application): number => a.name.localeCompare(b.name);

/** Returns the units that stop with weave or keep a container on its network, and then all containers that are up. */
export const listApplications = memoize((workload: Workload): readonly Application[] => {
  const containers = (workload.containers ?? [])
    .filter(({ status }) => ['running', 'restarting', 'paused'].includes(status))
    .map((container) => listContainer(workload, container));
  const keepers = containers.flatMap((one) => (one.attachment && ownerOf(workload, one)) ?? []);
  const units = [...new Set([...workload.dependents, ...keepers])].flatMap((unit) =>
    listUnit(unit, workload.now),
  );
  return [...units.sort(byName), ...containers.sort(byName)];
});
