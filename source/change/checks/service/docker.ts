import { hostRef, joinMessages, msg } from '../../../base/text/message.ts';
import { dockerOutageOf } from '../../../host/docker-outage.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type CheckResult, inconclusive, withCommands } from '../result.ts';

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
