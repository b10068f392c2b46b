import { listHosts } from '../../../base/text/formatting.ts';
import { type Message, msg } from '../../../base/text/message.ts';
import { addressHolders } from '../../../cluster/address-holders.ts';
import { lastKnownRange } from '../../../cluster/cluster-view.ts';
import { isIpv4, rangesOverlap } from '../../../host/address.ts';
import { gapIn } from '../../../host/facts/fact-gaps.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { uncheckedFor } from '../merge-results.ts';
import { block, type CheckIssue } from '../result.ts';

/** Returns the addresses in the weave network among those of a host's SSH connection and of its jump hosts. */
function hopsInWeave(context: CheckContext, { address, host, jump }: HostConfig): readonly string[] {
  const range = lastKnownRange(context.view);
  const { ends = [], weaveRoutes = [] } = knownValue(lookUpHost(context, address).facts?.sshPath) ?? {};
  const weaveRanges = range ? [...weaveRoutes, range] : weaveRoutes;
  return [host, ...jump.map((jumpHost) => jumpHost.host), ...ends].filter(
    (hop) => isIpv4(hop) && weaveRanges.some((cidr) => rangesOverlap(hop, cidr)),
  );
}

/**
 * Checks that SSH to `hosts` needs the weave of none of the hosts `stopped`. The connection to another host needs it if
 * it enters the weave network there, as from a jump host.
 */
export function sshAvoidsWeave(
  hosts: readonly HostConfig[],
  stopped: readonly HostAddress[],
  level: (because: Message) => CheckIssue = block,
): Check {
  const reads = readsOn(
    hosts.map(({ address }) => address),
    'ssh',
  );
  return checkOn(reads, 'ssh-path', "SSH doesn't depend on a weave that this change stops", (context) => {
    const isOnStoppedHost = (hop: string) =>
      addressHolders(context.view)
        .get(hop)
        ?.some(({ host }) => stopped.includes(host));
    const found = hosts.flatMap((host) => {
      const hop = hopsInWeave(context, host).find(
        (ip) => stopped.includes(host.address) || isOnStoppedHost(ip),
      );
      return hop === undefined ? [] : { id: host.address, hop };
    });
    const gaps = hosts.flatMap(({ address: host }) => {
      const { facts } = lookUpHost(context, host);
      const gap = facts && gapIn(facts, 'sshPath');
      return gap ? { ...gap, host } : [];
    });
    if (found.length === 0) return uncheckedFor(gaps);
    const advice =
      'While weave is down, nobody can get in that way to repair it. Connect by an address outside of weave.';
    return level(
      msg`SSH to ${listHosts(found)} goes through the weave network, by ${found[0]?.hop}. ${advice}`,
    );
  });
}
