import { listNames, namesWithVerb } from '../../base/text/formatting.ts';
import type { HostReport } from '../../cluster/ipam/owners.ts';
import { describeProblems, failedResults, type Rule } from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  block,
  type Check,
  type CheckContext,
  check,
  checkBy,
  type Issue,
  reading,
  unknown,
  unread,
} from './check.ts';
import { clusterOf, hostIn, present, readable } from './host-lookup.ts';

/** Null if weave answers there; else what `level` makes of that. Unknown if nobody asked just now. */
export const notAnswering = (context: CheckContext, id: HostAddress, level = block, more = ''): Issue => {
  const { report, silence } = hostIn(context, id);
  if (report !== null) return null;
  return silence === null
    ? unread(`Weave on ${id} was not checked just now.`)
    : level(`Weave on ${id} doesn't answer: ${silence}.${more}`);
};

/** By the report of one peer. `level`: of its silence. */
export const peerCheck = (level: typeof block) =>
  checkBy<HostAddress, HostReport['report']>((context, id, run) => {
    const { report } = hostIn(context, id);
    return report === null ? notAnswering(context, id, level) : run(report);
  });

/** The reports of those that answer now. */
export const reportsOf = (context: CheckContext, ids: readonly HostAddress[]): readonly HostReport[] =>
  ids.flatMap((id) => {
    const { report } = hostIn(context, id);
    return report === null ? [] : [{ id, report }];
  });

/** By those that answer; unknown if nobody does. */
export const byReports = (
  context: CheckContext,
  ids: readonly HostAddress[],
  run: (reports: readonly HostReport[]) => Issue,
): Issue => {
  const reports = reportsOf(context, ids);
  return reports.length === 0 ? unknown('No peer answers.') : run(reports);
};

export const reportsCheck = checkBy(byReports);

/** By all that are present; unknown if one of them doesn't answer. */
export const byOthers = (
  context: CheckContext,
  others: readonly HostAddress[],
  run: (reports: readonly HostReport[]) => Issue,
): Issue => {
  const silent = present(context, others).filter((id) => hostIn(context, id).report === null);
  return silent.length > 0
    ? unknown(`${namesWithVerb(silent, "doesn't", "don't")} answer now.`)
    : byReports(context, present(context, others), run);
};

/** A rule as a check. Other checks name the hosts that can't be asked; what else is unknown blocks, too. */
export const holds = (
  rule: Rule,
  ids: readonly HostAddress[],
  { level = block, doubt = unknown }: { readonly level?: typeof block; readonly doubt?: typeof block } = {},
): Check =>
  reading(
    rule.from === 'host' ? ids : [],
    check(`same-${rule.id}`, rule.title, (context) => {
      const answering = reportsOf(context, ids).map(({ id }) => id);
      const could = rule.from === 'weave' ? answering : [...readable(context, ids), ...answering];
      const asked = ids.filter((id) => could.includes(id));
      if (asked.length === 0)
        return unknown(rule.from === 'weave' ? 'No peer answers.' : 'No host can be read.');
      const results = rule.check(clusterOf(context), asked);
      if (failedResults(results).length > 0)
        return level(`${describeProblems(rule, results).join(' ')} ${rule.action}`);
      const open = results.filter(({ state }) => state === 'unknown').map(({ host }) => host);
      return open.length === 0 || (rule.from === 'weave' && open.length < results.length)
        ? null
        : doubt(`${rule.subject} on ${listNames(open)} is not known.`);
    }),
  );
