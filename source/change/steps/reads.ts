import { memoize } from '../../base/memoize.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';
import { type Check, type CheckContext, type ExtraFact, type HostRead, readsOn } from '../checks/check.ts';
import type { TestScope } from '../checks/evidence.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import type { StepTraffic } from './action.ts';
import { alsoReading } from './builders.ts';
import { commandOf, FINAL_CHECK_ID, isHostWork, type Step, stepHosts, trafficOf } from './step.ts';

// Works out what to fetch from the hosts before a step's checks run. Steps and checks declare their needs as
// `HostRead`s. Each names a host, whose usual facts are then fetched by the probe script, and may add:
// - `extraFacts`: facts that are fetched only on request, because they are slow to read or reveal secrets
// - `entries`: entries of weave's peer list that the host must try to connect to, each with its port
// - `onlyFiles`: the costly half of the usual facts is not needed
// - `mayBeOld`: the facts from the last probe will do, so this need causes no new probe

/** Returns the host reads that these checks declare. */
const checkReads = (checks: readonly Check[]): readonly HostRead[] =>
  checks.flatMap(({ reads = [] }) => reads);

/** Returns the host reads of a step: its own, and those that its checks declare. */
const stepReads = memoize((step: Step): readonly HostRead[] => [
  ...(step.reads ?? []),
  ...checkReads([...step.preconditions, ...step.postconditions, ...(commandOf(step)?.retryChecks ?? [])]),
]);

/** Returns the reads that verify a step's action. What only allowed the action has been seen. */
const verifyingReads = (step: Step): readonly HostRead[] => [
  ...(step.reads ?? []),
  ...checkReads(step.postconditions),
];

const isExtraRead = ({ extraFacts = [], entries, writes, occasion }: HostRead): boolean =>
  extraFacts.length > 0 || entries !== undefined || writes !== undefined || occasion !== undefined;

/** Returns the hosts that must be read again before the checks of this step run. */
export const hostsToRead = memoize((step: Step): readonly HostAddress[] => [
  ...new Set(
    stepReads(step)
      .filter(({ mayBeOld }) => !mayBeOld)
      .map(({ host }) => host),
  ),
]);

/** Returns those of them that must be read after the step's action. */
export const hostsToVerify = memoize((step: Step): readonly HostAddress[] => {
  const needed = verifyingReads(step).map(({ host }) => host);
  return hostsToRead(step).filter((host) => needed.includes(host) || stepHosts(step).includes(host));
});

/** Returns the hosts whose readings tell whether an earlier traffic test still holds for this step. */
export function hostsToCompare(step: Step): readonly HostAddress[] {
  const traffic = trafficOf(step);
  if (!traffic?.reuseFor) return [];
  return traffic.only === undefined ? traffic.hosts : [traffic.only];
}

/** Returns what to test for a step now: its hosts whose weave answers, and in any case the one that it is about. */
export function testScope(
  { hosts, only, withOtherPairs, isFinal }: StepTraffic,
  context: CheckContext,
): TestScope {
  const wanted = isFinal ? hosts : withoutLeftOutHosts(context, hosts);
  const answering = new Set(
    allHosts(context.view).flatMap((host) => (currentReport(host) ? host.peer.address : [])),
  );
  return {
    hosts: wanted.filter((id) => id === only || answering.has(id)),
    only: withOtherPairs ? undefined : only,
  };
}

/**
 * Groups the extra reads of all steps by host. `isUsedEarly` marks those that must already be fetched during earlier
 * steps.
 */
const extraReadsByHost = memoize((steps: readonly Step[]) =>
  Map.groupBy(
    steps.flatMap((step, index) => {
      // Postconditions are also checked before their step's turn, to show which steps have nothing to do.
      const postconditionReads = new Set(checkReads(step.postconditions));
      return stepReads(step)
        .filter(isExtraRead)
        .map((read) => ({
          ...read,
          index,
          isUsedEarly: read.mayBeOld === true || postconditionReads.has(read),
        }));
    }),
    ({ host }) => host,
  ),
);

/**
 * Whether a reading of a host's files is enough for the step at `at`, and for the rest of its group, which the same
 * question covers. A step without a command judges whole hosts, and saves what it sees.
 */
