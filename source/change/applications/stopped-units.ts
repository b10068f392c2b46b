import type { KeptUnits } from '../../host/applications/application-facts.ts';
import { formatContainerRef } from '../../host/applications/container-states.ts';
import {
  findDependents,
  inStartOrder,
  isBatchJob,
  isFinishedWork,
  prerequisitesOf,
} from '../../host/applications/dependents.ts';
import { isUp, type RelatedUnit } from '../../host/applications/units.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { isWeaveStopped } from '../checks/host-lookup.ts';
import { applicationsOn, containerStatesOn, readingTime, unitOn } from '../checks/running.ts';
import { defineState, flagField, type SavedState } from '../saved-state.ts';
import { expectedUnits, formatApplication, isContainer } from './baseline.ts';
import { unitFault } from './health.ts';
import { listApplications } from './list.ts';
import { workloadOn } from './workload.ts';

// The host notes in a file which units its stop of weave takes down, and starts them from there. So it needs no console
// for that, and a later change can finish the work of one that was given up.

export const unitState = defineState({
  /** Set if the host gets a step that starts units. */
  isPlanned: flagField('units'),
  /** Set once the host's file is that of this change, or was taken over by it. */
  isKept: flagField('units-on-host'),
});

export const restoresUnits = (saved: SavedState, id: HostAddress): boolean =>
  unitState.read(saved, id).isPlanned === true;

/** The change that stops weave. With `isWayBack` it undoes an earlier one, which may have broken applications. */
export type StoppingChange = { readonly id: string; readonly isWayBack: boolean };

export const keptUnitsOn = (context: CheckContext, id: HostAddress): KeptUnits | undefined =>
  knownValue(applicationsOn(context, id)?.kept);

/** Returns the units that this change has yet to start on a host; undefined if that is not known. */
export const unstartedUnits = (context: CheckContext, id: HostAddress): readonly string[] | undefined =>
  unitState.read(context.saved, id).isKept ? keptUnitsOn(context, id)?.stopped : [];

/**
 * Returns the units that an earlier stop of weave took down, and that are not back. If somebody has started weave by
 * hand since, they may be stopped on purpose.
 */
export function owedUnits(
  context: CheckContext,
  id: HostAddress,
  change: StoppingChange,
): readonly RelatedUnit[] {
  const { change: writer, stopped = [], started = [] } = keptUnitsOn(context, id) ?? {};
  const lookUp = (names: readonly string[]) => names.flatMap((name) => unitOn(context, id, name) ?? []);
  const isOwn = writer === change.id || change.isWayBack;
  const services = isOwn ? lookUp(started).filter((unit) => !isBatchJob(unit)) : [];
  const failed = services.filter((unit) => unitFault(unit, readingTime(context, id)) !== null);
  const heldBack = services.filter(
    (unit) => !isUp(unit) && failed.some(({ stops }) => stops.includes(unit.name)),
  );
  const unstarted = isOwn || isWeaveStopped(context, id) ? lookUp(stopped).filter((unit) => !isUp(unit)) : [];
  // Weave has gone down again after its turn in this change, and has taken them along.
  const takenAlong =
    writer === change.id && isWeaveStopped(context, id) ? services.filter((unit) => !isUp(unit)) : [];
  return [...new Set([...unstarted, ...takenAlong, ...failed, ...heldBack])];
}

function candidatesOn(context: CheckContext, id: HostAddress): readonly RelatedUnit[] {
  const facts = applicationsOn(context, id);
  return facts ? findDependents(facts).all.filter((unit) => !isFinishedWork(unit)) : [];
}

/** Returns the units that the change has seen on a host, if this reading may lack some. */
function rememberedUnits(context: CheckContext, id: HostAddress): readonly string[] {
  const facts = applicationsOn(context, id);
  if (facts?.graph.known && facts.proxyClients.known) return [];
  const candidates = candidatesOn(context, id).map(({ name }) => name);
  return expectedUnits(context.saved, id).filter((name) => !candidates.includes(name));
}

/** Returns the units that would have to be started after a stop of weave now, in their order. */
export const unitsToRestore = (
  context: CheckContext,
  id: HostAddress,
  change: StoppingChange,
): readonly string[] =>
  inStartOrder([...candidatesOn(context, id).filter(isUp), ...owedUnits(context, id, change)]).map(
    ({ name }) => name,
  );

/** Returns the lines by which a host remembers the containers that a reboot may leave stopped or detached. */
export function formatRunningContainers(context: CheckContext, id: HostAddress): readonly string[] {
  const workload = workloadOn(context, id);
  const lines = listApplications(workload)
    .filter((one) => isContainer(one) && one.unit === null && one.role !== 'job')
    .map((one) => `ran ${formatApplication(one)}`);
  return lines.length > 0 ? [`ran-at ${Math.round(workload.now)}`, ...lines] : [];
}

type StopDetails = {
  /** The ids of the containers that added names lead to. */
  readonly named: ReadonlySet<string | null>;
  /** Whether systemd restarts the units by itself, and so already repeats a job that it has interrupted. */
  readonly isRestart: boolean;
};

/** Returns the input of `keepingUnits`. */
export function formatUnitsToKeep(
  context: CheckContext,
  id: HostAddress,
  change: StoppingChange,
  { named, isRestart }: StopDetails,
): readonly string[] {
  const facts = applicationsOn(context, id);
  const units = knownValue(facts?.graph)?.units ?? new Map();
  const owed = owedUnits(context, id, change);
  const kindOf = (unit: RelatedUnit) => {
    if (owed.includes(unit)) return 'stopped';
    return facts && findDependents(facts).stoppedFirst.includes(unit) ? 'stop-first' : 'if-active';
  };
  const candidates = candidatesOn(context, id).filter((unit) => !(isRestart && isBatchJob(unit)));
  const containers = [
    ...(keptUnitsOn(context, id)?.containers ?? []),
    ...(containerStatesOn(context, id) ?? []),
  ];
  return [
    `change ${change.id}`,
    ...inStartOrder([...candidates, ...owed]).map((unit) =>
      [kindOf(unit), unit.name, ...prerequisitesOf(unit, units)].join(' '),
    ),
    ...rememberedUnits(context, id).map((name) => `if-active ${name}`),
    ...new Set(
      containers.filter((one) => named.has(one.id)).map((one) => `container ${formatContainerRef(one)}`),
    ),
  ];
}
