import { withoutPrefix } from '../../../host/address.ts';
import { type DnsEntry, hasOwnLink } from '../../../host/containers.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../../checks/check.ts';
import { containersOn } from '../../checks/running.ts';
import { hooksOn } from '../../hooks/state.ts';
import { defineState, listField, type SavedState } from '../../saved-state.ts';

// People take a container out of service by removing its host name, which weave registers again at its start. A hook
// before-stop may do the same, and count on that start.

/** The containers that lacked their host name when their host was last seen undrained. */
const state = defineState({ owners: listField('nameless') });

function isDrained(context: CheckContext, id: HostAddress): boolean {
  const { debt, drain } = hooksOn(context, id) ?? {};
  return Boolean(debt || drain?.stoppedAt === null);
}

function findAbsentHostNames(context: CheckContext, id: HostAddress): readonly DnsEntry[] {
  const { dns, dnsEntries, attached = [] } = containersOn(context, id) ?? {};
  if (!dns?.listenAddress || dnsEntries === undefined) return [];
  const keyOf = ({ owner, address, name }: DnsEntry) => `${owner} ${address} ${name.toLowerCase()}`;
  const registered = new Set(dnsEntries.map(keyOf));
  return attached
    .filter((container) => hasOwnLink(container) && container.brokenLink === null)
    .flatMap(({ id: owner, hostName: name = '', addresses, isNew, removedDnsNames }) => {
      const mayYetRegister = isNew && !removedDnsNames.includes(name);
      if (mayYetRegister || !name.endsWith(`.${dns.domain}`)) return [];
      return addresses.map((cidr) => ({ owner, address: withoutPrefix(cidr), name }));
    })
    .filter((entry) => !registered.has(keyOf(entry)));
}

/** Returns the host names of running containers that weaveDNS lacks, except those that a drain has removed. */
export function findRemovedNames(context: CheckContext, id: HostAddress): readonly DnsEntry[] {
  const absent = findAbsentHostNames(context, id);
  const { owners = [] } = state.read(context.saved, id);
  return isDrained(context, id) ? absent.filter(({ owner }) => owners.includes(owner)) : absent;
}

/** Returns, as saved state, what tells the names that people have removed from those that a drain will remove. */
export function noteRemovedNames(context: CheckContext, id: HostAddress): SavedState {
  const owners = [...new Set(findRemovedNames(context, id).map(({ owner }) => owner))];
  return owners.length > 0 || state.read(context.saved, id).owners ? state.write({ owners }, id) : {};
}
