import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';
import { isHostWork, maintenanceOf, resetHostsOf, type Step, startsWeave, stepHosts } from './step.ts';

// What a procedure declares of a host's turn. `turn/order.ts` adds the safeguards, and lists all parts in their order.

/**
 * The time in which a change has a host out of service, or several at once. A host that joins has only the steps from
 * `start` on, and one that leaves has no `start`.
 */
export type Turn = {
  /** Edits that take effect at the start, and so should not be made unless the stop can follow. */
  readonly edits?: readonly Step[];
  /** Disables the unit of a host that leaves. */
  readonly disable?: Step;
  /** Stops or resets weave. If it restarts several hosts at once, it is also their start. */
  readonly stop?: Step;
  readonly work?: readonly Step[];
  readonly start?: Step;
  /** Gives a new peer the ring. */
  readonly prime?: Step;
  /**
   * Set if its hosts are out of service, and the turn is to mend that. So it waits for no application and no hook
   * `ready`, and no earlier turn waits for its hosts.
   */
  readonly isRepair?: boolean;
  /** The images with which weave starts, if the work changes them. */
  readonly images?: (context: CheckContext) => readonly string[];
};

/** Turns that go side by side: all hosts stop before the work on any, and all start before any is put back into service. */
export type Lockstep = { readonly lockstep: readonly Turn[] };

export type ChecklistItem = Step | Turn | Lockstep;

/** The change that a turn is a part of. With `isWayBack` it undoes an earlier one. */
export type ChangeScope = {
  readonly id: string;
  readonly kind: string;
  readonly isWayBack: boolean;
  readonly hosts: readonly HostConfig[];
  readonly turns: readonly Turn[];
  readonly saved: SavedState;
};

export const isStep = (item: ChecklistItem): item is Step => 'id' in item;

export function turnsOf(item: ChecklistItem): readonly Turn[] {
  if (isStep(item)) return [];
  return 'lockstep' in item ? item.lockstep : [item];
}

/** Returns the steps that the procedure has declared. */
export const ownSteps = (item: ChecklistItem): readonly Step[] =>
  isStep(item)
    ? [item]
    : turnsOf(item).flatMap(({ edits = [], disable, stop, work = [], start, prime }) =>
        [...edits, disable, stop, ...work, start, prime].filter((step) => step !== undefined),
      );

export function turnHosts({ stop, start, disable }: Turn): readonly HostAddress[] {
  const step = stop ?? start ?? disable;
  return step ? stepHosts(step) : [];
}

export const startOf = ({ stop, start }: Turn): Step | undefined =>
  stop && startsWeave(stop) ? stop : start;

export const isRestart = (turn: Turn): boolean => turn.stop !== undefined && startOf(turn) !== undefined;

/** Whether it takes a working peer out of service, and so needs a guard and a drain. A stale peer does harm, and must not wait. */
export const takesPeerOut = ({ stop }: Turn): boolean => stop !== undefined && !stop.isUrgent;

/** Whether the host is patched or rebooted. */
export const isMaintenance = ({ work = [] }: Turn): boolean => work.some(isHostWork);

/** Whether it is a maintenance in which a hook may do the work. One that is for a reboot is not. */
export const mayPatch = ({ work = [] }: Turn): boolean =>
  work.some((step) => step.stage === 'update' || maintenanceOf(step)?.mustReboot === false);

/** Whether it is a maintenance that needs no person. */
export const isUnattended = ({ work = [] }: Turn): boolean => work.some(({ stage }) => stage === 'reboot');

/** Whether one confirmation covers all from the stop to the start, so that the host needs no console between them. */
export function finishesAlone(turn: Turn): boolean {
  const { stop, work = [], start } = turn;
  if (!stop || !start) return isRestart(turn);
  if (isMaintenance(turn)) return false;
  return [...work, start].every(
    ({ group, action }) => group !== undefined && group.id === stop.group?.id && action.kind === 'command',
  );
}

/** Returns the hosts of the turns that match, each once. */
export const hostsOfTurns = (
  turns: readonly Turn[],
  matches: (turn: Turn) => unknown,
): readonly HostAddress[] => [...new Set(turns.filter(matches).flatMap(turnHosts))];

/** Returns the hosts that stay out of service after a turn, until later ones repair them. */
export const hostsAwaitingRepair = ({ stop }: Turn, { turns }: ChangeScope): readonly HostAddress[] =>
  hostsOfTurns(turns.slice(turns.findIndex((one) => one.stop === stop) + 1), ({ isRepair }) => isRepair);

export const restartedHosts = (turns: readonly Turn[]): readonly HostAddress[] =>
  hostsOfTurns(turns, isRestart);

export const wipedHosts = (turns: readonly Turn[]): readonly HostAddress[] =>
  resetHostsOf(turns.flatMap(ownSteps));

/** Returns the hosts on which weave is not to run again. A reinstalled host leaves in one turn, and joins in another. */
export function leavingHosts(turns: readonly Turn[]): readonly HostAddress[] {
  const started = hostsOfTurns(turns, startOf);
  return hostsOfTurns(turns, (turn) => !startOf(turn)).filter((id) => !started.includes(id));
}
