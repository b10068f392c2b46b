import type { Millis } from '../../base/time.ts';
import { isBatchJob } from '../../host/applications/dependents.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { NamedOnHost } from '../decisions.ts';
import { hooksOn } from '../hooks/state.ts';
import { type Application, isContainer, type ListedContainer, type Role, savedBaseline } from './baseline.ts';
import { compareOn, judgeNow, ORDERLY_EXITS, START_TIME } from './compare.ts';
import { type Absence, isAbsence, unitFault, type Verdict } from './health.ts';
import { LONG_RUN, listApplications, roleOfUnit } from './list.ts';
import { findMissing } from './missing.ts';
import { isSameService } from './same-service.ts';
import {
  isRunning,
  ownerOf,
  runningContainers,
  type SeenContainer,
  type Workload,
  workloadOn,
} from './workload.ts';

// Chooses what matters to a stop on the hosts that keep running. Each of these is out unless `compare.ts` finds it well.

/** What may make an application a replica of another, the strongest sign first. */
export const TIES = ['connection', 'name', 'image'] as const;

type Tie = NamedOnHost & { readonly by: (typeof TIES)[number] };

export type OutApplication = NamedOnHost & {
  readonly verdict: Absence;
  /** Set if it has only just begun to start or stop, so that time may mend it. */
  readonly isPassing: boolean;
  /** Set for a stopped container, which may be left over. */
  readonly isStopped?: boolean;
  readonly tie?: Tie;
};

type Suspect = Pick<SeenContainer, 'name'> & Partial<SeenContainer>;

/** What runs on a host that is to stop, with the addresses that it is connected to. */
export type AtStake = Suspect &
  NamedOnHost &
  Partial<Pick<ListedContainer, 'attachment'>> & { readonly role: Role; readonly remotes: readonly string[] };

/** Returns the applications of a host that is to stop. What its drain has stopped counts, since a "no" brings that back. */
export function applicationsAtStake(context: CheckContext, host: HostAddress): readonly Application[] {
  const running = listApplications(workloadOn(context, host));
  if (hooksOn(context, host)?.drain?.stoppedAt !== null) return running;
  const before = savedBaseline(context.saved, host)?.applications ?? [];
  const isGone = ({ name, role }: Application) => role !== 'job' && running.every((one) => one.name !== name);
  return [...running, ...before.filter(isGone)];
}

export function findAtStake(context: CheckContext, host: HostAddress): readonly AtStake[] {
  const workload = workloadOn(context, host);
  const containers = new Map(workload.containers?.map((one) => [one.id, one]));
  const sockets = knownValue(lookUpHost(context, host).facts?.sockets)?.open ?? [];
  const socketsOf = Map.groupBy(sockets, ({ containerId }) => containerId);
  return applicationsAtStake(context, host).map((one) => {
    const id = isContainer(one) ? one.id : '';
    const remotes = (socketsOf.get(id) ?? []).map(({ address }) => address);
    return { ...containers.get(id), ...one, host, remotes };
  });
}

/** During a rollout, replicas have different tags. */
const withoutVersion = (image: string): string =>
  image.startsWith('sha256:') ? image : image.replace(/(?::[^/@]*)?(?:@.*)?$/, '');

const sharesImage = (a: Suspect, { image }: Suspect): boolean =>
  image !== undefined && withoutVersion(image) === withoutVersion(a.image ?? '');

function findTie(suspect: Suspect, atStake: readonly AtStake[]): Tie | undefined {
  const addresses = suspect.link?.addresses.map((cidr) => cidr.replace(/\/.*/, '')) ?? [];
  const tests: Record<Tie['by'], (other: AtStake) => boolean> = {
    connection: ({ remotes }) => addresses.some((address) => remotes.includes(address)),
    name: (other) => isSameService(suspect, other),
    image: (other) => sharesImage(suspect, other),
  };
  return TIES.flatMap((by) => {
    const other = atStake.find(tests[by]);
    return other ? { by, host: other.host, name: other.name } : [];
  })[0];
}

/** Whether a stopped container was a short job: it has ended like one, and isn't named like a service at stake. */
function wasJob(down: SeenContainer, other: AtStake): boolean {
  const { name, status, hasRestartPolicy, exit, startedAt } = down;
  const wasShort = status === 'exited' && !hasRestartPolicy && exit.at - startedAt < LONG_RUN;
  if (!wasShort || name === other.name || (other.role === 'service' && isSameService(down, other)))
    return false;
  return other.role === 'job' ? ORDERLY_EXITS.includes(exit.code) : exit.code === 0;
}

/** A deployment may start the new container this long before it stops the old one. */
const HANDOVER_TIME: Millis = 600_000;

/** A stopped container counts if it shares its service or its image with one at stake, until another has taken its place. */
function isMissed(down: SeenContainer, workload: Workload, atStake: readonly AtStake[]): boolean {
  const overlap = ORDERLY_EXITS.includes(down.exit.code) ? HANDOVER_TIME : 0;
  // One that has run beside it is a sibling, whatever its name.
  const later = runningContainers(workload).filter(
    ({ startedAt }) => startedAt > down.startedAt && startedAt >= down.exit.at - overlap,
  );
  const isSuccessor = (one: SeenContainer) =>
    isSameService(down, one) &&
    (one.image !== down.image || one.aliases.some((alias) => down.aliases.includes(alias)));
  const isTwin = (other: AtStake) =>
    isSameService(down, other) ||
    (sharesImage(down, other) && !later.some((one) => isSameService(one, other)));
  const isReplaced = later.some(isSuccessor);
  return atStake.some(
    (other) => !wasJob(down, other) && (other.name === down.name || (!isReplaced && isTwin(other))),
  );
}

