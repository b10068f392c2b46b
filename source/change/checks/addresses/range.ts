import { listHosts } from '../../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import type { Millis } from '../../../base/time.ts';
import { lastKnownRange } from '../../../cluster/cluster-view.ts';
import {
  describeRangeChange,
  findRangeChange,
  restoreRangeAdvice,
  usualRange,
} from '../../../cluster/range-change.ts';
import { isSameRange } from '../../../host/address.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, type CheckContext, predictable } from '../check.ts';
import { hostCheck, lookUpHost } from '../host-lookup.ts';

// All peers must run with the same IP range (`--ipalloc-range`), from which containers get their addresses. This file
// looks for another range in a host's files before weave starts there, and in weave's report afterwards.

/** Returns the IP range that the peers other than `id` report now; null if none does. */
const rangeOfOthers = (context: CheckContext, id: HostAddress): string | null =>
  usualRange(context.view.peers.filter((peer) => peer.id !== id).map((peer) => lookUpHost(context, peer.id)));

/**
 * Checks that the files of a host don't start weave with another IP range, at which it would delete its
 * address data.
 */
export const startsWithSameRange = (id: HostAddress): Check =>
  predictable(
    hostCheck(id, `keeps-range:${id}`, msg`No file on ${hostRef(id)} changes the IP range`, (_, context) => {
      const inUse = rangeOfOthers(context, id) ?? lastKnownRange(context.view);
      const changeOn = (host: HostAddress) => findRangeChange(lookUpHost(context, host), inUse);
      const change = changeOn(id);
      if (change === null) return null;
      // The same sentence for all hosts with this edit, so that a change of all peers says it once.
      const hosts = new Set([...context.view.peers.map((peer) => peer.id), id]);
      const affected = [...hosts].filter((host) => changeOn(host)?.next === change.next);
      return msg`${describeRangeChange(change, listHosts(affected))} At a start, weave there would lose its addresses. ${restoreRangeAdvice(change)}`;
    }),
  );

/**
 * Returns why a peer that was started at `since` will never join: it reports another IP range than the
 * others. Null if it doesn't, or has not answered since.
 */
export const wrongRangeReason = (context: CheckContext, id: HostAddress, since: Millis): Message | null => {
  const { report, state } = lookUpHost(context, id);
  const hostRange = report?.ipam?.range;
  const clusterRange = rangeOfOthers(context, id);
  if (!hostRange || clusterRange === null) return null;
  const isReportOld = (state?.poll?.at ?? 0) < since;
  if (isReportOld || isSameRange(hostRange, clusterRange)) return null;
  const advice = msg`Stop weave there, set --ipalloc-range ${clusterRange}, and start it again.`;
  return msg`Weave on ${hostRef(id)} started with the IP range ${hostRange}, but the other peers run with ${clusterRange}, so it can't join them. ${advice}`;
};
