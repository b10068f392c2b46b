import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Debt } from '../../host/hooks.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { clearDebtLine, type Occasion, payDebtLine } from '../../remote/hooks.ts';
import type { CheckContext } from '../checks/check.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { describeFlaws } from './describe.ts';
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

/** What a hook is told where the host's record is unreadable, or has only the id. */
const BY_HAND = 'by-hand';

/** Says how to put a host back and end its debt. The text leads up to the commands. */
export function debtAdvice(host: HostConfig, debt: Partial<Debt>) {
  const { address } = host;
  const { kind = BY_HAND, id = BY_HAND, turn = [address] }: Partial<Occasion> = debt.occasion ?? {};
  const { flaws = [] } = debt;
  if (flaws.some((flaw) => flaw.kind === 'no-file'))
    return {
      text: msg`The hook after-start is missing on ${hostRef(address)}. Undo by hand what before-stop did, such as a drain in a load balancer. Then clear the debt there:`,
      commands: [clearDebtLine(host)],
    };
  const mending = describeFlaws(address, { name: 'after-start', flaws });
  const obstacle = flaws.length > 0 ? msg`${mending.text} ` : '';
  const link = debt.failure?.awaitsLink ? ', and if the host is to serve without a link' : '';
  return {
    text: msg`${obstacle}While weave runs on ${hostRef(address)}${link}, run there:`,
    commands: [...mending.commands, payDebtLine(host, { kind, id, turn })],
  };
}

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
