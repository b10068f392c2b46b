import { majorityOf } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, messageKey, msg } from '../../base/text/message.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import { lockMembers } from '../../cluster/members/change-hosts.ts';
import { createEntryResolver } from '../../cluster/members/entry-resolver.ts';
import { activePeerListRule, peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { createRuleContext, failedResults, type Rule } from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { FindingContext } from '../finding.ts';

/**
 * Returns the advice to correct PEERS on these hosts by hand, or null if a sync can do it.
 * The lock needs a majority of all entries in PEERS, so that no change gets it if half of them are not real hosts.
 */
export const adviseEditByHand = (context: FindingContext, ids: readonly HostAddress[]): Message | null => {
  const voters = lockMembers(context);
  const configured = new Set(allHosts(context).map(({ peer }) => peer.address));
  const unconfigured = voters.filter((id) => !configured.has(id));
  const hasWrongEntries = unconfigured.some((id) => !context.missingInConfig.hosts.includes(id));
  const canGetLock = voters.length - unconfigured.length >= majorityOf(voters.length);
  return hasWrongEntries && !canGetLock
    ? msg`Correct PEERS on ${listHosts(ids)} by hand: with so many wrong entries, no change gets the lock.`
    : null;
};

/**
 * Whether each wrong list in a running weave has the same mistake as the PEERS file on its host, as when a peer has
 * missed a change. That is one problem, and a sync corrects both.
 */
export const onlyFollowsFiles = ({ results, quorum }: FindingContext): boolean => {
  const inFiles = failedResults(results.get(peerListRule.id) ?? []);
  const inUse = failedResults(results.get(activePeerListRule.id) ?? []);
  return (
    quorum.ipam.phase === 'ready' &&
    inUse.every(({ host, reason }) =>
      inFiles.some((file) => file.host === host && messageKey(file.reason) === messageKey(reason)),
    )
  );
};

/** Whether the lists of a rule differ only in the hosts that a running change adds or removes. */
export const isMendedByChange = (context: FindingContext, rule: Rule): boolean => {
  const { relistedHosts = [], peers } = context;
  if (relistedHosts.length === 0) return false;
  const staying = peers.filter(({ id }) => !relistedHosts.includes(id));
  const cluster = createRuleContext(
    staying.map(({ host }) => host),
    createEntryResolver(allHosts(context)),
    relistedHosts,
  );
  const ids = staying.map(({ id }) => id);
  return failedResults(rule.check(cluster, ids)).length === 0;
};
