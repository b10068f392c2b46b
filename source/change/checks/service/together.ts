import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { findOtherEntries } from '../../../cluster/rules/peer-list-rules.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { defineState, listField, type SavedState } from '../../saved-state.ts';
import { type Check, type CheckContext, checkOn, mandatoryCheckOn, passesIf } from '../check.ts';
import {
  checkHostFacts,
  hostsWhere,
  isSeen,
  lookUpHost,
  toRuleContext,
  whyNotRead,
  withoutLeftOutHosts,
} from '../host-lookup.ts';
import { adviceOrExpulsion, describeMove } from '../membership/absent-peer.ts';
import { describeOtherEntries } from '../membership/peer-lists.ts';
import { mergeIssues } from '../merge-results.ts';
import { block, type CheckIssue, missingHosts } from '../result.ts';

// Checks for a restart of all peers at the same time.

/** Returns an unknown result if there are no facts of the host, and null otherwise. */
const issueIfNotRead = (context: CheckContext, id: HostAddress) => checkHostFacts(context, id, () => null);

function issueForUnmatchedPeers(context: CheckContext, ids: readonly HostAddress[], consequence: string) {
  const others = findOtherEntries(toRuleContext(context), ids) ?? [];
  const unmatched = others.filter((id) => !context.view.elsewhere.has(id));
  return unmatched.length === 0 ? null : msg`${describeOtherEntries(unmatched)} ${consequence}`;
}

function issueIfLeftOutAndBack(context: CheckContext, id: HostAddress, consequence: string): CheckIssue {
  if (withoutLeftOutHosts(context, [id]).length > 0 || !isSeen(context, id)) return null;
  return msg`${hostRef(id)} was left out of this change, but runs weave again. ${consequence} Stop weave there first.`;
}

/**
 * Checks that every peer of the cluster can be reached. `consequence` says what would become of one that is
 * left out.
 */
export const noPeerIsAway = (ids: readonly HostAddress[], consequence: string): Check =>
  mandatoryCheckOn(ids, 'nobody-away', 'Every peer can be reached', (context) =>
    mergeIssues([
      issueForUnmatchedPeers(context, ids, consequence),
      ...ids.map((id) => issueIfLeftOutAndBack(context, id, consequence)),
      ...withoutLeftOutHosts(context, ids).map((id) => {
        const host = lookUpHost(context, id);
        if (host.problem === null) return issueIfNotRead(context, id);
        const error = msg`${hostRef(id)} doesn't answer: ${whyNotRead(host)}`;
        const ifSeen = adviceOrExpulsion(context, id);
        const ifGone = msg`Bring it back first. If it is gone for good: ${consoleCommand('remove-dead', hostRef(id))}.`;
        const reasons = ifSeen
          ? [error, msg`${consequence} ${ifSeen}`]
          : [msg`${error} ${consequence} ${ifGone}`];
        const move = describeMove(context, id);
        return mergeIssues((move ? [move] : reasons).map((because) => missingHosts([id], block(because))));
      }),
    ]),
  );

/**
 * Returns the check, changed so that it is silent while a host can't be reached. `noPeerIsAway` blocks then,
 * and says it once.
 */
export const unlessPeerIsAway = (ids: readonly HostAddress[], original: Check): Check =>
  passesIf((context) => ids.some((id) => lookUpHost(context, id).problem !== null), original);

/**
 * The start times that weave's containers had before the step with this id. Any other time means a restart. Saved state
 * has little room, so the hosts are left out: Docker gives nanoseconds, and the time alone identifies a start.
 */
const startsState = (step: string) => defineState({ before: listField(`starts-before-${step}`) });

const startOf = (context: CheckContext, id: HostAddress) => lookUpHost(context, id).container?.startedAt;

/** Returns, as saved state, when weave was last started on these hosts. */
export const captureStarts = (context: CheckContext, step: string, ids: readonly HostAddress[]): SavedState =>
  startsState(step).write({ before: ids.flatMap((id) => startOf(context, id) ?? []) });

/** Whether `captureStarts` was saved for the step with this id. */
export const hasCapturedStarts = (saved: SavedState, step: string): boolean =>
  startsState(step).read(saved).before !== undefined;

/** Whether weave is known to have been started on this host since `captureStarts`. */
export const wasStartedSince = (context: CheckContext, step: string, id: HostAddress): boolean => {
  const { before } = startsState(step).read(context.saved);
  const start = startOf(context, id);
  return Boolean(before && start && !before.includes(start));
};

/** Says which of the hosts that were read still have the weave from before `captureStarts`; null if none has. */
function pendingRestartIssue(context: CheckContext, step: string, ids: readonly HostAddress[]): CheckIssue {
  const notRestarted = hostsWhere(context, ids, (_, id) => !wasStartedSince(context, step, id));
  return notRestarted.length === 0 ? null : msg`Weave was not restarted on ${listHosts(notRestarted)} yet.`;
}

/** Checks that weave was started on all these hosts since `captureStarts`. */
export const allRestarted = (step: string, ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'restarted', 'Weave was restarted on every host', (context) =>
    mergeIssues([pendingRestartIssue(context, step, ids), ...ids.map((id) => issueIfNotRead(context, id))]),
  );

/**
 * Returns the check, changed so that it only names the hosts that are still to restart while there are any. What else
 * it would find follows from that, and its advice would lead away from the restart.
 */
export const onceAllRestarted = (step: string, ids: readonly HostAddress[], original: Check): Check => ({
  ...original,
  run: (context) => mergeIssues([pendingRestartIssue(context, step, ids)]) ?? original.run(context),
});
