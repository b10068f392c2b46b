import { listHosts } from '../../../base/text/formatting.ts';
import { msg } from '../../../base/text/message.ts';
import { describeFallbacks, diagnoseFallback, groupFallbacks } from '../../../cluster/describe/fallbacks.ts';
import { fallbacks, hasFastdp, type LinkEnd } from '../../../cluster/transport.ts';
import { portAfterCopy } from '../../../cluster/weave-port.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { defineState, listField, type SavedState } from '../../saved-state.ts';
import { type Check, type CheckContext, check } from '../check.ts';
import { lookUpHost, readableHosts } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { pass, warn } from '../result.ts';
import type { PeerEntries } from './network.ts';

// Weave carries traffic by "fast datapath" (fastdp: VXLAN on the UDP port after weave's own). A link on which that
// fails falls back to the slower "sleeve". These checks warn if a change causes fallbacks, or is likely to.

/** The links that had already fallen back before the change, as host pairs. */
const transportState = defineState({ fallbacks: listField('fallbacks') });

const pairOf = ({ from, to }: LinkEnd): string => [from, to].sort().join(' ');

/** Returns the current fallbacks as state to save, so that `warnOfNewFallbacks` can ignore them later. */
export const captureFallbacks = ({ view }: CheckContext): SavedState => {
  const pairs = [...new Set(fallbacks(view).map(pairOf))];
  return transportState.write({ fallbacks: pairs.length > 0 ? pairs : undefined });
};

/** Warns of links that use sleeve now, unless they did before the change. */
export const warnOfNewFallbacks: Check = check(
  'transport',
  'No link has fallen back to sleeve',
  ({ view, saved }) => {
    const old = new Set(transportState.read(saved).fallbacks);
    const added = fallbacks(view).filter((end) => !old.has(pairOf(end)));
    const warnings = groupFallbacks(added).map(({ host, partners, ends }) => {
      const { because, remedy } = diagnoseFallback(view, ends);
      return warn(
        msg`${describeFallbacks(host, partners.toSorted())}, which is slower. ${because} ${remedy}`,
      );
    });
    return mergeIssues(warnings);
  },
);

/**
 * Warns unless the members can reach the UDP port of fast datapath on each new host. Nothing listens there yet, so an
 * ICMP refusal proves that a packet got through. Use it together with the check `portsOpen`, which requests the probes.
 */
export const warnOfClosedVxlanPort = (
  newHosts: readonly HostAddress[],
  members: readonly HostAddress[],
  { chosen: entryInPeerList }: PeerEntries,
): Check =>
  check('vxlan-port', 'The UDP port of fast datapath is open', (context) => {
    const fastdpPeers = context.view.peers.filter((peer) => members.includes(peer.id) && hasFastdp(peer));
    if (fastdpPeers.length === 0) return pass('The peers do not use fast datapath.');
    const port = portAfterCopy(context.view, newHosts, members) + 1;
    const fastdpIds = fastdpPeers.map(({ id }) => id);
    return mergeIssues(
      newHosts.map((to) => {
        const entry = entryInPeerList(context, to);
        const unanswered = readableHosts(context, fastdpIds).filter((on) => {
          const { facts } = lookUpHost(context, on);
          // UDP is probed only if weave's TCP port was refused: the host is reachable, but runs no weave yet.
          return facts?.reaches.get(entry) === 'refused' && facts.udpReaches?.get(entry) !== true;
        });
        if (unanswered.length === 0) return null;
        const advice =
          'If it is blocked, these links fall back to the slower sleeve. A network that drops ICMP looks the same.';
        return warn(
          msg`UDP port ${port} of ${listHosts([to])} gave no sign of being open to ${listHosts(unanswered)}. ${advice}`,
        );
      }),
    );
  });
