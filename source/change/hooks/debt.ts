import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { Debt } from '../../host/hooks.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { Run } from '../engine/run.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { debtAdvice } from './debt-advice.ts';
import { hooksOn, plannedHosts } from './state.ts';

// A host owes after-start from before its drain until that hook has passed. Its own file says so, and outlives the change.

/** The hosts that may owe it by this change. This counts only for a host that can't be read. */
const debtState = defineState({ hosts: listField('hook-owed') });

const savedDebtors = (saved: SavedState) => debtState.read(saved).hosts ?? [];

export const saveDebts = (saved: SavedState, ids: readonly HostAddress[]): SavedState =>
  ids.length === 0 ? {} : debtState.write({ hosts: [...new Set([...savedDebtors(saved), ...ids])] });

function mayOwe(context: CheckContext, id: HostAddress): boolean {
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

/** Whether a host's own file names this change. That holds even if the lock record has lost the lists of hooks. */
function owesByChange(context: CheckContext, id: HostAddress, change: string): boolean {
  const polled = lookUpHost(context, id).state?.reading;
  const isNewer = polled?.kind === 'facts' && polled.at > (context.readings.get(id)?.at ?? 0);
  const debt = isNewer ? knownValue(polled.facts.debt) : hooksOn(context, id)?.debt;
  return debt?.occasion?.id === change;
}

/** Returns the hosts that a change leaves with a debt. */
export function debtorsOf({ context: last, saved, procedure, id }: Run): readonly HostConfig[] {
  if (last === null) return procedure.hosts.filter(({ address }) => savedDebtors(saved).includes(address));
  const context = { ...last, saved };
  return procedure.hosts.filter(({ address }) =>
    plannedHosts(saved, 'after-start').includes(address)
      ? mayOwe(context, address)
      : owesByChange(context, address, id),
  );
}

/** Says what to do about the debts of these hosts. */
export function describeDebts(run: Run, hosts = debtorsOf(run)): readonly Message[] {
  const { context, saved, procedure, id } = run;
  if (context === null) return [];
  const occasion = { kind: procedure.kind, id };
  return hosts.map((host) => describeDebt({ ...context, saved }, host, { occasion }));
}
