import { majorityOf } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, messageKey, msg } from '../../base/text/message.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import { lockMembers } from '../../cluster/members/queries.ts';
import { activePeerListRule, peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { createRuleContext, failedResults, type Rule } from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { FindingContext } from '../finding.ts';

// Helpers for the findings about a wrong PEERS. They decide what to advise, and whether a finding is redundant. The
// usual repair is `sync`, which copies the file of another host.

/**
 * Returns the advice to correct PEERS on these hosts by hand if wrong entries make `sync` impossible, or else null.
 * `sync` must lock a majority of all hosts that any PEERS names, and can only lock those in the console's config.
 */
export const adviseEditByHand = (context: FindingContext, ids: readonly HostAddress[]): Message | null => {
  const hostsToLock = lockMembers(context);
  const configured = new Set(allHosts(context).map(({ peer }) => peer.address));
  const unlockable = hostsToLock.filter((id) => !configured.has(id));
  const canLockMajority = hostsToLock.length - unlockable.length >= majorityOf(hostsToLock.length);
  if (canLockMajority) return null;

  // If these are all real peers, then PEERS is right, and it is the console's config that is incomplete.
  const areAllRealPeers = unlockable.every((id) => context.missingInConfig.hosts.includes(id));
  if (areAllRealPeers) return null;
  return msg`Correct PEERS on ${listHosts(ids)} by hand: with so many wrong entries, no change gets the lock.`;
};

/**
 * Whether the peer lists of the running weaves only repeat the mistakes of their files. For example, weave on h1
 * doesn't dial h3, and PEERS on h1 lacks h3, too. The finding about the files is then enough.
 * Only applies to a cluster whose IP address allocation (IPAM) is ready.
 */
export const onlyFollowsFiles = ({ results, quorum }: FindingContext): boolean => {
  if (quorum.ipam.phase !== 'ready') return false;
  const fileMistakes = failedResults(results.get(peerListRule.id) ?? []);
  const runningMistakes = failedResults(results.get(activePeerListRule.id) ?? []);
  return runningMistakes.every(({ host, reason }) =>
    fileMistakes.some((inFile) => inFile.host === host && messageKey(inFile.reason) === messageKey(reason)),
  );
};

/**
 * Whether a rule about peer lists fails only because a change is adding or removing hosts right now. To find out, the
 * rule is checked again without those hosts.
 */
export const isMendedByChange = (context: FindingContext, rule: Rule): boolean => {
  const { relistedHosts: changingHosts = [], peers } = context;
  if (changingHosts.length === 0) return false;
  const staying = peers.filter(({ id }) => !changingHosts.includes(id));
  const cluster = createRuleContext(
    staying.map(({ host }) => host),
    context.identities.hostOf,
    changingHosts,
  );
  const ids = staying.map(({ id }) => id);
  return failedResults(rule.check(cluster, ids)).length === 0;
};
