import { memoize } from '../../base/memoize.ts';
import type { ContainerState, EndedContainer } from '../../host/applications/container-states.ts';
import { findDependents } from '../../host/applications/dependents.ts';
import type { RelatedUnit, RelatedUnits } from '../../host/applications/units.ts';
import type { Container } from '../../host/containers.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { readingTime } from '../checks/running.ts';

/** A container as Docker and weave see it together. */
export type SeenContainer = ContainerState & {
  readonly link: Container | undefined;
  /** Its service label and its names in weaveDNS, which a replica or a replacement shares. */
  readonly aliases: readonly string[];
};

/** What one reading shows of the applications of a host. A list is undefined if it is not known. */
export type Workload = {
  /** The time of the reading, by the host's clock. */
  readonly now: number;
  readonly containers: readonly SeenContainer[] | undefined;
  readonly units: RelatedUnits | undefined;
  /** The units that a stop of weave affects. */
  readonly dependents: readonly RelatedUnit[];
  readonly exits: ReadonlyMap<string, EndedContainer>;
};

const belongsToWeave = ({ name, image, isAutoRemoved }: ContainerState): boolean =>
  /^weave(?:proxy|plugin|db|volumes-.*)?$/.test(name) || (isAutoRemoved && image.includes('/weaveexec:'));

function joinContainers(states: readonly ContainerState[], attached: readonly Container[]) {
  const links = new Map(attached.map((link) => [link.id, link]));
  return states
    .filter((state) => !belongsToWeave(state))
    .map((state): SeenContainer => {
      const link = links.get(state.id);
      const names = (link?.dnsNames ?? []).map((name) => name.toLowerCase());
      return { ...state, link, aliases: state.service ? [state.service, ...names] : names };
    });
}

const buildWorkload = memoize((facts: HostFacts, now: number): Workload => {
  const applications = knownValue(facts.applications);
  const [states, listing] = [knownValue(applications?.containers), knownValue(facts.containers)];
  return {
    now,
    containers: states && listing && joinContainers(states, listing.attached),
    units: knownValue(applications?.graph)?.units,
    dependents: applications ? findDependents(applications).all : [],
    exits: applications?.exits ?? new Map(),
  };
});

const UNREAD: Workload = {
  now: 0,
  containers: undefined,
  units: undefined,
  dependents: [],
  exits: new Map(),
};

export function workloadOn(context: CheckContext, id: HostAddress): Workload {
  const { facts } = lookUpHost(context, id);
  return facts ? buildWorkload(facts, readingTime(context, id)) : UNREAD;
}

export const isRunning = ({ status }: ContainerState): boolean => status === 'running';

export const hasHealthCheck = ({ health }: ContainerState): boolean => health !== 'none';

export const runningContainers = ({ containers = [] }: Workload): readonly SeenContainer[] =>
  containers.filter(isRunning);

export const ownerOf = ({ units }: Workload, { unit }: Pick<ContainerState, 'unit'>) =>
  unit === null ? undefined : units?.get(unit);
