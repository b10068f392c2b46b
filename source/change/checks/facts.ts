import { gapIn } from '../../host/facts/fact-gaps.ts';
import type { Known } from '../../host/facts/known.ts';
import type { FactName, FactValue } from '../../host/facts/table.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from './check.ts';
import { checkHostFacts } from './host-lookup.ts';
import { mergeIssues, uncheckedFor } from './merge-results.ts';
import type { CheckIssue } from './result.ts';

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
