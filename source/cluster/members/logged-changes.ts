import { groupsBy } from '../../base/majority.ts';
import { type HostState, loggedChanges } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type LoggedChange, loggedEndings } from '../../host/logged-change.ts';
import { latestOf, orderChanges } from './change-order.ts';

/** A change, with the hosts that have it in their logs. */
export type WitnessedChange = LoggedChange & { readonly witnesses: readonly HostAddress[] };

/** Only the first note of a change has the addresses of its hosts, and a log that was cut may lack it. */
const hasAddresses = ({ joining, leaving }: LoggedChange): boolean =>
  [...joining, ...leaving].some(({ word, address }) => word !== address);

/** Merges the audit logs of these hosts into the changes that may have left something, and their order. */
export function mergeLogs(hosts: readonly HostState[]) {
  const copies = hosts.flatMap((host) =>
    loggedChanges(host).map((change) => ({ change, on: host.peer.address })),
  );
  const changes = groupsBy(copies, ({ change }) => change.id).flatMap((own): WitnessedChange | [] => {
    const ending = loggedEndings.find((one) => own.some(({ change }) => change.ending === one)) ?? 'none';
    if (ending === 'no-effect') return [];
    // A host that was away at the end is no witness of the result.
    const witnesses = own.flatMap(({ change, on }) =>
      ending === 'finished' && change.ending !== ending ? [] : on,
    );
    const { change } = own.find((copy) => hasAddresses(copy.change)) ?? own[0];
    return { ...change, ending, witnesses };
  });
  // A change without effect may never have had a majority, so it orders no others.
  const ids = new Set(changes.map(({ id }) => id));
  const order = orderChanges(hosts.map((host) => loggedChanges(host).filter(({ id }) => ids.has(id))));
  return { changes, finished: changes.filter(({ ending }) => ending === 'finished'), order };
}

export type MergedLogs = ReturnType<typeof mergeLogs>;

/**
 * Returns the hosts that took part in the last finished change. A change that only few of the `members` have logged
 * doesn't count: it is from another cluster, or the others have rotated it away together with later ones.
 */
export function findUpToDateHosts(
  { finished, order }: MergedLogs,
  members: readonly HostAddress[],
): ReadonlySet<HostAddress> {
  const witnessesOfEach = latestOf(order, finished).map(({ witnesses }) =>
    witnesses.filter((id) => members.includes(id)),
  );
  return new Set(witnessesOfEach.filter(({ length }) => 2 * length >= members.length).flat());
}
