import type { ApplicationFacts } from '../../host/applications/application-facts.ts';
import type { ContainerState } from '../../host/applications/container-states.ts';
import { findDependents, isBatchJob, isFinishedWork } from '../../host/applications/dependents.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { attachedContainers } from '../checks/network/containers.ts';
import type { Application } from './baseline.ts';

// What runs on a host now.

/** How long a process must have run to count as running. Many fail a moment after their start. */
export const STEADY_TIME = 10_000;

export const applicationsOn = (context: CheckContext, id: HostAddress): ApplicationFacts | undefined =>
  knownValue(lookUpHost(context, id).facts?.applications);

/** Returns a unit of a host, if it was read. */
export function unitOn(context: CheckContext, id: HostAddress, name: string | null): RelatedUnit | undefined {
  const graph = applicationsOn(context, id)?.graph;
  return graph?.known && name !== null ? graph.value.units.get(name) : undefined;
}

export function containerStatesOn(
  context: CheckContext,
  id: HostAddress,
): readonly ContainerState[] | undefined {
  const containers = applicationsOn(context, id)?.containers;
  return containers?.known ? containers.value : undefined;
}

/** Returns the names of the running containers on a host whose units stop with weave. */
export function containersStoppingWithWeave(context: CheckContext, id: HostAddress): readonly string[] {
  const facts = applicationsOn(context, id);
  const stopping = facts ? findDependents(facts).stopping.map(({ name }) => name) : [];
  return (containerStatesOn(context, id) ?? []).flatMap(({ status, unit, name }) =>
    status === 'running' && unit !== null && stopping.includes(unit) ? name : [],
  );
}

/** Returns the time by the host's clock at which it was read. */
export function readingTime(context: CheckContext, id: HostAddress): number {
  const clock = lookUpHost(context, id).facts?.clock;
  return clock?.known ? clock.value : (context.wall ?? 0);
}

/** Returns the time that the host's clock shows now; null if the host was not read. */
export function hostTime(context: CheckContext, id: HostAddress): number | null {
  const { facts, skew } = lookUpHost(context, id);
  if (facts === null) return null;
  return Math.round(context.wall === undefined ? readingTime(context, id) : context.wall + (skew ?? 0));
}

/** Whether Docker keeps starting a container that keeps ending. */
export const isCrashLooping = ({ status, restartCount, startedAt }: ContainerState, now: number): boolean =>
  status === 'restarting' || (status === 'running' && restartCount > 0 && now - startedAt < STEADY_TIME);

/** Returns how a unit enters a baseline; null if it is stopped, or its start has yet to end. */
export function markOfUnit(
  { active, sub, restartCount, activeAt }: RelatedUnit,
  now: number,
): Application['mark'] | null {
  const isSteady = active !== 'activating' && now - (activeAt ?? 0) >= STEADY_TIME;
  if (active === 'inactive' || active === 'deactivating') return null;
  const isFailing = active === 'failed' || sub.startsWith('auto-restart') || (restartCount > 0 && !isSteady);
  if (isFailing) return 'broken';
  return active === 'activating' ? null : 'expected';
}

/** Returns the applications of a host: the units around weave, their containers, and those with a health check. */
export function findApplications(context: CheckContext, id: HostAddress): readonly Application[] {
  const facts = applicationsOn(context, id);
  if (facts === undefined) return [];
  const now = readingTime(context, id);
  const attached = new Set(attachedContainers(context, id).map((container) => container.id));
  const states = (containerStatesOn(context, id) ?? []).filter(({ status }) =>
    ['running', 'restarting'].includes(status),
  );

  const owners = states
    .filter((state) => attached.has(state.id))
    .flatMap(({ unit }) => unitOn(context, id, unit) ?? []);
  const units = [...new Set([...findDependents(facts).all, ...owners])].flatMap(
    (unit): Application | readonly [] => {
      const mark = isBatchJob(unit) || isFinishedWork(unit) ? null : markOfUnit(unit, now);
      return mark === null ? [] : { kind: 'unit', name: unit.name, mark };
    },
  );

  const containers = states.flatMap((state): Application | readonly [] => {
    const owner = unitOn(context, id, state.unit);
    const ownerMark = units.find(({ name }) => name === state.unit)?.mark;
    const isBroken = isCrashLooping(state, now) || ownerMark === 'broken' || state.health === 'unhealthy';
    const wasHealthy = state.health === 'healthy';
    if ((owner && isBatchJob(owner)) || !(isBroken || wasHealthy || ownerMark)) return [];
    return {
      kind: 'container',
      mark: isBroken ? 'broken' : 'expected',
      id: state.id,
      name: state.name,
      unit: ownerMark ? state.unit : null,
      isUnnamed: state.isUnnamed,
      wasHealthy,
      wasAttached: attached.has(state.id),
    };
  });
  return [...units, ...containers].sort(
    (a, b) => b.kind.localeCompare(a.kind) || a.name.localeCompare(b.name),
  );
}
