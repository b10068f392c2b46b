import { listUpTo } from '../../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';

// When the containers of a peer that is reset can move to another host. Weave refuses a fixed address elsewhere for as
// long as that peer holds it, which it does for a while even after the container has stopped.

const MAX_NAMED = 3;

/** Returns the containers on the weave network of a host, each with its fixed addresses there and its volumes. */
function containersToMove(context: CheckContext, id: HostAddress) {
  const { facts } = lookUpHost(context, id);
  const placements = knownValue(facts?.placements);
  return (knownValue(facts?.containers)?.attached ?? []).map(({ id: own, name, addresses, method }) => {
    const placement = placements?.find(({ containerId }) => containerId === own);
    return {
      name,
      fixed: addresses.filter((cidr) => placement?.fixedAddresses.includes(cidr.replace(/\/.*/, ''))),
      // Nothing records whether `weave attach` was given an address.
      mayBeFixed: placements === undefined || method === 'attach',
      volumes: placement?.volumes ?? [],
    };
  });
}

/** Lists the containers of a host that have a fixed address, as `db (10.40.0.3/12)`. */
export const pinnedContainers = (context: CheckContext, id: HostAddress): readonly string[] =>
  containersToMove(context, id).flatMap(({ name, fixed }) =>
    fixed.length > 0 ? `${name} (${fixed.join(' ')})` : [],
  );

/** Says when the containers of these hosts can start elsewhere. `noun` names them, if nothing before does. */
export function describeWhenToMove(
  context: CheckContext,
  ids: readonly HostAddress[],
  noun?: string,
): Message {
  if (context.view.peers.every(({ id }) => ids.includes(id)))
    return 'No other peer is left, so whatever must keep running needs another network first.';
  const free = ids.flatMap((id) => containersToMove(context, id)).filter(({ fixed }) => fixed.length === 0);
  const pinned = ids.flatMap((id) => pinnedContainers(context, id));
  if (pinned.length === 0) {
    const doubt = free.some(({ mayBeFixed }) => mayBeFixed)
      ? ' A fixed address can move only after the reset.'
      : '';
    return `Start ${noun ?? (free.length === 1 ? 'it' : 'them')} on another host first.${doubt}`;
  }
  const others = free.length > 0 ? ' Start the others on another host first.' : '';
  return msg`A fixed address can move only after the reset, so stop ${listUpTo(pinned, MAX_NAMED)} just before it, and start ${pinned.length === 1 ? 'that container' : 'these'} elsewhere afterwards.${others}`;
}

/** Returns what the question before a reset says about the containers that still run there. */
export function describeMove(context: CheckContext, id: HostAddress): readonly Message[] {
  const containers = containersToMove(context, id);
  if (containers.length === 0) return [];
  const volumes = containers.flatMap(({ name, volumes: all }) => all.map((volume) => `${volume} of ${name}`));
  return [
    describeWhenToMove(context, [id], containers.length === 1 ? 'the container' : 'the containers'),
    ...(volumes.length > 0
      ? [msg`These volumes stay on ${hostRef(id)}, so copy what you need: ${listUpTo(volumes, MAX_NAMED)}.`]
      : []),
  ];
}
