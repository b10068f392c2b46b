import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { hasRing } from '../../weave/peer-report.ts';
import type { HostReport } from '../ipam/owners.ts';
import { hostsInState, okResult, problemResult, type RuleResult } from '../rules/rule.ts';

// The consistency rules mostly take the majority's settings to be right. But several new hosts with a wrong setting can
// outnumber the cluster that they try to join. They are recognised by having no ring.

/** Returns the peers that run without address data although others have it: they have not joined the cluster yet. */
export const findNewcomers = (reports: readonly HostReport[]): readonly HostAddress[] => {
  const withoutRing = reports.filter(({ report }) => !hasRing(report)).map(({ id }) => id);
  return withoutRing.length < reports.length ? withoutRing : [];
};

/**
 * Swaps `ok` and `problem` in the results of a rule that goes by majority, if only `newcomers` (peers without a
 * ring) pass and none of them fails. The peers that they want to join are right, even as a minority.
 */
export const overruleNewcomers = (
  results: readonly RuleResult[],
  newcomers: readonly HostAddress[],
): readonly RuleResult[] => {
  if (newcomers.length === 0) return results;
  const outvoted = hostsInState(results, 'problem');
  const passing = hostsInState(results, 'ok');
  const isNew = (id: HostAddress) => newcomers.includes(id);
  if (outvoted.length === 0 || passing.length === 0) return results;
  const isOutvotedByNewcomers = passing.every(isNew) && !outvoted.some(isNew);
  if (!isOutvotedByNewcomers) return results;
  return results.map((result) => {
    const { host, state } = result;
    if (state === 'unknown') return result;
    return state === 'ok' ? problemResult(host, msg`not as on ${listHosts(outvoted)}`) : okResult(host);
  });
};
