import type { Millis } from '../base/time.ts';
import type { HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ReportedLinks } from './link-states.ts';

// Remembers for how long links have been `pending`. Every new link is for a moment; one that stays so gets no UDP.

/**
 * The links that wait for UDP (`pending`), by reporting peer and other end, with when each was first and last seen so.
 */
export type PendingLinks = ReadonlyMap<
  HostAddress,
  ReadonlyMap<HostAddress, { readonly since: Millis; readonly last: Millis }>
>;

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
    hosts.map(({ peer: { address: from }, poll }) => {
      const earlier = before.get(from) ?? new Map();
      const links = reported.get(from);
      if (links === undefined || poll === null) return [from, earlier];
      const kept = [...earlier].filter(
        ([to, { last }]) => links.states.get(to) !== 'established' && poll.at - last <= MAX_PENDING_GAP,
      );
      const times = new Map(kept);
      // A link that two polls in a row find pending has had no break, however far apart the polls are.
      for (const to of links.pending)
        times.set(to, { since: earlier.get(to)?.since ?? poll.at, last: poll.at });
      return [from, times];
    }),
  );
