import { names } from '../../base/text/words.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { hasRing } from '../../weave/peer-report.ts';
import type { Reported } from '../ipam/owners.ts';
import { ok, problem, problems, type Result } from '../rules/rule.ts';

/** Returns the peers that run without address data although others have it: they have not joined the cluster yet. */
export const newcomersIn = (reports: readonly Reported[]): readonly HostAddress[] => {
  const without = reports.flatMap(({ id, report }) => (hasRing(report) ? [] : id));
  return without.length < reports.length ? without : [];
};

/**
 * Corrects the results of a majority rule. If that majority consists only of newcomers, the results are reversed: the peers
 * that they want to join are right.
 */
export const notOutvoted = (
  results: readonly Result[],
  newcomers: readonly HostAddress[],
): readonly Result[] => {
  if (newcomers.length === 0) return results;
  const outvoted = problems(results).map(({ host }) => host);
  const usual = results.flatMap(({ host, state }) => (state === 'ok' ? host : []));
  const isNew = (id: HostAddress) => newcomers.includes(id);
  if (outvoted.length === 0 || usual.length === 0 || !usual.every(isNew) || outvoted.some(isNew))
    return results;
  return results.map((result) => {
    const { host, state, word } = result;
    if (state === 'unknown') return result;
    return state === 'ok' ? problem(host, `not as on ${names(outvoted)}`, word) : ok(host, word);
  });
};
