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
 * A sync must take the lock on a majority of all entries in PEERS, which fails if half of them are not real hosts.
 */
export const adviseEditByHand = (context: FindingContext, ids: readonly HostAddress[]): Message | null => {
  const voters = lockMembers(context);
  const configured = new Set(allHosts(context).map(({ peer }) => peer.address));
  const unconfigured = voters.filter((id) => !configured.has(id));
  // An entry that is in the cluster's usual PEERS is not wrong: only the config of this console lacks that peer.
  const peersMissingInConfig = context.missingInConfig.hosts;
  const hasWrongEntries = unconfigured.some((id) => !peersMissingInConfig.includes(id));
  const canGetLock = voters.length - unconfigured.length >= majorityOf(voters.length);
  return hasWrongEntries && !canGetLock
    ? msg`Correct PEERS on ${listHosts(ids)} by hand: with so many wrong entries, no change gets the lock.`
    : null;
};

/**
 * Whether each wrong list in a running weave has the same mistake as the PEERS file on its host, as when a peer has
 * missed a change. That is one problem, and a sync corrects both. Always false until the addresses are allocated.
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

/** Whether a rule about peer lists holds if the hosts that a running change adds or removes are ignored. */
export const isMendedByChange = (context: FindingContext, rule: Rule): boolean => {
  const { relistedHosts: changingHosts = [], peers } = context;
  if (changingHosts.length === 0) return false;
  const staying = peers.filter(({ id }) => !changingHosts.includes(id));
  const cluster = createRuleContext(
    staying.map(({ host }) => host),
    createEntryResolver(allHosts(context)),
    changingHosts,
  );
  const ids = staying.map(({ id }) => id);
  return failedResults(rule.check(cluster, ids)).length === 0;
};
