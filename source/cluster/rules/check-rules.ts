import { haveSameFields } from '../../base/same-fields.ts';
import { currentHost, currentReport, type HostState } from '../../host/host-state.ts';
import { isNotSetUp } from '../../host/peer-state.ts';
import { hasRing } from '../../weave/peer-report.ts';
import { differsOnlyInUsage } from '../../weave/report-summary.ts';
import {
  allHosts,
  type ClusterView,
  changedHosts,
  changesMembers,
  type RunningChange,
} from '../cluster-view.ts';
import type { HostReport } from '../ipam/owners.ts';
import type { ClassifiedHosts } from '../members/classify-hosts.ts';
import { isFresh } from '../members/fresh-cluster.ts';
import { findNewcomers, overruleNewcomers } from '../members/newcomers.ts';
import { clockRule, consistencyRules, startAtBootRule } from './consistency-rules.ts';
import { passwordInUseRule } from './password-rules.ts';
import { createRuleContext, type Rule } from './rule.ts';

/** Rules that judge each host by itself, not by the majority. */
const PER_HOST_RULES: readonly Rule[] = [startAtBootRule, passwordInUseRule];

/**
 * Checks that the members of the cluster are set up consistently, for example with the same IP range and password.
 * The results of the `previous` view are reused if neither the hosts' answers nor the running change differ.
 */
export function checkRules(
  hosts: ClassifiedHosts,
  reports: readonly HostReport[],
  previous: ClusterView | undefined,
  change: RunningChange | null,
): ClusterView['results'] {
  const { members, outside: nonMembers, identities, roster } = hosts;
  const memberIds = identities.directory.ids.filter((id) => !roster.observers.has(id));
  // A host that is joining or leaving is expected to differ, so it is left out.
  const changing = changesMembers(change) ? changedHosts(change) : [];
  // Once there are addresses, `add` sets up a host that has nothing. Before that, a sync does.
  const isPrimed = reports.some(({ report }) => hasRing(report));
  const stable = members.filter(
    (host) => !changing.includes(host.peer.address) && !(isPrimed && isNotSetUp(currentHost(host))),
  );
  const context = createRuleContext(stable, identities.hostOf, changing);
  const newcomers = findNewcomers(reports);
  const isUnchanged =
    previous?.change === change &&
    previous.identities.sources.records === identities.sources.records &&
    haveSameAnswers(previous, members, nonMembers);
  const reusableView = isUnchanged ? previous : undefined;

  const resultsOf = (rule: Rule) => {
    // Clocks drift even if nothing else changes.
    const earlier = rule === clockRule ? undefined : reusableView?.results.get(rule.id);
    if (earlier) return earlier;
    const results = rule.check(context, memberIds);
    // Most rules take the majority to be right. Peers that have not joined yet must not outvote those that have.
    return PER_HOST_RULES.includes(rule) ? results : overruleNewcomers(results, newcomers);
  };
  // Weave need not start at boot while the cluster is still to be created.
  const rules = consistencyRules.filter((rule) => rule !== startAtBootRule || !isFresh(hosts.ours));
  return new Map(rules.map((rule) => [rule.id, resultsOf(rule)]));
}

/**
 * Whether two states of a host have the same answers, apart from its containers and their addresses, which no rule
 * reads.
 */
const isSameForRules = (before: HostState | undefined, now: HostState): boolean => {
  if (before?.peer !== now.peer || before.reading?.kind !== now.reading?.kind) return false;
  const oldFacts = before.lastReading?.facts;
  const newFacts = now.lastReading?.facts;
  return (
    (oldFacts && newFacts
      ? haveSameFields(oldFacts, newFacts, /* except */ 'containers')
      : oldFacts === newFacts) &&
    differsOnlyInUsage(currentReport(before), currentReport(now)) &&
    differsOnlyInUsage(before.lastReport?.report, now.lastReport?.report)
  );
};

/** Whether the rules would say the same about these hosts as in an earlier view. */
const haveSameAnswers = (
  view: ClusterView,
  members: readonly HostState[],
  nonMembers: readonly HostState[],
): boolean => {
  const before = allHosts(view);
  const now = [...members, ...nonMembers];
  return (
    members.length === view.peers.length &&
    before.length === now.length &&
    now.every((host, at) => isSameForRules(before[at], host))
  );
};
