import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { isBatchJob } from '../../host/applications/dependents.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { EXIT_NOT_KEPT, keepingAdditions, keepingUnits } from '../../remote/restore.ts';
import { unitRestart } from '../../remote/unit.ts';
import { type Check, type CheckContext, checkOn, inconclusive, readsOn } from '../checks/check.ts';
import { hostsWhere, isWeaveStopped, lookUpHost } from '../checks/host-lookup.ts';
import { attachedContainers } from '../checks/network/containers.ts';
import { changeState, defineState, listField, type SavedState, saveEach } from '../saved-state.ts';
import type { CommandAction } from '../steps/action.ts';
import { alsoReading, alsoSaving, commandOf, hostAddresses, type Step, stepHosts } from '../steps/step.ts';
import { additionsToSave, captureAdditions, namesAreKnown } from './additions/capture.ts';
import { additionsState, formatKept, NOT_CAPTURED_YET } from './additions/saved-additions.ts';
import {
  type Application,
  type Baseline,
  expectsContainers,
  isAwaited,
  mergeApplications,
  saveAttachments,
  saveBaseline,
  savedBaseline,
} from './baseline.ts';
import { findApplications, hostTime } from './running.ts';
import {
  formatUnitsToKeep,
  owedUnits,
  restoresUnits,
  type StoppingChange,
  unitState,
  unitsToRestore,
} from './stopped-units.ts';

// What a step saves before it stops weave: on the host, what the host must bring back, and in the lock record, what the
// change then waits for.

/** Makes a stop save the units and the additions of these hosts, for the step that restores them. */
export function keepingOnHosts(
  stop: Step,
  hosts: readonly HostConfig[],
  saved: SavedState,
  change: StoppingChange,
): Step {
  const action = commandOf(stop);
  if (!action || hosts.length === 0) return stop;
  const ids = hostAddresses(hosts);
  const hasUnits = (context: CheckContext, id: HostAddress) =>
    restoresUnits(context.saved, id) || unitsToRestore(context, id, change).length > 0;
  const takeFile = (id: HostAddress) => unitState.write({ isPlanned: true, isKept: true }, id);
  const saveBefore = (context: CheckContext): SavedState => ({
    ...action.saveBefore?.(context),
    ...saveEach(ids, (id) => ({
      ...captureAdditions(context, id),
      ...(hasUnits(context, id) && takeFile(id)),
    })),
  });
  const saveOnHost: CommandAction['saveOnHost'] = ({ on, command }, context) => {
    const host = hosts.find(({ address }) => address === on);
    if (host === undefined) return command;
    const additions = additionsToSave(context, on);
    const details = {
      named: new Set(additions?.names.flatMap(({ owner, holder }) => [owner, holder])),
      isRestart: command.name === unitRestart(host).name,
    };
    const inner = hasUnits(context, on)
      ? keepingUnits(host, formatUnitsToKeep(context, on, change, details), command)
      : command;
    return additions ? keepingAdditions(host, formatKept(additions), inner) : inner;
  };
  const unsaved = ids.filter((id) => additionsState.read(saved, id).count === NOT_CAPTURED_YET);
  const keeping = {
    ...alsoReading(stop, readsOn(ids, 'names', 'applications')),
    preconditions: [...stop.preconditions, ...(unsaved.length > 0 ? [namesAreKnown(unsaved)] : [])],
    action: { ...action, saveBefore, saveOnHost, unchanged: [...(action.unchanged ?? []), EXIT_NOT_KEPT] },
  };
  return alsoSaving(keeping, (context) => saveEach(foundStopped(context, ids, change), takeFile));
}

/** Returns the hosts on which a stop had nothing to do, and an earlier change has left units to start. */
const foundStopped = (context: CheckContext, ids: readonly HostAddress[], change: StoppingChange) =>
  ids.filter(
    (id) =>
      isWeaveStopped(context, id) &&
      !unitState.read(context.saved, id).isKept &&
      owedUnits(context, id, change).length > 0,
  );

/** The hosts on which the pre-check has found something to wait for. A change of an earlier release lacks them. */
const siteState = defineState({ hosts: listField('application-hosts') });

/** Returns, as saved state, the hosts that are read around each stop. A site without units or health checks has none. */
export function captureWatchedHosts(context: CheckContext, ids: readonly HostAddress[]): SavedState {
  const withApplications = ids.filter((id) => findApplications(context, id).some(isAwaited));
  const isWatched = (id: HostAddress) =>
    withApplications.includes(id) || attachedContainers(context, id).length > 0;
  return siteState.write({ hosts: withApplications.length > 0 ? ids.filter(isWatched) : [] });
}

