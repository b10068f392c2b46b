import type { ApplicationFacts } from '../../host/applications/application-facts.ts';
import { findDependents } from '../../host/applications/dependents.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import type { HostContainers } from '../../host/containers.ts';
import { whyUnknown } from '../../host/facts/fact-gaps.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from './check.ts';
import { lookUpHost } from './host-lookup.ts';

// What runs on a host now.

export const applicationsOn = (context: CheckContext, id: HostAddress): ApplicationFacts | undefined =>
  knownValue(lookUpHost(context, id).facts?.applications);

export function unitOn(context: CheckContext, id: HostAddress, name: string | null): RelatedUnit | undefined {
  const graph = applicationsOn(context, id)?.graph;
  return graph?.known && name !== null ? graph.value.units.get(name) : undefined;
}

export const containerStatesOn = (context: CheckContext, id: HostAddress) =>
  knownValue(applicationsOn(context, id)?.containers);

export const containersOn = (context: CheckContext, id: HostAddress): HostContainers | undefined =>
  knownValue(lookUpHost(context, id).facts?.containers);

/** Returns the names of the running containers on a host whose units stop with weave. */
export function containersStoppingWithWeave(context: CheckContext, id: HostAddress): readonly string[] {
  const facts = applicationsOn(context, id);
  const stopping = facts ? findDependents(facts).stopping.map(({ name }) => name) : [];
  return (containerStatesOn(context, id) ?? []).flatMap(({ status, unit, name }) =>
    status === 'running' && unit !== null && stopping.includes(unit) ? name : [],
  );
}

/** Returns the time by the host's clock at which it was read. */
export const readingTime = (context: CheckContext, id: HostAddress): number =>
  knownValue(lookUpHost(context, id).facts?.clock) ?? context.wall ?? 0;

/** Returns the time that the host's clock shows now; null if the host was not read. */
export function hostTime(context: CheckContext, id: HostAddress): number | null {
  const { facts, skew } = lookUpHost(context, id);
  if (facts === null) return null;
  return Math.round(context.wall === undefined ? readingTime(context, id) : context.wall + (skew ?? 0));
}

/** Says why the units or the containers of a host are not known; null if they are, or if a snapshot can't have them. */
export function whyUnlisted(context: CheckContext, id: HostAddress): string | null {
  const { facts } = lookUpHost(context, id);
  if (facts === null) return "the host can't be read";
  const { applications, containers } = facts;
  const parts = applications.known
    ? [applications.value.graph, applications.value.containers, containers]
    : [applications];
  return parts.flatMap((part) => whyUnknown(facts, part)?.because ?? [])[0] ?? null;
}
