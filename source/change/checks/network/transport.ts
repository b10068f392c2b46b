import { listHosts } from '../../../base/text/formatting.ts';
import { msg } from '../../../base/text/message.ts';
import { describeFallbacks, diagnoseFallback, groupFallbacks } from '../../../cluster/describe/fallbacks.ts';
import { fallbacks, hasFastdp, type LinkEnd } from '../../../cluster/transport.ts';
import { portAfterCopy } from '../../../cluster/weave-port.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { defineState, listField, type SavedState } from '../../saved-state.ts';
import { type Check, type CheckContext, check, mergeIssues, pass, warn } from '../check.ts';
import { lookUpHost, readableHosts } from '../host-lookup.ts';
import type { PeerEntries } from './network.ts';

/** The links that had fallen back from fast datapath to the slower sleeve before the change, as host pairs. */
const transportState = defineState({ fallbacks: listField('fallbacks') });

const pairOf = ({ from, to }: LinkEnd): string => [from, to].sort().join(' ');

/** Returns the links that have fallen back as saved state. */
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
 * Warns unless the UDP port of fast datapath on each new host is seen to be open. Nothing listens there yet,
 * so the host refuses a packet that gets through. `portsOpen` has the hosts read.
 */
export const warnOfClosedVxlanPort = (
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
  { chosen }: PeerEntries,
): Check =>
  check('vxlan-port', 'The UDP port of fast datapath is open', (context) => {
    const fast = context.view.peers.filter((peer) => members.includes(peer.id) && hasFastdp(peer));
    if (fast.length === 0) return pass('The peers do not use fast datapath.');
    const port = portAfterCopy(context.view, hosts, members) + 1;
    const fastIds = fast.map(({ id }) => id);
    return mergeIssues(
      hosts.map((to) => {
        const entry = chosen(context, to);
        const unheard = readableHosts(context, fastIds).filter((on) => {
          const { facts } = lookUpHost(context, on);
          return facts?.reaches.get(entry) === 'refused' && facts.udpReaches?.get(entry) !== true;
        });
        if (unheard.length === 0) return null;
        const advice =
          'If it is blocked, these links fall back to the slower sleeve. A network that drops ICMP looks the same.';
        return warn(
          msg`UDP port ${port} of ${listHosts([to])} gave no sign of being open to ${listHosts(unheard)}. ${advice}`,
        );
      }),
    );
  });
