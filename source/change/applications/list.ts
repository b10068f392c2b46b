import { memoize } from '../../base/memoize.ts';
import type { ContainerState } from '../../host/applications/container-states.ts';
import { isBatchJob, isFinishedWork } from '../../host/applications/dependents.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import type { Application, ListedContainer, Role } from './baseline.ts';
import { containerFault, unitFault } from './health.ts';
import {
  hasHealthCheck,
  nameStem,
  ownerOf,
  runningContainers,
  type SeenContainer,
  type Workload,
} from './workload.ts';

// Lists what runs on a host. Everything is a service unless it is young and nothing keeps it running.

/** What has run for longer is no short job. */
export const LONG_RUN = 300_000;

/** Names that Docker has made up say nothing, and so are all alike. */
const familyOf = (name: string): string => (/^[a-z]+_[a-z]+\d?$/.test(name) ? '' : nameStem(name));

/** Returns when the containers of the same image and a similar name have finished with 0. */
function finishedRuns({ containers = [], exits }: Workload, own: SeenContainer): readonly number[] {
  const stopped = containers
    .filter(({ status }) => status === 'exited')
    .map(({ id, exit, name, image }) => [id, { ...exit, name, image }] as const);
  const isRestarted = (id: string) => containers.some((one) => one.id === id && one.status !== 'exited');
  return [...new Map([...exits, ...stopped])].flatMap(([id, { code, at, name, image }]) =>
    code === 0 && image === own.image && familyOf(name) === familyOf(own.name) && !isRestarted(id) ? at : [],
  );
}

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
  if (owner === undefined || isBatchJob(owner) || roleOfUnit(owner, workload.now) === 'job') return undefined;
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
  const { hasRestartPolicy, isAutoRemoved, startedAt } = container;
  if (hasRestartPolicy || workload.now - startedAt >= LONG_RUN) return 'service';
  if (isAutoRemoved && !hasHealthCheck(container)) return 'job';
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

const serviceNamesOf = ({ name, aliases }: Pick<ListedContainer, 'name' | 'aliases'>): readonly string[] =>
  [familyOf(name), ...aliases].filter(Boolean);

/** Returns the families and aliases of the containers that run on a host, and of those that are services beyond doubt. */
const namesOn = memoize((workload: Workload) => {
  const running = runningContainers(workload);
  const established = running.filter(
    ({ hasRestartPolicy, startedAt }) => hasRestartPolicy || workload.now - startedAt >= LONG_RUN,
  );
  return {
    running: new Set(running.flatMap(serviceNamesOf)),
    established: new Set(established.flatMap(serviceNamesOf)),
  };
});

/** Whether a container is named or labelled like a service on another host. Jobs may be so, too, but their likes keep ending. */
export function isReplica(container: ListedContainer, own: Workload, all: readonly Workload[]): boolean {
  const { name, role, hasCheck } = container;
  const family = familyOf(name);
  // One of the two must be a service beyond doubt, which a passed check doesn't prove. The other may just have been deployed.
  const kind = role === 'service' && !hasCheck ? 'running' : 'established';
  const isServedOn = (other: Workload) =>
    serviceNamesOf(container).some((one) => namesOn(other)[kind].has(one));
  if (!all.some((other) => other !== own && isServedOn(other))) return false;
  const ended = [
    ...own.exits.values(),
    ...(own.containers ?? []).filter(({ status }) => status === 'exited'),
  ];
  const likes = new Set(
    ended.flatMap((one) => (one.name !== name && familyOf(one.name) === family ? one.name : [])),
  );
  // A single one may be the version that a deployment has replaced.
  return role === 'service' || likes.size <= 1;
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
    .filter((one) => isReplica(one, workload, all));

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
