import { hostRef, msg } from '../../base/text/message.ts';
import type { Debt } from '../../host/hooks.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { clearDebtLine, type Occasion, payDebtLine } from '../../remote/hooks.ts';
import { describeFlaws } from './describe.ts';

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
