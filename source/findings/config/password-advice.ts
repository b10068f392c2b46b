import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { allHostRefs, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { findNewcomers } from '../../cluster/members/newcomers.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import { hostsInState } from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { adoptionObstacle } from '../../host/startup/peer-list-obstacles.ts';
import { type Advice, adviceWithCommands, type FindingContext, SUGGEST_SYNC, unitOn } from '../finding.ts';

/** Returns the advice to run commands that name weave's unit. Hosts share commands only if they have the same unit. */
const runForEachUnit = (
  context: FindingContext,
  hosts: readonly HostAddress[],
  verb: string,
  commandsFor: (unit: string) => readonly string[],
): Message => {
  const groups = groupsBy(hosts, (id) => unitOn(context, id));
  const parts = groups.map((group) => {
    const where = groups.length === 1 ? 'there' : msg`on ${allHostRefs(group)}`;
    return adviceWithCommands(msg`${verb} ${where}:`, commandsFor(unitOn(context, group[0])));
  });
  return joinMessages(parts, '');
};

/**
 * Returns what to do about peers that another password has cut off: sync their files if these differ, or else restart
 * them. If the units have the list of peers, the user must edit them: a sync needs `adopt` first, which needs all
 * links. Returns null if it isn't certain that these peers are the ones that are wrong.
 */
export const adviseOnLockedOutPeers = (
  context: FindingContext,
  peers: readonly HostAddress[],
): Advice | null => {
  const fileResults = context.results.get(passwordRule.id) ?? [];
  const areAllFilesKnown = fileResults.length > 0 && fileResults.every(({ state }) => state !== 'unknown');
  const isMinority = peers.length * 2 < context.peers.length;
  // A sync goes by the majority, which may be hosts that have not joined yet.
  const hasNewcomers = findNewcomers(context.reports).some((id) => !peers.includes(id));
  if (!areAllFilesKnown || !isMinority || hasNewcomers) return null;
  const differing = hostsInState(fileResults, 'problem');
  // The console refuses a restart during a partition. Once these peers are stopped, they no longer count as one.
  if (differing.length === 0) {
    const stop = runForEachUnit(context, peers, 'Run', (unit) => [`systemctl stop ${unit}`]);
    return {
      remedy: msg`All files have the same password. Stop weave on ${listHosts(peers)}, then start it from this console. ${stop}`,
      suggestedChange: undefined,
    };
  }
  const others = context.peers.filter(({ id, facts }) => facts && !differing.includes(id));
  if (others.some(({ facts }) => facts && adoptionObstacle(facts) === null))
    return {
      remedy: msg`Sync the config, so that all files have the same password. Then restart weave on ${listHosts(peers)}.`,
      suggestedChange: SUGGEST_SYNC,
    };
  const restart = runForEachUnit(context, differing, 'Then run', (unit) => [
    'systemctl daemon-reload',
    `systemctl stop ${unit}`,
    `systemctl start ${unit}`,
  ]);
  return {
    remedy: msg`The console cannot repair this. Edit the unit or the environment file on ${listHosts(differing)} by hand, so that it has the password of the other peers. ${restart}`,
    suggestedChange: undefined,
  };
};
