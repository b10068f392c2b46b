import {
  type ContainerExit,
  type ContainerRef,
  findSuccessor,
} from '../../host/applications/container-states.ts';
import { isBatchJob } from '../../host/applications/dependents.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { type Baseline, savedBaseline } from './baseline.ts';
import { applicationsOn, containerStatesOn, unitOn } from './running.ts';
import { keptUnitsOn, restoresUnits } from './stopped-units.ts';

// Tells what has ended by itself, or before the stop of weave, from what the change has taken down.

/** Docker's events and systemd give whole seconds. */
const PRECISION = 1_000;

/** Whether a process has ended after weave's start, when no stop or reboot of the change can be the cause. */
const isAfterStart = (context: CheckContext, id: HostAddress, time: number): boolean =>
  time > Date.parse(lookUpHost(context, id).container?.startedAt ?? '');

const isMeantToStay = ({ name, restart, remainsAfterExit }: RelatedUnit, { applications }: Baseline) =>
  restart === 'always' ||
  remainsAfterExit ||
  !name.endsWith('.service') ||
  applications?.some((one) => one.kind === 'container' && one.unit === name);

/** Whether a unit is stopped for a reason that has nothing to do with the change. */
export function hasUnitEnded(context: CheckContext, id: HostAddress, unit: RelatedUnit): boolean {
  const baseline = savedBaseline(context.saved, id);
  const { name, active, inactiveAt, isQueued, load, triggeredBy } = unit;
  if (baseline === null || isQueued || !['inactive', 'failed'].includes(active)) return false;
  const { stopped = [], started = [] } = (baseline.stop !== 'elsewhere' && keptUnitsOn(context, id)) || {};
  if (stopped.includes(name)) return false;
  const wasTakenDown = started.includes(name);
  // systemd forgets the times of a stopped unit that nothing refers to, and all of them at a reboot.
  const wasDownBefore =
    inactiveAt === null ? baseline.stop === 'job' : inactiveAt + PRECISION < baseline.stoppedAt;
  if (wasDownBefore && !wasTakenDown) return true;

  if (active === 'failed' || (wasTakenDown && load !== 'loaded')) return false;
  if (triggeredBy.length > 0) return true;
  if (isMeantToStay(unit, baseline)) return false;
  return inactiveAt === null
    ? wasTakenDown || baseline.stop === 'elsewhere'
    : isAfterStart(context, id, inactiveAt);
}

/** Returns how a container has ended; undefined if it runs, or if Docker doesn't know. */
export function exitOf(
  context: CheckContext,
  id: HostAddress,
  before: ContainerRef,
): ContainerExit | undefined {
  const state = findSuccessor(before, containerStatesOn(context, id) ?? []);
  if (state === undefined) return applicationsOn(context, id)?.exits.get(before.id);
  return state.status === 'exited' ? state.exit : undefined;
}

/** Whether a container has ended before the stop of weave, or has finished its work since. */
export function hasContainerEnded(
  context: CheckContext,
  id: HostAddress,
  before: ContainerRef & { readonly wasHealthy?: boolean },
): boolean {
  const baseline = savedBaseline(context.saved, id);
  if (baseline === null) return false;
  const exit = exitOf(context, id, before);
  const owner = unitOn(context, id, before.unit);
  if (owner && (isBatchJob(owner) || hasUnitEnded(context, id, owner))) return true;
  // A scheduler outlives its containers. Any other unit owes them.
  if (owner && !(owner.sub === 'running' && (owner.activeAt ?? 0) < baseline.stoppedAt)) return false;
  if (exit === undefined) return false;
  if (exit.at + PRECISION < baseline.stoppedAt) return !(before.wasHealthy && exit.code !== 0);
  if (exit.code !== 0) return false;
  // A reboot ends containers with exit code 0, too, and so may a unit whose commands don't name them.
  const mayBeOurStop = baseline.stop === 'open' || (before.wasHealthy && restoresUnits(context.saved, id));
  return !mayBeOurStop || isAfterStart(context, id, exit.at);
}
