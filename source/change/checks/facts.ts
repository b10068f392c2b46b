import type { Message } from '../../base/text/message.ts';
import { EXTRAS } from '../../host/facts/extras.ts';
import { gapIn } from '../../host/facts/fact-gaps.ts';
import type { Known } from '../../host/facts/known.ts';
import { type FactName, type FactValue, factTable } from '../../host/facts/table.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  type Check,
  type CheckContext,
  type CheckIssue,
  mergeIssues,
  readsOn,
  uncheckedFor,
  withReads,
} from './check.ts';
import { checkHostFacts } from './host-lookup.ts';
import { checkEachHost } from './hosts.ts';

/** Runs `judge` on a fact of a host, if that is known. The result has the fact's gap, so it can't pass unseen. */
export const checkFact = <Name extends FactName>(
  context: CheckContext,
  host: HostAddress,
  name: Name,
  judge: (value: FactValue<Name>) => CheckIssue,
): CheckIssue =>
  checkHostFacts(context, host, (facts) => {
    const fact = facts[name] as Known<FactValue<Name>>;
    const gap = gapIn(facts, name);
    return mergeIssues([fact.known ? judge(fact.value) : null, uncheckedFor(gap ? [{ ...gap, host }] : [])]);
  });

/** Creates a check of one fact on each of these hosts, which it has read as the fact needs. */
export const factCheck = <Name extends FactName>(
  hosts: readonly HostAddress[],
  name: Name,
  id: string,
  title: Message,
  judge: (value: FactValue<Name>, host: HostAddress, context: CheckContext) => CheckIssue,
): Check =>
  withReads(
    readsOn(hosts, ...EXTRAS.filter((extra) => extra === factTable[name].readWhen)),
    checkEachHost(hosts, id, title, (context, host) =>
      checkFact(context, host, name, (value) => judge(value, host, context)),
    ),
  );
