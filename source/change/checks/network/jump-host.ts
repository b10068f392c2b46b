import { allHosts } from '../../../cluster/cluster-view.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostState } from '../../../host/host-state.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { loginInUse } from '../../../host/routes.ts';
import type { CheckContext } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';

/** Returns the other hosts that SSH reaches through this one. Its reboot takes them out of reach, too. */
export function hostsReachedThrough(context: CheckContext, id: HostAddress): readonly HostAddress[] {
  const { state } = lookUpHost(context, id);
  if (state === null) return [];
  const own = loginInUse(state);
  const isBehind = (other: HostState): boolean => {
    const { jump, ssh } = loginInUse(other);
    const isHop = jump.some(
      ({ host, port }) =>
        (host === own.host && port === own.port) || context.view.identities.hostOf(host) === id,
    );
    if (isHop || other.poll?.route?.through === id) return true;
    // A bastion may have a public address that it doesn't know, and a ProxyCommand names no host. The other end of the
    // connection still shows where it comes from.
    const ends = knownValue(lookUpHost(context, other.peer.address).facts?.sshPath)?.ends ?? [];
    const isIndirect = jump.length > 0 || ssh?.hasProxyCommand === true;
    return isIndirect && ends.some((end) => context.view.identities.hostOf(end) === id);
  };
  return allHosts(context.view).flatMap((other) =>
    other.peer.address !== id && isBehind(other) ? other.peer.address : [],
  );
}
