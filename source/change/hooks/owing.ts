import type { HostAddress } from '../../host/inventory.ts';
import { withHooksAround } from '../../remote/hooks.ts';
import type { CheckContext } from '../checks/check.ts';
import { defineState, listField } from '../saved-state.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { commandOf, requireHost } from '../steps/step.ts';
import { type ChangeScope, isMaintenance, isUnattended, type Turn } from '../steps/turn.ts';
import { saveDebts, savePayments } from './debt.ts';
import { needsLink, saveLinkNeeds } from './held-back.ts';
import { confirmedHooks, findHook, hooksOn, hostsToDrain, hostsWithHook, occasionOf } from './state.ts';

// How the drain, the stop and the start of a turn leave after-start owed.

export const saveDebtors = (context: CheckContext, ids: readonly HostAddress[], change: ChangeScope) => ({
  ...saveDebts(context.saved, ids),
  ...saveLinkNeeds(context, ids, change),
});

/** The host of the last maintenance, and the checksum of the after-start that a person has confirmed with its stop. */
const maintenanceState = defineState({ confirmed: listField('hook-confirmed') });

/** Whether the stop has announced the return of a host to service, which has not been tried yet. */
export const wasReturnConfirmed = (context: CheckContext, id: HostAddress): boolean =>
  maintenanceState.read(context.saved).confirmed?.[0] === id && hooksOn(context, id)?.debt?.failure === null;

/** Whether after-start is still the one that the stop has announced. */
export function isConfirmedHook(context: CheckContext, id: HostAddress): boolean {
  const digest = maintenanceState.read(context.saved).confirmed?.[1];
  return digest !== undefined && digest === confirmedHooks(context, id).afterStart;
}

/** Announces after-start at the stop of a maintenance, so that its confirmation covers that hook. */
export function announceAfterStart(turn: Turn, change: ChangeScope): Safeguard | undefined {
  const [id] = hostsWithHook('after-start', turn, change);
  if (id === undefined || !isMaintenance(turn)) return undefined;
  const note = 'Once weave, its units and its names are back, after-start runs without another question.';
  return {
    sequel: (context) => (findHook(context, id, 'after-start') && !isUnattended(turn) ? note : undefined),
    alsoConfirmed: (context) => confirmedHooks(context, id),
    saveBefore: (context) =>
      maintenanceState.write({ confirmed: [id, confirmedHooks(context, id).afterStart ?? ''] }),
  };
}

/** Notes on each host, before its stop or its start, that after-start is owed. The host refuses a stop whose drain doesn't hold. */
export function oweAfterStart(at: 'stop' | 'start', turn: Turn, change: ChangeScope): Safeguard | undefined {
  const debtors = hostsWithHook('after-start', turn, change);
  const drained = at === 'stop' ? hostsToDrain(turn, change.saved) : [];
  const ids = [...debtors, ...drained];
  if (ids.length === 0) return undefined;
  const fate = commandOf(turn[at])?.weave === 'resets' ? 'leaves' : 'stays';
  return {
    saveOnHost: ({ on, command }, context) => {
      if (!ids.includes(on)) return command;
      const hooks = {
        ...confirmedHooks(context, on),
        ...(!drained.includes(on) && { beforeStop: undefined }),
        needsLink: needsLink(context, on, change),
      };
      return withHooksAround(requireHost(change.hosts, on), occasionOf(turn, change), hooks, fate, command);
    },
    saveBefore: (context) => saveDebtors(context, debtors, change),
    saveState: fate === 'leaves' ? (context) => savePayments(context, debtors) : undefined,
  };
}
