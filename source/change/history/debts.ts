import type { Message } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { Run } from '../engine/run.ts';
import { describeDebt, mayOwe, savedDebtors } from '../hooks/debt.ts';
import { hooksOn, plannedHosts } from '../hooks/state.ts';

// The hooks after-start that a change leaves owed when it pauses or ends.

/** Whether a host's own file names this change. That holds even if the lock record has lost the lists of hooks. */
export function owesByChange(context: CheckContext, id: HostAddress, change: string): boolean {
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

export function describeDebts(run: Run, hosts = debtorsOf(run)): readonly Message[] {
  const { context, saved, procedure, id } = run;
  if (context === null) return [];
  const occasion = { kind: procedure.kind, id };
  return hosts.map((host) => describeDebt({ ...context, saved }, host, { occasion }));
}
