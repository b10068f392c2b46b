import type { PeerId } from '../../cluster/inventory.ts';
import type { Reported } from '../../cluster/owners.ts';
import { problems, type Rule, sentences } from '../../cluster/rules/rule.ts';
import { names, say } from '../../text/words.ts';
import { block, type Check, check, checkBy, type Issue, unknown, unread, type World } from './check.ts';
import { clusterOf, hostIn, present, readable } from './known-hosts.ts';

/** Null if weave answers there; else what `level` makes of that. Unknown if nobody asked just now. */
export const notAnswering = (world: World, id: PeerId, level = block, more = ''): Issue => {
  const { report, silence } = hostIn(world, id);
  if (report !== null) return null;
  return silence === null
    ? unread(`Weave on ${id} was not checked just now.`)
    : level(`Weave on ${id} doesn't answer: ${silence}.${more}`);
};

/** By the report of one peer. `level`: of its silence. */
export const peerCheck = (level: typeof block) =>
  checkBy<PeerId, Reported['report']>((world, id, run) => {
    const { report } = hostIn(world, id);
    return report === null ? notAnswering(world, id, level) : run(report);
  });

/** The reports of those that answer now. */
export const reportsOf = (world: World, ids: readonly PeerId[]): readonly Reported[] =>
  ids.flatMap((id) => {
    const { report } = hostIn(world, id);
    return report === null ? [] : [{ id, report }];
  });

/** By those that answer; unknown if nobody does. */
export const byReports = (
  world: World,
  ids: readonly PeerId[],
  run: (reports: readonly Reported[]) => Issue,
): Issue => {
  const reports = reportsOf(world, ids);
  return reports.length === 0 ? unknown('No peer answers.') : run(reports);
};

export const reportsCheck = checkBy(byReports);

/** By all that are present; unknown if one of them doesn't answer. */
export const byOthers = (
  world: World,
  others: readonly PeerId[],
  run: (reports: readonly Reported[]) => Issue,
): Issue => {
  const silent = present(world, others).filter((id) => hostIn(world, id).report === null);
  return silent.length > 0
    ? unknown(`${say(silent, "doesn't", "don't")} answer now.`)
    : byReports(world, present(world, others), run);
};

/** A rule as a check. Other checks name the hosts that can't be asked; what else is unknown blocks, too. */
export const holds = (
  rule: Rule,
  ids: readonly PeerId[],
  { level = block, doubt = unknown }: { readonly level?: typeof block; readonly doubt?: typeof block } = {},
): Check =>
  check(`same-${rule.id}`, rule.title, (world) => {
    const answering = reportsOf(world, ids).map(({ id }) => id);
    const could = rule.from === 'weave' ? answering : [...readable(world, ids), ...answering];
    const asked = ids.filter((id) => could.includes(id));
    if (asked.length === 0)
      return unknown(rule.from === 'weave' ? 'No peer answers.' : 'No host can be read.');
    const results = rule.check(clusterOf(world), asked);
    if (problems(results).length > 0) return level(`${sentences(rule, results).join(' ')} ${rule.action}`);
    const open = results.filter(({ state }) => state === 'unknown').map(({ host }) => host);
    return open.length === 0 || (rule.from === 'weave' && open.length < results.length)
      ? null
      : doubt(`${rule.subject} on ${names(open)} is not known.`);
  });
