import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Debt } from '../../host/hooks.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { debtAdvice } from './debt-advice.ts';
import { hooksOn } from './state.ts';

// A host owes after-start from before its drain until that hook has passed. Its own file says so, and outlives the change.

/** The hosts that may owe it by this change. This counts only for a host that can't be read. */
const debtState = defineState({ hosts: listField('hook-owed') });

export const savedDebtors = (saved: SavedState) => debtState.read(saved).hosts ?? [];

export const saveDebts = (saved: SavedState, ids: readonly HostAddress[]): SavedState =>
  ids.length === 0 ? {} : debtState.write({ hosts: [...new Set([...savedDebtors(saved), ...ids])] });

export function mayOwe(context: CheckContext, id: HostAddress): boolean {
  const facts = hooksOn(context, id);
  return facts ? facts.debt !== null : savedDebtors(context.saved).includes(id);
}

/** Returns, as saved state, which of these hosts were seen to owe nothing. */
export const savePayments = (context: CheckContext, ids: readonly HostAddress[]): SavedState =>
  debtState.write({
    hosts: savedDebtors(context.saved).filter((id) => !ids.includes(id) || mayOwe(context, id)),
  });

export function describeDebt(context: CheckContext, host: HostConfig, debt: Partial<Debt> = {}): Message {
  const facts = hooksOn(context, host.address);
  const owes = msg`${hostRef(host.address)} ${facts ? 'still owes' : 'may still owe'} its hook after-start, and may be out of service.`;
  const watch =
    facts?.drain?.stoppedAt === null
      ? ' The host runs the hook by itself once the console that drained it has left.'
      : '';
  const { text, commands } = debtAdvice(host, { ...debt, ...facts?.debt });
  return msg`${owes}${watch} ${text}${commandLines(commands)}`;
}
