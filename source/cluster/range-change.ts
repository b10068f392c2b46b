import { mostCommon } from '../base/majority.ts';
import { type Message, msg } from '../base/text/message.ts';
import { isSameRange } from '../host/address.ts';
import type { Host } from '../host/host-state.ts';
import { nextRange } from '../host/startup/next-launch.ts';

// Detects that a host's config files name another IP range for containers than the one in use. That does no harm until
// weave next starts there and deletes its address data.

/**
 * A difference between the IP range in use and the one in a host's config files.
 * `next` is empty if they turn address allocation off.
 */
export type RangeChange = { readonly inUse: string; readonly next: string };

/** Returns the IP range that most of these peers report; null if none reports one. */
export const usualRange = (peers: readonly Pick<Host, 'report'>[]): string | null =>
  mostCommon(peers.map(({ report }) => report?.ipam?.range || null));

/**
 * Finds out whether the next start gives a peer another IP range, at which weave deletes its address data.
 * `clusterRange` is the range of the other peers.
 * A peer that runs with a wrong range and goes back to theirs loses nothing that counts.
 */
export const findRangeChange = (
  { facts, report }: Pick<Host, 'facts' | 'report'>,
  clusterRange: string | null,
): RangeChange | null => {
  const next = nextRange(facts);
  const rangesInUse = [clusterRange, report?.ipam?.range].flatMap((range) => range || []);
  const [inUse] = rangesInUse;
  if (next === null || inUse === undefined) return null;
  const staysWithoutAllocation = next === '' && !report?.ipam;
  if (staysWithoutAllocation) return null;
  return rangesInUse.some((range) => isSameRange(range, next)) ? null : { inUse, next };
};

/**
 * Describes a change of the IP range in one sentence: the range in the config files, and the one in use.
 * `on` names the hosts.
 */
export const describeRangeChange = ({ inUse, next }: RangeChange, on: Message): Message => {
  const range = next === '' ? 'no IP range' : `the IP range ${next}`;
  return msg`The files on ${on} give weave ${range}, but the cluster runs with ${inUse}.`;
};

/** Returns the sentence that says how to undo a change of the range. */
export const restoreRangeAdvice = ({ inUse }: RangeChange): string =>
  `Set --ipalloc-range ${inUse} there before weave starts again.`;
