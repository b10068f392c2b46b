import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import { hookPath } from '../../host/hooks.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { debtFile } from '../../remote/hooks.ts';
import { quote } from '../../remote/quote.ts';
import { typedPath } from '../../remote/typed-line.ts';
import type { CheckContext } from '../checks/check.ts';
import type { Run } from '../engine/run.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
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

export function describeDebt(context: CheckContext, host: HostConfig): Message {
  const facts = hooksOn(context, host.address);
  const owes = msg`${hostRef(host.address)} ${facts ? 'still owes' : 'may still owe'} its hook after-start, and may be out of service.`;
  const isWatched = facts?.drain?.stoppedAt === null;
  const when = isWatched
    ? 'The host runs the hook by itself once the console that drained it has left.'
    : 'The next change that starts weave there runs the hook.';
  // A file that serves under several names would do nothing without its variables.
  const variables = `WEAVE_CONSOLE_HOOK=after-start WEAVE_CONSOLE_HOST=${quote(host.address)}`;
  const command = `env ${variables} ${hookPath('after-start')} && rm -f ${typedPath(host, debtFile(host))}`;
  return msg`${owes} ${when} Or, while weave runs, run there:${commandLines([command])}`;
}

/** Says which hosts a change leaves with a debt. */
export function describeDebts({ context: last, saved, procedure }: Run): readonly Message[] {
  if (last === null) return [];
  const context = { ...last, saved };
  return procedure.hosts
    .filter(({ address }) => plannedHosts(saved, 'after-start').includes(address) && mayOwe(context, address))
    .map((host) => describeDebt(context, host));
}
