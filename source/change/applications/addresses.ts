import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { isContainer } from './baseline.ts';
import { compareOn } from './compare.ts';

// Notes the containers that come back with another address, since a client may still have the old one.

/** Lines of `NAME FROM TO`. */
export const addressState = defineState({ lines: listField('readdressed') });

const formatAddresses = (cidrs: readonly string[] = []): string =>
  cidrs
    .map((cidr) => cidr.replace(/\/.*/, ''))
    .sort()
    .join();

export const savedAddressChanges = (saved: SavedState, host: HostAddress) =>
  (addressState.read(saved, host).lines ?? []).map((line) => {
    const [name = '', from = '', to = ''] = line.split(' ');
    return { host, name, from, to };
  });

/** Returns, as saved state, the addresses on a host that differ from those before the change. */
export function saveAddressChanges(context: CheckContext, host: HostAddress): SavedState {
  const changes = new Map(savedAddressChanges(context.saved, host).map((change) => [change.name, change]));
  for (const { application, current } of compareOn(context, host)) {
    if (!isContainer(application) || application.role === 'job' || !current) continue;
    const from = changes.get(application.name)?.from ?? formatAddresses(application.attachment?.addresses);
    const to = formatAddresses(current.link?.addresses);
    if (from && to && (from !== to || changes.has(application.name)))
      changes.set(application.name, { host, name: application.name, from, to });
  }
  const lines = [...changes.values()].flatMap(({ name, from, to }) =>
    from === to ? [] : `${name} ${from} ${to}`,
  );
  return changes.size > 0 ? addressState.write({ lines }, host) : {};
}
