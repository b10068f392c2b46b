import { findSuccessor } from '../../host/applications/container-states.ts';
import { type Baseline, isContainer, type ListedContainer } from './baseline.ts';
import { runningContainers, type SeenContainer, type Workload } from './workload.ts';

/** A host before and after. */
export type HostPair = {
  readonly baseline: Baseline;
  readonly workload: Workload;
  /** The names that have left the baseline earlier in the change. */
  readonly formerNames?: readonly string[];
};

/** The container that stands for one from before, and the host that has it. */
export type Successor = HostPair & { readonly container: SeenContainer };

/** Matches the containers of one host by their ids and names. `fresh` are the new ones that this leaves over. */
function matchOnHost(host: HostPair) {
  const { baseline, workload, formerNames = [] } = host;
  const listed = workload.containers ? baseline.applications.filter(isContainer) : [];
  const owners = new Map<SeenContainer, ListedContainer>();
  for (const before of listed) {
    const container = findSuccessor(before, workload.containers ?? []);
    if (container && (container.id === before.id || !owners.has(container))) owners.set(container, before);
  }
  const matches = new Map([...owners].map(([container, before]) => [before, { ...host, container }]));
  return {
    matches,
    gone: listed.filter((before) => matches.get(before)?.container.status !== 'running'),
    fresh: runningContainers(workload)
      .filter((container) => !owners.has(container) && container.startedAt >= baseline.stoppedAt)
      // A replica that returns takes its own place again, and not that of another.
      .filter(({ name }) => !formerNames.includes(name))
      .map((container) => ({ ...host, container })),
  };
}

/** Whether a container, or one of its name, had ended on its host before the stop. */
function wasDownBefore({ container, workload, baseline }: Successor): boolean {
  const namesakes = [...workload.exits.values()].filter(({ name }) => name === container.name);
  return [container.exit, ...namesakes].some(({ at }) => at > 0 && at < baseline.stoppedAt);
}

/**
 * Finds each container of the baselines again: by its id or name, or else as a new one on any host that shares an
 * alias with it. No container stands for two, so a replica never covers for another.
 */
export function matchContainers(hosts: readonly HostPair[]): ReadonlyMap<ListedContainer, Successor> {
  const local = hosts.map(matchOnHost);
  const anywhere = {
    gone: local.flatMap(({ gone }) => gone),
    // No baseline has a replica that was down when the change began.
    fresh: local.flatMap(({ fresh }) => fresh).filter((one) => !wasDownBefore(one)),
  };
  const replacements = new Map<ListedContainer, Successor>();
  const taken = new Set<Successor>();
  for (const { gone, fresh } of [...local, anywhere])
    for (const before of gone.filter((one) => !replacements.has(one))) {
      const successor = fresh.find(
        (one) => !taken.has(one) && one.container.aliases.some((alias) => before.aliases.includes(alias)),
      );
      if (successor === undefined) continue;
      replacements.set(before, successor);
      taken.add(successor);
    }
  return new Map([...local.flatMap(({ matches }) => [...matches]), ...replacements]);
}
