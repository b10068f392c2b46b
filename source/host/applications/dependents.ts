import { memoize } from '../../base/memoize.ts';
import type { ApplicationFacts, UnitGraph } from './application-facts.ts';
import { BOOT_TARGETS, isUp, type RelatedUnit, type RelatedUnits, reachableUnits } from './units.ts';

// Works out from systemd's dependencies which units a stop of weave takes down, and how to start them again.

/** Whether a unit does some work and ends, so that nobody waits for it to run. */
export const isBatchJob = ({ isOneshot, remainsAfterExit }: RelatedUnit): boolean =>
  isOneshot && !remainsAfterExit;

const hasTimer = ({ triggeredBy }: RelatedUnit): boolean =>
  triggeredBy.some((name) => name.endsWith('.timer'));

/** Whether a unit is active only as the trace of a timer's work, which its stop doesn't undo. */
export const isFinishedWork = (unit: RelatedUnit): boolean =>
  hasTimer(unit) && unit.sub === 'exited' && !unit.hasStopCommand;

/** Returns the units that systemd stops with those in `from`, and these themselves. */
function stoppedWith({ weave, units }: UnitGraph, from: readonly string[]): readonly RelatedUnit[] {
  const unneeded = ({ requires, wants }: RelatedUnit) =>
    [...requires, ...wants].filter((name) => units.get(name)?.stopsWhenUnneeded);
  return reachableUnits(units, from, (unit) => [...unit.stops, ...unneeded(unit)]).filter(
    (unit) => unit !== weave,
  );
}

/** Returns the units whose start would start weave, apart from the links that `systemctl disable` removes. */
export const unitsThatStartWeave = ({ weave, units, enabledBy }: UnitGraph): readonly RelatedUnit[] =>
  reachableUnits(
    units,
    weave.startedBy.filter((name) => !enabledBy.includes(name)),
    ({ name, startedBy }) => (name === weave.name || BOOT_TARGETS.includes(name) ? [] : startedBy),
  ).filter((unit) => unit !== weave);

/** The units that a stop of weave affects, whether or not they run now. */
export type Dependents = {
  /** Those that stop with weave for certain. */
  readonly stopping: readonly RelatedUnit[];
  /** Those of them that the change stops itself: they would end with the proxy, restart, and so start weave too early. */
  readonly stoppedFirst: readonly RelatedUnit[];
  /** `stopping`, and those that may end when their connection to the proxy breaks. */
  readonly all: readonly RelatedUnit[];
};

export const findDependents = memoize(({ graph, likelyClients }: ApplicationFacts): Dependents => {
  if (!graph.known) return { stopping: [], stoppedFirst: [], all: [] };
  const { weave } = graph.value;
  const clients = likelyClients.flatMap(({ unit }) => unit ?? []);
  const bySystemd = stoppedWith(graph.value, weave.stops);
  const stoppedFirst = unitsThatStartWeave(graph.value).filter(
    (unit) => clients.includes(unit.name) && unit.restart !== 'no' && !bySystemd.includes(unit),
  );
  return {
    stopping: stoppedWith(graph.value, [...weave.stops, ...stoppedFirst.map(({ name }) => name)]),
    stoppedFirst,
    all: stoppedWith(graph.value, [...weave.stops, ...clients]),
  };
});

/** Sorts units by their `After=`. systemd keeps that order only among starts that are queued already. */
export function inStartOrder(units: readonly RelatedUnit[]): readonly RelatedUnit[] {
  const unvisited = new Map(units.map((unit) => [unit.name, unit]));
  const visit = (name: string): readonly RelatedUnit[] => {
    const unit = unvisited.get(name);
    unvisited.delete(name);
    return unit ? [...unit.after.flatMap(visit), unit] : [];
  };
  const sorted = [...unvisited.keys()].sort().flatMap(visit);
  // systemd would stop such a unit again while nothing needs it yet.
  return sorted.toSorted((a, b) => Number(a.stopsWhenUnneeded) - Number(b.stopsWhenUnneeded));
}

/** Returns the short jobs that a service requires at each start, such as one that fetches its config. */
export function prerequisitesOf(unit: RelatedUnit, units: RelatedUnits): readonly string[] {
  if (!unit.name.endsWith('.service')) return [];
  const needed = [...unit.requires, ...unit.wants.filter((name) => unit.after.includes(name))];
  return needed.filter((name) => {
    const job = units.get(name);
    return job !== undefined && isBatchJob(job) && !hasTimer(job) && job.load === 'loaded';
  });
}

/** Whether `systemctl restart` of weave would do more than bring back what runs: repeat work, or start a stopped unit. */
export function restartStartsTooMuch(facts: ApplicationFacts): boolean {
  if (!facts.graph.known) return false;
  const { units, weave } = facts.graph.value;
  const pullsStoppedUnit = (unit: RelatedUnit) =>
    [...unit.requires, ...unit.wants]
      .filter((name) => name !== weave.name && !prerequisitesOf(unit, units).includes(name))
      .flatMap((name) => units.get(name) ?? [])
      .some((needed) => needed.load === 'loaded' && !isUp(needed));
  return findDependents(facts).stopping.some(
    (unit) => isUp(unit) && (isFinishedWork(unit) || pullsStoppedUnit(unit)),
  );
}
