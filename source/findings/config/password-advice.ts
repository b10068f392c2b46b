import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { allHostRefs, hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { restartAllTogether } from '../../change/procedures/restart-together.ts';
import { appearsDown } from '../../cluster/describe/peer-status.ts';
import { findNewcomers } from '../../cluster/members/newcomers.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import { hostsInState } from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { adoptionObstacle } from '../../host/startup/peer-list-obstacles.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import {
  type Advice,
  adviceWithCommands,
  type FindingContext,
  membersWhere,
  SUGGEST_SYNC,
  suggestChange,
  suggestRestart,
  unitOn,
} from '../finding.ts';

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

/** The advice if the files are right, so that weave still runs with an old password. */
const adviseRestart = (lockedOut: readonly HostAddress[]): Advice => {
  // Several such peers are linked with each other, and a restart of one is refused while the cluster is partitioned.
  const [only] = lockedOut.length === 1 ? lockedOut : [];
  const how = only === undefined ? 'Restart all peers together' : msg`Restart weave on ${hostRef(only)}`;
  return {
    remedy: msg`All files have the same password. ${how}.`,
    suggestedChange: only === undefined ? suggestChange(restartAllTogether.kind, null) : suggestRestart(only),
  };
};

/** The advice if the command `sync` can correct the files, by copying those of another peer. */
const adviseSync = (lockedOut: readonly HostAddress[]): Advice => ({
  remedy: msg`${SYNC_ADVICE}, so that all files have the same password. Then restart weave on ${listHosts(lockedOut)}.`,
  suggestedChange: SUGGEST_SYNC,
});

/** The advice if only the user can correct the files. */
const adviseEdit = (context: FindingContext, withWrongFile: readonly HostAddress[]): Advice => {
  const restart = runForEachUnit(context, withWrongFile, 'Then run', (unit) => [
    'systemctl daemon-reload',
    `systemctl stop ${unit}`,
    `systemctl start ${unit}`,
  ]);
  return {
    remedy: msg`The console cannot repair this. Edit the unit or the environment file on ${listHosts(withWrongFile)} by hand, so that it has the password of the other peers. ${restart}`,
    suggestedChange: undefined,
  };
};

/**
 * Returns what to do about peers that are cut off because their weave runs with another password than the others.
 * Returns null if it isn't certain that these peers are the ones that are wrong.
 */
export const adviseOnLockedOutPeers = (
  context: FindingContext,
  lockedOut: readonly HostAddress[],
): Advice | null => {
  const fileResults = context.results.get(passwordRule.id) ?? [];
  const down = membersWhere(context, (peer) => appearsDown(peer, context));
  const areAllFilesKnown =
    fileResults.length > 0 &&
    fileResults.every(({ host, state }) => state !== 'unknown' || down.includes(host));
  const isMinority = lockedOut.length * 2 < context.peers.length;
  // A sync goes by the majority, which may be hosts that have not joined yet.
  const hasNewcomers = findNewcomers(context.reports).some((id) => !lockedOut.includes(id));
  if (!areAllFilesKnown || !isMinority || hasNewcomers) return null;

  const withWrongFile = hostsInState(fileResults, 'problem');
  if (withWrongFile.length === 0) return adviseRestart(lockedOut);

  // A sync only copies from a host that keeps its list of peers in an environment file. The command `adopt` moves the
  // list there, but it can't run while peers are cut off.
  const withRightFile = context.peers.filter(({ id }) => !withWrongFile.includes(id));
  const canSync = withRightFile.some(({ facts }) => facts && adoptionObstacle(facts) === null);
  return canSync ? adviseSync(lockedOut) : adviseEdit(context, withWrongFile);
};
