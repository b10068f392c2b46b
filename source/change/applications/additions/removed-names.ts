import { withoutPrefix } from '../../../host/address.ts';
import type { DnsEntry } from '../../../host/containers.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../../checks/check.ts';
import { containerStatesOn, containersOn } from '../../checks/running.ts';
import { hooksOn } from '../../hooks/state.ts';
import { defineState, listField, type SavedState } from '../../saved-state.ts';

// People take a container out of service by removing its host name, which weave registers again at its start. A hook
// before-stop may do the same, and count on that start. A name that is merely absent may never have been registered.

/** The containers that lacked their host name when their host was last seen undrained. */
const state = defineState({ owners: listField('nameless') });

function isDrained(context: CheckContext, id: HostAddress): boolean {
  const { debt, drain } = hooksOn(context, id) ?? {};
  return Boolean(debt || drain?.stoppedAt === null);
}

/** Returns the host names that weave lists as removed since their containers have started, and doesn't have again. */
function findTombstonedNames(context: CheckContext, id: HostAddress): readonly DnsEntry[] {
  const { dnsEntries, attached = [] } = containersOn(context, id) ?? {};
  if (dnsEntries === undefined) return [];
  const keyOf = ({ owner, address, name }: DnsEntry) => `${owner} ${address} ${name.toLowerCase()}`;
  const registered = new Set(dnsEntries.map(keyOf));
  const starts = new Map(containerStatesOn(context, id)?.map((one) => [one.id, one.startedAt]));
  return attached
    .flatMap(({ id: owner, hostName: name, hostNameRemovedAt: removedAt, addresses }) => {
      // An earlier removal came from a stop of the container. A weave that has lost Docker misses the next start.
      const startedAt = Math.floor((starts.get(owner) ?? 0) / 1000);
      if (name === undefined || removedAt === undefined || removedAt < startedAt) return [];
      return addresses.map((cidr) => ({ owner, address: withoutPrefix(cidr), name }));
    })
    .filter((entry) => !registered.has(keyOf(entry)));
}

/** Returns the host names of running containers that were removed from weaveDNS, except by a drain. */
export function findRemovedNames(context: CheckContext, id: HostAddress): readonly DnsEntry[] {
  const removed = findTombstonedNames(context, id);
  const { owners = [] } = state.read(context.saved, id);
  return isDrained(context, id) ? removed.filter(({ owner }) => owners.includes(owner)) : removed;
}

/** Returns, as saved state, what tells the names that people have removed from those that a drain will remove. */
export function noteRemovedNames(context: CheckContext, id: HostAddress): SavedState {
  const owners = [...new Set(findRemovedNames(context, id).map(({ owner }) => owner))];
  return owners.length > 0 || state.read(context.saved, id).owners ? state.write({ owners }, id) : {};
}
