import { listHosts, listNames } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../base/text/message.ts';
import { isUp } from '../../host/applications/units.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { isContainerId } from '../../host/unattached-containers.ts';
import type { Command } from '../../remote/command.ts';
import { restoreApplications } from '../../remote/restore.ts';
import { typedSystemctl } from '../../remote/unit.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../checks/check.ts';
import { checkFactsOfEach, isWeaveStopped } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { inconclusive } from '../checks/result.ts';
import { unitOn } from '../checks/running.ts';
import { isRebooted, lockHeldOnAll } from '../checks/service/service.ts';
import { plannedHosts } from '../hooks/state.ts';
import type { SavedState } from '../saved-state.ts';
import { commandAction, parallelAction } from '../steps/action.ts';
import { step } from '../steps/builders.ts';
import { hostAddresses, requireHost, type Step } from '../steps/step.ts';
import { nothingToUndo } from '../steps/undo.ts';
import {
  type AddedName,
  type Additions,
  containerOfUnit,
  countAdditions,
  findAdditions,
  findMissingAdditions,
  followsItsContainer,
  mergeAdditions,
  NO_ADDITIONS,
  ofNames,
} from './additions/additions.ts';
import { additionsToSave } from './additions/capture.ts';
import { listAdditions, summarizeCommands } from './additions/describe.ts';
import {
  additionsInState,
  additionsState,
  crowdsLockRecord,
  formatKept,
  keptOnHost,
  restoresAdditions,
  saveAdditions,
  savedAdditions,
} from './additions/saved-additions.ts';
import {
  restoresUnits,
  type StoppingChange,
  unitState,
  unitsToRestore,
  unstartedUnits,
} from './stopped-units.ts';

/** Returns the saved additions that a host lacks now, or null if that could not be read. */
const missingOn = (context: CheckContext, id: HostAddress) =>
  findMissingAdditions(context, id, savedAdditions(context, id));

/** Whether a host's file still has additions that are back, or can never be. A later change would restore them. */
const hasOutdatedFile = (context: CheckContext, id: HostAddress): boolean => {
  const onHost = keptOnHost(context, id) ?? NO_ADDITIONS;
  const missing = findMissingAdditions(context, id, onHost);
  return missing !== null && countAdditions(onHost) > missing.waiting.length;
};

/** Checks that these hosts lack nothing that could be restored. */
const additionsAreBack = (ids: readonly HostAddress[]): Check =>
  checkOn(
    readsOn(ids, 'names'),
    'additions-back',
    msg`No name or exposed address is left to restore on ${listHosts(ids)}`,
    (context) =>
      mergeIssues(
        ids.map((id) => {
          const missing = missingOn(context, id);
          if (missing === null || keptOnHost(context, id) === null)
            return inconclusive(msg`Which names and addresses ${hostRef(id)} has is not known.`);
          if (countAdditions(missing.restorable) > 0)
            return msg`${hostRef(id)} lacks ${listAdditions(missing.restorable)}.`;
          return hasOutdatedFile(context, id)
            ? msg`${hostRef(id)} still has its saved copy of the names.`
            : null;
        }),
      ),
  );

/**
 * Returns what to save after a host's restore step: whether names still wait for their containers. If the lock record
 * is over half of its size limit, this also makes room, by keeping only the additions that the host still lacks.
 */
export const stateAfterRestore = (context: CheckContext, id: HostAddress): SavedState => {
  const missing = missingOn(context, id);
  if (missing === null) return {};
  const { restorable, waiting, taken } = missing;
  const waitingFlag = waiting.length > 0 ? additionsState.write({ isWaiting: true }, id) : {};
  const before = savedAdditions(context, id);
  // A name that is removed again is forgotten, since somebody may put its container back into service at any time.
  const isPending = ({ name, isRemoved }: AddedName) =>
    !isRemoved || [...restorable.names, ...waiting].some((other) => other.isRemoved && other.name === name);
  // `dropped` counts the additions that never fitted into the record. Saving again would lose that count.
  if (before.dropped > 0) return waitingFlag;
  if (!crowdsLockRecord(context.saved))
    return before.names.every(isPending)
      ? waitingFlag
      : { ...waitingFlag, ...saveAdditions({ ...before, names: before.names.filter(isPending) }, id) };
  const stillMissing: Additions = {
    ...restorable,
    names: [...restorable.names, ...waiting, ...taken.names],
    exposed: [...restorable.exposed, ...taken.exposed],
  };
  return { ...waitingFlag, ...saveAdditions(stillMissing, id) };
};

