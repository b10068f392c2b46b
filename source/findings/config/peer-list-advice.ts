import { majorityOf } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import { lockMembers } from '../../cluster/members/members.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { FindingContext } from '../finding.ts';

/**
 * Returns the advice to correct PEERS on these hosts by hand, or null if a sync can do it. The lock needs a majority of all
 * entries in PEERS, so that no change gets it if half of them are no real hosts.
 */
export const adviseEditByHand = (context: FindingContext, ids: readonly HostAddress[]): Message | null => {
  const voters = lockMembers(context);
  const known = new Set(allHosts(context).map(({ peer }) => peer.address));
  const unknown = voters.filter((id) => !known.has(id));
  const hasWrongEntries = unknown.some((id) => !context.missingInConfig.hosts.includes(id));
  return hasWrongEntries && voters.length - unknown.length < majorityOf(voters.length)
    ? msg`Correct PEERS on ${listHosts(ids)} by hand: with so many wrong entries, no change gets the lock.`
    : null;
};