/** Whether the pre-check has found units or health checks. */
export const hasApplications = (saved: SavedState): boolean => Boolean(siteState.read(saved).hosts?.length);

function watchedHosts(saved: SavedState, ids: readonly HostAddress[]): readonly HostAddress[] {
  const { hosts = ids } = siteState.read(saved);
  const { absentPeers = [] } = changeState.read(saved);
  return ids.filter((id) => hosts.includes(id) && !absentPeers.includes(id));
}

/** A retry keeps the list of the first attempt, whose losses a new list would hide. */
function captureAttachments(context: CheckContext, id: HostAddress): SavedState {
  if (expectsContainers(context.saved, id)) return {};
  if (lookUpHost(context, id).facts?.containers.known === false) return saveAttachments(null, id);
  const containers = attachedContainers(context, id);
  return containers.length > 0 ? saveAttachments(containers, id) : {};
}

function captureBaseline(
  context: CheckContext,
  id: HostAddress,
  stop: Baseline['stop'],
  change: StoppingChange,
): SavedState {
  const now = hostTime(context, id);
  if (now === null) return {};
  const owed = (stop === 'elsewhere' ? [] : owedUnits(context, id, change))
    .filter((unit) => !isBatchJob(unit))
    .map(({ name }): Application => ({ kind: 'unit', name, mark: 'owed' }));
  const running = mergeApplications(owed, findApplications(context, id));
  const earlier = savedBaseline(context.saved, id);
  if (earlier === null && running.length + attachedContainers(context, id).length === 0) return {};

  // What an earlier stop of this change took down was not broken before the change.
  const before = earlier?.applications ?? [];
  const isRetry = earlier?.backAt === null;
  const missing = before
    .filter(isAwaited)
    .map((one): Application => (isRetry ? one : { ...one, mark: 'owed' }));
  const waived = before.filter(({ mark }) => mark === 'waived');
  const well = running.filter(isAwaited);
  const applications = [well, waived, running].reduce(mergeApplications, missing);
  if (!isRetry) return saveBaseline({ stop, stoppedAt: now, backAt: null, applications }, id);
  return saveBaseline(
    { ...earlier, stop: earlier.stop === 'elsewhere' ? stop : earlier.stop, applications },
    id,
  );
}

/** Checks that the hosts on which the pre-check has found applications still list them. */
const baselineIsKnown = (ids: readonly HostAddress[]): Check =>
  checkOn(
    readsOn(ids, 'applications'),
    'applications-known',
    'The applications to wait for are known',
    (context) => {
      const unknown = hostsWhere(
        context,
        ids,
        ({ applications: found }) =>
          found.known && !(found.value.graph.known && found.value.containers.known),
      );
      if (unknown.length === 0) return null;
      return inconclusive(
        msg`Which units and containers run on ${listHosts(unknown)} can't be read now, so the change could not wait for them. Check systemctl and docker ps there.`,
      );
    },
  );

/** Makes a stop save the baseline of its own hosts, and of the others among `peers` that have applications. */
export function savingBaselines(
  stop: Step,
  peers: readonly HostAddress[],
  saved: SavedState,
  change: StoppingChange,
): Step {
  const action = commandOf(stop);
  if (action === undefined) return stop;
  const own = stepHosts(stop);
  const watched = watchedHosts(saved, peers);
  const capture = (context: CheckContext, ids: readonly HostAddress[]) =>
    saveEach(ids, (id) => {
      if (!own.includes(id)) return captureBaseline(context, id, 'elsewhere', change);
      return {
        ...captureAttachments(context, id),
        ...captureBaseline(context, id, stop.job ? 'job' : 'open', change),
      };
    });
  const saveBefore = (context: CheckContext) => ({
    ...action.saveBefore?.(context),
    ...capture(context, [...new Set([...own, ...watched])]),
  });
  const saving = {
    ...alsoReading(stop, action.weave === 'restarts' ? readsOn(own, 'attached') : []),
    preconditions: [...stop.preconditions, ...(watched.length > 0 ? [baselineIsKnown(watched)] : [])],
    action: { ...action, saveBefore },
  };
  if (action.weave === 'restarts') return saving;
  // A stop that finds weave stopped sends nothing, and so has saved nothing yet.
  return alsoSaving(saving, (context) => ({
    ...saveEach(own, (id) => captureAttachments(context, id)),
    ...capture(context, foundStopped(context, own, change)),
  }));
}
