import { hostRef, joinMessages, msg } from '../../../base/text/message.ts';
import { dockerOutageOf } from '../../../host/docker-outage.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { Check } from '../check.ts';
import { lookUpHost, withoutLeftOutHosts } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { asResult, type CheckResult, inconclusive, withCommands } from '../result.ts';

/** Returns the result of a check that needs Docker's answer, if the state of Docker explains why there is none. */
export function dockerOutageIssue(
  id: HostAddress,
  facts: HostFacts,
  toResult = inconclusive,
): CheckResult | null {
  const outage = dockerOutageOf(facts);
  if (!outage) return null;
  const sentences = [msg`Docker ${outage.state} on ${hostRef(id)}.`, outage.detail, outage.advice];
  return withCommands(toResult(joinMessages(sentences.filter(Boolean))), id, outage.commands);
}

/** Extends a check that rests on Docker's answers: while Docker can't be used on a host, it says that instead. */
export const withDockerCheck =
  <Rest extends readonly unknown[]>(makeCheck: (ids: readonly HostAddress[], ...rest: Rest) => Check) =>
  (ids: readonly HostAddress[], ...rest: Rest): Check => {
    const check = makeCheck(ids, ...rest);
    return {
      ...check,
      run: (context) => {
        const outages = mergeIssues(
          withoutLeftOutHosts(context, ids).map((id) => {
            const { facts } = lookUpHost(context, id);
            return facts && dockerOutageIssue(id, facts);
          }),
        );
        return outages ? asResult(outages) : check.run(context);
      },
    };
  };
