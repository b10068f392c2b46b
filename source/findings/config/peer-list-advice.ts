import { groupsBy, majorityOf } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, messageKey, msg } from '../../base/text/message.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import { lockMembers } from '../../cluster/members/queries.ts';
import { activePeerListRule, peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { createRuleContext, failedResults, type Rule } from '../../cluster/rules/rule.ts';
import { withoutDefaultPort } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { quote } from '../../remote/quote.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import { isWeaveAddress } from '../../remote/weave.ts';
import { type Advice, type FindingContext, type Member, repairOn } from '../finding.ts';

// Helpers for the findings about a wrong PEERS. They decide what to advise, and whether a finding is redundant. The
// usual repair is `sync`, which copies the file of another host.

/**
 * Returns the advice to correct PEERS on these hosts by hand if wrong entries make `sync` impossible, or else null.
 * `sync` must lock a majority of all hosts that any PEERS names, and can't lock those that only a minority lists.
 */
export const adviseEditByHand = (context: FindingContext, ids: readonly HostAddress[]): Message | null => {
  const hostsToLock = lockMembers(context);
  const configured = new Set(allHosts(context).map(({ peer }) => peer.address));
  const unlockable = hostsToLock.filter((id) => !configured.has(id));
  const canLockMajority = hostsToLock.length - unlockable.length >= majorityOf(hostsToLock.length);
  if (canLockMajority) return null;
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

/** Whether a rule about peer lists fails only because of hosts that are on their way in or out. */
export const failsOnlyFor = (
  context: FindingContext,
  rule: Rule,
  changingHosts: readonly HostAddress[] = [],
): boolean => {
  const { peers } = context;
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

/** Returns the commands by which a running weave follows its PEERS. */
function commandsToFollowList(context: FindingContext, { id, facts, report }: Member): readonly string[] {
  const [listed, dialled] = [launchPeers(facts) ?? [], report?.targets ?? []];
  const hostOf = (entry: string) => context.identities.hostOf(entry) ?? withoutDefaultPort(entry);
  const command = (verb: string, entries: readonly string[], others: readonly string[]) => {
    const known = new Set([id, ...others.map(hostOf)]);
    const words = entries.filter((entry) => !known.has(hostOf(entry)) && isWeaveAddress(entry));
    return words.length > 0 ? [`${weaveOn(context, id)} ${verb} ${words.map(quote).join(' ')}`] : [];
  };
  return listed.length > 0
    ? [...command('connect', listed, dialled), ...command('forget', dialled, listed)]
    : [];
}

/**
 * Returns the advice that updates the list in use on these peers without a restart; null if there is none. Before prime,
 * the list sets the quorum, so it must not change while weave runs.
 */
export function adviseFollowingLists(context: FindingContext, ids: readonly HostAddress[]): Advice | null {
  if (context.quorum.ipam.phase !== 'ready') return null;
  const repairs = context.peers
    .filter(({ id }) => ids.includes(id))
    .map((peer) => ({ id: peer.id, commands: commandsToFollowList(context, peer) }))
    .filter(({ commands }) => commands.length > 0);
  const [alike, other] = groupsBy(repairs, ({ commands }) => commands.join());
  if (alike === undefined) return null;
  return repairOn(alike, {
    advice: msg`This is harmless, and ends at weave's next start. To end it now, run on ${listHosts(alike)}:`,
    commands: alike[0].commands,
    afterwards: other ? 'The commands for the other peers are shown after that.' : '',
  });
}
