import { memoize } from '../../base/memoize.ts';
import { hostsWithVerb } from '../../base/text/formatting.ts';
import { hostsIn, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { changeState } from '../saved-state.ts';
import type { Check, CheckContext } from './check.ts';
import { isGap, mergeIssues, uncheckedFor, unsaidGaps } from './merge-results.ts';
import { type CheckRecord, type CheckResult, isBlocking, partsOfResult, pass } from './result.ts';

/** A host that was left out has missed steps. If it returns, it must not fail the checks of the others. */
const hidingLeftOutHosts = memoize((context: CheckContext): CheckContext => {
  const { leftOutHosts: hidden } = changeState.read(context.saved);
  return hidden ? { ...context, hidden } : context;
});

/** Returns a result without what only says that `absent` hosts don't answer, or that something is unknown of them. */
function withoutAbsentHosts(result: CheckResult, absent: readonly HostAddress[]): CheckResult {
  if (absent.length === 0 || !isBlocking(result)) return result;
  const parts = partsOfResult(result);
  const lackedBy = ({ missing, level, because }: CheckResult) =>
    missing ?? (level === 'unknown' ? hostsIn(because) : []);
  const isExcused = (part: CheckResult) =>
    lackedBy(part).length > 0 && lackedBy(part).every((id) => absent.includes(id));
  const rest = parts.filter((part) => !isExcused(part));
  if (rest.length === parts.length) return result;
  const hosts = [...new Set(parts.filter(isExcused).flatMap(lackedBy))];
  const gaps = unsaidGaps(result).filter((gap) => !isGap(gap) || !absent.includes(gap.host));
  return (
    mergeIssues([...rest, uncheckedFor(gaps)]) ??
    pass(msg`${hostsWithVerb(hosts, 'is', 'are')} left out of this check`)
  );
}

/**
 * Runs the checks and returns a record of each result. Only mandatory checks insist on a host whose absence a person
 * has accepted, and all checks insist on the host `needed`.
 */
export const runChecks = (
  checks: readonly Check[],
  context: CheckContext,
  needed: HostAddress | null = null,
): readonly CheckRecord[] => {
  const absent = changeState.read(context.saved).absentPeers?.filter((id) => id !== needed) ?? [];
  return checks.flatMap(({ id, title, mandatory = false, isQuiet, run }) => {
    const result = mandatory ? run(context) : withoutAbsentHosts(run(hidingLeftOutHosts(context)), absent);
    return isQuiet && result.level === 'pass' ? [] : { check: id, title, mandatory, ...result };
  });
};
