import { isBatchJob } from '../../host/applications/dependents.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { isContainer, type Role, savedBaseline } from './baseline.ts';
import { compareOn } from './compare.ts';
import type { NamedOnHost } from './decisions.ts';
import { containerFault, unitFault } from './health.ts';
import { LONG_RUN, listApplications, roleOfUnit } from './list.ts';
import { findMissing } from './missing.ts';
import { nameStem, runningContainers, type SeenContainer, type Workload, workloadOn } from './workload.ts';

// Finds what is out already on the hosts that keep running, since a stop may take the last replica of its service.

/** What may make an application a replica of another, the strongest sign first. */
export const TIES = ['connection', 'name', 'image'] as const;

type Tie = NamedOnHost & { readonly by: (typeof TIES)[number] };

export type OutApplication = NamedOnHost & { readonly says: string; readonly tie?: Tie };

type Suspect = Pick<SeenContainer, 'name'> & Partial<SeenContainer>;

const sharesName = (a: Suspect, b: Suspect): boolean =>
  nameStem(a.name) === nameStem(b.name) || Boolean(a.aliases?.some((alias) => b.aliases?.includes(alias)));

/** What runs on a host that is to stop, with the addresses that it is connected to. */
export type AtStake = Suspect & NamedOnHost & { readonly role: Role; readonly remotes: readonly string[] };

export function findAtStake(context: CheckContext, host: HostAddress): readonly AtStake[] {
  const workload = workloadOn(context, host);
  const containers = new Map(workload.containers?.map((one) => [one.id, one]));
  const sockets = knownValue(lookUpHost(context, host).facts?.sockets)?.open ?? [];
  const socketsOf = Map.groupBy(sockets, ({ containerId }) => containerId);
  return listApplications(workload).map((one) => {
    const id = isContainer(one) ? one.id : '';
    const remotes = (socketsOf.get(id) ?? []).map(({ address }) => address);
    return { ...containers.get(id), host, name: one.name, role: one.role, remotes };
  });
}

function findTie(suspect: Suspect, atStake: readonly AtStake[]): Tie | undefined {
  const addresses = suspect.link?.addresses.map((cidr) => cidr.replace(/\/.*/, '')) ?? [];
  const tests: Record<Tie['by'], (other: AtStake) => boolean> = {
    connection: ({ remotes }) => addresses.some((address) => remotes.includes(address)),
    name: (other) => sharesName(suspect, other),
    image: ({ image }) => image !== undefined && image === suspect.image,
  };
  return TIES.flatMap((by) => {
    const other = atStake.find(tests[by]);
    return other ? { by, host: other.host, name: other.name } : [];
  })[0];
}

/** Most stopped containers are litter. One counts if it was meant to run, and has a likely replica at stake. */
function isMissedReplica(stopped: SeenContainer, workload: Workload, atStake: readonly AtStake[]): boolean {
  const { hasRestartPolicy, image, aliases, exit } = stopped;
  const neighbours = runningContainers(workload).filter((one) => sharesName(stopped, one));
  const isReplaced = neighbours.some(
    (one) =>
      one.startedAt > stopped.startedAt &&
      (one.image !== image || one.aliases.some((alias) => aliases.includes(alias))),
  );
  if (isReplaced) return false;
  if (hasRestartPolicy) return atStake.some((other) => other.image === image || sharesName(stopped, other));
  const ranLong = exit.at - stopped.startedAt >= LONG_RUN;
  const hasTwin = atStake.some(
    (other) => (ranLong || other.role === 'service') && other.image === image && sharesName(stopped, other),
  );
  if (!hasTwin || neighbours.length > 0) return false;
  // A job leaves many of its kind.
  const isOneOfMany = workload.containers?.some(
    (one) => one !== stopped && one.image === image && sharesName(stopped, one),
  );
  return exit.code !== 0 || !isOneOfMany;
}

type Fault = Suspect & { readonly says: string };

function containerFaults(workload: Workload, atStake: readonly AtStake[]): readonly Fault[] {
  const jobs = new Set(listApplications(workload).flatMap(({ role, name }) => (role === 'job' ? name : [])));
  return (workload.containers ?? []).flatMap((one) => {
    const isStopped = ['exited', 'dead'].includes(one.status) && isMissedReplica(one, workload, atStake);
    const says = isStopped ? 'is not running' : containerFault(one, workload.now);
    return says && !jobs.has(one.name) ? { ...one, says } : [];
  });
}

const unitFaults = ({ units, dependents, now }: Workload, atStake: readonly AtStake[]): readonly Fault[] =>
  [...(units?.values() ?? [])]
    .filter((unit) => (unit.runsContainers || dependents.includes(unit)) && roleOfUnit(unit, now) !== 'job')
    .flatMap((unit) => {
      const { name, active, load } = unit;
      const isStopped =
        active === 'inactive' &&
        load === 'loaded' &&
        !isBatchJob(unit) &&
        atStake.some((other) => sharesName({ name }, other));
      const says = isStopped ? 'is not running' : unitFault(unit, now);
      return says ? { name, says } : [];
    });

/** Returns what is out on a host by its present state, whatever the change has seen or decided. */
export function findOut(
  context: CheckContext,
  host: HostAddress,
  atStake: readonly AtStake[],
): readonly OutApplication[] {
  const workload = workloadOn(context, host);
  const units = unitFaults(workload, atStake);
  return [...containerFaults(workload, atStake), ...units].map((fault) => ({
    host,
    name: fault.name,
    says: fault.says,
    tie: findTie(fault, atStake),
  }));
}

/** The same within a change, where the comparison has the say about all that it follows. */
export function findUnattended(
  context: CheckContext,
  host: HostAddress,
  atStake: readonly AtStake[],
): readonly OutApplication[] {
  const out = findOut(context, host, atStake);
  if (savedBaseline(context.saved, host)?.backAt === null) return out;
  const followed = new Set(
    compareOn(context, host).flatMap(({ application, current, verdict }) =>
      verdict.state === 'ended' ? [] : [application.name, current?.name],
    ),
  );
  const unawaited = findMissing(context, host)
    .filter(({ response }) => response === 'warn')
    .map(({ application, current, verdict: { says } }) => ({
      host,
      name: application.name,
      says,
      tie: findTie(current ?? { name: application.name }, atStake),
    }));
  return [...unawaited, ...out.filter(({ name }) => !followed.has(name))];
}
