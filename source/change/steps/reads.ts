import { memoize } from '../../base/memoize.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';
import type { Check, HostRead } from '../checks/check.ts';
import { commandOf, type Step } from './step.ts';

/** Returns the host reads that these checks declare. */
const checkReads = (checks: readonly Check[]): readonly HostRead[] =>
  checks.flatMap(({ reads = [] }) => reads);

/** Returns the host reads of a step: its own, and those that its checks declare. */
const stepReads = (step: Step): readonly HostRead[] => [
  ...(step.reads ?? []),
  ...checkReads([...step.preconditions, ...step.postconditions, ...(commandOf(step)?.retryChecks ?? [])]),
];

const isExtraRead = ({ extraFacts = [], entries }: HostRead): boolean =>
  extraFacts.length > 0 || entries !== undefined;

/** Returns the hosts that must be read again before the checks of this step run. */
export const hostsToRead = memoize((step: Step): readonly HostAddress[] => [
  ...new Set(
    stepReads(step)
      .filter(({ mayBeOld }) => !mayBeOld)
      .map(({ host }) => host),
  ),
]);

/** Whether the step needs more of a host than every reading has. */
export const readsExtraFacts = (step: Step): boolean => stepReads(step).some(isExtraRead);

/** The reads of each host, with the index of the step and whether that step uses a reading from before its turn. */
const readsByHost = memoize((steps: readonly Step[]) =>
  Map.groupBy(
    steps.flatMap((step, index) => {
      // Postconditions run early, to show which steps have nothing to do.
      const early = new Set(checkReads(step.postconditions));
      return stepReads(step)
        .filter(isExtraRead)
        .map((read) => ({ ...read, index, isUsedEarly: read.mayBeOld === true || early.has(read) }));
    }),
    ({ host }) => host,
  ),
);

/**
 * Returns what to ask a host at the step `at`, besides its usual facts: what that step reads, and what later steps use
 * before they read the host again. The pre-check asks for everything, because it also tries the later steps.
 */
export const probeOptionsFor = (
  steps: readonly Step[],
  host: HostAddress,
  at: number,
  view?: ClusterView,
): ProbeOptions => {
  const isPreCheck = at === 0;
  const reads = (readsByHost(steps).get(host) ?? []).filter(
    ({ index, isUsedEarly }) => isPreCheck || index === at || (index > at && isUsedEarly),
  );
  const ports = new Map(reads.flatMap(({ entries }) => [...(entries?.(view) ?? [])]));
  return {
    ...Object.fromEntries(reads.flatMap(({ extraFacts = [] }) => extraFacts.map((name) => [name, true]))),
    ...(ports.size > 0 && { ask: [...ports.keys()], ports: true, portOf: (entry) => ports.get(entry) ?? 0 }),
  };
};
