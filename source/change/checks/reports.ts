import { hostsWithVerb, listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { withSyncSource } from '../../cluster/describe/sync-sources.ts';
import type { HostReport } from '../../cluster/ipam/owners.ts';
import { describeProblems, failedResults, hostsInState, type Rule } from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { PeerRef } from '../../weave/peer-report.ts';
import { type Check, type CheckContext, checkFactory, checkOn } from './check.ts';
import { findSilentPeers, lookUpHost, presentPeers, readableHosts, toRuleContext } from './host-lookup.ts';
import { block, type CheckIssue, inconclusive, missingHosts, pass, unreadResult } from './result.ts';

/**
 * Returns an issue if weave doesn't answer on the host. `toResult` decides how severe it is, and `suffix` ends its
 * text. The result is null if weave answers, and unknown if it was not polled recently.
 */
export const noAnswerIssue = (
  context: CheckContext,
  id: HostAddress,
  toResult = block,
  suffix = '',
): CheckIssue => {
  const { report, silence: whySilent } = lookUpHost(context, id);
  if (report !== null) return null;
  if (whySilent === null) return unreadResult(msg`Weave on ${hostRef(id)} was not checked just now.`);
  return missingHosts([id], toResult(msg`Weave on ${hostRef(id)} doesn't answer: ${whySilent}.${suffix}`));
};

/**
 * Returns a function that creates checks of one peer's report: `peerCheck(block)(host, id, title, (report) => issue)`.
 * `ifSilent` makes the result if that peer doesn't answer.
 */
export const peerCheck = (ifSilent: typeof block) =>
  checkFactory<HostAddress, HostReport['report']>((context, id, run) => {
    const { report } = lookUpHost(context, id);
    return report === null ? noAnswerIssue(context, id, ifSilent) : run(report);
  });

/** Returns the nickname of a peer, or else its peer name. */
export const peerLabel = ({ name, nickname }: PeerRef): string => nickname || name;

export const answeringPeerReports = (
  context: CheckContext,
  ids: readonly HostAddress[],
): readonly HostReport[] =>
  ids.flatMap((id) => {
    const { report } = lookUpHost(context, id);
    return report === null ? [] : [{ id, report }];
  });

/** Runs `run` on the reports of the peers that answer. Returns an unknown result if none does. */
export const checkAvailableReports = (
  context: CheckContext,
  ids: readonly HostAddress[],
  run: (reports: readonly HostReport[]) => CheckIssue,
): CheckIssue => {
  const reports = answeringPeerReports(context, ids);
  return reports.length === 0 ? inconclusive('No peer answers.') : run(reports);
};

/** Returns the result of a check that has found nothing wrong: it says which of its hosts it could not look at. */
const passWithout = (title: Message, unseen: readonly HostAddress[]): CheckIssue =>
  unseen.length === 0 ? null : pass(msg`${title} (checked without ${listHosts(unseen)})`);

/** Creates a check of the reports of the peers that answer. Its result is unknown if none does. */
export const reportsCheck = (
  ids: readonly HostAddress[],
  id: string,
  title: Message,
  run: (reports: readonly HostReport[], context: CheckContext) => CheckIssue,
): Check =>
  checkOn(
    [],
    id,
    title,
    (context) =>
      checkAvailableReports(context, ids, (reports) => run(reports, context)) ??
      passWithout(title, findSilentPeers(context, ids)),
  );

/**
 * Runs `run` on the reports of the peers `others`, except those accepted as absent. Returns an unknown result if one of
 * them doesn't answer, or if there are none.
 */
export const checkAllReports = (
  context: CheckContext,
  others: readonly HostAddress[],
  run: (reports: readonly HostReport[]) => CheckIssue,
): CheckIssue => {
  const silent = findSilentPeers(context, presentPeers(context, others));
  if (silent.length > 0)
    return missingHosts(silent, inconclusive(msg`${hostsWithVerb(silent, "doesn't", "don't")} answer now.`));
  return checkAvailableReports(context, presentPeers(context, others), run);
};

export const ruleCheckId = ({ id }: Rule): string => `same-${id}`;

/**
 * Checks that a rule of `cluster/rules` holds on the hosts. `rule.from` names the source of its data: weave's report
 * (`weave`), or the facts read from the host (`host`). Hosts that can't be asked are skipped: other checks report them.
 * `level` makes the result for a violation, and `doubt` the result for an unknown value. For a rule about reports,
 * unknown values count only if no peer has a known one.
 */
export const checkRule = (
  rule: Rule,
  ids: readonly HostAddress[],
  { level = block, doubt = inconclusive } = {},
): Check =>
  checkOn(rule.from === 'host' ? ids : [], ruleCheckId(rule), rule.title, (context) => {
    const answering = answeringPeerReports(context, ids).map(({ id }) => id);
    const available = rule.from === 'weave' ? answering : [...readableHosts(context, ids), ...answering];
    const asked = ids.filter((id) => available.includes(id));
    if (asked.length === 0)
      return inconclusive(rule.from === 'weave' ? 'No peer answers.' : 'No host can be read.');
    const results = rule.check(toRuleContext(context), asked);
    if (failedResults(results).length > 0)
      return level(
        msg`${joinMessages(describeProblems(rule, results))} ${withSyncSource(context.view, rule.action, { withCommand: true })}`,
      );
    const unknown = hostsInState(results, 'unknown');
    const isKnownSomewhere = unknown.length < results.length;
    if (unknown.length === 0 || (rule.from === 'weave' && isKnownSomewhere))
      return passWithout(
        rule.title,
        ids.filter((id) => !asked.includes(id) || unknown.includes(id)),
      );
    return doubt(msg`${rule.subject} on ${listHosts(unknown)} is not known.`);
  });