/** A unit whose `docker run` still pulls its image is active, but lacks the container that its replica keeps. */
const lacksContainer = (one: RelatedUnit, { containers }: Workload, atStake: readonly AtStake[]): boolean =>
  one.runsContainers &&
  atStake.some(({ unit, role }) => unit && role === 'service' && isSameService(one, { name: unit })) &&
  containers?.some((container) => container.unit === one.name && isRunning(container)) === false;

/** A stopped unit is missed only if one of a similar name is at stake. */
const isAtRest = (unit: RelatedUnit, atStake: readonly AtStake[]): boolean =>
  unit.active === 'inactive' &&
  !unit.isQueued &&
  !(unit.load === 'loaded' && atStake.some((other) => isSameService(unit, other)));

/** `since` is when it took on its present state. */
type Judged = Suspect & { readonly verdict: Verdict; readonly since: number };

function judgeUnits(workload: Workload, atStake: readonly AtStake[]): readonly Judged[] {
  const { units, dependents, now } = workload;
  return [...(units?.values() ?? [])].flatMap((unit): Judged | readonly [] => {
    const { name, changedAt: since } = unit;
    const role = roleOfUnit(unit, now);
    if (role === 'job' || !(unit.runsContainers || dependents.includes(unit))) return [];
    const verdict = judgeNow(workload, unit);
    const mayEnd = isBatchJob(unit) || (role === 'new' && verdict.state === 'unproved');
    if (mayEnd ? unitFault(unit, now) === null : isAtRest(unit, atStake)) return [];
    return verdict.state === 'back' && lacksContainer(unit, workload, atStake)
      ? { name, since, verdict: { state: 'recovering', says: 'runs no container' } }
      : { name, since, verdict };
  });
}

/** Returns how a likely replica at stake is attached to weave. The same image alone says too little about the network. */
const attachmentOfTwin = (one: SeenContainer, atStake: readonly AtStake[]) =>
  atStake.find((other) => other.attachment && isSameService(one, other) && sharesImage(one, other))
    ?.attachment;

function judgeContainers(workload: Workload, atStake: readonly AtStake[]): readonly Judged[] {
  const listed = new Map(listApplications(workload).map((one) => [one.name, one]));
  const isDetached = (one: SeenContainer) => !one.link && attachmentOfTwin(one, atStake) !== undefined;
  const matters = (one: SeenContainer, role: Role | undefined) =>
    role === undefined ? isMissed(one, workload, atStake) : role !== 'job' || !isRunning(one);
  return (workload.containers ?? []).flatMap((one) => {
    const role = listed.get(one.name)?.role;
    if (!matters(one, role)) return [];
    const verdict = judgeNow(workload, one, attachmentOfTwin(one, atStake));
    if (role === undefined)
      return { ...one, verdict, since: ownerOf(workload, one)?.changedAt ?? one.createdAt ?? 0 };
    // On a busy host, some job is always starting.
    const isReplica = (role === 'service' || isDetached(one)) && findTie(one, atStake) !== undefined;
    const since = one.health === 'starting' ? one.startedAt : workload.now;
    return verdict.state === 'failed' || isReplica ? { ...one, verdict, since } : [];
  });
}

/** Returns what is out on a host by its present state, whatever the change has seen or decided. */
export function findOut(
  context: CheckContext,
  host: HostAddress,
  atStake: readonly AtStake[],
): readonly OutApplication[] {
  const workload = workloadOn(context, host);
  return [...judgeContainers(workload, atStake), ...judgeUnits(workload, atStake)].flatMap((one) => {
    const { name, verdict, since } = one;
    if (!isAbsence(verdict) || verdict.state === 'unknown') return [];
    const isPassing = verdict.state !== 'failed' && workload.now - since < START_TIME;
    return { host, name, verdict, isPassing, isStopped: one.status === 'exited', tie: findTie(one, atStake) };
  });
}

/**
 * The same within a change, where the comparison has the say about all that it follows. Unless the step `waits` for
 * what may still come back, that is out, too.
 */
export function findOutDuringChange(
  context: CheckContext,
  host: HostAddress,
  atStake: readonly AtStake[],
  waits = true,
): readonly OutApplication[] {
  const out = findOut(context, host, atStake);
  if (savedBaseline(context.saved, host)?.backAt === null) return out;
  // What is back may still wait for something, such as a unit for its first container.
  const isSettled = ({ name, verdict: now }: OutApplication) =>
    compareOn(context, host).some(
      ({ application, current, verdict: { state } }) =>
        (application.name === name || current?.name === name) &&
        state !== 'ended' &&
        !(state === 'back' && now.state === 'recovering'),
    );
  const unawaited = findMissing(context, host)
    .filter(({ response }) => response === 'warn' || (response === 'wait' && !waits))
    .map(({ application, current, verdict }) => ({
      host,
      name: application.name,
      verdict,
      isPassing: false,
      tie: findTie(current ?? { name: application.name }, atStake),
    }));
  return [...unawaited, ...out.filter((one) => !isSettled(one))];
}
