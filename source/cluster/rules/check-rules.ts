import { haveSameFields } from '../../base/same-fields.ts';
import { currentReport, type HostState } from '../../host/host-state.ts';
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
import type { PeerDirectory } from '../members/peer-directory.ts';
import { clockRule, consistencyRules, startAtBootRule } from './consistency-rules.ts';
import { passwordInUseRule } from './password-rules.ts';
import { findUnconfiguredPeers } from './peer-list-rules.ts';
import { createRuleContext, type Rule } from './rule.ts';

/** Rules that judge each host by itself, not by the majority. */
const PER_HOST_RULES: readonly Rule[] = [startAtBootRule, passwordInUseRule];

/** Checks the consistency rules on the members. It reuses the previous results while the hosts answer the same. */
export function checkRules(
  { hostOf, ours, members, outside }: ClassifiedHosts,
  { ids }: PeerDirectory,
  reports: readonly HostReport[],
  previous: ClusterView | undefined,
  change: RunningChange | null,
): Pick<ClusterView, 'results' | 'missingInConfig'> {
  // A host that joins or leaves differs for a while, so rules know nothing about it.
  const changing = changesMembers(change) ? changedHosts(change) : [];
  const stable = members.filter(({ peer }) => !changing.includes(peer.address));
  const context = createRuleContext(stable, hostOf, changing);
  // Most rules take the majority to be right. Peers that have not joined yet must not outvote those that have.
  const newcomers = findNewcomers(reports);
  const reusableView =
    previous?.change === change && haveSameAnswers(previous, members, outside) ? previous : undefined;

  const resultsOf = (rule: Rule) => {
    // Clocks drift even if nothing else changes.
    const earlier = rule === clockRule ? undefined : reusableView?.results.get(rule.id);
    if (earlier) return earlier;
    const results = rule.check(context, ids);
    return PER_HOST_RULES.includes(rule) ? results : overruleNewcomers(results, newcomers);
  };
  // While the cluster is still to be created (`isFresh`), it is no fault that weave doesn't start at boot.
  const rules = consistencyRules.filter((rule) => rule !== startAtBootRule || !isFresh(ours));
  return {
    results: new Map(rules.map((rule) => [rule.id, resultsOf(rule)])),
    missingInConfig: reusableView?.missingInConfig ?? findUnconfiguredPeers(context, ids),
  };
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
    (oldFacts && newFacts ? haveSameFields(oldFacts, newFacts, 'containers') : oldFacts === newFacts) &&
    differsOnlyInUsage(currentReport(before), currentReport(now)) &&
    differsOnlyInUsage(before.lastReport?.report, now.lastReport?.report)
  );
};

/** Whether the rules would say the same about these hosts as in an earlier view. */
const haveSameAnswers = (
  view: ClusterView,
  members: readonly HostState[],
  outside: readonly HostState[],
): boolean => {
  const before = allHosts(view);
  const now = [...members, ...outside];
  return (
    members.length === view.peers.length &&
    before.length === now.length &&
    now.every((host, at) => isSameForRules(before[at], host))
  );
};
