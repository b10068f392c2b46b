import type { Millis } from '../base/time.ts';
import type { HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ReportedLinks } from './link-states.ts';

// Remembers for how long links have been `pending`. Every new link is for a moment; one that stays so gets no UDP.

/**
 * The links that wait for UDP (`pending`), by reporting peer and other end, with when each was first and last seen so.
 */
export type PendingLinks = ReadonlyMap<HostAddress, ReadonlyMap<HostAddress, PendingTimes>>;

/** `wasSoAtFirst`: the console found it pending at its first look, and so can't tell its age. */
type PendingTimes = { readonly since: Millis; readonly last: Millis; readonly wasSoAtFirst?: true };

/** How long a healthy new link may be pending. */
const NEW_LINK_TIME: Millis = 5_000;

/** Whether a link was seen to become pending only a moment ago, as every new link is. */
export function isNewlyPending(links: PendingLinks, from: HostAddress, to: HostAddress): boolean {
  const times = links.get(from)?.get(to);
  return times !== undefined && !times.wasSoAtFirst && times.last - times.since < NEW_LINK_TIME;
}

/**
 * The longest gap after which a link still counts as pending without a break.
 * Weave replaces a blocked link every 60 s by a new one that is pending again, and a poll may find none in between.
 */
const MAX_PENDING_GAP: Millis = 10_000;

/**
 * Returns when each link was first and last seen `pending`, from the latest reports and the previous result `before`. A
 * peer without a report keeps its times.
 */
export const trackPendingLinks = (
  hosts: readonly HostState[],
  reported: ReadonlyMap<HostAddress, ReportedLinks>,
  before: PendingLinks = new Map(),
): PendingLinks =>
  new Map(
    hosts.flatMap(({ peer: { address: from }, poll }) => {
      if (poll === null) return [];
      const earlier: ReadonlyMap<HostAddress, PendingTimes> = before.get(from) ?? new Map();
      const links = reported.get(from);
      if (links === undefined) return [[from, earlier]];
      const kept = [...earlier].filter(
        ([to, { last }]) => links.states.get(to) !== 'established' && poll.at - last <= MAX_PENDING_GAP,
      );
      const times = new Map(kept);
      // A link that two polls in a row find pending has had no break, however far apart the polls are.
      for (const to of links.pending)
        times.set(to, {
          since: poll.at,
          ...(!before.has(from) && { wasSoAtFirst: true }),
          ...earlier.get(to),
          last: poll.at,
        });
      return [[from, times]];
    }),
  );