/** Whether any addition needs its old address back, which another peer may have taken by now. */
const hasFixedAddress = ({ names, exposed }: Additions): boolean =>
  exposed.length > 0 || !names.every(followsItsContainer);

function wasStartedAtBoot(context: CheckContext, id: HostAddress, name: string): boolean {
  // That hook waits only for the units which a restore has marked as started.
  if (plannedHosts(context.saved, 'after-start').includes(id)) return false;
  const unit = unitOn(context, id, name);
  return unit !== undefined && (isUp(unit) || unit.isQueued) && isRebooted(context, id);
}

/** Checks that these hosts have started the units that their stop took down. A later step waits until they run. */
const unitsWereStarted = (ids: readonly HostAddress[]): Check =>
  checkOn(
    readsOn(ids, 'applications'),
    'units-started',
    msg`No unit is left to start on ${listHosts(ids)}`,
    (context) =>
      checkFactsOfEach(context, ids, (_, id) => {
        const units = unstartedUnits(context, id)?.filter((name) => !wasStartedAtBoot(context, id, name));
        if (units === undefined)
          return inconclusive(msg`Which units ${hostRef(id)} has yet to start is not known.`);
        return units.length === 0 ? null : msg`${hostRef(id)} has yet to start ${listNames(units)}.`;
      }),
  );

/** The most units that a question shows as a command. */
const MAX_SHOWN_UNITS = 4;

/** Returns what a person sees of a restore. */
function summarize(
  context: CheckContext,
  host: HostConfig,
  additions: Additions | null,
  units: readonly string[] | null,
): Pick<Command, 'says' | 'does'> {
  const forNames = additions ? summarizeCommands(context, host, additions) : {};
  if (units === null) return forNames;
  if (units.length === 0 || units.length > MAX_SHOWN_UNITS)
    return {
      ...forNames,
      does: joinMessages([
        'The units that stopped with weave are started again.',
        ...(forNames.does ? [forNames.does] : []),
      ]),
    };
  return {
    ...forNames,
    says: [typedSystemctl('start', ...units), ...(forNames.says ? [forNames.says] : [])].join('; '),
  };
}

/** Returns the units that a restore will start on a host, before or after the stop. */
function shownUnits(context: CheckContext, id: HostAddress, change: StoppingChange): readonly string[] {
  const unstarted = unstartedUnits(context, id) ?? [];
  return unstarted.length > 0 ? unstarted : unitsToRestore(context, id, change);
}

/** Returns the restore of a job, which is built before weave starts: what weave has now, and what it can get back. */
function restoreInJob(host: HostConfig, context: CheckContext, startsUnits: boolean, change: StoppingChange) {
  const id = host.address;
  const saved = additionsToSave(context, id);
  if (saved === null && !startsUnits) return null;
  const isWeaveDown = startsUnits && isWeaveStopped(context, id) === true;
  const missing = saved && findMissingAdditions(context, id, saved, { isWeaveDown });
  // A weave that is down lists no names, as before the restart of a rollback. The host then checks them alone.
  const all = missing
    ? mergeAdditions(findAdditions(context, id), missing.restorable)
    : (saved ?? NO_ADDITIONS);
  const containerOf = ({ holder }: AddedName) =>
    startsUnits ? containerOfUnit(context, id, holder) : undefined;
  const waiting = missing?.waiting ?? [];
  const {
    own: ownNames = [],
    other: names = [],
    following = [],
    later = [],
  } = Object.groupBy([...all.names, ...waiting], (entry) => {
    const container = containerOf(entry);
    // The host finds a new container only by its name.
    if (container) return followsItsContainer(entry) && !container.isUnnamed ? 'following' : 'later';
    if (waiting.includes(entry)) return 'later';
    return followsItsContainer(entry) && isContainerId(entry.owner) ? 'own' : 'other';
  });
  const followingNames = following.flatMap((entry) => {
    const container = containerOf(entry);
    return container ? { ...entry, owner: container.name, unit: container.unit } : [];
  });
  const linesToKeep = formatKept(ofNames(later));
  return restoreApplications(
    host,
    { ...all, names, ownNames, followingNames, startsUnits, linesToKeep },
    summarize(context, host, saved && all, startsUnits ? shownUnits(context, id, change) : null),
  );
}

