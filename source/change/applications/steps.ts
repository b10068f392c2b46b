import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { changeState, type SavedState, saveEach } from '../saved-state.ts';
import { alsoChecking, alsoReading, alsoSaving } from '../steps/builders.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import {
  type ChangeScope,
  finishesAlone,
  isMaintenance,
  isRestart,
  restartedHosts,
  startOf,
  type Turn,
  turnHosts,
} from '../steps/turn.ts';
import { findAtRisk } from './additions/at-risk.ts';
import { warnOfLeftovers } from './additions/leftovers.ts';
import { additionsState, NOT_CAPTURED_YET, restoresAdditions } from './additions/saved-additions.ts';
import { warnOfUnrestorable } from './additions/unrestorable.ts';
import { keepForRestoreOn } from './capture.ts';
import { restoreStep, stateAfterRestore } from './restore.ts';
import { restoresUnits, unitState, unitsToRestore } from './stopped-units.ts';

// The parts of a turn that bring back the units that stop with weave, and its added names and addresses. The pre-check
// notes which hosts need that. Steps are built anew from the saved state, so what one saves decides which later ones exist.

const needsRestore = (saved: SavedState, id: HostAddress): boolean =>
  restoresAdditions(saved, id) || restoresUnits(saved, id);

const hostsToRestore = (ids: readonly HostAddress[], { hosts, saved }: ChangeScope): readonly HostConfig[] =>
  hosts.filter(({ address }) => ids.includes(address) && needsRestore(saved, address));

export const restoredHosts = (turn: Turn, change: ChangeScope): readonly HostConfig[] =>
  isRestart(turn) ? hostsToRestore(turnHosts(turn), change) : [];

export function presentPeers({ hosts, saved }: ChangeScope): readonly HostAddress[] {
  const { absentPeers = [] } = changeState.read(saved);
  return hostAddresses(hosts).filter((id) => !absentPeers.includes(id));
}

const positionOf = ({ stop }: Turn, { turns }: ChangeScope): number =>
  turns.findIndex((other) => other.stop?.id === stop?.id);

/** Returns the state that plans a restore for each host that would lose units or additions, and has none planned yet. */
function noteHostsToRestore(context: CheckContext, change: ChangeScope): SavedState {
  const { turns } = change;
  const unplanned = [...findAtRisk(turns, context).keys()].filter(
    (id) => !restoresAdditions(context.saved, id),
  );
  const withUnits = restartedHosts(turns).filter((id) => unitsToRestore(context, id, change).length > 0);
  return {
    ...saveEach(unplanned, (id) => additionsState.write({ count: NOT_CAPTURED_YET }, id)),
    ...saveEach(withUnits, (id) => unitState.write({ isPlanned: true }, id)),
  };
}

export function withRestorePlan(preCheck: Step, change: ChangeScope): Step {
  const restarted = restartedHosts(change.turns);
  if (restarted.length === 0) return preCheck;
  const warned = alsoChecking(preCheck, [
    warnOfUnrestorable(restarted),
    warnOfLeftovers(change.hosts.filter(({ address }) => restarted.includes(address))),
  ]);
  return alsoSaving(warned, (context) => noteHostsToRestore(context, change));
}

/**
 * Saves at a stop what its hosts must have again. It skips a host that an earlier turn has stopped, unless that has a
 * restore planned: planning one now would insert a step among those that are already done.
 */
export function keepForRestore(turn: Turn, change: ChangeScope): Safeguard | undefined {
  if (!isRestart(turn)) return undefined;
  const { hosts, turns, saved } = change;
  const stoppedBefore = restartedHosts(turns.slice(0, positionOf(turn, change)));
  const ids = turnHosts(turn).filter((id) => !stoppedBefore.includes(id) || needsRestore(saved, id));
  const keeping = hosts.filter(({ address }) => ids.includes(address));
  return keeping.length > 0 ? keepForRestoreOn(keeping, saved, change, isMaintenance(turn)) : undefined;
}

/** Returns the restore that follows the start of a turn. */
export function restoreAfter(turn: Turn, change: ChangeScope): Step | undefined {
  const [start, hosts] = [startOf(turn), restoredHosts(turn, change)];
  if (start === undefined || hosts.length === 0) return undefined;
  const peers = presentPeers(change);
  return {
    ...restoreStep(`names-after-${start.id}`, hosts, peers, change.saved, change),
    saveState: (context) => saveEach(hostAddresses(hosts), (id) => stateAfterRestore(context, id)),
    // Otherwise weave may have been stopped for long, and a name may have moved to any peer.
    ...(finishesAlone(turn) ? { undo: start.undo } : { reads: readsOn(peers) }),
  };
}

/** Returns another restore for each of these hosts that has names whose containers were not back at the first. */
export const repeatedRestores = (
  name: string,
  hosts: readonly HostConfig[],
  change: ChangeScope,
): readonly Step[] =>
  hosts
    .filter(({ address }) => additionsState.read(change.saved, address).isWaiting)
    .map((host) =>
      restoreStep(`${name}:${host.address}`, [host], presentPeers(change), change.saved, change),
    );

/** Returns those that come before the next turn, for containers that a unit or a reboot has started. */
export function lateRestoreSteps(turn: Turn, change: ChangeScope): readonly Step[] {
  const hosts = restoredHosts(turn, change).filter(
    ({ address }) => isMaintenance(turn) || restoresUnits(change.saved, address),
  );
  if (hosts.length === 0 || !turn.start) return [];
  const hasNextTurn = change.turns.slice(positionOf(turn, change) + 1).some(isRestart);
  return hasNextTurn ? repeatedRestores('names-again', hosts, change) : [];
}

/** Returns those that come before the final check. */
export const finalRestoreSteps = (change: ChangeScope): readonly Step[] =>
  repeatedRestores('names-late', hostsToRestore(restartedHosts(change.turns), change), change);

export function withRestoreReads(finalCheck: Step, change: ChangeScope): Step {
  const ids = hostAddresses(change.hosts).filter((id) => needsRestore(change.saved, id));
  return alsoReading(finalCheck, readsOn(ids, 'names', 'applications'));
}
