import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { isCutOff } from '../../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, checkOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { block, inconclusive } from '../result.ts';
import { isClosed, peerPortProbes, peerPortReads } from './network.ts';

/**
 * Checks that packets of a leaving host reach its peers now, since weave reports a dead link for up to a minute. The
 * test packets cross weave's links over UDP, and the handover itself needs TCP. Where a site can't run one of the two
 * trials, the other is enough.
 */
export const packetsReachPeers = (id: HostAddress, others: readonly HostAddress[]): Check =>
  checkOn(
    peerPortReads([id], others),
    'packets-arrive',
    msg`Packets of ${hostRef(id)} reach its peers`,
    (context) => {
      // Other checks say why a weave that doesn't answer can't hand anything over.
      if (lookUpHost(context, id).report === null) return null;
      const { hosts = [], pairs = [] } = context.traffic?.test ?? {};
      // A bridge or a firewall that stops the packets of containers says nothing of the links.
      const excused = hosts.filter(isCutOff).map((host) => host.id);
      const tried = pairs.filter(
        ({ from, to }) => [from, to].includes(id) && ![from, to].some((end) => excused.includes(end)),
      );
      const lost = tried.flatMap(({ from, to, result }) => (result === 'none' ? [from, to] : []));
      const probes = peerPortProbes(context, [id], others);
      const unreached = probes.length > 0 && probes.every(isClosed) ? probes.map(({ to }) => to) : lost;
      const risk = msg`A reset now could hand its addresses to nobody. To find the cause, run: ${consoleCommand('traffic')}`;
      if (unreached.length > 0) {
        const peers = others.filter((peer) => unreached.includes(peer));
        return block(msg`Packets of ${hostRef(id)} don't reach ${listHosts(peers)}. ${risk}`);
      }
      const hasArrived =
        probes.some(({ reach }) => reach === 'open') || tried.some(({ result }) => result !== 'unknown');
      return hasArrived
        ? null
        : inconclusive(msg`Whether packets of ${hostRef(id)} reach its peers is not known. ${risk}`);
    },
  );