const NAMES_TEXTS = {
  work: 'Restore names and addresses',
  label: 'restore names',
  why: 'Weave has forgotten them. No name goes to an address that another container has by now.',
};

const UNITS_TEXTS = {
  work: 'Restore applications',
  label: 'restore applications',
  why: 'What ran before weave stopped is started again, and gets its added names back.',
};

/** Returns the step that restores the units and additions of `hosts`, all at once. `peers` may have taken their addresses. */
export const restoreStep = (
  stepId: string,
  hosts: readonly HostConfig[],
  peers: readonly HostAddress[],
  saved: SavedState,
  change: StoppingChange,
): Step => {
  const ids = hostAddresses(hosts);
  const withUnits = ids.filter((id) => restoresUnits(saved, id));
  const withAdditions = ids.filter((id) => restoresAdditions(saved, id));
  const singleHost = hosts.length === 1 ? hosts[0] : undefined;
  const command = (host: HostConfig, context: CheckContext) => {
    const missing = missingOn(context, host.address);
    // The command replaces the host's file, so what is still needed must be known.
    const onHost = keptOnHost(context, host.address) ?? NO_ADDITIONS;
    const toKeep = missing ? ofNames(missing.waiting) : onHost;
    const toRestore = missing?.restorable ?? NO_ADDITIONS;
    // A person confirms this step before weave stops, when nothing is missing yet. So show what will be lost.
    const shown = countAdditions(toRestore) > 0 ? toRestore : findAdditions(context, host.address);
    const units = singleHost ? shownUnits(context, host.address, change) : [];
    const additions = singleHost ? shown : NO_ADDITIONS;
    const summary = summarize(
      context,
      host,
      withAdditions.length > 0 ? additions : null,
      withUnits.length > 0 ? units : null,
    );
    const startsUnits = Boolean(unstartedUnits(context, host.address)?.length);
    return restoreApplications(host, { ...toRestore, startsUnits, linesToKeep: formatKept(toKeep) }, summary);
  };
  const hasFixedAddresses = withAdditions.some((id) => {
    const inState = additionsInState(saved, id);
    // What only the host's file has may be of any kind.
    const isWhole =
      countAdditions(inState) > 0 && countAdditions(inState) === additionsState.read(saved, id).count;
    return !isWhole || hasFixedAddress(inState);
  });
  const { work, ...texts } = withUnits.length > 0 ? UNITS_TEXTS : NAMES_TEXTS;
  return step({
    id: stepId,
    title: msg`${work} on ${listHosts(ids)}`,
    ...texts,
    on: singleHost?.address ?? null,
    stage: 'restore',
    // The operator may skip the step, and is shown this reason.
    optional: 'the end of the change lists what is missing',
    reads: hasFixedAddresses ? readsOn(peers) : [],
    preconditions: [lockHeldOnAll(ids)],
    action: {
      ...(singleHost
        ? commandAction((context) => command(singleHost, context))
        : parallelAction(hosts, command)),
      varies: true,
      inJob: (id, context) =>
        restoreInJob(requireHost(hosts, id), context, unitState.read(saved, id).isKept === true, change),
    },
    postconditions: [additionsAreBack(ids), ...(withUnits.length > 0 ? [unitsWereStarted(withUnits)] : [])],
    undo: nothingToUndo('they were there before'),
  });
};
