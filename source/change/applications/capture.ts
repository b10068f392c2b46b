import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { EXIT_NOT_KEPT, keepingAdditions, keepingUnits } from '../../remote/restore.ts';
import { unitRestart } from '../../remote/unit.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { isWeaveStopped } from '../checks/host-lookup.ts';
import { type SavedState, saveEach } from '../saved-state.ts';
import type { CommandAction } from '../steps/action.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { hostAddresses } from '../steps/step.ts';
import { additionsToSave, captureAdditions, namesAreKnown, planAdditions } from './additions/capture.ts';
import { noteRemovedNames } from './additions/removed-names.ts';
import { additionsState, formatKept, NOT_CAPTURED_YET } from './additions/saved-additions.ts';
import {
  formatRunningContainers,
  formatUnitsToKeep,
  owedUnits,
  restoresUnits,
  type StoppingChange,
  unitState,
  unitsToRestore,
} from './stopped-units.ts';

// What a host saves before it stops weave, so that it can bring that back by itself.

/**
 * Saves the units and the additions of these hosts at their stop, for the step that restores them. With `mayReboot` they
 * also note their containers, in case that they return with another address, where this change can't follow.
 */
export function keepForRestoreOn(
  hosts: readonly HostConfig[],
  saved: SavedState,
  change: StoppingChange,
  mayReboot: boolean,
): Safeguard {
  const ids = hostAddresses(hosts);
  const hasUnits = (context: CheckContext, id: HostAddress) =>
    restoresUnits(context.saved, id) || unitsToRestore(context, id, change).length > 0;
  const takeFile = (id: HostAddress) => unitState.write({ isPlanned: true, isKept: true }, id);
  const saveBefore = (context: CheckContext): SavedState =>
    saveEach(ids, (id) => ({ ...captureAdditions(context, id), ...(hasUnits(context, id) && takeFile(id)) }));
  const saveOnHost: CommandAction['saveOnHost'] = ({ on, command }, context) => {
    const host = hosts.find(({ address }) => address === on);
    if (host === undefined) return command;
    const additions = additionsToSave(context, on);
    const details = {
      named: new Set(additions?.names.flatMap(({ owner, holder }) => [owner, holder])),
      isRestart: command.name === unitRestart(host).name,
    };
    const ran = mayReboot ? formatRunningContainers(context, on) : [];
    const inner =
      hasUnits(context, on) || ran.length > 0
        ? keepingUnits(host, [...formatUnitsToKeep(context, on, change, details), ...ran], command)
        : command;
    return additions ? keepingAdditions(host, formatKept(additions), inner) : inner;
  };
  const unsaved = ids.filter((id) => additionsState.read(saved, id).count === NOT_CAPTURED_YET);
  return {
    reads: readsOn(ids, 'names', 'applications'),
    preconditions: unsaved.length > 0 ? [namesAreKnown(unsaved)] : [],
    saveBefore,
    saveOnHost,
    unchanged: [EXIT_NOT_KEPT],
    // A unit or a name may be new since the pre-check, and the question must show its return, too.
    observe: (context: CheckContext) =>
      saveEach(ids, (id) => ({
        ...(hasUnits(context, id) && unitState.write({ isPlanned: true }, id)),
        ...planAdditions(context, id),
        ...noteRemovedNames(context, id),
      })),
    saveState: (context) => saveEach(foundStopped(context, ids, change), takeFile),
  };
}

/** Returns the hosts on which a stop had nothing to do, and an earlier change has left units to start. */
const foundStopped = (context: CheckContext, ids: readonly HostAddress[], change: StoppingChange) =>
  ids.filter(
    (id) =>
      isWeaveStopped(context, id) &&
      !unitState.read(context.saved, id).isKept &&
      owedUnits(context, id, change).length > 0,
  );