function needsOnlyFiles(steps: readonly Step[], host: HostAddress, at: number, isVerifying = false): boolean {
  const step = steps[at];
  if (step === undefined || commandOf(step) === undefined) return false;
  const restOfGroup = steps.slice(at + 1).filter(({ group }) => group && group.id === step.group?.id);
  const reads = [
    ...(isVerifying ? verifyingReads(step) : stepReads(step)),
    ...restOfGroup.flatMap(stepReads),
  ];
  const ofHost = reads.filter((read) => read.host === host);
  return ofHost.length > 0 && ofHost.every(({ onlyFiles }) => onlyFiles);
}

/** The extras that are whole only with the kernel modules of `ss`. */
const READ_BY_SS: readonly ExtraFact[] = ['applications', 'starts'];

/** The extras that only tell whether an action may begin, unless a postcondition asks for them. */
const BEFORE_ACTION: readonly ExtraFact[] = ['starts', 'trial'];

/**
 * Returns the extras to fetch from a host at the step with the index `at`: those of that step, and those that later
 * steps need early. The first step, the pre-check, fetches all extras, because it also tries the later steps.
 */
export const probeOptionsFor = (
  steps: readonly Step[],
  host: HostAddress,
  at: number,
  {
    view,
    isVerifying,
    isStarted,
  }: { readonly view?: ClusterView; readonly isVerifying?: boolean; readonly isStarted?: boolean },
): ProbeOptions => {
  const isPreCheck = at === 0;
  const batch = commandOf(steps[at])?.batch;
  // The later steps of a batch are judged on this reading, too.
  const isInBatch = (index: number) => batch !== undefined && commandOf(steps[index])?.batch === batch;
  const reads = (extraReadsByHost(steps).get(host) ?? []).filter(
    ({ index, isUsedEarly }) =>
      isPreCheck || index === at || (index > at && (isUsedEarly || isInBatch(index))),
  );
  // A person or an update may stop Docker at any moment. Only the decision to reboot needs to ask it.
  const step = steps[at];
  const isWorkedOn = step?.on === host && isHostWork(step) && (step.stage !== 'reboot' || isVerifying);
  if (isWorkedOn && view?.peers.some(({ id, state }) => id === host && state === 'stopped'))
    return { files: true, spare: true };
  const dialling = reads.filter(({ isUsedEarly }) => isUsedEarly || !isVerifying);
  const portByEntry = new Map(dialling.flatMap(({ entries }) => [...(entries?.(view) ?? [])]));
  const factNames = reads.flatMap(({ extraFacts = [], isUsedEarly }) =>
    extraFacts.filter((name) => !BEFORE_ACTION.includes(name) || isUsedEarly || !isVerifying),
  );
  const writes = [...new Set(reads.flatMap((read) => read.writes ?? []))];
  const units = [...new Set(reads.flatMap((read) => read.units ?? []))];
  // A plan never leaves its pre-check, and so never runs a hook.
  const occasion = isPreCheck || isVerifying ? undefined : reads.find((read) => read.occasion)?.occasion;
  const extras: ProbeOptions = {
    ...(occasion && { ready: true, occasion }),
    ...(units.length > 0 && { units }),
    ...(writes.length > 0 && { writes }),
    ...Object.fromEntries(factNames.map((name) => [name, true])),
    ...(isStarted && factNames.some((name) => READ_BY_SS.includes(name)) && { modules: true }),
    ...(portByEntry.size > 0 && {
      ask: [...portByEntry.keys()],
      ports: true,
      portByEntry,
    }),
  };
  const isEnough = Object.keys(extras).length === 0 && needsOnlyFiles(steps, host, at, isVerifying);
  return isEnough ? { files: true } : extras;
};

/** Makes a final check that tests traffic read those of its hosts whole of which earlier steps may have read only the files. */
export function withWholeFinalReadings(steps: readonly Step[]): readonly Step[] {
  const partlyRead = new Set(
    steps.flatMap(stepReads).flatMap(({ host, onlyFiles }) => (onlyFiles ? host : [])),
  );
  return steps.map((step) => {
    const hosts = step.id === FINAL_CHECK_ID && trafficOf(step)?.hosts.filter((host) => partlyRead.has(host));
    return hosts ? alsoReading(step, readsOn(hosts)) : step;
  });
}
